'use strict'
// Faster versions of the addon's functions for `set` and `get`, which skip Node-API.
// `../../src/hot.rs` is the other side. Whatever is unusual goes through Node-API after
// all: long arguments, errors, and calls after a crash.

const { hasCrashed, noteCrash } = require('./calls.js')
const { allBytes, copyBytes, readU32 } = require('./memory.js')
const { readUtf8, writeUtf8 } = require('./text.js')

/** The offset and the size of the arguments in a frame. The result comes before them. */
const ARGUMENTS = 8
const ARGUMENT_BYTES = 128 * 1024

/** The outcomes of a call. */
const [FAILED, WRITTEN, MISSING, TEXT] = [0, 1, 2, 3]

/** @typedef {string | Uint8Array} Argument */
/** @typedef {{ address: number }} External */

/**
 * Return the functions that replace those of `addon`.
 * @param {import('./calls.js').Exports} instance
 * @param {Record<string, any>} addon
 */
function hotFunctions({ plasmid_new_frame, plasmid_get, plasmid_set }, addon) {
  const frame = plasmid_new_frame() >>> 0

  /**
   * Write an argument at `offset`, and return the offset of its end.
   * @param {Argument} argument
   * @param {number} offset
   */
  function put(argument, offset) {
    const address = frame + ARGUMENTS + offset
    if (typeof argument === 'string') {
      return offset + writeUtf8(argument, address, 3 * argument.length)
    }
    allBytes().set(argument, address)
    return offset + argument.length
  }

  /**
   * Call a direct entry point, and return its outcome.
   * @param {import('./calls.js').HotFunction} entry
   * @param {External} host
   * @param {Argument} first
   * @param {Argument} second
   */
  function call(entry, host, first, second) {
    // A code unit takes at most three bytes.
    if (3 * (first.length + second.length) > ARGUMENT_BYTES || hasCrashed()) return FAILED
    const middle = put(first, 0)
    const end = put(second, middle)
    try {
      return entry(frame, host.address, middle, end)
    } catch (cause) {
      noteCrash(cause)
      return FAILED
    }
  }

  /**
   * Return the value that `plasmid_get` has found.
   * @param {number} outcome
   * @param {boolean} wantsText
   */
  function value(outcome, wantsText) {
    if (outcome === MISSING) return null
    const address = readU32(frame)
    const length = readU32(frame + 4)
    return wantsText && outcome === TEXT ? readUtf8(address, length) : copyBytes(address, length)
  }

  /** Return the version that `plasmid_set` has written, as a bigint if it is too large. */
  function version() {
    const low = readU32(frame)
    const high = readU32(frame + 4)
    return high < 2 ** 21 ? high * 2 ** 32 + low : (BigInt(high) << 32n) | BigInt(low)
  }

  /**
   * `plasmid_get` would take an empty id for the host's own one.
   * @param {External} host
   * @param {Argument} key
   * @param {Argument} [id]
   */
  const find = (host, key, id) =>
    id?.length === 0 ? FAILED : call(plasmid_get, host, key, id ?? '')

  /** @type {Record<string, (host: External, ...args: Argument[]) => unknown>} */
  const functions = {
    set(host, key, given) {
      const outcome = call(plasmid_set, host, key, given)
      return outcome === WRITTEN ? version() : addon.set(host, key, given)
    },
    get(host, key) {
      const outcome = find(host, key)
      return outcome === FAILED ? addon.get(host, key) : value(outcome, true)
    },
    getFrom(host, id, key) {
      const outcome = find(host, key, id)
      return outcome === FAILED ? addon.getFrom(host, id, key) : value(outcome, true)
    },
    getRaw(host, key, id) {
      const outcome = find(host, key, id)
      return outcome === FAILED ? addon.getRaw(host, key, id) : value(outcome, false)
    },
  }
  return functions
}

exports.hotFunctions = hotFunctions
