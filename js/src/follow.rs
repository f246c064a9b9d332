//! Publishers and followers. `../lib/publish.js` and `../lib/follow.js` connect them to WebSockets.
