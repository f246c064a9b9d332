"""Processes of `multiprocessing` share a flag: `python processes.py spawn`, or `fork`."""

import multiprocessing
import os
import sys

import plasmid


def work() -> None:
    """Wait for the flag in another process."""
    with plasmid.Node.from_env("shop") as node:
        node["pid"] = os.getpid()
        flags = node.shared.live("sale")
        for _ in flags.diffs():
            if flags.get("sale") == "on":
                print(os.getpid(), "has seen the flag", flush=True)
                return


if __name__ == "__main__":
    multiprocessing.set_start_method(sys.argv[1])
    processes = [multiprocessing.Process(target=work) for _ in range(3)]
    for process in processes:
        process.start()
    with plasmid.Node.from_env("shop") as node:
        pids = node.live("pid")
        for _ in pids.diffs():
            if len(pids) == len(processes):
                break
        print("The processes are", *pids.values(), flush=True)
        node.shared["sale"] = "on"
        for process in processes:
            process.join()
