/*
 * The declarations of plasmid.h for loaders without a preprocessor, such as LuaJIT's `ffi.cdef`.
 * plasmid.h documents them.
 *
 * `PLASMID_ALL` is missing, because an enumerator has only 32 bits. In LuaJIT, write `-1ULL`.
 *
 * Generated from plasmid.h. To update it: `UPDATE=1 cargo test -p plasmid-ffi`
 */

typedef int32_t plasmid_status;
typedef struct plasmid_host plasmid_host;
typedef struct plasmid_config plasmid_config;
plasmid_status plasmid_host_new(const void *id,
                                size_t id_len,
                                const plasmid_config *config,
                                plasmid_host **host);
void plasmid_host_free(plasmid_host *host);
plasmid_status plasmid_host_set(plasmid_host *host,
                                const void *key,
                                size_t key_len,
                                const void *value,
                                size_t value_len,
                                uint64_t *version);
plasmid_status plasmid_host_delete(plasmid_host *host,
                                   const void *key,
                                   size_t key_len,
                                   uint64_t *version);
plasmid_status plasmid_host_get(const plasmid_host *host,
                                const void *key,
                                size_t key_len,
                                void *out,
                                size_t out_cap,
                                size_t *out_len);
plasmid_status plasmid_host_get_from(const plasmid_host *host,
                                     const void *participant,
                                     size_t participant_len,
                                     const void *key,
                                     size_t key_len,
                                     void *out,
                                     size_t out_cap,
                                     size_t *out_len);
enum { PLASMID_DATAGRAM_BYTES = 1200 };
enum { PLASMID_MIN_BUDGET = 512 };
plasmid_status plasmid_host_initiate(plasmid_host *host,
                                     void *out,
                                     size_t out_cap,
                                     size_t *out_len);
plasmid_status plasmid_host_receive(plasmid_host *host,
                                    const void *data,
                                    size_t data_len,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len,
                                    uint32_t *again);
plasmid_status plasmid_host_tick(plasmid_host *host, uint64_t now_ms);
enum { PLASMID_MAX_ADDRESS_BYTES = 255 };
typedef struct plasmid_gossiper plasmid_gossiper;
typedef struct {
  size_t budget;
  uint64_t interval_ms;
  uint64_t bytes_per_second;
  uint64_t failure_timeout_ms;
  uint64_t evict_after_ms;
} plasmid_gossiper_options;
plasmid_status plasmid_gossiper_new(plasmid_host *host,
                                    const void *address,
                                    size_t address_len,
                                    const plasmid_gossiper_options *options,
                                    plasmid_gossiper **gossiper);
void plasmid_gossiper_free(plasmid_gossiper *gossiper);
plasmid_status plasmid_gossiper_add_seed(plasmid_gossiper *gossiper,
                                         const void *address,
                                         size_t address_len);
plasmid_status plasmid_gossiper_remove_seed(plasmid_gossiper *gossiper,
                                            const void *address,
                                            size_t address_len);
plasmid_status plasmid_gossiper_receive(plasmid_gossiper *gossiper,
                                        const void *data,
                                        size_t data_len,
                                        const void *sender,
                                        size_t sender_len,
                                        uint64_t now_ms);
plasmid_status plasmid_gossiper_transmit(plasmid_gossiper *gossiper,
                                         void *out,
                                         size_t out_cap,
                                         size_t *out_len,
                                         void *address,
                                         size_t address_cap,
                                         size_t *address_len,
                                         uint64_t now_ms);
plasmid_status plasmid_gossiper_timeout(const plasmid_gossiper *gossiper, uint64_t *ms);
plasmid_status plasmid_gossiper_is_ready(const plasmid_gossiper *gossiper,
                                         uint32_t *flag);
plasmid_status plasmid_gossiper_has_left(const plasmid_gossiper *gossiper,
                                         uint32_t *flag);
plasmid_status plasmid_gossiper_poll_close(plasmid_gossiper *gossiper, uint32_t *flag);
plasmid_status plasmid_gossiper_on_send_error(plasmid_gossiper *gossiper,
                                              const void *address,
                                              size_t address_len,
                                              const void *reason,
                                              size_t reason_len);
plasmid_status plasmid_gossiper_from_config(const plasmid_config *config,
                                            plasmid_gossiper **gossiper);
plasmid_status plasmid_gossiper_on_udp(const plasmid_config *config,
                                       const void *local,
                                       size_t local_len,
                                       plasmid_gossiper **gossiper);
