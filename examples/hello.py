import plasmid

with plasmid.Node("guide", "a") as a, plasmid.Node("guide", "b") as b:  # usually in two processes
    a["load"] = 17  # only a writes this key
    a.shared["sale"] = "on"  # every node may write this key, and the newest write wins
    a.wait_seen(peers=1)
    print("b sees", b.get_from_all("load"), dict(b.shared))
