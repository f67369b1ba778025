"""The fixture of the relay's tests."""
import pytest

from lone_node import LoneNode


@pytest.fixture
def t(clusters):
    """One conductor that has not started yet. It must exit with 0 after the test."""
    with clusters.unstarted(nodes=1, payload_bytes=1000) as c:
        yield LoneNode(c)
        assert not any(c.stop())
