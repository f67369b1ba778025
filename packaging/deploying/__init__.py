"""The parts of deploy."""
