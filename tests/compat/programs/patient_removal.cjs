// Released tests remove a temporary directory before its node has closed. That node writes its
// state file again, so the directory may not be empty. This module repeats the removal then.

const fs = require('node:fs')

const { rmSync } = fs

fs.rmSync = (path, options) => {
  for (;;) {
    try {
      return rmSync(path, options)
    } catch (error) {
      if (error.code !== 'ENOTEMPTY') throw error
    }
  }
}
