// A host stores the maps, and exchanges byte buffers with its peers.

#pragma once

#include "config.hpp"
#include "values.hpp"

namespace plasmid {

// Host creates objects of these classes. Each is defined with its topic, and so is the function of
// Host that creates it.

/// The initiator's end of a connection.
class Stream;
/// The responder's end of a connection.
class Exchange;
/// Changes that are committed atomically.
class Batch;
/// A reader of the change feed.
class Changes;
/// A notifier for changes.
class News;
/// A pending wait for the confirmations of peers.
class Receipt;
/// A range that waits for changes.
class Watch;
/// A live view of the keys with a prefix.
class Live;
/// The shared map.
class Shared;
/// A reader of messages.
class Messages;
/// Named sums to which every member can add.
class Totals;

/// The state of one participant: its own map, which only this host can write, copies of the maps of
/// all other participants, and the shared map. A host is thread-safe.
class Host {
 public:
  /// Create a host with the default options. `id` identifies its participant. It must be 1 to 128
  /// bytes long, and unique in the cluster.
  explicit Host(View id) : Host(id, Config()) {}

  /// Create a host with the options in `config`.
  ///
  /// Throws:
  /// - PLASMID_LIMIT: the id or an option is out of range.
  /// - PLASMID_IN_USE, PLASMID_STORE, PLASMID_FOREIGN, PLASMID_MALFORMED: the file from
  ///   Config::set_path cannot be used. The file is unchanged.
  Host(View id, const Config& config) : Host(plasmid_host_new, id, config) {}

  /// Set a key in the host's own map. Returns the version of this change.
  ///
  /// Throws:
  /// - PLASMID_LIMIT: the key is empty, or a limit would be exceeded.
  /// - PLASMID_CONFLICT: another process is using this host's id.
  /// - PLASMID_LEFT: the host has left the cluster.
  /// - PLASMID_CLOSED, PLASMID_STORE: the host is closed, or its file cannot be written.
  std::uint64_t set(View key, View value) {
    return detail::number(plasmid_host_set, handle(), key.data(), key.size(), value.data(),
                          value.size());
  }

  /// Like set(), but the key expires after `ttl`. Any later change to the key cancels the expiry.
  std::uint64_t set_expiring(View key, View value, std::chrono::milliseconds ttl) {
    return detail::number(plasmid_host_set_expiring, handle(), key.data(), key.size(), value.data(),
                          value.size(), detail::ms(ttl));
  }

  /// Delete a key from the host's own map. Returns the version of the deletion. If the key has no
  /// value, nothing changes, and this returns the map's current version.
  std::uint64_t delete_key(View key) {
    return detail::number(plasmid_host_delete, handle(), key.data(), key.size());
  }

  /// The value of a key in the host's own map.
  [[nodiscard]] std::optional<std::string> get(View key) const {
    return detail::text(plasmid_host_get, handle(), key.data(), key.size());
  }

  /// The value of a participant's key in the host's local copy, which can lag behind the owner.
  [[nodiscard]] std::optional<std::string> get_from(View participant, View key) const {
    return detail::text(plasmid_host_get_from, handle(), participant.data(), participant.size(),
                        key.data(), key.size());
  }

  /// The value of `key` in every participant's map that contains it, indexed by participant id.
  [[nodiscard]] std::map<std::string, std::string> get_from_all(View key) const {
    return values_of(plasmid_host_get_from_all, key);
  }

  /// Like get_from_all(), but without the members that are suspect, failed or stopped.
  [[nodiscard]] std::map<std::string, std::string> get_from_alive(View key) const {
    return values_of(plasmid_host_get_from_alive, key);
  }

  /// Start a round. Returns a message of at most `budget` bytes to send to any peer. Losing the
  /// message is harmless.
  [[nodiscard]] Bytes initiate(std::size_t budget = datagram_bytes) {
    Bytes message;
    check(fill(message, budget, [&](void* out, std::size_t capacity, std::size_t* length) {
      return plasmid_host_initiate(handle(), out, capacity, length);
    }));
    return message;
  }

