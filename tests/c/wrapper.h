// Helpers for the tests of plasmid.hpp.

#pragma once

#include <plasmid.hpp>

#include "check.h"

namespace {

// Check that `call` throws an Error with `status`, whose text contains `word`.
template <typename Call>
void fails_with(plasmid_status status, const char* word, Call call) {
  try {
    call();
  } catch (const plasmid::Error& error) {
    CHECK(error.status() == status);
    CHECK(std::strstr(error.what(), word) != nullptr);
    return;
  }
  std::fprintf(stderr, "expected an exception that mentions %s\n", word);
  std::exit(1);
}

// Run one round, initiated by `a`.
inline void run_round(plasmid::Host& a, plasmid::Host& b) {
  (void)b.receive(a.receive(b.receive(a.initiate()).message).message, 0);
}

}  // namespace