plasmid_status plasmid_gossiper_host(const plasmid_gossiper *gossiper,
                                     plasmid_host **host);
enum { PLASMID_OK = 0 };
enum { PLASMID_NOT_FOUND = 1 };
enum { PLASMID_BUFFER_TOO_SHORT = 2 };
enum { PLASMID_INVALID_ARGUMENT = 3 };
enum { PLASMID_MALFORMED = 4 };
enum { PLASMID_LIMIT = 5 };
enum { PLASMID_BUSY = 6 };
enum { PLASMID_FOREIGN = 7 };
enum { PLASMID_CONFLICT = 8 };
enum { PLASMID_INTERNAL = 9 };
enum { PLASMID_STORE = 10 };
enum { PLASMID_LEFT = 11 };
enum { PLASMID_CLOSED = 12 };
enum { PLASMID_IN_USE = 13 };
enum { PLASMID_UNSEALED = 14 };
enum { PLASMID_UNKNOWN_SECRET = 15 };
enum { PLASMID_TIMED_OUT = 16 };
enum { PLASMID_ADDRESS = 17 };
enum { PLASMID_UNCONFIRMED = 18 };
const char *plasmid_status_name(plasmid_status status);
void plasmid_perror(const char *prefix, const void *handle, plasmid_status status);
plasmid_status plasmid_host_error(const plasmid_host *host,
                                  plasmid_status status,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);
typedef struct {
  const char *data;
  size_t len;
} plasmid_slice;
typedef struct plasmid_bytes plasmid_bytes;
plasmid_status plasmid_bytes_data(const plasmid_bytes *bytes, plasmid_slice *data);
void plasmid_bytes_free(plasmid_bytes *bytes);
plasmid_status plasmid_host_keep_warnings(plasmid_host *host);
plasmid_status plasmid_host_take_warning(plasmid_host *host, plasmid_bytes **text);
plasmid_status plasmid_config_new(plasmid_config **config);
void plasmid_config_free(plasmid_config *config);
plasmid_status plasmid_config_error(const plasmid_config *config,
                                    plasmid_status status,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);
plasmid_status plasmid_config_set_cluster(plasmid_config *config,
                                          const void *name,
                                          size_t name_len);
typedef struct plasmid_stream plasmid_stream;
plasmid_status plasmid_stream_new(plasmid_host *host,
                                  uint32_t one_round,
                                  plasmid_stream **stream);
void plasmid_stream_free(plasmid_stream *stream);
plasmid_status plasmid_stream_error(const plasmid_stream *stream,
                                    plasmid_status status,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);
enum { PLASMID_PULL = 0 };
enum { PLASMID_PUSH_PULL = 1 };
plasmid_status plasmid_stream_set_mode(plasmid_stream *stream, uint32_t mode);
plasmid_status plasmid_stream_transmit(plasmid_stream *stream,
                                       void *out,
                                       size_t out_cap,
                                       size_t *out_len);
plasmid_status plasmid_stream_receive(plasmid_stream *stream,
                                      const void *data,
                                      size_t data_len);
plasmid_status plasmid_stream_is_finished(const plasmid_stream *stream, uint32_t *flag);
plasmid_status plasmid_stream_gossip(plasmid_stream *stream);
plasmid_status plasmid_stream_rounds(const plasmid_stream *stream, uint64_t *rounds);
plasmid_status plasmid_stream_enable_push(plasmid_stream *stream);
typedef struct plasmid_exchange plasmid_exchange;
plasmid_status plasmid_exchange_new(plasmid_host *host,
                                    uint32_t one_round,
                                    plasmid_exchange **exchange);
plasmid_status plasmid_exchange_new_read_only(plasmid_host *host,
                                              uint32_t one_round,
                                              plasmid_exchange **exchange);
void plasmid_exchange_free(plasmid_exchange *exchange);
plasmid_status plasmid_exchange_error(const plasmid_exchange *exchange,
                                      plasmid_status status,
                                      void *out,
                                      size_t out_cap,
                                      size_t *out_len);
plasmid_status plasmid_exchange_transmit(plasmid_exchange *exchange,
                                         void *out,
                                         size_t out_cap,
                                         size_t *out_len);
plasmid_status plasmid_exchange_receive(plasmid_exchange *exchange,
                                        const void *data,
                                        size_t data_len);
plasmid_status plasmid_exchange_is_finished(const plasmid_exchange *exchange,
                                            uint32_t *flag);
plasmid_status plasmid_exchange_rounds(const plasmid_exchange *exchange,
                                       uint64_t *rounds);
