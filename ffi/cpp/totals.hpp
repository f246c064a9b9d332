// Sums that outlive their writers, for rate limits and quotas.

#pragma once

#include "host.hpp"

namespace plasmid {

/// Named sums to which every member can add, returned by Host::totals. An amount stays when its
/// process closes, is killed or is replaced.
///
/// This object is a view. It stays valid when its Host or Node moves, until that is destroyed.
class Totals {
 public:
  /// Add `amount` to a total, and return the total that this host knows. This never waits for a
  /// peer. The total ends `ttl` after its first add, and the `ttl` of later adds is unused.
  ///
  /// Throws PLASMID_LIMIT for an overflow, and for a new total that finds no room.
  std::int64_t add(View name, std::int64_t amount, std::chrono::milliseconds ttl) {
    return detail::number<std::int64_t>(plasmid_total_add, host_, prefix_.data(), prefix_.size(),
                                        name.data(), name.size(), amount, detail::ms(ttl));
  }

  /// A total, or 0 if there is none.
  [[nodiscard]] std::int64_t get(View name) const { return read(name, nullptr); }

  /// The time until a total ends, or 0 if there is none.
  [[nodiscard]] std::chrono::milliseconds ttl(View name) const {
    std::uint64_t ttl_ms = 0;
    read(name, &ttl_ms);
    return std::chrono::milliseconds(ttl_ms);
  }

  /// The names of all totals, sorted, and without the prefix.
  [[nodiscard]] std::vector<std::string> names() const {
    const auto made = detail::create(plasmid_items_free, plasmid_total_names, host_, prefix_.data(),
                                     prefix_.size());
    std::vector<std::string> all;
    plasmid_item next;
    while (plasmid_items_next(made.get(), &next) == PLASMID_OK) {
      all.push_back(detail::string(next.key));
    }
    return all;
  }

  /// End a total now, at all hosts. An add that races with this may count or not.
  void clear(View name) {
    const auto status =
        plasmid_total_clear(host_, prefix_.data(), prefix_.size(), name.data(), name.size());
    detail::check(status, host_);
  }

  /// End all totals with this prefix. That takes one write, however many they are.
  void clear_all() {
    detail::check(plasmid_total_clear_all(host_, prefix_.data(), prefix_.size()), host_);
  }

 private:
  friend class Host;
  Totals(plasmid_host* host, View prefix)
      : host_(host), prefix_(static_cast<const char*>(prefix.data()), prefix.size()) {}

  std::int64_t read(View name, std::uint64_t* ttl_ms) const {
    std::int64_t total = 0;
    detail::check(plasmid_total_get(host_, prefix_.data(), prefix_.size(), name.data(), name.size(),
                                    &total, ttl_ms),
                  host_);
    return total;
  }

  plasmid_host* host_;
  std::string prefix_;
};

/// Create a view of the totals with a prefix.
inline Totals Host::totals(View prefix) { return Totals(handle(), prefix); }

}  // namespace plasmid
