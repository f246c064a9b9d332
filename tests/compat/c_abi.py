"""Describes the binary interface that a `plasmid.h` declares."""

import re
from pathlib import Path

from commands import run

STRUCT = re.compile(r"typedef struct(?: \w+)? \{([^}]*)\} (plasmid_\w+);")


def describe(include: Path, scratch: Path) -> dict[str, str]:
    """Return a description of every function, type, struct and constant, by its name."""
    header = include / "plasmid.h"
    code = " ".join(run("gcc", "-E", "-P", header).split())
    structs = {name: fields.strip() for fields, name in STRUCT.findall(code)}
    assert len(structs) == len(re.findall(r"\} plasmid_\w+;", code)), "a struct was not understood"
    aliases = re.findall(r"typedef ([\w *]+?) ?(plasmid_\w+);", code)
    return {
        **functions(header, scratch),
        **{name: f"typedef {meaning}" for meaning, name in aliases},
        **{f"fields of {name}": fields for name, fields in structs.items()},
        **measure(header, structs, scratch),
    }


def functions(header: Path, scratch: Path) -> dict[str, str]:
    """Return the prototypes as gcc prints them: without the names of the parameters."""
    listing = scratch / "prototypes"
    run("gcc", "-fsyntax-only", "-aux-info", listing, "-x", "c", header)
    found = re.findall(r"extern (.*?\b(plasmid_\w+) \(.*\));", listing.read_text())
    return {name: prototype for prototype, name in found}


def measure(header: Path, structs: dict[str, str], scratch: Path) -> dict[str, str]:
    """Run a program that prints the constants, and the sizes and offsets of the structs."""
    macros = run("gcc", "-E", "-dM", header)
    constants = re.findall(r"#define (PLASMID_\w+) (?!__attribute__)\S", macros)
    numbers = {name: name for name in constants}
    for name, fields in structs.items():
        numbers[f"size of {name}"] = f"sizeof({name})"
        numbers[f"alignment of {name}"] = f"_Alignof({name})"
        for field in re.findall(r"(\w+)(?:\[\w+\])?;", fields):
            numbers[f"offset of {name}.{field}"] = f"offsetof({name}, {field})"
    prints = "".join(f'printf("%ju\\n", (uintmax_t)({code}));\n' for code in numbers.values())
    source, program = scratch / "measure.c", scratch / "measure"
    source.write_text(f'#include <stdio.h>\n#include "{header}"\nint main(void) {{\n{prints}}}\n')
    run("gcc", "-std=c11", "-w", source, "-o", program)
    return dict(zip(numbers, run(program).split(), strict=True))
