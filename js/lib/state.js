'use strict'

const { checkOptions, checkType } = require('./arguments.js')

/** Keeps a host's state in memory. Pass it as the option `state`. */
class LocalState {
  /**
   * @param {object} [options]
   * @param {boolean} [options.history] Whether replaced values are kept and sent too, and not only
   *   the newest value of each key. Default: `true`.
   */
  constructor(options = {}) {
    const { history = true } = checkOptions(options, ['history'])
    this.history = history
  }
}

/**
 * Keeps a host's state in a file, so that it survives restarts. Pass it as the option `state`.
 *
 * A write blocks until it is on disk, which takes milliseconds. Use `host.promises` to write
 * without blocking the event loop.
 */
class DurableState {
  /**
   * @param {string} path The file. Only one host can have it open.
   * @param {object} [options]
   * @param {boolean} [options.history] As for `LocalState`.
   * @param {boolean} [options.relaxed] Whether writes return without waiting for the disk. A power
   *   failure can then lose the changes since the last `tick`. Default: `false`.
   */
  constructor(path, options = {}) {
    const { history = true, relaxed = false } = checkOptions(options, ['history', 'relaxed'])
    /** @type {string} */
    this.path = checkType('path', path, 'string')
    this.history = history
    this.relaxed = relaxed
  }
}

exports.DurableState = DurableState
exports.LocalState = LocalState
