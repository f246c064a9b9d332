'use strict'
// Polling for `waitSeen` and `waitJoined`. A timer is used because a blocked thread could not be
// aborted, and would keep the host open after its `Worker` was terminated.

const { setTimeout: sleep } = require('node:timers/promises')
const { checkInteger, checkSignal } = require('./arguments.js')
const { throwIfAborted } = require('./errors.js')

/** The longest pause between two checks, in milliseconds. */
const MAX_PAUSE_MS = 50

/**
 * Call `check` until it returns `true`.
 * @param {(isLast: boolean) => boolean} check `isLast` is true once the timeout has expired.
 *   `check` must then throw a descriptive error instead of returning `false`.
 * @param {{ timeout?: number, signal?: AbortSignal }} options
 */
async function waitUntil(check, { timeout, signal }) {
  const deadline = performance.now() + Number(checkInteger('timeout', timeout) ?? Infinity)
  throwIfAborted(checkSignal(signal))
  for (let pause = 1; ; pause += 1) {
    const remaining = deadline - performance.now()
    if (check(remaining <= 0)) return
    await sleep(Math.min(pause, MAX_PAUSE_MS, remaining), undefined, { signal })
  }
}

exports.waitUntil = waitUntil
