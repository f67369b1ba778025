"""Makes a pytest test of each scenario that a file in this folder registers with `@scenario` or `@variants`."""
import dataclasses
import functools
import inspect

import pytest

import scene
import wan


def pytest_pycollect_makeitem(collector, obj):
    if not inspect.isfunction(obj) or obj.__module__ != collector.module.__name__:
        return None
    items = []
    for entry in (entry for entry in scene.SCENARIOS.values() if entry.play is obj):
        item = make_item(collector, entry)
        items += [item, *(copy_for_client(collector, entry, like) for like in arguments_of(item, "other_clients"))]
        items += [copy_for_block_time(collector, entry, ms) for ms in arguments_of(item, "block_times")
                  if ms != entry.block_time_ms]
    return items or None


def arguments_of(item, marker_name):
    marker = item.get_closest_marker(marker_name)
    return marker.args if marker else ()


def make_item(collector, entry, suffix=""):
    def test(clusters, pytestconfig):
        __tracebackhide__ = True
        scene.play(entry, clusters, pytestconfig.getoption("like"))

    functools.update_wrapper(test, entry.play)  # This copies the markers and the docstring.
    del test.__wrapped__  # Otherwise pytest would look for a fixture that is named like the scenario's parameter.
    item = pytest.Function.from_parent(collector, name=entry.name + suffix, callobj=test)
    if entry.options.get("links") is not None:
        # The packet network moves its caller into another namespace, so the scenario needs a process of its own.
        item.add_marker(pytest.mark.namespaces("net"))
        item.add_marker(pytest.mark.skipif(wan.missing() is not None, reason=wan.missing() or ""))
    return item


def copy_for_client(collector, entry, like):
    item = make_item(collector, dataclasses.replace(entry, options={**entry.options, "like": like}), f"[{like}]")
    item.add_marker("nightly")
    return item


def copy_for_block_time(collector, entry, block_time_ms):
    item = make_item(collector, entry.at_block_time(block_time_ms), f"[{block_time_ms}ms]")
    item.add_marker("nightly")
    if block_time_ms > entry.block_time_ms:
        item.add_marker(pytest.mark.timeout(300 + 100 * block_time_ms // 1000))
    return item
