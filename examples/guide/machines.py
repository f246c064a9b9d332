import plasmid

with plasmid.Node.from_env("shop") as node:
    node.wait_joined(timeout=60)  # raises TimeoutError, with the reason, if no node answers
    print("The members are", *sorted(member.id for member in node.members()))

    for change in node.changes():
        print(change)
