// Turns names, values and numbers into text for people.

/** Characters that are invisible, break the line, or reverse the text around them. */
const INVISIBLE = /[\p{Cc}\p{Cs}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu

/** @type {Record<string, string>} */
const ESCAPES = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * The byte that a character of a name stands for, if the name is not UTF-8 at that place. The agent
 * sends such a byte as a lone surrogate.
 * @param {string} character
 */
export function escapedByte(character) {
  return character.isWellFormed() ? undefined : character.charCodeAt(0) - 0xdc00
}

/**
 * Show any text on one line.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(INVISIBLE, (character) => {
    const code = escapedByte(character) ?? character.charCodeAt(0)
    const digits = code.toString(16).padStart(2, '0')
    const isByte = code < 0x80 || !character.isWellFormed()
    return ESCAPES[character] ?? (isByte ? `\\x${digits}` : `\\u{${digits}}`)
  })
}

const NUMBER = new Intl.NumberFormat('en')

/** @param {number} number */
export const digits = (number) => NUMBER.format(number)

/**
 * @param {number} number
 * @param {string} noun
 */
export const count = (number, noun) => `${digits(number)} ${noun}${number === 1 ? '' : 's'}`

/** @param {number} milliseconds */
export function duration(milliseconds) {
  const units = Object.entries({ day: 86_400_000, hour: 3_600_000, minute: 60_000 })
  const [unit, length] = units.find(([, length]) => milliseconds >= 2 * length) ?? ['second', 1000]
  return count(Math.round(milliseconds / length), unit)
}

/**
 * The local date and time, such as `['2026-03-01', '09:05:00']`.
 * @param {number} milliseconds The time since 1970.
 */
export function dateAndTime(milliseconds) {
  const offset = new Date(milliseconds).getTimezoneOffset() * 60_000
  return new Date(milliseconds - offset).toISOString().split(/[T.]/, 2)
}
