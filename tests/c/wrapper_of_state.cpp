// plasmid.hpp: deletions, batches, changes, leaving, snapshots, the shared map and live views.

#include <type_traits>

#include "uninterrupted.h"
#include "wrapper.h"

using namespace std::chrono_literals;

namespace {

static_assert(std::is_nothrow_move_constructible_v<plasmid::Batch>);
static_assert(!std::is_copy_constructible_v<plasmid::Batch>);

// Chaining on a temporary batch returns it by value, so no reference can dangle.
using Chained = decltype(std::declval<plasmid::Batch>().set("k", "v").delete_key("l"));
static_assert(std::is_same_v<Chained, plasmid::Batch>);

// An arbitrary start time.
const std::chrono::system_clock::time_point START{490000h};

using plasmid::ChangeKind;
using plasmid::Presence;

void writing() {
  plasmid::Host a("a", plasmid::Config().set_auto_compact(false)), b("b");
  CHECK(a.set("k", "") == 1);
  CHECK(a.delete_key("k") == 2 && a.delete_key("k") == 2);
  CHECK(a.get("k") == std::nullopt);
  const auto history = a.history("a", "k");
  CHECK(history.size() == 2);
  CHECK(history[0].value == std::nullopt && history[0].version == 2 && history[1].value == "");
  CHECK(a.entries("a").empty());
  CHECK(a.entries("a", plasmid::Order::by_version).size() == 2);

  a.tick(START);
  CHECK(a.set_expiring("short", "v", 10ms) == 3);
  CHECK(a.set_expiring("long", "v", 1h) == 4);
  a.tick(START + 10ms);
  CHECK(a.get("long") == "v");
  CHECK(a.get("short") == std::nullopt);
  CHECK(a.compacted_version("a") == 0 && a.compacted_version("nobody") == std::nullopt);
  CHECK(a.compact(1) == 1 && a.compacted_version("a") == 1);
  const auto reached = a.compact();
  CHECK(reached >= 5 && a.compacted_version("a") == reached);
  fails_with(PLASMID_LIMIT, "version", [&] { a.compact(1000); });
}

void batches() {
  plasmid::Host host("a", plasmid::Config().set_max_key_bytes(3));
  host.set("old", "v");
  CHECK(host.batch().set("x", "1").set("y", "2").delete_key("old").commit() == 2);
  CHECK(host.get("x") == "1" && host.get("y") == "2" && host.get("old") == std::nullopt);
  auto batch = host.batch();
  batch.set("long", "v");
  fails_with(PLASMID_LIMIT, "key_bytes", [&] { batch.commit(); });
  batch = host.batch();
  CHECK(batch.commit() == 2);

  // A batch can outlive its host. A batch that was moved from throws.
  batch.set("z", "3");
  {
    const plasmid::Host gone = std::move(host);
  }
  auto moved = std::move(batch);
  CHECK(moved.commit() == 3);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { batch.set("k", "v"); });
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { (void)host.batch(); });
}

void following() {
  plasmid::Host a("a"), b("b");
  a.set("load", "1");
  a.set("empty", "");
  b.set("own", "v");
  run_round(a, b);
  std::size_t joins = 0, sets = 0;
  auto changes = b.changes();
  for (const auto& change : changes) {
    joins += change.kind == ChangeKind::join;
    sets += change.kind == ChangeKind::set;
    if (change.key == "load") {
      CHECK(change.participant == "a" && change.value == "1" && change.version == 1);
      CHECK(change.generation == a.generation());
    }
  }
  CHECK(joins == 2 && sets == 3);
  CHECK(changes.begin() == changes.end());

  // Each loop continues where the last one has stopped, also after a break.
  a.set("load", "2");
  a.delete_key("empty");
  run_round(a, b);
  for (const auto& change : changes) {
    CHECK(change.key == "load" && change.value == "2");
    break;
  }
  auto next = changes.begin();
  CHECK(next->kind == ChangeKind::delete_key && (*next).key == "empty");
  CHECK(++next == changes.end());

  auto of_a = b.changes("", "a"), of_own = b.changes("own");
  CHECK(std::distance(of_a.begin(), of_a.end()) == 2);
  CHECK(std::distance(of_own.begin(), of_own.end()) == 3);
  a.leave();
  b.set("own", "w");
  run_round(a, b);
  CHECK(of_a.begin()->kind == ChangeKind::leave && of_a.begin() == of_a.end());
  // A reader can be moved, and can outlive its host.
  {
    const plasmid::Host gone = std::move(b);
  }
  auto moved = std::move(changes);
  CHECK(std::distance(moved.begin(), moved.end()) == 2);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { (void)changes.begin(); });
}

