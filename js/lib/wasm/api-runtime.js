'use strict'
// The Node-API functions for callbacks, external values, errors and promises.
// https://nodejs.org/api/n-api.html specifies them.

const calls = require('./calls.js')
const { readU32, writeBool, writeU32 } = require('./memory.js')
const { GENERIC_FAILURE, INVALID_ARG, OK } = require('./status.js')
const { readUtf8 } = require('./text.js')

const { call, callbackAt, give, toHandle, values } = calls

/** The names of the values of `napi_valuetype`. */
const TYPES = 'undefined null boolean number string symbol object function external bigint'.split(
  ' ',
)

/** A value of the module that JavaScript owns. */
class External {
  /** @param {number} address */
  constructor(address) {
    this.address = address
  }
}

/** Frees the memory of external values after the garbage collector has removed them. */
const finalizers = new FinalizationRegistry((/** @type {number[]} */ [finalize, data, hint]) => {
  if (!calls.hasCrashed()) call(callbackAt(finalize), data, hint)
})

/**
 * The promises that the module has not settled yet, by their `napi_deferred`.
 * @type {Map<number, { resolve: (value: unknown) => void, reject: (error: unknown) => void }>}
 */
const deferreds = new Map()

/**
 * The functions that run each `napi_async_work`.
 * @type {Map<number, () => void>}
 */
const works = new Map()

let lastId = 0

/**
 * Add an entry under a new id, and write the id to the address `result`.
 * @template T
 * @param {Map<number, T>} table
 * @param {T} entry
 * @param {number} result
 */
function register(table, entry, result) {
  lastId = (lastId % 2 ** 30) + 1
  table.set(lastId, entry)
  writeU32(result, lastId)
  return OK
}

/**
 * @param {number} deferred
 * @param {'resolve' | 'reject'} outcome
 * @param {unknown} value
 */
function settle(deferred, outcome, value) {
  deferreds.get(deferred)?.[outcome](value)
  return deferreds.delete(deferred) ? OK : INVALID_ARG
}

/**
 * Run a work, which settles a promise. If the module crashes, no promise can succeed any more.
 * @param {() => void} work
 */
function runWork(work) {
  try {
    work()
  } catch (error) {
    if (!calls.hasCrashed()) throw error
    for (const deferred of deferreds.keys()) settle(deferred, 'reject', error)
  }
}

/**
 * @param {string | undefined} code
 * @param {string} message
 */
const newError = (code, message) => Object.assign(new Error(message), { code })

/** @type {Record<string, (...args: number[]) => number>} */
exports.runtimeFunctions = {
  // The arguments get the handles from 1 on, and the `napi_callback_info` is their number.
  napi_create_function(_, _name, _length, pointer, _data, result) {
    const callback = callbackAt(pointer)
    return give(result, (/** @type {unknown[]} */ ...args) => {
      for (let at = 0; at < args.length; at += 1) toHandle(args[at])
      return call(callback, args.length, 0)
    })
  },

  // The addon has no methods and no closures, so it needs neither `this` nor the function's data.
  napi_get_cb_info(_, given, count, args) {
    const wanted = count === 0 ? 0 : readU32(count)
    for (let at = 0; at < wanted; at += 1) {
      writeU32(args + 4 * at, at < given ? at + 1 : toHandle(undefined))
    }
    writeU32(count, given)
    return OK
  },

  napi_create_external(_, data, finalize, hint, result) {
    const external = new External(data)
    finalizers.register(external, [finalize, data, hint])
    return give(result, external)
  },

  napi_get_value_external(_, handle, result) {
    const external = values[handle]
    if (!(external instanceof External)) return INVALID_ARG
    writeU32(result, external.address)
    return OK
  },

  napi_typeof(_, handle, result) {
    const value = values[handle]
    const type = value instanceof External ? 'external' : typeof value
    writeU32(result, TYPES.indexOf(value === null ? 'null' : type))
    return OK
  },

  napi_create_error: (_, code, text, result) => give(result, newError(values[code], values[text])),

  napi_is_error(_, handle, result) {
    writeBool(result, values[handle] instanceof Error)
    return OK
  },

  napi_throw(_, error) {
    calls.setException(values[error])
    return OK
  },

  napi_throw_error(_, code, text) {
    calls.setException(newError(code === 0 ? undefined : readUtf8(code, -1), readUtf8(text, -1)))
    return OK
  },

  napi_is_exception_pending(_, result) {
    writeBool(result, calls.hasException())
    return OK
  },

  napi_get_and_clear_last_exception: (_, result) => give(result, calls.takeException()),

  napi_create_promise: (_, deferred, result) =>
    give(
      result,
      new Promise((resolve, reject) => register(deferreds, { resolve, reject }, deferred)),
    ),
  napi_resolve_deferred: (_, deferred, value) => settle(deferred, 'resolve', values[value]),
  napi_reject_deferred: (_, deferred, error) => settle(deferred, 'reject', values[error]),

  // There is no thread pool, and no disk to wait for. So a work runs in a microtask.
  napi_create_async_work(_, _resource, _name, execute, complete, data, result) {
    const work = () => {
      call(callbackAt(execute), data, 0)
      call(callbackAt(complete), OK, data)
    }
    return register(works, work, result)
  },

  napi_queue_async_work(_, id) {
    const work = works.get(id)
    if (work === undefined) return INVALID_ARG
    queueMicrotask(() => runWork(work))
    return OK
  },

  napi_delete_async_work: (_, id) => (works.delete(id) ? OK : INVALID_ARG),

  // napi-rs calls these at its start, to prepare for other threads and for being unloaded. Neither
  // can happen here.
  napi_create_threadsafe_function(...args) {
    writeU32(args[10], 1)
    return OK
  },
  napi_unref_threadsafe_function: () => OK,
  napi_add_env_cleanup_hook: () => OK,

  // napi-rs asks for this at its start, to inspect the errors of callbacks later. The addon takes
  // no callbacks, and napi-rs accepts the refusal.
  napi_get_global: () => GENERIC_FAILURE,
}
