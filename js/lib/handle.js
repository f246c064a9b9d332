'use strict'

const { News } = require('./news.js')

/**
 * A reference to a host in the addon, used by a `Host`, its `shared` map, its `promises` and its
 * change iterators.
 */
class Handle {
  news = new News()

  /**
   * @param {unknown} host The opaque value that identifies the host in calls to the addon.
   * @param {import('./encoding.js').Encoding} encoding
   */
  constructor(host, encoding) {
    this.host = host
    this.encoding = encoding
  }

  /**
   * Return `host` for a synchronous call that may change it, and schedule waiting readers to check
   * for changes after that call.
   */
  forChange() {
    this.news.wake()
    return this.host
  }

  /**
   * Wrap the promise of an asynchronous write, so that waiting readers wake when it settles.
   * @template T
   * @param {Promise<T>} change
   */
  wakeAfter(change) {
    return change.finally(() => this.news.wake())
  }
}

/**
 * The handle of each `Host`, for classes that take a host as an argument.
 * @type {WeakMap<object, Handle>}
 */
const handles = new WeakMap()

exports.Handle = Handle
exports.handles = handles
