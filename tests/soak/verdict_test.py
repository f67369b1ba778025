"""Checks the verdict of the soak test on synthetic runs of two hours."""
import random
import unittest

import verdict

SECONDS, INTERVAL_S, BLOCK_TIME_MS = 7200, 5, 60_000
OLD, YOUNG = "sequencer-1", "sequencer-2"
CHAIN = [(height, f"hash {height}") for height in range(SECONDS * 1000 // BLOCK_TIME_MS)]


def sawtooth(t, period_s=300, phase_s=0, height=3000):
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

    def test_a_leak_of_1_mb_an_hour_is_told_from_a_noisy_sawtooth(self):
        rng = random.Random(1)
        for period_s in (120, 273, 600, 850):
            for phase_s in (0, 100, 200):
                def noisy(t):
                    return sawtooth(t, period_s, phase_s) + rng.uniform(0, 300)

                with self.subTest(period_s=period_s, phase_s=phase_s):
                    self.expect_of_consensus(None, noisy)
                    self.expect_of_consensus("consensus memory_kb grows", lambda t: noisy(t) + 1000 * t / 3600)

    def test_warm_up_and_single_outliers_are_no_leak(self):
        self.expect_of_consensus(None, lambda t: 10 * min(t, 1500))
        self.expect_of_consensus(None, lambda t: 0 if t == 2000 else 5000)
        self.expect(None, make_run(OLD, "healthd", "descriptors", lambda t: -3 if t in (2000, 3000, 4000) else 0))
        self.expect(None, make_run(OLD, None, "metric_series", lambda t: 20 if t > 4500 else 0))
        self.expect_of_consensus(None, lambda t: 50_000 if t > SECONDS - 300 else 0)

    def test_falling_memory_cannot_exclude_a_leak(self):
        self.expect_of_consensus("could hide a leak", lambda t: -600 * t / 3600)

    def test_each_resource_is_checked(self):
        self.expect("rpcd descriptors grows", make_run(OLD, "rpcd", "descriptors", lambda t: t // 900))
        self.expect("healthd threads grows", make_run(OLD, "healthd", "threads", lambda t: t // 1800))
        self.expect("consensus mappings grows", make_run(OLD, "consensus", "mappings", lambda t: t // 90))
        self.expect("op-conductor memory_kb grows", make_run(YOUNG, "op-conductor", "memory_kb", lambda t: t / 3.6))
        self.expect("disk_mb grows", make_run(YOUNG, None, "disk_mb", lambda t: 64 * (t // 1800)))
        self.expect("files grows", make_run(YOUNG, None, "files", lambda t: t // 900))
        self.expect("metric_series grows", make_run(OLD, None, "metric_series", lambda t: t // 90))
        self.expect(None, make_run(OLD, None, "disk_mb", lambda t: sawtooth(t, height=64)))

    def test_missing_samples_do_not_pass(self):
        run = make_run()
        for record in run[-200:-1]:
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
        self.expect("only 60 of 120 blocks", make_run(), CHAIN[:60])

    def test_most_actions_must_succeed(self):
        failed = {"kind": "action", "name": "transfer", "error": "a timeout"}
        self.expect("transfer succeeded only 1 of 2", [*make_run(), failed])


if __name__ == "__main__":
    unittest.main()
