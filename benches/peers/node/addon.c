/*
 * A minimal handwritten Node-API addon over the C library. It gives a lower bound for the time of a
 * call from JavaScript.
 */

#include <node_api.h>
#include <plasmid.h>
#include <stdlib.h>

enum { KEY = 1024, DATAGRAM = 1200 };

static plasmid_host *host;
static char scratch[1 << 16];

static void must(int is_fine) {
  if (!is_fine) abort();
}

static size_t text(napi_env env, napi_value value, char *bytes) {
  size_t len = 0;
  must(napi_get_value_string_utf8(env, value, bytes, KEY, &len) == napi_ok);
  return len;
}

static void arguments(napi_env env, napi_callback_info info, size_t count, napi_value *values) {
  must(napi_get_cb_info(env, info, &count, values, NULL, NULL) == napi_ok);
}

static napi_value buffer(napi_env env, size_t len) {
  napi_value result;
  must(napi_create_buffer_copy(env, len, scratch, NULL, &result) == napi_ok);
  return result;
}

static napi_value set(napi_env env, napi_callback_info info) {
  napi_value given[2], result;
  char key[KEY], value[KEY];
  uint64_t version;
  arguments(env, info, 2, given);
  size_t key_len = text(env, given[0], key), value_len = text(env, given[1], value);
  must(plasmid_host_set(host, key, key_len, value, value_len, &version) == PLASMID_OK);
  must(napi_create_double(env, (double)version, &result) == napi_ok);
  return result;
}

static size_t read_value(napi_env env, napi_callback_info info) {
  napi_value given[1];
  char key[KEY];
  size_t len;
  arguments(env, info, 1, given);
  size_t key_len = text(env, given[0], key);
  must(plasmid_host_get(host, key, key_len, scratch, sizeof scratch, &len) == PLASMID_OK);
  return len;
}

static napi_value get(napi_env env, napi_callback_info info) {
  napi_value result;
  size_t len = read_value(env, info);
  must(napi_create_string_utf8(env, scratch, len, &result) == napi_ok);
  return result;
}

static napi_value get_buffer(napi_env env, napi_callback_info info) {
  return buffer(env, read_value(env, info));
}

static napi_value receive(napi_env env, napi_callback_info info) {
  napi_value given[1];
  void *message;
  size_t len, answer_len;
  arguments(env, info, 1, given);
  must(napi_get_buffer_info(env, given[0], &message, &len) == napi_ok);
  must(plasmid_host_receive(host, message, len, scratch, DATAGRAM, &answer_len, NULL) ==
       PLASMID_OK);
  return buffer(env, answer_len);
}

NAPI_MODULE_INIT() {
  const struct {
    const char *name;
    napi_callback call;
  } functions[] = {
      {"set", set}, {"get", get}, {"getBuffer", get_buffer}, {"receive", receive}};
  must(plasmid_host_new(PLASMID_TEXT("a"), NULL, &host) == PLASMID_OK);
  for (size_t at = 0; at < sizeof functions / sizeof *functions; ++at) {
    napi_value function;
    must(napi_create_function(env, functions[at].name, NAPI_AUTO_LENGTH, functions[at].call, NULL,
                              &function) == napi_ok);
    must(napi_set_named_property(env, exports, functions[at].name, function) == napi_ok);
  }
  return exports;
}
