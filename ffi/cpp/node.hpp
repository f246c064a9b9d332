// A node is a host with a background thread that does the networking.

#pragma once

#include "host.hpp"

namespace plasmid {

/// Where a member runs, as returned by Node::place.
struct Place {
  /// Twelve hexadecimal digits that all nodes of one machine share. A reboot can change them.
  std::optional<std::string> machine;
  /// The member's option "zone".
  std::optional<std::string> zone;
};

/// A log message of a node, usually about a problem and how to fix it.
struct Event {
  /// The sequence number. A node numbers its events consecutively from 1.
  std::uint64_t number;
  /// The message, as one English sentence.
  std::string text;
};

/// The statistics of a node, as returned by Node::stats.
using Stats = plasmid_stats;

/// A running member of a cluster. Its background thread discovers the other members and stays in
/// sync with them. A node is thread-safe.
class Node {
 public:
  /// Start a node with the default options. Nodes on the same machine with the same cluster name
  /// find each other automatically.
  explicit Node(View cluster) : Node(Config().set_cluster(cluster)) {}

  /// Start a node, without waiting for other nodes. `config` must have a cluster name. `id` must be
  /// unique in the cluster. It defaults to the option `id`, or else the id stored in the node's
  /// file, or else the hostname and port.
  ///
  /// Throws PLASMID_ADDRESS if the node cannot listen on its address or cannot use a seed. Other
  /// errors: as for the constructor of Host.
  explicit Node(const Config& config, View id = View("", 0)) : Node(make(config, id)) {}

  /// Start a node with the options of the environment variables: PLASMID_CLUSTER, PLASMID_SEEDS,
  /// PLASMID_SECRETS and so on. They override `defaults`. Throws like Config::read_env and like the
  /// constructor.
  [[nodiscard]] static Node from_env(const Config& defaults = Config()) {
    plasmid_node* made = nullptr;
    const auto status = plasmid_node_from_env(detail::handle_of(defaults), &made);
    return Node(own(status, made));
  }

  /// The node's host, for reading and writing the cluster's state. The node calls Host::tick
  /// automatically.
  [[nodiscard]] Host& host() noexcept { return host_; }
  /// The node's host, read-only.
  [[nodiscard]] const Host& host() const noexcept { return host_; }

  /// Block until the node has the state of its cluster, and return true. Return false as soon as it
  /// is clear that nobody has any. By default, there is no timeout.
  ///
  /// Throws PLASMID_TIMED_OUT if `timeout` expires. The error text gives the reason.
  bool wait_ready(std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    return detail::number<uint32_t>(plasmid_node_wait_ready, handle(), detail::ms(timeout)) != 0;
  }

  /// Block until the node has found another node and received that node's entire state. By default,
  /// there is no timeout.
  ///
  /// Throws PLASMID_TIMED_OUT if `timeout` expires. The error text gives the reason.
  void wait_joined(std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    check(plasmid_node_wait_joined(handle(), detail::ms(timeout)));
  }

  /// Whether wait_ready() would return at once. This never blocks. A closed node is not ready.
  [[nodiscard]] bool is_ready() const {
    return detail::has_result(plasmid_node_wait_ready(handle(), 0, nullptr), handle());
  }

  /// Whether wait_joined() would return at once. This never blocks. A closed node is not joined.
  [[nodiscard]] bool is_joined() const {
    return detail::has_result(plasmid_node_wait_joined(handle(), 0), handle());
  }

  /// Shut down the node. It first sends its state to three other nodes, or to all if there are
  /// fewer. docs/lifecycle.md says how long that can take.
  /// A node without a file leaves the cluster, and its keys disappear. The destructor also
  /// closes the node, but ignores errors.
  ///
  /// Throws PLASMID_UNCONFIRMED if its shared writes or messages may be lost, and PLASMID_STORE if
  /// the file cannot be written. The node is closed even then.
  void close() { check(plasmid_node_close(handle())); }

  /// Start close(), without blocking.
  void begin_close() { check(plasmid_node_begin_close(handle())); }

