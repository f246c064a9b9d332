#include "shards.hpp"

#include <cassert>
#include <set>

using namespace std::chrono_literals;

struct Member {
  explicit Member(const std::string& name)
      : gossiper(plasmid::Config()
                     .set_text("id", name)
                     .set_text("advertise", name)
                     .set_text("seeds", "a,b")
                     .set_text("failure_timeout_ms", "1500")) {}
  plasmid::Gossiper gossiper;
  Shards shards{gossiper};
};

std::map<std::string, Member> members;               // the fake network
plasmid::Gossiper::Clock::time_point now(480'000h);  // the fake clock, at a fixed date

void run(std::chrono::milliseconds time) {
  for (const auto end = now + time; now < end; now += 10ms) {
    for (auto& [sender, member] : members) {
      for (const auto& [address, data] : member.gossiper.transmit(now)) {
        if (members.count(address)) members.at(address).gossiper.receive(data, sender, now);
      }
      member.shards.update();
    }
  }
}

std::set<std::string> owners_at(const std::string& name) {
  std::set<std::string> owners;
  for (int shard = 0; shard < 256; shard++) owners.insert(*members.at(name).shards.owner(shard));
  return owners;
}

int main() {
  for (const char* name : {"a", "b", "c"}) members.try_emplace(name, name);
  run(5s);
  assert((owners_at("a") == std::set<std::string>{"a", "b", "c"}));

  while (!members.at("c").shards.drain()) run(10ms);
  assert((owners_at("a") == std::set<std::string>{"a", "b"}));

  members.erase("b");  // a crash
  run(3s);
  assert((owners_at("a") == std::set<std::string>{"a"}));
}
