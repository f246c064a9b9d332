#include <iostream>
#include <plasmid.hpp>

int main() {
  plasmid::Host a("a"), b("b");
  a.set("color", "red");
  b.set("shape", "round");

  // One round: a starts, and the hosts answer each other until there is no answer. In a real
  // program, the messages cross a network.
  auto message = a.initiate();
  for (auto* to = &b; !message.empty(); to = to == &b ? &a : &b)
    message = to->receive(message).message;

  std::cout << "a knows that b's shape is " << a.get_from("b", "shape").value() << '\n'
            << "b knows that a's color is " << b.get_from("a", "color").value() << '\n';
}