  /// Wait for the end of begin_close(). Returns false if the node still runs after `timeout`. An
  /// event loop can call this with a timeout of zero whenever the host's News is signalled.
  ///
  /// Throws the errors of close().
  bool wait_closed(std::chrono::milliseconds timeout) {
    const plasmid_status status = plasmid_node_wait_closed(handle(), detail::ms(timeout));
    if (status != PLASMID_TIMED_OUT) check(status);
    return status == PLASMID_OK;
  }

  /// Leave the cluster, and close the node. Only a node with a file needs this: a node without one
  /// leaves when it is closed.
  ///
  /// A node that is later started with the same file rejoins with an empty map.
  ///
  /// An event loop takes three steps instead: Host::leave, Host::receipt, and then begin_close().
  ///
  /// Throws PLASMID_TIMED_OUT unless three other nodes, or all if there are fewer, confirm the
  /// departure within `timeout`. The node is closed even then.
  void leave(std::chrono::milliseconds timeout) {
    check(plasmid_node_leave(handle(), detail::ms(timeout)));
  }

  /// Add a seed to the running node, without waiting for a connection. See Config::add_seed.
  void join(View address) {
    check(plasmid_node_join(handle(), address.data(), address.size()));
  }

  /// The address at which this node accepts connections, such as "10.0.0.7:7527". Returns
  /// std::nullopt if the node does not listen, or has yet to learn its address from a connection.
  [[nodiscard]] std::optional<std::string> address() const {
    return detail::text(plasmid_node_address, handle());
  }

  /// All members that have not left or been evicted, including this node.
  [[nodiscard]] std::vector<Member> members() const {
    return detail::members(plasmid_node_members, handle());
  }

  /// The machine and the zone of a member. An unknown member has neither.
  [[nodiscard]] Place place(View member) const {
    return {detail::text(plasmid_node_machine_of, handle(), member.data(), member.size()),
            detail::text(plasmid_node_zone_of, handle(), member.data(), member.size())};
  }

  /// Wait for the first event whose number is greater than `after`. Returns std::nullopt if
  /// `timeout` expires or the node is closed. By default, there is no timeout.
  [[nodiscard]] std::optional<Event> event(
      std::uint64_t after, std::optional<std::chrono::milliseconds> timeout = std::nullopt) const {
    Event event{};
    const auto status =
        detail::read(event.text, [&](void* out, std::size_t capacity, std::size_t* length) {
          return plasmid_node_event(handle(), after, detail::ms(timeout), out, capacity, length,
                                    &event.number);
        });
    if (status == PLASMID_NOT_FOUND) return std::nullopt;
    check(status);
    return event;
  }

  /// All numbers for monitoring by name, such as "members_alive" and "bytes_in".
  [[nodiscard]] std::map<std::string, std::uint64_t> counters() const {
    return detail::counters(plasmid_node_counters, handle());
  }

  /// The counters in the text format of Prometheus.
  [[nodiscard]] std::string metrics() const {
    return *detail::text(plasmid_node_metrics, handle());
  }

  /// A message for each current problem. See plasmid_node_problems.
  [[nodiscard]] std::vector<std::string> problems() const {
    return detail::lines(*detail::text(plasmid_node_problems, handle()));
  }

  /// The four counters about the node's traffic.
  [[nodiscard]] Stats stats() const {
    Stats stats{};
    check(plasmid_node_stats(handle(), &stats, sizeof stats));
    return stats;
  }

  /// A diagnostic report about the node, as JSON. See plasmid_node_report.
  [[nodiscard]] std::string report() const { return *detail::text(plasmid_node_report, handle()); }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_node* handle() const noexcept { return node_.get(); }

 private:
  using Handle = detail::Owned<plasmid_node, plasmid_node_free>;

  explicit Node(Handle node) : node_(std::move(node)), host_(make_host(node_.get())) {}

  static Handle own(plasmid_status status, plasmid_node* made) {
    Handle node(made);
    detail::check(status, made);
    return node;
  }

  static Handle make(const Config& config, View id) {
    plasmid_node* made = nullptr;
    const auto status = plasmid_node_new(id.data(), id.size(), detail::handle_of(config), &made);
    return own(status, made);
  }

  static Host make_host(const plasmid_node* node) {
    return Host::adopt(detail::create(plasmid_host_free, plasmid_node_host, node).release());
  }

  void check(plasmid_status status) const { detail::check(status, handle()); }

  Handle node_;
  Host host_;
};

}  // namespace plasmid
