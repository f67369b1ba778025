"""The parts of packaging/generate. Each returns the texts of its files, and writes nothing."""
