'use strict'
// Installs the tarball from `npm pack` as a user would, and checks its loading and its types.

const assert = require('node:assert/strict')
const { execFileSync } = require('node:child_process')
const { copyFileSync, existsSync, readFileSync, readdirSync, writeFileSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { tempDir } = require('./helpers.js')

const ROOT = join(__dirname, '..')

/** Run a program. Returns its combined stdout and stderr. */
function call(cwd, program, ...args) {
  const command = '"$0" "$@" 2>&1'
  try {
    return execFileSync('sh', ['-c', command, program, ...args], { cwd, encoding: 'utf8' })
  } catch ({ stdout }) {
    throw new Error(`${program} ${args.join(' ')}:\n${stdout}`)
  }
}

/** Run a tool from `devDependencies`. */
const tool = (cwd, name, ...args) => call(cwd, join(ROOT, 'node_modules/.bin', name), ...args)

test('the loader tells glibc from musl, also without /proc', (t) => {
  const { platformName } = require('../lib/addon.js')
  const plain = `${process.platform}-${process.arch}`
  const musl = process.platform === 'linux' ? `${plain}-musl` : plain
  let maps, header
  t.mock.method(require('node:fs'), 'readFileSync', () => maps ?? assert.fail('no /proc'))
  t.mock.method(process.report, 'getReport', () => ({ header }))
  const cases = [
    ['7f00-7f10 r-xp 0 08:01 7 /usr/lib/ld-linux-x86-64.so.2', {}, plain],
    ['7f00-7f10 r-xp 0 08:01 7 /lib/ld-musl-x86_64.so.1', { glibcVersionRuntime: '2.36' }, musl],
    [undefined, { glibcVersionRuntime: '2.36' }, plain],
    [undefined, {}, musl],
  ]
  for (const row of cases) {
    ;[maps, header] = row
    assert.equal(platformName(), row[2])
  }
})

test('the manifest for git URLs agrees with that of the package', () => {
  const [outer, inner] = [require('../../package.json'), require('../package.json')]
  for (const key of ['name', 'version', 'license', 'engines']) {
    assert.deepEqual(outer[key], inner[key])
  }
  for (const folder of inner.files) assert.ok(outer.files.includes(`js/${folder}`), folder)
  // With exports, `require('plasmid')` anywhere in the clone would ignore node_modules.
  assert.equal(outer.exports, undefined)
})

test('the package can be installed, and is complete', async (t) => {
  const user = tempDir(t)
  call(ROOT, 'npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', user)
  const [file] = readdirSync(user)

  await t.test('npm prints no warnings, and needs neither a network nor scripts', () => {
    const flags = ['--offline', '--ignore-scripts', '--userconfig=/dev/null', '--loglevel=notice']
    const output = call(user, 'npm', 'install', ...flags, `./${file}`)
    assert.match(output, /added 1 package/)
    assert.doesNotMatch(output, /warn/i)
  })

  await t.test('import and require load it', () => {
    const use = 'console.log(new Host(1).set("key", "value"))'
    writeFileSync(join(user, 'use.cjs'), `const { Host } = require('plasmid'); ${use}`)
    writeFileSync(join(user, 'use.mjs'), `import { Host } from 'plasmid'; ${use}`)
    for (const name of ['use.cjs', 'use.mjs']) assert.equal(call(user, 'node', name), '1\n')
  })

  await t.test('the adapter for Socket.IO has its library, also in a bundle', () => {
    const module = 'node_modules/plasmid/lib/socket.io-msgpack.js'
    tool(user, 'esbuild', module, '--bundle', '--platform=node', '--outfile=bundle.cjs')
    assert.deepEqual([...require(join(user, 'bundle.cjs')).pack([1])], [0x91, 1])
    const library = readFileSync(join(user, 'node_modules/plasmid/prebuilt/msgpack.cjs'), 'utf8')
    assert.match(library, /^\/\/ Copyright/)
  })

  /** Type-check `files` with `tsc`. */
  function check(files) {
    const compilerOptions = {
      module: 'nodenext',
      noEmit: true,
      typeRoots: [join(ROOT, 'node_modules/@types')],
      strict: true,
    }
    writeFileSync(join(user, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }))
    assert.equal(tool(user, 'tsc'), '')
  }

  await t.test('TypeScript accepts programs that use it', () => {
    const files = ['usage.mts', 'usage.cts']
    for (const name of files) copyFileSync(join(__dirname, name), join(user, name))
    check(files)
  })

  await t.test('the examples of the README have the right types', () => {
    const examples = readFileSync(join(ROOT, 'README.md'), 'utf8').matchAll(/```js\n([^]*?)```/g)
    const files = Array.from(examples, ([, code], at) => {
      const start = code.includes('import ') ? '' : "import { Node } from 'plasmid'\n"
      writeFileSync(join(user, `example${at}.mts`), start + code)
      return `example${at}.mts`
    })
    assert.ok(files.length >= 4)
    check(files)
  })

  const skip = !existsSync(join(ROOT, 'dist')) && 'SKIPPED: the package lacks its browser module'
  await t.test('publint and attw find nothing', { skip }, () => {
    assert.match(tool(user, 'publint', '--strict', file), /All good!/)
    assert.match(tool(user, 'attw', file), /No problems found/)
  })
})
