// The keys that every host can write.

#pragma once

#include "host.hpp"
#include "live.hpp"

namespace plasmid {

/// The shared map. Every host can write every key, and a value remains after its writer leaves.
///
/// The last writer wins, according to the hosts' clocks. There are no locks and no compare-and-set.
///
/// A host without a file starts with an empty shared map, until it has synced with a peer. So do
/// not write default values at startup: they would overwrite the cluster's current values.
///
/// This object is a view. It stays valid when its Host or Node moves, until that is destroyed.
class Shared {
 public:
  /// Set a key, which must be 1 to 128 bytes long. Returns the version of this write.
  ///
  /// Throws:
  /// - PLASMID_LIMIT: the key is empty, or a limit would be exceeded.
  /// - PLASMID_CLOSED, PLASMID_STORE: the host is closed, or its file cannot be written.
  std::uint64_t set(View key, View value) {
    return detail::number(plasmid_shared_set, host_, key.data(), key.size(), value.data(),
                          value.size());
  }

  /// Create a view of the shared keys with a prefix.
  [[nodiscard]] Live live(View prefix) const { return Live(plasmid_shared_live, host_, prefix); }

  /// Set a key that expires after `ttl`. Use this for short-lived keys. Each host hides the value
  /// when its own clock reaches the deadline.
  std::uint64_t set_expiring(View key, View value, std::chrono::milliseconds ttl) {
    return detail::number(plasmid_shared_set_expiring, host_, key.data(), key.size(), value.data(),
                          value.size(), detail::ms(ttl));
  }

  /// Delete a key at all hosts. Returns the version of the deletion, or std::nullopt if the key had
  /// no value here. A node writes the deletion in either case: the value may not have arrived yet.
  std::optional<std::uint64_t> delete_key(View key) {
    std::uint64_t version = 0;
    check(plasmid_shared_delete(host_, key.data(), key.size(), &version));
    return version > 0 ? std::optional(version) : std::nullopt;
  }

  /// The value of a key.
  [[nodiscard]] std::optional<std::string> get(View key) const {
    return detail::text(plasmid_shared_get, host_, key.data(), key.size());
  }

  /// The time until the value of a key expires, or std::nullopt if the key has no value or no TTL.
  [[nodiscard]] std::optional<std::chrono::milliseconds> ttl(View key) const {
    std::uint64_t ms = 0;
    const auto status = plasmid_shared_ttl(host_, key.data(), key.size(), &ms);
    if (status == PLASMID_NOT_FOUND || ms == UINT64_MAX) return std::nullopt;
    check(status);
    return std::chrono::milliseconds(std::min<std::uint64_t>(ms, INT64_MAX));
  }

  /// A copy of all keys and values.
  [[nodiscard]] std::map<std::string, std::string> entries() const {
    plasmid_entries* made = nullptr;
    const auto status = plasmid_shared_entries(host_, &made);
    std::map<std::string, std::string> entries;
    for (auto& entry : detail::collect(host_, made, status)) {
      entries.emplace_hint(entries.end(), std::move(entry.key), std::move(*entry.value));
    }
    return entries;
  }

  /// The number of keys, not counting deleted or expired keys.
  [[nodiscard]] std::size_t key_count() const {
    return detail::number<std::size_t>(plasmid_shared_key_count, host_);
  }

  /// The number of live keys that this host has forgotten, because 65,536 writes from a clock that
  /// is ahead have ended their TTLs.
  [[nodiscard]] std::uint64_t dropped() const {
    return detail::number(plasmid_shared_dropped, host_);
  }

  /// The number of times that a write was refused because the writer's clock was too far ahead.
  /// This counts both writes that this host refused and writes of this host that a peer refused.
  [[nodiscard]] std::uint64_t refusals() const {
    return detail::number(plasmid_shared_refusals, host_);
  }

  /// A description of the latest refused write, or std::nullopt if there is none. It names the
  /// writer whose clock is wrong, and explains how to fix the problem.
  [[nodiscard]] std::optional<std::string> last_refusal() const {
    return detail::text(plasmid_shared_last_refusal, host_);
  }

 private:
  friend class Host;
  explicit Shared(plasmid_host* host) noexcept : host_(host) {}

  void check(plasmid_status status) const { detail::check(status, host_); }

  plasmid_host* host_;
};

/// Create a view of the shared map.
inline Shared Host::shared() noexcept { return Shared(handle()); }
/// The const overload of Host::shared.
inline const Shared Host::shared() const noexcept { return Shared(handle()); }

}  // namespace plasmid
