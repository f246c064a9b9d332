// Waiting for the confirmations of peers, without blocking.

#pragma once

#include "host.hpp"

namespace plasmid {

/// A pending Host::wait_seen, created by Host::receipt. It collects confirmations until it is
/// destroyed. Only one thread at a time can use a receipt. It can outlive its host.
class Receipt {
 public:
  /// Wait until enough hosts have confirmed the state, and return true. Returns false if `timeout`
  /// expires, and a later call continues the wait. After each signal of a News, an event loop calls
  /// this with a timeout of zero.
  ///
  /// Throws if no confirmation can come any more:
  /// - PLASMID_LIMIT: peers refuse a write, and too few others are left.
  /// - PLASMID_CLOSED: the host was closed first.
  [[nodiscard]] bool wait(std::chrono::milliseconds timeout) {
    const auto status = plasmid_receipt_wait(handle(), detail::ms(timeout));
    if (status != PLASMID_TIMED_OUT) detail::check(status, handle());
    return status == PLASMID_OK;
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_receipt* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  explicit Receipt(plasmid_receipt* handle) noexcept : handle_(handle) {}

  detail::Owned<plasmid_receipt, plasmid_receipt_free> handle_;
};

/// Create a receipt.
inline Receipt Host::receipt(std::uint64_t version, std::uint64_t peers,
                             std::uint64_t machines) const {
  auto made = detail::create(plasmid_receipt_free, plasmid_receipt_new_by, handle(), version, peers,
                             machines);
  return Receipt(made.release());
}

}  // namespace plasmid
