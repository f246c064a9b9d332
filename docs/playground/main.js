// Loads the library and starts the playground, or says why it cannot.

import { element } from './dom.js'
import { Playground } from './playground.js'

/** tools/site/build.py copies this file from js/dist. */
const LIBRARY = './plasmid.js'

// On the docs site, the page is in a frame, which must be as tall as the page.
const frame = /** @type {HTMLElement | null} */ (window.frameElement)
if (frame) {
  const fit = () => (frame.style.height = `${document.body.offsetHeight}px`)
  new ResizeObserver(fit).observe(document.body)
}

element('loading').textContent = 'Loading…'
try {
  const { Host } = await import(LIBRARY)
  new Playground(Host)
  element('playground').hidden = false
} catch (error) {
  element('cause').textContent = `${error}`
  element('missing').hidden = false
}
element('loading').hidden = true
