// Usage: member CLUSTER ID FILE [ID FILE ...]. cluster.py describes what it does.

import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { Node } from 'plasmid'

const [cluster, ...pairs] = process.argv.slice(2)
const endOfInput = text(process.stdin)
for (let at = 0; at < pairs.length; at += 2) {
  const node = new Node(cluster, { id: pairs[at], path: pairs[at + 1] })
  while (node.shared.get('sale') === undefined) await setTimeout(20)
  console.log(node.get('name') ?? 'new', node.shared.get('sale'))
  await node.set('name', pairs[at])
  await endOfInput
  await node.close()
}
