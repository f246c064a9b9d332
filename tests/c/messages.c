// Messages with invalid arguments, and a reader that outlives its host.

#include "arguments.h"
#include "hosts.h"

static plasmid_message message;

static void wrong_arguments(plasmid_host *host, plasmid_messages *messages) {
  INVALID(plasmid_host_broadcast(NULL, BYTES("t"), BYTES("v")));
  INVALID(plasmid_host_broadcast(host, BYTES("t"), NULL, 1));
  INVALID(plasmid_host_send(host, "a", TOO_LONG, BYTES("t"), BYTES("v")));
  FAILS(messages, plasmid_host_messages(host, NULL, 1, &created));
  INVALID(plasmid_messages_next(messages, 0, NULL));
  INVALID(plasmid_messages_post(messages, NULL, 1));
}

int main(void) {
  plasmid_host *a = new_host("a", NULL);
  plasmid_messages *messages;
  OK(plasmid_host_messages(a, BYTES("chat/"), &messages));
  CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_messages_next(messages, 1, &message));

  OK(plasmid_host_broadcast(a, BYTES("chat/1"), BYTES("hello")));
  wrong_arguments(a, messages);
  OK(plasmid_host_close(a));
  plasmid_host_free(a);
  OK(plasmid_messages_next(messages, UINT64_MAX, &message));
  CHECK(SLICE_IS("a", message.sender) && SLICE_IS("hello", message.value));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_messages_next(messages, UINT64_MAX, &message));
  plasmid_messages_free(messages);
  return 0;
}
