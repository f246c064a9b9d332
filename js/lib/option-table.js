'use strict'
// Checks options against the library's table, and translates their names.

const { checkSecrets, checkStrings, checkType } = require('./arguments.js')
const { encodeName } = require('./encoding.js')
const { argumentError } = require('./errors.js')
const { native } = require('./native.js')
const { refuseUnknown } = require('./unknown.js')

/**
 * @typedef {object} Option
 * @property {string} name The name in JavaScript, such as `evictAfter`.
 * @property {string} libraryName The name in the library, such as `evict_after_ms`.
 * @property {'flag' | 'choice' | 'number' | 'text' | 'bytes' | 'list' | 'secrets'} kind
 * @property {string[]} words The names of the values 0, 1 and so on of a flag or a choice.
 * @property {string} description
 * @property {string} [hostDefault]
 * @property {string} [nodeDefault]
 * @property {('host' | 'node' | 'gossiper' | 'limit' | 'tests')[]} scopes
 */

/**
 * Convert a name of the library: `bytes_in` becomes `bytesIn`.
 * @param {string} name
 */
const camelCase = (name) => name.replace(/_(\w)/g, (_, letter) => letter.toUpperCase())

/**
 * The usual name of an option. `evict_after_ms` and `evictAfterMs` mean `evictAfter` too.
 * @param {string} name
 */
const usualName = (name) => camelCase(name).replace(/Ms$/, '')

/** @type {Option[]} */
const OPTIONS = native
  .optionTable()
  .map((/** @type {Option} */ row) => ({ ...row, name: usualName(row.libraryName) }))

/**
 * Check the options of a host, a node or a gossiper, and return them in the form that the addon
 * takes. Refuses unknown ones.
 * @param {'host' | 'node' | 'gossiper'} scope
 * @param {Record<string, any>} given
 * @param {string[]} own The options that the caller reads itself.
 * @param {Record<string, any>} fixed The values that come from elsewhere, and replace given ones.
 */
function translateOptions(scope, given, own, fixed) {
  const options = OPTIONS.filter(({ scopes }) => scopes.includes(scope))
  const byName = new Map(options.map((option) => [option.name, option]))
  // An option can be a getter of a class, which no list of keys has.
  const names = new Set(byName.keys())
  for (const name in given) names.add(name)
  /** @type {Record<string, unknown>[]} */
  const [translated, others] = [{}, {}]
  for (const name of names) {
    const option = byName.get(usualName(name))
    const value = option && name in fixed ? fixed[name] : given[name]
    if (!option) others[name] = value
    else if (value !== undefined) translated[option.libraryName] = checkValue(option, name, value)
  }
  const suggested = options.filter(({ scopes }) => !scopes.includes('tests'))
  refuseUnknown(others, [...own, ...suggested.map(({ name }) => name)])
  return translated
}

/**
 * Check the value of an option. A flag and a choice become numbers.
 * @param {Option} option
 * @param {string} name The name as the program has spelled it.
 * @param {any} value
 */
function checkValue({ kind, words }, name, value) {
  if (kind === 'text') return checkType(name, value, 'string')
  if (kind === 'bytes') return encodeName(value, name)
  if (kind === 'list') return checkStrings(name, value)
  if (kind === 'secrets') return checkSecrets(value)
  if (words.includes(value)) return words.indexOf(value)
  if (typeof value === 'boolean' && kind !== 'number') return Number(value)
  const isInteger = typeof value === 'bigint' ? value < 1n << 64n : Number.isInteger(value)
  if (isInteger && value >= 0) return value
  const choices = `'${words.join("' or '")}'`
  const valid = { number: 'a non-negative integer', flag: 'true or false', choice: choices }[kind]
  const wrong = typeof value === 'string' && kind !== 'number' ? `, not '${value}'` : ''
  throw argumentError(RangeError, `${name} must be ${valid}${wrong}`)
}

exports.OPTIONS = OPTIONS
exports.camelCase = camelCase
exports.translateOptions = translateOptions
exports.usualName = usualName
