'use strict'

const { checkOptions, typed } = require('./arguments.js')

/** The state of a host that lives in memory: the option `state` of a host. */
class LocalState {
  /**
   * @param {object} [options]
   * @param {boolean} [options.history] Whether replaced values are kept and sent too, and not only
   *   the newest value of each key. Default: `true`.
   */
  constructor(options = {}) {
    const { history = true } = checkOptions(options)
    this.history = history
  }
}

/**
 * The state of a host that keeps it in a file, and continues after a restart: the option `state` of
 * a host.
 *
 * A write returns when the disk has stored it, which takes milliseconds. `host.promises` has the
 * same methods as promises, so that the program can do other things meanwhile.
 */
class DurableState {
  /**
   * @param {string} path The file. Only one host can have it open.
   * @param {object} [options]
   * @param {boolean} [options.history] As for `LocalState`.
   * @param {boolean} [options.relaxed] Whether writes do not wait for the disk. A power cut can
   *   then lose the changes since the last `tick`. Default: `false`.
   */
  constructor(path, options = {}) {
    const { history = true, relaxed = false } = checkOptions(options)
    /** @type {string} */
    this.path = typed('path', path, 'string')
    this.history = history
    this.relaxed = relaxed
  }
}

exports.DurableState = DurableState
exports.LocalState = LocalState
