// The time of `set` and `get`. This file runs in Node.js and in the browser.

/** The number of calls in a round. Short rounds are less likely to be interrupted. */
const CALLS = 10_000

/**
 * Fill a host. Returns a function that runs one round, and returns the nanoseconds for each call.
 * @param {any} plasmid
 * @param {{ keys: number, bytes: number, encoding: 'utf8' | 'buffer' }} shape
 */
export function prepareCalls(plasmid, { keys, bytes, encoding }) {
  const host = new plasmid.Host('a', { history: false, encoding })
  const names = Array.from({ length: keys }, (_, at) => `key/${at}`)
  const binary = new Uint8Array(bytes).fill(120)
  const value = encoding === 'utf8' ? new TextDecoder().decode(binary) : binary
  for (const name of names) host.set(name, value)
  const calls = bytes > 1000 ? CALLS / 10 : CALLS
  // Visit all keys, in an order that the cache cannot predict.
  let position = 0
  const nextName = () => names[(position = (position + 7919) % keys)]
  return () => {
    const start = performance.now()
    for (let call = 0; call < calls; call += 1) host.set(nextName(), value)
    const middle = performance.now()
    let read = 0
    for (let call = 0; call < calls; call += 1) read += host.get(nextName()).length
    const end = performance.now()
    if (read !== calls * bytes) throw new Error('a value is wrong')
    return { set: ((middle - start) * 1e6) / calls, get: ((end - middle) * 1e6) / calls }
  }
}