plasmid_status plasmid_exchange_enable_push(plasmid_exchange *exchange);
plasmid_status plasmid_host_id(const plasmid_host *host,
                               void *out,
                               size_t out_cap,
                               size_t *out_len);
plasmid_status plasmid_host_get_bytes_from(const plasmid_host *host,
                                           const void *participant,
                                           size_t participant_len,
                                           const void *key,
                                           size_t key_len,
                                           plasmid_bytes **value);
typedef struct plasmid_entries plasmid_entries;
typedef struct {
  plasmid_slice key;
  plasmid_slice value;
  uint64_t version;
} plasmid_entry;
enum { PLASMID_BY_KEY = 0 };
enum { PLASMID_BY_VERSION = 1 };
plasmid_status plasmid_host_entries(const plasmid_host *host,
                                    const void *participant,
                                    size_t participant_len,
                                    uint32_t order,
                                    plasmid_entries **entries);
plasmid_status plasmid_host_history(const plasmid_host *host,
                                    const void *participant,
                                    size_t participant_len,
                                    const void *key,
                                    size_t key_len,
                                    plasmid_entries **entries);
plasmid_status plasmid_entries_next(plasmid_entries *entries, plasmid_entry *entry);
void plasmid_entries_free(plasmid_entries *entries);
typedef struct plasmid_values plasmid_values;
typedef struct {
  plasmid_slice participant;
  plasmid_slice value;
} plasmid_value;
plasmid_status plasmid_host_get_from_all(const plasmid_host *host,
                                         const void *key,
                                         size_t key_len,
                                         plasmid_values **values);
plasmid_status plasmid_host_get_from_alive(const plasmid_host *host,
                                           const void *key,
                                           size_t key_len,
                                           plasmid_values **values);
plasmid_status plasmid_values_next(plasmid_values *values, plasmid_value *value);
void plasmid_values_free(plasmid_values *values);
plasmid_status plasmid_host_set_expiring(plasmid_host *host,
                                         const void *key,
                                         size_t key_len,
                                         const void *value,
                                         size_t value_len,
                                         uint64_t ttl_ms,
                                         uint64_t *version);
plasmid_status plasmid_host_write_delay(const plasmid_host *host, uint64_t *ms);
plasmid_status plasmid_host_compact(plasmid_host *host,
                                    uint64_t up_to,
                                    uint64_t *version);
typedef struct plasmid_batch plasmid_batch;
plasmid_status plasmid_batch_new(plasmid_host *host, plasmid_batch **batch);
void plasmid_batch_free(plasmid_batch *batch);
plasmid_status plasmid_batch_error(const plasmid_batch *batch,
                                   plasmid_status status,
                                   void *out,
                                   size_t out_cap,
                                   size_t *out_len);
plasmid_status plasmid_batch_set(plasmid_batch *batch,
                                 const void *key,
                                 size_t key_len,
                                 const void *value,
                                 size_t value_len);
plasmid_status plasmid_batch_delete(plasmid_batch *batch,
                                    const void *key,
                                    size_t key_len);
plasmid_status plasmid_batch_commit(plasmid_batch *batch,
                                    uint64_t *version);
plasmid_status plasmid_shared_set(plasmid_host *host,
                                  const void *key,
                                  size_t key_len,
                                  const void *value,
                                  size_t value_len,
                                  uint64_t *version);
plasmid_status plasmid_shared_set_expiring(plasmid_host *host,
                                           const void *key,
                                           size_t key_len,
                                           const void *value,
                                           size_t value_len,
                                           uint64_t ttl_ms,
                                           uint64_t *version);
plasmid_status plasmid_shared_delete(plasmid_host *host,
                                     const void *key,
                                     size_t key_len,
                                     uint64_t *version);
plasmid_status plasmid_shared_get(const plasmid_host *host,
                                  const void *key,
                                  size_t key_len,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);
plasmid_status plasmid_shared_ttl(const plasmid_host *host,
                                  const void *key,
                                  size_t key_len,
                                  uint64_t *ttl_ms);
plasmid_status plasmid_shared_entries(const plasmid_host *host,
                                      plasmid_entries **entries);
plasmid_status plasmid_shared_key_count(const plasmid_host *host, size_t *count);
plasmid_status plasmid_shared_dropped(const plasmid_host *host, uint64_t *count);
plasmid_status plasmid_shared_refusals(const plasmid_host *host, uint64_t *count);
plasmid_status plasmid_shared_last_refusal(const plasmid_host *host,
                                           void *out,
                                           size_t out_cap,
                                           size_t *out_len);
