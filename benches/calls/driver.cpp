// Times the calls of table.toml in C++. benches/calls.py inserts them, and explains the protocol.
#include <ctime>
#include <fstream>
#include <iostream>
#include <iterator>
#include <plasmid.hpp>
#include <thread>

using namespace plasmid;
using namespace std::chrono_literals;

const char *KEY = "few/0", *VALUE = "a value of thirty-two characters", *FEW = "few/";
const char *MEMBER = "m0";
const auto DAY = 24h;
const auto WAIT = 10s;

const char *fresh() {
  static unsigned turn;
  return &"ab"[++turn % 2];
}

void pull(Host &target, Host &source) {
  auto stream = target.create_stream();
  auto exchange = source.exchange();
  while (!stream.finished()) {
    if (auto bytes = stream.transmit(); !bytes.empty()) exchange.receive(bytes);
    if (auto bytes = exchange.transmit(); !bytes.empty()) stream.receive(bytes);
  }
}

double now() {
  timespec time;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return double(time.tv_sec) + double(time.tv_nsec) / 1e9;
}

int main(int, char **arguments) {
  std::ifstream file("snapshot", std::ios::binary);
  const Bytes snapshot(std::istreambuf_iterator<char>(file), {});
  const auto options = Config().set_cluster("calls");
  const auto copy = [&] { return Host::restore(snapshot, options); };
  Host host = copy(), spare = copy(), watched = copy();
  Host peer("peer", options), guest("guest", options), gossiped("gossiped", options);
  pull(peer, host), pull(host, peer), pull(gossiped, host);
  Gossiper gossiper(gossiped, "here");
  Node node(options, "node");
  node.wait_ready(WAIT);
  pull(node.host(), host);
  Node mate(options, "mate");
  mate.wait_joined(WAIT);
  for (int readers = std::stoi(arguments[1]); readers--;) {
    std::thread([reader = watched.messages("other/")]() mutable { reader.next(); }).detach();
  }
  auto shared = host.shared();
  auto totals = host.totals(FEW);

  for (int call, count; std::cin >> call >> count; std::cout.flush()) {
    // The calls go here.
  }
}
