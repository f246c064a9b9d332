// plasmid for C++17: header-only RAII wrappers around plasmid.h. This is a complete program:
//
//   #include <iostream>
//   #include <plasmid.hpp>
//
//   int main() {
//     plasmid::Host a("a"), b("b");
//     a.set("color", "red");
//     b.set("shape", "round");
//
//     // One round: a starts, and the hosts answer each other until there is no answer. In a real
//     // program, these bytes cross a network.
//     auto to_b = a.initiate();
//     while (!to_b.empty()) {
//       const auto to_a = b.receive(to_b).message;
//       to_b = a.receive(to_a).message;
//     }
//
//     std::cout << "a knows that b's shape is " << a.get_from("b", "shape").value() << '\n'
//               << "b knows that a's color is " << b.get_from("a", "color").value() << '\n';
//   }
//
// Start at the section "Hosts". A Gossiper picks the peers of a host for you, and a Node also does
// the networking.
//
// Types
// - Classes that own a handle can be moved, but not copied. Do not move or destroy an object while
//   another thread is using it.
// - Ids, keys and values are passed as View, which accepts any string or container of bytes. They
//   are returned as std::string, which may contain arbitrary bytes.
// - Messages and snapshots are passed as Data, and returned as Bytes. Data rejects C strings and
//   arrays, because the size of a buffer is not the length of the message in it.
//
// Errors
// - Lookups return std::nullopt or an empty container if nothing is found. All other errors are
//   thrown as plasmid::Error. Below, "throws PLASMID_LIMIT" means an Error with that status.
// - A failed call changes nothing, except that after PLASMID_STORE the change may be in the file.
// - With -fno-exceptions, an error is printed and the program aborts. To handle errors in such a
//   program, use Host::try_receive, or call the C function with handle(). For example, if a host's
//   file may be in use, create the host with plasmid_host_new and pass it to Host::adopt.
//
// Event loops
// - Poll News::fd. When it is readable, call News::try_wait, and then whichever of these you need:
//   a loop over Changes, Messages::try_next, Diffs::try_next, Node::is_ready, Node::is_joined,
//   Receipt::wait(0ms), Node::event(after, 0ms) and Node::wait_closed(0ms).
// - None of them blocks. Each returns false or std::nullopt if it has nothing yet. Of these, only
//   an unconfirmed Receipt throws PLASMID_CLOSED. examples/cpp/event_loop.cpp is such a loop.
//
// docs/c.md is the manual. plasmid.h defines the terms, and documents each function in full. Its
// `_delete` functions are named delete_key here, because `delete` is a keyword.

#if __cplusplus < 201703L && !(defined(_MSVC_LANG) && _MSVC_LANG >= 201703L)
#error "plasmid.hpp needs C++17: compile with -std=c++17, or set CMAKE_CXX_STANDARD to 17"
#elif !defined(PLASMID_HPP)
#define PLASMID_HPP

// Generated from ffi/plasmid.hpp.in and the files in ffi/cpp. To update it:
// `UPDATE=1 cargo test -p plasmid-ffi`

// The headers that all topics use.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#if __has_include(<version>)
#include <version>
#endif
#ifdef __cpp_lib_jthread
#include <stop_token>
#endif

#include "plasmid.h"

// Apple's AssertMacros.h and curses define these macros. The end of this file restores them.
#pragma push_macro("check")
#pragma push_macro("timeout")
#undef check
#undef timeout