  /// Process a message from a peer. Returns an answer of at most `budget` bytes to send back. An
  /// empty message is ignored.
  ///
  /// Throws, without changing the host's state:
  /// - PLASMID_MALFORMED: `data` is not a valid message.
  /// - PLASMID_FOREIGN: the message belongs to another cluster.
  /// - PLASMID_UNSEALED, PLASMID_UNKNOWN_SECRET: the sender's secrets do not match.
  /// - PLASMID_LIMIT: the message is too long.
  Answer receive(Data data, std::size_t budget = datagram_bytes) {
    Answer answer = try_receive(data, budget);
    check(answer.status);
    return answer;
  }

  /// Like receive(), but report an error in Answer::status, with an empty message, instead of
  /// throwing. Use this for datagrams, where invalid input from unknown senders is to be expected.
  [[nodiscard]] Answer try_receive(Data data, std::size_t budget = datagram_bytes) {
    Answer answer;
    std::uint32_t again = 0;
    answer.status =
        fill(answer.message, budget, [&](void* out, std::size_t capacity, std::size_t* length) {
          return plasmid_host_receive(handle(), data.data(), data.size(), out, capacity, length,
                                      &again);
        });
    answer.again = again != 0;
    return answer;
  }

  /// Set the host's clock, and run periodic maintenance: expiry, compaction and eviction. Without a
  /// node, call this about once a second. If the host has a file, the call can block on disk I/O.
  void tick(std::chrono::system_clock::time_point now = std::chrono::system_clock::now()) {
    check(plasmid_host_tick(handle(), detail::unix_ms(now)));
  }

  /// The time to wait before the next write, so that rounds in datagrams keep up. It counts from
  /// the last tick(), and is zero without the option "writes_per_minute". No write is refused.
  [[nodiscard]] std::chrono::milliseconds write_delay() const {
    return std::chrono::milliseconds(static_cast<std::int64_t>(number(plasmid_host_write_delay)));
  }

  /// Take ownership of a C handle, such as one from plasmid_host_new or plasmid_host_restore.
  [[nodiscard]] static Host adopt(plasmid_host* handle) noexcept { return Host(handle); }

  /// Create a host from the output of snapshot(). The host has the id and the maps from the
  /// snapshot, and starts a new generation.
  ///
  /// Throws:
  /// - PLASMID_MALFORMED: `data` is not a complete, valid snapshot.
  /// - PLASMID_FOREIGN: the snapshot belongs to another cluster.
  /// - PLASMID_LIMIT: an option is out of range.
  /// - PLASMID_INVALID_ARGUMENT: the config has a path.
  [[nodiscard]] static Host restore(Data data, const Config& config = Config()) {
    return Host(plasmid_host_restore, data, config);
  }

  /// Close the host. If it has a file, sync all state to the file and release it for other hosts.
  /// The destructor also closes the host, but ignores errors.
  ///
  /// A closed host is read-only: functions that change it, or that produce or receive messages,
  /// fail with PLASMID_CLOSED.
  ///
  /// Throws PLASMID_STORE if the file cannot be written. The host is closed even then.
  void close() { check(plasmid_host_close(handle())); }

  /// Serialise the host's entire state for restore().
  [[nodiscard]] Bytes snapshot() const {
    const auto made = detail::create(plasmid_bytes_free, plasmid_host_snapshot, handle());
    plasmid_slice all;
    detail::check(plasmid_bytes_data(made.get(), &all), made.get());
    return Bytes(all.data, all.data + all.len);
  }

  /// The shared map, which every host can write: `host.shared().set("flag", "on")`.
  [[nodiscard]] Shared shared() noexcept;
  /// The shared map, read-only.
  [[nodiscard]] const Shared shared() const noexcept;

  /// Create an empty batch for this host.
  [[nodiscard]] Batch batch();

  /// Remove replaced values and tombstones from the host's own map, up to version `up_to` or, by
  /// default, all of them. Other hosts then compact their copies too. Returns the version up to
  /// which the map is now compacted.
  ///
  /// Throws PLASMID_LIMIT if `up_to` exceeds the map's current version.
  std::uint64_t compact(std::optional<std::uint64_t> up_to = std::nullopt) {
    return detail::number(plasmid_host_compact, handle(), up_to.value_or(PLASMID_ALL));
  }

