"""The monthly drill of docs/monitoring.md, with the commands as printed there."""
import re
import shlex

from scene import cl, scenario


def drill(at, node, code=0):
    page = (cl.ROOT / "docs/monitoring.md").read_text(encoding="utf-8")
    [block] = re.findall(r"^```sh\n(.*?)^```", page, re.M | re.S)
    transfer, wait = (shlex.split(line.replace("NAME", node.name))[2:] for line in block.splitlines())
    at.ctl(*transfer)
    return at.ctl(*wait, code=code)


@scenario(block_time_ms=500, sim=["--sim=no_sync=1"])
def monthly_drill(s):
    """The drill passes every working sequencer, and finds a ready spare whose blocks no peer accepts."""
    lead = s.c.wait_sequencer()
    good, broken = s.others(lead)
    for node in (lead, good, broken, lead):
        assert f"{node.name} leads and publishes" in drill(good, node)
    s.switch(broken, gossip_drop_out=100)
    s.wait_ready(broken)
    assert "lost leadership" in drill(good, broken, code=4)
    cl.wait_for(lambda: "publishing_suspected" in good.ctl("doctor", "--json", code=None), 15, "doctor to report it")
