"""Python beside the C library in other runtimes, and Python inside a C program."""

import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from urllib.request import urlopen

import pytest
from common import ROOT, TIMEOUT, running, wait_until

import plasmid

pytestmark = [pytest.mark.deep, pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")]

EXAMPLES = ROOT / "examples"
VALUE = random.Random(1).randbytes(100_000)
JNA = "/usr/share/java/jna.jar"


def need(tool: str) -> str:
    return shutil.which(tool) or pytest.skip(f"{tool} is not installed")


@pytest.fixture
def prefix(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A directory with the headers, and with the library under all its names."""
    (tmp_path / "include").symlink_to(ROOT / "include")
    (tmp_path / "lib").mkdir()
    library = ROOT / "target/debug/libplasmid_ffi.so"
    assert library.exists(), "run `make setup`"
    headers = subprocess.check_output(["objdump", "-p", library], text=True)
    for name in "libplasmid.so", *re.findall(r"SONAME +(\S+)", headers):
        (tmp_path / "lib" / name).symlink_to(library)
    monkeypatch.setenv("LD_LIBRARY_PATH", str(tmp_path / "lib"))
    return tmp_path


def build(prefix: Path, source: str, *flags: str) -> Path:
    command = ["cc", "-xc", "-", f"-I{prefix}/include", f"-L{prefix}/lib", *flags, "-o", "program"]
    subprocess.run(command, input=source, text=True, cwd=prefix, check=True)
    return prefix / "program"


def free_ports() -> list[int]:
    with socket.socket(type=socket.SOCK_DGRAM) as a, socket.socket(type=socket.SOCK_DGRAM) as b:
        a.bind(("127.0.0.1", 0))
        b.bind(("127.0.0.1", 0))
        return [a.getsockname()[1], b.getsockname()[1]]


def udp_example(prefix: Path, language: str) -> list[object]:
    """Build the example for UDP in a language, and return its command."""
    if language == "Python":
        return [sys.executable, EXAMPLES / "udp.py"]
    if language == "C":
        return [build(prefix, (EXAMPLES / "c/udp.c").read_text(), "-lplasmid")]
    flags = ["-Xlint:all", "-Werror", "-cp", JNA, "-d", str(prefix)]
    subprocess.run([need("javac"), *flags, EXAMPLES / "embed/Udp.java"], check=True)
    return ["java", "-cp", f"{JNA}:{prefix}", "Udp"]


@pytest.mark.parametrize("language", ["C", "Java"])
@pytest.mark.parametrize("name", ["127.0.0.1", "[0::1]"])
def test_python_exchanges_a_binary_value_over_udp(
    prefix: Path, monkeypatch: pytest.MonkeyPatch, language: str, name: str
) -> None:
    monkeypatch.setenv("PLASMID_SECRETS", plasmid.new_secret())
    ports, file = free_ports(), prefix / "value"
    own, other = (f"{name}:{port}" for port in ports)
    file.write_bytes(VALUE)
    peer = [*udp_example(prefix, language), other, own, file]
    expected = {"python": f"{other}: file is ", "peer": f":{ports[0]}: file is "}
    with (
        (prefix / "python").open("wb") as ours,
        (prefix / "peer").open("wb") as theirs,
        running(sys.executable, EXAMPLES / "udp.py", own, other, file, stdout=ours) as python,
        running(*peer, stdout=theirs),
    ):
        lines = {prefix / name: start.encode() + VALUE for name, start in expected.items()}
        wait_until(lambda: all(line in path.read_bytes() for path, line in lines.items()))
        python.terminate()
        assert python.wait(TIMEOUT) == 0
        wait_until(lambda: f"{ports[0]}: left".encode() in (prefix / "peer").read_bytes())


@pytest.fixture
def debian(prefix: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[object]]:
    """A machine `db1` at 10.9.0.1 and fd00::1, without routes. Yields a command that enters it."""
    monkeypatch.setenv("PLASMID_SECRETS", plasmid.new_secret())
    unshare = [need("unshare"), "--map-root-user", "--net", "--mount"]
    if subprocess.run([*unshare, need("ip"), "link", "set", "lo", "up"]).returncode != 0:
        pytest.skip("this test needs network namespaces")
    (prefix / "hosts").write_text("127.0.0.1 localhost\n127.0.1.1 db1\n")
    script = """
        ip link set lo up
        ip address add 10.9.0.1/32 dev lo
        ip address add fd00::1/128 dev lo nodad
        mount --bind hosts /etc/hosts
        echo ready
        exec cat
    """
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with running(*unshare, "sh", "-ec", script, cwd=prefix, **pipes) as holder:
        assert holder.stdout
        assert holder.stdout.readline() == b"ready\n"
        yield [need("nsenter"), "-t", holder.pid, "-U", "-n", "-m", "--preserve-credentials"]


@contextmanager
def logged(log: Path, *command: object) -> Iterator[None]:
    """Run a program until the block ends. Its output goes to `log`, and its errors beside that."""
    with (
        log.open("wb") as output,
        log.with_suffix(".err").open("wb") as errors,
        running(*command, stdout=output, stderr=errors),
    ):
        yield


@pytest.mark.parametrize("language", ["C", "Java", "Python"])
def test_udp_members_at_one_address_differ_unless_they_are_given_an_id(
    prefix: Path, debian: list[object], language: str
) -> None:
    member = [*udp_example(prefix, language), "10.9.0.1:9002", "10.9.0.1:9001"]
    seed = [*udp_example(prefix, "Python"), "10.9.0.1:9001", "10.9.0.1:9001"]
    log = prefix / "member"
    ids: list[str] = []
    own_write = re.compile(r"(\S*:9002|dépôt): load is 17")

    def new_ids() -> set[str]:
        return set(own_write.findall(log.read_text())) - set(ids)

    with logged(prefix / "seed", *debian, *seed):
        for given in "", "", "dépôt":
            with logged(log, *debian, "env", "LC_ALL=C.UTF-8", f"PLASMID_ID={given}", *member):
                wait_until(lambda: bool(new_ids()))
                ids += new_ids()
    assert ids[2:] == ["dépôt"]


@pytest.mark.parametrize("language", ["C", "Java", "Python"])
def test_a_udp_member_tries_all_seeds_and_reports_one_error_of_sending(
    prefix: Path, debian: list[object], language: str
) -> None:
    seeds = "[fd00:0::2]:9001,[fd00:0::3]:9001,[fd00::1]:9001"
    member = [*udp_example(prefix, language), "[fd00::1]:9002", seeds]
    seed = [*udp_example(prefix, "Python"), "[fd00::1]:9001", "[fd00::1]:9001"]
    with logged(prefix / "seed", *debian, *seed), logged(prefix / "member", *debian, *member):
        wait_until(lambda: "9001: load is 17" in (prefix / "member").read_text())
    [error] = re.findall("cannot send to (.*)", (prefix / "member.err").read_text())
    assert re.match(r"'?\[fd00::[23]\]:9001'?: .*unreachable", error)


@pytest.mark.parametrize("language", ["C", "Java", "Python"])
def test_a_udp_member_listens_on_all_interfaces_only_for_the_name_of_its_machine(
    prefix: Path, debian: list[object], language: str
) -> None:
    program = [*debian, *udp_example(prefix, language)]
    peer = [*debian, *udp_example(prefix, "Python"), "10.9.0.1:9002", "10.9.0.1:9001"]
    with logged(prefix / "first", *program, "db1:9001", "db1:9001"), logged(prefix / "peer", *peer):
        wait_until(lambda: "9001: load is 17" in (prefix / "peer").read_text())
        for name in "localhost:9003", "127.0.1.1:9003":
            with logged(prefix / "local", *program, name, "db1:9001"):
                wait_until(lambda: "load is 17" in (prefix / "local").read_text())
                # This fails if the member holds the port on all interfaces.
                bind = "import socket as s; s.socket(type=s.SOCK_DGRAM).bind(('10.9.0.1', 9003))"
                subprocess.run([*map(str, debian), sys.executable, "-c", bind], check=True)


def flag() -> bytes | None:
    with suppress(OSError), urlopen("http://127.0.0.1:8080/flag?name=sale") as response:
        return bytes(response.read())
    return None


def test_nginx_needs_its_secret_and_keeps_its_keys(prefix: Path) -> None:
    root = subprocess.check_output([need("nginx-lua")], text=True).strip()
    shutil.copy(EXAMPLES / "embed/nginx/plasmid.lua", prefix)
    lint = ["--std", "ngx_lua", "--max-line-length", "100", str(prefix / "plasmid.lua")]
    subprocess.run([need("luacheck"), *lint], check=True)
    text = (EXAMPLES / "embed/nginx/nginx.conf").read_text().replace("/usr/local", str(prefix))
    paths = "".join(f"{name}_temp_path tmp;" for name in ["client_body", "proxy", "fastcgi"])
    text = text.replace(
        "access_log", f"{paths} uwsgi_temp_path tmp; scgi_temp_path tmp; access_log"
    )
    text = text.replace("/usr/lib", f"{root}/usr/lib")
    text = text.replace(";;", f";{root}/usr/share/lua/5.1/?.lua;;")
    (prefix / "nginx.conf").write_text(f"daemon off; user root; {text}")
    nginx = [f"{root}/usr/sbin/nginx", "-p", f"{prefix}/", "-c", "nginx.conf", "-e", "error.log"]
    libraries = [*Path(root).glob("usr/lib/*-gnu"), *Path(root).glob("lib/*-gnu")]
    env = os.environ | {"LD_LIBRARY_PATH": ":".join(map(str, libraries))}

    refused = subprocess.run(nginx, env=env, capture_output=True, text=True, timeout=TIMEOUT)
    assert (refused.returncode, "set PLASMID_SECRETS" in refused.stderr) == (1, True)

    env["PLASMID_SECRETS"] = secret = plasmid.new_secret()
    with running(*nginx, env=env) as master:
        with plasmid.Node("shop", secrets=[secret]) as node:

            def workers() -> set[str]:
                return {member.id for member in node.members()} - {node.id}

            wait_until(lambda: len(workers()) == 4)
            client = [sys.executable, str(EXAMPLES / "embed/nginx/client.py"), "sale"]
            subprocess.run(client, input=VALUE, env=env, check=True)
            wait_until(lambda: flag() == VALUE)
            old = workers()
            master.send_signal(signal.SIGHUP)
            wait_until(lambda: len(workers() - old) == len(workers()) == 4)
        master.send_signal(signal.SIGQUIT)
        assert master.wait() == 0
    with running(*nginx, env=env):
        wait_until(lambda: flag() == VALUE)


def test_a_node_in_php_leaves_at_exit(prefix: Path, cluster: str) -> None:
    env = os.environ | {"PLASMID_PREFIX": str(prefix), "PLASMID_CLUSTER": cluster}
    script = EXAMPLES / "embed/flag.php"
    twice = [need("php"), "-d", "ffi.enable=true", "-r", f"require '{script}';" * 2]
    with plasmid.Node(cluster) as node:
        node.shared["sale"] = "on"
        assert subprocess.check_output(twice, env=env | {"PLASMID_ID": "php"}) == b"onon"
        wait_until(lambda: node.host.status("php") == "left")


def test_the_library_reads_variables_under_deepbind(prefix: Path) -> None:
    source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <plasmid.h>
        extern char **environ;
        #define CALL(name) ((__typeof__(name) *)dlsym(library, #name))
        int main(void) {
          void *library = dlopen("libplasmid.so", RTLD_NOW | RTLD_DEEPBIND);
          plasmid_config *config;
          if (!environ || CALL(plasmid_config_new)(&config)) return 2;
          CALL(plasmid_perror)("program", config, CALL(plasmid_config_read_env)(config));
        }
    """
    program = build(prefix, source, "-ldl")
    for name in "PLASMID_SECRETS", "PLASMID_SECRET":
        env = os.environ | {name: "too short"}
        done = subprocess.run([program], env=env, capture_output=True, text=True, check=True)
        assert done.stderr.startswith(f"program: {name}")


def run_embedded(prefix: Path, source: str, script: str) -> str:
    """Build a C program that embeds Python, run it with `script`, and return its output."""
    if not sysconfig.get_config_var("Py_ENABLE_SHARED"):
        pytest.skip("this Python has no shared library")
    library, version = sysconfig.get_config_vars("LIBDIR", "LDVERSION")
    flags = [f"-I{sysconfig.get_path('include')}", f"-L{library}", f"-Wl,-rpath,{library}"]
    program = build(prefix, source, *flags, f"-lpython{version}", "-pthread")
    env = {"PYTHONHOME": sys.base_prefix, "PYTHONPATH": str(Path(plasmid.__file__).parents[1])}
    command = [str(program), script]
    return subprocess.check_output(command, env=os.environ | env, timeout=TIMEOUT, text=True)


def test_a_thread_that_has_finalised_python_can_end(prefix: Path, cluster: str) -> None:
    source = """
        #include <Python.h>
        #include <pthread.h>
        static void *run(void *script) {
          Py_Initialize();
          if (PyRun_SimpleString(script) || Py_FinalizeEx()) _exit(2);
          pthread_exit(NULL);
        }
        int main(int argc, char **argv) {
          pthread_t thread;
          return pthread_create(&thread, NULL, run, argv[1]) || pthread_join(thread, NULL);
        }
    """
    run_embedded(prefix, source, f"import plasmid; plasmid.Node({cluster!r}).close()")


def test_a_restarted_interpreter_is_refused(prefix: Path) -> None:
    source = """
        #include <Python.h>
        int main(int argc, char **argv) {
          for (int start = 0; start < 3; start++) {
            Py_Initialize();
            if (PyRun_SimpleString(argv[1]) || Py_FinalizeEx()) return 2;
          }
        }
    """
    script = """
try:
    import plasmid
    print(plasmid.Host("works").id)
except ImportError as error:
    print(error)
"""
    result, second, third = run_embedded(prefix, source, script).splitlines()
    assert result == "works"
    assert "restart the process" in second
    assert third == second
