// The plain values that the functions of Host, Gossiper and Node take and return.

#pragma once

#include "bytes.hpp"
#include "calls.hpp"

namespace plasmid {

/// The recommended budget (size limit) for datagrams, in bytes. Many networks drop larger ones. If
/// all hosts use this budget, it is also a sufficient size for receive buffers.
constexpr std::size_t datagram_bytes = PLASMID_DATAGRAM_BYTES;

/// The result of Host::receive and Host::try_receive.
struct Answer {
  /// The message to send back to the peer. Empty if the round is over.
  Bytes message;
  /// Whether the peer has more updates than fit in its message. If so, start another round with
  /// that peer immediately.
  bool again = false;
  /// PLASMID_OK, or the error of Host::try_receive, such as PLASMID_MALFORMED.
  plasmid_status status = PLASMID_OK;
};

/// The direction of sync on a stream.
enum class Mode : std::uint32_t {
  /// Only the initiator receives updates.
  pull = PLASMID_PULL,
  /// Both hosts receive updates.
  push_pull = PLASMID_PUSH_PULL
};

/// The selection and order of the result of Host::entries.
enum class Order : std::uint32_t {
  /// The current value of each key, sorted by key.
  by_key = PLASMID_BY_KEY,
  /// All stored changes, including replaced values and deletions, oldest first.
  by_version = PLASMID_BY_VERSION
};

/// Whether a participant is in the cluster. Future versions may add values: treat them as not
/// present.
enum class Presence : std::uint32_t {
  /// The participant has neither left nor been evicted.
  present = PLASMID_PARTICIPANT_PRESENT,
  /// The participant has left.
  left = PLASMID_PARTICIPANT_LEFT,
  /// The participant was evicted.
  evicted = PLASMID_PARTICIPANT_EVICTED
};

/// Whether a member is alive. Future versions may add values: treat them as `suspect`.
enum class MemberState : std::uint32_t {
  /// The member is running and reachable, as far as this node knows.
  alive = PLASMID_MEMBER_ALIVE,
  /// The member may not be running. A node says so only of a member that is known from a state
  /// file, and that nobody has heard since. A gossiper or a program can also doubt other members.
  suspect = PLASMID_MEMBER_SUSPECT,
  /// The member does not answer. Its process has probably ended.
  failed = PLASMID_MEMBER_FAILED,
  /// The member was closed, but may restart from its file.
  stopped = PLASMID_MEMBER_STOPPED
};

/// One participant, as returned by Host::participants.
struct Participant {
  /// The id of the participant.
  std::string id;
  /// Whether the participant is present.
  Presence presence;
  /// The time since the participant was last known to be alive, if known. See Host::last_heard.
  std::optional<std::chrono::milliseconds> last_heard;
};

/// One value of a key, or its deletion.
struct Entry {
  /// The key.
  std::string key;
  /// The value, or std::nullopt if the key was deleted.
  std::optional<std::string> value;
  /// The version of this change.
  std::uint64_t version;
};

/// A member of a cluster.
struct Member {
  /// The id of the member. Host takes it as a `participant` argument.
  std::string id;
  /// Whether the member is alive.
  MemberState state;
  /// For a Node, the address at which the member accepts connections, such as "10.0.0.7:7527". For
  /// a Gossiper, the address at which it calls the member. std::nullopt if there is none.
  std::optional<std::string> address;
};

namespace detail {

/// Drain and free a new iterator of `host`, whose creation returned `status`. PLASMID_NOT_FOUND,
/// for an unknown participant, gives an empty result.
inline std::vector<Entry> collect(const plasmid_host* host, plasmid_entries* made,
                                  plasmid_status status) {
  const Owned<plasmid_entries, plasmid_entries_free> iterator(made);
  if (status != PLASMID_NOT_FOUND) check(status, host);
  std::vector<Entry> entries;
  plasmid_entry next;
  while (plasmid_entries_next(made, &next) == PLASMID_OK) {
    entries.push_back({string(next.key), std::nullopt, next.version});
    if (next.value.data != nullptr) entries.back().value = string(next.value);
  }
  return entries;
}

/// The members that `function` lists for a node or a gossiper.
template <typename Function, typename Owner>
std::vector<Member> members(Function function, Owner* owner) {
  const auto made = create(plasmid_members_free, function, owner);
  std::vector<Member> members;
  plasmid_member next;
  while (plasmid_members_next(made.get(), &next) == PLASMID_OK) {
    members.push_back({string(next.id), static_cast<MemberState>(next.state), std::nullopt});
    if (next.address.data != nullptr) members.back().address = string(next.address);
  }
  return members;
}

/// The counters that `function` lists for a node or a gossiper.
template <typename Function, typename Owner>
std::map<std::string, std::uint64_t> counters(Function function, Owner* owner) {
  const auto made = create(plasmid_counters_free, function, owner);
  std::map<std::string, std::uint64_t> counters;
  plasmid_counter next;
  while (plasmid_counters_next(made.get(), &next) == PLASMID_OK) {
    counters.emplace(string(next.name), next.value);
  }
  return counters;
}

}  // namespace detail

}  // namespace plasmid
