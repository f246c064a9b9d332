"""All public names of the package, and an object of each class, for tests of a whole kind."""

import contextlib
import inspect
from collections.abc import Iterator
from typing import Any

import plasmid
from plasmid import aio, channels, limits, openfeature

SECRET = plasmid.new_secret()
# Printed as it is, this text would forge a line of a log.
TEXT = "it's\n\x1b"

PUBLIC: dict[str, Any] = {
    name: thing
    for module in (plasmid, aio, channels, limits, openfeature)
    for name in getattr(module, "__all__", dir(module))
    if inspect.isclass(thing := getattr(module, name)) or inspect.isroutine(thing)
    # `Change` stands for a union of three other classes.
    if name != "Change"
}


@contextlib.contextmanager
def samples(cluster: str) -> Iterator[dict[str, Any]]:
    """Yield objects by the names of their classes. There are none for exceptions and tuples."""
    options: Any = {"secrets": [SECRET], "listen": ""}
    with (
        plasmid.Host(TEXT, secrets=[SECRET]) as host,
        plasmid.Node(cluster, TEXT, **options) as node,
        contextlib.closing(limits.PlasmidStorage(f"plasmid://{cluster}1", **options)) as storage,
        contextlib.closing(limits.AsyncPlasmidStorage(f"a://{cluster}2", **options)) as other,
    ):
        host.tick()
        host[TEXT] = host.shared[TEXT] = TEXT
        objects = [
            *(host, host.shared, host.batch(), host.totals(TEXT), host.messages(TEXT)),
            *(host.live(TEXT), host.shared.live(TEXT), host.live(TEXT).diffs()),
            *(host.create_stream(), host.exchange(), host.receive(b"")),
            *(plasmid.Gossiper(host, TEXT), plasmid.InvalidValue(b"\n", TEXT)),
            *(plasmid.LocalState(), plasmid.DurableState(TEXT)),
            *(node, node.changes(prefix=TEXT, participant=TEXT)),
            aio.Traffic(),
            *(storage, other, channels.ChannelLayer(cluster, **options)),
            openfeature.Provider(node, TEXT),
        ]
        yield {type(one).__name__: one for one in objects}
