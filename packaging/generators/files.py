"""What the generators return and raise."""

Files = dict[str, str]  # The text of each file, by its path in the source tree.


class InputError(Exception):
    """A source does not have the expected form. Each line of the message is one problem."""
