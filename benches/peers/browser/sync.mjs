// A cold sync in one page: an empty replica gets all keys of a full one. The time covers both
// sides, from the first request until the keys can be read.

/** @param {number} at */
const keyAt = (at) => `key/${at}`
/** @param {number} at */
const valueAt = (at) => `value ${at}`.padEnd(16, '.')

/**
 * Each function fills a replica, and returns a function that syncs a new one. That function returns
 * the `get` of the new replica.
 * @type {Record<string, (library: any, keys: number) => () => Promise<(key: string) => unknown>>}
 */
const contestants = {
  plasmid({ Host }, keys) {
    const options = { keysPerParticipant: Math.max(keys, 131_072) }
    const full = new Host('full', options)
    for (let at = 0; at < keys; at += 1) full.set(keyAt(at), valueAt(at))
    return async () => {
      const empty = new Host('empty', options)
      while (empty.maxVersion('full') < keys) {
        const stream = empty.createStream()
        stream.pipe(full.exchange()).pipe(stream)
        await new Promise((resolve, reject) => stream.on('end', resolve).on('error', reject))
      }
      return (key) => empty.get(key, { participant: 'full' })
    }
  },

  yjs(Y, keys) {
    const full = new Y.Doc()
    full.transact(() => {
      for (let at = 0; at < keys; at += 1) full.getMap().set(keyAt(at), valueAt(at))
    })
    return async () => {
      const empty = new Y.Doc()
      Y.applyUpdate(empty, Y.encodeStateAsUpdate(full, Y.encodeStateVector(empty)))
      const map = empty.getMap()
      return (key) => map.get(key)
    }
  },
}

/**
 * Returns a function that runs one sync. It returns the milliseconds for the sync, and for reading
 * each key once afterwards.
 * @param {string} name
 * @param {any} library
 * @param {number} keys
 */
export function prepareSync(name, library, keys) {
  const sync = contestants[name](library, keys)
  const pairs = Array.from({ length: keys }, (_, at) => [keyAt(at), valueAt(at)])
  return async () => {
    const start = performance.now()
    const get = await sync()
    const synced = performance.now()
    if (!pairs.every(([key, value]) => get(key) === value)) throw new Error(`${name} lacks keys`)
    return { sync: synced - start, read: performance.now() - synced }
  }
}
