import plasmid

with plasmid.Node("shop") as node:  # finds the other "shop" processes on this machine
    node["load"] = 17  # only this node writes this key
    node.shared["sale"] = "on"  # every node may write this key; the newest write wins

    for change in node.changes():  # waits for the changes of all nodes
        print(change)
