'use strict'
// Replays the recordings of all transcripts and golden vectors: the same calls have the same
// results here as in every other language.

const assert = require('node:assert/strict')
const { existsSync, readFileSync, readdirSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { tempDir } = require('./helpers.js')
const { replay } = require('./replay/driver.js')

const DIRECTORY = process.env.RECORDINGS ?? join(__dirname, '../../target/recordings')
assert.ok(existsSync(DIRECTORY), `${DIRECTORY} is missing: run "make setup"`)
const read = (name) => readFileSync(join(DIRECTORY, name), 'utf8')

for (const name of readdirSync(DIRECTORY)) test(name, (t) => replay(read(name), tempDir(t)))

test('a replay fails at an unknown verb', async (t) => {
  const recording = read('two_hosts.txt').replace('@1 set', '@1 put')
  await assert.rejects(replay(recording, tempDir(t)), {
    message: /^line 3:/,
    actual: /unknown verb/,
  })
})

test('a replay fails if any single byte of a result is changed', async (t) => {
  const lines = read('two_hosts.txt').trimEnd().split('\n')
  for (const [number, line] of lines.entries()) {
    for (let at = line.indexOf(' = ') + 3; at < line.length; at += 1) {
      const changed = line.slice(0, at) + (line[at] === '0' ? '1' : '0') + line.slice(at + 1)
      const recording = lines.with(number, changed).join('\n')
      await assert.rejects(replay(recording, tempDir(t)), {
        message: RegExp(`^line ${number + 1}:`),
      })
    }
  }
})
