#include <plasmid.h>
#include <stdio.h>

int main(void) {
  plasmid_host *a, *b;
  char to_a[PLASMID_DATAGRAM_BYTES], to_b[PLASMID_DATAGRAM_BYTES], text[64];
  size_t len = 0;

  // If a host cannot be created, the next call on it returns the same error.
  plasmid_host_new(PLASMID_TEXT("a"), NULL, &a);
  plasmid_host_new(PLASMID_TEXT("b"), NULL, &b);
  plasmid_status status = plasmid_host_set(a, PLASMID_TEXT("color"), PLASMID_TEXT("red"), NULL);
  if (!status) status = plasmid_host_set(b, PLASMID_TEXT("shape"), PLASMID_TEXT("round"), NULL);

  // One round: a starts, and the hosts answer each other until there is no answer. In a real
  // program, these bytes cross a network.
  if (!status) status = plasmid_host_initiate(a, to_b, sizeof to_b, &len);
  while (!status && len > 0) {
    status = plasmid_host_receive(b, to_b, len, to_a, sizeof to_a, &len, NULL);
    if (!status) status = plasmid_host_receive(a, to_a, len, to_b, sizeof to_b, &len, NULL);
  }

  if (!status)
    status = plasmid_host_get_from(a, PLASMID_TEXT("b"), PLASMID_TEXT("shape"), text, sizeof text,
                                   &len);
  if (!status) printf("a knows that b's shape is %.*s\n", (int)len, text);
  if (!status)
    status = plasmid_host_get_from(b, PLASMID_TEXT("a"), PLASMID_TEXT("color"), text, sizeof text,
                                   &len);
  if (!status) printf("b knows that a's color is %.*s\n", (int)len, text);

  if (status) fprintf(stderr, "%s\n", plasmid_status_name(status));
  plasmid_host_free(a);
  plasmid_host_free(b);
  return status != PLASMID_OK;
}
