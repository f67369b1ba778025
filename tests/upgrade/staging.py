"""Lets the plays of `run` use the scenes of tests/scenarios."""
import contextlib
import importlib
import sys

from releases import ROOT, bin_of

sys.path.insert(0, str(ROOT / "tests/scenarios"))
scene, superseded = map(importlib.import_module, ("scene", "superseded"))
Clusters = importlib.import_module("clusters").Clusters
NEW = bin_of(ROOT)


@contextlib.contextmanager
def staged(**options):
    with Clusters(NEW) as clusters:
        s = scene.Scene(NEW, "upgrade", clusters.directory(), **options)
        with clusters.managing(s.c):
            yield s
