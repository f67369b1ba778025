"""The modules of tests/real_stack/compare, which measures faults at a replica outside the cluster."""
