"""Builds the image on a minimal Debian."""
import json
import subprocess
import tempfile
import time

import roots

BASE_PACKAGES = "ca-certificates"
IMAGES = {"final": "op-conductor", "sim": "op-conductor-sim"}
SIZE_MAX_MB = 40


def import_base(engine, work, suite):
    """Imports a minimal Debian as the base image. Returns its name."""
    name = f"localhost/op-conductor-base:{suite}"
    fresh = roots.make_base(work / suite, suite, BASE_PACKAGES, backports=False)
    if fresh or engine.run("images", "-q", name).strip() == "":
        with tempfile.NamedTemporaryFile(dir=work, suffix=".tar") as tar:
            subprocess.run(["tar", "-C", work / suite, "-cf", tar.name, "."], check=True, timeout=120)
            engine.run("import", tar.name, name, timeout_s=300)
    return name


def build(engine, base, context):
    print(f"== the image, by {engine.name} on {base.rpartition(':')[2]}", flush=True)
    start = time.monotonic()
    for target, name in IMAGES.items():
        engine.run("build", "--build-arg", f"BASE={base}", "--network", "host", "--target", target, *engine.limits, "-t", name,
                   "-f", context / "packaging/container/Dockerfile", context, timeout_s=900)
    size_mb = int(engine.run("image", "inspect", "-f", "{{.Size}}", IMAGES["final"])) / 1e6
    assert size_mb <= SIZE_MAX_MB, f"the image has {size_mb:.0f} MB, at most {SIZE_MAX_MB} MB are allowed"
    run = ["run", "--rm", "--network", "none", *engine.limits, IMAGES["final"]]
    sbom = json.loads(engine.run(*run, "cat", "/usr/share/doc/op-conductor/sbom.cdx.json"))
    assert engine.run(*run, "head", "-n", "1", "/usr/share/doc/op-conductor/runbooks.md") == "# Runbooks\n"
    names = [c["name"] for c in sbom["components"]]
    for part in ("busybox", "libc6", "libraft", "libssl", "libwslay", "llhttp", "zlib"):
        assert any(part in name for name in names), f"the SBOM lacks {part}: {names}"
    commit = (context / ".git/refs/heads/main").read_text(encoding="ascii")[:7]
    for program in ("op-conductor", "conductorctl"):
        said = engine.run(*run, program, "--version")
        assert said == f"{program} version v{sbom['metadata']['component']['version']}+{commit}\n", f"{said} does not name {commit}"
    print(f"   built in {time.monotonic() - start:.0f} s; {size_mb:.0f} MB from {len(names)} packages", flush=True)
