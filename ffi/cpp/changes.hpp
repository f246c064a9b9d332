// Reading a host's changes, and waiting for new ones.

#pragma once

#include "host.hpp"

namespace plasmid {

/// The kind of a change. Future versions may add kinds: ignore unknown ones.
enum class ChangeKind : std::uint32_t {
  /// A key has a new value.
  set = PLASMID_CHANGE_SET,
  /// A key was deleted.
  delete_key = PLASMID_CHANGE_DELETE,
  /// The host has discovered a participant, or a departed participant has returned. The
  /// participant's keys follow as `set` changes.
  join = PLASMID_CHANGE_JOIN,
  /// A participant has left, and its keys are gone.
  leave = PLASMID_CHANGE_LEAVE,
  /// A participant was evicted, and its keys are gone.
  evict = PLASMID_CHANGE_EVICT,
  /// Discard all keys that you have read for this participant. Its current keys follow as `set`
  /// changes.
  replace = PLASMID_CHANGE_REPLACE,
  /// Another process is writing, or has written, under this host's id.
  conflict = PLASMID_CHANGE_CONFLICT,
  /// Discard everything that you have read, including shared keys. The host's entire state follows.
  /// This happens when the reader is so far behind that the host cannot determine which changes it
  /// missed.
  reset = PLASMID_CHANGE_RESET,
  /// The participant may not be running. See MemberState::suspect. After `join` or
  /// `replace`, assume that a participant is alive unless the next change reports otherwise.
  suspect = PLASMID_CHANGE_SUSPECT,
  /// The participant does not answer. Its process has probably ended.
  fail = PLASMID_CHANGE_FAIL,
  /// The participant was shut down deliberately, and may restart later.
  stop = PLASMID_CHANGE_STOP,
  /// A participant that was reported as suspect, failed or stopped is alive.
  recover = PLASMID_CHANGE_RECOVER
};

/// One change, returned by Changes.
struct Change {
  /// The kind of the change.
  ChangeKind kind;
  /// Whether a key of the shared map was set or deleted.
  bool is_shared;
  /// The id of the participant that changed or, for a shared key, of the writer.
  std::string participant;
  /// The key that was set or deleted. Empty for other kinds.
  std::string key;
  /// The value that was set. Empty for other kinds.
  std::string value;
  /// The version of the set or delete. For other kinds, the version of the host's copy of the
  /// participant.
  std::uint64_t version;
  /// The generation of the participant, or 0 for a shared key.
  std::uint64_t generation;
};

namespace detail {

/// An input iterator that consumes the changes of a Changes or a Watch.
template <typename Source>
class ChangeIterator {
 public:
  /// The iterator makes a single pass.
  using iterator_category = std::input_iterator_tag;
  /// The type of its items.
  using value_type = Change;
  /// The type of a number of items.
  using difference_type = std::ptrdiff_t;
  /// The result of `->`.
  using pointer = const Change*;
  /// The result of `*`.
  using reference = const Change&;

  /// Refer to the current change of `source`.
  explicit ChangeIterator(Source* source) noexcept : source_(source) {}
  /// The end.
  ChangeIterator() noexcept = default;

  /// The current change. It stays valid until the next increment.
  const Change& operator*() const { return *source_->current(); }
  /// The current change.
  const Change* operator->() const { return source_->current(); }
  /// Consume the current change.
  ChangeIterator& operator++() {
    source_->advance();
    return *this;
  }
  /// Consume the current change.
  void operator++(int) { source_->advance(); }
  /// Two iterators are equal if both are at the end, or neither is.
  friend bool operator==(const ChangeIterator& a, const ChangeIterator& b) {
    return a.has_more() == b.has_more();
  }
  /// The opposite of `==`.
  friend bool operator!=(const ChangeIterator& a, const ChangeIterator& b) { return !(a == b); }

 private:
  bool has_more() const { return source_ != nullptr && source_->current() != nullptr; }

  Source* source_ = nullptr;
};

}  // namespace detail

/// A reader of a host's change feed, created by Host::changes. Iterate over it with
/// `for (const auto& change : changes)`. The first loop yields the host's entire state, and each
/// later loop resumes where the previous one stopped. So keep the reader, and loop again whenever
/// the host may have changed. To wait for changes, use a Watch instead.
///
/// Only one thread at a time can use a reader. It can outlive its host.
class Changes {
 public:
  /// An input iterator that consumes changes from the reader.
  using Iterator = detail::ChangeIterator<Changes>;

  /// Consume the next unread change, and return an iterator to it.
  [[nodiscard]] Iterator begin() {
    advance();
    return Iterator(this);
  }

  /// The end iterator, which is reached when the reader has caught up.
  [[nodiscard]] Iterator end() noexcept { return Iterator(); }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_changes* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  friend class Watch;
  friend Iterator;
  explicit Changes(plasmid_changes* handle) noexcept : handle_(handle) {}

  const Change* current() const noexcept { return change_ ? &*change_ : nullptr; }

  void advance() {
    plasmid_change next;
    const auto status = plasmid_changes_next(handle(), &next);
    change_.reset();
    if (status == PLASMID_NOT_FOUND) return;
    detail::check(status, handle());
    change_ = Change{static_cast<ChangeKind>(next.kind),
                     next.is_shared != 0,
                     detail::string(next.participant),
                     detail::string(next.key),
                     detail::string(next.value),
                     next.version,
                     next.generation};
  }