typedef struct plasmid_changes plasmid_changes;
typedef struct {
  plasmid_slice prefix;
  plasmid_slice participant;
  plasmid_slice cursor;
  size_t page_size;
} plasmid_changes_options;
typedef struct {
  uint32_t kind;
  uint32_t is_shared;
  plasmid_slice participant;
  plasmid_slice key;
  plasmid_slice value;
  uint64_t version;
  uint64_t generation;
} plasmid_change;
enum { PLASMID_CHANGE_SET = 1 };
enum { PLASMID_CHANGE_DELETE = 2 };
enum { PLASMID_CHANGE_JOIN = 3 };
enum { PLASMID_CHANGE_LEAVE = 4 };
enum { PLASMID_CHANGE_EVICT = 5 };
enum { PLASMID_CHANGE_REPLACE = 6 };
enum { PLASMID_CHANGE_CONFLICT = 7 };
enum { PLASMID_CHANGE_RESET = 8 };
enum { PLASMID_CHANGE_SUSPECT = 9 };
enum { PLASMID_CHANGE_FAIL = 10 };
enum { PLASMID_CHANGE_STOP = 11 };
enum { PLASMID_CHANGE_RECOVER = 12 };
plasmid_status plasmid_host_changes(const plasmid_host *host,
                                    const plasmid_changes_options *options,
                                    plasmid_changes **changes);
plasmid_status plasmid_changes_next(plasmid_changes *changes, plasmid_change *change);
enum { PLASMID_MAX_CURSOR_BYTES = 128 };
plasmid_status plasmid_changes_cursor(const plasmid_changes *changes,
                                      void *out,
                                      size_t out_cap,
                                      size_t *out_len);
void plasmid_changes_free(plasmid_changes *changes);
typedef struct plasmid_news plasmid_news;
plasmid_status plasmid_news_new(const plasmid_host *host, plasmid_news **news);
plasmid_status plasmid_news_wait_uninterrupted(const plasmid_news *news,
                                               uint64_t timeout_ms);
plasmid_status plasmid_news_wait(const plasmid_news *news, uint64_t timeout_ms);
plasmid_status plasmid_news_wake(const plasmid_news *news);
plasmid_status plasmid_news_fd(const plasmid_news *news, int32_t *fd);
plasmid_status plasmid_news_take_ticket(const plasmid_news *news, uint64_t *ticket);
plasmid_status plasmid_changes_post(plasmid_changes *changes,
                                    const plasmid_news *news,
                                    uint64_t ticket);
void plasmid_news_free(plasmid_news *news);
typedef struct plasmid_live plasmid_live;
typedef struct plasmid_diffs plasmid_diffs;
typedef struct plasmid_items plasmid_items;
typedef struct {
  plasmid_slice member;
  plasmid_slice key;
  plasmid_slice value;
  plasmid_slice old_value;
} plasmid_item;
plasmid_status plasmid_host_live(const plasmid_host *host,
                                 const void *prefix,
                                 size_t prefix_len,
                                 plasmid_live **live);
plasmid_status plasmid_shared_live(const plasmid_host *host,
                                   const void *prefix,
                                   size_t prefix_len,
                                   plasmid_live **live);
plasmid_status plasmid_live_entries(const plasmid_live *live, plasmid_items **items);
plasmid_status plasmid_live_owner(const plasmid_live *live,
                                  const void *key,
                                  size_t key_len,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);
plasmid_status plasmid_live_owners(const plasmid_live *live,
                                   const void *key,
                                   size_t key_len,
                                   size_t count,
                                   plasmid_items **items);
plasmid_status plasmid_live_diffs(const plasmid_live *live, plasmid_diffs **diffs);
plasmid_status plasmid_diffs_next(plasmid_diffs *diffs,
                                  uint64_t timeout_ms,
                                  plasmid_items **items);
plasmid_status plasmid_diffs_post(plasmid_diffs *diffs,
                                  const plasmid_news *news,
                                  uint64_t ticket);
plasmid_status plasmid_items_next(plasmid_items *items, plasmid_item *item);
void plasmid_items_free(plasmid_items *items);
void plasmid_diffs_free(plasmid_diffs *diffs);
void plasmid_live_free(plasmid_live *live);
typedef struct plasmid_messages plasmid_messages;
enum { PLASMID_MESSAGE = 1 };
enum { PLASMID_GAP = 2 };
typedef struct {
  plasmid_slice sender;
  plasmid_slice topic;
  plasmid_slice value;
  uint32_t kind;
} plasmid_message;
plasmid_status plasmid_host_broadcast(plasmid_host *host,
                                      const void *topic,
                                      size_t topic_len,
                                      const void *value,
                                      size_t value_len);
