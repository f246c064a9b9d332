// The options of a host or a node.

#pragma once

#include "bytes.hpp"
#include "calls.hpp"

namespace plasmid {

/// The order in which updates are sent when not all fit in a message.
enum class Ordering : std::uint32_t {
  /// One participant at a time, starting with the one that has the most pending updates.
  depth = PLASMID_ORDERING_DEPTH,
  /// The oldest pending update of every participant, then the second oldest, and so on.
  breadth = PLASMID_ORDERING_BREADTH
};

/// The form in which a host summarises its state for peers.
enum class Digests : std::uint32_t {
  /// As a digest or as a sketch, whichever is smaller.
  smallest = PLASMID_DIGESTS_SMALLEST,
  /// Always as a digest, which grows with the number of participants.
  plain = PLASMID_DIGESTS_PLAIN,
  /// As a sketch whenever one fits in the message. For tests.
  sketch = PLASMID_DIGESTS_SKETCH
};

/// Generate a random secret for Config::add_secret, as hexadecimal digits. Generate one secret per
/// cluster and give it to all hosts, for example in an environment variable.
[[nodiscard]] inline std::string new_secret() {
  std::string secret(PLASMID_SECRET_CHARS, '\0');
  std::size_t length = 0;
  detail::check(plasmid_new_secret(&secret[0], secret.size(), &length), nullptr);
  return secret;
}

/// The options for a node, or for a host without a node. Setters can be chained:
///
/// `auto config = plasmid::Config().set_cluster("shop").add_seed("10.0.0.7");`
///
/// A config can be reused for several nodes. Once a setter has thrown, creating a node or a host
/// from this config throws the same Error.
class Config {
 public:
  /// Create a config with the default options.
  Config() {
    plasmid_config* config = nullptr;
    const auto status = plasmid_config_new(&config);
    handle_.reset(config);
    check(status);
  }

  /// Set any option by name from text, as in `set_text("evict_after_ms", "10m")`. The section
  /// "Options by name" of plasmid.h lists all options.
  Config& set_text(View name, View text) & {
    return check(
        plasmid_config_set_text(handle(), name.data(), name.size(), text.data(), text.size()));
  }
  [[nodiscard]] Config set_text(View name, View text) && { return std::move(set_text(name, text)); }

  /// Set each option whose environment variable, such as PLASMID_SEEDS, is set and not empty.
  /// Throws PLASMID_INVALID_ARGUMENT, with the name of the variable, if one is invalid.
  Config& read_env() & { return check(plasmid_config_read_env(handle())); }
  [[nodiscard]] Config read_env() && { return std::move(read_env()); }

  /// Make a node keep its events for Node::event from its start. By default, it also prints them to
  /// standard error until the first call of that function.
  Config& keep_events() & { return check(plasmid_config_keep_events(handle())); }
  [[nodiscard]] Config keep_events() && { return std::move(keep_events()); }

  /// Set an option by name to a number, as in `set("key_bytes", 100)`.
  Config& set(View name, std::uint64_t value) & {
    return check(plasmid_config_set(handle(), name.data(), name.size(), value));
  }
  [[nodiscard]] Config set(View name, std::uint64_t value) && {
    return std::move(set(name, value));
  }

  /// Set which updates are sent first when not all fit in a message. Default: Ordering::depth.
  Config& set_ordering(Ordering ordering) & {
    return check(plasmid_config_set_ordering(handle(), static_cast<std::uint32_t>(ordering)));
  }
  [[nodiscard]] Config set_ordering(Ordering ordering) && {
    return std::move(set_ordering(ordering));
  }
  /// Set how the host summarises its state for peers. Every host can read every form.
  /// Default: Digests::smallest.
  Config& set_digests(Digests digests) & {
    return check(plasmid_config_set_digests(handle(), static_cast<std::uint32_t>(digests)));
  }
  [[nodiscard]] Config set_digests(Digests digests) && { return std::move(set_digests(digests)); }

  /// Set the cluster name, which can contain any bytes. Nodes that have the same cluster name and
  /// can reach each other form one cluster. A host refuses messages from other clusters with
  /// PLASMID_FOREIGN.
  Config& set_cluster(View name) & {
    return check(plasmid_config_set_cluster(handle(), name.data(), name.size()));
  }
  [[nodiscard]] Config set_cluster(View name) && { return std::move(set_cluster(name)); }

