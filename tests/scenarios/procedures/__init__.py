"""Each documented procedure, interrupted after each of its steps by each accident."""
