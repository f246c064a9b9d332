import asyncio
import socket
import sys

import plasmid


async def main(ip: str, port: str, seed: str) -> None:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind((ip, int(port)))  # beyond loopback, set PLASMID_SECRETS
    async with plasmid.aio.gossip_from_env(udp, id=f"{ip}:{port}", seeds=[seed]) as gossiper:
        gossiper.host["load"] = 17
        await plasmid.aio.wait_ready(gossiper)
        print(gossiper.host.get_from_all("load"), flush=True)
        await asyncio.sleep(1)  # the end of the block leaves the cluster


asyncio.run(main(*sys.argv[1:]))
