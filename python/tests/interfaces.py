"""Lists the public operations of each language, spelled as in docs/reference/operations.md.

Only Python is imported. The other languages are read from their sources, so nothing is compiled.
That relies on their layout: a type starts in the first column, and its members are indented once.
"""

import inspect
import re
from collections.abc import Iterator

from common import ROOT

import plasmid


def read(pattern: str) -> str:
    """Return the files that match a pattern, without tests and comments."""
    paths = [path.relative_to(ROOT) for path in sorted(ROOT.glob(pattern))]
    paths = [path for path in paths if not re.search(r"tests?\b", str(path))]
    text = "".join((ROOT / path).read_text(encoding="utf-8") for path in paths)
    return re.sub(r"(?ms)^[ \t]*(//.*?|/\*.*?\*/)\n", "", text)


def find(pattern: str, text: str) -> list[re.Match[str]]:
    return list(re.finditer(pattern, text, re.MULTILINE | re.DOTALL))


def rust_items(pattern: str, text: str) -> list[re.Match[str]]:
    """Find the items that the documentation shows. Group 1 of a match has their attributes."""
    items = find(r"^((?: *#\[[^\]]*\]\n)*)" + pattern, text)
    return [item for item in items if not re.search(r"hidden|cfg\(test", item[1])]


def rust_methods(crate: str) -> Iterator[tuple[str, str]]:
    source = read(f"{crate}/src/**/*.rs")
    for block in rust_items(r"impl(?:<[^>]*>)? (\w+)(?:<[^>]*>)? \{\n(.*?)^\}", source):
        for method in rust_items(r"    pub (?:const )?fn (\w+)", block[3]):
            yield block[2], method[2]


def rust() -> Iterator[str]:
    exports = rust_items(r"pub use (\w+)::(?:\w+::)*(.*?);", read("plasmid/src/lib.rs"))
    for crate, path in [("plasmid", "crate"), ("core", "plasmid_core")]:
        names = {name for one in exports if one[2] == path for name in re.findall(r"\w+", one[3])}
        yield from (f"{owner}::{name}" for owner, name in rust_methods(crate) if owner in names)
        yield from (name for name in names - {"self", "as", "core"} if name.islower())
    yield from (f"core::Host::{name}" for owner, name in rust_methods("core") if owner == "Host")


def c() -> Iterator[str]:
    for function in find(r"^PLASMID_API\b[^;]*?\bplasmid_(\w+)\(", read("include/plasmid.h")):
        yield function[1]


def cpp() -> Iterator[str]:
    source = re.sub(r"(?m)^#(.*\\\n)*.*\n", "", read("include/plasmid.hpp"))
    public = re.sub(r"(?ms)^namespace detail \{.*?^\}  // namespace detail", "", source)
    yield from (one[1] for one in find(r"^(?:\[\[nodiscard\]\] )?inline \S+ ([a-z]\w*)\(", public))
    bodies = {one[1]: one[2] for one in find(r"^class (\w+)[^;{]*\{\n(.*?)^\};", source)}
    for cls in find(r"^class (\w+)([^;{]*)\{", public):
        body = bodies[cls[1]] + (bodies["End"] if "End" in cls[2] else "")
        for section in find(r"^ public:(.*?)(?=^ \w+:|\Z)", body):
            for method in find(r"^  (?![ }])(?:[^(=\n]*[ &*])?(\w+)\(", section[1]):
                if not method[1].isupper():
                    yield f"{cls[1]}::{method[1]}"


def go() -> Iterator[str]:
    for one in find(r"^func (?:\(\w+ \*?([A-Z]\w*)\) )?([A-Z]\w*)[(\[]", read("go/*.go")):
        yield f"{one[1]}.{one[2]}" if one[1] else one[2]


def python() -> Iterator[str]:
    for module, prefix in [(plasmid, ""), (plasmid.aio, "aio.")]:
        for name in getattr(module, "__all__", dir(module)):
            thing = getattr(module, name)
            if not callable(thing):
                continue
            if not inspect.isclass(thing):
                yield prefix + name
            elif not issubclass(thing, Exception | tuple | bytes):
                yield prefix + name
                yield from (f"{prefix}{name}.{one}" for one in vars(thing) if one[0] != "_")


def javascript() -> Iterator[str]:
    source = read("js/lib/*.js")
    classes = {
        one[1]: one for one in find(r"^class (\w+)(?: extends (\w+))? \{(|\n.*?^)\}", source)
    }
    exports = [one[1] for one in find(r"^exports\.(\w+) =", read("js/lib/index.js"))]
    yield from exports
    for name in classes.keys() & exports:
        base, body = classes[name].group(2, 3)
        if base in classes and base not in exports:
            body += classes[base][3]
        for method in find(r"^  (?:static |async |get |\*)*([a-z]\w*)\(", body):
            yield f"{name}.{method[1]}"
