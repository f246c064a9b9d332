'use strict'
// The options of hosts and nodes.

const { checkBytes, checkSecrets, wrongType } = require('./arguments.js')
const { checkEncoding, encodeName } = require('./encoding.js')
const { argumentError } = require('./errors.js')
const { Handle } = require('./handle.js')
const { native } = require('./native.js')
const { DurableState, LocalState } = require('./state.js')
const { HOST_OPTIONS, NODE_OPTIONS, warnOfUnknown } = require('./unknown.js')

/** @typedef {import('./encoding.js').Word} Word */
/** @typedef {import('./encoding.js').Encoding} Encoding */

/**
 * The options common to hosts and nodes. All durations are in milliseconds, and a duration of 0
 * turns its feature off. Give all hosts of a cluster the same limits.
 *
 * @template {Encoding} [E='utf8']
 * @typedef {object} CommonOptions
 * @property {E} [encoding] How values are stored and read. With `'buffer'`, ids and keys are
 *   buffers too. Default: `'utf8'`.
 * @property {(string | Uint8Array)[]} [secrets] The cluster's secrets, from `newSecret()` or in
 *   base64. The host seals (encrypts and authenticates) its messages with the first secret, and
 *   accepts messages sealed with any of them.
 * @property {boolean} [acceptUnsealed] Whether a host with secrets also accepts unsealed messages.
 *   Use this while you introduce secrets to a running cluster.
 * @property {'depth' | 'breadth'} [ordering] Which updates go first when a message cannot hold all:
 *   those of the participant with the most pending updates, or the oldest one of every participant.
 * @property {boolean} [compression] Whether large messages on streams are compressed.
 * @property {boolean} [padDatagrams] Whether datagrams are padded and each answer is limited to
 *   three times the size of its request. This prevents amplification attacks. All hosts of a
 *   cluster must use the same value. Default: `true`.
 * @property {boolean} [autoCompact] Whether the host removes its tombstones and replaced values
 *   automatically.
 * @property {number} [tombstoneAge] The age at which the host removes tombstones. Default: an hour.
 * @property {number} [evictAfter] The host evicts participants that have been silent for this long.
 *   Default: an hour for a node, and never for other hosts.
 * @property {number} [generationAhead] The host refuses generations (which are timestamps) more
 *   than this far ahead of its clock. Default: a year.
 * @property {number} [keyBytes] The maximum size of a key. Default: 1,024.
 * @property {number} [valueBytes] The maximum size of a value. Default: 1 MiB.
 * @property {number} [messageBytes] The maximum size of an update, and of a message except on
 *   streams. Default: 16 MiB.
 * @property {number} [participants] The maximum number of present participants. Default: 65,536.
 * @property {number} [keysPerParticipant] The maximum number of keys per participant. Default:
 *   131,072.
 * @property {number} [participantBytes] The memory limit for one participant. Default: 256 MiB.
 * @property {number} [stateBytes] The memory limit for the copies of other maps and the shared map
 *   together. The host's own map does not count. Default: 1 GiB.
 * @property {number} [fragmentBytes] The memory limit for reassembling fragmented updates. Default:
 *   64 MiB.
 * @property {number} [departed] The maximum number of participants to remember after they have left
 *   or were evicted. Default: 16,384.
 * @property {number} [sharedKeys] The maximum number of shared keys without a `ttl`. Default:
 *   65,536.
 * @property {number} [changeRecords] The maximum number of changes to remember for readers of the
 *   change feed. Default: 65,536.
 */

/**
 * @typedef {object} OwnOptions
 * @property {Word} [cluster] The name of the cluster. A host refuses messages from other clusters.
 * @property {LocalState | DurableState} [state] Where the host keeps its state. Default:
 *   `new LocalState({ history })`.
 * @property {boolean} [history] See `LocalState`. Ignored if `state` is given.
 * @property {'smallest' | 'plain' | 'sketch'} [digests] For tests: whether the host sends plain
 *   digests, sketches, or whichever is smaller.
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
 * Create a host in the addon, opening its file if it has one.
 * @param {Word} id
 * @param {HostOptions<Encoding>} options
 */
function openHost(id, options) {
  const path = options.state instanceof DurableState ? options.state.path : undefined
  const host = native.openHost(encodeName(id), path, ...nativeArguments(options))
  return new Handle(host, checkEncoding(options.encoding))
}

/**
 * Create a host in the addon from a snapshot.
 * @param {Uint8Array} snapshot
 * @param {HostOptions<Encoding>} options
 */
function restoreHost(snapshot, options) {
  if (!(options.state instanceof DurableState)) {
    const host = native.restoreHost(checkBytes('snapshot', snapshot), ...nativeArguments(options))
    return new Handle(host, checkEncoding(options.encoding))
  }
  throw argumentError(
    TypeError,
    'a restored host is in memory: to have a file, write the snapshot to it, and open it with ' +
      'new Host(id, { state: new DurableState(path) })',
  )
}

/**
 * Convert the options to the trailing arguments of `native.openHost` and `native.restoreHost`.
 * @param {HostOptions<Encoding>} options
 * @returns {any[]}
 */
function nativeArguments(options) {
  refuseOptions('a host', options, { path: 'pass state: new DurableState(path)' })
  const { history } = options
  const { cluster = '', secrets = [], state = new LocalState({ history }) } = options
  if (!(state instanceof LocalState || state instanceof DurableState)) {
    throw wrongType('state', 'a LocalState or a DurableState', state)
  }
  const isText = checkEncoding(options.encoding) !== 'buffer'
  const name = encodeName(cluster, 'cluster')
  return [name, checkSecrets(secrets), isText, { ...options, ...state }]
}

/**
 * Throw if `options` contains an unsupported option that is dangerous to ignore, because the host
 * would silently run without a file or without a secret. Warn about other unknown options.
 * @param {'a host' | 'a node'} subject
 * @param {object} options
 * @param {Record<string, string>} fixes Maps each unsupported option to a hint for the error
 *   message. `secret` is always refused.
 */
function refuseOptions(subject, options, fixes) {
  for (const [name, fix] of Object.entries({ ...fixes, secret: 'pass secrets: [secret]' })) {
    if (Reflect.get(options, name) !== undefined)
      throw argumentError(TypeError, `${subject} has no option ${name}: ${fix}`)
  }
  const seed = Reflect.get(options, 'seed')
  if (subject === 'a node' && (typeof seed === 'string' || Array.isArray(seed))) {
    const text = 'seed must be a non-negative integer: for addresses, pass seeds: [address]'
    throw argumentError(RangeError, text)
  }
  warnOfUnknown(options, subject === 'a node' ? NODE_OPTIONS : HOST_OPTIONS, true)
}

exports.openHost = openHost
exports.refuseOptions = refuseOptions
exports.restoreHost = restoreHost
