'use strict'
// Generates lib/generated.js from the library's tables of options and counters.

const assert = require('node:assert/strict')
const { readFileSync, writeFileSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { Node } = require('../lib/index.js')
const { OPTIONS, usualName } = require('../lib/option-table.js')
const { clusterName } = require('./helpers.js')

const PATH = join(__dirname, '../lib/generated.js')

const TYPES = {
  flag: 'boolean',
  number: 'number',
  text: 'string',
  bytes: "import('./encoding.js').Word",
  list: 'string[]',
  secrets: '(string | Uint8Array)[]',
}

function typeOf({ kind, words, scopes }) {
  if (kind === 'choice') return `'${words.join("' | '")}'`
  // Generations, nonces and seeds have 64 bits.
  return kind === 'number' && scopes.includes('tests') ? 'number | bigint' : TYPES[kind]
}

function defaultOf({ kind, hostDefault, nodeDefault }) {
  const [host, node] = [hostDefault, nodeDefault].map((text) => {
    if (text && kind === 'flag') return `\`${text === 'on'}\``
    return text && kind === 'choice' ? `\`'${text}'\`` : text
  })
  if (host && node && host !== node) return `Default: ${node} for a node, ${host} for other hosts.`
  return node || host ? `Default: ${node ?? host}.` : ''
}

function describe(option) {
  const text = option.description.replace(/`(\w+)`/g, (_, name) => `\`${usualName(name)}\``)
  const parts = [
    `@property {${typeOf(option)}} [${option.name}]`,
    option.scopes.includes('tests') && 'For tests.',
    option.scopes.includes('limit') ? text.replace(/^The /, 'The limit on the ') : text,
    option.libraryName.endsWith('_ms') && 'In milliseconds.',
    defaultOf(option),
  ]
  return parts.filter(Boolean).join(' ')
}

/** Return the comment that defines a type, in lines of at most 100 columns. */
function typedef(name, properties) {
  const lines = ['/**', ` * @typedef {object} ${name}`]
  for (const property of properties) {
    lines.push(' *')
    for (const word of property.split(' ')) {
      if (lines.at(-1).length + word.length >= 100) lines.push(' *  ')
      lines.push(`${lines.pop()} ${word}`)
    }
  }
  return [...lines, ' */', ''].join('\n')
}

function optionsOf(isForHost, isForNode) {
  const matches = ({ scopes }) =>
    scopes.includes('host') === isForHost && scopes.includes('node') === isForNode
  return OPTIONS.filter(matches).map(describe)
}

test('the types of options and counters are up to date', async () => {
  const node = new Node(clusterName('generated'), { listen: '' })
  const counters = Object.keys(node.stats()).map((name) => `@property {number} ${name}`)
  await node.close()
  const command = 'UPDATE=1 make test-js ONLY=js/test/generated.test.js'
  const generated = [
    `'use strict'\n// The types of options and counters, generated from the library's tables.`,
    `// To update them: ${command}\n`,
    typedef('CommonOptions', optionsOf(true, true)),
    typedef('HostOnlyOptions', optionsOf(true, false)),
    typedef('NodeOnlyOptions', optionsOf(false, true)),
    typedef('GossiperOnlyOptions', optionsOf(false, false)),
    typedef('Stats', counters),
    'module.exports = {}\n',
  ].join('\n')
  if (process.env.UPDATE) writeFileSync(PATH, generated)
  assert.equal(readFileSync(PATH, 'utf8'), generated, `lib/generated.js is out of date: ${command}`)
})
