// A process of the demo. process.rs describes what it does.

#include <unistd.h>

#include <cinttypes>
#include <cstdio>
#include <plasmid.hpp>

// A checksum of the keys and values of all processes.
static std::string checksum(const plasmid::Host& host) {
  std::uint64_t checksum = 0xcbf29ce484222325;
  for (const auto& participant : host.participants())
    for (const auto& entry : host.entries(participant.id))
      if (entry.key != "checksum")
        for (const auto& part : {participant.id, entry.key, *entry.value})
          // A zero byte ends each part: c_str() has one after the last byte.
          for (std::size_t i = 0; i <= part.size(); i++)
            checksum = (checksum ^ static_cast<unsigned char>(part.c_str()[i])) * 0x100000001b3;
  char text[17];
  std::snprintf(text, sizeof text, "%016" PRIx64, checksum);
  return text;
}

int main(int argc, char** argv) {
  plasmid::Node node(argc > 1 ? argv[1] : "demo");
  auto& host = node.host();
  host.set("language", "C++");
  host.set("pid", std::to_string(getpid()));

  for (const auto& change : host.watch()) {
    if (!change.is_shared || change.kind != plasmid::ChangeKind::set) continue;
    if (change.key == "flag") host.set("flag", change.value);
    if (change.key == "check") host.set("checksum", change.value + " " + checksum(host));
    if (change.key == "stop") return 0;
  }
}
