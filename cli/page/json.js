// Checks and formats JSON.

/** A string, a punctuation mark, or a number or word. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:]+/g

/** Deeper levels stay on one line, because their indentation would grow quadratically. */
const MAX_DEPTH = 16

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * The reason why a value is not JSON, or `undefined` if it is JSON.
 * @param {import('./formats.js').Bytes} bytes
 */
export function jsonError(bytes) {
  try {
    JSON.parse(decoder.decode(bytes))
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

/**
 * Indent valid JSON. Only the white space between its tokens changes. `JSON.stringify` would round
 * numbers, rewrite escapes, and reorder or drop fields.
 * @param {string} text
 */
export function indent(text) {
  let [result, previous, depth] = ['', '', 0]
  for (const [token] of text.matchAll(TOKEN)) {
    const hasOpened = previous === '{' || previous === '['
    const closes = token === '}' || token === ']'
    if (hasOpened) depth += 1
    const startsLine = depth <= MAX_DEPTH && (previous === ',' || hasOpened !== closes)
    if (closes) depth -= 1
    if (startsLine) result += `\n${'  '.repeat(depth)}`
    result += token === ':' ? ': ' : token
    previous = token
  }
  return text.endsWith('\n') ? `${result}\n` : result
}
