import plasmid

with plasmid.Node("guide") as node:
    node.wait_ready()
    hits = node.totals("hits/")  # the prefix of the keys that hold the shares
    if hits.add("alice", 1, ttl_ms=60_000) > 100:  # returns the total that this node knows
        print("too many requests, for", hits.ttl_ms("alice"), "ms")
    print(hits.get("alice"))  # 0 if there is none
    hits.clear("alice")
