"""How results are shown: the page of a result, and a renderer for each place where it appears."""
