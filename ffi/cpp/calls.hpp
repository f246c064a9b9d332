// Calling plasmid.h: its errors become exceptions, and its handles, buffers and times C++ types.

#pragma once

#include "prelude.hpp"

namespace plasmid {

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

}  // namespace plasmid
