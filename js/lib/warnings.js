'use strict'

const { native } = require('./native.js')

/**
 * Pass the warnings of a host without a node to `onWarning`, in place of the standard error.
 * @param {import('./handle.js').Handle} handle
 * @param {(text: string) => void} onWarning
 * @returns {() => void} A function that passes the waiting warnings on at once.
 */
function forwardWarnings({ host, news }, onWarning) {
  function flush() {
    for (let text = native.takeWarning(host); text; text = native.takeWarning(host)) onWarning(text)
  }
  // Only a call that can change the host causes a warning, and each such call wakes the watchers.
  function forward() {
    news.watch(host, forward)
    flush()
  }
  native.keepWarnings(host)
  news.watch(host, forward)
  return flush
}

exports.forwardWarnings = forwardWarnings
