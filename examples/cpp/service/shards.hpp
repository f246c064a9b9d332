#pragma once

#include <plasmid.hpp>

// Divides shards among the members that serve. It knows no socket and no clock.
class Shards {
 public:
  explicit Shards(plasmid::Gossiper& gossiper)
      : gossiper_(gossiper), servers_(gossiper.host().live("serving")) {}

  // Call this in each pass of the loop. A member that is not ready would own every shard.
  void update() {
    if (!has_started_ && gossiper_.is_ready()) {
      gossiper_.host().set("serving", "yes");
      has_started_ = true;
    }
  }

  // The id of the member that should serve a shard.
  std::optional<std::string> owner(int shard) const {
    return servers_.owner("shard/" + std::to_string(shard));
  }

  // Gives up all shards. Returns true when all live members know that. Keep serving until then.
  bool drain() {
    if (!drained_) {
      has_started_ = true;
      gossiper_.host().delete_key("serving");
      drained_ = gossiper_.host().receipt(0, UINT64_MAX);
    }
    return drained_->wait(std::chrono::milliseconds(0));
  }

 private:
  plasmid::Gossiper& gossiper_;
  plasmid::Live servers_;
  bool has_started_ = false;
  std::optional<plasmid::Receipt> drained_;
};
