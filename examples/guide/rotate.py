import plasmid

old, new = plasmid.new_secret(), plasmid.new_secret()

with plasmid.Node("guide", secrets=[old]) as a, plasmid.Node("guide", secrets=[old]) as b:
    for secrets in ([old, new], [new, old], [new]):  # the three steps
        a.host.set_secrets(secrets)
        b.host.set_secrets(secrets)

    a.shared["sale"] = "on"
    a.wait_seen(timeout=60)
    assert b.shared["sale"] == "on"
