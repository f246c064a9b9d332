"""Lists the flags and variables on the help pages of the command."""

import re

from command_line import CommandLine
from releases import RELEASE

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


def of_release() -> dict[tuple[str, ...], tuple[set[str], set[str]]]:
    """Return the flags and variables of the release's command, and of each subcommand."""
    command = CommandLine(RELEASE, "unused")
    overview = command.output("--help").decode()
    subcommands = re.findall(r"^  ([a-z]+)  ", overview.split("Options:")[0], re.M)
    found = {}
    for words in [(), *((name,) for name in subcommands if name != "help")]:
        help = command.output(*words, "--help").decode()
        found[words] = (spellings(help), variables(help))
    return found
