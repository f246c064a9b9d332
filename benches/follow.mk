# The benchmark of `publish` and `follow`, beside a plain broadcast with the npm package ws.

# CASES="1000,20,10" runs only these cases. Each has followers, writes a second, and keys.
.PHONY: bench-follow
bench-follow: js
	ulimit -n $$(ulimit -Hn); unshare --map-root-user --net sh -c \
		'ip link set lo up && node benches/peers/node/follow.js $(CASES)'