  /// Add a seed: an address at which the node looks for its cluster. Nodes on the same machine find
  /// each other without seeds. `address` is one of:
  /// - An IP address, such as "10.0.0.7:7527".
  /// - A DNS name, such as "plasmid.default.svc". All of its addresses are used.
  /// - A file with one address or name per line, such as "file:/etc/plasmid/seeds".
  Config& add_seed(View address) & {
    return check(plasmid_config_add_seed(handle(), address.data(), address.size()));
  }
  [[nodiscard]] Config add_seed(View address) && { return std::move(add_seed(address)); }

  /// Set the address on which a node listens, such as "0.0.0.0" or "10.0.0.7:7527". With an empty
  /// address, the node only opens outbound connections.
  ///
  /// By default, a node with secrets listens on all interfaces. A node without secrets, or with
  /// set_accept_unsealed(true), accepts connections only from its own machine.
  Config& set_listen(View address) & {
    return check(plasmid_config_set_listen(handle(), address.data(), address.size()));
  }
  [[nodiscard]] Config set_listen(View address) && { return std::move(set_listen(address)); }

  /// Set the address that other nodes use to connect to this node. Set it only if the node cannot
  /// detect that address, for example behind a router with port forwarding.
  Config& set_advertise(View address) & {
    return check(plasmid_config_set_advertise(handle(), address.data(), address.size()));
  }
  [[nodiscard]] Config set_advertise(View address) && { return std::move(set_advertise(address)); }

  /// Set the file in which the host stores its state. Default: empty, which keeps the state in
  /// memory only. For a std::filesystem::path, pass `path.native()`.
  ///
  /// If the file exists, the host resumes from it. Each change is synced to disk before the writing
  /// function returns.
  Config& set_path(View path) & {
    return check(plasmid_config_set_path(handle(), path.data(), path.size()));
  }
  [[nodiscard]] Config set_path(View path) && { return std::move(set_path(path)); }

  /// Set the directory in which a node keeps the shared keys. Any number of processes on one
  /// machine can use the same directory. The keys then survive the end of all of them.
  Config& set_data_dir(View path) & {
    return check(plasmid_config_set_data_dir(handle(), path.data(), path.size()));
  }
  [[nodiscard]] Config set_data_dir(View path) && { return std::move(set_data_dir(path)); }

