"""Scripts that use the command of the release work with today's: flags, exit codes and outputs."""

import json
import random
import sys

import help_pages
from command_line import CommandLine
from nodes import Cluster
from outputs import breaks
from releases import RELEASE
from remote import TODAY


def todays_help(*words):
    return CommandLine(TODAY, "unused").run(*words, "--help")


def test_every_subcommand_flag_and_variable_remains():
    seen, gone = set(), []
    for words, (flags, variables) in help_pages.of_release().items():
        seen |= flags
        known = help_pages.variables(todays_help(*words).stdout.decode())
        gone += [f"{words}: {name}" for name in variables - known]
        # The parser reads a flag before it prints the help. So a hidden alias counts too.
        refused = [flag for flag in flags if todays_help(*words, flag).returncode != 0]
        gone += [" ".join(["plasmid", *words, flag]) for flag in refused]
    expected = {"-V", "--all", "--seed=1", "--state=stopped", "--relaxed", "--relaxed=off"}
    assert expected <= seen, "the help was not understood"
    assert not gone, "these no longer work:\n" + "\n".join(sorted(gone))


class Script:
    """Runs commands, and keeps what a script would read of them."""

    def __init__(self, command):
        self.command = command
        self.results = {}

    def call(self, *words, input=b"", name=None):
        done = self.command.run(*words, input=input)
        is_json = done.stdout and {"--json", "export"} & set(words)
        output = json.loads(done.stdout) if is_json else done.stdout
        if words[0] == "doctor":
            # The doctor may learn more checks.
            output = {f"{finding['check']} {finding['state']}": finding for finding in output}
        name = name or " ".join(map(str, words))[:50]
        assert name not in self.results
        self.results[name] = {"exit code": done.returncode, "output": output}

    def call_in_both_formats(self, *words):
        self.call(*words)
        self.call(*words, "--json")

    def watch(self, name, *words, lines, parse=bytes):
        with self.command.start("watch", *words) as watching:
            printed = [parse(watching.stdout.readline()) for _ in range(lines)]
        self.results[name] = sorted(printed, key=str)


def write_and_read(script):
    script.call_in_both_formats("set", "sale", "on\tand\\on\n", "--all")
    script.call("set", "banner", "soon", "--ttl", "1h", "--all")
    script.call("set", b"\xff", "-", "--all", input=b"\x00\xfe")
    script.call("set", "large", "x" * 1001)
    script.call("import", "-", "--all", "--json", input=b'{"limit": 100, "gone": "1"}')
    script.call("import", "-", input=b"{")
    script.call("delete", "gone", "--all", "--json")
    script.call("delete", "gone", "--all")
    for words in [["sale"], ["banner"], [b"\xff"], ["gone"], ["load", "--member", "a"]]:
        script.call_in_both_formats("get", *words)
    for words in [[], ["s"], ["--member", "a"], ["--member", "nobody"]]:
        script.call_in_both_formats("list", *words)
        script.call("export", *words)


def without_writer(line):
    """The writer of a shared key is a command, whose id is random."""
    change = json.loads(line)
    return change | {"member": type(change.get("member"))}


def watch(script):
    script.watch("watch", "--shared", lines=4)
    script.watch("watch --shared --json", "--shared", "--json", lines=4, parse=without_writer)
    script.watch("watch --member --json", "--member", "a", "--json", lines=2, parse=json.loads)
    names = "CHANGE", "KEY", "VALUE", "MEMBER", "SHARED"
    handler = f"import os; print([os.environ.get('PLASMID_' + name) for name in {names}], input())"
    script.watch("watch with a command", "load", "--", sys.executable, "-c", handler, lines=1)


def manage_members(script, nodes):
    script.call("members", "--json")
    script.call("doctor", "sale", "--json")
    script.call("evict", "b", name="evict a live member")
    nodes.kill("b")
    nodes.wait_for_states(b="failed")
    script.call("members", "--state", "failed", "--json")
    script.call("doctor", "--json")
    script.call("evict", "b", "--json")
    script.call("evict", "nobody")


def use_every_subcommand(build, cluster, directory):
    """Use the command of `build` beside nodes of the release. Return what it has printed."""
    script, state = Script(CommandLine(build, cluster)), directory / "state"
    script.call("secret", "--json", name="secret")
    script.results["secret"]["output"] = len(script.results["secret"]["output"])
    script.call("get", "--unheard-of")
    script.call("get", "sale", name="get without a cluster")
    script.call("doctor", "--json", name="doctor without a cluster")
    with Cluster(cluster, []) as nodes:
        nodes.start("a", RELEASE, seeds=[], path=str(state), value_bytes=1000)
        nodes.start("b", RELEASE, seeds=["a"], value_bytes=1000)
        nodes.start("c", RELEASE, seeds=["a"], value_bytes=1000)
        nodes.write("a", "load", "17")
        nodes.wait_for_keys()
        nodes.wait_for_states()
        script.command.seeds = [nodes.addresses["a"]]
        write_and_read(script)
        watch(script)
        manage_members(script, nodes)
        nodes.stop("a")
    for words in [[], ["--member", "a"], ["--export"]]:
        script.call("inspect", state, "--json", *words, name=f"inspect {words}")
    return script.results


def test_exit_codes_and_outputs_are_the_same(cluster, tmp_path_factory):
    old, new = (
        use_every_subcommand(build, f"{cluster}-{build}", tmp_path_factory.mktemp("run"))
        for build in (RELEASE, TODAY)
    )
    assert {one["exit code"] for one in old.values() if "exit code" in one} == {0, 1, 2, 3}
    assert old["get banner --json"]["output"]["ttl_ms"] > 0
    found = breaks(old, new, varying={"ttl_ms", "addresses", "text"})
    assert not found, "\n".join(found)


def random_keys(large_bytes):
    """Return keys and values that need every form of an export file, with a TTL or None."""
    rng = random.Random(0)
    texts = ["", "on", "100", "true", "null", '"quoted"', '{"value": 1}', "a\r\nb\0", "é\U0001f600"]
    values = [text.encode() for text in texts] + [b"\xff", rng.randbytes(large_bytes)]
    starts = [b"flags/", b"base64:", b"\xfe", b'"\\\n', "ü".encode()]
    return {
        rng.choice(starts) + b"%d" % number: (rng.choice(values), rng.choice([None, 3_600_000]))
        for number in range(100)
    }


def export(cluster, keys):
    with Cluster(cluster, []) as nodes:
        node = nodes.start("old", RELEASE, seeds=[], text=False)
        node.run("for key, write in keys.items(): node.shared.set(key, *write)", keys=keys)
        return CommandLine(RELEASE, cluster, seeds=[nodes.addresses["old"]]).output("export")


def check_import(file, cluster, keys):
    with Cluster(cluster, []) as nodes:
        node = nodes.start("new", TODAY, seeds=[], text=False)
        command = CommandLine(TODAY, nodes.name, seeds=[nodes.addresses["new"]])
        command.output("import", "-", input=file)
        assert node.run("dict(node.shared.items())") == {key: keys[key][0] for key in keys}
        before, after = json.loads(file), command.json("export")
    assert not breaks(before, after, varying={"ttl_ms"})
    ttls = [one["ttl_ms"] for one in after.values() if isinstance(one, dict) and "ttl_ms" in one]
    assert len(ttls) == sum(ttl is not None for _, ttl in keys.values())
    assert all(3_000_000 < ttl <= 3_600_000 for ttl in ttls)


def test_an_export_file_is_imported_whole(cluster):
    keys = random_keys(large_bytes=100_000)
    check_import(export(cluster, keys), f"{cluster}-new", keys)
