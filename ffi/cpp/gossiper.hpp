// A whole cluster over the program's own datagrams.

#pragma once

#include "host.hpp"

namespace plasmid {

/// The options of a Gossiper. A time of zero selects the default of plasmid_gossiper_options.
struct GossiperOptions {
  /// Addresses at which members may be found. Give all members the same two or three.
  std::vector<std::string> seeds{};
  /// The maximum size of a datagram. It must be the same for all members.
  std::size_t budget = datagram_bytes;
  /// The time between two rounds that this member starts.
  std::chrono::milliseconds interval{};
  /// The most that this member sends on average, and about the most that the others send to it. The
  /// default of 0 is no limit.
  std::uint64_t bytes_per_second = 0;
  /// For how long this member can be silent before the others show it as failed.
  std::chrono::milliseconds failure_timeout{};
  /// For how long a member can be silent before the host evicts it. A negative time evicts nobody.
  /// If the host's Config has such a time, that time applies instead.
  std::chrono::milliseconds evict_after{};
};

/// What a Gossiper wants the program to send.
struct Datagram {
  /// The address comes from a peer or a seed. Drop the datagram if you cannot send there.
  std::string address;
  /// The bytes to send.
  Bytes data;
};

/// Runs a whole cluster over your own transport of datagrams. It finds the peers of a host, ticks
/// it, keeps it up to date, and notices which members have failed. It has no thread and no socket.
///
/// A gossiper is thread-safe, and can outlive its host.
class Gossiper {
 public:
  /// The clock with which the gossiper ticks its host.
  using Clock = std::chrono::system_clock;

  /// Start to gossip for a host that has no node and no other gossiper. The other members reach it
  /// at `address`, which has 1 to 255 bytes. Throws the errors of plasmid_gossiper_new, and
  /// PLASMID_LIMIT for more than 1,024 seeds.
  Gossiper(Host& host, View address, const GossiperOptions& options = {})
      : handle_(make(host, address, options)), host_(make_host(handle())) {
    for (const auto& seed : options.seeds) add_seed(seed);
  }

  /// Create a gossiper and its host from options such as `seeds`, `failure_timeout_ms` and
  /// `secrets`. The option `advertise` is the address at which the other members reach it. Throws
  /// the errors of plasmid_gossiper_from_config.
  explicit Gossiper(const Config& config) : Gossiper(make(config)) {}

  /// Like that constructor, for a UDP socket that is bound to `local`, such as "10.0.0.7:7946". A
  /// seed can be a DNS name. See plasmid_gossiper_on_udp.
  [[nodiscard]] static Gossiper on_udp(const Config& config, View local) {
    plasmid_gossiper* made = nullptr;
    const auto status =
        plasmid_gossiper_on_udp(detail::handle_of(config), local.data(), local.size(), &made);
    return Gossiper(own(status, made));
  }

  /// The gossiper's host, for reading and writing the cluster's state.
  [[nodiscard]] Host& host() noexcept { return host_; }
  /// The gossiper's host, read-only.
  [[nodiscard]] const Host& host() const noexcept { return host_; }

  /// Add an address at which a member may be found. The next transmit() calls it, even if it is a
  /// seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.
  void add_seed(View address) {
    check(plasmid_gossiper_add_seed(handle(), address.data(), address.size()));
  }

  /// Stop calling an address as a seed. A member at that address stays a member.
  void remove_seed(View address) {
    check(plasmid_gossiper_remove_seed(handle(), address.data(), address.size()));
  }

  /// Handle a datagram from the address `sender`, and call transmit() next. An invalid datagram is
  /// no error. The host counts it, and warns at most once a minute. See Host::keep_warnings.
  void receive(Data datagram, View sender, Clock::time_point now = Clock::now()) {
    check(plasmid_gossiper_receive(handle(), datagram.data(), datagram.size(), sender.data(),
                                   sender.size(), detail::unix_ms(now)));
  }

  /// The datagrams to send now. Call this after receive(), after a write, and at the timeout.
  [[nodiscard]] std::vector<Datagram> transmit(Clock::time_point now = Clock::now()) {
    for (std::vector<Datagram> all;;) {
      char address[PLASMID_MAX_ADDRESS_BYTES];
      std::size_t address_length = 0;
      Bytes data;
      check(detail::read(data, [&](void* out, std::size_t capacity, std::size_t* length) {
        return plasmid_gossiper_transmit(handle(), out, capacity, length, address, sizeof address,
                                         &address_length, detail::unix_ms(now));
      }));
      if (data.empty()) return all;
      all.push_back({std::string(address, address_length), std::move(data)});
    }
  }

