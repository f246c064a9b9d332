'use strict'

const { Changes } = require('./changes.js')
const { native, unpack } = require('./native.js')

/**
 * Emit `change` for each change of a host, while the program listens.
 * @param {import('node:events').EventEmitter<any>} host
 * @param {import('./handle.js').Handle} handle
 * @returns {() => void} Adds the listeners of this module again, after `removeAllListeners()`.
 */
function emitChanges(host, handle) {
  /** The loop that emits. It runs only while the host has listeners. @type {Changes | undefined} */
  let running
  let isEmitting = false

  async function start() {
    const changes = new Changes(handle, { cursor: unpack(native.latestCursor(handle.host)) })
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
      // As with all events, this ends the process, unless the program handles it.
      process.nextTick(() => {
        throw error
      })
    }
    isEmitting = false
    stopIfUnused()
  }

  function stopIfUnused() {
    // A listener from `once` can add itself again. It must not miss the next changes then.
    if (isEmitting || host.listenerCount('change') > 0) return
    running?.return()
    running = undefined
  }

  /** @param {string | symbol} event */
  function startIfNeeded(event) {
    if (event === 'change' && !running) start()
  }

  function watchListeners() {
    host.on('newListener', startIfNeeded).on('removeListener', stopIfUnused)
  }

  watchListeners()
  return watchListeners
}

exports.emitChanges = emitChanges
