'use strict'
// What a resolver finds that has neither the condition `node` nor `module`. That is a bundler with
// conditions of its own, or else Jest with jsdom, which runs in Node.js and loads no ES module.

/* global jest */
module.exports =
  typeof jest === 'undefined' ? require('../dist/plasmid.js') : jest.requireActual('./index.js')
