// What the processes of follow.js have in common.
'use strict'

const { createRequire } = require('node:module')

const fromPackage = createRequire(require.resolve('../../../js/lib'))

/** The time in milliseconds, on a clock that all processes of this machine share. */
const now = () => Number(process.hrtime.bigint()) / 1e6

let taken = process.cpuUsage()

/** Return the microseconds of CPU time since the last call. */
function takeCpu() {
  const { user, system } = process.cpuUsage(taken)
  taken = process.cpuUsage()
  return user + system
}

/**
 * Answer the requests of follow.js.
 * @param {Record<string, (...args: any[]) => unknown>} functions
 */
function answer(functions) {
  process.on('disconnect', () => process.exit(0))
  process.on('message', async (/** @type {[string, ...unknown[]]} */ [request, ...args]) => {
    if (request === 'exit') process.exit(0)
    process.send?.((await functions[request](...args)) ?? null)
  })
}

const isPlasmid = process.argv[2] === 'plasmid'

const [plasmid, ws] = [fromPackage('./'), fromPackage('ws')]

module.exports = { answer, isPlasmid, now, plasmid, takeCpu, ws }
