'use strict'
// `make test-js-mac` loads this into every process. Node.js knows the resident memory on a Mac, but
// needs /proc for that on Linux. The peak takes its place, because a leak raises that too.

process.memoryUsage.rss = () => process.resourceUsage().maxRSS * 1024