plasmid_status plasmid_host_send(plasmid_host *host,
                                 const void *member,
                                 size_t member_len,
                                 const void *topic,
                                 size_t topic_len,
                                 const void *value,
                                 size_t value_len);
plasmid_status plasmid_host_messages(const plasmid_host *host,
                                     const void *prefix,
                                     size_t prefix_len,
                                     plasmid_messages **messages);
plasmid_status plasmid_messages_next(plasmid_messages *messages,
                                     uint64_t timeout_ms,
                                     plasmid_message *message);
plasmid_status plasmid_messages_post(plasmid_messages *messages,
                                     const plasmid_news *news,
                                     uint64_t ticket);
void plasmid_messages_free(plasmid_messages *messages);
plasmid_status plasmid_total_add(plasmid_host *host,
                                 const void *prefix,
                                 size_t prefix_len,
                                 const void *name,
                                 size_t name_len,
                                 int64_t amount,
                                 uint64_t ttl_ms,
                                 int64_t *total);
plasmid_status plasmid_total_get(const plasmid_host *host,
                                 const void *prefix,
                                 size_t prefix_len,
                                 const void *name,
                                 size_t name_len,
                                 int64_t *total,
                                 uint64_t *ttl_ms);
plasmid_status plasmid_total_names(const plasmid_host *host,
                                   const void *prefix,
                                   size_t prefix_len,
                                   plasmid_items **items);
plasmid_status plasmid_total_clear(plasmid_host *host,
                                   const void *prefix,
                                   size_t prefix_len,
                                   const void *name,
                                   size_t name_len);
plasmid_status plasmid_total_clear_all(plasmid_host *host,
                                       const void *prefix,
                                       size_t prefix_len);
enum { PLASMID_MAX_ID_BYTES = 128 };
typedef struct plasmid_participants plasmid_participants;
enum { PLASMID_PARTICIPANT_ANY = 0 };
enum { PLASMID_PARTICIPANT_PRESENT = 1 };
enum { PLASMID_PARTICIPANT_LEFT = 2 };
enum { PLASMID_PARTICIPANT_EVICTED = 3 };
typedef struct {
  plasmid_slice id;
  uint32_t presence;
  uint64_t last_heard_ms;
} plasmid_participant;
plasmid_status plasmid_host_participants(const plasmid_host *host,
                                         uint32_t presence,
                                         plasmid_participants **participants);
plasmid_status plasmid_participants_next(plasmid_participants *participants,
                                         plasmid_participant *participant);
void plasmid_participants_free(plasmid_participants *participants);
plasmid_status plasmid_host_presence(const plasmid_host *host,
                                     const void *participant,
                                     size_t participant_len,
                                     uint32_t *presence);
plasmid_status plasmid_host_last_heard(const plasmid_host *host,
                                       const void *participant,
                                       size_t participant_len,
                                       uint64_t *ms);
plasmid_status plasmid_host_staleness(const plasmid_host *host,
                                      const void *participant,
                                      size_t participant_len,
                                      uint64_t *ms);
plasmid_status plasmid_host_acked_version(const plasmid_host *host,
                                          const void *peer,
                                          size_t peer_len,
                                          uint64_t *version);
plasmid_status plasmid_host_acked_by(const plasmid_host *host,
                                     uint64_t version,
                                     uint64_t *count);
plasmid_status plasmid_host_wait_seen(const plasmid_host *host,
                                      uint64_t version,
                                      uint64_t peers,
                                      uint64_t timeout_ms);
typedef struct plasmid_receipt plasmid_receipt;
plasmid_status plasmid_receipt_new(const plasmid_host *host,
                                   uint64_t version,
                                   uint64_t peers,
                                   plasmid_receipt **receipt);
plasmid_status plasmid_receipt_new_by(const plasmid_host *host,
                                      uint64_t version,
                                      uint64_t peers,
                                      uint64_t machines,
                                      plasmid_receipt **receipt);
plasmid_status plasmid_receipt_wait(plasmid_receipt *receipt, uint64_t timeout_ms);
void plasmid_receipt_free(plasmid_receipt *receipt);
plasmid_status plasmid_host_key_count(const plasmid_host *host,
                                      const void *participant,
                                      size_t participant_len,
                                      size_t *count);
plasmid_status plasmid_host_max_version(const plasmid_host *host,
                                        const void *participant,
                                        size_t participant_len,
                                        uint64_t *version);
