'use strict'

const { checkOptions, checkSignal } = require('./arguments.js')
const { parseJson } = require('./decode.js')
const { encodeName } = require('./encoding.js')
const { native } = require('./native.js')
const { Reader, sourceOf } = require('./reader.js')

/** @import { Encoding } from './encoding.js' */

/**
 * A message from the member `sender`. A `gap` means that messages of that member may be missing
 * here, of any topic.
 * @template {Encoding} [E='utf8']
 * @typedef {{ sender: import('./encoding.js').Name<E> } & (
 *   { kind: 'gap', topic?: undefined, value?: undefined } |
 *   { kind: 'message', topic: import('./encoding.js').Name<E>,
 *     value: import('./encoding.js').Value<E> } & import('./encoding.js').Invalid)} Message
 */

/**
 * Start a reader of messages. Its queue is freed when it ends.
 * @param {import('./handle.js').Handle} handle
 * @param {import('./encoding.js').Word} prefix
 * @param {{ signal?: AbortSignal }} options
 * @returns {Reader<any>}
 */
function readMessages(handle, prefix, options) {
  const signal = checkSignal(checkOptions(options, ['signal']).signal)
  const messages = native.messages(handle.host, encodeName(prefix, 'prefix'))
  /** @param {any} message */
  const decode = (message) => {
    if (handle.encoding !== 'json' || message.kind === 'gap') return message
    const { value, raw, error } = parseJson(handle, { key: message.topic, value: message.value })
    return Object.assign(message, { value }, raw && { raw, error })
  }
  const read = () => native.takeMessages(handle.host, messages).map(decode)
  const source = sourceOf(handle, () => native.messagesNews(messages))
  return new Reader(source, read, signal, () => native.freeMessages(messages))
}

exports.readMessages = readMessages
