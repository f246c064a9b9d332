'use strict'
// `npm test` runs this first, so that a missing build gives one error instead of one for each test.

const { existsSync } = require('node:fs')
const { join } = require('node:path')
const { platformName } = require('../lib/addon.js')

const NEEDED = [
  `js/prebuilt/${platformName()}.node`,
  'js/prebuilt/msgpack.cjs',
  'js/node_modules',
  'examples/node_modules/plasmid',
]

for (const path of NEEDED) {
  if (!existsSync(join(__dirname, '../..', path))) {
    console.error(`${path} is missing: run "make setup" in the root of the repository`)
    process.exit(1)
  }
}