plasmid_status plasmid_host_compacted_version(const plasmid_host *host,
                                              const void *participant,
                                              size_t participant_len,
                                              uint64_t *version);
plasmid_status plasmid_host_generation_of(const plasmid_host *host,
                                          const void *participant,
                                          size_t participant_len,
                                          uint64_t *generation);
plasmid_status plasmid_host_generation(const plasmid_host *host, uint64_t *generation);
plasmid_status plasmid_host_leave(plasmid_host *host, uint64_t *version);
plasmid_status plasmid_host_renew(plasmid_host *host, uint64_t *generation);
plasmid_status plasmid_host_evict(plasmid_host *host,
                                  const void *participant,
                                  size_t participant_len,
                                  uint64_t *version);
enum { PLASMID_MEMBER_ALIVE = 1 };
enum { PLASMID_MEMBER_SUSPECT = 2 };
enum { PLASMID_MEMBER_FAILED = 3 };
enum { PLASMID_MEMBER_STOPPED = 4 };
plasmid_status plasmid_host_member_state(const plasmid_host *host,
                                         const void *participant,
                                         size_t participant_len,
                                         uint32_t *state);
plasmid_status plasmid_host_mark(plasmid_host *host,
                                 const void *participant,
                                 size_t participant_len,
                                 uint32_t state);
plasmid_status plasmid_config_set_path(plasmid_config *config,
                                       const void *path,
                                       size_t path_len);
plasmid_status plasmid_config_set_relaxed(plasmid_config *config, uint32_t relaxed);
plasmid_status plasmid_host_close(plasmid_host *host);
plasmid_status plasmid_host_snapshot(const plasmid_host *host, plasmid_bytes **bytes);
plasmid_status plasmid_host_restore(const void *data,
                                    size_t data_len,
                                    const plasmid_config *config,
                                    plasmid_host **host);
enum { PLASMID_SECRET_CHARS = 64 };
plasmid_status plasmid_new_secret(void *out,
                                  size_t out_cap,
                                  size_t *out_len);
plasmid_status plasmid_config_add_secret(plasmid_config *config,
                                         const void *secret,
                                         size_t secret_len);
plasmid_status plasmid_host_set_secrets(plasmid_host *host,
                                        const plasmid_slice *secrets,
                                        size_t count);
plasmid_status plasmid_host_set_secrets_file(plasmid_host *host,
                                             const void *path,
                                             size_t path_len);
plasmid_status plasmid_config_set_accept_unsealed(plasmid_config *config,
                                                  uint32_t accept_unsealed);
plasmid_status plasmid_host_conflicts(const plasmid_host *host, uint64_t *count);
plasmid_status plasmid_host_skipped(const plasmid_host *host, uint64_t *count);
plasmid_status plasmid_host_forgotten(const plasmid_host *host, uint64_t *count);
plasmid_status plasmid_host_refused_messages(const plasmid_host *host,
                                             plasmid_status status,
                                             uint64_t *count);
plasmid_status plasmid_host_max_message_bytes(const plasmid_host *host,
                                              uint64_t *bytes);
plasmid_status plasmid_host_room_needed(const plasmid_host *host, size_t *bytes);
typedef struct plasmid_members plasmid_members;
typedef struct {
  plasmid_slice id;
  uint32_t state;
  plasmid_slice address;
} plasmid_member;
plasmid_status plasmid_gossiper_members(const plasmid_gossiper *gossiper,
                                        plasmid_members **members);
plasmid_status plasmid_members_next(plasmid_members *members, plasmid_member *member);
void plasmid_members_free(plasmid_members *members);
plasmid_status plasmid_gossiper_counter(const plasmid_gossiper *gossiper,
                                        const void *name,
                                        size_t name_len,
                                        uint64_t *value);
typedef struct plasmid_counters plasmid_counters;
typedef struct {
  plasmid_slice name;
  uint64_t value;
} plasmid_counter;
plasmid_status plasmid_gossiper_counters(const plasmid_gossiper *gossiper,
                                         plasmid_counters **counters);
plasmid_status plasmid_counters_next(plasmid_counters *counters,
                                     plasmid_counter *counter);
void plasmid_counters_free(plasmid_counters *counters);
plasmid_status plasmid_gossiper_metrics(const plasmid_gossiper *gossiper,
                                        plasmid_bytes **text);
plasmid_status plasmid_gossiper_problems(const plasmid_gossiper *gossiper,
                                         plasmid_bytes **text);