namespace plasmid {
#ifndef __cpp_exceptions
// A program can mix translation units built with and without exceptions. The inline functions
// differ between the two, so they need distinct symbols to satisfy the one-definition rule.
inline namespace without_exceptions {
#endif

// ---- Bytes --------------------------------------------------------------------------------------
//
// The types in which keys, values and messages are passed.

/// An owned message, snapshot, or chunk of a byte stream.
using Bytes = std::vector<std::uint8_t>;

namespace detail {

/// Whether C is a container of contiguous bytes.
template <typename C, typename = void>
constexpr bool is_bytes = false;

/// Specialisation for types whose std::data() points to trivially copyable elements.
template <typename C>
constexpr bool
    is_bytes<C, std::enable_if_t<std::is_trivially_copyable_v<
                    std::remove_pointer_t<decltype(std::data(std::declval<const C&>()))>>>> =
        sizeof(*std::data(std::declval<const C&>())) == 1 && !std::is_array_v<C>;

/// Whether C has a size that is fixed at compile time, like std::array.
template <typename C, typename = void>
constexpr bool is_fixed = false;

/// Specialisation for types that define std::tuple_size.
template <typename C>
constexpr bool is_fixed<C, std::void_t<decltype(std::tuple_size<C>::value)>> = true;

}  // namespace detail

/// A non-owning view of a message or snapshot, for use as a parameter: `{buffer, length}`, or a
/// container such as Bytes or std::string. Arrays and C strings are rejected, because their size is
/// not necessarily the length of the message.
class Data {
 public:
  /// Refer to `size` bytes at `data`. `data` may be null if `size` is 0.
  constexpr Data(const void* data, std::size_t size) noexcept : data_(data), size_(size) {}

  /// Refer to a dynamically sized container of contiguous bytes.
  template <typename C, typename = std::enable_if_t<detail::is_bytes<C> && !detail::is_fixed<C>>>
  Data(const C& bytes) noexcept : data_(std::data(bytes)), size_(std::size(bytes)) {}

  /// A pointer to the bytes. It may be null if size() is 0.
  constexpr const void* data() const noexcept { return data_; }

  /// The number of bytes.
  constexpr std::size_t size() const noexcept { return size_; }

 private:
  const void* data_;
  std::size_t size_;
};

/// A non-owning view of an id, key or value: a string, or any container of bytes. Use it only as a
/// parameter, because a View of a temporary dangles after the call.
class View {
 public:
  /// Refer to `size` bytes at `data`. `data` may be null if `size` is 0.
  constexpr View(const void* data, std::size_t size) noexcept : data_(data), size_(size) {}

  /// Refer to a NUL-terminated string. A null pointer is treated as the empty string.
  View(const char* text) noexcept : data_(text), size_(text == nullptr ? 0 : std::strlen(text)) {}

  /// Deleted so that a literal 0, NULL or nullptr does not convert to a string.
  View(std::nullptr_t) = delete;

  /// Refer to a container of contiguous bytes.
  template <typename C, typename = std::enable_if_t<detail::is_bytes<C>>>
  View(const C& bytes) noexcept : data_(std::data(bytes)), size_(std::size(bytes)) {}

  /// A pointer to the bytes. It may be null if size() is 0.
  constexpr const void* data() const noexcept { return data_; }

  /// The number of bytes.
  constexpr std::size_t size() const noexcept { return size_; }

 private:
  const void* data_;
  std::size_t size_;
};

// ---- Errors and calls ---------------------------------------------------------------------------
//
// Calling plasmid.h: its errors become exceptions, and its handles, buffers and times C++ types.

/// The exception for all plasmid errors. what() is the error text.
class Error : public std::runtime_error {
 public:
  /// Create an error from a status code and an error text.
  Error(plasmid_status status, const std::string& text)
      : std::runtime_error(text), status_(status) {}

  /// The status code from plasmid.h, such as PLASMID_LIMIT.
  plasmid_status status() const noexcept { return status_; }

 private:
  plasmid_status status_;
};

namespace detail {

/// A std::unique_ptr deleter that calls the handle's `_free` function.
template <typename Handle, void (*release)(Handle*)>
struct Deleter {
  /// Free the handle.
  void operator()(Handle* handle) const noexcept { release(handle); }
};

/// An owning pointer to a C handle.
template <typename Handle, void (*release)(Handle*)>
using Owned = std::unique_ptr<Handle, Deleter<Handle, release>>;

/// Set `bytes` to the output of `fill(out, capacity, &length)`, without allocating more than that.
template <typename Buffer, typename Fill>
plasmid_status read(Buffer& bytes, Fill fill) {
  typename Buffer::value_type start[256];
  std::size_t length = 0;
  plasmid_status status = fill(start, sizeof start, &length);
  if (status == PLASMID_OK) bytes = Buffer(start, start + length);
  // Another thread can change the length between two calls.
  while (status == PLASMID_BUFFER_TOO_SHORT) {
    bytes = Buffer(length, 0);
    status = fill(bytes.data(), bytes.size(), &length);
    if (status == PLASMID_OK) bytes.resize(length);
  }
  return status;
}

/// Throw an error. Without exceptions, print it and abort.
[[noreturn]] inline void fail(const Error& error) {
#ifdef __cpp_exceptions
  throw error;
#else
  std::fprintf(stderr, "plasmid: %s: %s\n", plasmid_status_name(error.status()), error.what());
  std::abort();
#endif
}

/// Copy a slice into a string.
inline std::string string(const plasmid_slice& slice) {
  return slice.len == 0 ? std::string() : std::string(slice.data, slice.len);
}

/// The text of an error that a call on `handle` has returned.
inline std::string error_text(plasmid_status status, const void* handle) {
  // A failed allocation also leaves the handle null, but its status is PLASMID_INTERNAL.
  if (handle == nullptr && status == PLASMID_INVALID_ARGUMENT) return "this object was moved from";
  plasmid_bytes* bytes = nullptr;
  plasmid_error_text(handle, status, &bytes);
  const Owned<plasmid_bytes, plasmid_bytes_free> owned(bytes);
  plasmid_slice text{};
  plasmid_bytes_data(bytes, &text);
  return text.len > 0 ? string(text) : plasmid_status_name(status);
}

/// Throw an Error unless `status`, the result of a call on `handle`, is PLASMID_OK.
inline void check(plasmid_status status, const void* handle) {
  if (status != PLASMID_OK) fail(Error(status, error_text(status, handle)));
}

/// Whether a call on `handle` with a timeout of 0 has a result. A closed host has none, which is no
/// error for an event loop.
inline bool has_result(plasmid_status status, const void* handle) {
  if (status == PLASMID_TIMED_OUT || status == PLASMID_CLOSED) return false;
  check(status, handle);
  return true;
}

/// Call `function(handle, arguments..., out, capacity, &length)`, and return the text in `out`.
/// PLASMID_NOT_FOUND becomes std::nullopt.
template <typename Function, typename Handle, typename... Arguments>
std::optional<std::string> text(Function function, Handle* handle, Arguments... arguments) {
  std::string found;
  const auto status = read(found, [&](void* out, std::size_t capacity, std::size_t* length) {
    return function(handle, arguments..., out, capacity, length);
  });
  if (status == PLASMID_NOT_FOUND) return std::nullopt;
  check(status, handle);
  return found;
}

/// Call `function(handle, arguments..., &found)`, and return that number.
template <typename T = std::uint64_t, typename Function, typename Handle, typename... Arguments>
T number(Function function, Handle* handle, Arguments... arguments) {
  T found = 0;
  check(function(handle, arguments..., &found), handle);
  return found;
}

/// Call `function(handle, arguments..., &made)`, and return an owner of that new handle.
template <typename Made, typename Function, typename Handle, typename... Arguments>
auto create(void (*release)(Made*), Function function, Handle* handle, Arguments... arguments) {
  Made* made = nullptr;
  const auto status = function(handle, arguments..., &made);
  std::unique_ptr<Made, void (*)(Made*)> owned(made, release);
  check(status, handle);
  return owned;
}

/// Split a text in which each line ends in a newline.
inline std::vector<std::string> lines(const std::string& text) {
  std::vector<std::string> all;
  for (std::size_t at = 0; at < text.size(); at += all.back().size() + 1) {
    all.push_back(text.substr(at, text.find('\n', at) - at));
  }
  return all;
}

/// Convert a duration to milliseconds for plasmid.h. Negative durations become 0.
inline std::uint64_t ms(std::chrono::milliseconds time) {
  return time.count() < 0 ? 0 : static_cast<std::uint64_t>(time.count());
}

/// Convert a point in time to milliseconds since 1970 for plasmid.h.
inline std::uint64_t unix_ms(std::chrono::system_clock::time_point time) {
  return ms(std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()));
}

/// Convert a timeout to milliseconds for plasmid.h. std::nullopt means no timeout.
inline std::uint64_t ms(std::optional<std::chrono::milliseconds> timeout) {
  return timeout ? ms(*timeout) : UINT64_MAX;
}

}  // namespace detail

// ---- Configs ------------------------------------------------------------------------------------
//
// The options of a host or a node.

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

// ---- Arguments and results of hosts -------------------------------------------------------------
//
// The plain values that the functions of Host, Gossiper and Node take and return.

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

// ---- Hosts --------------------------------------------------------------------------------------
//
// A host stores the maps, and exchanges byte buffers with its peers.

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

// ---- The gossiper -------------------------------------------------------------------------------
//
// A whole cluster over the program's own datagrams.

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

// ---- Streams ------------------------------------------------------------------------------------
//
// Rounds on a byte stream, such as a TCP connection.

namespace detail {

/// One end of a connection: the common base of Stream and Exchange.
template <typename Handle, void (*release)(Handle*),
          plasmid_status (*receive_)(Handle*, const void*, std::size_t),
          plasmid_status (*transmit_)(Handle*, void*, std::size_t, std::size_t*),
          plasmid_status (*is_finished_)(const Handle*, std::uint32_t*),
          plasmid_status (*rounds_)(const Handle*, std::uint64_t*)>
class End {
 public:
  /// Process bytes that were read from the connection. They can arrive in chunks of any size.
  ///
  /// If this throws, close the connection: from then on, receive() throws the same Error, and
  /// transmit() returns no bytes.
  void receive(Data data) { check(receive_(handle(), data.data(), data.size())); }

