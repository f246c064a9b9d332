"""Tests of `make search`, with shell scripts in place of the test programs."""

import threading
from pathlib import Path

import pytest

from tools.search import sources
from tools.search.__main__ import report, search_for, select
from tools.search.programs import Program, Search, searches_in
from tools.search.run import Runner
from tools.search.schedule import Schedule

SEEDS = """
pub fn first_seed() -> u64 {
    number("SEED", 1)
}
"""
TESTS = """
use crate::seeds::first_seed;

fn nothing() {}

fn helper() {
    first_seed();
}

#[test]
fn fixed() {
    run(1);
}

fn in_two_forms(runs: u64) {
    helper();
}
search!(in_two_forms, quick: 1, long: 2);

macro_rules! make {
    ($name:ident) => {
        #[test]
        fn $name() {
            helper();
        }
    };
}
make!(made);

mod deep {
    #[test]
    #[ignore = "slow"]
    fn indirect() {
        fn inner() {
        }
        helper();
    }
}
"""
STRANGER = """
#[test]
fn with_another_helper() {
    helper();
}
"""


def script(directory: Path, name: str, text: str) -> Search:
    path = directory / name
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return Search(Program(path, directory, "--lib"), name, is_slow=False)


def test_a_test_is_found_through_the_functions_that_it_calls() -> None:
    modules = {"src/seeds": SEEDS, "src/tests": TESTS, "src/stranger": STRANGER}
    assert sources.seeded_tests(modules) >= {"quick", "long", "indirect", "made"}
    assert not sources.seeded_tests(modules) & {"fixed", "with_another_helper"}


def test_a_seeded_function_without_a_test_is_an_error() -> None:
    with pytest.raises(LookupError, match=r"src/seeds\.rs: `first_seed`"):
        sources.seeded_tests({"src/seeds": SEEDS})


def test_each_seeded_function_of_the_repository_leads_to_a_test() -> None:
    found = sources.seeded_tests(sources.read(Path(__file__).parents[2]))
    assert {"shared_keys_hold_in_every_life", "no_hostile_message_does_lasting_harm"} <= found


def test_both_forms_of_a_search_are_listed(tmp_path: Path) -> None:
    text = 'echo "m::a::long: test"; [ "$3" ] || printf "%s: test\\n" m::a::quick a::b c'
    found = searches_in(script(tmp_path, "list", text).program, {"quick", "long", "c"})
    expected = [("m::a::long", True), ("m::a::quick", False), ("c", False)]
    assert [(search.name, search.is_slow) for search in found] == expected


def test_a_deep_search_runs_only_on_request(tmp_path: Path) -> None:
    names = ("faults::deep::thousand", "faults::thirty", "too_deep::deep")
    deep, usual, other = (script(tmp_path, name, "") for name in names)
    searches = [deep, usual, other]
    assert select(searches, [], with_deep=False) == [usual, other]
    assert select(searches, [], with_deep=True) == searches
    assert select(searches, ["faults"], with_deep=False) == [usual]
    assert select(searches, ["thousand"], with_deep=True) == [deep]
    with pytest.raises(SystemExit, match="DEEP=1"):
        select(searches, ["thousand"], with_deep=False)


def test_searches_get_equal_time_however_long_their_runs_are(tmp_path: Path) -> None:
    costs = {script(tmp_path, str(cost), ""): cost for cost in (1, 7, 30)}
    schedule = Schedule(list(costs))
    for _ in range(247):
        search = schedule.start()
        schedule.finish(search, costs[search])
    assert list(schedule.seconds.values()) == [210, 210, 210]
    assert {schedule.start() for _ in costs} == set(costs)


def test_a_failure_keeps_its_output_and_names_its_seed(tmp_path: Path) -> None:
    runner = Runner(tmp_path, 600, threading.Event())
    assert runner.run(script(tmp_path, "passes", ""), 5) is None
    assert not list(tmp_path.glob("*.log"))

    failure = runner.run(script(tmp_path, "fails", 'echo "got $SEED"; exit 1'), 5)
    assert failure
    assert "got 5" in failure.log.read_text()
    cargo = "cargo test --lib -- --include-ignored --exact fails"
    assert failure.command == f"SEED=5 tools/make/isolated {cargo}"

    text = "echo to repeat the failure, run this test with RUNS=1 SEED=8; exit 1"
    failure = runner.run(script(tmp_path, "names", text), 5)
    assert failure
    assert failure.command.startswith("RUNS=1 SEED=8 ")


def test_a_hang_is_a_failure(tmp_path: Path) -> None:
    runner = Runner(tmp_path, 0.1, threading.Event())
    failure = runner.run(script(tmp_path, "hangs", "sleep 100000"), 5)
    assert failure
    assert "The test hangs" in failure.log.read_text()


def test_the_search_goes_on_after_a_failure(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    runner = Runner(tmp_path, 600, threading.Event())

    class ThreeRuns(Schedule):
        def finish(self, search: Search, seconds: float) -> None:
            super().finish(search, seconds)
            if self.runs.total() == 3:
                runner.stop.set()

    schedule = ThreeRuns([script(tmp_path, "fails", "exit 1")])
    report(schedule, search_for(600, schedule, runner, jobs=1), tmp_path)
    summary, *commands = capsys.readouterr().out.splitlines()[-4:]
    assert "3 of 3 runs failed" in summary
    assert len(set(commands)) == 3
