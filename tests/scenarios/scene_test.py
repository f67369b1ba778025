"""Tests that Scene.quiet can fail."""
import threading

import pytest

from scene import scenario


@pytest.mark.production_timing
@scenario()
def quiet_notices_a_gap(s):
    """Blocks stop for one of two seconds. So short a gap is within all limits except gap_ms."""
    lead = s.c.wait_sequencer()
    s.switch(lead, freeze_head=1)
    thaw = threading.Timer(1, s.switch, [lead], {"freeze_head": 0})
    thaw.start()
    try:
        s.quiet("a stall", 2, 600)
    except AssertionError as e:
        assert "a gap of" in str(e), e
    else:
        raise AssertionError("the gap was not noticed")
    finally:
        thaw.join()
