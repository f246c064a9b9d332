import plasmid

with plasmid.Node("guide", value_bytes=100) as node:
    try:
        node["report"] = "x" * 101
    except plasmid.LimitError as error:
        print(error.limit, error.value, error.max)  # value_bytes 101 100

    assert "report" not in node
