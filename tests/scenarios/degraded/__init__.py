"""Each command that changes the cluster, in each degraded state."""
