// The types in which keys, values and messages are passed.

#pragma once

#include "prelude.hpp"

namespace plasmid {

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

}  // namespace plasmid
