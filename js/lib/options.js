'use strict'
// The options of hosts, nodes and gossipers.

const { checkBytes, checkType, wrongType } = require('./arguments.js')
const { checkEncoding, encodeName } = require('./encoding.js')
const { argumentError } = require('./errors.js')
const { Handle } = require('./handle.js')
const { native } = require('./native.js')
const { translateOptions } = require('./option-table.js')
const { DurableState, LocalState } = require('./state.js')
const { refuseUnknown } = require('./unknown.js')

/** @import { Encoding, Word } from './encoding.js' */
/** @import { CommonOptions } from './generated.js' */

/**
 * @template {Encoding} E
 * @typedef {object} EncodingOption
 * @property {E} [encoding] How values are stored and read. With `'bytes'` or `'buffer'`, ids and
 *   keys are buffers too. Default: `'utf8'`.
 */

/**
 * @typedef {object} StateOption
 * @property {LocalState | DurableState} [state] Where the host keeps its state. Its options replace
 *   `history` and `relaxed`. Default: `new LocalState({ history })`.
 */

/**
 * @typedef {object} WarningOption
 * @property {(text: string) => void} [onWarning] Takes the warnings that the host would print on
 *   the standard error, such as one about a lost shared write. It runs in a microtask, or in
 *   `close`.
 */

/**
 * The options of a host. All durations are in milliseconds.
 * @template {Encoding} [E='utf8']
 * @typedef {Omit<CommonOptions, 'path'> & import('./generated.js').HostOnlyOptions &
 *   EncodingOption<E> & StateOption & WarningOption} HostOptions
 */

/**
 * The options of a node. All durations are in milliseconds.
 * @template {Encoding} [E='utf8']
 * @typedef {Omit<CommonOptions, 'cluster'> & import('./generated.js').NodeOnlyOptions &
 *   EncodingOption<E>} NodeOptions
 */

/**
 * The options of a gossiper that creates its host. All durations are in milliseconds.
 * @template {Encoding} [E='utf8']
 * @typedef {CommonOptions & import('./generated.js').HostOnlyOptions &
 *   Pick<import('./generated.js').NodeOnlyOptions, 'id' | 'seeds' | 'advertise' | 'failureTimeout'>
 *   & import('./generated.js').GossiperOnlyOptions & EncodingOption<E> & WarningOption
 *   } GossiperHostOptions
 */

/**
 * Return the variables of the environment, as `NAME=VALUE`. The addon cannot read them itself,
 * because a `Worker` has its own copy of them.
 */
function variables() {
  return Object.entries(process.env).map(([name, value]) => `${name}=${value ?? ''}`)
}

/**
 * Check the options of a gossiper that creates its host, and convert them for the addon.
 * @param {GossiperHostOptions<Encoding>} options
 */
function gossiperSettings(options) {
  refuseOptions('a gossiper', options, { state: 'pass path to store its state in a file' })
  if (options.onWarning !== undefined) checkType('onWarning', options.onWarning, 'function')
  return translateOptions('gossiper', options, ['encoding', 'onWarning'], {})
}

/**
 * Create a host in the addon, opening its file if it has one.
 * @param {Word} id
 * @param {HostOptions<Encoding>} options
 */
function openHost(id, options) {
  const encoding = checkEncoding(options.encoding)
  const host = native.openHost(encodeName(id), hostSettings(options), encoding !== 'buffer')
  return new Handle(host, encoding)
}

/**
 * Create a host in the addon from a snapshot.
 * @param {Uint8Array} snapshot
 * @param {HostOptions<Encoding>} options
 */
function restoreHost(snapshot, options) {
  if (!(options.state instanceof DurableState)) {
    const [bytes, encoding] = [checkBytes('snapshot', snapshot), checkEncoding(options.encoding)]
    const host = native.restoreHost(bytes, hostSettings(options), encoding !== 'buffer')
    return new Handle(host, encoding)
  }
  throw argumentError(
    TypeError,
    'a restored host is in memory: to have a file, write the snapshot to it, and open it with ' +
      'new Host(id, { state: new DurableState(path) })',
  )
}

/**
 * Check the options of a host, and convert them for the addon.
 * @param {HostOptions<Encoding>} options
 */
function hostSettings(options) {
  refuseOptions('a host', options, { path: 'pass state: new DurableState(path)' })
  const { state, onWarning } = options
  if (onWarning !== undefined) checkType('onWarning', onWarning, 'function')
  if (state !== undefined && !(state instanceof LocalState || state instanceof DurableState)) {
    throw wrongType('state', 'a LocalState or a DurableState', state)
  }
  return translateOptions('host', options, ['encoding', 'state', 'onWarning'], state ?? {})
}

/**
 * Check the options of a node, and convert them for the addon.
 * @param {unknown} cluster
 * @param {NodeOptions<Encoding> & { cluster?: unknown, seed?: unknown }} options
 */
function nodeSettings(cluster, options) {
  refuseOptions('a node', options, { state: 'pass path to store its state in a file' })
  if (typeof options.seed === 'string' || Array.isArray(options.seed)) {
    throw argumentError(RangeError, 'a node has no option seed: pass seeds: [address]')
  }
  if (options.cluster !== cluster) refuseUnknown({ cluster: options.cluster }, [])
  const fixed = { cluster: encodeName(cluster, 'the name of the cluster') }
  return translateOptions('node', options, ['encoding'], fixed)
}

/**
 * Throw if `options` contains an unsupported option that is dangerous to ignore, because the host
 * would silently run without a file or without a secret.
 * @param {'a host' | 'a node' | 'a gossiper'} subject
 * @param {object} options
 * @param {Record<string, string>} fixes Maps each unsupported option to a hint for the error.
 */
function refuseOptions(subject, options, fixes) {
  for (const [name, fix] of Object.entries(fixes)) {
    if (Reflect.get(options, name) !== undefined)
      throw argumentError(TypeError, `${subject} has no option ${name}: ${fix}`)
  }
}

exports.gossiperSettings = gossiperSettings
exports.nodeSettings = nodeSettings
exports.openHost = openHost
exports.restoreHost = restoreHost
exports.variables = variables
