'use strict'
// The part of `node:timers/promises` that the package uses.

/**
 * Resolve in the next turn of the event loop. A timer would take 4 ms, and up to a minute in a
 * hidden tab.
 * @returns {Promise<void>}
 */
function setImmediate() {
  const { port1, port2 } = new MessageChannel()
  return new Promise((resolve) => {
    port1.onmessage = () => {
      // An open port would keep Deno and Bun running.
      port1.close()
      resolve()
    }
    port2.postMessage(null)
  })
}

exports.setImmediate = setImmediate
