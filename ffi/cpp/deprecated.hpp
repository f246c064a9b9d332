// These names of the first release keep working. New programs do not need them. C++ requires that
// members are declared in their classes, but all definitions are here.
//
// They cause no warnings by default, so that builds with -Werror keep working too. To get a warning
// that names the replacement for each use, compile with -DPLASMID_WARN_DEPRECATED.

#pragma once

#include "changes.hpp"
#include "host.hpp"

namespace plasmid {

#if defined(__GNUC__)
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#endif

namespace detail {

/// Earlier releases also took the `_error` function of the handle.
template <typename Handle, typename ErrorFunction>
void check(plasmid_status status, const Handle* handle, ErrorFunction) {
  check(status, handle);
}

}  // namespace detail

/// Deprecated: use Presence.
PLASMID_DEPRECATED("use Presence") typedef Presence Status;

/// One page of changes, as returned by the deprecated overload of Host::changes.
struct ChangesPage {
  /// The changes, in the order in which to apply them.
  std::vector<Change> list;
  /// The cursor at which the next page starts.
  Bytes cursor;
  /// Whether more changes are available now.
  bool more = false;

  /// The first change.
  std::vector<Change>::const_iterator begin() const noexcept { return list.begin(); }
  /// The end of the changes.
  std::vector<Change>::const_iterator end() const noexcept { return list.end(); }
};

/// The first release takes messages and snapshots as View.
template <typename V, std::enable_if_t<std::is_same_v<V, View>, int>>
Data::Data(const V& view) noexcept : Data(view.data(), view.size()) {}

/// In the first release, Host::participants returns ids, so a Participant converts to its id.
inline Participant::operator const std::string&() const noexcept { return id; }
/// The id, as an argument.
inline Participant::operator View() const noexcept { return id; }

/// In the first release, Host::receive returns Bytes, so an Answer can be read like its message.
inline Answer::operator Bytes() const { return message; }
/// The bytes of the message.
inline const std::uint8_t* Answer::data() const noexcept { return message.data(); }
/// The length of the message.
inline std::size_t Answer::size() const noexcept { return message.size(); }
/// Whether the message is empty.
inline bool Answer::empty() const noexcept { return message.empty(); }
/// The start of the message.
inline Bytes::const_iterator Answer::begin() const noexcept { return message.begin(); }
/// The end of the message.
inline Bytes::const_iterator Answer::end() const noexcept { return message.end(); }
/// One byte of the message.
inline const std::uint8_t& Answer::operator[](std::size_t at) const { return message[at]; }

#define PLASMID_OLD_SETTER(name, Type)                                       \
  inline Config& Config::name(Type value) & {                                \
    return check(plasmid_config_##name(handle(), value));                    \
  }                                                                          \
  inline Config Config::name(Type value) && { return std::move(name(value)); }

/// See plasmid_config_set_compress.
PLASMID_OLD_SETTER(set_compress, bool)
/// See plasmid_config_set_tombstone_age_ms.
PLASMID_OLD_SETTER(set_tombstone_age_ms, std::uint64_t)
/// See plasmid_config_set_evict_after_ms.
PLASMID_OLD_SETTER(set_evict_after_ms, std::uint64_t)
/// See plasmid_config_set_generation_ahead_ms.
PLASMID_OLD_SETTER(set_generation_ahead_ms, std::uint64_t)
/// See plasmid_config_set_key_bytes.
PLASMID_OLD_SETTER(set_key_bytes, std::uint64_t)
/// See plasmid_config_set_value_bytes.
PLASMID_OLD_SETTER(set_value_bytes, std::uint64_t)
/// See plasmid_config_set_message_bytes.
PLASMID_OLD_SETTER(set_message_bytes, std::uint64_t)
/// See plasmid_config_set_participants.
PLASMID_OLD_SETTER(set_participants, std::uint64_t)
/// See plasmid_config_set_keys_per_participant.
PLASMID_OLD_SETTER(set_keys_per_participant, std::uint64_t)
/// See plasmid_config_set_participant_bytes.
PLASMID_OLD_SETTER(set_participant_bytes, std::uint64_t)
/// See plasmid_config_set_state_bytes.
PLASMID_OLD_SETTER(set_state_bytes, std::uint64_t)
/// See plasmid_config_set_departed.
PLASMID_OLD_SETTER(set_departed, std::uint64_t)
/// See plasmid_config_set_fragment_bytes.
PLASMID_OLD_SETTER(set_fragment_bytes, std::uint64_t)
/// See plasmid_config_set_change_records.
PLASMID_OLD_SETTER(set_change_records, std::uint64_t)
/// See plasmid_config_set_remembered_deletes.
PLASMID_OLD_SETTER(set_remembered_deletes, std::uint64_t)
#undef PLASMID_OLD_SETTER

/// The old name of key_count.
inline std::size_t Host::len(View participant) const { return key_count(participant); }

/// The old name of max_message_bytes.
inline std::size_t Host::message_bytes() const { return max_message_bytes(); }

/// The old name of presence.
inline std::optional<Presence> Host::status(View participant) const {
  return presence(participant);
}

/// The old name of compacted_version.
inline std::optional<std::uint64_t> Host::gc_version(View participant) const {
  return compacted_version(participant);
}

/// Takes the Unix time in milliseconds.
inline void Host::tick(std::uint64_t now_ms) { check(plasmid_host_tick(handle(), now_ms)); }

/// Takes the TTL in milliseconds.
inline std::uint64_t Host::set_expiring(View key, View value, std::uint64_t ttl_ms) {
  return detail::number(plasmid_host_set_expiring, handle(), key.data(), key.size(), value.data(),
                        value.size(), ttl_ms);
}

/// Returns about `limit` changes since `cursor`, or from the start if `cursor` is empty. Throws
/// PLASMID_CURSOR if the cursor is unusable.
inline ChangesPage Host::changes(View cursor, std::size_t limit, View prefix,
                                 View participant) const {
  const auto slice = [](View view) {
    return plasmid_slice{static_cast<const char*>(view.data()), view.size()};
  };
  const plasmid_changes_options options{slice(prefix), slice(participant), slice(cursor),
                                        limit == 0 ? 1 : limit};
  plasmid_changes* made = nullptr;
  const auto created = plasmid_host_changes(handle(), &options, &made);
  Changes reader(made);
  check(created);
  const auto has_more = [&] {
    std::uint32_t flag = 0;
    detail::check(plasmid_changes_more(made, &flag), made);
    return flag != 0;
  };
  const auto position = [&] {
    Bytes bytes;
    const auto copy = [&](void* out, std::size_t capacity, std::size_t* length) {
      return plasmid_changes_cursor(made, out, capacity, length);
    };
    detail::check(detail::read(bytes, copy), made);
    return bytes;
  };

  ChangesPage page;
  page.more = has_more();
  page.cursor = position();
  if (!page.more) return page;
  // The reader's cursor stays at the start of its page until the whole page has been read.
  const Bytes start = page.cursor;
  for (const auto& change : reader) {
    if (change.kind == ChangeKind::reset) {
      detail::fail(Error(PLASMID_CURSOR,
                         "the cursor is too old or not from this host: discard what you have "
                         "read, and start again with an empty cursor. For a prefix, call "
                         "changes(prefix) without a limit"));
    }
    page.list.push_back(change);
    page.cursor = position();
    if (page.cursor != start) break;
  }
  page.more = has_more();
  return page;
}

#if defined(__GNUC__)
#pragma GCC diagnostic pop
#endif

}  // namespace plasmid
