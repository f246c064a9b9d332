"""Data directories and state files beside other users, forks, and unusual file systems."""

import errno
import os
import struct
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from common import Program, run_python, wait_until

import plasmid

NOBODY = 65534
ACCESS_LIST = "system.posix_acl_access"

FILE_SYSTEM = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
// As on NFS.
int flock(int fd, int operation) {
  if (operation & LOCK_EX && (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) return errno = EBADF, -1;
  return syscall(SYS_flock, fd, operation);
}
// As in a shared folder.
int fsync(int fd) {
  struct stat found;
  if (!fstat(fd, &found) && S_ISDIR(found.st_mode)) return errno = EINVAL, -1;
  return syscall(SYS_fsync, fd);
}
"""


@pytest.fixture
def public() -> Iterator[Path]:
    """Return a directory that other users can reach."""
    if os.geteuid() != 0:
        pytest.skip("SKIPPED: this test needs root")
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        yield Path(directory)


def run(cluster: str, directory: Path, code: str, user: int | None = None, **env: str) -> str:
    """Run `code` with a `node` that keeps its keys in `directory`. Return what it prints."""
    start = "import os, json, plasmid, plasmid._log\n"
    if user is not None:
        start += f"os.setgid({user}); os.setuid({user})\n"
    start += f"node = plasmid.Node({cluster!r}, data_dir={str(directory)!r})\n"
    return run_python("-c", start + code, env=os.environ | env).stdout.strip()


SHOW = "print(dict(node.shared), len(node.report()['problems']))"


def test_a_run_as_root_leaves_the_directory_to_its_user(cluster: str, public: Path) -> None:
    os.chown(public, NOBODY, NOBODY)
    run(cluster, public, "node.shared['a'] = 1", NOBODY)
    run(cluster, public, "node.shared['b'] = 2")
    assert run(cluster, public, SHOW, NOBODY) == "{'a': '1', 'b': '2'} 0"


def test_the_file_of_another_user_is_only_a_problem(cluster: str, public: Path) -> None:
    public.chmod(0o777)
    run(cluster, public, "node.shared['a'] = 1", NOBODY)
    # Root does not take the only file that the user can read.
    assert run(cluster, public, f"node.shared['b'] = 2; {SHOW}") == "{'a': '1', 'b': '2'} 1"
    assert run(cluster, public, f"node.shared['c'] = 3; {SHOW}", NOBODY) == "{'a': '1', 'c': '3'} 1"


def test_a_forked_child_does_not_keep_the_file_of_its_parent(cluster: str, tmp_path: Path) -> None:
    code = f"""
import os, sys, plasmid
node = plasmid.Node({cluster!r}, data_dir={str(tmp_path)!r})
node.shared["sale"] = "on"
if os.fork() == 0:
    print("forked", flush=True)
sys.stdin.read()
"""
    with Program(code) as parent:
        parent.read_line()
        parent.kill()
        parent.wait()
        with plasmid.Node(cluster, data_dir=tmp_path) as node:
            assert node.shared["sale"] == "on"
            wait_until(lambda: len(list(tmp_path.iterdir())) == 1)


def test_files_are_merged_on_nfs_and_in_shared_folders(cluster: str, tmp_path: Path) -> None:
    library, data = tmp_path / "file_system.so", tmp_path / "data"
    command = ["cc", "-shared", "-fPIC", "-o", str(library), "-xc", "-"]
    subprocess.run(command, input=FILE_SYSTEM, text=True, check=True)
    state = f"plasmid.Host('a', state=plasmid.DurableState({str(tmp_path / 'state')!r})).close()"
    for code in ("node.shared['a'] = 1", state):
        run(cluster, data, code, LD_PRELOAD=str(library))
    assert run(cluster, data, SHOW, LD_PRELOAD=str(library)) == "{'a': '1'} 0"
    assert len(list(data.iterdir())) == 1


def test_a_new_state_file_has_the_access_list_of_the_old_one(tmp_path: Path) -> None:
    if sys.platform != "linux":
        pytest.skip("SKIPPED: this test needs the access lists of Linux")

    def restart() -> None:
        plasmid.Host("a", state=plasmid.DurableState(path)).close()

    # The entries are for the owner, one more user, the group, the mask and all others.
    entries = [(1, 6, -1), (2, 4, NOBODY), (4, 0, -1), (16, 4, -1), (32, 0, -1)]
    access = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *one) for one in entries)
    path = tmp_path / "state"
    restart()
    try:
        os.setxattr(path, ACCESS_LIST, access)
    except OSError as error:
        assert error.errno == errno.ENOTSUP
        pytest.skip("SKIPPED: this test needs a file system with access lists")
    restart()
    assert os.getxattr(path, ACCESS_LIST) == access

    os.removexattr(path, ACCESS_LIST)
    os.setxattr(tmp_path, "system.posix_acl_default", access)
    restart()
    assert ACCESS_LIST not in os.listxattr(path)


def test_a_group_that_cannot_be_kept_passes_its_access_to_no_other(public: Path) -> None:
    path = public / "state"
    plasmid.Host("a", state=plasmid.DurableState(path)).close()
    for file in (public, *public.iterdir()):
        os.chown(file, NOBODY, 12345)
    path.chmod(0o640)
    start = f"import os, plasmid, plasmid._log; os.setgid({NOBODY}); os.setuid({NOBODY})\n"
    code = f"plasmid.Host('a', state=plasmid.DurableState({str(path)!r})).close()"
    run_python("-c", start + code)
    assert (path.stat().st_gid, path.stat().st_mode & 0o777) == (NOBODY, 0o600)


def test_a_time_of_eviction_that_is_too_short_is_raised(
    cluster: str, caplog: pytest.LogCaptureFixture
) -> None:
    plasmid.Node(cluster, "a", evict_after_ms=5000).close()
    plasmid.Node(cluster, "b", evict_after_ms=3000).close()
    assert caplog.messages == [
        "host 'b': evict_after_ms is 3000, but a node needs at least 5000, and uses that"
    ]


def test_clear_stores_the_deletes_of_all_its_portions(cluster: str, tmp_path: Path) -> None:
    fill = "node.shared.update(dict.fromkeys(map(str, range(9000)), ''))"
    run(cluster, tmp_path, f"{fill}; node.wait_ready(); node.shared.clear(); os._exit(0)")
    assert run(cluster, tmp_path, SHOW) == "{} 0"
