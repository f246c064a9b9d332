// The deprecated names of plasmid.hpp, used as programs of the first release use them.

#include <type_traits>

#include "wrapper.h"

using namespace std::chrono_literals;
using plasmid::Config;
using plasmid::Host;

namespace {

static_assert(std::is_same_v<plasmid::Status, plasmid::Presence>);
// A chain of setters on a temporary config leaves no dangling reference.
static_assert(std::is_same_v<decltype(Config().set_key_bytes(1)), Config>);
// The deprecated members leave these types aggregates.
static_assert(std::is_aggregate_v<plasmid::Answer> && std::is_aggregate_v<plasmid::Participant>);

void answers() {
  Host a("a"), b("b");
  a.set("k", "of a");
  b.set("k", "of b");
  plasmid::Bytes message = a.initiate();
  // A View converts to Data. An Answer converts to Bytes, and has their operator[].
  const auto answer = b.receive(plasmid::View(message));
  CHECK(!answer.empty() && answer.size() == answer.message.size());
  CHECK(answer.data() == answer.message.data() && &answer[1] == &answer.message[1]);
  CHECK(plasmid::Bytes(answer.begin(), answer.end()) == answer.message);
  message = a.receive(answer);
  CHECK(b.receive(message, 0).empty());
  CHECK(a.get_from("b", "k") == "of b" && b.get_from("a", "k") == "of a");
}

void reading() {
  Host a("a"), b("b");
  a.set("k", "1");
  a.set("k", "2");
  a.compact(2);
  run_round(a, b);
  CHECK(a.gc_version("a") == 2 && a.gc_version("nobody") == std::nullopt);
  CHECK(b.status("a") == plasmid::Status::present && b.status("nobody") == std::nullopt);
  CHECK(b.message_bytes() == 16 << 20);
  std::string ids;
  std::size_t keys = 0;
  for (const std::string& id : b.participants()) ids += id;
  // Here a Participant converts to a View.
  for (const auto& id : b.participants()) keys += b.len(id);
  CHECK(ids == "ab" && keys == 1);
}

void milliseconds() {
  Host host("a");
  host.tick(1000);
  CHECK(host.set_expiring("k", "v", 10) == 1);
  host.tick(1009);
  CHECK(host.get("k") == "v");
  host.tick(std::chrono::system_clock::time_point(1010ms));
  CHECK(host.get("k") == std::nullopt);
}

void limits() {
  const auto refused = [](const char* name, const Config& config) {
    fails_with(PLASMID_LIMIT, name, [&] { Host("a", config); });
  };
  refused("key_bytes", Config().set_key_bytes(UINT64_MAX));
  refused("value_bytes", Config().set_value_bytes(UINT64_MAX));
  refused("message_bytes", Config().set_message_bytes(UINT64_MAX));
  refused("participants", Config().set_participants(UINT64_MAX));
  refused("keys_per_participant", Config().set_keys_per_participant(UINT64_MAX));
  refused("participant_bytes", Config().set_participant_bytes(UINT64_MAX));
  refused("departed", Config().set_departed(UINT64_MAX));
  Config named;
  refused("change_records", named.set_change_records(UINT64_MAX));

  // How many of two values a host accepts. The second one needs fragments.
  const auto accepted = [](const Config& config) {
    Host a("a"), b("b", config);
    a.set("small", "v");
    a.set("large", std::string(3000, 'v'));
    for (int round = 0; round < 20; round++) run_round(b, a);
    return b.key_count("a");
  };
  CHECK(accepted(Config().set_state_bytes(0)) == 0);
  CHECK(accepted(Config().set_fragment_bytes(0)) == 1);
  CHECK(accepted(Config().set_remembered_deletes(0)) == 2);
}

void compression() {
  const auto greeting = [](Config config) {
    return Host("a", config.set_generation(1).set_nonce(2).set_seed(3)).create_stream().transmit();
  };
  CHECK(greeting(Config().set_compress(true)) == greeting(Config().set_compression(true)));
  CHECK(greeting(Config().set_compress(true)) != greeting(Config()));
}

void periods() {
  // Let `a` meet a host whose generation is from second 20, and delete a key. Then run its clock
  // from second 10 to second 20.
  const auto after_ten_seconds = [](const Config& config) {
    Host a("a", config), b("b", Config().set_generation(std::uint64_t{20000} << 16));
    a.tick(10000);
    b.set("k", "v");
    a.set("k", "v");
    a.delete_key("k");
    for (int round = 0; round < 3; round++) run_round(b, a);
    for (std::uint64_t now = 10000; now <= 20000; now += 100) a.tick(now);
    return a;
  };
  const Host usual = after_ten_seconds(Config());
  CHECK(usual.compacted_version("a") == 0 && usual.presence("b") == plasmid::Presence::present);
  CHECK(after_ten_seconds(Config().set_tombstone_age_ms(1000)).compacted_version("a") >= 2);
  CHECK(after_ten_seconds(Config().set_evict_after_ms(1000)).presence("b") ==
        plasmid::Presence::evicted);
  CHECK(after_ten_seconds(Config().set_generation_ahead_ms(1000)).presence("b") == std::nullopt);
}

void pages() {
  Host a("a"), b("b");
  for (int key = 0; key < 10; key++) a.set(std::to_string(key), "v");
  plasmid::Bytes cursor;
  std::string keys;
  int count = 0;
  for (bool more = true; more; count++) {
    const auto page = a.changes(cursor, 3);
    CHECK(page.list.size() <= 3 && count < 4);
    for (const auto& change : page) keys += change.key;
    cursor = page.cursor;
    more = page.more;
  }
  CHECK(keys == "0123456789" && count == 4);
  const auto nothing = a.changes(cursor, 3);
  CHECK(nothing.list.empty() && !nothing.more && !nothing.cursor.empty());
  CHECK(a.changes("", 0).cursor == a.changes("", 1).cursor && a.changes("", 0).more);

  // A batch is not split, and a cursor can be used again.
  a.batch().set("x1", "v").set("x2", "v").set("y", "v").commit();
  CHECK(a.changes(cursor, 1).list.size() == 3);
  CHECK(a.changes(cursor, 1024, "x").list.size() == 2);
  CHECK(a.changes(cursor, 1024, "", "b").list.empty());

  fails_with(PLASMID_CURSOR, "cursor", [&] { a.changes("no cursor", 1024); });
  fails_with(PLASMID_CURSOR, "cursor", [&] { b.changes(cursor, 1024, "x", "a"); });
}

}  // namespace

int main() {
  answers();
  reading();
  milliseconds();
  limits();
  compression();
  periods();
  pages();
  return 0;
}