  /// Replace all secrets of a running host. From then on, the host refuses unsealed messages.
  ///
  /// To rotate a secret, call this three times on every host: with {old, new}, then {new, old},
  /// then {new}. Finish each step on all hosts before you start the next.
  void set_secrets(const std::vector<std::string>& secrets) {
    std::vector<plasmid_slice> slices;
    for (const auto& secret : secrets) slices.push_back({secret.data(), secret.size()});
    check(plasmid_host_set_secrets(handle(), slices.data(), slices.size()));
  }

  /// Like set_secrets(), with the secrets in a file. It has the form of the option `secrets_file`.
  void set_secrets_file(View path) {
    check(plasmid_host_set_secrets_file(handle(), path.data(), path.size()));
  }

  /// Leave the cluster. This empties the host's own map, and refuses writes to it until renew().
  ///
  /// Returns the version of the departure, also on repeated calls. Keep gossiping for a few
  /// seconds, until `acked_by(version) > 0` shows that a peer has received the departure.
  std::uint64_t leave() {
    return detail::number(plasmid_host_leave, handle());
  }

  /// Start a new generation, and return it. This clears PLASMID_CONFLICT and PLASMID_LEFT, so the
  /// host accepts writes again. After a conflict, call this once the other process has stopped.
  std::uint64_t renew() {
    return detail::number(plasmid_host_renew, handle());
  }

  /// Evict a participant that is permanently gone. All hosts drop its map within a minute. An
  /// eviction counts as a change to this host's own map. Returns the version of that change.
  ///
  /// Throws:
  /// - PLASMID_NOT_FOUND: the participant is unknown.
  /// - PLASMID_INVALID_ARGUMENT: `participant` is the host's own id.
  std::uint64_t evict(View participant) {
    return detail::number(plasmid_host_evict, handle(), participant.data(), participant.size());
  }

  /// Set the state of another member, for programs with a failure detector of their own. Live views
  /// and changes follow the state. It is neither gossiped nor stored. This does nothing for a
  /// participant that is not present, and throws PLASMID_INVALID_ARGUMENT for the host of a node.
  void mark(View member, MemberState state) {
    const auto constant = static_cast<std::uint32_t>(state);
    check(plasmid_host_mark(handle(), member.data(), member.size(), constant));
  }

  /// Create the initiator's end of a connection. If `one_round` is true, it runs a single round
  /// automatically. Otherwise, request each round with Stream::gossip.
  [[nodiscard]] Stream create_stream(bool one_round = true, Mode mode = Mode::pull);

  /// Create the responder's end of a connection. `one_round` must match the initiator's.
  [[nodiscard]] Exchange exchange(bool one_round = true);

  /// Like exchange(), for an initiator that may read the whole state but is not trusted. None of
  /// its messages changes the host's data, generation, participants or acknowledgements.
  [[nodiscard]] Exchange read_only_exchange(bool one_round = true);

  /// The participants with the given presence, including the host's own, sorted by id. Pass
  /// std::nullopt for all. A host discovers another participant only after that participant's first
  /// write.
  [[nodiscard]] std::vector<Participant> participants(
      std::optional<Presence> presence = Presence::present) const {
    const auto wanted = presence ? static_cast<std::uint32_t>(*presence) : PLASMID_PARTICIPANT_ANY;
    const auto made = detail::create(plasmid_participants_free, plasmid_host_participants, handle(),
                                     wanted);
    std::vector<Participant> participants;
    plasmid_participant next;
    while (plasmid_participants_next(made.get(), &next) == PLASMID_OK) {
      participants.push_back(
          {detail::string(next.id), static_cast<Presence>(next.presence), std::nullopt});
      if (next.last_heard_ms != UINT64_MAX) {
        participants.back().last_heard = std::chrono::milliseconds(next.last_heard_ms);
      }
    }
    return participants;
  }

  /// A copy of all entries of a participant. Empty if the participant is unknown. To read only the
  /// changed keys, use changes().
  [[nodiscard]] std::vector<Entry> entries(View participant, Order order = Order::by_key) const {
    plasmid_entries* made = nullptr;
    const auto status = plasmid_host_entries(handle(), participant.data(), participant.size(),
                                             static_cast<std::uint32_t>(order), &made);
    return detail::collect(handle(), made, status);
  }

  /// All stored values and deletions of a participant's key, newest first.
  [[nodiscard]] std::vector<Entry> history(View participant, View key) const {
    plasmid_entries* made = nullptr;
    const auto status = plasmid_host_history(handle(), participant.data(), participant.size(),
                                             key.data(), key.size(), &made);
    return detail::collect(handle(), made, status);
  }

