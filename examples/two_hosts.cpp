#include <iostream>
#include <plasmid.hpp>

int main() {
  plasmid::Host a("a"), b("b");
  a.set("color", "red");
  b.set("shape", "round");

  // One round: a starts, and the hosts answer each other until there is no answer. In a real
  // program, these bytes cross a network.
  auto to_b = a.initiate();
  while (!to_b.empty()) {
    const auto to_a = b.receive(to_b).message;
    to_b = a.receive(to_a).message;
  }

  std::cout << "a knows that b's shape is " << a.get_from("b", "shape").value() << '\n'
            << "b knows that a's color is " << b.get_from("a", "color").value() << '\n';
}
