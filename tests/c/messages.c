// Messages, also with invalid arguments.

#include "arguments.h"
#include "hosts.h"

static plasmid_message message;

static void wrong_arguments(plasmid_host *host, plasmid_messages *messages) {
  INVALID(plasmid_host_broadcast(NULL, BYTES("t"), BYTES("v")));
  INVALID(plasmid_host_broadcast(host, BYTES("t"), NULL, 1));
  INVALID(plasmid_host_send(host, "a", TOO_LONG, BYTES("t"), BYTES("v")));
  FAILS(messages, plasmid_host_messages(host, NULL, 1, &created));
  INVALID(plasmid_messages_next(messages, 0, NULL));
  CHECK_STATUS(PLASMID_NOT_FOUND,
               plasmid_host_send(host, BYTES("nobody"), BYTES("t"), BYTES("v")));
}

int main(void) {
  plasmid_host *a = host_of("a", NULL), *b = host_of("b", NULL);
  plasmid_messages *messages;
  OK(plasmid_host_messages(a, BYTES("chat/"), &messages));
  CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_messages_next(messages, 1, &message));

  OK(plasmid_host_broadcast(a, BYTES("chat/1"), BYTES("")));
  OK(plasmid_host_broadcast(a, BYTES("other"), BYTES("unread")));
  wrong_arguments(a, messages);
  OK(plasmid_messages_next(messages, 0, &message));
  CHECK(message.kind == PLASMID_MESSAGE && SLICE_IS("a", message.sender));
  CHECK(SLICE_IS("chat/1", message.topic) && SLICE_IS("", message.value));

  exchange(a, b);
  OK(plasmid_host_send(b, BYTES("a"), BYTES("chat/2"), BYTES("hello")));
  exchange(a, b);
  OK(plasmid_host_evict(a, BYTES("b"), NULL));
  OK(plasmid_host_close(a));
  plasmid_host_free(a);
  plasmid_host_free(b);
  OK(plasmid_messages_next(messages, UINT64_MAX, &message));
  CHECK(SLICE_IS("b", message.sender) && SLICE_IS("hello", message.value));
  OK(plasmid_messages_next(messages, UINT64_MAX, &message));
  CHECK(message.kind == PLASMID_GAP && SLICE_IS("b", message.sender) && !message.topic.data);
  CHECK_STATUS(PLASMID_CLOSED, plasmid_messages_next(messages, UINT64_MAX, &message));
  plasmid_messages_free(messages);
  return 0;
}
