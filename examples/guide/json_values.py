import plasmid

with plasmid.Node("guide", encoding="json") as node:
    node.shared["sale"] = False
    node.shared["limits"] = {"cart": 20, "coupon": None}

    assert node.shared["sale"] is False
    assert node.shared["limits"]["cart"] == 20
