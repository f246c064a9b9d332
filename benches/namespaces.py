"""Machines for the benchmarks and the chaos test: network namespaces on one bridge."""

import subprocess


def shell(script: str, *prefix: str) -> None:
    subprocess.run([*prefix, "sh", "-ec", script], check=True)


class Machine:
    """A network namespace with a hostname. It lasts as long as this process, or one in it."""

    def __init__(self, number: int, bridge: str = "br0") -> None:
        command = ["unshare", "--net", "--uts", "sh", "-c", "echo; exec cat"]
        self.holder = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout is not None
        self.holder.stdout.readline()
        self.number, self.name, self.link = number, f"m{number}", f"{bridge}v{number}"
        self.mac, self.pid = f"02:00:00:00:00:{number:02x}", self.holder.pid
        self.enter = ["nsenter", "--net", "--uts", "--target", str(self.pid)]
        peer = f"eth0 address {self.mac} netns {self.pid}"
        shell(f"ip link add {self.link} up master {bridge} type veth peer {peer}")
        self.run(f"hostname {self.name}; ip link set lo up; ip link set eth0 up")
        self.set_ip(f"10.9.0.{number}")

    def run(self, script: str) -> None:
        shell(script, *self.enter)

    def set_ip(self, ip: str) -> None:
        """Replace the address of the machine with one of IPv4 or IPv6."""
        self.ip = ip
        address = f"{ip}/64 nodad" if ":" in ip else f"{ip}/24"
        self.run(f"ip address flush dev eth0 scope global; ip address add {address} dev eth0")

    def block(self, others: list["Machine"]) -> None:
        ips = ", ".join(other.ip for other in others)
        self.filter(f"ip saddr {{ {ips} }} drop")

    def filter(self, rules: str, table: str = "f") -> None:
        """Add nftables rules for incoming packets."""
        chain = f"chain i {{ type filter hook input priority 0; {rules}; }}"
        self.run(f"nft 'table inet {table} {{ {chain}; }}'")

    def remove_filter(self, table: str) -> None:
        self.run(f"nft delete table inet {table}")
