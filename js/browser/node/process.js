'use strict'
// The part of `process` that the package and its streams use.

exports.env = {}

/**
 * @param {string} message
 * @param {string} name
 */
exports.emitWarning = (message, name) => console.warn(`${name}: ${message}`)

/**
 * Browsers slow down the timers of hidden tabs, but not their microtasks.
 * @param {(...args: unknown[]) => void} callback
 * @param {unknown[]} args
 */
exports.nextTick = (callback, ...args) => queueMicrotask(() => callback(...args))
