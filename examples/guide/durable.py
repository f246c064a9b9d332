import plasmid

with plasmid.Node("guide", "web-1", path="web-1.state") as node:
    node["shards"] = "1,2,3"  # returns when the write is on the disk

with plasmid.Node("guide", "web-1", path="web-1.state") as node:  # after a restart
    assert node["shards"] == "1,2,3"
