// plasmid.hpp: a loop that blocks only in poll() can wait for everything, and ends with its node.

#include <poll.h>

#include "nodes.h"
#include "wrapper.h"

using namespace std::chrono_literals;

namespace {

const std::string cluster = "test-of-loops-" + std::to_string(getpid());

// Shared memory would deliver a write before anybody waits for it.
plasmid::Config config() {
  return plasmid::Config().set_cluster(cluster).set_text("shared_memory", "off");
}

// Call `is_done` after each signal, until it returns true.
template <typename Condition>
void await(const plasmid::News& news, Condition is_done) {
  while (!is_done()) {
    pollfd readable{news.fd(), POLLIN, 0};
    CHECK(poll(&readable, 1, static_cast<int>(TIMEOUT_MS)) == 1);
    news.try_wait();
  }
}

void a_node_from_its_start_to_its_end(const std::string& dir) {
  plasmid::Node peer(config(), "peer");
  plasmid::Node node(config().set_path(dir + "/state"), "node");
  auto& host = node.host();
  const auto news = host.news();
  auto messages = host.messages("");
  auto diffs = host.shared().live("").diffs();
  await(news, [&] { return node.is_ready(); });
  await(news, [&] { return node.is_joined(); });

  host.shared().set("sale", "on");
  auto receipt = host.receipt();
  auto impossible = host.receipt(0, 2);
  await(news, [&] { return receipt.wait(0ms); });
  CHECK(peer.host().shared().get("sale") == "on");
  CHECK(!impossible.wait(0ms));

  // Repeated short waits need no receipt.
  host.shared().set("sale", "off");
  await(news, [&] { return plasmid_host_wait_seen(host.handle(), 0, 1, 0) == PLASMID_OK; });
  CHECK(peer.host().shared().get("sale") == "off");

  host.broadcast("topic", "last");
  host.leave();
  receipt = host.receipt();
  await(news, [&] { return receipt.wait(0ms); });
  CHECK(peer.members().size() == 1);
  node.begin_close();
  await(news, [&] { return node.wait_closed(0ms); });

  // The readers of a closed host return what is left, and then nothing.
  CHECK(messages.try_next().value().value == "last");
  CHECK(diffs.try_next().value().added.at(0).key == "sale");
  news.try_wait();
  for (int turn = 0; turn < 3; turn++) {
    CHECK(!news.try_wait());
    CHECK(!messages.try_next());
    CHECK(!diffs.try_next());
    CHECK(!node.is_ready());
    CHECK(!node.is_joined());
  }
  fails_with(PLASMID_CLOSED, "closed", [&] { (void)impossible.wait(0ms); });
}

void nothing_yet_is_no_error() {
  plasmid::Node node(config());
  CHECK(!node.is_joined());
  CHECK(!node.host().receipt().wait(0ms));
  CHECK(!node.host().messages("").try_next());
  CHECK(!node.host().live("").diffs().try_next());

  plasmid::Host host("plain");
  fails_with(PLASMID_INVALID_ARGUMENT, "machine", [&] { (void)host.receipt(0, 1, 1); });
  auto news = host.news();
  CHECK(news.try_wait());
  CHECK(!news.try_wait());
  const auto taken = std::move(news);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { news.try_wait(); });
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 2);
  a_node_from_its_start_to_its_end(argv[1]);
  nothing_yet_is_no_error();
  return 0;
}
