// Prints each new value of the shared keys below "flags/", until its input ends.
// Usage: PLASMID_CLUSTER=shop ./flags

#include <iostream>
#include <limits>
#include <plasmid.hpp>
#include <ranges>
#include <thread>

int main() try {
  auto node = plasmid::Node::from_env();

  std::jthread printer([&](std::stop_token stop) {
    const auto is_flag = [](const plasmid::Change& change) {
      return change.is_shared && change.kind == plasmid::ChangeKind::set;
    };
    auto changes = node.host().watch(stop, "flags/");
    for (const auto& change : changes | std::views::filter(is_flag))
      std::cout << change.key << " is " << change.value << std::endl;
  });

  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  // The destructors stop the thread, and then close the node.
} catch (const plasmid::Error& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