plasmid_status plasmid_gossiper_report(const plasmid_gossiper *gossiper,
                                       plasmid_bytes **text);
typedef struct plasmid_node plasmid_node;
plasmid_status plasmid_node_new(const void *id,
                                size_t id_len,
                                const plasmid_config *config,
                                plasmid_node **node);
plasmid_status plasmid_node_from_env(const plasmid_config *defaults,
                                     plasmid_node **node);
plasmid_status plasmid_node_host(const plasmid_node *node, plasmid_host **host);
void plasmid_node_free(plasmid_node *node);
plasmid_status plasmid_node_error(const plasmid_node *node,
                                  plasmid_status status,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);
plasmid_status plasmid_node_wait_ready(plasmid_node *node,
                                       uint64_t timeout_ms,
                                       uint32_t *has_state);
plasmid_status plasmid_node_wait_joined(plasmid_node *node, uint64_t timeout_ms);
plasmid_status plasmid_node_join(plasmid_node *node,
                                 const void *address,
                                 size_t address_len);
plasmid_status plasmid_node_close(plasmid_node *node);
plasmid_status plasmid_node_close_at_exit(plasmid_node *node);
plasmid_status plasmid_node_begin_close(plasmid_node *node);
plasmid_status plasmid_node_wait_closed(plasmid_node *node,
                                        uint64_t timeout_ms);
plasmid_status plasmid_node_leave(plasmid_node *node, uint64_t timeout_ms);
plasmid_status plasmid_config_add_seed(plasmid_config *config,
                                       const void *address,
                                       size_t address_len);
plasmid_status plasmid_config_set_listen(plasmid_config *config,
                                         const void *address,
                                         size_t address_len);
plasmid_status plasmid_config_set_advertise(plasmid_config *config,
                                            const void *address,
                                            size_t address_len);
plasmid_status plasmid_config_set_data_dir(plasmid_config *config,
                                           const void *path,
                                           size_t path_len);
plasmid_status plasmid_node_members(const plasmid_node *node,
                                    plasmid_members **members);
plasmid_status plasmid_node_machine_of(const plasmid_node *node,
                                       const void *id,
                                       size_t id_len,
                                       void *out,
                                       size_t out_cap,
                                       size_t *out_len);
plasmid_status plasmid_node_zone_of(const plasmid_node *node,
                                    const void *id,
                                    size_t id_len,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);
plasmid_status plasmid_node_event(const plasmid_node *node,
                                  uint64_t after,
                                  uint64_t timeout_ms,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len,
                                  uint64_t *number);
plasmid_status plasmid_config_keep_events(plasmid_config *config);
plasmid_status plasmid_node_problems(const plasmid_node *node,
                                     void *out,
                                     size_t out_cap,
                                     size_t *out_len);
plasmid_status plasmid_node_report(const plasmid_node *node,
                                   void *out,
                                   size_t out_cap,
                                   size_t *out_len);
plasmid_status plasmid_node_metrics(const plasmid_node *node,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);
plasmid_status plasmid_node_counter(const plasmid_node *node,
                                    const void *name,
                                    size_t name_len,
                                    uint64_t *value);
plasmid_status plasmid_node_counters(const plasmid_node *node,
                                     plasmid_counters **counters);
typedef struct {
  uint64_t peers;
  uint64_t rounds;
  uint64_t bytes_in;
  uint64_t bytes_out;
} plasmid_stats;
plasmid_status plasmid_node_stats(const plasmid_node *node,
                                  plasmid_stats *stats,
                                  size_t size);
plasmid_status plasmid_node_address(const plasmid_node *node,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);
plasmid_status plasmid_config_set_text(plasmid_config *config,
                                       const void *name,
                                       size_t name_len,
                                       const void *text,
                                       size_t text_len);
plasmid_status plasmid_config_set(plasmid_config *config,
                                  const void *name,
                                  size_t name_len,
                                  uint64_t value);
plasmid_status plasmid_config_read_env(plasmid_config *config);
plasmid_status plasmid_config_set_history(plasmid_config *config, uint32_t history);
plasmid_status plasmid_config_set_evict_after_ms(plasmid_config *config,
                                                 uint64_t silence_ms);
enum { PLASMID_ORDERING_DEPTH = 0 };
enum { PLASMID_ORDERING_BREADTH = 1 };
plasmid_status plasmid_config_set_ordering(plasmid_config *config, uint32_t ordering);
enum { PLASMID_DIGESTS_SMALLEST = 0 };
enum { PLASMID_DIGESTS_PLAIN = 1 };
enum { PLASMID_DIGESTS_SKETCH = 2 };
plasmid_status plasmid_config_set_digests(plasmid_config *config, uint32_t digests);
plasmid_status plasmid_config_set_compression(plasmid_config *config,
                                              uint32_t compression);
