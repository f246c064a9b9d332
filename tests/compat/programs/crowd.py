"""A host whose state needs several messages on a stream, which hold 256 KiB each."""

import random

import plasmid


def host_with_copies(name, **options):
    rng = random.Random(name)
    host = plasmid.Host(name, **options)
    host["large"] = rng.randbytes(50_000).hex()
    host.shared[name] = "shared"
    for number in range(1, 9):
        other = plasmid.Host(f"{name}{number}", **options)
        for key in range(number * 8):
            other[key] = rng.randbytes(1000).hex()
        del other[0]
        message = host.initiate()
        while message:
            message = host.receive(other.receive(message))
    return host


def contents(host):
    """Return the keys of every participant, and the shared keys."""
    return [{id: host.items(id) for id in host.participants()}, dict(host.shared.items())]
