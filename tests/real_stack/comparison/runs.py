"""The named runs: their faults, their sides, the settings of their stacks, and their limits."""
import dataclasses
import random
import typing

from comparison import limits
from comparison.kinds import KINDS
from settings import Settings

SIDES = ("ours", "go", "go_tuned", "no_failover")
# op-node is unmanaged, so that a fault affects the same processes for the same time with either conductor.
STACK = {"da_type": "calldata",  # The published figures were measured with it.
         "replica": 1, "signer": 1, "engine_proxy": 1, "managed": 0, "batcher": 0, "channel": 1, "l1_period": 12,
         "l1_poll": "4s"}
DEFAULT_REPLICA = {"replica_sync": "consensus-layer"}
UNSAFE_INTERVAL_BLOCKS = 5  # as in the example of Optimism's setup guide
TUNED_INTERVAL_BLOCKS = 3  # the guide recommends two to three
# Without this flag, two unhealthy Go conductors can pass leadership back and forth and never try the third.
GO_FLAGS = "--raft.round-robin-leader-transfer"
TUNED_TIMERS = "--raft.heartbeat-timeout=300ms --raft.lease-timeout=300ms"
GO_SIDES = {"go": GO_FLAGS, "go_tuned": f"{GO_FLAGS} {TUNED_TIMERS}"}
# No conductor can publish a block without a signer, so all_signers would compare nothing.
SEQUENCE_KINDS = [kind for kind in KINDS if kind != "all_signers"]
SEQUENCE_FAULTS = 3 * len(SEQUENCE_KINDS)  # The budget applies to the mean of three faults of each kind.


@dataclasses.dataclass(frozen=True)
class Step:
    kind: str
    phase: float  # when the fault begins, as a fraction of the block time
    seconds: int = 20
    delay_s: float = 3
    backlog: int = 0  # the height that the chain must reach first
    counts_commits: bool = False
    diagnoses: bool = False  # runs doctor and checks the replica before the repair


@dataclasses.dataclass(frozen=True)
class Run:
    text: str
    kinds: list
    limits: typing.Callable
    sides: tuple = ("ours",)
    faults: int = 1
    patience_s: int = 120  # a restarted op-node first walks back through all unsafe blocks
    step: dict = dataclasses.field(default_factory=dict)
    stack: dict = dataclasses.field(default_factory=dict)
    tuned: tuple = ()  # the sides with the shorter unsafe interval

    def steps(self, seed, **overrides):
        """Shuffled rounds of all kinds. With the same seed, a shorter sequence is a prefix of a longer one."""
        generator, steps = random.Random(seed), []
        while len(steps) < self.faults:
            steps += [Step(kind, round(generator.random(), 2), **(self.step | overrides))
                      for kind in generator.sample(self.kinds, len(self.kinds))]
        return steps[:self.faults]

    def settings(self, side, overrides):
        chosen = STACK | self.stack | overrides
        blocks = TUNED_INTERVAL_BLOCKS if side in self.tuned else UNSAFE_INTERVAL_BLOCKS
        chosen.setdefault("unsafe_interval", blocks * Settings(**chosen).block_time)
        if side in GO_SIDES:
            chosen |= {"conductor": "go", "con_flags": GO_SIDES[side], "more_replicas": ""}
        return Settings(**chosen)


def slowdown(kind, stack=None, **step):
    """The chain may end up minutes behind the clock, so it gets as long to catch up as the slowdown lasted."""
    return Run(KINDS[kind].text, [kind], limits.throughput, ("ours", "no_failover"), stack=stack or {}, patience_s=300,
               step={"seconds": 300, "counts_commits": True, **step})


def gray_failure(kind, check, seconds):
    return Run(KINDS[kind].text, [kind], check, step={"seconds": seconds, "diagnoses": True})


def each_once(prefix, check):
    kinds = [kind for kind in KINDS if kind.startswith(prefix)]
    return Run(f"Each kind of {prefix} occurs once, with no slow block before it.", kinds, check, faults=len(kinds))


RUNS = {
    "sequence": Run("Transfers, crashes, hangs, gray failures and shared slowdowns occur in a seeded order.",
                    SEQUENCE_KINDS, limits.sequence, ("ours", "go", "go_tuned"),
                    faults=SEQUENCE_FAULTS, stack=DEFAULT_REPLICA | {"more_replicas": "role_alone"},
                    tuned=("ours", "go_tuned")),
    "crashes": each_once("crash", limits.crashes),
    "hangs": each_once("hang", limits.hangs),
    "heavy": Run("Every tenth block takes 3 s longer.", ["heavy_blocks"], limits.heavy, ("ours", "go"),
                 step={"seconds": 600}, stack=DEFAULT_REPLICA),
    "heavy_2s": Run("With 2 s blocks, every tenth takes 5 s longer.", ["heavy_blocks"], limits.heavy, ("ours", "go"),
                    step={"seconds": 600, "delay_s": 5}, stack=DEFAULT_REPLICA | {"block_time": 2}),
    "heavy_blocks": slowdown("heavy_blocks"),
    "slow_blocks": slowdown("slow_blocks"),
    # With 12 s between L1 blocks, the sequencer would catch up after each one, which hides lost time.
    "slow_l1": slowdown("slow_l1", {"l1_period": 3, "l1_poll": "1s"}),
    "late_batch": slowdown("late_batch", {"genesis_age": 280}, backlog=300),
    **{kind: gray_failure(kind, limits.signer, 45) for kind in KINDS if kind.startswith("signer")},
    "all_signers": gray_failure("all_signers", limits.all_signers, 120),
    "empty_blocks": gray_failure("empty_blocks", limits.empty_blocks, 120),
}
