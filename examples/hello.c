#include <plasmid.h>
#include <stdio.h>

int main(void) {
  plasmid_host *a, *b;
  plasmid_host_new(PLASMID_TEXT("a"), NULL, &a);  // if this fails, so does the next call on a
  plasmid_host_new(PLASMID_TEXT("b"), NULL, &b);
  if (plasmid_host_set(a, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL)) return 1;

  // The hosts answer each other until there is nothing more to say.
  char to_a[PLASMID_DATAGRAM_BYTES], to_b[PLASMID_DATAGRAM_BYTES];
  size_t to_a_len, to_b_len;
  if (plasmid_host_initiate(a, to_b, sizeof to_b, &to_b_len)) return 1;
  while (to_b_len > 0) {
    if (plasmid_host_receive(b, to_b, to_b_len, to_a, sizeof to_a, &to_a_len, NULL)) return 1;
    if (plasmid_host_receive(a, to_a, to_a_len, to_b, sizeof to_b, &to_b_len, NULL)) return 1;
  }

  char load[16];
  size_t len;
  if (plasmid_host_get_from(b, PLASMID_TEXT("a"), PLASMID_TEXT("load"), load, sizeof load, &len))
    return 1;
  printf("b knows that a's load is %.*s\n", (int)len, load);
  plasmid_host_free(a);
  plasmid_host_free(b);
}
