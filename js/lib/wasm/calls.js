'use strict'
// Calls into the WebAssembly module, and holds what Node-API calls the environment: the values of
// the current call, and its pending exception.

const { PlasmidError } = require('../errors.js')
const { allBytes, bytesAt, useMemory, writeU32 } = require('./memory.js')
const { OK } = require('./status.js')

/**
 * The exports of the module. `../../src/sys/wasm.rs` defines those that start with `plasmid_`.
 * @typedef {object} Exports
 * @property {WebAssembly.Memory} memory
 * @property {WebAssembly.Table} __indirect_function_table
 * @property {(env: number, exports: number) => number} napi_register_wasm_v1
 * @property {() => void} plasmid_start
 * @property {(length: number) => number} plasmid_lend
 * @property {() => void} plasmid_end_loans
 * @property {() => number} plasmid_new_frame
 * @property {HotFunction} plasmid_get
 * @property {HotFunction} plasmid_set
 */

/** @typedef {(frame: number, host: number, middle: number, end: number) => number} HotFunction */

/**
 * A function of the module. It can return a handle.
 * @typedef {(env: number, first: number, second: number) => number | undefined} Callback
 */

/** The `napi_env`. There is only one, and it must not be null. */
const ENV = 1

/** `values` shrinks to this length after a call that has returned many values. */
const KEPT_SLOTS = 1024

/** @type {Exports} */
let instance

/**
 * The values of the current call. A `napi_value`, or handle, is an index. The index 0 is the null
 * pointer. The module never calls the program's code, so calls do not nest.
 * @type {any[]}
 */
const values = [undefined]
let handles = 1

/**
 * The error that the current call will throw.
 * @type {Error | undefined}
 */
let exception
let hasLoans = false

/** @type {string | undefined} */
let panic

/**
 * The message and the cause of the error that every call throws after the module has crashed.
 * @type {{ message: string, cause: unknown } | undefined}
 */
let crash

/** @param {Exports} given */
function useInstance(given) {
  instance = given
  useMemory(given.memory)
}

/**
 * Return the function that a function pointer stands for.
 * @param {number} pointer
 * @returns {Callback}
 */
function callbackAt(pointer) {
  return instance.__indirect_function_table.get(pointer)
}

/**
 * Return a handle for `value`, which is valid until the end of the current or the next call. The
 * first handles of a call are those of its arguments.
 * @param {unknown} value
 */
function toHandle(value) {
  values[handles] = value
  return handles++
}

/**
 * Write a handle for `value` to the address `result`, and return the status for success.
 * @param {number} result
 * @param {unknown} value
 */
function give(result, value) {
  writeU32(result, toHandle(value))
  return OK
}

/**
 * Copy `bytes` into the module's memory, until the end of the current call. Returns their address,
 * or 0 if there is not enough memory.
 * @param {Uint8Array} bytes
 */
function lend(bytes) {
  const address = bytes.length < 2 ** 31 ? instance.plasmid_lend(bytes.length) : 0
  if (address === 0) return 0
  hasLoans = true
  bytesAt(address, bytes.length).set(bytes)
  return address
}

/**
 * Call a function of the module, and return the value of the handle that it returns.
 * @param {Callback} callback
 * @param {number} first
 * @param {number} second
 * @returns {any}
 */
function call(callback, first, second) {
  let result
  try {
    if (crash === undefined) {
      result = values[callback(ENV, first, second) ?? 0]
      if (hasLoans) instance.plasmid_end_loans()
    }
  } catch (cause) {
    noteCrash(cause)
  }
  hasLoans = false
  if (handles > KEPT_SLOTS) handles = values.length = KEPT_SLOTS
  while (handles > 1) values[--handles] = undefined
  if (crash !== undefined) {
    const error = new PlasmidError('ERR_PLASMID_INTERNAL', crash.message)
    throw Object.assign(error, { cause: crash.cause })
  }
  if (exception !== undefined) throw takeException()
  return result
}

/**
 * Refuse all further calls. WebAssembly does not unwind, so the function that `cause` has ended has
 * stopped halfway, with its locks held.
 * @param {unknown} cause
 */
function noteCrash(cause) {
  // Rust traps without a panic if an allocation fails.
  const isTrap = cause instanceof WebAssembly.RuntimeError
  const size = Math.round(allBytes().length / 2 ** 20)
  const reason = panic ?? (isTrap ? `it has probably run out of memory, at ${size} MiB` : cause)
  const message =
    `the WebAssembly module of plasmid has crashed (${reason}). All its hosts are unusable: ` +
    'reload the page, or restart the program'
  crash = { message, cause }
}

/** @param {string} message */
function notePanic(message) {
  panic = message
}

function hasCrashed() {
  return crash !== undefined
}

/** @param {Error} error */
function setException(error) {
  exception = error
}

function hasException() {
  return exception !== undefined
}

function takeException() {
  const error = exception
  exception = undefined
  return error
}

exports.call = call
exports.callbackAt = callbackAt
exports.give = give
exports.hasCrashed = hasCrashed
exports.hasException = hasException
exports.lend = lend
exports.noteCrash = noteCrash
exports.notePanic = notePanic
exports.setException = setException
exports.takeException = takeException
exports.toHandle = toHandle
exports.useInstance = useInstance
exports.values = values
