// Rounds on a byte stream, such as a TCP connection.

#pragma once

#include "host.hpp"

namespace plasmid {

namespace detail {

/// One end of a connection: the common base of Stream and Exchange.
template <typename Handle, void (*release)(Handle*),
          plasmid_status (*receive_)(Handle*, const void*, std::size_t),
          plasmid_status (*transmit_)(Handle*, void*, std::size_t, std::size_t*),
          plasmid_status (*is_finished_)(const Handle*, std::uint32_t*),
          plasmid_status (*rounds_)(const Handle*, std::uint64_t*)>
class End {
 public:
  /// Process bytes that were read from the connection. They can arrive in chunks of any size.
  ///
  /// If this throws, close the connection: from then on, receive() throws the same Error, and
  /// transmit() returns no bytes.
  void receive(Data data) { check(receive_(handle(), data.data(), data.size())); }

  /// Return up to `max` pending bytes to write to the connection. Empty if nothing is pending.
  [[nodiscard]] Bytes transmit(std::size_t max = SIZE_MAX) {
    constexpr std::size_t chunk = 65536;
    Bytes bytes;
    std::size_t length = chunk;
    while (length == chunk && bytes.size() < max) {
      const std::size_t start = bytes.size();
      bytes.resize(start + (max - start < chunk ? max - start : chunk));
      const auto status = transmit_(handle(), bytes.data() + start, bytes.size() - start, &length);
      bytes.resize(start + (status == PLASMID_OK ? length : 0));
      check(status);
    }
    return bytes;
  }

  /// Whether a one-round connection has completed its round and has nothing left to transmit.
  /// Always false if `one_round` was false: use rounds() instead.
  [[nodiscard]] bool finished() const {
    return detail::number<std::uint32_t>(is_finished_, handle()) != 0;
  }

  /// The number of completed rounds.
  [[nodiscard]] std::uint64_t rounds() const {
    return detail::number(rounds_, handle());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] Handle* handle() const noexcept { return handle_.get(); }

 protected:
  explicit End(Handle* handle) noexcept : handle_(handle) {}

  void check(plasmid_status status) const { detail::check(status, handle()); }

 private:
  Owned<Handle, release> handle_;
};

/// The base of Stream.
using StreamEnd =
    End<plasmid_stream, plasmid_stream_free, plasmid_stream_receive, plasmid_stream_transmit,
        plasmid_stream_is_finished, plasmid_stream_rounds>;
/// The base of Exchange.
using ExchangeEnd = End<plasmid_exchange, plasmid_exchange_free, plasmid_exchange_receive,
                        plasmid_exchange_transmit, plasmid_exchange_is_finished,
                        plasmid_exchange_rounds>;

}  // namespace detail

/// The initiator's end of a connection, created by Host::create_stream. It can outlive its host.
class Stream : public detail::StreamEnd {
 public:
  /// Request a round. Only for streams that were created with `one_round` false.
  void gossip() { check(plasmid_stream_gossip(handle())); }

  /// Let this end send and receive pushes, which deliver a write at once. Throws unless the stream
  /// was created with `one_round` false. Pushes start after the next complete round, if the other
  /// end has enabled them too. With Mode::pull, this end only receives them.
  ///
  /// transmit() then also returns the host's new own and shared writes, so call it after each
  /// write. Keep requesting a round now and then, for the changes of other participants.
  void enable_push() { check(plasmid_stream_enable_push(handle())); }

 private:
  friend class Host;
  explicit Stream(plasmid_stream* handle) noexcept : End(handle) {}
};

/// The responder's end of a connection, created by Host::exchange. It can outlive its host.
class Exchange : public detail::ExchangeEnd {
 public:
  /// Let this end send and receive pushes. See Stream::enable_push.
  void enable_push() { check(plasmid_exchange_enable_push(handle())); }

 private:
  friend class Host;
  explicit Exchange(plasmid_exchange* handle) noexcept : End(handle) {}
};

/// Create the initiator's end.
inline Stream Host::create_stream(bool one_round, Mode mode) {
  auto made = detail::create(plasmid_stream_free, plasmid_stream_new, handle(), one_round);
  Stream stream(made.release());
  stream.check(plasmid_stream_set_mode(stream.handle(), static_cast<std::uint32_t>(mode)));
  return stream;
}

/// Create the responder's end.
inline Exchange Host::exchange(bool one_round) {
  auto made = detail::create(plasmid_exchange_free, plasmid_exchange_new, handle(), one_round);
  return Exchange(made.release());
}

/// Create a responder's end that changes nothing.
inline Exchange Host::read_only_exchange(bool one_round) {
  auto made = detail::create(plasmid_exchange_free, plasmid_exchange_new_read_only, handle(),
                             one_round);
  return Exchange(made.release());
}

}  // namespace plasmid