  /// Create a reader of this host's change feed, restricted to keys that start with `prefix` and to
  /// one `participant`. An empty argument means no restriction.
  [[nodiscard]] Changes changes(View prefix = View("", 0), View participant = View("", 0)) const;

  /// Create a range that waits for the changes of this host. The arguments are those of changes().
  [[nodiscard]] Watch watch(View prefix = View("", 0), View participant = View("", 0)) const;

#ifdef __cpp_lib_jthread
  /// Like watch(), but the range also ends when a stop is requested, as by a std::jthread.
  [[nodiscard]] Watch watch(const std::stop_token& token, View prefix = View("", 0),
                            View participant = View("", 0)) const;
#endif

  /// Create a view of the own keys with a prefix, of all members that are alive.
  [[nodiscard]] Live live(View prefix) const;

  /// Send a message to the readers of all members, including this one. This never waits for a
  /// peer. The topic, the value and 192 more bytes must fit into the limit `value_bytes`.
  void broadcast(View topic, View value) {
    check(plasmid_host_broadcast(handle(), topic.data(), topic.size(), value.data(), value.size()));
  }

  /// Like broadcast(), but only the readers of one member get the message. All other members carry
  /// it, so it is no secret from them. Throws PLASMID_NOT_FOUND for an unknown member.
  void send(View member, View topic, View value) {
    check(plasmid_host_send(handle(), member.data(), member.size(), topic.data(), topic.size(),
                            value.data(), value.size()));
  }

  /// Create a reader of the messages that are sent from now on, and whose topics have a prefix.
  [[nodiscard]] Messages messages(View prefix) const;

  /// The totals whose keys start with `prefix`.
  [[nodiscard]] Totals totals(View prefix);

  /// Create a notifier, to wait for changes to this host without polling.
  [[nodiscard]] News news() const;

  /// The latest version in the host's copy of a participant's map, or std::nullopt if the
  /// participant is unknown.
  [[nodiscard]] std::optional<std::uint64_t> max_version(View participant) const {
    return number(plasmid_host_max_version, participant);
  }

  /// The version up to which the host's copy of a participant's map is compacted, or std::nullopt
  /// if the participant is unknown.
  [[nodiscard]] std::optional<std::uint64_t> compacted_version(View participant) const {
    return number(plasmid_host_compacted_version, participant);
  }

  /// The generation of a participant, or std::nullopt if the participant is unknown.
  [[nodiscard]] std::optional<std::uint64_t> generation_of(View participant) const {
    return number(plasmid_host_generation_of, participant);
  }

  /// The presence of a participant, or std::nullopt if the participant is unknown.
  [[nodiscard]] std::optional<Presence> presence(View participant) const {
    const auto presence = number<std::uint32_t>(plasmid_host_presence, participant);
    return presence ? std::optional(static_cast<Presence>(*presence)) : std::nullopt;
  }

  /// The state of a member, or std::nullopt if the participant is not present. It comes from the
  /// host's node or gossiper, or from mark().
  [[nodiscard]] std::optional<MemberState> member_state(View participant) const {
    const auto state = number<std::uint32_t>(plasmid_host_member_state, participant);
    return state ? std::optional(static_cast<MemberState>(*state)) : std::nullopt;
  }

  /// The time since a participant was last known to be alive. In a cluster of N hosts, a live
  /// participant can appear silent for up to N/2 rounds. Returns std::nullopt if there is no
  /// evidence that it is alive, or before the first tick().
  [[nodiscard]] std::optional<std::chrono::milliseconds> last_heard(View participant) const {
    return time(plasmid_host_last_heard, participant);
  }

  /// The time since the host's copy of a participant's map was last known to be complete. Returns
  /// std::nullopt if the copy was never known to be complete, or before the first tick().
  [[nodiscard]] std::optional<std::chrono::milliseconds> staleness(View participant) const {
    return time(plasmid_host_staleness, participant);
  }

  /// The version of this host's own map that `peer` has acknowledged, or std::nullopt if none yet.
  [[nodiscard]] std::optional<std::uint64_t> acked_version(View peer) const {
    return number(plasmid_host_acked_version, peer);
  }