  /// Return up to `max` pending bytes to write to the connection. Empty if nothing is pending.
  [[nodiscard]] Bytes transmit(std::size_t max = SIZE_MAX) {
    constexpr std::size_t chunk = 65536;
    Bytes bytes;
    std::size_t length = chunk;
    while (length == chunk && bytes.size() < max) {
      const std::size_t start = bytes.size();
      bytes.resize(start + (max - start < chunk ? max - start : chunk));
      const auto status = transmit_(handle(), bytes.data() + start, bytes.size() - start, &length);
      bytes.resize(start + (status == PLASMID_OK ? length : 0));
      check(status);
    }
    return bytes;
  }

  /// Whether a one-round connection has completed its round and has nothing left to transmit.
  /// Always false if `one_round` was false: use rounds() instead.
  [[nodiscard]] bool finished() const {
    return detail::number<std::uint32_t>(is_finished_, handle()) != 0;
  }

  /// The number of completed rounds.
  [[nodiscard]] std::uint64_t rounds() const {
    return detail::number(rounds_, handle());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] Handle* handle() const noexcept { return handle_.get(); }

 protected:
  explicit End(Handle* handle) noexcept : handle_(handle) {}

  void check(plasmid_status status) const { detail::check(status, handle()); }

 private:
  Owned<Handle, release> handle_;
};

/// The base of Stream.
using StreamEnd =
    End<plasmid_stream, plasmid_stream_free, plasmid_stream_receive, plasmid_stream_transmit,
        plasmid_stream_is_finished, plasmid_stream_rounds>;
/// The base of Exchange.
using ExchangeEnd = End<plasmid_exchange, plasmid_exchange_free, plasmid_exchange_receive,
                        plasmid_exchange_transmit, plasmid_exchange_is_finished,
                        plasmid_exchange_rounds>;

}  // namespace detail

/// The initiator's end of a connection, created by Host::create_stream. It can outlive its host.
class Stream : public detail::StreamEnd {
 public:
  /// Request a round. Only for streams that were created with `one_round` false.
  void gossip() { check(plasmid_stream_gossip(handle())); }

