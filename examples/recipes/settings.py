import plasmid

node = plasmid.Node.from_env("shop", encoding="json")
node.wait_ready(timeout=20)
settings = node.shared.live("settings/")  # a read-only mapping
for diff in settings.diffs():  # or `async for`
    print(diff.added, diff.changed, diff.removed, flush=True)
