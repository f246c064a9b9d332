// Publishes its load, and prints all writes in its cluster until SIGINT or SIGTERM.
// Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".

#include <csignal>
#include <iostream>
#include <plasmid.hpp>

int main(int argc, char** argv) {
  plasmid::Node node(argc > 1 ? argv[1] : "shop");  // its destructor leaves the cluster
  static auto changes = node.host().watch();
  for (int number : {SIGINT, SIGTERM}) std::signal(number, [](int) { changes.stop(); });

  node.host().set("load", "17");                            // only this node writes this key
  if (argc > 2) node.host().shared().set("sale", argv[2]);  // every node may write this key

  for (const auto& change : changes)
    if (change.kind == plasmid::ChangeKind::set)
      std::cout << change.participant << ": " << change.key << " is " << change.value
                << std::endl;
}