  /// Let this end send and receive pushes, which deliver a write at once. Throws unless the stream
  /// was created with `one_round` false. Pushes start after the next complete round, if the other
  /// end has enabled them too. With Mode::pull, this end only receives them.
  ///
  /// transmit() then also returns the host's new own and shared writes, so call it after each
  /// write. Keep requesting a round now and then, for the changes of other participants.
  void enable_push() { check(plasmid_stream_enable_push(handle())); }

 private:
  friend class Host;
  explicit Stream(plasmid_stream* handle) noexcept : End(handle) {}
};

/// The responder's end of a connection, created by Host::exchange. It can outlive its host.
class Exchange : public detail::ExchangeEnd {
 public:
  /// Let this end send and receive pushes. See Stream::enable_push.
  void enable_push() { check(plasmid_exchange_enable_push(handle())); }

 private:
  friend class Host;
  explicit Exchange(plasmid_exchange* handle) noexcept : End(handle) {}
};

/// Create the initiator's end.
inline Stream Host::create_stream(bool one_round, Mode mode) {
  auto made = detail::create(plasmid_stream_free, plasmid_stream_new, handle(), one_round);
  Stream stream(made.release());
  stream.check(plasmid_stream_set_mode(stream.handle(), static_cast<std::uint32_t>(mode)));
  return stream;
}

/// Create the responder's end.
inline Exchange Host::exchange(bool one_round) {
  auto made = detail::create(plasmid_exchange_free, plasmid_exchange_new, handle(), one_round);
  return Exchange(made.release());
}

/// Create a responder's end that changes nothing.
inline Exchange Host::read_only_exchange(bool one_round) {
  auto made = detail::create(plasmid_exchange_free, plasmid_exchange_new_read_only, handle(),
                             one_round);
  return Exchange(made.release());
}

// ---- Batches ------------------------------------------------------------------------------------
//
// Changing several keys of a host's own map at once.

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

// ---- Following changes --------------------------------------------------------------------------
//
// Reading a host's changes, and waiting for new ones.

/// The kind of a change. Future versions may add kinds: ignore unknown ones.
enum class ChangeKind : std::uint32_t {
  /// A key has a new value.
  set = PLASMID_CHANGE_SET,
  /// A key was deleted.
  delete_key = PLASMID_CHANGE_DELETE,
  /// The host has discovered a participant, or a departed participant has returned. The
  /// participant's keys follow as `set` changes.
  join = PLASMID_CHANGE_JOIN,
  /// A participant has left, and its keys are gone.
  leave = PLASMID_CHANGE_LEAVE,
  /// A participant was evicted, and its keys are gone.
  evict = PLASMID_CHANGE_EVICT,
  /// Discard all keys that you have read for this participant. Its current keys follow as `set`
  /// changes.
  replace = PLASMID_CHANGE_REPLACE,
  /// Another process is writing, or has written, under this host's id.
  conflict = PLASMID_CHANGE_CONFLICT,
  /// Discard everything that you have read, including shared keys. The host's entire state follows.
  /// This happens when the reader is so far behind that the host cannot determine which changes it
  /// missed.
  reset = PLASMID_CHANGE_RESET,
  /// The participant may not be running. See MemberState::suspect. After `join` or
  /// `replace`, assume that a participant is alive unless the next change reports otherwise.
  suspect = PLASMID_CHANGE_SUSPECT,
  /// The participant does not answer. Its process has probably ended.
  fail = PLASMID_CHANGE_FAIL,
  /// The participant was shut down deliberately, and may restart later.
  stop = PLASMID_CHANGE_STOP,
  /// A participant that was reported as suspect, failed or stopped is alive.
  recover = PLASMID_CHANGE_RECOVER
};

/// One change, returned by Changes.
struct Change {
  /// The kind of the change.
  ChangeKind kind;
  /// Whether a key of the shared map was set or deleted.
  bool is_shared;
  /// The id of the participant that changed or, for a shared key, of the writer.
  std::string participant;
  /// The key that was set or deleted. Empty for other kinds.
  std::string key;
  /// The value that was set. Empty for other kinds.
  std::string value;
  /// The version of the set or delete. For other kinds, the version of the host's copy of the
  /// participant.
  std::uint64_t version;
  /// The generation of the participant, or 0 for a shared key.
  std::uint64_t generation;
};

namespace detail {

/// An input iterator that consumes the changes of a Changes or a Watch.
template <typename Source>
class ChangeIterator {
 public:
  /// The iterator makes a single pass.
  using iterator_category = std::input_iterator_tag;
  /// The type of its items.
  using value_type = Change;
  /// The type of a number of items.
  using difference_type = std::ptrdiff_t;
  /// The result of `->`.
  using pointer = const Change*;
  /// The result of `*`.
  using reference = const Change&;

