'use strict'
// The errors for the features that the WebAssembly build lacks. Each names an alternative.

const { PlasmidError } = require('../errors.js')

const NO_NODE =
  'Node needs the native addon. Use follow(url) to read the keys that a server publishes, or a ' +
  'Host with createStream() and exchange() over your own connection.'

const NO_UDP = 'gossip() needs the native addon. Use a Gossiper, and carry its datagrams.'

/** The messages for the options that need the native addon, by their names in the library. */
const NO_OPTION = {
  path:
    'DurableState needs the native addon. Store host.snapshot() instead, and pass it to ' +
    'Host.restore().',
  secrets_file: 'The option secretsFile needs the native addon. Pass the option secrets instead.',
  compression:
    'The option compression needs the native addon. Leave it out, and let the connection ' +
    'compress instead, as a WebSocket can. Peers may keep the option.',
}

/**
 * Return the functions of the addon, with errors in place of the missing features.
 * @param {Record<string, any>} addon
 * @param {string} reason The sentences that say why the native addon is not used.
 */
function refuseMissing(addon, reason) {
  /** @param {string} message */
  const refuse = (message) => {
    throw new PlasmidError('ERR_PLASMID_PLATFORM', `${message} ${reason}`)
  }
  /** @type {(open: Function) => (source: unknown, settings: any, isText: boolean) => unknown} */
  const checked = (open) => (source, settings, isText) => {
    for (const [name, message] of Object.entries(NO_OPTION)) {
      // The number 0 turns a flag off.
      if (settings[name] !== undefined && settings[name] !== 0) refuse(message)
    }
    return open(source, settings, isText)
  }
  return {
    ...addon,
    openHost: checked(addon.openHost),
    restoreHost: checked(addon.restoreHost),
    createUdpGossiper: () => refuse(NO_UDP),
    startNode: () => refuse(NO_NODE),
  }
}

exports.refuseMissing = refuseMissing