  /// Add a secret that all hosts of the cluster share: the result of new_secret(), or 32 random
  /// bytes.
  ///
  /// The host seals (encrypts and authenticates) its messages with the first secret, and accepts
  /// messages sealed with any of its secrets. It refuses all other messages with PLASMID_UNSEALED
  /// or PLASMID_UNKNOWN_SECRET.
  Config& add_secret(View secret) & {
    return check(plasmid_config_add_secret(handle(), secret.data(), secret.size()));
  }
  [[nodiscard]] Config add_secret(View secret) && { return std::move(add_secret(secret)); }

// Each setter has two overloads. The rvalue overload returns by value, so that chaining on a
// temporary leaves no dangling reference.
#define PLASMID_SETTER(name, Type)                                                     \
  Config& name(Type value) & { return check(plasmid_config_##name(handle(), value)); } \
  [[nodiscard]] Config name(Type value) && { return std::move(name(value)); }
#define PLASMID_TIME_SETTER(name)                                         \
  Config& name(std::chrono::milliseconds time) & {                        \
    return check(plasmid_config_##name##_ms(handle(), detail::ms(time))); \
  }                                                                       \
  [[nodiscard]] Config name(std::chrono::milliseconds time) && { return std::move(name(time)); }

  /// Set whether the host stores and sends replaced values until their owner compacts its map.
  /// Disable this unless you read old values: keys that change often then cost much less.
  /// Default: false for a node, true for a host without a node.
  PLASMID_SETTER(set_history, bool)

  /// Set whether changes become visible before they are synced to disk. If true, they are synced at
  /// the next Host::tick, so a crash can lose the latest changes. Default: false.
  PLASMID_SETTER(set_relaxed, bool)

  /// Set whether large messages on streams are compressed. Both ends must enable it.
  /// Default: false.
  PLASMID_SETTER(set_compression, bool)

  /// Set whether the answer to a datagram is limited to three times the datagram's length, which
  /// protects against amplification attacks. All hosts of a cluster must use the same value.
  /// Default: true.
  PLASMID_SETTER(set_pad_datagrams, bool)

  /// Set whether a host with secrets also accepts unsealed messages. Default: false.
  ///
  /// Its answers to them are unsealed too, so a sender without the secret can still read and write
  /// everything. Enable this only while you introduce secrets to a running cluster.
  PLASMID_SETTER(set_accept_unsealed, bool)

  /// Set whether the host compacts its own map automatically, or only in Host::compact.
  /// Default: true.
  PLASMID_SETTER(set_auto_compact, bool)

  /// Set the age at which automatic compaction removes the host's own tombstones. 0 disables
  /// removal by age. Default: one hour.
  PLASMID_TIME_SETTER(set_tombstone_age)

  /// Set how long a participant can be silent before it is evicted, for example `10min` (from
  /// std::chrono_literals). 0 disables automatic eviction. Default: one hour for a node, 0 for a
  /// host without a node.
  ///
  /// Without a node, call Host::tick at least four times per period.
  PLASMID_TIME_SETTER(set_evict_after)

  /// Set how far the generation (a timestamp) of another participant may be ahead of the host's
  /// clock. With 0, the host refuses only generations after the year 4199. Default: one year.
  PLASMID_TIME_SETTER(set_generation_ahead)

  /// Set the seed of the host's random number generator. Default: random for each host. Not allowed
  /// for nodes.
  PLASMID_SETTER(set_seed, std::uint64_t)

  /// Set the nonce, which distinguishes this process from another one with the same id and
  /// generation. Set it only for reproducible runs. Default: random for each host. Not allowed for
  /// nodes.
  PLASMID_SETTER(set_nonce, std::uint64_t)

  /// Set the participant's initial generation, which must be below 2^63. It must increase each time
  /// the participant starts without its earlier state. Default: the current time, plus 16 random
  /// bits. Not allowed for nodes.
  PLASMID_SETTER(set_generation, std::uint64_t)

  // Limits: see plasmid.h for details. If a limit is out of range, the constructors of Host and
  // Node throw PLASMID_LIMIT. Give all hosts of a cluster the same limits.

  /// Set the maximum length of a key, in bytes: 1 to 65,535. Default: 1,024.
  PLASMID_SETTER(set_max_key_bytes, std::uint64_t)

  /// Set the maximum length of a value, in bytes: up to 256 MiB. Default: 1 MiB.
  PLASMID_SETTER(set_max_value_bytes, std::uint64_t)

  /// Set the maximum length of an update, and of a message except on streams, in bytes: 512 to
  /// 256 MiB. Default: 16 MiB.
  PLASMID_SETTER(set_max_message_bytes, std::uint64_t)

  /// Set the maximum number of present participants, including this host: 1 to 2^32 - 1.
  /// Default: 65,536.
  PLASMID_SETTER(set_max_participants, std::uint64_t)

  /// Set the maximum number of keys per participant: 1 to 2^31 - 1. Default: 131,072.
  PLASMID_SETTER(set_max_keys_per_participant, std::uint64_t)

  /// Set the maximum memory for one participant's updates, including replaced values: 1 byte to
  /// 1 GiB. Default: 256 MiB.
  PLASMID_SETTER(set_max_participant_bytes, std::uint64_t)

  /// Set the maximum total memory for the copies of other participants' maps and the shared map, in
  /// bytes. Default: 1 GiB.
  PLASMID_SETTER(set_max_state_bytes, std::uint64_t)

  /// Set the maximum number of departed (left or evicted) participants that the host remembers: up
  /// to 2^32 - 1. Default: 16,384.
  PLASMID_SETTER(set_max_departed, std::uint64_t)

  /// Set the maximum total memory for reassembling updates that arrive in fragments, in bytes.
  /// Default: 64 MiB.
  PLASMID_SETTER(set_max_fragment_bytes, std::uint64_t)

  /// Set the maximum number of keys in the shared map, not counting expiring keys. The limit only
  /// stops this host from adding keys: keys from other hosts are still accepted. Default: 65,536.
  PLASMID_SETTER(set_max_shared_keys, std::uint64_t)

  /// Set the number of recent changes that the host tracks for Host::changes: up to 2^32 - 1.
  /// Default: 65,536.
  PLASMID_SETTER(set_max_change_records, std::uint64_t)
#undef PLASMID_SETTER
#undef PLASMID_TIME_SETTER

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_config* handle() const noexcept { return handle_.get(); }

 private:
  Config& check(plasmid_status status) {
    detail::check(status, handle());
    return *this;
  }

  detail::Owned<plasmid_config, plasmid_config_free> handle_;
};

namespace detail {

/// The handle of a config. That of a moved-from one is null, which would select the defaults.
inline const plasmid_config* handle_of(const Config& config) {
  if (!config.handle()) fail(Error(PLASMID_INVALID_ARGUMENT, "this config was moved from"));
  return config.handle();
}

}  // namespace detail

}  // namespace plasmid
