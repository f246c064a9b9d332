'use strict'
// The types of options and counters, generated from the library's tables.
// To update them: UPDATE=1 make test-js ONLY=js/test/generated.test.js

/**
 * @typedef {object} CommonOptions
 * @property {import('./encoding.js').Word} [cluster] The name of the cluster. A host refuses
 *   messages from other clusters. A node needs a name.
 * @property {(string | Uint8Array)[]} [secrets] The secrets of the cluster. The first one seals
 *   messages, and any of them opens one.
 * @property {string} [secretsFile] A file with one secret on each line, of at most 64 KiB. These
 *   follow the `secrets`.
 * @property {boolean} [acceptUnsealed] Accept peers without a secret too, while you introduce
 *   secrets in a running cluster. Default: `false`.
 * @property {string} [path] A file that keeps the whole state of one process.
 * @property {boolean} [relaxed] Let writes return before they are in the file at `path`. Default:
 *   `false`.
 * @property {boolean} [history] Keep and send replaced values too. Default: `false` for a node,
 *   `true` for other hosts.
 * @property {'depth' | 'breadth'} [ordering] The order in which this host sends updates that need
 *   several messages. Default: `'depth'`.
 * @property {number} [keepMessages] How long a sender keeps its messages for the members that lack
 *   them. Give all members the same time. In milliseconds. Default: 20s.
 * @property {number} [evictAfter] Evict members that have been silent for this long, on a node at
 *   least 5s. 0 means never. In milliseconds. Default: 1h for a node, 0 for other hosts.
 * @property {boolean} [autoCompact] Remove replaced values and old records of deleted keys
 *   automatically. Default: `true`.
 * @property {number} [tombstoneAge] The age at which `autoCompact` removes the records of deleted
 *   own keys. 0 means never. In milliseconds. Default: 1h.
 * @property {number} [generationAhead] Refuse members and shared writes whose clock is further
 *   ahead than this. 0 means never. In milliseconds. Default: 365d.
 * @property {boolean} [compression] Compress large messages on streams, if the peer does so too.
 *   Default: `false`.
 * @property {boolean} [padDatagrams] Answer a datagram with at most three times its size. All hosts
 *   must agree on this. Default: `true`.
 * @property {'smallest' | 'plain' | 'sketch'} [digests] For tests. The form in which the host
 *   describes its state to peers. Default: `'smallest'`.
 * @property {number} [keyBytes] The limit on the size of a key. Default: 1024.
 * @property {number} [valueBytes] The limit on the size of a value. A value that does not fit into
 *   a message is sent in fragments. Default: 1MiB.
 * @property {number} [messageBytes] The limit on the size of a message, and of one update or batch.
 *   Default: 16MiB.
 * @property {number} [participants] The limit on the number of members, including this one.
 *   Default: 65536.
 * @property {number} [keysPerParticipant] The limit on the number of own keys of one member.
 *   Default: 131072.
 * @property {number} [sharedKeys] The limit on the number of shared keys without a TTL. Only local
 *   writes are refused. Default: 65536.
 * @property {number} [ttlKeys] The limit on the number of shared keys whose TTL has not ended,
 *   deleted or not. Only local writes are refused. Default: 65536.
 * @property {number} [participantBytes] The limit on the memory for one member's map. An update
 *   uses about 35 bytes besides its key and value. Default: 256MiB.
 * @property {number} [stateBytes] The limit on the memory for the shared keys and the maps of all
 *   other members. Default: 1GiB.
 * @property {number} [fragmentBytes] The limit on the memory for large updates that have arrived
 *   only in part. Default: 64MiB.
 * @property {number} [departed] The limit on the number of former members that the host remembers,
 *   so that stale messages cannot bring them back. Default: 16384.
 * @property {number} [changeRecords] The limit on the number of changes that a reader can fall
 *   behind before it gets whole maps again. Default: 65536.
 */

/**
 * @typedef {object} HostOnlyOptions
 * @property {number} [writesPerMinute] How often the program would like to write. Any number but 0
 *   turns on flow control, which advises a pace that the datagrams can carry. Default: 0.
 * @property {number | bigint} [generation] For tests. The generation in which the host starts. By
 *   default, it comes from the clock.
 * @property {number | bigint} [nonce] For tests. The number that tells two processes with one id
 *   apart. By default, it is random.
 * @property {number | bigint} [seed] For tests. The seed of every random choice of the host. By
 *   default, it is random.
 */

/**
 * @typedef {object} NodeOnlyOptions
 * @property {import('./encoding.js').Word} [id] The id of the member, unique in the cluster. By
 *   default, the id in its file. Or else a node's hostname and port, and a gossiper's address after
 *   a random prefix.
 * @property {string[]} [seeds] Where to look for the cluster: addresses, DNS names, or `file:PATH`.
 *   A node also looks on its machine. A gossiper takes names and files only on UDP.
 * @property {string} [listen] The address to listen on. By default, the first free port from 7527:
 *   on all interfaces with a secret, and otherwise on loopback.
 * @property {string} [advertise] The address at which the others reach this member, if it cannot
 *   detect that.
 * @property {string} [zone] The zone of this machine, such as `eu-west-1a`. A change enters each
 *   zone once.
 * @property {boolean} [gateway] Prefer this node for passing changes on to other machines and
 *   zones. The agent does so by default. Default: `false`.
 * @property {boolean} [sharedMemory] On Linux, push to the other nodes of this machine through
 *   shared memory. Default: `true`.
 * @property {string} [dataDir] A directory that keeps the shared keys. All processes of a machine
 *   can use the same one.
 * @property {number} [failureTimeout] How long this member can be frozen or unreachable before the
 *   others count it as failed. A node takes 2s to 10m. In milliseconds. Default: 10s.
 */

/**
 * @typedef {object} GossiperOnlyOptions
 * @property {number} [interval] The time between two rounds that a gossiper starts, from 10ms to a
 *   day. By default, 1s, or a tenth of a shorter `failureTimeout`. In milliseconds.
 * @property {number} [budget] The maximum size of a datagram, by default 1200 bytes. Give all
 *   gossipers the same.
 * @property {number} [bytesPerSecond] The most that a gossiper sends on average, and about the most
 *   that the others send to it. By default, there is no limit.
 */

/**
 * @typedef {object} Stats
 * @property {number} membersAlive
 * @property {number} membersSuspect
 * @property {number} membersFailed
 * @property {number} membersStopped
 * @property {number} verdicts
 * @property {number} refutedReports
 * @property {number} loading
 * @property {number} behindSeconds
 * @property {number} behindMembers
 * @property {number} ownKeys
 * @property {number} memberKeys
 * @property {number} sharedKeys
 * @property {number} totals
 * @property {number} shares
 * @property {number} maxTotals
 * @property {number} maxShares
 * @property {number} memoryBytes
 * @property {number} peers
 * @property {number} siblingsWithoutRing
 * @property {number} ringTooLarge
 * @property {number} ringGaps
 * @property {number} dismissedConnections
 * @property {number} failingSeeds
 * @property {number} problems
 * @property {number} rounds
 * @property {number} bytesIn
 * @property {number} bytesOut
 * @property {number} refusedMalformed
 * @property {number} refusedForeign
 * @property {number} refusedTooLarge
 * @property {number} refusedUnsealed
 * @property {number} refusedUnknownSecret
 * @property {number} skipped
 * @property {number} sharedRefusals
 * @property {number} storageErrors
 */

module.exports = {}
