import plasmid

a = plasmid.Host("a")
b = plasmid.Host("b")
stream = a.create_stream(one_round=False, mode="push-pull", push=True)
exchange = b.exchange(one_round=False, push=True)

stream.gossip()  # pushes start after the first round
while data := stream.transmit():
    exchange.receive(data)
    stream.receive(exchange.transmit())

b["shape"] = "round"
stream.receive(exchange.transmit())  # one message, without a request or an answer
assert a.get("shape", participant="b") == "round"
