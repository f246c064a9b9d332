// The ways to show the bytes of a value in a text area.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

/**
 * @typedef {object} Format
 * @property {(bytes: Bytes) => string} show
 * @property {(text: string) => Bytes} parse Throws if the text is invalid.
 */

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/**
 * In order of preference.
 * @type {Record<string, Format>}
 */
export const FORMATS = {
  text: {
    show: (bytes) => decoder.decode(bytes),
    parse: (text) => encoder.encode(text),
  },
  crlf: {
    show: (bytes) => decoder.decode(bytes).replaceAll('\r\n', '\n'),
    parse: (text) => encoder.encode(text.replaceAll('\n', '\r\n')),
  },
  base64: {
    show(bytes) {
      const text = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
      return text.replace(/.{76}(?=.)/g, '$&\n')
    },
    parse(text) {
      try {
        return Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
      } catch {
        throw new Error('The value is not valid Base64.')
      }
    },
  },
}

/**
 * Whether a text area keeps every byte of a value in this format. A text area turns CR into LF, and
 * shows other control characters as nothing.
 * @param {string} name
 * @param {Bytes} bytes
 */
export function holds(name, bytes) {
  if (name === 'base64') return true
  const text = FORMATS[name].show(bytes)
  if (/[^\P{Cc}\n\t]/u.test(text)) return false
  const parsed = FORMATS[name].parse(text)
  return parsed.length === bytes.length && parsed.every((byte, index) => byte === bytes[index])
}

/** @param {Bytes} bytes */
export const bestFormat = (bytes) => ['text', 'crlf'].find((name) => holds(name, bytes)) ?? 'base64'
