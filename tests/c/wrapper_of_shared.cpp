// plasmid.hpp: the shared map.

#include <type_traits>

#include "wrapper.h"

using namespace std::chrono_literals;

namespace {

// An arbitrary start time.
const std::chrono::system_clock::time_point START{490000h};

using Map = std::map<std::string, std::string>;

// A const host can read the shared map, but not write it.
template <typename Host, typename = void>
constexpr bool writes = false;
template <typename Host>
constexpr bool
    writes<Host, std::void_t<decltype(std::declval<Host&>().shared().set("k", "v"))>> = true;
static_assert(writes<plasmid::Host> && !writes<const plasmid::Host>);

void writing() {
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

void following() {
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

void errors() {
  plasmid::Host host("a", plasmid::Config().set_max_shared_keys(1));
  host.shared().set("k", "v");
  fails_with(PLASMID_LIMIT, "shared_keys", [&] { host.shared().set("l", "v"); });
  fails_with(PLASMID_LIMIT, "key_bytes", [&] { host.shared().set("", "v"); });

  plasmid::Host ahead("ahead");
  CHECK(host.shared().dropped() == 0);
  CHECK(host.shared().refusals() == 0 && host.shared().last_refusal() == std::nullopt);
  host.tick(START);
  ahead.tick(START + 24h * 1000);
  ahead.shared().set("k", "v");
  run_round(host, ahead);
  CHECK(host.shared().refusals() > 0 && host.shared().get("k") == "v");
  CHECK(host.shared().last_refusal()->find("ahead is 1000 days ahead") != std::string::npos);

  const plasmid::Host moved = std::move(host);
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { host.shared().set("k", "v"); });
  fails_with(PLASMID_INVALID_ARGUMENT, "moved from", [&] { (void)host.shared().entries(); });
  CHECK(moved.shared().get("k") == "v");
}

}  // namespace

int main() {
  writing();
  following();
  errors();
  return 0;
}
