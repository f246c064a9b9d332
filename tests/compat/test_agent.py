"""Clients and dashboards for the agent of the release work with today's: routes and metrics."""

import json
import re
from http.client import HTTPConnection
from urllib.parse import urlsplit

from command_line import CommandLine
from nodes import TIMEOUT, Cluster
from outputs import breaks, shape
from releases import RELEASE
from remote import TODAY

TOKEN = "a-token-for-the-agent"
HEADERS = ["allow", "content-type", "etag", "plasmid-ttl-ms", "www-authenticate"]
VARYING = {"etag", "plasmid-ttl-ms", "addresses"}

# The method, the path, the additional headers and the body of each request, in their order.
REQUESTS = [
    ("GET", "/", {}, None),
    ("GET", "/nowhere", {}, None),
    ("GET", "/healthz", {"Authorization": ""}, None),
    ("HEAD", "/metrics", {"Authorization": ""}, None),
    ("GET", "/shared?key=sale", {"Authorization": ""}, None),
    ("GET", "/shared?key=sale", {"Host": "other.test"}, None),
    ("GET", "/shared?key=sale", {}, None),
    ("PUT", "/shared?key=sale", {"If-None-Match": "*"}, b"on"),
    ("PUT", "/shared?key=sale", {"If-None-Match": "*"}, b"off"),
    ("PUT", "/shared?key=sale", {"If-Match": '"other"'}, b"off"),
    ("GET", "/shared?key=sale", {}, None),
    ("PUT", "/shared?key=%FF&ttl=2h", {}, b"first"),
    ("PUT", "/shared?key=%FF&ttl=keep", {}, b"\xfe\x00"),
    ("GET", "/shared?key=%FF", {}, None),
    ("HEAD", "/shared?key=%FF", {}, None),
    ("PUT", "/shared?key=sale&ttl=soon", {}, b""),
    ("PUT", "/shared?key=large", {"Content-Length": str(2 << 20)}, None),
    ("PUT", "/shared?key=gone", {}, b"1"),
    ("DELETE", "/shared?key=gone", {}, None),
    ("GET", "/shared?key=gone", {}, None),
    ("GET", "/shared", {}, None),
    ("POST", "/shared?key=sale", {}, b""),
    ("GET", "/own?member=worker&key=load", {}, None),
    ("GET", "/own?member=worker&key=other", {}, None),
    ("GET", "/follow", {}, None),
]


def ask(agent, method, path, headers=None, body=None):
    connection = HTTPConnection(urlsplit(agent.introduction["page"]).netloc, timeout=TIMEOUT)
    # The reply then owns the socket, and closes it.
    always = {"Authorization": f"Bearer {TOKEN}", "Connection": "close"}
    connection.request(method, path, body, always | (headers or {}))
    return connection.getresponse()


def summary(agent, method, path, headers, body):
    """Return what a client can rely on in a reply. The page and the texts of errors can change."""
    with ask(agent, method, path, headers, body) as reply:
        found = {name: reply.headers[name] for name in HEADERS if name in reply.headers}
        found["status"] = reply.status
        if method == "GET" and reply.status == 200 and path != "/":
            found["body"] = reply.read()
    return found


def first_events(agent):
    """Return the events of `/changes` until the client has caught up and knows the status."""
    events, name = {}, "changes"
    with ask(agent, "GET", "/changes?preview=1") as reply:
        while not {"synced", "status"} <= set(events):
            field, _, text = reply.readline().decode().rstrip("\n").partition(": ")
            if field == "event":
                name = text
            elif field == "id":
                events["id"] = "present"
            elif field == "data" and name == "changes":
                changes = json.loads(text)
                events |= {
                    str((one["kind"], one["participant"], one.get("key"))): one for one in changes
                }
            elif field == "data":
                events[name], name = json.loads(text), "changes"
    return events


def metrics(text):
    """Return the type of each metric, and the name and labels of each of its series."""
    types = re.findall(r"^# TYPE (\S+ \S+)$", text, re.MULTILINE)
    series = re.findall(r"^(\w+(?:\{.*\})?) \S+$", text, re.MULTILINE)
    return dict.fromkeys(types + series, "present")


def use_every_route(build, cluster, directory):
    token = directory / "token"
    token.write_text(TOKEN)
    flags = ["--http", "0", "--http-token-file", token, "--allow-writes", "--publish", "flags/"]
    flags += ["--id", "agent", "--listen", "127.0.0.1:0", "--max-followers", "10"]
    with CommandLine(build, cluster).agent(*flags) as agent, Cluster(cluster, []) as nodes:
        (nodes.addresses["agent"],) = agent.introduction["addresses"]
        worker = nodes.start("worker", build, seeds=["agent"])
        nodes.write("worker", "load", "17")
        worker.run("node.wait_seen(timeout=timeout)", timeout=TIMEOUT)

        def check_health():
            assert summary(agent, "GET", "/healthz", {}, None)["status"] == 200

        nodes.wait(check_health)
        found = {
            f"{at}: {' '.join(request[:2])}": summary(agent, *request)
            for at, request in enumerate(REQUESTS)
        }
        found["/changes"] = first_events(agent)
        with ask(agent, "GET", "/metrics") as reply:
            found["/metrics"] = metrics(reply.read().decode())
        found["node.metrics()"] = metrics(worker.run("node.metrics()"))
        found["node.stats()"] = shape(worker.run("node.stats()"))
        found["node.report()"] = dict.fromkeys(worker.run("node.report()"), "present")
        found["the introduction"] = shape(agent.introduction)
        found["the exit code"] = agent.stop()
    return found


def test_routes_events_and_metrics_remain(cluster, tmp_path):
    old, new = (use_every_route(build, cluster, tmp_path) for build in (RELEASE, TODAY))
    statuses = {one["status"] for name, one in old.items() if name[0].isdigit()}
    assert statuses >= {200, 400, 401, 404, 405, 412, 413}
    assert {"plasmid_rounds_total counter", 'plasmid_members{state="alive"}'} <= set(
        old["/metrics"]
    )
    assert old["/changes"][str(("set", "worker", "load"))]["size"] == 2
    # The changelog has an upgrade step for this counter.
    found = [it for it in breaks(old, new, VARYING) if "shared_dropped" not in it]
    assert not found, "\n".join(found)
