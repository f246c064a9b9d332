// Deprecated names of plasmid.hpp, for the test of their warnings. `make test-compat` checks the
// results of all such names, with this file of release 5af267ac.

#include "wrapper.h"

int main() {
  plasmid::Host a("a", plasmid::Config().set_key_bytes(8)), b("b");
  a.set_expiring("k", "v", 10);
  const plasmid::Bytes message = a.initiate();
  CHECK(!b.receive(plasmid::View(message)).empty());
  const plasmid::Status present = plasmid::Presence::present;
  for (const std::string& id : a.participants()) CHECK(a.len(id) == 1 && a.status(id) == present);
  CHECK(!a.changes("", 3).more);
  return 0;
}
