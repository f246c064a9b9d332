'use strict'

const { checkInteger, checkOptions, wrongType } = require('./arguments.js')
const { encodeName } = require('./encoding.js')
const { argumentError } = require('./errors.js')
const { native } = require('./native.js')

/** @import { Word } from './encoding.js' */

/**
 * Named sums to which every member can add, returned by `host.totals`. An amount stays when its
 * process closes, is killed or is replaced. Every total ends, so a count that must never be lost
 * belongs in a database.
 *
 * A total is a signed 64-bit integer. It is a `number`, or a `bigint` beyond the safe integers.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class Totals {
  #handle
  #prefix

  /**
   * @param {import('./handle.js').Handle} handle
   * @param {Word} prefix
   */
  constructor(handle, prefix) {
    this.#handle = handle
    this.#prefix = encodeName(prefix, 'prefix')
  }

  /**
   * Add to a total, and return the total that this host knows. This never waits for a peer. Throws
   * for an overflow, and for a new total that finds no room.
   * @param {Word} name
   * @param {number | bigint} amount
   * @param {{ ttl: number }} options The total ends `ttl` milliseconds after its first add. The
   *   `ttl` of later adds is unused.
   * @returns {number | bigint}
   */
  add(name, amount, options) {
    const ttl = checkInteger('ttl', checkOptions(options ?? {}, ['ttl']).ttl)
    if (ttl === undefined) throw wrongType('ttl', 'a number', ttl)
    const [key, wide] = [encodeName(name, 'name'), widen(amount)]
    return narrow(native.totalAdd(this.#handle.forChange(), this.#prefix, key, wide, ttl))
  }

  /**
   * Return a total, or 0 if there is none.
   * @param {Word} name
   * @returns {number | bigint}
   */
  get(name) {
    return narrow(native.totalGet(this.#handle.host, this.#prefix, encodeName(name, 'name')))
  }

  /**
   * Return the milliseconds until a total ends, or `undefined` if there is none.
   * @param {Word} name
   * @returns {number | undefined}
   */
  ttl(name) {
    const ttl = native.totalTtl(this.#handle.host, this.#prefix, encodeName(name, 'name'))
    return ttl === null ? undefined : Number(ttl)
  }

  /**
   * Return the names of all totals, sorted.
   * @returns {import('./encoding.js').Name<E>[]}
   */
  names() {
    return native.totalNames(this.#handle.host, this.#prefix)
  }

  /**
   * End a total now, on all members. An add that races with this may count or not.
   * @param {Word} name
   */
  clear(name) {
    native.totalClear(this.#handle.forChange(), this.#prefix, encodeName(name, 'name'))
  }

  /** End all totals with this prefix. That takes one write, however many they are. */
  clearAll() {
    native.totalClearAll(this.#handle.forChange(), this.#prefix)
  }
}

/** @param {unknown} amount */
function widen(amount) {
  if (typeof amount === 'bigint') return amount
  if (typeof amount !== 'number') throw wrongType('amount', 'a number', amount)
  if (Number.isSafeInteger(amount)) return BigInt(amount)
  throw argumentError(RangeError, `amount must be a safe integer or a bigint, not ${amount}`)
}

/** @param {bigint} total */
function narrow(total) {
  return Number.isSafeInteger(Number(total)) ? Number(total) : total
}

exports.Totals = Totals
