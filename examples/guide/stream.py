import plasmid

a = plasmid.Host("a")
b = plasmid.Host("b")
b["shape"] = "round"

stream = a.create_stream()  # the initiator's end of a connection
exchange = b.exchange()  # the responder's end
while not stream.finished:
    exchange.receive(stream.transmit())  # the transport may split the bytes anywhere
    stream.receive(exchange.transmit())

assert a.get("shape", participant="b") == "round"
