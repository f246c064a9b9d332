"""A process of the demo. process.rs describes what it does."""

import os
import sys

import plasmid


def main(cluster: str) -> None:
    """Join the cluster, and react to its shared keys until the key `stop` is set."""
    with plasmid.Node(cluster) as node:
        node["language"] = "Python"
        node["pid"] = os.getpid()
        for change in node.changes():
            match change:
                case plasmid.SetChange(shared=True, key="flag", value=value):
                    node["flag"] = value
                case plasmid.SetChange(shared=True, key="check", value=value):
                    node["checksum"] = f"{value} {checksum(node.host):016x}"
                case plasmid.SetChange(shared=True, key="stop"):
                    return


def checksum(host: plasmid.Host) -> int:
    """Return a checksum of the keys and values of all processes."""
    checksum = 0xCBF29CE484222325
    for participant in host.participants():
        for key, value in host.items(participant):
            if key != "checksum":
                for byte in f"{participant}\0{key}\0{value}\0".encode():
                    checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
    return checksum


if __name__ == "__main__":
    main(sys.argv[1] if len(sys.argv) > 1 else "demo")