  /// Refer to the current change of `source`.
  explicit ChangeIterator(Source* source) noexcept : source_(source) {}
  /// The end.
  ChangeIterator() noexcept = default;

  /// The current change. It stays valid until the next increment.
  const Change& operator*() const { return *source_->current(); }
  /// The current change.
  const Change* operator->() const { return source_->current(); }
  /// Consume the current change.
  ChangeIterator& operator++() {
    source_->advance();
    return *this;
  }
  /// Consume the current change.
  void operator++(int) { source_->advance(); }
  /// Two iterators are equal if both are at the end, or neither is.
  friend bool operator==(const ChangeIterator& a, const ChangeIterator& b) {
    return a.has_more() == b.has_more();
  }
  /// The opposite of `==`.
  friend bool operator!=(const ChangeIterator& a, const ChangeIterator& b) { return !(a == b); }

 private:
  bool has_more() const { return source_ != nullptr && source_->current() != nullptr; }

  Source* source_ = nullptr;
};

}  // namespace detail

/// A reader of a host's change feed, created by Host::changes. Iterate over it with
/// `for (const auto& change : changes)`. The first loop yields the host's entire state, and each
/// later loop resumes where the previous one stopped. So keep the reader, and loop again whenever
/// the host may have changed. To wait for changes, use a Watch instead.
///
/// Only one thread at a time can use a reader. It can outlive its host.
class Changes {
 public:
  /// An input iterator that consumes changes from the reader.
  using Iterator = detail::ChangeIterator<Changes>;

