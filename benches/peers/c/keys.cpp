// Measures the cost of a key through C. `keys own|shared|map|view COUNT` prints one line of JSON.
// `map` is a hash map behind a shared_mutex, and has only the times of reads.
#include <plasmid.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <shared_mutex>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

namespace {

using Value = std::array<char, 64>;
using Keys = std::vector<std::string>;

constexpr size_t HOT_KEYS = 10;
constexpr int READS = 500000;

double nanoseconds() {
  auto time = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration<double, std::nano>(time).count();
}

double private_bytes() {
  double size = 0, resident = 0, of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  return (resident - of_files) * static_cast<double>(sysconf(_SC_PAGESIZE));
}

void check(plasmid_status status) {
  if (status != PLASMID_OK) {
    std::fprintf(stderr, "keys: a call has returned the status %d\n", static_cast<int>(status));
    std::_Exit(1);
  }
}

// Starts a node, which runs until the process ends.
plasmid_host *start(size_t count) {
  plasmid_config *config;
  plasmid_node *node;
  plasmid_host *host;
  check(plasmid_config_new(&config));
  check(plasmid_config_set_cluster(config, PLASMID_TEXT("keys")));
  check(plasmid_config_set(config, PLASMID_TEXT("shared_keys"), count));
  check(plasmid_config_set(config, PLASMID_TEXT("keys_per_participant"), count));
  check(plasmid_config_set(config, PLASMID_TEXT("participant_bytes"), 1000 * count));
  check(plasmid_node_new(nullptr, 0, config, &node));
  check(plasmid_node_host(node, &host));
  return host;
}

// Returns the time of one read, while each of `count` threads reads among the first `span` keys.
template <typename Get>
double time_reads(const Keys &keys, size_t span, int count, Get get) {
  double began = nanoseconds();
  std::vector<std::thread> threads;
  while (count-- > 0) {
    threads.emplace_back([&] {
      Value value{};
      unsigned random = 1;
      for (int n = 0; n < READS; n++) {
        random = random * 1664525 + 1013904223 + static_cast<unsigned char>(value[n % 64]);
        get(keys[(random >> 8) % span], value);
      }
    });
  }
  for (auto &thread : threads) thread.join();
  return (nanoseconds() - began) / READS;
}

template <typename Get>
void print_reads(const Keys &keys, Get get) {
  double one = time_reads(keys, HOT_KEYS, 1, get), two = time_reads(keys, HOT_KEYS, 2, get);
  double any = time_reads(keys, keys.size(), 1, get);
  std::printf(R"({"hot": %f, "threads": %f, "get": %f)", one, two, any);
}

void measure_map(const Keys &keys) {
  std::unordered_map<std::string, Value> map;
  std::shared_mutex mutex;
  for (auto &key : keys) map[key] = {};
  print_reads(keys, [&](auto &key, Value &value) {
    std::shared_lock lock(mutex);
    value = map.at(key);
  });
}

// Starts a node, and reads its changes until it has seen all keys.
void join(size_t count) {
  double began = nanoseconds(), before = private_bytes();
  plasmid_host *host = start(count);
  std::atomic<double> longest = 0;
  std::thread([&] {
    for (size_t len;; usleep(1000)) {
      double asked = nanoseconds();
      plasmid_status status = plasmid_shared_get(host, PLASMID_TEXT("absent"), nullptr, 0, &len);
      if (status != PLASMID_NOT_FOUND) check(status);
      longest = std::max<double>(longest, nanoseconds() - asked);
    }
  }).detach();
  plasmid_news *news;
  plasmid_changes *changes;
  plasmid_change change;
  check(plasmid_news_new(host, &news));
  check(plasmid_host_changes(host, nullptr, &changes));
  for (size_t seen = 0; seen < count;) {
    check(plasmid_news_wait(news, 60000));
    while (plasmid_changes_next(changes, &change) == PLASMID_OK) {
      seen += change.kind == PLASMID_CHANGE_SET;
    }
  }
  double time = nanoseconds() - began, memory = (private_bytes() - before) / count;
  std::printf(R"(, "join": %f, "copy": %f, "stall": %f)", time / 1e6, memory, longest / 1e6);
  std::_Exit(0);
}

void measure_node(const Keys &keys, bool is_shared) {
  // The second process waits for the end of the pipe.
  int ends[2];
  if (pipe(ends) != 0) std::_Exit(1);
  if (char byte; fork() == 0 && close(ends[1]) == 0 && read(ends[0], &byte, 1) == 0) {
    join(keys.size());
  }
  plasmid_host *host = start(keys.size());
  auto set = is_shared ? plasmid_shared_set : plasmid_host_set;
  auto get = is_shared ? plasmid_shared_get : plasmid_host_get;
  usleep(200000);
  double before = private_bytes(), began = nanoseconds();
  for (auto &key : keys) check(set(host, key.data(), key.size(), Value{}.data(), 64, nullptr));
  double time = nanoseconds() - began, memory = private_bytes() - before;
  print_reads(keys, [&](auto &key, Value &value) {
    size_t len;
    check(get(host, key.data(), key.size(), value.data(), value.size(), &len));
  });
  std::printf(R"(, "insert": %f, "memory": %f)", time / keys.size(), memory / keys.size());
  close(ends[1]);
  wait(nullptr);
}

// Times a view of ten keys. Another key is written before each listing.
void measure_view(const Keys &keys) {
  plasmid_host *host = start(keys.size() + HOT_KEYS);
  auto set = [&](const std::string &key) {
    check(plasmid_shared_set(host, key.data(), key.size(), Value{}.data(), 64, nullptr));
  };
  for (auto &key : keys) set(key);
  for (size_t n = 0; n < HOT_KEYS; n++) set("few/" + std::to_string(n));
  constexpr int TURNS = 8, CALLS = 5000;
  auto time_sets = [&] {
    double began = nanoseconds();
    for (int n = 0; n < CALLS; n++) set(keys[n % HOT_KEYS]);
    return nanoseconds() - began;
  };
  double alone = 0, viewed = 0, listing = 0, calls = TURNS * CALLS;
  for (int turn = 0; turn < TURNS; turn++) {
    alone += time_sets();
    std::array<plasmid_live *, 10> views;
    for (auto &view : views) check(plasmid_shared_live(host, PLASMID_TEXT("few/"), &view));
    viewed += time_sets();
    for (int n = 0; n < CALLS; n++) {
      set(keys[n % HOT_KEYS]);
      plasmid_items *items;
      double began = nanoseconds();
      check(plasmid_live_entries(views[0], &items));
      plasmid_items_free(items);
      listing += nanoseconds() - began;
    }
    for (auto view : views) plasmid_live_free(view);
  }
  std::printf(R"({"list": %f, "set": %f, "slowdown": %f)", listing / calls, alone / calls,
              viewed / alone);
}

}  // namespace

int main(int count, char **words) {
  if (count != 3) return 2;
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  std::string kind = words[1];
  Keys keys(std::stoul(words[2]));
  for (size_t n = 0; n < keys.size(); n++) keys[n] = "flags/" + std::to_string(1000000000 + n);
  if (kind == "view") {
    measure_view(keys);
  } else {
    kind == "map" ? measure_map(keys) : measure_node(keys, kind == "shared");
  }
  std::puts("}");
  std::_Exit(0);
}
