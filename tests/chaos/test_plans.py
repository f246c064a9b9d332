"""Tests that the fixed runs and the seeds cover what they should."""

import plan
from faults import FAULTS
from limits import LIMITS
from scenario import episodes
from suites import CI

FIXED = [plan.parse(line.split()) for lane in CI for line in lane]


def test_the_fixed_runs_have_every_fault_and_limit():
    faults = [(one, fault) for one in FIXED for episode in episodes(one) for fault in episode]
    assert all(fault.suits(one) for one, fault in faults)
    assert {fault.name for _, fault in faults} == set(FAULTS)
    assert {one.limit for one in FIXED} == {"", *LIMITS} - {"live_ttl_keys"}
    assert any(one.old and one.secret and one.data_dirs for one in FIXED)


def test_seeds_reach_every_limit_beside_the_last_release():
    plans = [plan.choose(seed) for seed in range(500)]
    assert {one.limit for one in plans if one.old} == {"", *LIMITS}


def test_seeds_reach_every_fault():
    plans = [plan.choose(seed) for seed in range(500)]
    faults = [(one, fault.name) for one in plans for episode in episodes(one) for fault in episode]
    assert {name for _, name in faults} == set(FAULTS)
