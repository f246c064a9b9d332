'use strict'
// JSON that changes no value. An integer beyond 2⁵³ is a `bigint`.

const { argumentError } = require('./errors.js')

/** The deepest nesting of a written value. This also stops an object that contains itself. */
const MAX_DEPTH = 1000

/** The start of an integer that may not fit into a `number`. */
const LONG_DIGITS = /(?:^|[^.\d])\d{16}/

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g

/**
 * Like `JSON.parse`, but keeps large integers exact.
 * @param {string} text
 * @returns {any}
 */
function parse(text) {
  const rounded = JSON.parse(text)
  if (!LONG_DIGITS.test(text)) return rounded
  const quoted = text.replace(STRING_OR_NUMBER, (token) => {
    const isLarge = /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token))
    return isLarge ? `"${token}"` : token
  })
  return restoreIntegers(rounded, JSON.parse(quoted))
}

/**
 * Replace each number of `rounded` for which `quoted` has the digits as a string.
 * @param {any} rounded
 * @param {any} quoted
 * @returns {any}
 */
function restoreIntegers(rounded, quoted) {
  if (typeof rounded === 'number' && typeof quoted === 'string') return BigInt(quoted)
  if (typeof rounded === 'object' && rounded !== null) {
    for (const key of Object.keys(rounded)) {
      rounded[key] = restoreIntegers(rounded[key], quoted[key])
    }
  }
  return rounded
}

/**
 * Like `JSON.stringify`, but takes a `bigint`, and throws for what JSON would change.
 * @param {any} value
 */
function stringify(value) {
  return isPlain(value, 0) ? JSON.stringify(value) : write(value, 0)
}

/**
 * Whether `JSON.stringify` gives the result of `write`. It is five times as fast.
 * @param {any} value
 * @param {number} depth
 * @returns {boolean}
 */
function isPlain(value, depth) {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (typeof value !== 'object' || depth > MAX_DEPTH || value.toJSON) return false
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return false
  for (const item of Array.isArray(value) ? value : Object.values(value)) {
    if (!isPlain(item, depth + 1)) return false
  }
  return true
}

/**
 * @param {any} value
 * @param {number} depth
 * @returns {string}
 */
function write(value, depth) {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'number') return writeNumber(value)
  if (typeof value === 'bigint' || typeof value === 'boolean' || value === null) return `${value}`
  if (depth > MAX_DEPTH) {
    throw argumentError(TypeError, `the value contains itself, or has over ${MAX_DEPTH} levels`)
  }
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1)
  // A date and a buffer have `toJSON` although their program has not asked for it.
  if (type === 'Date' || ArrayBuffer.isView(value)) throw cannotHold(`the type ${type}`)
  if (typeof value?.toJSON === 'function') return write(value.toJSON(), depth + 1)
  if (type === 'Array') return `[${Array.from(value, (item) => write(item, depth + 1)).join()}]`
  if (type !== 'Object') throw cannotHold(`the type ${type}`)
  const fields = []
  for (const key of Object.keys(value)) {
    const field = value[key]
    if (field !== undefined) fields.push(`${JSON.stringify(key)}:${write(field, depth + 1)}`)
  }
  return `{${fields.join()}}`
}

/** @param {number} value */
function writeNumber(value) {
  if (!Number.isFinite(value)) throw cannotHold(`${value}`)
  // Plain digits would come back as a `bigint`.
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : `${value}`
}

/** @param {string} what */
function cannotHold(what) {
  const advice = 'convert it to a string, a finite number, an array or a plain object'
  return argumentError(TypeError, `JSON cannot hold ${what}: ${advice}`)
}

exports.parse = parse
exports.stringify = stringify
