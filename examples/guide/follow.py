import plasmid

with plasmid.Node("guide") as node:
    node["load"] = 17
    node["load"] = 18

    for change in node.changes(prefix="load"):
        if change.kind == "set":
            assert change.value == "18"  # only the newest value
            break
