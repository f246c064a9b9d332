// A process of the demo. process.rs describes what it does.

import { Node } from 'plasmid'

const node = new Node(process.argv[2] ?? 'demo')
node.set('language', 'JavaScript')
node.set('pid', process.pid)

for await (const { shared, kind, key, value } of node.changes()) {
  if (!shared || kind !== 'set') continue
  if (key === 'flag') node.set('flag', value)
  if (key === 'check') node.set('checksum', `${value} ${checksum()}`)
  if (key === 'stop') break
}
await node.close()

/** A checksum of the keys and values of all processes. */
function checksum() {
  let checksum = 0xcbf29ce484222325n
  for (const participant of node.participants()) {
    for (const [key, value] of node.entries(participant)) {
      if (key === 'checksum') continue
      for (const byte of Buffer.from(`${participant}\0${key}\0${value}\0`)) {
        checksum = BigInt.asUintN(64, (checksum ^ BigInt(byte)) * 0x100000001b3n)
      }
    }
  }
  return checksum.toString(16).padStart(16, '0')
}
