// Reading what members send with Host::broadcast and Host::send.

#pragma once

#include "host.hpp"

namespace plasmid {

/// A message from a member, or a gap in its messages.
struct Message {
  /// Whether messages of the sender may be missing here, of any topic.
  bool is_gap;
  /// The id of the sender, the topic and the value. A gap has only a sender.
  std::string sender, topic, value;
};

/// A reader of messages, for one thread: `while (auto message = messages.next()) ...`
class Messages {
 public:
  /// Wait for the next message or gap. It ends like Diffs::next.
  [[nodiscard]] std::optional<Message> next(
      std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    plasmid_message it;
    const auto status = plasmid_messages_next(handle_.get(), detail::ms(timeout), &it);
    if (status == PLASMID_TIMED_OUT || (status == PLASMID_CLOSED && !timeout)) return std::nullopt;
    detail::check(status, handle_.get());
    return copy(it);
  }

  /// The next message or gap, or std::nullopt if there is none now, also after the host is closed.
  /// After each signal of a News, an event loop calls this until it returns std::nullopt.
  [[nodiscard]] std::optional<Message> try_next() {
    plasmid_message it;
    const auto status = plasmid_messages_next(handle_.get(), 0, &it);
    if (!detail::has_result(status, handle_.get())) return std::nullopt;
    return copy(it);
  }

 private:
  friend class Host;
  explicit Messages(plasmid_messages* handle) noexcept : handle_(handle) {}

  static Message copy(const plasmid_message& it) {
    using detail::string;
    return Message{it.kind == PLASMID_GAP, string(it.sender), string(it.topic), string(it.value)};
  }

  detail::Owned<plasmid_messages, plasmid_messages_free> handle_;
};

/// Create a reader of messages.
inline Messages Host::messages(View prefix) const {
  auto made = detail::create(plasmid_messages_free, plasmid_host_messages, handle(), prefix.data(),
                             prefix.size());
  return Messages(made.release());
}

}  // namespace plasmid
