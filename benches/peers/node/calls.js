// Times short calls to the npm package, or to the C addon given as an argument. Reads one request
// per line, such as `call get`, and answers each with a line of JSON.
'use strict'

const readline = require('node:readline')
const { Host } = require('../../../js/lib')

const addon = process.argv[2]
const KEY = 'color'
const VALUE = 'sixteen letters.'

function measured() {
  if (addon) return require(addon)
  const [host, buffers] = [new Host('a'), new Host('c', { encoding: 'buffer' })]
  buffers.set(KEY, VALUE)
  return {
    set: (key, value) => host.set(key, value),
    get: (key) => host.get(key),
    getBuffer: (key) => buffers.get(key),
    receive: (message) => host.receive(message),
  }
}

const calls = measured()
calls.set(KEY, VALUE)
const message = new Host('b').initiate()
const works = {
  set: () => calls.set(KEY, VALUE),
  get: () => calls.get(KEY),
  getBuffer: () => calls.getBuffer(KEY),
  receive: () => calls.receive(message),
}

/** Return the nanoseconds per call in the fastest of many short runs, to filter out noise. */
function fastest(work) {
  const CALLS = 1000
  let best = Infinity
  for (let run = 0; run < 1000; ++run) {
    const start = process.hrtime.bigint()
    for (let call = 0; call < CALLS; ++call) work()
    best = Math.min(best, Number(process.hrtime.bigint() - start) / CALLS)
  }
  return best
}

readline.createInterface({ input: process.stdin }).on('line', (line) => {
  console.log(JSON.stringify({ ns: fastest(works[line.split(' ')[1]]) }))
})
