// plasmid.hpp: ranges of changes, their ends, and what a read allocates.

#include <ranges>
#include <thread>

#include "nodes.h"
#include "wrapper.h"

using namespace std::chrono_literals;

namespace {

static_assert(std::ranges::input_range<plasmid::Changes>);
static_assert(std::ranges::input_range<plasmid::Watch>);

using Keys = std::vector<std::string>;

const std::string cluster = "test-of-ranges-" + std::to_string(getpid());

bool is_set(const plasmid::Change& change) { return change.kind == plasmid::ChangeKind::set; }

template <typename Range>
Keys keys_of(Range&& changes) {
  Keys keys;
  for (const auto& change : changes) keys.push_back(change.key);
  return keys;
}

void views() {
  plasmid::Host host("a");
  host.set("x", "1");
  host.set("y", "2");
  auto changes = host.changes();
  CHECK((keys_of(changes | std::views::filter(is_set)) == Keys{"x", "y"}));

  // After its last item, `take` waits for no further change.
  auto watch = host.watch("y");
  CHECK((keys_of(watch | std::views::take(2)) == Keys{"", "y"}));
  host.set("y2", "3");
  host.close();
  CHECK((keys_of(watch) == Keys{"y2"}));
  CHECK(keys_of(watch).empty());
}

void closing_ends_the_loops() {
  plasmid::Node node(plasmid::Config().set_cluster(cluster));
  auto watch = node.host().watch();
  auto news = node.host().news();
  auto changes = node.host().changes();
  Keys watched;
  {
    std::jthread first([&] { watched = keys_of(watch | std::views::filter(is_set)); });
    std::jthread second([&] {
      while (news.wait_uninterrupted()) keys_of(changes);
    });
    node.host().shared().set_expiring("last", "word", 1h);
    node.close();
  }
  CHECK((watched == Keys{"last"}));
  fails_with(PLASMID_CLOSED, "closed", [&] { (void)news.wait_uninterrupted(); });
  fails_with(PLASMID_CLOSED, "closed", [&] { (void)news.wait(0ms); });
}

void stopping_ends_the_range() {
  plasmid::Node node(plasmid::Config().set_cluster(cluster));
  node.host().set("x", "1");
  for (int round = 0; round < 20; round++) {
    std::atomic<bool> has_seen = false;
    std::jthread thread([&](std::stop_token stop) {
      for (const auto& change : node.host().watch(stop)) has_seen = has_seen || is_set(change);
    });
    while (round % 2 == 0 && !has_seen) std::this_thread::yield();
  }

  std::stop_source source;
  auto watch = node.host().watch(source.get_token());
  auto moved = std::move(watch);
  source.request_stop();
  CHECK(keys_of(moved).empty());
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { keys_of(watch); });
}

void a_view_survives_a_move() {
  struct Service {
    plasmid::Node node{cluster};
    plasmid::Shared flags = node.host().shared();
  };
  std::vector<Service> services(1);
  services.reserve(services.capacity() + 1);
  services[0].flags.set_expiring("sale", "on", 1h);
  CHECK(services[0].node.host().shared().get("sale") == "on");
}

void a_read_allocates_only_its_result() {
  plasmid::Host host("a");
  host.tick();
  for (const std::size_t length : {0, 2, 20, 256, 257, 5000}) {
    const std::string value(length, 'v');
    host.shared().set("key", value);
    const auto found = host.shared().get("key");
    CHECK(found == value && found->capacity() <= value.capacity());
  }
}

}  // namespace

int main() {
  views();
  closing_ends_the_loops();
  stopping_ends_the_range();
  a_view_survives_a_move();
  a_read_allocates_only_its_result();
  return 0;
}
