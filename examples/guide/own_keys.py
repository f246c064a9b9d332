import plasmid

with plasmid.Node("guide", "web-1") as node:
    node["load"] = 17
    assert node["load"] == "17"
    assert node.get_from_alive("load") == {"web-1": "17"}  # this key of every live member
    del node["load"]

    node.set("ready", "yes", ttl_ms=10_000)  # the node deletes this key after 10 seconds

    with node.host.batch() as batch:  # every reader sees both writes, or neither
        batch.set("shard/1", "primary")
        batch.set("shard/2", "replica")
