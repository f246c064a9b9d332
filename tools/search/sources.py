"""Finds the Rust tests that take their seed from the variable `SEED`.

A function is *seeded* if it reads that variable, or if it calls a seeded function. Macros count
as functions. This module relies on the layout that rustfmt gives to the source. It follows a call
from another file only if that file imports the function from its own module, under its own name.
"""

import re
from dataclasses import dataclass
from pathlib import Path

FUNCTION = re.compile(
    r"^(?P<attributes>(?: *#\[.*\n)*)(?P<indent> *)"
    r"(?P<kind>(?:pub\S* )?fn|macro_rules!) (?P<name>\w+)"
    r"(?P<body>(?s:[^;]*?\{\}$|.*?^(?P=indent)\}))",
    re.MULTILINE,
)
# A call of a macro outside of functions, which can make tests.
MACRO_CALL = re.compile(r"^\w+! ?(?:\((?s:.*?)\);|\{(?s:.*?)^\})$", re.MULTILINE)


@dataclass(frozen=True)
class Function:
    """A Rust function. `module` is the path of its file, without the extension."""

    module: str
    name: str
    body: str
    is_test: bool
    is_private: bool


def read(root: Path) -> dict[str, str]:
    """Return the text of each Rust module that can contain tests."""
    files = [*root.glob("*/src/**/*.rs"), *root.glob("*/tests/**/*.rs")]
    return {file.relative_to(root).with_suffix("").as_posix(): file.read_text() for file in files}


def functions_in(module: str, text: str) -> list[Function]:
    """Return the functions of a module. Each word in the call of a macro can name a test."""
    functions = []
    for found in FUNCTION.finditer(text):
        is_test = "#[test]" in found["attributes"]
        is_private = found["kind"] == "fn"
        functions.append(Function(module, found["name"], found["body"], is_test, is_private))
    for call in MACRO_CALL.findall(text):
        for word in re.findall(r"\w+", call):
            functions.append(Function(module, word, call, is_test=True, is_private=True))
    return functions


def calls(caller: Function, callee: Function, modules: dict[str, str]) -> bool:
    """Tell whether `caller` names `callee`, and is in a module that can see it."""
    if callee.name not in caller.body or caller == callee:
        return False
    if not re.search(rf"\b{callee.name}[(:),!]", caller.body):
        return False
    if f"{caller.module}/".startswith(f"{callee.module}/"):
        return True
    import_path = rf"\b{Path(callee.module).name}::"
    return not callee.is_private and bool(re.search(import_path, modules[caller.module]))


def seeded_tests(modules: dict[str, str]) -> set[str]:
    """Return the names of the seeded tests, without their modules.

    Raises `LookupError` if no test leads to a seeded function, because a search would be missed.
    """
    functions = [one for module, text in modules.items() for one in functions_in(module, text)]
    seeded = [function for function in functions if '"SEED"' in function.body]
    # The list grows during the loop.
    for callee in seeded:
        if callee.is_test:
            continue
        callers = [function for function in functions if calls(function, callee, modules)]
        if not callers:
            raise LookupError(
                f"{callee.module}.rs: `{callee.name}` depends on SEED, but no test is found that "
                "calls it. Call it by this name, from a function with #[test] or from a macro."
            )
        seeded.extend(caller for caller in callers if caller not in seeded)
    return {function.name for function in seeded if function.is_test}