void waiting() {
  plasmid::Host a("a"), b("b");
  auto news = a.news();
  auto changes = a.changes();
  const auto version = a.set("k", "v");
  CHECK(news.fd() >= 0);
  for (int i = 0; i < 3; i++) {
    CHECK(news.wait());
    int count = 0;
    for (const auto& change : changes) count += change.key == "k";
    CHECK(count == 1 && !news.wait(1ms));
    a.set("k", "v");
  }
  fails_with(PLASMID_TIMED_OUT, "knows 0 other hosts", [&] { a.wait_seen(0ms); });
  run_round(b, a);
  run_round(b, a);
  a.wait_seen(0ms, version);
  fails_with(PLASMID_TIMED_OUT, "but 2 must have version 1", [&] { a.wait_seen(1ms, version, 2); });
  a.wait_seen_by(0ms, version, UINT64_MAX, 0);
  fails_with(PLASMID_INVALID_ARGUMENT, "machine", [&] { a.wait_seen_by(0ms, version, 1, 1); });
  a.close();
  CHECK(news.wait());
  fails_with(PLASMID_CLOSED, "PLASMID_CLOSED", [&] { (void)news.wait(); });
}

void waiting_through_signals() {
  plasmid::Host a("a"), b("b");
  auto news = a.news();
  const auto version = a.set("k", "v");
  const std::chrono::milliseconds timeout(WAIT_MS);
  const auto sender = start_signals();
  CHECK(news.wait_uninterrupted());
  CHECK(!news.wait());
  WAITS(CHECK(!news.wait_uninterrupted(timeout)));
  WAITS(fails_with(PLASMID_TIMED_OUT, "but 2 must have version 1",
                   [&] { a.wait_seen_uninterrupted(timeout, version, 2); }));
  stop_signals(sender);
  run_round(b, a);
  run_round(b, a);
  a.wait_seen_uninterrupted(0ms, version);
  a.close();
  fails_with(PLASMID_CLOSED, "closed", [&] { a.wait_seen_uninterrupted(0ms); });
}

void leaving_and_rejoining() {
  plasmid::Host a("a"), b("b"), c("c");
  a.set("k", "v");
  b.set("k", "v");
  c.set("k", "v");
  run_round(a, b);
  run_round(c, b);
  CHECK(b.presence("a") == Presence::present && b.presence("nobody") == std::nullopt);
  CHECK(b.generation_of("a") == a.generation() && b.generation_of("nobody") == std::nullopt);
  CHECK(b.last_heard("nobody") == std::nullopt && b.staleness("nobody") == std::nullopt);
  run_round(a, b);
  run_round(a, b);
  CHECK(a.acked_version("b") == 1 && a.acked_version("nobody") == std::nullopt);
  CHECK(a.acked_by(1) == 1 && a.acked_by(2) == 0);

  CHECK(a.leave() == 2);
  fails_with(PLASMID_LEFT, "left", [&] { a.set("k", "w"); });
  run_round(a, b);
  CHECK(b.evict("c") == 2);
  fails_with(PLASMID_NOT_FOUND, "participant", [&] { b.evict("nobody"); });
  fails_with(PLASMID_INVALID_ARGUMENT, "itself", [&] { b.evict("b"); });
  const auto ids = [&](std::optional<Presence> presence) {
    std::string all;
    for (const auto& one : b.participants(presence)) {
      CHECK(one.presence == b.presence(one.id) && one.last_heard == b.last_heard(one.id));
      all += one.id;
    }
    return all;
  };
  CHECK(ids(Presence::present) == "b" && ids(Presence::left) == "a");
  CHECK(ids(Presence::evicted) == "c" && ids(std::nullopt) == "abc");
  CHECK(b.presence("a") == Presence::left && b.presence("c") == Presence::evicted);
  CHECK(b.forgotten() == 0);

  const auto generation = a.generation();
  CHECK(a.renew() > generation);
  a.set("k", "w");
  run_round(a, b);
  CHECK(b.presence("a") == Presence::present && b.get_from("a", "k") == "w");
  b.tick();
  run_round(a, b);
  b.tick(std::chrono::system_clock::now() + 5s);
  CHECK(b.last_heard("b") == 0ms && b.staleness("b") == 0ms);
  CHECK(b.last_heard("a") >= 4s && b.staleness("a") < 1h);
  CHECK(ids(Presence::present) == "ab");
}