plasmid_status plasmid_config_set_pad_datagrams(plasmid_config *config,
                                                uint32_t pad_datagrams);
plasmid_status plasmid_config_set_auto_compact(plasmid_config *config,
                                               uint32_t auto_compact);
plasmid_status plasmid_config_set_tombstone_age_ms(plasmid_config *config,
                                                   uint64_t age_ms);
plasmid_status plasmid_config_set_generation_ahead_ms(plasmid_config *config,
                                                      uint64_t ahead_ms);
plasmid_status plasmid_config_set_generation(plasmid_config *config,
                                             uint64_t generation);
plasmid_status plasmid_config_set_nonce(plasmid_config *config, uint64_t nonce);
plasmid_status plasmid_config_set_seed(plasmid_config *config, uint64_t seed);
plasmid_status plasmid_config_set_max_key_bytes(plasmid_config *config, uint64_t limit);
plasmid_status plasmid_config_set_max_value_bytes(plasmid_config *config,
                                                  uint64_t limit);
plasmid_status plasmid_config_set_max_message_bytes(plasmid_config *config,
                                                    uint64_t limit);
plasmid_status plasmid_config_set_max_participants(plasmid_config *config,
                                                   uint64_t limit);
plasmid_status plasmid_config_set_max_keys_per_participant(plasmid_config *config,
                                                           uint64_t limit);
plasmid_status plasmid_config_set_max_participant_bytes(plasmid_config *config,
                                                        uint64_t limit);
plasmid_status plasmid_config_set_max_state_bytes(plasmid_config *config,
                                                  uint64_t limit);
plasmid_status plasmid_config_set_max_departed(plasmid_config *config, uint64_t limit);
plasmid_status plasmid_config_set_max_fragment_bytes(plasmid_config *config,
                                                     uint64_t limit);
plasmid_status plasmid_config_set_max_shared_keys(plasmid_config *config,
                                                  uint64_t limit);
plasmid_status plasmid_config_set_max_change_records(plasmid_config *config,
                                                     uint64_t limit);
plasmid_status plasmid_node_owning_host(const plasmid_node *node, plasmid_host **host);
plasmid_status plasmid_error_text(const void *handle,
                                  plasmid_status status,
                                  plasmid_bytes **text);
plasmid_status plasmid_error_limit(const void *handle,
                                   plasmid_slice *name,
                                   uint64_t *value,
                                   uint64_t *max);
plasmid_status plasmid_host_changes_with(const plasmid_host *host,
                                         const void *prefix,
                                         size_t prefix_len,
                                         const void *participant,
                                         size_t participant_len,
                                         const void *cursor,
                                         size_t cursor_len,
                                         size_t page_size,
                                         plasmid_changes **changes);
plasmid_status plasmid_host_set_secrets_text(plasmid_host *host,
                                             const void *text,
                                             size_t text_len);
plasmid_status plasmid_host_get_bytes(const plasmid_host *host,
                                      const void *key,
                                      size_t key_len,
                                      plasmid_bytes **value);
plasmid_status plasmid_shared_get_bytes(const plasmid_host *host,
                                        const void *key,
                                        size_t key_len,
                                        plasmid_bytes **value);
plasmid_status plasmid_shared_last_refusal_bytes(const plasmid_host *host,
                                                 plasmid_bytes **text);
plasmid_status plasmid_node_event_bytes(const plasmid_node *node,
                                        uint64_t after,
                                        uint64_t timeout_ms,
                                        plasmid_bytes **text,
                                        uint64_t *number);
plasmid_status plasmid_node_problems_bytes(const plasmid_node *node,
                                           plasmid_bytes **text);
plasmid_status plasmid_node_report_bytes(const plasmid_node *node,
                                         plasmid_bytes **text);
plasmid_status plasmid_node_metrics_bytes(const plasmid_node *node,
                                          plasmid_bytes **text);
enum { PLASMID_VERSION_MAJOR = 0 };
enum { PLASMID_VERSION_MINOR = 2 };
enum { PLASMID_VERSION_PATCH = 0 };
enum { PLASMID_VERSION_NUMBER = 512 };
const char *plasmid_version(void);
enum { PLASMID_ABI_VERSION = 1 };
uint32_t plasmid_abi_version(void);
