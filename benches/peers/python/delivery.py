"""A member of the benchmark `delivery`, with plasmid or redis-py.

It answers the requests `write` and `take`, which src/delivery/member.rs describes.
"""

import json
import os
import sys
import threading
import time
from collections.abc import Callable, Iterable

VALUE_BYTES = 100
START_TIMEOUT_S = 30

NUMBER = int(sys.argv[1])
SETUP = dict(word.partition("=")[::2] for word in sys.argv[2:])
READS = NUMBER > 0 or int(SETUP["writers"]) > 1
KEYS = int(SETUP["size"]) // int(SETUP["writers"])

Write = Callable[[str, bytes], object]

samples: list[tuple[int, int, int]] = []


def read(values: Iterable[bytes]) -> None:
    for value in values:
        now = time.monotonic_ns()
        written, writer = int(value[:20]), int(value[20:23])
        if writer != NUMBER:
            samples.append((writer, written, now - written))


def wait_until(is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + START_TIMEOUT_S
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError("the server or another member is missing")
        time.sleep(0.02)


def start_plasmid() -> Write:
    import plasmid

    node = plasmid.Node("bench", str(NUMBER), text=False)
    if READS:
        values = (change.value for change in node.changes() if change.value is not None)
        threading.Thread(target=read, args=(values,)).start()
    wait_until(lambda: len(node.members()) == int(SETUP["processes"]))
    return node.shared.set if SETUP["keys"] == "shared" else node.host.set


def start_redis() -> Write:
    import redis

    client = redis.Redis("127.0.0.1", socket_timeout=None)

    def is_up() -> bool:
        try:
            return bool(client.ping())
        except redis.ConnectionError:
            return False

    wait_until(is_up)
    if READS:
        subscription = client.pubsub()
        subscription.subscribe("c")
        messages = subscription.listen()  # type: ignore[no-untyped-call]
        next(messages)  # confirms the subscription
        values = (one["data"] for one in messages if one["type"] == "message")
        threading.Thread(target=read, args=(values,)).start()
    # `client.publish` would wait for a reply.
    send: Callable[..., None] = client.connection_pool.get_connection().send_command
    send("CLIENT", "REPLY", "OFF")
    return lambda _key, value: send("PUBLISH", "c", value)


def follow(write: Write, writes: int, schedule: Iterable[int], deadline: int) -> list[int]:
    count = last = late = 0
    for due in schedule:
        key = f"{NUMBER:03}-{(writes + count) % KEYS:06}"
        if (pause := due - time.monotonic_ns()) > 0:
            time.sleep(pause / 1e9)
        now = time.monotonic_ns()
        if now > deadline:
            break
        write(key, (b"%020d%03d" % (now, NUMBER)).ljust(VALUE_BYTES, b"."))
        count, last, late = count + 1, now, max(late, now - due)
    return [count, last, late]


def main() -> None:
    write = start_plasmid() if SETUP["system"] == "plasmid" else start_redis()
    print('"ready"', flush=True)
    writes = 0
    for line in sys.stdin:
        match line.split():
            case ["write", *numbers]:
                start, period, count, deadline = map(int, numbers)
                schedule = (start + at * period for at in range(count))
                written = follow(write, writes, schedule, deadline)
                writes += written[0]
                print(json.dumps(written), flush=True)
            case ["take"]:
                taken = samples[:]
                del samples[: len(taken)]
                print(json.dumps(taken), flush=True)
            case _:
                raise ValueError(f"unknown request: {line!r}")


def fail(kind: type[BaseException], error: BaseException | None) -> None:
    """End the process, although its other thread still waits."""
    print(f"a member has failed: {kind.__name__}: {error}", file=sys.stderr, flush=True)
    os._exit(1)


if __name__ == "__main__":
    sys.excepthook = lambda kind, error, _: fail(kind, error)
    threading.excepthook = lambda thrown: fail(thrown.exc_type, thrown.exc_value)
    main()
    os._exit(0)
