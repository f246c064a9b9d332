'use strict'
// Converts stored values to JavaScript values. Peers can write any bytes, so this never throws.

const { inspect } = require('node:util')
const { parse } = require('./json.js')
const { native } = require('./native.js')

/** @import { Handle } from './handle.js' */

/**
 * Parse the `value` of an update or a change in place. An invalid value stays as it is stored. It
 * gets `raw` and `error`, and causes a warning, at most once a minute for each host.
 * @param {Handle} handle
 * @param {{ key: unknown, value: any } & import('./encoding.js').Invalid} item
 */
function parseJson(handle, item) {
  try {
    if (typeof item.value !== 'string') throw new SyntaxError('the value is not UTF-8')
    item.value = parse(item.value)
  } catch (error) {
    Object.assign(item, { raw: Buffer.from(item.value), error })
    if (native.mayWarn(handle.host, 'invalid JSON')) {
      const text =
        `the value of ${inspect(item.key)} is not JSON, so it is returned as text or bytes: ` +
        "write it as JSON, or read it with encoding: 'utf8' or 'buffer'"
      process.emitWarning(text, 'PlasmidWarning')
    }
  }
  return item
}

/**
 * Convert the stored value of `key`.
 * @param {Handle} handle
 * @param {unknown} key
 * @param {string | Buffer | undefined | null} value
 * @returns {any}
 */
function decode(handle, key, value, encoding = handle.encoding) {
  if (value === null || value === undefined) return undefined
  return encoding === 'json' ? parseJson(handle, { key, value }).value : value
}

/**
 * Convert the value of each update in place.
 * @param {Handle} handle
 * @param {any[]} updates
 * @returns {any[]}
 */
function decodeAll(handle, updates) {
  for (const update of updates) {
    update.value ??= undefined
    if (handle.encoding === 'json' && update.value !== undefined) parseJson(handle, update)
  }
  return updates
}

/**
 * Make updates of the addon's list of their fields.
 * @param {Handle} handle
 * @param {any[]} cells
 * @returns {any[]}
 */
function decodeUpdates(handle, cells) {
  const updates = []
  for (let at = 0; at < cells.length; at += 3) {
    updates.push({ version: cells[at], key: cells[at + 1], value: cells[at + 2] })
  }
  return decodeAll(handle, updates)
}

exports.decode = decode
exports.decodeUpdates = decodeUpdates
exports.decodeAll = decodeAll
exports.parseJson = parseJson