void snapshots() {
  plasmid::Host host("a", plasmid::Config().set_cluster("ours"));
  host.set("k", "v");
  const auto bytes = host.snapshot();
  const auto ours = plasmid::Config().set_cluster("ours").set_history(false);
  auto restored = plasmid::Host::restore(bytes, ours);
  CHECK(restored.id() == "a" && restored.get("k") == "v" && restored.set("k", "w") == 2);
  CHECK(restored.generation() > host.generation());
  CHECK(restored.history("a", "k").size() == 1);
  fails_with(PLASMID_FOREIGN, "cluster", [&] { (void)plasmid::Host::restore(bytes); });
  fails_with(PLASMID_MALFORMED, "",
             [&] { (void)plasmid::Host::restore(std::string("torn"), ours); });
  plasmid::Config config;
  const auto taken = std::move(config);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from",
             [&] { (void)plasmid::Host::restore(bytes, config); });
}

void durable(const std::string& dir) {
  const auto path = dir + "/of wrapper";
  const auto config = [&] { return plasmid::Config().set_path(path); };
  std::uint64_t generation = 0;
  {
    plasmid::Host host("a", config());
    host.set("k", "v");
    generation = host.generation();
    fails_with(PLASMID_IN_USE, "", [&] { plasmid::Host("a", config()); });
  }
  plasmid::Host host("a", config().set_relaxed(true));
  CHECK(host.get("k") == "v" && host.generation() == generation);
  host.close();
  fails_with(PLASMID_CLOSED, "closed", [&] { host.set("k", "w"); });
  CHECK(host.get("k") == "v");
  fails_with(PLASMID_FOREIGN, "", [&] { plasmid::Host("b", config()); });
}

void secrets() {
  const auto old = plasmid::new_secret(), fresh = plasmid::new_secret();
  plasmid::Host a("a", plasmid::Config().add_secret(old)), stranger("stranger");
  plasmid::Host b("b", plasmid::Config().add_secret(old).set_accept_unsealed(true));
  a.set("k", "v");
  run_round(a, b);
  CHECK(b.get_from("a", "k") == "v");
  run_round(stranger, b);
  b.set_secrets({fresh, old});
  fails_with(PLASMID_UNSEALED, "not sealed", [&] { (void)b.receive(stranger.initiate()); });
  fails_with(PLASMID_UNKNOWN_SECRET, "keyring", [&] { (void)a.receive(b.initiate()); });
  CHECK(b.refused_messages(PLASMID_UNSEALED) == 1 && b.refused_messages(PLASMID_MALFORMED) == 0);
  fails_with(PLASMID_INVALID_ARGUMENT, "32 random bytes", [&] { b.set_secrets({"short"}); });
}

using Map = std::map<std::string, std::string>;

// A const host can read the shared map, but not write it.
template <typename Host, typename = void>
constexpr bool writes = false;
template <typename Host>
constexpr bool
    writes<Host, std::void_t<decltype(std::declval<Host&>().shared().set("k", "v"))>> = true;
static_assert(writes<plasmid::Host> && !writes<const plasmid::Host>);

void shared_writes() {
  plasmid::Host a("a"), b("b");
  a.tick(START);
  b.tick(START);
  const auto first = a.shared().set("flag", "on");
  run_round(a, b);
  CHECK(b.shared().get("flag") == "on" && b.get("flag") == std::nullopt);
  const auto second = b.shared().set("flag", "off");
  b.shared().set(std::string("\0", 1), std::string(1000, 'v'));
  run_round(a, b);
  CHECK(second > first && a.shared().get("flag") == "off" && a.shared().key_count() == 2);

  const plasmid::Host& reader = a;
  Map found;
  for (const auto& [key, value] : reader.shared().entries()) found.emplace(key, value);
  CHECK((found == Map{{std::string("\0", 1), std::string(1000, 'v')}, {"flag", "off"}}));

  auto shared = a.shared();
  CHECK(shared.delete_key("flag") > second && shared.delete_key("flag") == std::nullopt);
  CHECK(shared.get("flag") == std::nullopt && shared.key_count() == 1);
  shared.set_expiring("lease", "a", 10s);
  a.tick(START + 9s);
  CHECK(shared.get("lease") == "a");
  a.tick(START + 10s);
  CHECK(shared.get("lease") == std::nullopt);
}

void shared_changes() {
  plasmid::Host a("a"), b("b");
  a.tick(START);
  b.tick(START);
  auto changes = b.changes("flag");
  CHECK(std::distance(changes.begin(), changes.end()) == 1);  // b has joined.
  const auto version = a.shared().set("flag", "on");
  run_round(a, b);
  const auto change = *changes.begin();
  CHECK(changes.begin() == changes.end());
  CHECK(change.kind == plasmid::ChangeKind::set && change.is_shared && change.participant == "a");
  CHECK(change.key == "flag" && change.value == "on" && change.version == version);
  b.set("flag", "own");
  CHECK(!changes.begin()->is_shared && changes.begin() == changes.end());
}

