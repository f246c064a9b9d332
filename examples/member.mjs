// Publishes its load, and prints everything that the members of its cluster write.
// Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".

import { Node } from 'plasmid'

const node = new Node(process.argv[2] ?? 'shop')
node.set('load', 17) // only this node writes this key
if (process.argv[3]) node.shared.set('sale', process.argv[3]) // every node may write this key

for await (const { kind, participant, key, value } of node.changes()) {
  if (kind === 'set') console.log(`${participant}: ${key} is ${value}`)
}
