'use strict'
// Starts the WebAssembly build of the addon.
//
// The addon is the same in both builds, and uses Node-API. The files in this folder implement the
// part of Node-API that it needs. docs/contributing/decisions.md says why emnapi does not do this.

const { runtimeFunctions } = require('./api-runtime.js')
const { valueFunctions } = require('./api-values.js')
const { call, notePanic, toHandle, useInstance } = require('./calls.js')
const { hotFunctions } = require('./hot.js')
const { bytesAt } = require('./memory.js')
const { refuseMissing } = require('./missing.js')
const { readUtf8 } = require('./text.js')

/**
 * The imports that `../../src/sys/wasm.rs` declares.
 * @type {Record<string, (...args: number[]) => unknown>}
 */
const platformFunctions = {
  wall_clock: () => Date.now(),
  fill_random: (start, length) => crypto.getRandomValues(bytesAt(start, length)),
  show_warning(start, length) {
    const text = readUtf8(start, length)
    // A replaced `console.warn` must not throw into the module, or call it.
    queueMicrotask(() => console.warn(`plasmid: ${text}`))
  },
  report_panic: (start, length) => notePanic(readUtf8(start, length)),
}

/**
 * Return the imports of the module. napi-rs imports more functions than the addon ever calls. A
 * call to one of them crashes the module, with its name in the error.
 * @param {WebAssembly.Module} compiled
 */
function importsOf(compiled) {
  const functions = { ...valueFunctions, ...runtimeFunctions, ...platformFunctions }
  /** @type {WebAssembly.Imports} */
  const imports = {}
  for (const { module, name } of WebAssembly.Module.imports(compiled)) {
    const lacking = () => {
      throw new Error(`${name} is not implemented in lib/wasm`)
    }
    imports[module] ??= {}
    imports[module][name] = functions[name] ?? lacking
  }
  return imports
}

/**
 * Compile and start the module, and return the functions of the addon. Call this only once.
 * @param {Uint8Array<ArrayBuffer>} code
 * @param {string} reason The sentences that say why the native addon is not used.
 * @returns {Record<string, any>}
 */
function instantiate(code, reason) {
  // Compile synchronously. Bundlers cannot put a top-level `await` into a classic worker, or behind
  // `require`.
  const compiled = new WebAssembly.Module(code)
  /** @type {any} */
  const instance = new WebAssembly.Instance(compiled, importsOf(compiled)).exports
  useInstance(instance)
  instance.plasmid_start()
  // In a native addon, the dynamic loader runs these.
  for (const name in instance) if (name.startsWith('__napi_register__')) instance[name]()
  const addon = call(instance.napi_register_wasm_v1, toHandle({}), 0)
  return refuseMissing({ ...addon, ...hotFunctions(instance, addon) }, reason)
}

exports.instantiate = instantiate
