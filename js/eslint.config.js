'use strict'

// `npm run lint` applies this to the whole repository. Paths are relative to its root.

const js = require('@eslint/js')
const globals = require('globals')

/** The files that only Prettier checks. Do not add to this list. */
const exempt = [
  'examples/{demo/process,member,two_hosts}.mjs',
  'js/lib/{arguments,batch,changes,encoding,errors,events,handle,host,index,maps}.js',
  'js/lib/{native,news,node,options,promises,shared,state,streams,wait}.js',
  'js/test/{changes,examples,exit,host,memory,node,original,package,process}.test.js',
  'js/test/{recordings.test,streams.test,helpers,replay/calls,replay/driver}.js',
]

module.exports = [
  { ignores: ['**/target', '.venv', 'js/dist', 'js/prebuilt', ...exempt] },
  js.configs.recommended,
  { languageOptions: { globals: globals.node } },
  { files: ['**/*.js'], languageOptions: { sourceType: 'commonjs' } },
  {
    files: ['cli/page/*.js', 'docs/playground/*.js'],
    languageOptions: { sourceType: 'module', globals: globals.browser },
  },
]
