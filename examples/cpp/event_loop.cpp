// Sets the shared key "sale", waits until peers have it, and closes its node. Meanwhile it prints
// all shared keys and messages. Only poll() blocks, so the loop could serve other descriptors too.
// Usage: PLASMID_CLUSTER=shop ./event_loop

#include <poll.h>

#include <iostream>
#include <optional>
#include <plasmid.hpp>

using namespace std::chrono_literals;

int main() try {
  auto node = plasmid::Node::from_env();
  auto& host = node.host();
  auto news = host.news();
  auto changes = host.changes();
  auto messages = host.messages("");

  enum class Step { joining, confirming, closing };
  auto step = Step::joining;
  std::optional<plasmid::Receipt> receipt;

  while (!node.wait_closed(0ms)) {
    pollfd readable{news.fd(), POLLIN, 0};
    poll(&readable, 1, -1);
    news.try_wait();  // drains the descriptor

    // The signal does not say what has happened, so look at everything.
    for (const auto& change : changes) {
      if (change.is_shared && change.kind == plasmid::ChangeKind::set)
        std::cout << change.key << " is " << change.value << std::endl;
    }
    while (auto message = messages.try_next())
      std::cout << message->sender << " says " << message->value << std::endl;

    if (step == Step::joining && node.is_joined()) {
      host.shared().set("sale", "on");
      receipt = host.receipt();
      step = Step::confirming;
    }
    if (step == Step::confirming && receipt->wait(0ms)) {
      std::cout << "confirmed" << std::endl;
      receipt.reset();
      node.begin_close();
      step = Step::closing;
    }
  }
} catch (const plasmid::Error& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
