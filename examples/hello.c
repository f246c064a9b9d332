#include <plasmid.h>
#include <stdio.h>

int main(void) {
  plasmid_host *a, *b;
  char bytes[1200];
  size_t len;
  plasmid_host_new(PLASMID_TEXT("a"), NULL, &a);
  plasmid_host_new(PLASMID_TEXT("b"), NULL, &b);
  if (plasmid_host_set(a, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL)) return 1;
  if (plasmid_host_initiate(a, bytes, 1200, &len)) return 1;
  for (plasmid_host *to = b; len > 0; to = to == b ? a : b)  // until there is no answer
    if (plasmid_host_receive(to, bytes, len, bytes, 1200, &len, NULL)) return 1;
  if (plasmid_host_get_from(b, PLASMID_TEXT("a"), PLASMID_TEXT("load"), bytes, 1200, &len))
    return 1;
  printf("b knows that a's load is %.*s\n", (int)len, bytes);
  plasmid_host_free(a);
  plasmid_host_free(b);
}
