"""Checks the verdict of the soak test on synthetic runs of the default length and pace."""
import random
import unittest

import verdict

SECONDS, INTERVAL_S, BLOCK_TIME_MS = 1320, 2, 20
OLD, YOUNG = "sequencer-1", "sequencer-2"
CHAIN = [(height, f"hash {height}") for height in range(SECONDS * 1000 // BLOCK_TIME_MS)]
LIMIT_S = verdict.LIMIT_BLOCKS * BLOCK_TIME_MS / 1000  # The time for which the limits are stated.
CYCLE_S = 36  # The time from one action of a kind to the next.


def sawtooth(t, period_s=80, phase_s=0, height=3000):
    return height * ((t + phase_s) % period_s) / period_s


def make_run(node=OLD, process=None, resource=None, added=lambda t: 0):
    """Returns the records of a flat run, in which `added` is added to one resource."""
    def sample_node(name, t):
        resources = {"pid": 1, "cpu_s": 1, **dict.fromkeys(verdict.PROCESS_LIMITS, 100)}
        sample = {"processes": {p: dict(resources) for p in (verdict.SUPERVISOR, *verdict.WORKERS)},
                  "restarts": {"rpcd": 0}, **dict.fromkeys(verdict.NODE_LIMITS, 100)}
        if name == node and resource:
            (sample["processes"][process] if process else sample)[resource] += added(t)
        return sample

    return [{"kind": "begin", "block_time_ms": BLOCK_TIME_MS, "payload_bytes": 1, "never_killed": [OLD]},
            *({"kind": "action", "name": name} for name in verdict.ACTIONS),
            *({"kind": "sample", "t": t, "load": 1, "nodes": {name: sample_node(name, t) for name in (OLD, YOUNG)}}
              for t in range(INTERVAL_S, SECONDS + 1, INTERVAL_S)),
            {"kind": "end", "exit_codes": {OLD: 0, YOUNG: 0}}]


class VerdictTest(unittest.TestCase):
    def expect(self, failure, run, chain=CHAIN):
        """Requires exactly one failure, which contains this text, or none."""
        _, failures = verdict.judge(run, chain)
        self.assertEqual(len(failures), 0 if failure is None else 1, failures)
        for text in failures:
            self.assertIn(failure, text)

    def expect_of_consensus(self, failure, memory_kb):
        self.expect(failure, make_run(OLD, "consensus", "memory_kb", memory_kb))

    def test_a_leak_of_14_bytes_a_block_is_told_from_a_noisy_sawtooth(self):
        rng = random.Random(1)
        for period_s in (40, 73, 110):
            for phase_s in (0, 20, 50):
                def noisy(t):
                    return sawtooth(t, period_s, phase_s) + rng.uniform(0, 300)

                with self.subTest(period_s=period_s, phase_s=phase_s):
                    self.expect_of_consensus(None, noisy)
                    self.expect_of_consensus("consensus memory_kb grows", lambda t: noisy(t) + 1000 * t / LIMIT_S)

    def test_the_limits_follow_the_blocks(self):
        run = make_run(OLD, "rpcd", "memory_kb", lambda t: 450 * t / LIMIT_S)
        self.expect(None, run)
        self.expect("rpcd memory_kb grows", run, CHAIN[:int(0.85 * len(CHAIN))])

    def test_warm_up_and_single_outliers_are_no_leak(self):
        self.expect_of_consensus(None, lambda t: 10 * min(t, 300))
        self.expect_of_consensus(None, lambda t: 0 if t == 400 else 5000)
        self.expect(None, make_run(OLD, "healthd", "descriptors", lambda t: -3 if t in (400, 600, 800) else 0))
        self.expect(None, make_run(OLD, None, "metric_series", lambda t: 20 if t > 800 else 0))
        self.expect(None, make_run(OLD, "rpcd", "descriptors", lambda t: 1 if t > 800 else 0))
        self.expect_of_consensus(None, lambda t: 50_000 if t > SECONDS - 60 else 0)

    def test_falling_memory_cannot_exclude_a_leak(self):
        self.expect_of_consensus("could hide a leak", lambda t: -600 * t / LIMIT_S)

    def test_each_resource_is_checked(self):
        self.expect("rpcd descriptors grows", make_run(OLD, "rpcd", "descriptors", lambda t: 4 * t // LIMIT_S))
        self.expect("healthd threads grows", make_run(OLD, "healthd", "threads", lambda t: 4 * t // LIMIT_S))
        self.expect("consensus mappings grows", make_run(OLD, "consensus", "mappings", lambda t: t // CYCLE_S))
        self.expect("op-conductor memory_kb grows",
                    make_run(YOUNG, "op-conductor", "memory_kb", lambda t: 25 * (t // CYCLE_S)))
        self.expect("disk_mb grows", make_run(YOUNG, None, "disk_mb", lambda t: 64 * (4 * t // LIMIT_S)))
        self.expect("files grows", make_run(YOUNG, None, "files", lambda t: 4 * t // LIMIT_S))
        self.expect("metric_series grows", make_run(OLD, None, "metric_series", lambda t: t // CYCLE_S))
        self.expect(None, make_run(OLD, None, "disk_mb", lambda t: sawtooth(t, height=64)))

    def test_missing_samples_do_not_pass(self):
        run = make_run()
        for record in run[-100:-1]:
            del record["nodes"][OLD]["disk_mb"]
        self.expect("disk_mb has too few samples", run)
        self.expect("has not reached its end", make_run()[:-1])

    def test_only_killed_processes_may_die(self):
        run = make_run()
        run[-2]["nodes"][YOUNG]["restarts"]["rpcd"] = 1
        self.expect("rpcd of sequencer-2 was restarted", run)
        self.expect("rpcd of sequencer-2", [*run, {"kind": "action", "name": "kill_worker", "killed": [OLD, "rpcd"]}])
        self.expect(None, [*run, {"kind": "action", "name": "kill_worker", "killed": [YOUNG, "rpcd"]}])
        self.expect("exited with code 1", [*make_run()[:-1], {"kind": "end", "exit_codes": {OLD: 1}}])
        self.expect("a guest", [*make_run(), {"kind": "action", "name": "add_and_remove_member", "death": "a guest"}])

    def test_the_chain_must_grow_without_a_fork(self):
        self.expect("two acknowledged blocks, first 7", make_run(), [*CHAIN, (7, "another hash")])
        self.expect("only 60 of 66000 blocks", make_run(), CHAIN[:60])
        self.expect("only 0 of 66000 blocks", make_run(), [])

    def test_most_actions_must_succeed(self):
        failed = {"kind": "action", "name": "transfer", "error": "a timeout"}
        self.expect("transfer succeeded only 1 of 2", [*make_run(), failed])


if __name__ == "__main__":
    unittest.main()
