import plasmid

hosts = {name: plasmid.Host(name) for name in ("a", "b", "c")}
gossipers = {name: plasmid.Gossiper(hosts[name], address=name, seeds=["a"]) for name in hosts}
hosts["b"]["shape"] = "round"

while hosts["c"].get("shape", participant="b") is None:
    for sender, gossiper in gossipers.items():
        for address, datagram in gossiper.transmit():
            gossipers[address].receive(datagram, sender)  # your transport goes here
