// plasmid.hpp without exceptions: an error is printed, and the program aborts. try_receive returns
// the error. This is compiled with -fno-exceptions, and linked with with_exceptions.cpp.

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <plasmid.hpp>

#include "check.h"

#ifdef __cpp_exceptions
#error "compile this with -fno-exceptions"
#endif

// Defined in with_exceptions.cpp.
bool an_error_is_thrown();

int main() {
  plasmid::Host a("a"), b("b");
  a.set("k", "v");
  const auto message = b.receive(a.initiate()).message;
  (void)b.receive(a.receive(message).message);
  CHECK(b.get_from("a", "k") == "v");
  CHECK(a.try_receive(std::string("not a message")).status == PLASMID_MALFORMED);

  // To handle a failed creation without aborting, create the host with the C API and adopt it.
  plasmid_host* created = nullptr;
  CHECK(plasmid_host_new("", 0, nullptr, &created) == PLASMID_LIMIT);
  plasmid_host_free(created);
  CHECK(plasmid_host_new("c", 1, nullptr, &created) == PLASMID_OK);
  CHECK(plasmid::Host::adopt(created).id() == "c");

  CHECK(an_error_is_thrown());
  int ends[2];
  CHECK(pipe(ends) == 0);
  const pid_t pid = fork();
  CHECK(pid >= 0);
  if (pid == 0) {
    dup2(ends[1], STDERR_FILENO);
    plasmid::Host("");
    _exit(0);
  }
  int status = 0;
  CHECK(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
  char printed[256] = {0};
  CHECK(read(ends[0], printed, sizeof printed - 1) > 0);
  CHECK(std::strstr(printed, "plasmid: PLASMID_LIMIT: id_bytes") == printed);
  return 0;
}
