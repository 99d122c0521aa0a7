"""The parts of `confman_tui.systems.plugin_system`, which adapts a plug-in to the rest of the program."""