  /// Block until this host's state has been replicated to `peers` other hosts. 0 means three, or
  /// all live peers if there are fewer, but at least one. With 0, a node also waits for another
  /// machine while one is alive. A node or another thread must keep gossiping during the call.
  ///
  /// If `version` is not 0, wait for the host's own map up to that version. Otherwise wait for the
  /// host's entire state as of this call, including shared keys. A call that repeats one that has
  /// just timed out continues that wait: see plasmid_host_wait_seen. An event loop uses receipt().
  ///
  /// Throws PLASMID_TIMED_OUT if `timeout` expires or a signal handler runs in this thread. The
  /// error text names a host that has not confirmed the state. Throws PLASMID_LIMIT if peers
  /// refuse a write, and too few others are left.
  void wait_seen(std::chrono::milliseconds timeout, std::uint64_t version = 0,
                 std::uint64_t peers = 0) const {
    check(plasmid_host_wait_seen(handle(), version, peers, detail::ms(timeout)));
  }

  /// Like wait_seen, but signals neither shorten nor extend the wait.
  void wait_seen_uninterrupted(std::chrono::milliseconds timeout, std::uint64_t version = 0,
                               std::uint64_t peers = 0) const {
    const auto receipt = detail::create(plasmid_receipt_free, plasmid_receipt_new, handle(),
                                        version, peers);
    detail::check(plasmid_receipt_wait(receipt.get(), detail::ms(timeout)), receipt.get());
  }

  /// Like wait_seen_uninterrupted, but nodes on `machines` other machines must confirm too. A
  /// `peers` of UINT64_MAX means all live members, so a ready node that is alone returns at once.
  void wait_seen_by(std::chrono::milliseconds timeout, std::uint64_t version, std::uint64_t peers,
                    std::uint64_t machines) const {
    const auto receipt = detail::create(plasmid_receipt_free, plasmid_receipt_new_by, handle(),
                                        version, peers, machines);
    detail::check(plasmid_receipt_wait(receipt.get(), detail::ms(timeout)), receipt.get());
  }

  /// Start to collect confirmations, without blocking. The arguments are those of wait_seen_by().
  [[nodiscard]] Receipt receipt(std::uint64_t version = 0, std::uint64_t peers = 0,
                                std::uint64_t machines = 0) const;

  /// The number of peers that have acknowledged this host's own map up to at least `version`. Peers
  /// that have left or were evicted do not count.
  [[nodiscard]] std::uint64_t acked_by(std::uint64_t version) const {
    return detail::number(plasmid_host_acked_by, handle(), version);
  }

  /// The number of keys in a participant's map, or 0 if the participant is unknown.
  [[nodiscard]] std::size_t key_count(View participant) const {
    return number<std::size_t>(plasmid_host_key_count, participant).value_or(0);
  }

  /// The id of the host's own participant. A node's default id can gain a suffix until
  /// Node::wait_ready returns. See plasmid_host_id.
  [[nodiscard]] std::string id() const { return *detail::text(plasmid_host_id, handle()); }

  /// The generation of the host's own participant.
  [[nodiscard]] std::uint64_t generation() const { return number(plasmid_host_generation); }

  /// Keep the host's warnings for take_warning(), instead of printing them to standard error.
  void keep_warnings() { check(plasmid_host_keep_warnings(handle())); }

  /// Take the next warning that the host has kept. Take all of them about once a second, and after
  /// close(). The host of a node has none, because they go to Node::event.
  [[nodiscard]] std::optional<std::string> take_warning() {
    plasmid_bytes* made = nullptr;
    const auto status = plasmid_host_take_warning(handle(), &made);
    const detail::Owned<plasmid_bytes, plasmid_bytes_free> bytes(made);
    if (status == PLASMID_NOT_FOUND) return std::nullopt;
    check(status);
    plasmid_slice text;
    detail::check(plasmid_bytes_data(made, &text), made);
    return detail::string(text);
  }

  /// The number of received messages that revealed another process using this host's id.
  [[nodiscard]] std::uint64_t conflicts() const { return number(plasmid_host_conflicts); }

