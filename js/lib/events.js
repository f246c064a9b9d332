'use strict'

const { Changes } = require('./changes.js')
const { native, toBuffer } = require('./native.js')
const { warnOfUnknownEvent } = require('./unknown.js')

/**
 * Make `host` emit a `change` event for each change, as long as the event has listeners.
 * @param {import('node:events').EventEmitter<any>} host
 * @param {import('./handle.js').Handle} handle
 * @returns {() => void} A function that reinstalls this module's own listeners after
 *   `removeAllListeners()`.
 */
function emitChanges(host, handle) {
  /**
   * The source of the events. It exists only while there are listeners.
   * @type {Changes | undefined}
   */
  let running
  let isEmitting = false

  async function start() {
    const changes = new Changes(handle, { cursor: toBuffer(native.latestCursor(handle.host)) })
    running = changes
    for await (const change of changes) {
      if (running === changes) emit(change)
    }
  }

  /** @param {import('./changes.js').Change} change */
  function emit(change) {
    isEmitting = true
    try {
      host.emit('change', change)
    } catch (error) {
      // Rethrow as an uncaught exception, as for any event listener, without stopping the loop.
      process.nextTick(() => {
        throw error
      })
    }
    isEmitting = false
    stopIfUnused()
  }

  function stopIfUnused() {
    // Keep running during `emit`: a `once` listener may register itself again, and a restarted
    // iterator would skip the pending changes.
    if (isEmitting || host.listenerCount('change') > 0) return
    running?.return()
    running = undefined
  }

  /** @param {string | symbol} event */
  function startIfNeeded(event) {
    warnOfUnknownEvent(event, ['change'])
    if (event === 'change' && !running) start()
  }

  function watchListeners() {
    host.on('newListener', startIfNeeded).on('removeListener', stopIfUnused)
  }

  watchListeners()
  return watchListeners
}

exports.emitChanges = emitChanges
