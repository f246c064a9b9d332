import plasmid

with plasmid.Node("guide", encoding="json") as node:
    node.wait_ready()
    messages = node.messages("chat/")  # gets what is sent from now on
    node.broadcast("chat/room1", {"text": "hello"})  # to all members, this one included
    node.send(node.id, "chat/private", "bye")  # to one member

    for message in messages:  # or `async for`
        if message.kind == "gap":
            print("messages of", message.sender, "may be missing")
        else:
            print(message.sender, message.topic, message.value)
        if message.value == "bye":
            break
