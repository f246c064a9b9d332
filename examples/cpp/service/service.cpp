// A service that divides 256 shards among its members. It prints how many it owns.
//
// Usage: service IPV4 PORT METRICS_FILE
//
// Variables such as PLASMID_SEEDS and PLASMID_SECRETS_FILE configure it. SIGHUP reads that file
// again. SIGTERM hands the shards over, and ends the service.

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>

#include "shards.hpp"

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

volatile std::sig_atomic_t must_stop = 0;
volatile std::sig_atomic_t must_reload = 0;

sockaddr_in parse(const std::string& address) {
  const auto colon = address.find(':');
  sockaddr_in parsed{};
  parsed.sin_family = AF_INET;
  parsed.sin_port = htons(static_cast<std::uint16_t>(std::stoi(address.substr(colon + 1))));
  inet_pton(AF_INET, address.substr(0, colon).c_str(), &parsed.sin_addr);
  return parsed;
}

int open_socket(const std::string& address) {
  const sockaddr_in own = parse(address);
  const int udp = socket(AF_INET, SOCK_DGRAM, 0);
  if (udp < 0 || bind(udp, reinterpret_cast<const sockaddr*>(&own), sizeof own) != 0) {
    throw std::runtime_error(address + ": " + std::strerror(errno));
  }
  return udp;
}

// Sends what is due. Then waits for one datagram, the gossiper's timeout or a signal.
void gossip(plasmid::Gossiper& gossiper, int udp) {
  for (const auto& [address, data] : gossiper.transmit()) {
    const sockaddr_in to = parse(address);
    const auto* target = reinterpret_cast<const sockaddr*>(&to);
    if (sendto(udp, data.data(), data.size(), 0, target, sizeof to) < 0) {
      gossiper.on_send_error(address, std::strerror(errno));
    }
  }
  pollfd readable{udp, POLLIN, 0};
  if (poll(&readable, 1, static_cast<int>(gossiper.timeout().count())) <= 0) return;

  static char buffer[65536];
  sockaddr_in from{};
  socklen_t from_length = sizeof from;
  auto* source = reinterpret_cast<sockaddr*>(&from);
  const ssize_t length = recvfrom(udp, buffer, sizeof buffer, MSG_DONTWAIT, source, &from_length);
  if (length < 0) return;
  const std::string ip = inet_ntoa(from.sin_addr);
  gossiper.receive(std::string_view(buffer, static_cast<std::size_t>(length)),
                   ip + ":" + std::to_string(ntohs(from.sin_port)));
}

// A service with an HTTP server returns the text from its route /metrics instead.
void write_metrics(const plasmid::Gossiper& gossiper, const std::string& path) {
  std::ofstream(path + ".new") << gossiper.metrics();
  std::rename((path + ".new").c_str(), path.c_str());
}

// A wrong file leaves the old secrets in place.
void reload_secrets(plasmid::Host& host) {
  const char* path = std::getenv("PLASMID_SECRETS_FILE");
  try {
    host.set_secrets_file(path ? path : "");
    std::cout << "reloaded the secrets" << std::endl;
  } catch (const plasmid::Error& error) {
    std::cerr << "service: " << error.what() << '\n';
  }
}

void serve(const std::string& address, const std::string& metrics_path) {
  const auto config = plasmid::Config().set_text("failure_timeout_ms", "1500").read_env();
  auto gossiper = plasmid::Gossiper::on_udp(config, address);
  const int udp = open_socket(address);
  const std::string id = gossiper.host().id();
  Shards shards(gossiper);

  for (auto report_at = Clock::now(); !must_stop; gossip(gossiper, udp)) {
    shards.update();
    if (must_reload) {
      must_reload = 0;
      reload_secrets(gossiper.host());
    }
    if (Clock::now() >= report_at) {
      report_at = Clock::now() + 1s;
      int owned = 0;
      for (int shard = 0; shard < 256; shard++) owned += shards.owner(shard) == id;
      std::cout << "owns " << owned << " shards" << std::endl;
      write_metrics(gossiper, metrics_path);
    }
  }

  // A real service goes on answering requests during the drain.
  const auto deadline = Clock::now() + 5s;
  while (!shards.drain() && Clock::now() < deadline) gossip(gossiper, udp);
  while (!gossiper.poll_close()) gossip(gossiper, udp);
}

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGTERM, [](int) { must_stop = 1; });
  std::signal(SIGINT, [](int) { must_stop = 1; });
  std::signal(SIGHUP, [](int) { must_reload = 1; });
  try {
    if (argc != 4) throw std::runtime_error("usage: service IPV4 PORT METRICS_FILE");
    serve(std::string(argv[1]) + ":" + argv[2], argv[3]);
  } catch (const std::exception& error) {
    std::cerr << "service: " << error.what() << '\n';
    return 1;
  }
}
