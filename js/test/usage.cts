// Checks that the types also work from a CommonJS module.

import plasmid = require('plasmid')

const host: plasmid.Host = new plasmid.Host(1, { state: new plasmid.State({ history: false }) })
const changes: plasmid.Change[] = host.readChanges().changes
console.log(changes.length)
