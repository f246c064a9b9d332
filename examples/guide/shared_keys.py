import plasmid

with plasmid.Node("guide") as node:
    with plasmid.Node("guide") as writer:
        writer.shared["flags/checkout"] = "new"
        writer.wait_seen(timeout=60)

    assert node.shared["flags/checkout"] == "new"  # although the writer has left
    assert node.shared.get("flags/search", "old") == "old"  # apply defaults when you read