  /// The number of messages that the host has refused with `status`, which must be
  /// PLASMID_MALFORMED, PLASMID_FOREIGN, PLASMID_LIMIT, PLASMID_UNSEALED or PLASMID_UNKNOWN_SECRET.
  [[nodiscard]] std::uint64_t refused_messages(plasmid_status status) const {
    return detail::number(plasmid_host_refused_messages, handle(), status);
  }

  /// The number of times that the host could not apply received updates, because earlier updates
  /// were missing or a limit was reached. The host requests skipped updates again.
  [[nodiscard]] std::uint64_t skipped() const { return number(plasmid_host_skipped); }

  /// The number of departed (left or evicted) participants that the host has forgotten to stay
  /// within Config::set_max_departed.
  [[nodiscard]] std::uint64_t forgotten() const { return number(plasmid_host_forgotten); }

  /// The length of the largest message that the host accepts, in bytes.
  [[nodiscard]] std::size_t max_message_bytes() const {
    return static_cast<std::size_t>(number(plasmid_host_max_message_bytes));
  }

  /// The budget that the host's latest answer would have needed to carry its largest update whole,
  /// or 0 if no update exceeded the budget.
  [[nodiscard]] std::size_t room_needed() const {
    return detail::number<std::size_t>(plasmid_host_room_needed, handle());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_host* handle() const noexcept { return handle_.get(); }

 private:
  /// Collect the values of the iterator that `create` makes for `key`.
  template <typename Create>
  std::map<std::string, std::string> values_of(Create create, View key) const {
    const auto made = detail::create(plasmid_values_free, create, handle(), key.data(), key.size());
    std::map<std::string, std::string> values;
    plasmid_value next;
    while (plasmid_values_next(made.get(), &next) == PLASMID_OK) {
      values.emplace(detail::string(next.participant), detail::string(next.value));
    }
    return values;
  }
  explicit Host(plasmid_host* handle) noexcept : handle_(handle) {}

  /// Create a host by calling plasmid_host_new with an id, or plasmid_host_restore with a snapshot.
  template <typename Input>
  Host(plasmid_status (*make)(const void*, std::size_t, const plasmid_config*, plasmid_host**),
       Input bytes, const Config& config) {
    plasmid_host* host = nullptr;
    const auto status = make(bytes.data(), bytes.size(), detail::handle_of(config), &host);
    handle_.reset(host);
    check(status);
  }

  void check(plasmid_status status) const { detail::check(status, handle()); }

  std::uint64_t number(plasmid_status (*read)(const plasmid_host*, std::uint64_t*)) const {
    return detail::number(read, handle());
  }

  template <typename Number = std::uint64_t>
  std::optional<Number> number(plasmid_status (*read)(const plasmid_host*, const void*, std::size_t,
                                                      Number*),
                               View participant) const {
    Number number = 0;
    const auto status = read(handle(), participant.data(), participant.size(), &number);
    if (status == PLASMID_NOT_FOUND) return std::nullopt;
    check(status);
    return number;
  }

  std::optional<std::chrono::milliseconds> time(plasmid_status (*read)(const plasmid_host*,
                                                                       const void*, std::size_t,
                                                                       std::uint64_t*),
                                                View participant) const {
    const auto ms = number(read, participant);
    return ms ? std::optional(std::chrono::milliseconds(*ms)) : std::nullopt;
  }

  /// Call `write(out, capacity, &length)` with a buffer for a message of at most `budget` bytes.
  template <typename Write>
  plasmid_status fill(Bytes& message, std::size_t budget, Write write) const {
    std::size_t capacity = budget;
    if (budget > 65536) {
      // Do not allocate more than the maximum message length.
      std::uint64_t max = 0;
      const auto status = plasmid_host_max_message_bytes(handle(), &max);
      if (status != PLASMID_OK) return status;
      // The parentheses prevent expansion of the `min` macro from <windows.h>.
      capacity = (std::min)(budget, static_cast<std::size_t>(max));
    }
    // A vector would zero the whole buffer, which is slow for large budgets.
    const std::unique_ptr<std::uint8_t[]> out(capacity > 0 ? new std::uint8_t[capacity] : nullptr);
    std::size_t length = 0;
    const auto status = write(out.get(), capacity, &length);
    if (status == PLASMID_OK) message.assign(out.get(), out.get() + length);
    return status;
  }

  detail::Owned<plasmid_host, plasmid_host_free> handle_;
};

}  // namespace plasmid
