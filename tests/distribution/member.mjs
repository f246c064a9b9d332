// Usage: member CLUSTER ID FILE [ID FILE ...]. cluster.py describes what it does.

import { readFileSync, writeSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { Node } from 'plasmid'

// Under Wine, `process.stdin` and `console` cannot use the pipes. Node.js prints warnings with
// `console`, so the first one would end the program.
process.removeAllListeners('warning').on('warning', (warning) => writeSync(2, `${warning}\n`))

const [cluster, ...pairs] = process.argv.slice(2)
for (let at = 0; at < pairs.length; at += 2) {
  const node = new Node(cluster, { id: pairs[at], path: pairs[at + 1] })
  while (node.shared.get('sale') === undefined) await setTimeout(20)
  writeSync(1, `${node.get('name') ?? 'new'} ${node.shared.get('sale')}\n`)
  await node.set('name', pairs[at])
  readFileSync(0)
  await node.close()
}
