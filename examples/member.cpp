// Publishes its load, and prints everything that the members of its cluster write.
// Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".

#include <iostream>
#include <plasmid.hpp>

int main(int argc, char** argv) {
  plasmid::Node node(argc > 1 ? argv[1] : "shop");
  node.host().set("load", "17");                            // only this node writes this key
  if (argc > 2) node.host().shared().set("sale", argv[2]);  // every node may write this key

  auto news = node.host().news();
  auto changes = node.host().changes();
  while (news.wait_uninterrupted())
    for (const auto& change : changes)
      if (change.kind == plasmid::ChangeKind::set)
        std::cout << change.participant << ": " << change.key << " is " << change.value
                  << std::endl;
}
