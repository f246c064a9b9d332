'use strict'
// Writes ../dist: the browser module, and the WebAssembly file to which Node.js falls back.
// Usage: node build.js ADDON.wasm

const { mkdirSync, readFileSync, readdirSync, writeFileSync } = require('node:fs')
const { join } = require('node:path')
const zstd = require('@bokuweb/zstd-wasm')
const esbuild = require('esbuild')
const { decompress } = require('fzstd')

const ROOT = join(__dirname, '..')

/** Higher levels save nothing on an input of this size. */
const ZSTD_LEVEL = 19

/** What the browser module has in place of the modules of Node.js. Any other one is an error. */
const ALIASES = {
  'node:buffer': 'buffer',
  'node:crypto': './browser/node/crypto.js',
  'node:events': 'events',
  'node:net': './browser/node/net.js',
  'node:stream': 'readable-stream',
  'node:timers/promises': './browser/node/timers.js',
  'node:util': './browser/node/util.js',
}

/**
 * Compress the WebAssembly module, and check that the browser's decoder restores it.
 * @param {Buffer} code
 */
async function compress(code) {
  await zstd.init()
  const compressed = Buffer.from(zstd.compress(code, ZSTD_LEVEL))
  if (!code.equals(decompress(compressed))) throw new Error('fzstd cannot restore the module')
  return compressed
}

/**
 * Embed the WebAssembly module, and replace the files that an alias cannot name.
 * @param {Buffer} compressed
 * @returns {esbuild.Plugin}
 */
function replacements(compressed) {
  const contents = JSON.stringify(compressed.toString('base64'))
  return {
    name: 'replacements',
    setup(build) {
      build.onResolve({ filter: /^\.\/addon\.js$/ }, () => ({ path: join(__dirname, 'addon.js') }))
      build.onResolve({ filter: /^process\/$/ }, () => ({
        path: join(__dirname, 'node/process.js'),
      }))
      build.onResolve({ filter: /^plasmid:wasm$/ }, () => ({ path: 'wasm', namespace: 'plasmid' }))
      build.onLoad({ filter: /^wasm$/, namespace: 'plasmid' }, () => ({ contents, loader: 'json' }))
    },
  }
}

/** Return an ES module that has the exports of lib/index.js, by name and as its default export. */
function entryPoint() {
  const source = readFileSync(join(ROOT, 'lib/index.js'), 'utf8')
  const names = Array.from(source.matchAll(/^exports\.(\w+) =/gm), ([, name]) => name)
  return `import plasmid from './lib/index.js'
    export default plasmid
    export const { ${names} } = plasmid`
}

/**
 * Return a comment with the licences of plasmid and of each package in the bundle.
 * @param {string[]} inputs The paths of the bundled files.
 */
function licences(inputs) {
  const folders = new Set(inputs.flatMap((path) => path.match(/.*node_modules\/[^/]+/) ?? []))
  const notices = ['.', ...[...folders].sort()].map((folder) => {
    const read = (/** @type {string} */ name) => readFileSync(join(ROOT, folder, name), 'utf8')
    const file = readdirSync(join(ROOT, folder)).find((name) => /^licen[cs]e/i.test(name))
    if (!file) throw new Error(`${folder} has no licence file`)
    const { name, version } = JSON.parse(read('package.json'))
    return `${name} ${version}\n\n${read(file).trim()}`
  })
  return `/*! Licences\n\n${notices.join('\n\n----\n\n').replaceAll('*/', '* /')}\n*/\n`
}

/** @param {Buffer} code */
async function build(code) {
  const { outputFiles, metafile } = await esbuild.build({
    absWorkingDir: ROOT,
    stdin: { contents: entryPoint(), resolveDir: ROOT },
    alias: ALIASES,
    inject: ['./browser/globals.mjs'],
    plugins: [replacements(await compress(code))],
    bundle: true,
    format: 'esm',
    target: 'es2022',
    minify: true,
    // Error messages and consoles show the names of classes.
    keepNames: true,
    legalComments: 'none',
    metafile: true,
    write: false,
  })
  const files = {
    'plasmid.js': outputFiles[0].text + licences(Object.keys(metafile.inputs)),
    'plasmid.wasm': code,
    // The extension .mjs would say the same, but some web servers do not know it.
    'package.json': '{ "type": "module" }\n',
  }
  mkdirSync(join(ROOT, 'dist'), { recursive: true })
  for (const [name, data] of Object.entries(files)) writeFileSync(join(ROOT, 'dist', name), data)
}

build(readFileSync(process.argv[2]))