  /// Consume the next unread change, and return an iterator to it.
  [[nodiscard]] Iterator begin() {
    advance();
    return Iterator(this);
  }

  /// The end iterator, which is reached when the reader has caught up.
  [[nodiscard]] Iterator end() noexcept { return Iterator(); }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_changes* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  friend class Watch;
  friend Iterator;
  explicit Changes(plasmid_changes* handle) noexcept : handle_(handle) {}

  const Change* current() const noexcept { return change_ ? &*change_ : nullptr; }

  void advance() {
    plasmid_change next;
    const auto status = plasmid_changes_next(handle(), &next);
    change_.reset();
    if (status == PLASMID_NOT_FOUND) return;
    detail::check(status, handle());
    change_ = Change{static_cast<ChangeKind>(next.kind),
                     next.is_shared != 0,
                     detail::string(next.participant),
                     detail::string(next.key),
                     detail::string(next.value),
                     next.version,
                     next.generation};
  }

  detail::Owned<plasmid_changes, plasmid_changes_free> handle_;
  std::optional<Change> change_;
};

/// A notifier for changes to a host, created by Host::news. Use it together with Changes:
///
/// `while (news.wait_uninterrupted()) for (const auto& change : changes) ...`
///
/// The first wait returns immediately. After that, reading Changes to the end rearms the notifier
/// for the next change. Spurious wakeups are possible. Each waiting thread needs its own notifier.
/// A notifier can outlive its host.
class News {
 public:
  /// Block until the host may have changed, and return true. Returns false if `timeout` expires.
  /// Signals neither shorten nor extend the wait.
  ///
  /// After the host is closed, this returns true once more. Without a timeout, it then returns
  /// false, which ends the loop above. Any other wait throws PLASMID_CLOSED.
  [[nodiscard]] bool wait_uninterrupted(
      std::optional<std::chrono::milliseconds> timeout = std::nullopt) const {
    const auto status = plasmid_news_wait_uninterrupted(handle(), detail::ms(timeout));
    // Only once, so that a loop which ignores the result still ends.
    if (status == PLASMID_CLOSED && !timeout && !std::exchange(has_ended_, true)) return false;
    return is_news(status);
  }

  /// Like wait_uninterrupted, but also return false when a signal handler has run in this thread.
  [[nodiscard]] bool wait(std::optional<std::chrono::milliseconds> timeout = std::nullopt) const {
    return is_news(plasmid_news_wait(handle(), detail::ms(timeout)));
  }

