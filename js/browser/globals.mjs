// The globals of Node.js that the package uses. The bundler makes them local variables.

import { Buffer } from 'buffer'
import process from './node/process.js'

// Compilers that translate `await using` for browsers without it look for the same symbol.
const asyncDispose = Reflect.get(Symbol, 'asyncDispose') ?? Symbol.for('Symbol.asyncDispose')

export { Buffer, process, asyncDispose as 'Symbol.asyncDispose' }
