// plasmid.hpp: nodes.

#include <type_traits>

#include "nodes.h"
#include "wrapper.h"

using namespace std::chrono_literals;

namespace {

static_assert(std::is_nothrow_move_constructible_v<plasmid::Node>);
static_assert(std::is_nothrow_move_assignable_v<plasmid::Node>);
static_assert(!std::is_copy_constructible_v<plasmid::Node>);

const std::string cluster = "test-of-nodes-" + std::to_string(getpid());

void two_nodes() {
  plasmid::Node a(plasmid::Config().set_cluster(cluster).set_text("zone", "west"), "a"), b(cluster);
  a.wait_ready();
  b.wait_ready(10min);
  a.wait_joined();
  b.wait_joined(10min);
  a.host().shared().set("flag", "on");
  const auto news = b.host().news();
  for (auto changes = b.host().changes(); b.host().shared().get("flag") != "on";) {
    CHECK(news.wait(10min));
    for (const auto& change : changes) CHECK(change.kind != plasmid::ChangeKind::conflict);
  }

  const auto members = b.members();
  CHECK(members.size() == 2 && members[0].id < members[1].id);
  for (const auto& member : members) {
    CHECK(member.state == plasmid::MemberState::alive && !member.id.empty());
    CHECK(member.address == (member.id == "a" ? a : b).address());
  }
  CHECK(b.place("a").zone == "west" && b.place("a").machine.value_or("").size() == 12);
  CHECK(!b.place(b.host().id()).zone && !b.place("nobody").machine);
  CHECK(b.stats().rounds > 0 && b.stats().bytes_out > 0);
  CHECK(b.report().find(b.host().id()) != std::string::npos);
  CHECK(!b.event(UINT64_MAX, 0ms));
  fails_with(PLASMID_ADDRESS, "10.0.0.7", [&] { b.join("10.0.0.7"); });

  // The host moves with its node, and is closed with it.
  plasmid::Node moved = std::move(a);
  CHECK(moved.host().id() == "a");
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { (void)a.members(); });
  moved.close();
  CHECK(moved.host().shared().get("flag") == "on");
  fails_with(PLASMID_CLOSED, "closed", [&] { moved.host().set("k", "v"); });
  b.leave(10min);
}

void options() {
  const auto config = plasmid::Config().set_cluster(cluster).set_listen("").keep_events();
  plasmid::Node node(config);
  CHECK(!node.address());
  fails_with(PLASMID_TIMED_OUT, "node", [&] { node.wait_joined(0ms); });
  node.join("127.0.0.1:1");
  const auto event = node.event(0);
  CHECK(event && event->number == 1 && !event->text.empty());
  fails_with(PLASMID_ADDRESS, "10.0.0.7", [] {
    plasmid::Node(plasmid::Config().set_cluster(cluster).add_seed("10.0.0.7"));
  });
  fails_with(PLASMID_STORE, "directory", [] {
    plasmid::Node(plasmid::Config().set_cluster(cluster).set_data_dir("/dev/null/data"));
  });
  fails_with(PLASMID_ADDRESS, "advertise", [] {
    plasmid::Node(plasmid::Config().set_cluster(cluster).set_advertise("a name"));
  });
  fails_with(PLASMID_INVALID_ARGUMENT, "cluster", [] { plasmid::Node(""); });
  plasmid::Config gone;
  const plasmid::Config taken = std::move(gone);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { plasmid::Node{gone}; });
}

void environment() {
  auto defaults = plasmid::Config().set_text("id", "default").set_text("key_bytes", "1KiB");
  CHECK(setenv("PLASMID_CLUSTER", cluster.c_str(), 1) == 0);
  CHECK(plasmid::Node::from_env(defaults).host().id() == "default");
  CHECK(setenv("PLASMID_ID", "variable", 1) == 0);
  CHECK(plasmid::Node::from_env().host().id() == "variable");
  CHECK(plasmid::Node(defaults.read_env()).host().id() == "variable");
  CHECK(setenv("PLASMID_KEY_BYTES", "many", 1) == 0);
  fails_with(PLASMID_INVALID_ARGUMENT, "PLASMID_KEY_BYTES",
             [] { (void)plasmid::Node::from_env(); });
  fails_with(PLASMID_INVALID_ARGUMENT, "PLASMID_KEY_BYTES", [&] { defaults.read_env(); });
}

void monitoring(const std::string& dir) {
  plasmid::Node a(plasmid::Config().set_cluster(cluster), "a");
  plasmid::Node b(plasmid::Config().set_cluster(cluster).set_path(dir + "/state"), "b");
  for (auto* node : {&a, &b}) {
    node->host().set("load", "17");
    node->wait_joined(10min);
  }
  CHECK(!b.wait_closed(0ms));
  b.begin_close();
  CHECK(b.wait_closed(10min));
  const auto news = a.host().news();
  auto changes = a.host().changes();
  for (bool has_stopped = false; !has_stopped;) {
    CHECK(news.wait(10min));
    for (const auto& change : changes) has_stopped |= change.kind == plasmid::ChangeKind::stop;
  }
  CHECK(a.host().get_from_all("load").size() == 2);
  CHECK((a.host().get_from_alive("load") == std::map<std::string, std::string>{{"a", "17"}}));
  CHECK(a.counters().at("members_stopped") == 1);
  CHECK(a.metrics().find("plasmid_members{state=\"stopped\"} 1\n") != std::string::npos);

  // Nothing listens on these ports.
  CHECK(a.problems().empty());
  a.join("127.0.0.1:1,127.0.0.1:2");
  for (std::uint64_t last = 0; a.problems().size() < 2;) last = a.event(last, 10min).value().number;
  for (const auto& problem : a.problems()) {
    CHECK(problem.find("127.0.0.1:") != std::string::npos);
    CHECK(problem.find('\n') == std::string::npos);
  }
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 2);
  two_nodes();
  options();
  monitoring(argv[1]);
  environment();
  return 0;
}
