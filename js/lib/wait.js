'use strict'
// Waiting for `waitReady`, `waitJoined` and `waitSeen`. No thread blocks, because it could not be
// aborted, and would keep the host open after its `Worker` was terminated.

const { setImmediate } = require('node:timers/promises')
const { checkInteger, checkSignal } = require('./arguments.js')
const { throwIfAborted } = require('./errors.js')

/** The longest delay that a timer accepts, in milliseconds. */
const MAX_DELAY_MS = 2 ** 31 - 1

/**
 * Call `check` now and after each of the host's `news`, until it returns `true`.
 * @param {import('./news.js').News} news
 * @param {(isLast: boolean) => boolean} check `isLast` is true once the timeout has expired.
 *   `check` must then throw a descriptive error instead of returning `false`.
 * @param {{ timeout?: number, signal?: AbortSignal }} options
 */
async function waitUntil(news, check, { timeout, signal }) {
  const deadline = performance.now() + Number(checkInteger('timeout', timeout) ?? Infinity)
  checkSignal(signal)
  for (;;) {
    throwIfAborted(signal)
    if (check(false)) return
    const remaining = deadline - performance.now()
    if (remaining <= 0) break
    // The timer also keeps the process running.
    const timer = setTimeout(() => news.wake(), Math.min(remaining, MAX_DELAY_MS))
    await news.wait(signal)
    clearTimeout(timer)
  }
  // Without this turn, a loop that repeats a wait with a timeout of 0 would block the event loop.
  await setImmediate()
  check(true)
}

exports.waitUntil = waitUntil
