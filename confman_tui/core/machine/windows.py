"""What the program and its API say on Windows, which lacks the signals and process groups that they need."""

USE_WSL = "Windows is not supported, so install confman-tui in WSL: https://learn.microsoft.com/windows/wsl/install"
