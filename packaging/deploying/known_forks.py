"""The hard forks. packaging/generate writes this file from shared/proto/hard_forks.def, which explains them."""
KNOWN = ("regolith", "canyon", "ecotone", "fjord", "granite", "holocene", "isthmus", "jovian", "karst", "lagoon")
ONLY_OF_NODE = ("delta", "pectra_blob_schedule")
ONLY_LISTED_BY_GETH = ("karst", "lagoon")
ALIASES = {"interop": "lagoon", "pectrablobschedule": "pectra_blob_schedule"}
