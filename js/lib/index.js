/// <reference types="node" preserve="true" />
'use strict'

const { Batch } = require('./batch.js')
const { Changes } = require('./changes.js')
const { PlasmidError } = require('./errors.js')
const { Follower, follow } = require('./follow.js')
const { Gossiper } = require('./gossiper.js')
const { Host } = require('./host.js')
const { Live } = require('./live.js')
const { native } = require('./native.js')
const { Node } = require('./node.js')
const { Publisher } = require('./publish.js')
const { SharedMap } = require('./shared.js')
const { DurableState, LocalState } = require('./state.js')
const { Exchange, GossipStream } = require('./streams.js')
const { Totals } = require('./totals.js')
const { gossip, gossipFromEnv } = require('./udp.js')

/** @typedef {import('./encoding.js').Encoding} Encoding */
/** @typedef {import('./encoding.js').Word} Word */
/** @typedef {import('./errors.js').ErrorCode} ErrorCode */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./changes.js').Change<E>} Change
 */
/** @typedef {import('./changes.js').ChangesOptions} ChangesOptions */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./encoding.js').Update<E>} Update
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./node.js').Member<E>} Member
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./options.js').NodeOptions<E>} NodeOptions
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./live.js').Diff<E>} Diff
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./live.js').LiveEntry<E>} LiveEntry
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./messages.js').Message<E>} Message
 */
/** @typedef {import('./generated.js').Stats} Stats */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./options.js').HostOptions<E>} HostOptions
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./follow.js').FollowOptions<E>} FollowOptions
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./follow-changes.js').FollowerChange<E>} FollowerChange
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./gossiper.js').GossiperMember<E>} GossiperMember
 */
/** @typedef {import('./gossiper.js').GossiperOptions} GossiperOptions */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./options.js').GossiperHostOptions<E>} GossiperHostOptions
 */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./udp.js').UdpGossiper<E>} UdpGossiper
 */
/** @typedef {import('./publish.js').PublishOptions} PublishOptions */

/**
 * Generate a random cluster secret: 64 hexadecimal digits. Give the same secret to all hosts, for
 * example in an environment variable.
 * @returns {string}
 */
function newSecret() {
  return native.newSecret()
}

exports.Batch = Batch
exports.Changes = Changes
exports.DurableState = DurableState
exports.Exchange = Exchange
exports.Follower = Follower
exports.GossipStream = GossipStream
exports.Gossiper = Gossiper
exports.Host = Host
exports.Live = Live
exports.LocalState = LocalState
exports.Node = Node
exports.PlasmidError = PlasmidError
exports.Publisher = Publisher
exports.SharedMap = SharedMap
exports.Totals = Totals
exports.follow = follow
exports.gossip = gossip
exports.gossipFromEnv = gossipFromEnv
exports.newSecret = newSecret
// An alias for compatibility with plasmid 0.0.0.
exports.State = LocalState
