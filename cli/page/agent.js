// The requests to the agent. docs/reference/agent.md describes its routes.

import { escapedByte } from './text.js'

/** @import { Bytes } from './formats.js' */

/**
 * A shared key, or with `member` an own key.
 * @typedef {{ key: string, member?: string }} Place
 */

const PREVIEW_CHARACTERS = 200
const RETRY_MS = 1000

/** The agent sends something every second. After this much silence, the connection is dead. */
const SILENCE_MS = 10_000

/** The agent or a proxy has answered with an error. */
class Refusal extends Error {}

/** The agent has refused a write, because the key is not as the writer expects. */
export class Conflict extends Error {}

/**
 * Encode a name for a URL, with the bytes that are not UTF-8.
 * @param {string} name
 */
function encode(name) {
  const parts = Array.from(name, (character) => {
    const byte = escapedByte(character)
    return byte === undefined ? encodeURIComponent(character) : `%${byte.toString(16)}`
  })
  return parts.join('')
}

/** @param {Place} place */
function pathOf({ key, member }) {
  if (member === undefined) return `shared?key=${encode(key)}`
  return `own?member=${encode(member)}&key=${encode(key)}`
}

/**
 * @param {string} path
 * @param {RequestInit} options
 */
async function request(path, options) {
  try {
    // A relative URL would inherit a password from the page's URL, which `fetch` refuses.
    return await fetch(new URL(path, location.origin + location.pathname), options)
  } catch {
    throw new Error('The agent does not answer.')
  }
}

/** @param {Response} response */
async function check(response) {
  if (response.ok) return
  // A proxy may answer with a whole page of HTML.
  const isPlain = response.headers.get('content-type')?.startsWith('text/plain')
  const text = (isPlain && (await response.text()).trim()) || `HTTP error ${response.status}.`
  throw response.status === 412 ? new Conflict(text) : new Refusal(text)
}

/**
 * Read a whole value. With `HEAD`, the bytes stay empty. Returns `undefined` if there is no value.
 * @param {Place} place
 * @param {'GET' | 'HEAD'} method
 */
export async function read(place, method = 'GET') {
  const response = await request(pathOf(place), { method })
  if (response.status === 404) return undefined
  await check(response)
  const ttl = response.headers.get('plasmid-ttl-ms')
  return {
    bytes: new Uint8Array(await response.arrayBuffer()),
    tag: response.headers.get('etag')?.replace(/^W\//, '') ?? '',
    ttlMs: ttl === null ? undefined : Number(ttl),
  }
}

/**
 * @param {string} key
 * @param {Bytes} body
 * @param {string | undefined} ttl A duration, or `keep`.
 * @param {Record<string, string>} headers The conditions.
 */
export async function set(key, body, ttl, headers) {
  const path = pathOf({ key }) + (ttl === undefined ? '' : `&ttl=${encode(ttl)}`)
  await check(await request(path, { method: 'PUT', body, headers }))
}

/**
 * @param {string} key
 * @param {Record<string, string>} headers The conditions.
 */
export async function remove(key, headers) {
  await check(await request(pathOf({ key }), { method: 'DELETE', headers }))
}

/**
 * Pass each event of the agent to `listener`, forever. A lost connection is the event
 * `disconnected`, with the text of a refusal. The next connection continues after the last change.
 *
 * This does not use `EventSource`, which gives up after an error of a proxy, never notices a silent
 * connection, and cannot slow the agent down.
 * @param {(type: string, data: any) => void} listener
 */
export async function follow(listener) {
  let cursor = ''
  for (;;) {
    while (document.hidden) {
      await new Promise((wake) => addEventListener('visibilitychange', wake, { once: true }))
    }
    let refusal = ''
    try {
      for await (const { event = 'changes', data, id = cursor } of events(cursor)) {
        if (data !== undefined) listener(event, JSON.parse(data))
        cursor = id
        // A browser opens only six connections to a server, so a hidden tab gives its own back.
        if (document.hidden) break
      }
    } catch (error) {
      console.warn(error)
      if (error instanceof Refusal) refusal = error.message
    }
    listener('disconnected', refusal)
    if (!document.hidden) await new Promise((wake) => setTimeout(wake, RETRY_MS))
  }
}

/**
 * Yield the fields of each server-sent event of one connection.
 * @param {string} cursor
 * @returns {AsyncGenerator<Partial<Record<string, string>>>}
 */
async function* events(cursor) {
  const connection = new AbortController()
  const watch = () => setTimeout(() => connection.abort(), SILENCE_MS)
  let watchdog = watch()
  try {
    const options = { headers: { 'last-event-id': cursor }, signal: connection.signal }
    const response = await request(`changes?times&preview=${PREVIEW_CHARACTERS}`, options)
    await check(response)
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (let chunk; (chunk = (await reader?.read())?.value) !== undefined;) {
      clearTimeout(watchdog)
      watchdog = watch()
      const blocks = (rest + chunk).split('\n\n')
      rest = blocks.pop() ?? ''
      for (const block of blocks) yield Object.fromEntries(block.split('\n').map(field))
    }
  } finally {
    clearTimeout(watchdog)
    connection.abort()
  }
}

/** @param {string} line */
function field(line) {
  const colon = line.indexOf(':')
  return [line.slice(0, colon), line.slice(colon + 2)]
}
