// Changing several keys of a host's own map at once.

#pragma once

#include "host.hpp"

namespace plasmid {

/// A set of changes that are committed atomically, so readers see either all of them or none:
/// `host.batch().set("x", "1").delete_key("y").commit();`
///
/// A batch can outlive its host. Destroying a batch discards its uncommitted changes.
class Batch {
 public:
  /// Add a write of `key`, replacing any earlier change to that key in the batch.
  Batch& set(View key, View value) & {
    check(plasmid_batch_set(handle(), key.data(), key.size(), value.data(), value.size()));
    return *this;
  }
  [[nodiscard]] Batch set(View key, View value) && { return std::move(set(key, value)); }

  /// Add a deletion of `key`, replacing any earlier change to that key in the batch.
  Batch& delete_key(View key) & {
    check(plasmid_batch_delete(handle(), key.data(), key.size()));
    return *this;
  }
  [[nodiscard]] Batch delete_key(View key) && { return std::move(delete_key(key)); }

  /// Apply all changes atomically, and empty the batch for reuse. Returns the version of the batch,
  /// or the map's current version if the batch changed nothing.
  ///
  /// Throws like Host::set, leaving the batch unchanged.
  std::uint64_t commit() {
    return detail::number(plasmid_batch_commit, handle());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_batch* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  explicit Batch(plasmid_batch* handle) noexcept : handle_(handle) {}

  void check(plasmid_status status) const { detail::check(status, handle()); }

  detail::Owned<plasmid_batch, plasmid_batch_free> handle_;
};

/// Create an empty batch.
inline Batch Host::batch() {
  auto made = detail::create(plasmid_batch_free, plasmid_batch_new, handle());
  return Batch(made.release());
}

}  // namespace plasmid
