import plasmid

with plasmid.Node("guide", "a") as a, plasmid.Node("guide", "b") as b:
    a["load"] = 17
    a.wait_seen(timeout=60)  # returns when b has the write

    assert b.get("load", participant="a") == "17"
    assert {member.id: member.state for member in b.members()} == {"a": "alive", "b": "alive"}
