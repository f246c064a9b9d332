// plasmid.hpp: ownership, arguments, results and exceptions.

#include <array>
#include <string_view>
#include <type_traits>
#if __cplusplus >= 202002L
#include <span>
#endif

#include "wrapper.h"

using namespace std::chrono_literals;

namespace {

// Objects can be moved, but not copied.
template <typename T>
constexpr bool moves_only =
    std::is_nothrow_move_constructible_v<T> && std::is_nothrow_move_assignable_v<T> &&
    !std::is_copy_constructible_v<T> && !std::is_copy_assignable_v<T>;
static_assert(moves_only<plasmid::Config> && moves_only<plasmid::Host>);
static_assert(moves_only<plasmid::Stream> && moves_only<plasmid::Exchange>);
static_assert(std::is_base_of_v<std::exception, plasmid::Error>);

// Define a trait for whether Host::set accepts `argument` as a value. A literal 0 must not convert
// to a null string.
#define TAKES(name, argument)                                                                  \
  template <typename Host, typename = void>                                                    \
  constexpr bool name = false;                                                                 \
  template <typename Host>                                                                     \
  constexpr bool name<Host, std::void_t<decltype(std::declval<Host&>().set("n", argument))>> = \
      true
TAKES(takes_text, "0");
TAKES(takes_zero, 0);
TAKES(takes_null, NULL);
TAKES(takes_nullptr, nullptr);
static_assert(takes_text<plasmid::Host> && !takes_zero<plasmid::Host>);
static_assert(!takes_null<plasmid::Host> && !takes_nullptr<plasmid::Host>);

// Whether T is accepted as a message. C strings and arrays must be rejected, because their size is
// not the length of the message.
template <typename T, typename = void>
constexpr bool is_message = false;
template <typename T>
constexpr bool is_message<
    T, std::void_t<decltype(std::declval<plasmid::Host&>().receive(std::declval<T&>())),
                   decltype(std::declval<plasmid::Stream&>().receive(std::declval<T&>())),
                   decltype(plasmid::Host::restore(std::declval<T&>()))>> = true;
static_assert(!is_message<char[1500]> && !is_message<std::uint8_t[1500]> && !is_message<char*>);
static_assert(!is_message<const char[5]> && !is_message<std::array<char, 1500>>);
static_assert(is_message<plasmid::Bytes> && is_message<std::string> &&
              is_message<std::string_view>);
#if __cplusplus >= 202002L
static_assert(is_message<std::span<const std::byte>>);
#endif

void bytes_in_and_out() {
  plasmid::Host host("a");
  const std::string text = "text";
  const std::vector<std::uint8_t> vector = {1, 2, 3};
  const std::array<char, 2> array = {'o', 'k'};
  CHECK(host.set("literal", text) == 1);
  CHECK(host.set(std::string_view("view"), vector) == 2);
  CHECK(host.set(text, array) == 3);
  CHECK(host.set({"pointer and length", 7}, {nullptr, 0}) == 4);
  CHECK(host.get("literal") == "text");
  CHECK(host.get("view") == std::string("\1\2\3"));
  CHECK(host.get("text") == "ok");
  CHECK(host.get("pointer") == "");
  const char* const null = nullptr;
  CHECK(plasmid::View(null).size() == 0);
  CHECK(host.get("nothing") == std::nullopt);
#if __cplusplus >= 202002L
  CHECK(host.set("span", std::span<const std::uint8_t>(vector).subspan(1)) == 5);
  CHECK(host.get("span") == std::string("\2\3"));
#endif
  // This value is longer than the wrapper's initial buffer, and contains NUL bytes.
  const std::string long_value(100000, '\0');
  host.set("long", long_value);
  CHECK(host.get("long") == long_value);
  host.set("long", null);
  CHECK(host.get("long") == "");
}

// Every budget is capped to the host's `max_message_bytes`.
void budgets() {
  plasmid::Host a("a"), b("b", plasmid::Config().set_max_message_bytes(1000));
  CHECK(a.max_message_bytes() == 16 << 20 && b.max_message_bytes() == 1000);
  for (int key = 0; key < 4; key++) b.set(std::to_string(key), std::string(700, 'v'));
  CHECK(b.initiate(SIZE_MAX).size() <= 1000);
  for (const std::size_t budget : {std::size_t{1000}, std::size_t{1001}, SIZE_MAX}) {
    const auto answer = b.receive(a.initiate(1000), budget).message;
    CHECK(answer.size() > 700 && answer.size() <= 1000);
  }
  const auto answer = b.receive(a.initiate()).message;
  CHECK(answer.size() > 700);

  // Not all values fit in the answer, so `again` is set.
  CHECK(a.receive(answer).again && a.key_count("b") > 0 && a.key_count("b") < 4);
  const auto nothing = a.receive(plasmid::Bytes());
  CHECK(nothing.message.empty() && !nothing.again);

  // By default, a message fits into a datagram.
  a.set("long", std::string(5000, 'v'));
  CHECK(a.receive(b.initiate()).message.size() <= plasmid::datagram_bytes);
  CHECK(a.receive(b.initiate(), SIZE_MAX).message.size() > 5000);
}

// try_receive reports errors as a status instead of throwing.
void bad_datagrams() {
  plasmid::Host a("a"), b("b", plasmid::Config().set_cluster("other"));
  const char buffer[] = "not a message";
  const auto malformed = a.try_receive({buffer, sizeof buffer});
  CHECK(malformed.status == PLASMID_MALFORMED && malformed.message.empty() && !malformed.again);
  CHECK(a.try_receive(b.initiate()).status == PLASMID_FOREIGN);
  CHECK(a.try_receive(a.initiate(), 1).status == PLASMID_BUFFER_TOO_SHORT);
  const plasmid::Host moved = std::move(a);
  CHECK(a.try_receive(b.initiate()).status == PLASMID_INVALID_ARGUMENT);
  CHECK(a.try_receive(b.initiate(), SIZE_MAX).status == PLASMID_INVALID_ARGUMENT);
}

void reading() {
  plasmid::Host a("a"), b("b");
  a.set("k", "1");
  a.set("j", "2");
  a.set("k", "3");
  run_round(b, a);

  const auto participants = b.participants();
  CHECK(participants.size() == 2 && participants[0].id == "a" && participants[1].id == "b");
  CHECK(b.participants(plasmid::Presence::left).empty());
  CHECK(b.id() == "b" && b.generation() > 0);
  CHECK(b.get_from("a", "k") == "3" && b.get_from("a", "l") == std::nullopt);
  CHECK(b.get_from("c", "k") == std::nullopt);
  CHECK(b.max_version("a") == 3 && b.max_version("c") == std::nullopt);
  CHECK(b.key_count("a") == 2 && b.key_count("c") == 0);
  CHECK(b.conflicts() == 0 && b.skipped() == 0 && b.room_needed() == 0);

  plasmid::Host paced("paced", plasmid::Config().set("writes_per_minute", 30));
  paced.set("k", "v");
  CHECK(paced.write_delay() == std::chrono::seconds(2) && a.write_delay().count() == 0);

  b.set("k", "own");
  using Values = std::map<std::string, std::string>;
  CHECK((b.get_from_all("k") == Values{{"a", "3"}, {"b", "own"}}) && b.get_from_all("x").empty());

  const auto by_key = b.entries("a");
  CHECK(by_key.size() == 2);
  CHECK(by_key[0].key == "j" && by_key[0].value == "2" && by_key[0].version == 2);
  CHECK(by_key[1].key == "k" && by_key[1].value == "3" && by_key[1].version == 3);
  const auto by_version = b.entries("a", plasmid::Order::by_version);
  CHECK(by_version.size() == 3 && by_version[0].value == "1" && by_version[2].value == "3");
  const auto history = b.history("a", "k");
  CHECK(history.size() == 2 && history[0].value == "3" && history[1].value == "1");
  CHECK(b.entries("c").empty() && b.history("c", "k").empty() && b.history("a", "x").empty());
}

void options() {
  plasmid::Config config;
  config.set_ordering(plasmid::Ordering::breadth)
      .set_digests(plasmid::Digests::plain)
      .set_history(false)
      .set_compression(true)
      .set_seed(1)
      .set_nonce(2)
      .set_generation(3)
      .set_cluster("cluster")
      .set_max_key_bytes(10)
      .set_max_value_bytes(20)
      .set_max_message_bytes(1000)
      .set_max_participants(2)
      .set_max_keys_per_participant(2)
      .set_max_participant_bytes(1000)
      .set_max_state_bytes(1000)
      .set_auto_compact(false)
      .set_tombstone_age(1s)
      .set_evict_after(1min)
      .set_generation_ahead(24h)
      .set_max_departed(10)
      .set_max_fragment_bytes(1000)
      .set_max_shared_keys(10)
      .set_max_change_records(10);
  const auto chained = plasmid::Config()
                           .set_ordering(plasmid::Ordering::breadth)
                           .set_digests(plasmid::Digests::plain)
                           .set("history", 0)
                           .set_seed(1)
                           .set_nonce(2)
                           .set_generation(3)
                           .set_cluster("cluster")
                           .set_max_message_bytes(1000);
  plasmid::Host a("a", config), same("a", chained);
  CHECK(a.generation() == 3 && a.initiate() == same.initiate());
  CHECK(a.initiate().size() <= 1000);
  a.set("k", "1");
  a.set("k", "2");
  CHECK(a.history("a", "k").size() == 1);
  fails_with(PLASMID_LIMIT, "key_bytes", [&] { a.set("a long key indeed", "1"); });
  fails_with(PLASMID_LIMIT, "value_bytes", [&] { a.set("k", std::string(21, 'v')); });
  fails_with(PLASMID_LIMIT, "keys_per_participant", [&] {
    a.set("l", "1");
    a.set("m", "1");
  });

  plasmid::Host b("b");
  fails_with(PLASMID_FOREIGN, "cluster", [&] { (void)b.receive(a.initiate()); });
  fails_with(PLASMID_MALFORMED, "malformed", [&] { (void)b.receive(std::string("no")); });
  fails_with(PLASMID_BUFFER_TOO_SHORT, "512", [&] { (void)b.initiate(511); });
  fails_with(PLASMID_LIMIT, "message_bytes",
             [] { plasmid::Host("a", plasmid::Config().set_max_message_bytes(1)); });
  fails_with(PLASMID_LIMIT, "id_bytes", [] { plasmid::Host(""); });
  fails_with(PLASMID_INVALID_ARGUMENT, "history", [&] { config.set("histories", 1); });
  // Config errors are sticky, even after the exception has been caught.
  fails_with(PLASMID_INVALID_ARGUMENT, "histories", [&] { plasmid::Host("a", config); });
}

void error_texts() {
  // Long error texts are not truncated: "change_records" comes after the 5,000-byte name.
  fails_with(PLASMID_INVALID_ARGUMENT, "change_records",
             [] { (void)plasmid::Config().set(std::string(5000, 'x'), 1); });
  // Simulate a failed allocation: a null handle with PLASMID_INTERNAL is not reported as
  // moved-from.
  fails_with(PLASMID_INTERNAL, "PLASMID_INTERNAL", [] {
    plasmid::detail::check(PLASMID_INTERNAL, nullptr);
  });
}

void streams() {
  plasmid::Host a("a"), b("b");
  a.set("k", std::string(200000, 'a'));
  b.set("k", std::string(200000, 'b'));
  {
    auto stream = a.create_stream();
    auto exchange = b.exchange();
    exchange.receive(stream.transmit());
    CHECK(exchange.transmit(10).size() == 10);
    CHECK(!exchange.finished());
    stream.receive(plasmid::Bytes());
    CHECK(!stream.finished() && stream.rounds() == 0);
    fails_with(PLASMID_MALFORMED, "out of turn", [&] { exchange.receive(std::string("\1x")); });
  }
  auto stream = a.create_stream(false, plasmid::Mode::push_pull);
  auto exchange = b.exchange(false);
  CHECK(stream.transmit().empty());
  for (std::uint64_t round = 1; round <= 3; round++) {
    stream.gossip();
    exchange.receive(stream.transmit());
    stream.receive(exchange.transmit());
    exchange.receive(stream.transmit());
    CHECK(stream.rounds() == round && exchange.rounds() == round);
  }
  CHECK(a.key_count("b") == 1 && b.key_count("a") == 1);
  CHECK(!stream.finished() && !exchange.finished());
}

void pushes() {
  plasmid::Host a("a"), b("b");
  fails_with(PLASMID_INVALID_ARGUMENT, "one_round", [&] { a.create_stream().enable_push(); });
  fails_with(PLASMID_INVALID_ARGUMENT, "one_round", [&] { b.exchange().enable_push(); });
  auto stream = a.create_stream(false, plasmid::Mode::push_pull);
  auto exchange = b.exchange(false);
  stream.enable_push();
  exchange.enable_push();
  stream.gossip();
  while (stream.rounds() == 0 || exchange.rounds() == 0) {
    exchange.receive(stream.transmit());
    stream.receive(exchange.transmit());
  }
  a.set("color", "red");
  b.set("shape", "round");
  exchange.receive(stream.transmit());
  stream.receive(exchange.transmit());
  CHECK(b.get_from("a", "color") == "red" && a.get_from("b", "shape") == "round");
  CHECK(stream.rounds() == 1);
}

void read_only() {
  plasmid::Host host("host"), follower("follower"), twin("host");
  host.set("color", "red");
  follower.set("color", "blue");
  while (twin.generation() <= host.generation()) twin.renew();
  twin.set("color", "green");
  const auto generation = host.generation();

  auto stream = follower.create_stream(false, plasmid::Mode::push_pull);
  auto exchange = host.read_only_exchange(false);
  for (std::uint64_t round = 1; round <= 2; round++) {
    stream.gossip();
    while (stream.rounds() < round) {
      exchange.receive(stream.transmit());
      stream.receive(exchange.transmit());
    }
    exchange.receive(stream.transmit());
  }
  CHECK(follower.get_from("host", "color") == "red");

  const auto request = twin.create_stream(true, plasmid::Mode::push_pull).transmit();
  fails_with(PLASMID_MALFORMED, "id", [&] { host.read_only_exchange().receive(request); });
  CHECK(host.get("color") == "red" && host.generation() == generation);
  CHECK(host.participants().size() == 1 && host.acked_by(1) == 0 && host.conflicts() == 0);
}

void moving() {
  plasmid::Host a("a");
  a.set("k", "v");
  plasmid::Stream stream = a.create_stream();
  plasmid::Host moved = std::move(a);
  CHECK(moved.get("k") == "v");
  a = plasmid::Host("other");
  CHECK(a.id() == "other");
  plasmid::Stream moved_stream = std::move(stream);
  {
    const plasmid::Host gone = std::move(moved);
  }
  // A stream can outlive its host.
  CHECK(!moved_stream.transmit().empty());
  CHECK(moved_stream.handle() != nullptr && stream.handle() == nullptr);

  // Using a moved-from object throws. In particular, a moved-from config is not treated as the
  // default config.
  plasmid::Config config;
  const plasmid::Config taken = std::move(config);
  const auto was_moved = [](auto call) {
    fails_with(PLASMID_INVALID_ARGUMENT, "moved from", call);
  };
  was_moved([&] { moved.set("k", "v"); });
  was_moved([&] { (void)moved.get("k"); });
  was_moved([&] { (void)moved.initiate(); });
  was_moved([&] { (void)moved.entries("a"); });
  was_moved([&] { (void)moved.create_stream(); });
  was_moved([&] { (void)stream.transmit(); });
  was_moved([&] { config.set_seed(1); });
  was_moved([&] { plasmid::Host("b", config); });
}

void gossipers() {
  plasmid::Host a("a"), b("b");
  plasmid::GossiperOptions options;
  options.failure_timeout = options.interval = std::chrono::seconds(1);
  fails_with(PLASMID_LIMIT, "failure_timeout_ms", [&] { plasmid::Gossiper(a, "here", options); });
  options.interval = std::chrono::milliseconds(100);
  for (int seed = 0; seed <= 1024; seed++) options.seeds.push_back(std::to_string(seed));
  fails_with(PLASMID_LIMIT, "seeds", [&] { plasmid::Gossiper(a, "here", options); });
  options.seeds = {std::string("th\0re", 5)};
  plasmid::Gossiper first(a, "here", options), at_b(b, options.seeds[0]);
  plasmid::Gossiper at_a = std::move(first);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { (void)first.transmit(); });

  at_a.add_seed("removed");
  at_a.remove_seed("removed");
  CHECK(!at_a.is_ready());
  b.set("shape", std::string(300, 'o'));
  for (const auto& [address, data] : at_a.transmit()) {
    CHECK(address == options.seeds[0]);
    at_b.receive(data, "here");
  }
  CHECK(at_a.timeout() <= options.interval && !at_a.has_left());
  for (const auto& datagram : at_b.transmit()) at_a.receive(datagram.data, options.seeds[0]);
  CHECK(a.get_from("b", "shape") == b.get("shape"));
  CHECK(at_a.members().at(1).address == options.seeds[0] && at_a.counters().at("bytes_in") > 300);
  a.mark("b", plasmid::MemberState::failed);
  CHECK(a.member_state("b") == plasmid::MemberState::failed && !a.member_state("c"));
}

}  // namespace

int main() {
  bytes_in_and_out();
  budgets();
  bad_datagrams();
  reading();
  options();
  error_texts();
  streams();
  pushes();
  read_only();
  gossipers();
  moving();
  return 0;
}