  /// Reset the notifier without blocking, and return whether it was signalled. Unlike the waits,
  /// this does not throw once the host is closed, but returns false.
  bool try_wait() const { return detail::has_result(plasmid_news_wait(handle(), 0), handle()); }

  /// Make the current or next wait return true. Any thread can call this, and so can a signal
  /// handler. See plasmid_news_wake.
  void wake() const noexcept { plasmid_news_wake(handle()); }

  /// A file descriptor for event loops. When it becomes readable, call try_wait() and then read
  /// the changes. Do not close it. Throws PLASMID_NOT_FOUND on Windows, which has none.
  [[nodiscard]] int fd() const {
    return detail::number<std::int32_t>(plasmid_news_fd, handle());
  }

  /// The underlying C handle. This object keeps ownership.
  [[nodiscard]] plasmid_news* handle() const noexcept { return handle_.get(); }

 private:
  friend class Host;
  explicit News(plasmid_news* handle) noexcept : handle_(handle) {}

  bool is_news(plasmid_status status) const {
    if (status == PLASMID_OK || status == PLASMID_TIMED_OUT) return status == PLASMID_OK;
    // Programs may look for the name of the status in the text.
    const std::string text = detail::error_text(status, handle());
    detail::fail(Error(status, text + " (" + plasmid_status_name(status) + ")"));
  }

  detail::Owned<plasmid_news, plasmid_news_free> handle_;
  mutable bool has_ended_ = false;
};

/// A range of changes that waits for each one, created by Host::watch:
///
/// `for (const auto& change : node.host().watch()) ...`
///
/// It starts with the host's entire state. It ends after the last change of a closed host, or when
/// it is stopped. It works with std::views. Only one thread at a time can iterate over it, and it
/// can outlive its host.
class Watch {
 public:
  /// An input iterator. It waits for a change when it is compared or dereferenced.
  using Iterator = detail::ChangeIterator<Watch>;

  /// Return an iterator to the next unread change.
  [[nodiscard]] Iterator begin() {
    advance();
    return Iterator(this);
  }

  /// The end iterator.
  [[nodiscard]] Iterator end() noexcept { return Iterator(); }

  /// End the range for good. Any thread can call this, and so can a signal handler.
  void stop() noexcept {
    if (state_) state_->stop();
  }

 private:
  friend class Host;
  friend Iterator;

  // The state does not move, because a stop callback points to it.
  struct State {
    void stop() noexcept {
      is_stopped = true;
      news.wake();
    }

    Changes changes;
    News news;
    std::atomic<bool> is_stopped{false};
    bool is_read = false;
    // The last member, so that no callback runs while the others are destroyed.
    std::shared_ptr<void> stop_callback{};
  };

  Watch(Changes changes, News news) : state_(new State{std::move(changes), std::move(news)}) {}

  void advance() {
    if (!state_) detail::check(PLASMID_INVALID_ARGUMENT, nullptr);
    state_->is_read = false;
  }

  const Change* current() {
    if (!state_->is_read) read(state_->changes, state_->news.handle());
    state_->is_read = true;
    return state_->changes.current();
  }

  void read(Changes& changes, const plasmid_news* news) const {
    changes.change_.reset();
    while (!state_->is_stopped) {
      changes.advance();
      if (changes.current() != nullptr) return;
      const auto status = plasmid_news_wait_uninterrupted(news, UINT64_MAX);
      if (status == PLASMID_CLOSED) return;
      detail::check(status, news);
    }
  }

