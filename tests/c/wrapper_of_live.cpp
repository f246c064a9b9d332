// plasmid.hpp: live views.

#include "wrapper.h"

using namespace std::chrono_literals;

int main() {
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