  /// Tell the gossiper that a datagram could not be sent. The host warns at most once a minute.
  void on_send_error(View address, View reason) {
    check(plasmid_gossiper_on_send_error(handle(), address.data(), address.size(), reason.data(),
                                         reason.size()));
  }

  /// The time from the last call until transmit() has work, if nothing arrives and nothing is
  /// written. It is at most a second.
  [[nodiscard]] std::chrono::milliseconds timeout() const {
    return std::chrono::milliseconds(detail::number(plasmid_gossiper_timeout, handle()));
  }

  /// Whether the host has the members and the keys of its cluster. See plasmid_gossiper_is_ready.
  [[nodiscard]] bool is_ready() const {
    return detail::number<std::uint32_t>(plasmid_gossiper_is_ready, handle()) != 0;
  }

  /// All members that have not left or been evicted, including this host, sorted by id.
  [[nodiscard]] std::vector<Member> members() const {
    return detail::members(plasmid_gossiper_members, handle());
  }

  /// All numbers for monitoring by name, such as "members_alive" and "bytes_in".
  [[nodiscard]] std::map<std::string, std::uint64_t> counters() const {
    return detail::counters(plasmid_gossiper_counters, handle());
  }

  /// The counters in the text format of Prometheus. Serve them with the content type
  /// "text/plain; version=0.0.4".
  [[nodiscard]] std::string metrics() const { return text(plasmid_gossiper_metrics); }

  /// A message for each current problem. See plasmid_gossiper_problems.
  [[nodiscard]] std::vector<std::string> problems() const {
    return detail::lines(text(plasmid_gossiper_problems));
  }

  /// A diagnostic report as JSON. See plasmid_gossiper_report.
  [[nodiscard]] std::string report() const { return text(plasmid_gossiper_report); }

  /// End the membership, and close the host. Returns true when that is done. Until then, keep the
  /// gossiper running, and call this again after each transmit(). Throws PLASMID_UNCONFIRMED if
  /// shared writes or messages may be lost. See plasmid_gossiper_poll_close.
  [[nodiscard]] bool poll_close() {
    return detail::number<std::uint32_t>(plasmid_gossiper_poll_close, handle()) != 0;
  }

  /// Whether the program can stop after Host::leave, or after Host::close of a host with a file.
  /// See plasmid_gossiper_has_left.
  [[nodiscard]] bool has_left() const {
    return detail::number<std::uint32_t>(plasmid_gossiper_has_left, handle()) != 0;
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_gossiper* handle() const noexcept { return handle_.get(); }

 private:
  using Handle = detail::Owned<plasmid_gossiper, plasmid_gossiper_free>;

  explicit Gossiper(Handle made) : handle_(std::move(made)), host_(make_host(handle())) {}

  static Handle own(plasmid_status status, plasmid_gossiper* made) {
    Handle gossiper(made);
    detail::check(status, made);
    return gossiper;
  }

  static Handle make(const Config& config) {
    plasmid_gossiper* made = nullptr;
    const auto status = plasmid_gossiper_from_config(detail::handle_of(config), &made);
    return own(status, made);
  }

  static Handle make(Host& host, View address, const GossiperOptions& options) {
    std::set<std::string> others(options.seeds.begin(), options.seeds.end());
    others.erase(std::string(static_cast<const char*>(address.data()), address.size()));
    // Beyond this number, add_seed would replace seeds of the same list.
    if (others.size() > 1024) {
      detail::fail(Error(PLASMID_LIMIT, "seeds must have at most 1024 addresses"));
    }
    const plasmid_gossiper_options numbers = {
        options.budget, detail::ms(options.interval), options.bytes_per_second,
        detail::ms(options.failure_timeout),
        options.evict_after.count() < 0 ? UINT64_MAX : detail::ms(options.evict_after)};
    auto made = detail::create(plasmid_gossiper_free, plasmid_gossiper_new, host.handle(),
                               address.data(), address.size(), &numbers);
    return Handle(made.release());
  }

  static Host make_host(const plasmid_gossiper* gossiper) {
    return Host::adopt(
        detail::create(plasmid_host_free, plasmid_gossiper_host, gossiper).release());
  }

  std::string text(plasmid_status (*get)(const plasmid_gossiper*, plasmid_bytes**)) const {
    const auto bytes = detail::create(plasmid_bytes_free, get, handle());
    plasmid_slice slice;
    detail::check(plasmid_bytes_data(bytes.get(), &slice), bytes.get());
    return detail::string(slice);
  }

  void check(plasmid_status status) const { detail::check(status, handle()); }

  Handle handle_;
  Host host_;
};

}  // namespace plasmid
