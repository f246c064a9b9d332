"""Lists the names of a release that only its build can tell. freeze.py records these lists."""

import re
from typing import Any

import c_abi
import frozen
import python_api
import rust_api
from command_line import CommandLine
from releases import BUILT_RELEASES, Release
from remote import Remote

# A valid value for each placeholder of the help.
SAMPLES = {"ADDRESS": "127.0.0.1:0", "ORIGIN": "http://a.test", "STATE": "alive", "TIME": "1s"}
FLAG = re.compile(r"^ +(?:(-\w), )?(--[\w-]+)(?:(\[?=| )<([^>]+)>)?(.*\n(?: {10}.*\n|\n)*)", re.M)


def spellings(help: str) -> set[str]:
    """Return every way in which a help page lets a user write a flag."""
    found = []
    for short, long, separator, placeholder, details in FLAG.findall(help):
        aliases = re.findall(r"--[\w-]+", "".join(re.findall(r"\[alias(?:es)?: .*?\]", details)))
        choices = re.findall(r"\[possible values: (.*?)\]", details)
        values = re.split(r", |\|", choices[0] if choices else SAMPLES.get(placeholder, "1"))
        values = placeholder.split("|") if "|" in placeholder else values
        for name in filter(None, [short, long, *aliases]):
            found += [name] if separator in ("", "[=") else []
            found += [f"{name}={value}" for value in values] if separator else []
    return set(found)


def variables(help: str) -> set[str]:
    return set(re.findall(r"PLASMID_\w+", help))


def of_command(release: Release) -> dict[tuple[str, ...], tuple[set[str], set[str]]]:
    """Return the flags and variables of the command, and of each subcommand."""
    command = CommandLine(release, "unused")
    overview = command.output("--help").decode()
    subcommands = re.findall(r"^  ([a-z]+)  ", overview.split("Options:")[0], re.M)
    found = {}
    for words in [(), *((name,) for name in subcommands if name != "help")]:
        help = command.output(*words, "--help").decode()
        found[words] = (spellings(help), variables(help))
    return found


def of_python(release: Release) -> python_api.Interface:
    with Remote(release) as process:
        process.run("import python_api")
        return process.run("python_api.of_modules()")


def of_c(release: Release) -> set[str]:
    return c_abi.names(release.lib)


def of_rust(release: Release) -> dict[str, set[str]]:
    return {path.stem: rust_api.names(path) for path in release.home.glob("plasmid*.json")}


INTERFACES = {"python": of_python, "c": of_c, "rust": of_rust, "command": of_command}


def of(release: Release, interface: str) -> Any:
    """Describe an interface by the build of the release, or by its archive if it is not built."""
    if release in BUILT_RELEASES:
        return INTERFACES[interface](release)
    return frozen.recorded(release, interface)
