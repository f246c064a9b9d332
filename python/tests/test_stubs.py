"""The stubs contain the docstrings of the extension module, because editors read them there.

The docstrings are written in the Rust source. The options and their types come from the crate's
table. UPDATE=1 copies both to the stubs.
"""

import ast
import inspect
import os
import re
import textwrap
from collections.abc import Iterator

from common import ROOT

from plasmid import _native

STUBS = ROOT / "python" / "python" / "plasmid" / "_native.pyi"
COLUMNS = 100


def quoted(thing: object, indent: str) -> str:
    """Return the documentation of a class or method as a docstring in the source."""
    summary, *rest = (inspect.getdoc(thing) or "").split("\n\n")
    summary = textwrap.fill(summary, COLUMNS - len(indent) - len('"""'))
    text = "\n\n".join([summary, *rest])
    is_short = "\n" not in text and len(indent + text) + 6 <= COLUMNS
    lines = f'"""{text}{"" if is_short else chr(10)}"""'
    return textwrap.indent(lines, indent)


def documented(source: str) -> str:
    """Return the stubs with the documentation of the extension."""
    lines = source.splitlines()
    for node, thing in reversed(list(definitions(ast.parse(source)))):
        first = node.body[0]
        indent = " " * (node.col_offset + 4)
        docstring = quoted(thing, indent).splitlines()
        if isinstance(node, ast.ClassDef):
            start = min(
                [first.lineno, *(one.lineno for one in getattr(first, "decorator_list", []))]
            )
            if ast.get_docstring(node) is None:
                lines[start - 1 : start - 1] = [*docstring, ""]
            else:
                lines[start - 1 : first.end_lineno] = docstring
        elif lines[first.lineno - 1].endswith(": ..."):
            lines[first.lineno - 1] = lines[first.lineno - 1].removesuffix(" ...")
            lines[first.lineno : first.lineno] = docstring
        else:
            lines[first.lineno - 1 : first.end_lineno] = docstring
    return "\n".join([*lines, ""])


def definitions(stubs: ast.Module) -> Iterator[tuple[ast.ClassDef | ast.FunctionDef, object]]:
    """Find the public functions, classes and methods.

    For an overloaded method, this yields only the first overload.
    """
    for one in stubs.body:
        if isinstance(one, ast.FunctionDef):
            yield one, getattr(_native, one.name)
        if not isinstance(one, ast.ClassDef) or one.name.startswith("_"):
            continue
        native = getattr(_native, one.name)
        yield one, native
        seen = set()
        for method in one.body:
            if isinstance(method, ast.FunctionDef) and method.name not in seen:
                seen.add(method.name)
                if not method.name.startswith("_"):
                    yield method, getattr(native, method.name)


def with_options(source: str) -> str:
    """Return the stubs with today's options between the two comments that mark them."""

    def typed_dict(name: str, base: str, types: dict[str, str]) -> str:
        fields = "".join(f"    {option}: {annotation}\n" for option, annotation in types.items())
        return f"class {name}({base}, total=False):\n{fields}\n"

    def unnamed(cls: type, types: dict[str, str]) -> dict[str, str]:
        named = inspect.signature(cls).parameters
        return {option: types[option] for option in types if option not in named}

    host = unnamed(_native.Host, dict(_native._option_types("Host")))
    node = dict(_native._option_types("Node"))
    rest = unnamed(_native.Node, node)
    keywords = {name: node[name] for name in node if name not in (*rest, "cluster", "id")}
    classes = (
        typed_dict("_Options", "TypedDict", host)
        + typed_dict("_NodeOptions", "TypedDict", rest)
        + typed_dict("_AllNodeOptions", "_NodeOptions", keywords)
        + typed_dict("_GossiperOptions", "TypedDict", dict(_native._option_types("Gossiper")))
    )
    pattern = r"(?<=# Generated: start\n).*(?=# Generated: end\n)"
    source, count = re.subn(pattern, classes, source, flags=re.DOTALL)
    assert count == 1
    return source


def test_the_stubs_contain_the_documentation() -> None:
    source = STUBS.read_text()
    expected = documented(with_options(source))
    if os.environ.get("UPDATE"):
        STUBS.write_text(expected)
    else:
        assert source == expected, "run this test with UPDATE=1"


def test_stubs_are_updated_in_place() -> None:
    without = "class Batch:\n    def delete(self, key: str) -> None: ...\n"
    once = documented(without)
    assert '        """Delete one of the host\'s own keys when the block ends.' in once
    assert documented(once) == once
