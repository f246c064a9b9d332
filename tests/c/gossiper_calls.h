// Replays the recorded calls that create and use gossipers.

#pragma once

#include "words.h"

// Replay `gossiper ADDRESS SEED ...`.
static plasmid_status new_gossiper(plasmid_host *host, plasmid_gossiper **gossiper) {
  const plasmid_slice at = next_bytes();
  plasmid_gossiper_options options = {0};
  plasmid_slice seeds[16];
  size_t count = 0;
  for (char *word; (word = next());) {
    if (*word == 'x' && count < COUNT(seeds))
      seeds[count++] = bytes_of(word);
    else if (!sscanf(word, "budget=%zu", &options.budget) &&
             !sscanf(word, "interval_ms=%" SCNu64, &options.interval_ms) &&
             !sscanf(word, "bytes_per_second=%" SCNu64, &options.bytes_per_second) &&
             !sscanf(word, "failure_timeout_ms=%" SCNu64, &options.failure_timeout_ms) &&
             !sscanf(word, "evict_after_ms=%" SCNu64, &options.evict_after_ms))
      fault("unknown option", word);
  }
  plasmid_status status = plasmid_gossiper_new(host, at.data, at.len, &options, gossiper);
  for (size_t i = 0; !status && i < count; i++)
    status = plasmid_gossiper_add_seed(*gossiper, seeds[i].data, seeds[i].len);
  return status;
}

// Print `[ADDRESS,DATAGRAM]` for each datagram. The first call for each only asks for its length.
static plasmid_status transmit_all(plasmid_gossiper *gossiper, uint64_t now) {
  char address[PLASMID_MAX_ADDRESS_BYTES];
  plasmid_slice to = {address, 0};
  plasmid_status status;
  size_t len;
  int count = 0;
  fputc('[', printed);
  while ((status = plasmid_gossiper_transmit(gossiper, NULL, 0, &len, NULL, 0, &to.len, now)) ==
         PLASMID_BUFFER_TOO_SHORT) {
    buffer(len);
    OK(plasmid_gossiper_transmit(gossiper, out, len, &out_len, address, to.len, &to.len, now));
    print_comma(&count);
    fputc('[', printed);
    print_bytes(to);
    fputc(',', printed);
    with_bytes(PLASMID_OK);
    fputc(']', printed);
  }
  fputc(']', printed);
  return status;
}

static plasmid_status call_gossiper(plasmid_gossiper *on, const char *name) {
  if (strcmp(name, "transmit") == 0) return transmit_all(on, next_number());
  if (strcmp(name, "timeout_ms") == 0) return with_number(plasmid_gossiper_timeout(on, &number));
  if (strcmp(name, "receive") == 0) {
    const plasmid_slice data = next_bytes(), sender = next_bytes();
    return with_none(
        plasmid_gossiper_receive(on, data.data, data.len, sender.data, sender.len, next_number()));
  }
  if (strcmp(name, "add_seed") == 0) {
    const plasmid_slice seed = next_bytes();
    return with_none(plasmid_gossiper_add_seed(on, seed.data, seed.len));
  }
  if (strcmp(name, "has_left") != 0) fault("unknown call", name);
  uint32_t flag = 0;
  OK(plasmid_gossiper_has_left(on, &flag));
  fputs(flag ? "true" : "false", printed);
  return PLASMID_OK;
}