  std::unique_ptr<State> state_;
};

/// Create a reader of the change feed.
inline Changes Host::changes(View prefix, View participant) const {
  plasmid_changes_options options{};
  options.prefix = {static_cast<const char*>(prefix.data()), prefix.size()};
  options.participant = {static_cast<const char*>(participant.data()), participant.size()};
  auto made = detail::create(plasmid_changes_free, plasmid_host_changes, handle(), &options);
  return Changes(made.release());
}

/// Create a notifier.
inline News Host::news() const {
  auto made = detail::create(plasmid_news_free, plasmid_news_new, handle());
  return News(made.release());
}

/// Create a range that waits for changes.
inline Watch Host::watch(View prefix, View participant) const {
  return Watch(changes(prefix, participant), news());
}

#ifdef __cpp_lib_jthread
/// Create a range that waits for changes until a stop is requested.
inline Watch Host::watch(const std::stop_token& token, View prefix, View participant) const {
  Watch made = watch(prefix, participant);
  auto stop = [state = made.state_.get()] { state->stop(); };
  made.state_->stop_callback = std::make_shared<std::stop_callback<decltype(stop)>>(token, stop);
  return made;
}
#endif

// ---- Receipts -----------------------------------------------------------------------------------
//
// Waiting for the confirmations of peers, without blocking.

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

// ---- Live views ---------------------------------------------------------------------------------
//
// The current keys with a prefix, their differences, and the member that owns a name.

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

// ---- The shared map -----------------------------------------------------------------------------
//
// The keys that every host can write.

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

// ---- Messages -----------------------------------------------------------------------------------
//
// Reading what members send with Host::broadcast and Host::send.

/// A message from a member, or a gap in its messages.
struct Message {
  /// Whether messages of the sender may be missing here, of any topic.
  bool is_gap;
  /// The id of the sender, the topic and the value. A gap has only a sender.
  std::string sender, topic, value;
};

/// A reader of messages, for one thread: `while (auto message = messages.next()) ...`
class Messages {
 public:
  /// Wait for the next message or gap. It ends like Diffs::next.
  [[nodiscard]] std::optional<Message> next(
      std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    plasmid_message it;
    const auto status = plasmid_messages_next(handle_.get(), detail::ms(timeout), &it);
    if (status == PLASMID_TIMED_OUT || (status == PLASMID_CLOSED && !timeout)) return std::nullopt;
    detail::check(status, handle_.get());
    return copy(it);
  }

  /// The next message or gap, or std::nullopt if there is none now, also after the host is closed.
  /// After each signal of a News, an event loop calls this until it returns std::nullopt.
  [[nodiscard]] std::optional<Message> try_next() {
    plasmid_message it;
    const auto status = plasmid_messages_next(handle_.get(), 0, &it);
    if (!detail::has_result(status, handle_.get())) return std::nullopt;
    return copy(it);
  }

 private:
  friend class Host;
  explicit Messages(plasmid_messages* handle) noexcept : handle_(handle) {}

  static Message copy(const plasmid_message& it) {
    using detail::string;
    return Message{it.kind == PLASMID_GAP, string(it.sender), string(it.topic), string(it.value)};
  }

  detail::Owned<plasmid_messages, plasmid_messages_free> handle_;
};

/// Create a reader of messages.
inline Messages Host::messages(View prefix) const {
  auto made = detail::create(plasmid_messages_free, plasmid_host_messages, handle(), prefix.data(),
                             prefix.size());
  return Messages(made.release());
}

// ---- Totals -------------------------------------------------------------------------------------
//
// Sums that outlive their writers, for rate limits and quotas.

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

// ---- Nodes --------------------------------------------------------------------------------------
//
// This is a complete program with a node:
//
//   // Publishes its load, and prints all writes in its cluster until SIGINT or SIGTERM.
//   // Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".
//
//   #include <csignal>
//   #include <iostream>
//   #include <plasmid.hpp>
//
//   int main(int argc, char** argv) {
//     plasmid::Node node(argc > 1 ? argv[1] : "shop");  // its destructor leaves the cluster
//     static auto changes = node.host().watch();
//     for (int number : {SIGINT, SIGTERM}) std::signal(number, [](int) { changes.stop(); });
//
//     node.host().set("load", "17");                            // only this node writes this key
//     if (argc > 2) node.host().shared().set("sale", argv[2]);  // every node may write this key
//
//     for (const auto& change : changes)
//       if (change.kind == plasmid::ChangeKind::set)
//         std::cout << change.participant << ": " << change.key << " is " << change.value
//                   << std::endl;
//   }
//
// A node is a host with a background thread that does the networking.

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

#ifndef __cpp_exceptions
}  // namespace without_exceptions
#endif
}  // namespace plasmid

#pragma pop_macro("check")
#pragma pop_macro("timeout")

#endif  // PLASMID_HPP
