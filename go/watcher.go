package plasmid

// #include "declarations.h"
import "C"

import "sync"

// A watcher wakes all goroutines that wait for one host. They share one notifier of the library, so
// a further goroutine costs neither a thread nor a descriptor.
type watcher struct {
	host    *C.plasmid_host
	stopped chan struct{} // closed after the host was closed
	// Woken goroutines take turns to call the library. Otherwise each could block on the host's
	// lock inside the library, where it holds a thread.
	woken sync.Mutex

	mu     sync.Mutex
	news   *C.plasmid_news // nil until the first goroutine waits
	cancel func()          // ends all use of news
	signal chan struct{}   // closed at the next news
	isOver bool
}

func newWatcher(host *C.plasmid_host) *watcher {
	return &watcher{host: host, stopped: make(chan struct{})}
}

// next returns a channel that is closed at the next news, or when the host is closed. Call it
// before you check a condition, so that no news is missed. Changes are news only after a reader of
// the feed has caught up.
func (w *watcher) next() (<-chan struct{}, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isOver {
		return w.stopped, nil
	}
	if w.news == nil {
		if err := w.start(); err != nil {
			return nil, err
		}
	}
	if w.signal == nil {
		w.signal = make(chan struct{})
	}
	return w.signal, nil
}

func (w *watcher) start() error {
	var news *C.plasmid_news
	err := check(&news, C.plasmid_news_new(w.host, &news))
	if err == nil {
		w.cancel, err = follow(news, w.wake)
	}
	if err != nil {
		C.plasmid_news_free(news)
		return err
	}
	w.news = news
	return nil
}

func (w *watcher) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.signal != nil {
		close(w.signal)
		w.signal = nil
	}
}

func (w *watcher) isStopped() bool {
	select {
	case <-w.stopped:
		return true
	default:
		return false
	}
}

// stop must be called once, after the host was closed.
func (w *watcher) stop() {
	w.mu.Lock()
	w.isOver = true
	close(w.stopped)
	w.mu.Unlock()
	w.wake()
	if w.news != nil {
		w.cancel()
		C.plasmid_news_free(w.news)
	}
}
