# The blocks are for other programs: no node is needed.
