#!/usr/bin/env python3
"""Tests that Scene.quiet can fail: scene_test.py BIN_DIR"""
import pathlib
import sys
import threading

import scene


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


if __name__ == "__main__":
    scene.play(scene.Scenario("quiet_notices_a_gap", quiet_notices_a_gap, {}), pathlib.Path(sys.argv[1]))
