package plasmid

// #include "declarations.h"
import "C"

import "sync"

// A watcher wakes the goroutines that wait for one host. They share one notifier of the library, so
// a further goroutine costs neither a thread nor a descriptor. A reader waits for its ticket, and
// any other goroutine for the next news.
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

	readers    map[C.uint64_t]chan struct{} // by ticket
	lastTicket C.uint64_t
}

// A post asks a reader of the library to post a ticket once it may have something to read.
type post func(news *C.plasmid_news, ticket C.uint64_t) error

func newWatcher(host *C.plasmid_host) *watcher {
	readers := map[C.uint64_t]chan struct{}{}
	return &watcher{host: host, stopped: make(chan struct{}), readers: readers}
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
	if err := w.start(); err != nil {
		return nil, err
	}
	if w.signal == nil {
		w.signal = make(chan struct{})
	}
	return w.signal, nil
}

// addReader returns a new ticket, and the channel that tells when it was posted.
func (w *watcher) addReader() (C.uint64_t, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lastTicket++
	w.readers[w.lastTicket] = make(chan struct{}, 1)
	return w.lastTicket, w.readers[w.lastTicket]
}

func (w *watcher) removeReader(ticket C.uint64_t) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.readers, ticket)
}

// request asks for a ticket. It does nothing after the watcher has stopped.
func (w *watcher) request(post post, ticket C.uint64_t) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isOver {
		return nil
	}
	if err := w.start(); err != nil {
		return err
	}
	return post(w.news, ticket)
}

// start creates the notifier, unless it exists.
func (w *watcher) start() error {
	if w.news != nil {
		return nil
	}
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
	var ticket C.uint64_t
	for !w.isOver && C.plasmid_news_take_ticket(w.news, &ticket) == C.PLASMID_OK {
		select {
		case w.readers[ticket] <- struct{}{}:
		default: // the reader has ended, or will read anyway
		}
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