void shared_errors() {
  plasmid::Host host("a", plasmid::Config().set_max_shared_keys(1));
  host.shared().set("k", "v");
  fails_with(PLASMID_LIMIT, "shared_keys", [&] { host.shared().set("l", "v"); });
  fails_with(PLASMID_LIMIT, "key_bytes", [&] { host.shared().set("", "v"); });

  plasmid::Host ahead("ahead");
  CHECK(host.shared().dropped() == 0);
  CHECK(host.shared().refusals() == 0 && host.shared().last_refusal() == std::nullopt);
  host.tick(START);
  ahead.tick(START + 24h * 30000);
  ahead.shared().set("k", "v");
  run_round(host, ahead);
  CHECK(host.shared().refusals() > 0 && host.shared().get("k") == "v");
  CHECK(host.shared().last_refusal()->find("ahead is 30000 days ahead") != std::string::npos);

  const plasmid::Host moved = std::move(host);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { host.shared().set("k", "v"); });
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { (void)host.shared().entries(); });
  CHECK(moved.shared().get("k") == "v");
}

void live_views() {
  plasmid::Host a("a"), b("b");
  const auto workers = a.live("worker");
  auto diffs = workers.diffs();
  CHECK(!workers.owner("job") && !diffs.next(0ms));
  a.set("worker", "1");
  b.set("worker", "2");
  run_round(a, b);
  CHECK(diffs.next()->added.size() == 2 && workers.entries().at(1).member == "b");
  const auto owners = workers.owners("job", 5);
  CHECK(owners.size() == 2 && workers.owner("job") == owners[0]);

  a.set("worker", "3");
  b.delete_key("worker");
  run_round(a, b);
  a.shared().set("worker", "shared");
  a.close();
  const auto diff = diffs.next().value();
  CHECK(diff.changed.at(0).old_value == "1" && diff.changed.at(0).value == "3");
  CHECK(diff.added.empty() && diff.removed.at(0).old_value == "2" && !diffs.next());
  CHECK(a.shared().live("work").entries().at(0).value == "shared");
}

void messages() {
  plasmid::Host a("a"), b("b");
  auto messages = a.messages("chat/");
  a.broadcast("chat/1", "to all");
  run_round(a, b);
  b.send("a", "chat/2", "to one");
  run_round(a, b);
  a.evict("b");
  a.close();
  CHECK(messages.next().value().value == "to all");
  const auto direct = messages.next().value();
  CHECK(!direct.is_gap && direct.sender == "b" && direct.topic == "chat/2");
  CHECK(messages.next().value().is_gap && !messages.next());
}

void totals() {
  const std::chrono::milliseconds hour(3600000);
  plasmid::Host a("a"), b("b");
  auto hits = b.totals("hits/");
  CHECK(a.totals("hits/").add("alice", 5, hour) == 5);
  run_round(a, b);
  CHECK(hits.add("alice", -7, 2 * hour) == -2 && hits.get("alice") == -2);
  CHECK(hits.ttl("alice").count() > 0 && hits.ttl("alice") <= hour);
  CHECK(hits.names() == std::vector<std::string>{"alice"});
  hits.clear_all();
  CHECK(hits.names().empty());
  CHECK(hits.add("alice", 1, hour) == 1);
  hits.clear("alice");
  CHECK(hits.get("alice") == 0);
}

void shared_ttl() {
  plasmid::Host host("a");
  // A time of the program's own stands still between ticks.
  host.tick(std::chrono::system_clock::time_point(std::chrono::seconds(1700000000)));
  host.shared().set_expiring("sale", "on", std::chrono::minutes(1));
  CHECK(host.shared().ttl("sale") == std::chrono::minutes(1));
  host.shared().set("sale", "on");
  CHECK(!host.shared().ttl("sale") && !host.shared().ttl("unknown"));
}

void warnings() {
  // With a random seed, a host has no time until its first tick.
  plasmid::Host host("a", plasmid::Config().set_seed(1));
  host.keep_warnings();
  host.shared().set("sale", "on");
  host.tick();
  CHECK(host.take_warning().value_or("").find("before its first tick") != std::string::npos);
  CHECK(!host.take_warning());
}

}  // namespace

int main(int argc, char** argv) {
  writing();
  batches();
  following();
  waiting();
  waiting_through_signals();
  leaving_and_rejoining();
  snapshots();
  secrets();
  shared_writes();
  shared_changes();
  shared_errors();
  live_views();
  messages();
  totals();
  shared_ttl();
  warnings();
  durable(argc > 1 ? argv[1] : ".");
  return 0;
}
