// Two hosts run one round. Then each of them knows what the other one has set.

import { Host } from 'plasmid'

const a = new Host('a')
const b = new Host('b')
a.set('color', 'red')
b.set('shape', 'round')

let message = a.initiate()
while (message.length > 0) {
  message = a.receive(b.receive(message)) // the answer is empty when the round is over
}

console.log("a knows that b's shape is", a.get('shape', { participant: 'b' }))
console.log("b knows that a's color is", b.get('color', { participant: 'a' }))
