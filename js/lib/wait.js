'use strict'
// Waits for something that other hosts do. A timer checks it, because a thread that waited could
// not be aborted. Such a thread would also keep the host open after its worker has ended.

const { setTimeout: sleep } = require('node:timers/promises')
const { checkSignal, whole } = require('./arguments.js')
const { throwIfAborted } = require('./errors.js')

/** The longest pause between two checks, in milliseconds. */
const MAX_PAUSE = 50

/**
 * Call `check` until it returns `true`.
 * @param {(isLast: boolean) => boolean} check After the timeout, `isLast` is true. Then `check`
 *   throws an error with the reason instead of returning `false`.
 * @param {{ timeout?: number, signal?: AbortSignal }} options
 */
async function waitUntil(check, { timeout, signal }) {
  const end = performance.now() + Number(whole('timeout', timeout) ?? Infinity)
  throwIfAborted(checkSignal(signal))
  for (let pause = 1; ; pause += 1) {
    const left = end - performance.now()
    if (check(left <= 0)) return
    await sleep(Math.min(pause, MAX_PAUSE, left), undefined, { signal })
  }
}

exports.waitUntil = waitUntil
