"""The known defects. No checker excuses one. Remove an entry together with its defect."""

from plan import Plan

# The checkers of promises that nodes do not keep yet. A run prints what they find, and passes.
EXPECTED_FAILURES = {
    "unstored": "a data directory and an export lack the adds of processes that have not closed",
}

# The faults that always meet a defect, and so are in no fixed run.
ALWAYS_FAILING = {
    "clock_leap": "a clock that passes the end of a total for a moment takes adds away",
}


def known_defect(plan: Plan, fault: str) -> str | None:
    """Why the fixed runs and the seeds avoid a fault in a plan. `faults=` still runs it."""
    if fault == "restore_live_copy" and plan.old:
        return "a slow copy misses the files that the last release renames"
    return ALWAYS_FAILING.get(fault)
