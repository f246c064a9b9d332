// Loads the page, or says why it cannot.
//
// This is not a module. A browser requests a module with the header `Origin`, which the agent
// refuses behind a misconfigured proxy.

import('./main.js').catch(async (error) => {
  // A failed import hides the answer. Unlike GET, this method also sends `Origin`.
  const url = location.origin + location.pathname
  const answer = await fetch(url, { method: 'OPTIONS' }).catch(() => undefined)
  const isRefused =
    answer?.status === 403 && answer.headers.get('content-type')?.startsWith('text/plain')
  const reason = isRefused ? await answer.text() : `The page cannot load its scripts. ${error}`
  document.getElementById('failure')?.replaceChildren(reason)
  document.getElementById('connection')?.replaceChildren('Disconnected')
  document.getElementById('connection')?.setAttribute('data-tone', 'bad')
  document.body.classList.add('stale')
})
