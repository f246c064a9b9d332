// The current keys with a prefix, their differences, and the member that owns a name.

#pragma once

#include "host.hpp"

namespace plasmid {

/// One key of a Live.
struct LiveItem {
  /// The id of the member. It is empty for a shared key.
  std::string member;
  /// The key, with its prefix.
  std::string key;
  /// The value. It is empty if a Diff removes the key.
  std::string value;
  /// The earlier value, if a Diff changes or removes the key.
  std::string old_value;
};

/// The difference between two states of a Live. It is never empty.
struct Diff {
  /// The keys that are new, that have another value, and that are gone.
  std::vector<LiveItem> added, changed, removed;
};

namespace detail {

/// Read and free the items of a call that has returned `status`. Plain entries count as added.
inline Diff diff(plasmid_status status, plasmid_items* const& items) {
  const Owned<plasmid_items, plasmid_items_free> owned(items);
  check(status, items);
  Diff all;
  for (plasmid_item it; plasmid_items_next(items, &it) == PLASMID_OK;) {
    auto& list = !it.old_value.data ? all.added : it.value.data ? all.changed : all.removed;
    list.push_back({string(it.member), string(it.key), string(it.value), string(it.old_value)});
  }
  return all;
}

}  // namespace detail

/// A reader of the differences of a Live, for one thread: `while (auto diff = diffs.next()) ...`
class Diffs {
 public:
  /// Wait for the next difference, which covers everything since the last one. Returns
  /// std::nullopt if `timeout` expires.
  ///
  /// After the last difference of a closed host, a wait without a timeout returns std::nullopt. Any
  /// other wait throws PLASMID_CLOSED.
  [[nodiscard]] std::optional<Diff> next(
      std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    plasmid_items* items = nullptr;
    const auto status = plasmid_diffs_next(handle_.get(), detail::ms(timeout), &items);
    const bool is_over = status == PLASMID_TIMED_OUT || (status == PLASMID_CLOSED && !timeout);
    if (!is_over) return detail::diff(status, items);
    plasmid_items_free(items);
    return std::nullopt;
  }

  /// The next difference, or std::nullopt if there is none now, also after the host is closed. An
  /// event loop calls this after each signal of a News.
  [[nodiscard]] std::optional<Diff> try_next() {
    plasmid_items* items = nullptr;
    const auto status = plasmid_diffs_next(handle_.get(), 0, &items);
    detail::Owned<plasmid_items, plasmid_items_free> owned(items);
    if (!detail::has_result(status, items)) return std::nullopt;
    return detail::diff(status, owned.release());
  }

 private:
  friend class Live;
  explicit Diffs(plasmid_diffs* handle) noexcept : handle_(handle) {}

  detail::Owned<plasmid_diffs, plasmid_diffs_free> handle_;
};

/// The current keys with a prefix, created by Host::live and Shared::live. Each call sees the host
/// at one moment, so a batch appears at once. A view is thread-safe, and can outlive its host.
class Live {
 public:
  /// All keys, sorted by member and then by key.
  [[nodiscard]] std::vector<LiveItem> entries() const {
    plasmid_items* items = nullptr;
    return detail::diff(plasmid_live_entries(handle(), &items), items).added;
  }

  /// The member that owns `key`, which is any name. This is no lock: see plasmid_live_owner.
  [[nodiscard]] std::optional<std::string> owner(View key) const {
    return detail::text(plasmid_live_owner, handle(), key.data(), key.size());
  }

  /// Up to `count` members, with the owner first.
  [[nodiscard]] std::vector<std::string> owners(View key, std::size_t count) const {
    plasmid_items* items = nullptr;
    const auto status = plasmid_live_owners(handle(), key.data(), key.size(), count, &items);
    std::vector<std::string> ids;
    for (const auto& item : detail::diff(status, items).added) ids.push_back(item.member);
    return ids;
  }

  /// Create a reader of the differences. Its first one adds all keys.
  [[nodiscard]] Diffs diffs() const {
    auto made = detail::create(plasmid_diffs_free, plasmid_live_diffs, handle());
    return Diffs(made.release());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_live* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  friend class Shared;
  Live(decltype(&plasmid_host_live) create, const plasmid_host* host, View prefix) {
    auto made = detail::create(plasmid_live_free, create, host, prefix.data(), prefix.size());
    handle_.reset(made.release());
  }

  detail::Owned<plasmid_live, plasmid_live_free> handle_;
};

/// Create a view of the own keys of the members.
inline Live Host::live(View prefix) const { return Live(plasmid_host_live, handle(), prefix); }

}  // namespace plasmid
