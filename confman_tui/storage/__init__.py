"""How results are stored: the files of the output folder, and the run history."""
