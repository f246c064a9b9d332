'use strict'

const { News } = require('./news.js')

/** A host inside the addon. A `Host` shares it with its shared map, its promises and its loops. */
class Handle {
  news = new News()

  /**
   * @param {unknown} host The value that the functions of the addon take.
   * @param {import('./encoding.js').Encoding} encoding
   */
  constructor(host, encoding) {
    this.host = host
    this.encoding = encoding
  }

  /** Return `host` for a call that can change it. The readers look for changes after that call. */
  forChange() {
    this.news.wake()
    return this.host
  }

  /**
   * Wait for a change that another thread makes. The readers look for changes afterwards.
   * @template T
   * @param {Promise<T>} change
   */
  changeLater(change) {
    return change.finally(() => this.news.wake())
  }
}

exports.Handle = Handle