  detail::Owned<plasmid_changes, plasmid_changes_free> handle_;
  std::optional<Change> change_;
};

/// A notifier for changes to a host, created by Host::news. Use it together with Changes:
///
/// `while (news.wait_uninterrupted()) for (const auto& change : changes) ...`
///
/// The first wait returns immediately. After that, reading Changes to the end rearms the notifier
/// for the next change. Spurious wakeups are possible. Each waiting thread needs its own notifier.
/// A notifier can outlive its host.
class News {
 public:
  /// Block until the host may have changed, and return true. Returns false if `timeout` expires.
  /// Signals neither shorten nor extend the wait.
  ///
  /// After the host is closed, this returns true once more. Without a timeout, it then returns
  /// false, which ends the loop above. Any other wait throws PLASMID_CLOSED.
  [[nodiscard]] bool wait_uninterrupted(
      std::optional<std::chrono::milliseconds> timeout = std::nullopt) const {
    const auto status = plasmid_news_wait_uninterrupted(handle(), detail::ms(timeout));
    // Only once, so that a loop which ignores the result still ends.
    if (status == PLASMID_CLOSED && !timeout && !std::exchange(has_ended_, true)) return false;
    return is_news(status);
  }

  /// Like wait_uninterrupted, but also return false when a signal handler has run in this thread.
  [[nodiscard]] bool wait(std::optional<std::chrono::milliseconds> timeout = std::nullopt) const {
    return is_news(plasmid_news_wait(handle(), detail::ms(timeout)));
  }

  /// Reset the notifier without blocking, and return whether it was signalled. Unlike the waits,
  /// this does not throw once the host is closed, but returns false.
  bool try_wait() const { return detail::has_result(plasmid_news_wait(handle(), 0), handle()); }

  /// Make the current or next wait return true. Any thread can call this, and so can a signal
  /// handler. See plasmid_news_wake.
  void wake() const noexcept { plasmid_news_wake(handle()); }

  /// A file descriptor for event loops. When it becomes readable, call try_wait() and then read
  /// the changes. Do not close it. Throws PLASMID_NOT_FOUND on Windows, which has none.
  [[nodiscard]] int fd() const {
    return detail::number<std::int32_t>(plasmid_news_fd, handle());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_news* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  explicit News(plasmid_news* handle) noexcept : handle_(handle) {}

  bool is_news(plasmid_status status) const {
    if (status == PLASMID_OK || status == PLASMID_TIMED_OUT) return status == PLASMID_OK;
    // Programs may look for the name of the status in the text.
    const std::string text = detail::error_text(status, handle());
    detail::fail(Error(status, text + " (" + plasmid_status_name(status) + ")"));
  }

  detail::Owned<plasmid_news, plasmid_news_free> handle_;
  mutable bool has_ended_ = false;
};

/// A range of changes that waits for each one, created by Host::watch:
///
/// `for (const auto& change : node.host().watch()) ...`
///
/// It starts with the host's entire state. It ends after the last change of a closed host, or when
/// it is stopped. It works with std::views. Only one thread at a time can iterate over it, and it
/// can outlive its host.
class Watch {
 public:
  /// An input iterator. It waits for a change when it is compared or dereferenced.
  using Iterator = detail::ChangeIterator<Watch>;

  /// Return an iterator to the next unread change.
  [[nodiscard]] Iterator begin() {
    advance();
    return Iterator(this);
  }

  /// The end iterator.
  [[nodiscard]] Iterator end() noexcept { return Iterator(); }

  /// End the range for good. Any thread can call this, and so can a signal handler.
  void stop() noexcept {
    if (state_) state_->stop();
  }

 private:
  friend class Host;
  friend Iterator;

  // The state does not move, because a stop callback points to it.
  struct State {
    void stop() noexcept {
      is_stopped = true;
      news.wake();
    }

    Changes changes;
    News news;
    std::atomic<bool> is_stopped{false};
    bool is_read = false;
    // The last member, so that no callback runs while the others are destroyed.
    std::shared_ptr<void> stop_callback{};
  };

  Watch(Changes changes, News news) : state_(new State{std::move(changes), std::move(news)}) {}

  void advance() {
    if (!state_) detail::check(PLASMID_INVALID_ARGUMENT, nullptr);
    state_->is_read = false;
  }

  const Change* current() {
    if (!state_->is_read) read(state_->changes, state_->news.handle());
    state_->is_read = true;
    return state_->changes.current();
  }

  void read(Changes& changes, const plasmid_news* news) const {
    changes.change_.reset();
    while (!state_->is_stopped) {
      changes.advance();
      if (changes.current() != nullptr) return;
      const auto status = plasmid_news_wait_uninterrupted(news, UINT64_MAX);
      if (status == PLASMID_CLOSED) return;
      detail::check(status, news);
    }
  }

  std::unique_ptr<State> state_;
};

/// Create a reader of the change feed.
inline Changes Host::changes(View prefix, View participant) const {
  plasmid_changes_options options{};
  options.prefix = {static_cast<const char*>(prefix.data()), prefix.size()};
  options.participant = {static_cast<const char*>(participant.data()), participant.size()};
  auto made = detail::create(plasmid_changes_free, plasmid_host_changes, handle(), &options);
  return Changes(made.release());
}

/// Create a notifier.
inline News Host::news() const {
  auto made = detail::create(plasmid_news_free, plasmid_news_new, handle());
  return News(made.release());
}

/// Create a range that waits for changes.
inline Watch Host::watch(View prefix, View participant) const {
  return Watch(changes(prefix, participant), news());
}

#ifdef __cpp_lib_jthread
/// Create a range that waits for changes until a stop is requested.
inline Watch Host::watch(const std::stop_token& token, View prefix, View participant) const {
  Watch made = watch(prefix, participant);
  auto stop = [state = made.state_.get()] { state->stop(); };
  made.state_->stop_callback = std::make_shared<std::stop_callback<decltype(stop)>>(token, stop);
  return made;
}
#endif

}  // namespace plasmid
