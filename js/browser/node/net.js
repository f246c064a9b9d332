'use strict'
// `node:net`. Only a `Node` uses it, and its constructor throws before that.

module.exports = {}
