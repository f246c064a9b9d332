'use strict'

const { checkBytes } = require('./arguments.js')
const { parseJson } = require('./decode.js')
const { encodeOptionalName } = require('./encoding.js')
const { native, toBuffer } = require('./native.js')
const { Reader, sourceOf } = require('./reader.js')

/** @import { Encoding, Name, Value } from './encoding.js' */
/** @import { Handle } from './handle.js' */

/**
 * An item of the change feed. Its `kind` is one of:
 *
 * - `set`: a key has a new value.
 * - `delete`: a key was deleted.
 * - `join`: the participant is new to this host, or has rejoined.
 * - `leave`, `evict`: the participant has left or was evicted. All its keys are removed.
 * - `replace`: discard all keys of the participant. Its current keys follow as `set` changes.
 * - `suspect`: the participant may not be running. A node says so only of a member that is known
 *   from a state file, and that nobody has heard since.
 * - `fail`: the participant does not answer. Its process has probably ended.
 * - `stop`: the participant was stopped on purpose. It can come back.
 * - `recover`: a suspect, failed or stopped participant is known to be alive again.
 * - `conflict`: another process writes, or wrote, under the id of this host.
 * - `reset`: the host cannot resume from the cursor. Discard all state. The host's full state
 *   follows.
 *
 * @template {Encoding} [E='utf8']
 * @typedef {Origin<E> & import('./encoding.js').Invalid &
 *   (KeySet<E> | KeyDeleted<E> | ParticipantChanged)} Change
 */

/**
 * The fields that every change has.
 * @template {Encoding} E
 * @typedef {object} Origin
 * @property {Name<E>} participant The owner of the key. If the key is shared, its last writer.
 * @property {number | bigint} version The versions of shared keys are bigints.
 * @property {bigint} generation
 * @property {boolean} shared Whether the key belongs to the shared map.
 */
/**
 * @template {Encoding} E
 * @typedef {{ kind: 'set', key: Name<E>, value: Value<E> }} KeySet
 */
/**
 * @template {Encoding} E
 * @typedef {{ kind: 'delete', key: Name<E>, value?: undefined }} KeyDeleted
 */
/**
 * @typedef {object} ParticipantChanged
 * @property {'join' | 'leave' | 'evict' | 'replace' | 'suspect' | 'fail' | 'stop' | 'recover' |
 *   'conflict' | 'reset'} kind
 * @property {undefined} [key]
 * @property {undefined} [value]
 */

/**
 * The filters and the start position for reading changes.
 * @typedef {object} ChangesOptions
 * @property {import('./encoding.js').Word} [prefix] Report only keys with this prefix. Changes
 *   without a key, such as `join`, are still reported.
 * @property {import('./encoding.js').Word} [participant] Report only changes of this participant,
 *   and of the shared keys that it was the last to write.
 * @property {Uint8Array} [cursor] The position to resume from. Without a cursor, the feed starts
 *   with the host's full state.
 * @property {AbortSignal} [signal] Ends the loop with an `AbortError`.
 */

/**
 * Validate the cursor and the filters, and convert them for the addon.
 * @param {ChangesOptions} options
 * @returns {ChangesOptions}
 */
function checkSelection({ cursor, prefix, participant }) {
  return {
    cursor: cursor === undefined ? undefined : checkBytes('cursor', cursor),
    prefix: encodeOptionalName(prefix),
    participant: encodeOptionalName(participant),
  }
}

/**
 * Read one page of changes. Returns the changes and the cursor of the next page.
 * @param {Handle} handle
 * @param {ChangesOptions} selection The result of `checkSelection`.
 * @param {number | bigint | undefined} limit
 * @returns {{ changes: any[], cursor: Buffer }}
 */
function readPage(handle, { cursor, prefix, participant }, limit) {
  return decodePage(handle, native.changes(handle.host, cursor, limit, prefix, participant))
}

/**
 * Make changes of the addon's list of their fields.
 * @param {Handle} handle
 * @param {[any[], string | Buffer]} page
 * @returns {{ changes: any[], cursor: Buffer }}
 */
function decodePage(handle, [cells, cursor]) {
  const changes = []
  for (let at = 0; at < cells.length;) {
    const [kind, participant, key, value] = [cells[at++], cells[at++], cells[at++], cells[at++]]
    const [version, generation, shared] = [cells[at++], cells[at++], cells[at++]]
    if (kind === 'set') {
      const change = { kind, participant, key, value, version, generation, shared }
      changes.push(handle.encoding === 'json' ? parseJson(handle, change) : change)
    } else if (kind === 'delete') {
      changes.push({ kind, participant, key, version, generation, shared })
    } else {
      changes.push({ kind, participant, version, generation, shared })
    }
  }
  return { changes, cursor: toBuffer(cursor) }
}

/**
 * An async iterator over the changes of a host, returned by `Host.changes`.
 * @template {Encoding} [E='utf8']
 * @extends {Reader<Change<E>>}
 */
class Changes extends Reader {
  #position

  /**
   * @param {Handle} handle
   * @param {ChangesOptions} options
   */
  constructor(handle, options) {
    const { cursor: start, prefix, participant } = checkSelection(options)
    const watch = native.watch(handle.host, start, prefix, participant)
    let cursor = start
    let isInPage = false
    function* read() {
      const page = decodePage(handle, native.takeChanges(handle.host, watch))
      isInPage = true
      yield* page.changes
      cursor = page.cursor
      isInPage = false
    }
    function position() {
      const latest = isInPage ? null : native.watchCursor(watch)
      if (latest) cursor = toBuffer(latest)
      return cursor
    }
    const source = sourceOf(handle, () => native.watchNews(watch))
    super(source, read, options.signal, () => {
      position()
      native.freeWatch(watch)
    })
    this.#position = position
  }

  /**
   * The current position. Pass it to `changes({ cursor })` to resume. The new iterator may repeat
   * the last changes of this one, but misses none.
   */
  get cursor() {
    return this.#position()
  }
}

exports.Changes = Changes
exports.checkSelection = checkSelection
exports.readPage = readPage
