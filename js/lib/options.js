'use strict'
// The options of hosts and nodes.

const { bytes, checkSecrets, wrongType } = require('./arguments.js')
const { checkEncoding, word } = require('./encoding.js')
const { invalid } = require('./errors.js')
const { Handle } = require('./handle.js')
const { native } = require('./native.js')
const { DurableState, LocalState } = require('./state.js')

/** @typedef {import('./encoding.js').Word} Word */
/** @typedef {import('./encoding.js').Encoding} Encoding */

/**
 * The options that hosts and nodes have. All times are in milliseconds, and 0 turns a feature off.
 * Give all hosts of a cluster the same limits.
 *
 * @template {Encoding} [E='utf8']
 * @typedef {object} CommonOptions
 * @property {E} [encoding] How values are stored and read. With `'buffer'`, ids and keys are
 *   buffers too. Default: `'utf8'`.
 * @property {(string | Uint8Array)[]} [secrets] The secrets that the hosts of the cluster share, as
 *   `newSecret()` returns them. The host seals its messages with the first one, and accepts all of
 *   them.
 * @property {boolean} [acceptUnsealed] Whether a host with secrets also accepts messages that are
 *   not sealed, while a running cluster begins to use secrets.
 * @property {'depth' | 'breadth'} [ordering] Which updates go first when a message cannot hold all:
 *   those of the participant with the most pending updates, or the oldest one of every participant.
 * @property {boolean} [compression] Whether large messages on streams are compressed.
 * @property {boolean} [padDatagrams] Whether an answer has at most three times the bytes of the
 *   datagram, so that nobody can use the host to flood others.
 * @property {boolean} [autoCompact] Whether the host removes its tombstones and replaced values by
 *   itself.
 * @property {number} [tombstoneAge] The age at which it removes tombstones. Default: an hour.
 * @property {number} [evictAfter] The host evicts participants that nobody has heard of for this
 *   long. Default: an hour for a node, and never for other hosts.
 * @property {number} [generationAhead] The host refuses generations that are further ahead of its
 *   clock. Default: a year.
 * @property {number} [keyBytes] Default: 1,024.
 * @property {number} [valueBytes] Default: 1 MiB.
 * @property {number} [messageBytes] Default: 16 MiB.
 * @property {number} [participants] Default: 65,536.
 * @property {number} [keysPerParticipant] Default: 131,072.
 * @property {number} [participantBytes] Default: 256 MiB.
 * @property {number} [stateBytes] Default: 1 GiB.
 * @property {number} [fragmentBytes] Default: 64 MiB of updates that arrive in pieces.
 * @property {number} [departed] Default: 16,384 participants that left or were evicted.
 * @property {number} [sharedKeys] Default: 65,536 shared keys without a `ttl`.
 * @property {number} [changeRecords] Default: 65,536 changes that are remembered for readers.
 */

/**
 * @typedef {object} OwnOptions
 * @property {Word} [cluster] The name of the cluster. A host refuses messages from other clusters.
 * @property {LocalState | DurableState} [state] Where the host keeps its state. Default:
 *   `new LocalState({ history })`.
 * @property {boolean} [history] As for `LocalState`. It counts only without the option `state`.
 * @property {'smallest' | 'plain' | 'sketch'} [digests] For tests: how the host describes what it
 *   holds.
 * @property {number | bigint} [seed] For tests: the seed of every random choice.
 * @property {number | bigint} [nonce] For tests: the number that tells two processes with the same
 *   id apart.
 * @property {number | bigint} [generation] For tests: the generation of the host.
 */

/**
 * @template {Encoding} [E='utf8']
 * @typedef {CommonOptions<E> & OwnOptions} HostOptions
 */

/**
 * Make a host in the addon, or open its file.
 * @param {Word} id
 * @param {HostOptions<Encoding>} options
 */
function openHost(id, options) {
  const path = options.state instanceof DurableState ? options.state.path : undefined
  const host = native.openHost(word(id), path, ...settings(options))
  return new Handle(host, checkEncoding(options.encoding))
}

/**
 * Make a host in the addon from a snapshot.
 * @param {Uint8Array} snapshot
 * @param {HostOptions<Encoding>} options
 */
function restoreHost(snapshot, options) {
  if (!(options.state instanceof DurableState)) {
    const host = native.restoreHost(bytes('snapshot', snapshot), ...settings(options))
    return new Handle(host, checkEncoding(options.encoding))
  }
  throw invalid(
    TypeError,
    'a restored host is in memory: to have a file, write the snapshot to it, and open it with ' +
      'new Host(id, { state: new DurableState(path) })',
  )
}

/**
 * The options in the form of the addon.
 * @param {HostOptions<Encoding>} options
 * @returns {any[]}
 */
function settings(options) {
  refuseOptions('a host', options, { path: 'pass state: new DurableState(path)' })
  const { cluster = '', secrets = [], state = new LocalState(options) } = options
  if (!(state instanceof LocalState || state instanceof DurableState)) {
    throw wrongType('state', 'a LocalState or a DurableState', state)
  }
  const isText = checkEncoding(options.encoding) !== 'buffer'
  const name = word(cluster, 'cluster')
  return [name, checkSecrets(secrets), isText, { ...options, ...state }]
}

/**
 * Refuse the unknown options that are dangerous to ignore: the state would not be stored, or the
 * messages would not be sealed.
 * @param {string} subject
 * @param {object} options
 * @param {Record<string, string>} fixes The refused options besides `secret`, each with its fix.
 */
function refuseOptions(subject, options, fixes) {
  for (const [name, fix] of Object.entries({ ...fixes, secret: 'pass secrets: [secret]' })) {
    if (Reflect.get(options, name) !== undefined)
      throw invalid(TypeError, `${subject} has no option ${name}: ${fix}`)
  }
}

exports.openHost = openHost
exports.refuseOptions = refuseOptions
exports.restoreHost = restoreHost
