"""Machines for benchmarks: network namespaces on one bridge."""

import subprocess


def shell(script: str, *prefix: str) -> None:
    subprocess.run([*prefix, "sh", "-ec", script], check=True)


class Machine:
    def __init__(self, number: int, bridge: str = "br0") -> None:
        command = ["unshare", "--net", "sh", "-c", "echo; exec sleep 3600"]
        holder = subprocess.Popen(command, stdout=subprocess.PIPE)
        assert holder.stdout is not None
        holder.stdout.readline()
        self.ip, self.link, self.members = f"10.9.0.{number}", f"v{number}", 0
        self.pid = holder.pid
        self.enter = ["nsenter", "--net", "--target", str(holder.pid)]
        shell(f"ip link add {self.link} up master {bridge} type veth peer eth0 netns {holder.pid}")
        self.run(f"ip link set lo up; ip link set eth0 up; ip address add {self.ip}/24 dev eth0")

    def run(self, script: str) -> None:
        shell(script, *self.enter)

    def block(self, others: list["Machine"]) -> None:
        ips = ", ".join(other.ip for other in others)
        self.filter(f"ip saddr {{ {ips} }} drop")

    def filter(self, rules: str) -> None:
        chain = f"chain i {{ type filter hook input priority 0; {rules}; }}"
        self.run(f"nft 'table ip f {{ {chain}; }}'")
