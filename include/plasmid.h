/*
 * plasmid lets every process of a fleet share small, fast-changing state, without a server. This
 * header is for C99 and later, and for C++. `plasmid.hpp` is a wrapper for C++17.
 *
 * Each process is a participant: it has a unique id, and owns a key-value map that only it can
 * write. Its host stores that map, copies of all other maps, and one shared map that everybody can
 * write. Hosts keep each other up to date by exchanging byte buffers.
 *
 * These can travel in three ways. Most programs need only the functions of one list.
 *
 * A node: a background thread of the library does all the networking. See examples/member.c.
 *   plasmid_node_from_env, plasmid_node_host         start it, and get its host
 *   plasmid_node_wait_ready                          wait for the state of the cluster
 *   plasmid_host_set, plasmid_host_get_from          write an own key, and read that of a member
 *   plasmid_shared_set, plasmid_shared_get           write and read a shared key
 *   plasmid_host_changes, plasmid_changes_next       read what has changed
 *   plasmid_news_new, plasmid_news_wait              wait for the next change
 *   plasmid_node_close                               hand the last writes over, and stop
 *
 * A gossiper: the library picks the peers, and your program carries the datagrams. It needs no
 * thread. See examples/c/udp.c.
 *   plasmid_gossiper_from_config                     create it, with the options in a config
 *   plasmid_gossiper_on_udp                          the same for UDP, with names as seeds
 *   plasmid_gossiper_host                            get its host
 *   plasmid_gossiper_transmit                        get the datagrams to send
 *   plasmid_gossiper_timeout                         learn how long to wait for a datagram
 *   plasmid_gossiper_receive                         pass a datagram in
 *   plasmid_host_set, plasmid_host_get_from          write an own key, and read that of a member
 *   plasmid_shared_set, plasmid_shared_get           write and read a shared key
 *   plasmid_gossiper_is_ready                        learn whether it has the state of its cluster
 *   plasmid_gossiper_poll_close                      leave, and learn when you can stop
 *
 * A plain host: your program picks the peers, and carries the bytes. See examples/two_hosts.c.
 *   plasmid_host_new                                 create it
 *   plasmid_host_tick                                tell it the time, once a second
 *   plasmid_host_initiate, plasmid_host_receive      start a round, and answer each message
 *   plasmid_host_set, plasmid_host_delete            write own keys
 *   plasmid_host_get, plasmid_host_get_from          read an own key, and that of a member
 *   plasmid_shared_set, plasmid_shared_get           write and read a shared key
 *   plasmid_stream_new, plasmid_exchange_new         run rounds on a byte stream instead
 *
 * Each handle also has a `_free` function, and `plasmid_perror` prints an error. See "Rules for all
 * functions" for buffers, errors and threads. docs/c.md is the manual.
 */

#ifndef PLASMID_H
#define PLASMID_H

/* Generated from ffi/plasmid.h.in. To update it: `UPDATE=1 cargo test -p plasmid-ffi` */

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#if defined(_WIN32) && !defined(PLASMID_STATIC)
#define PLASMID_API __declspec(dllimport)
#elif defined(__GNUC__)
#define PLASMID_API __attribute__((visibility("default")))
#else
#define PLASMID_API
#endif

/* Marks functions whose status must be checked, because ignoring an error can lose data. */
#if defined(__GNUC__)
#define PLASMID_NODISCARD __attribute__((warn_unused_result))
#else
#define PLASMID_NODISCARD
#endif

#ifdef __cplusplus
extern "C" {
#endif

/*
 * ---- Start here ---------------------------------------------------------------------------------
 *
 * Functions that can fail return `PLASMID_OK`, which is 0, or an error code. Keys, values and ids
 * are arbitrary bytes, passed as a pointer and a length. Free each handle with the `_free` function
 * of its type, even if the call that created it failed.
 */

/**
 * The result of a function: `PLASMID_OK` or an error code. Future versions may add codes, so treat
 * an unknown code as an error. Each code keeps its number and its meaning.
 */
typedef int32_t plasmid_status;

/**
 * The state of one participant: its own map, copies of the maps of all other participants, and the
 * shared map. Only this host can write its own map. Every host can write the shared map.
 *
 * A host is thread-safe. Reads run concurrently, except for `plasmid_changes_next`. An incoming
 * message locks the host only while its updates are applied. Handles that were created from a
 * host, such as streams, can outlive it.
 */
typedef struct plasmid_host plasmid_host;

/**
 * The options for a node, a gossiper or a plain host. A config is thread-safe.
 *
 * A new node or host copies the options, so the config can then be reused, changed or freed.
 *
 * Errors are sticky: once a setter has failed, `plasmid_node_new` and `plasmid_host_new` return
 * the same error for this config. So you can set all options, and check only the final call.
 */
typedef struct plasmid_config plasmid_config;

/**
 * Create a host without a node.
 *
 * `id` identifies the host's participant. It must be 1 to `PLASMID_MAX_ID_BYTES` bytes long, and
 * unique in the cluster. `config` may be NULL, which selects the default options. If the config
 * has the path of an existing file (`plasmid_config_set_path`), this call reads the whole file and
 * resumes the host stored in it.
 *
 * Free `*host` with `plasmid_host_free`, even on failure. `plasmid_host_error` has the error text.
 *
 * Errors, none of which changes the file:
 * - The error of the first setter that failed on `config`, if any.
 * - `PLASMID_INVALID_ARGUMENT`: the config has an option of nodes or gossipers, such as `seeds`.
 *   See `plasmid_gossiper_from_config`.
 * - `PLASMID_LIMIT`: the id or an option is out of range.
 * - `PLASMID_IN_USE`: another host has the file open.
 * - `PLASMID_STORE`: the file cannot be read or written.
 * - `PLASMID_FOREIGN`: the file belongs to another cluster or participant.
 * - `PLASMID_MALFORMED`: the file is corrupt, has a newer format, or is not a plasmid file.
 */
PLASMID_API
plasmid_status plasmid_host_new(const void *id,
                                size_t id_len,
                                const plasmid_config *config,
                                plasmid_host **host);

/**
 * Free a host. NULL is allowed.
 *
 * This closes the host's file like `plasmid_host_close`, but ignores errors. If a node, stream,
 * exchange, gossiper, batch, receipt, notifier or reader of changes still refers to the host, the
 * file stays open until the last of them is freed.
 */
PLASMID_API void plasmid_host_free(plasmid_host *host);

/**
 * Expand a NUL-terminated string into two arguments, its pointer and its length. `text` is
 * evaluated twice. For example:
 *
 * `plasmid_host_set(host, PLASMID_TEXT("color"), PLASMID_TEXT("red"), NULL)`
 */
#define PLASMID_TEXT(text) (text), strlen(text)

/* Writing and reading keys. A version is the sequence number of a change to a map. */

/**
 * Set a key in the host's own map.
 *
 * `version` may be NULL. It receives the version of this change. Versions start at 1, and increase
 * by one with each change. Setting a key to its current value also counts as a change.
 *
 * If the host has a file, the call blocks until the change is synced to disk, often for a few
 * milliseconds. Concurrent writers share one sync. To avoid the wait, see
 * `plasmid_config_set_relaxed`.
 *
 * Errors:
 * - `PLASMID_LIMIT`: the key is empty, or a limit would be exceeded.
 * - `PLASMID_CONFLICT`: another process is using this host's id.
 * - `PLASMID_LEFT`: the host has left the cluster.
 * - `PLASMID_CLOSED`: the host is closed.
 * - `PLASMID_STORE`: the file cannot be written. Unlike with the other errors, the change may
 *   still appear, when the host recovers or when the file is reopened.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_host_set(plasmid_host *host,
                                const void *key,
                                size_t key_len,
                                const void *value,
                                size_t value_len,
                                uint64_t *version);

/**
 * Delete a key from the host's own map. The deletion spreads to all hosts. If the key has no
 * value, nothing changes.
 *
 * `version` may be NULL. It receives the version of the deletion, or the map's current version if
 * nothing changed.
 *
 * Errors: as for `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_host_delete(plasmid_host *host,
                                   const void *key,
                                   size_t key_len,
                                   uint64_t *version);

/**
 * Copy the value of a key in the host's own map to `out`.
 *
 * Returns `PLASMID_NOT_FOUND` if the key has no value.
 */
PLASMID_API
plasmid_status plasmid_host_get(const plasmid_host *host,
                                const void *key,
                                size_t key_len,
                                void *out,
                                size_t out_cap,
                                size_t *out_len);

/**
 * Copy the value of a participant's key to `out`. This reads the host's local copy, which can lag
 * behind the owner. `participant` may be the host's own id. For values of unknown length, see
 * `plasmid_host_get_bytes_from`.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown, or if the key has no value.
 */
PLASMID_API
plasmid_status plasmid_host_get_from(const plasmid_host *host,
                                     const void *participant,
                                     size_t participant_len,
                                     const void *key,
                                     size_t key_len,
                                     void *out,
                                     size_t out_cap,
                                     size_t *out_len);

/*
 * ---- Rounds in buffers --------------------------------------------------------------------------
 *
 * A host without a node opens no connections and starts no threads. It only produces and consumes
 * messages, which your program delivers. A round is one exchange of messages between a host and
 * another host, its peer. examples/two_hosts.c is a complete program.
 */

/**
 * The recommended budget (size limit) for datagrams, in bytes. Many networks drop larger ones. If
 * all hosts use this budget, it is also a sufficient size for receive buffers.
 */
#define PLASMID_DATAGRAM_BYTES 1200

/** The minimum budget (size limit) of a message, in bytes. A host with secrets needs 33 more. */
#define PLASMID_MIN_BUDGET 512

/**
 * Start a round by writing its first message to `out`. Send the message to any peer, which passes
 * it to `plasmid_host_receive` and sends the answer back. The host does not track the message, so
 * losing it is harmless.
 *
 * `out_cap` is the budget: the maximum length of the message. Use `PLASMID_DATAGRAM_BYTES` for
 * datagrams. An update that exceeds the budget is sent in fragments over several rounds. For byte
 * streams such as TCP, use `plasmid_stream_new` instead.
 *
 * Start a round with a random peer about once a second. To spread changes faster, also start
 * rounds with three random peers after every local or received change (`plasmid_host_changes`
 * reports both).
 *
 * Errors:
 * - `PLASMID_BUFFER_TOO_SHORT`: the budget is below `PLASMID_MIN_BUDGET`.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API
plasmid_status plasmid_host_initiate(plasmid_host *host,
                                     void *out,
                                     size_t out_cap,
                                     size_t *out_len);

/**
 * Process a message from a peer, and write the answer to `out`. If `*out_len` > 0, send the answer
 * back to that peer. Otherwise the round is over. A round has two to five messages, which may be
 * delayed, duplicated or reordered.
 *
 * `out_cap` is the budget of the answer, as in `plasmid_host_initiate`. If it is 0, the host
 * applies the message without answering. `out` may overlap `data`. An empty message is ignored and
 * has no answer, so you can pass on every answer without checking its length.
 *
 * `again` may be NULL. It receives 1 if the peer has more updates than fit in its message, and 0
 * otherwise. If it is 1, start another round with that peer immediately, and retry that round if
 * no answer arrives within a few round-trip times.
 *
 * Errors, none of which changes the host's state:
 * - `PLASMID_MALFORMED`: `data` is not a valid message.
 * - `PLASMID_FOREIGN`: the message belongs to another cluster.
 * - `PLASMID_UNSEALED`, `PLASMID_UNKNOWN_SECRET`: the sender's secrets do not match.
 * - `PLASMID_LIMIT`: the message exceeds `plasmid_config_set_max_message_bytes`.
 * - `PLASMID_BUFFER_TOO_SHORT`: the budget is not 0, but below `PLASMID_MIN_BUDGET`.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API
plasmid_status plasmid_host_receive(plasmid_host *host,
                                    const void *data,
                                    size_t data_len,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len,
                                    uint32_t *again);

/**
 * Run periodic maintenance at `now_ms`, the Unix time in milliseconds. Call this about once a
 * second.
 *
 * A host follows the system's clock, as long as `now_ms` lies in the last second of that clock.
 * Any other `now_ms` is a time of your own, and the host's time then stands still until the next
 * tick. So start the fake clock of a test at a fixed date.
 *
 * Maintenance deletes expired keys, compacts the map, and evicts silent participants. A host with
 * a file also saves its copies of other maps periodically.
 *
 * Use wall-clock time. With the time since boot, the host would refuse the shared keys of other
 * hosts as too far ahead (`plasmid_config_set_generation_ahead_ms`). If `now_ms` jumps backwards,
 * the host's clock continues from its previous value.
 *
 * If the host has a file, the call can block on disk I/O, often for a few milliseconds. A relaxed
 * host blocks whenever it has changed since the last tick. If your program must not block, tick
 * from a separate thread.
 *
 * Errors:
 * - `PLASMID_INVALID_ARGUMENT`: `now_ms` looks like seconds.
 * - `PLASMID_STORE`: this or an earlier write to the file failed. The clock is still set.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API plasmid_status plasmid_host_tick(plasmid_host *host, uint64_t now_ms);

/*
 * ---- The gossiper -------------------------------------------------------------------------------
 *
 * With datagrams, a `plasmid_gossiper` runs a whole cluster. It starts the rounds and ticks the
 * host for you. Repeat these steps, as examples/c/udp.c does:
 *
 * 1. Call `plasmid_gossiper_transmit` until it has no more datagrams, and send them.
 * 2. Wait for a datagram until `plasmid_gossiper_timeout`. Pass it to `plasmid_gossiper_receive`.
 *
 * `plasmid_perror` and `plasmid_error_text` have the texts of a gossiper's errors. See "Members and
 * counters" for monitoring it.
 */

/** The maximum length of a gossiper's address, in bytes. */
#define PLASMID_MAX_ADDRESS_BYTES 255

/**
 * Finds the peers of a host, keeps it up to date, and notices which members have failed. It has no
 * thread and no socket. An address is any bytes that your program can send to.
 *
 * A gossiper is thread-safe, so a thread that has written a key can transmit at once.
 */
typedef struct plasmid_gossiper plasmid_gossiper;

/** The options of `plasmid_gossiper_new`. A field that is 0 selects its default. */
typedef struct {
  /**
   * The maximum size of a datagram, the same for all members. Default: `PLASMID_DATAGRAM_BYTES`.
   */
  size_t budget;
  /**
   * The time between two rounds that this member starts, from 10 ms to a day. Default: a second,
   * or a tenth of a shorter `failure_timeout_ms`.
   */
  uint64_t interval_ms;
  /**
   * The most that this member sends on average, and about the most that the others send to it.
   * Default: no limit.
   */
  uint64_t bytes_per_second;
  /**
   * For how long this member can be silent before the others show it as failed. By default, that
   * is the longest of 10 seconds, ten intervals, and the time to send ten full datagrams.
   */
  uint64_t failure_timeout_ms;
  /**
   * For how long a member can be silent before the host evicts it. `UINT64_MAX` evicts nobody.
   * The default is 360 failure timeouts, and at least an hour. If the host has a time from
   * `plasmid_config_set_evict_after_ms`, that time applies instead.
   */
  uint64_t evict_after_ms;
} plasmid_gossiper_options;

/**
 * Start to gossip for a host, which must have no other gossiper. The other members reach it at
 * `address`, which has 1 to `PLASMID_MAX_ADDRESS_BYTES` bytes. `options` may be NULL.
 *
 * Free `*gossiper` with `plasmid_gossiper_free`. A gossiper can outlive its host.
 *
 * Errors:
 * - `PLASMID_LIMIT`: the address or a time is out of range.
 * - `PLASMID_BUFFER_TOO_SHORT`: the budget is below `PLASMID_MIN_BUDGET`.
 * - `PLASMID_INVALID_ARGUMENT`: the host belongs to a node.
 * - `PLASMID_CLOSED`, `PLASMID_STORE`: as for `plasmid_host_set`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_new(plasmid_host *host,
                                    const void *address,
                                    size_t address_len,
                                    const plasmid_gossiper_options *options,
                                    plasmid_gossiper **gossiper);

/** Free a gossiper. NULL is allowed. The host does not leave: see `plasmid_gossiper_has_left`. */
PLASMID_API void plasmid_gossiper_free(plasmid_gossiper *gossiper);

/**
 * Add an address at which a member may be found. One seed is enough, and it may be the own
 * address. The next `plasmid_gossiper_transmit` calls it, even if it is a seed already. Beyond
 * 1,024 seeds, this replaces the oldest one after the first 64.
 *
 * Returns `PLASMID_LIMIT` if the address is empty or too long.
 */
PLASMID_API
plasmid_status plasmid_gossiper_add_seed(plasmid_gossiper *gossiper,
                                         const void *address,
                                         size_t address_len);

/** Stop calling an address as a seed. A member at that address stays a member. */
PLASMID_API
plasmid_status plasmid_gossiper_remove_seed(plasmid_gossiper *gossiper,
                                            const void *address,
                                            size_t address_len);

/**
 * Handle a datagram from the address `sender`, and tick the host with `now_ms`, the Unix time in
 * milliseconds. Call `plasmid_gossiper_transmit` next.
 *
 * Anybody can send a datagram, so an invalid one is no error. The host counts it among its refused
 * messages, and warns at most once a minute. See `plasmid_host_keep_warnings`.
 *
 * Errors:
 * - `PLASMID_INVALID_ARGUMENT`: `now_ms` looks like seconds.
 * - `PLASMID_CLOSED`: the host is closed. For a host with a file, see `plasmid_gossiper_has_left`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_receive(plasmid_gossiper *gossiper,
                                        const void *data,
                                        size_t data_len,
                                        const void *sender,
                                        size_t sender_len,
                                        uint64_t now_ms);

/**
 * Copy the next datagram to `out`, and the address to which you must send it to `address`. Both
 * lengths are 0 if there is none. Call this until then: after `plasmid_gossiper_receive`, after a
 * write, and at the timeout. It ticks the host with `now_ms`, so a host with a file can block.
 *
 * `PLASMID_MAX_ADDRESS_BYTES` and the budget are always enough for the two buffers. Addresses come
 * from peers, so drop a datagram whose address you cannot use.
 *
 * Errors:
 * - `PLASMID_BUFFER_TOO_SHORT`: one of the buffers is too short. Both lengths receive the required
 *   capacities, and the datagram stays for the next call.
 * - The errors of `plasmid_gossiper_receive`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_transmit(plasmid_gossiper *gossiper,
                                         void *out,
                                         size_t out_cap,
                                         size_t *out_len,
                                         void *address,
                                         size_t address_cap,
                                         size_t *address_len,
                                         uint64_t now_ms);

/**
 * Get the milliseconds from the last call until `plasmid_gossiper_transmit` has work, if nothing
 * arrives and nothing is written. They are at most 1,000, and 0 after the start of a wait for
 * confirmations.
 */
PLASMID_API plasmid_status plasmid_gossiper_timeout(const plasmid_gossiper *gossiper, uint64_t *ms);

/**
 * Set `*flag` to 1 if the host has the members and the keys of its cluster, and to 0 otherwise. It
 * stays ready.
 *
 * By default, the first hosts of a cluster are ready after three seconds. A host whose seeds are
 * all silent does not become ready, unless it is one of its seeds.
 */
PLASMID_API
plasmid_status plasmid_gossiper_is_ready(const plasmid_gossiper *gossiper,
                                         uint32_t *flag);

/**
 * Set `*flag` to 1 if the program can stop after `plasmid_host_leave`, or after
 * `plasmid_host_close` of a host with a file, and to 0 otherwise. It can stop when a member that
 * stays has confirmed the host's whole state, or when nobody is left to tell. Set a deadline.
 *
 * After such a close, the gossiper works for two more intervals, and at least two seconds, so that
 * its live members show the host as stopped.
 */
PLASMID_API
plasmid_status plasmid_gossiper_has_left(const plasmid_gossiper *gossiper,
                                         uint32_t *flag);

/**
 * End the membership, and close the host. `*flag` receives 1 when that is done. Until then, keep
 * the gossiper running, and call this again whenever you have sent all its datagrams.
 *
 * A host with a file stays a member, and the others show it as stopped. Any other host leaves. The
 * close ends when a member has confirmed the host's state, or after eight seconds. While that
 * state is still on its way, it lasts up to five minutes.
 *
 * Errors, after which the host is closed:
 * - `PLASMID_UNCONFIRMED`: shared writes or messages of a host without a file may be lost.
 * - The errors of `plasmid_host_leave` and `plasmid_host_close`.
 */
PLASMID_API plasmid_status plasmid_gossiper_poll_close(plasmid_gossiper *gossiper, uint32_t *flag);

/**
 * Tell the gossiper that a datagram could not be sent to `address`. `reason` is a text such as
 * that of strerror(). The host warns of it at most once a minute, and the datagram counts as lost.
 */
PLASMID_API
plasmid_status plasmid_gossiper_on_send_error(plasmid_gossiper *gossiper,
                                              const void *address,
                                              size_t address_len,
                                              const void *reason,
                                              size_t reason_len);

/**
 * Create a gossiper and its host from the options in `config`, such as `seeds`, `interval_ms`,
 * `failure_timeout_ms` and `secrets`. `plasmid_config_read_env` sets them from the environment.
 * The option `advertise` is the address at which the other members reach this one.
 *
 * Free `*gossiper` with `plasmid_gossiper_free`, even on failure.
 *
 * Errors:
 * - `PLASMID_INVALID_ARGUMENT`: `advertise` is missing, or the config has an option of nodes.
 * - The errors of `plasmid_host_new` and `plasmid_gossiper_new`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_from_config(const plasmid_config *config,
                                            plasmid_gossiper **gossiper);

/**
 * Like `plasmid_gossiper_from_config`, for a UDP socket that your program has bound to `local`.
 * The option `advertise` is needed only if the others cannot call `local`.
 *
 * All addresses are numeric text, as in `10.0.0.7:7946` and `[fd00::7]:7946`. A seed can also be a
 * DNS name or `file:PATH`, and its default port is that of `local`. The gossiper looks these up
 * every ten seconds, in a short-lived thread.
 *
 * Returns `PLASMID_ADDRESS` for an invalid address, or if other machines can reach `local` and
 * there is no secret.
 */
PLASMID_API
plasmid_status plasmid_gossiper_on_udp(const plasmid_config *config,
                                       const void *local,
                                       size_t local_len,
                                       plasmid_gossiper **gossiper);

/** Create a handle to the gossiper's host. Free `*host` with `plasmid_host_free`. */
PLASMID_API
plasmid_status plasmid_gossiper_host(const plasmid_gossiper *gossiper,
                                     plasmid_host **host);

/*
 * ---- Rules for all functions --------------------------------------------------------------------
 *
 * Handles
 * - A function that creates a handle sets it even on failure. A failed handle holds only the error:
 *   its `_error` function returns the text, and other functions return the original status. So you
 *   can create a chain of handles, each from the previous one, and check only the last status.
 * - A new handle is NULL only if there was no memory for it.
 * - Free every handle exactly once, in any order. Freeing NULL does nothing.
 *
 * Arguments
 * - Pointers must be valid for the duration of the call, and must not be NULL unless documented.
 *   The library does not retain them.
 * - (NULL, 0) is a valid empty byte string.
 * - Input strings need no terminating NUL, and output strings have none. Only `plasmid_version` and
 *   `plasmid_status_name` return NUL-terminated strings.
 *
 * Output buffers
 * - The caller provides the buffer `out`, with a capacity of `out_cap` bytes. The function sets
 *   `*out_len` to the number of bytes written.
 * - If the buffer is too short, the function only sets `*out_len` to the required capacity, and
 *   returns `PLASMID_BUFFER_TOO_SHORT`. So you can pass (NULL, 0) to query the length. Retry in a
 *   loop, because another thread can make the value longer between two calls. The getters under
 *   "Bindings for other languages" need no such loop.
 * - There are three exceptions. `plasmid_host_initiate` and `plasmid_host_receive` size their
 *   message to fit the buffer. Streams and exchanges keep excess bytes for the next call. The
 *   `_error` functions truncate their text.
 *
 * Iterators
 * - The `_next` functions write the next item to a struct, or return `PLASMID_NOT_FOUND` at the
 *   end.
 * - The slices in an item stay valid until the next call on that iterator.
 *
 * Errors
 * - Unless documented otherwise, a failed call changes nothing. It writes no outputs, except for
 *   new handles and `*out_len` as described above.
 * - The `_error` functions return the latest error text for a status. `plasmid_error_text` does so
 *   for a handle of any type. If creating a handle fails, both the new handle and the one from
 *   which it was created have the text. `plasmid_perror` prints it.
 * - Do not parse an error text. `plasmid_error_limit` has the details of `PLASMID_LIMIT`.
 *
 * Threads and signals
 * - Any thread can call any function. Nodes, hosts, gossipers, views and configs can be used
 *   concurrently. Readers see each update or batch atomically.
 * - Only one thread at a time can use a stream, exchange, batch, receipt or iterator. A concurrent
 *   call returns `PLASMID_BUSY`.
 * - Do not free a handle while another thread is using it.
 * - Only `plasmid_news_wake`, `plasmid_version`, `plasmid_abi_version` and `plasmid_status_name`
 *   are async-signal-safe. The threads of a node never run the program's signal handlers.
 * - A signal ends only `plasmid_news_wait` and `plasmid_host_wait_seen` early. It neither shortens
 *   nor extends any other wait.
 *
 * Blocking
 * - Calls take a few microseconds unless documented otherwise.
 * - If a host has a file and is not relaxed, every function that changes it blocks on disk I/O.
 *
 * Forks
 * - A child can only free what it inherits, or read a host without a node or a gossiper. So start
 *   each after the fork. docs/reference/process.md has the rules.
 *
 * Plugins
 * - Once a node has started, the shared object that contains this library stays loaded. A plugin
 *   that must be unloaded or reloaded links the shared library, and not the static one.
 *
 * Windows
 * - Paths and option texts are UTF-8. There are no forks, and `plasmid_news_fd` has no descriptor.
 * - Define `PLASMID_STATIC` if you link the static library.
 *
 * Panics and memory exhaustion
 * - If a bug makes the library panic, it prints a line to standard error, and the call returns
 *   `PLASMID_INTERNAL`. If the panic interrupted a change, so does every later call on that handle
 *   and on its host, except `_error` and `_free`.
 * - If memory runs out, the process aborts. The options under "Limits" bound the memory that peers
 *   can make a host use.
 */

/*
 * ---- Status codes -------------------------------------------------------------------------------
 */

/** Success. */
#define PLASMID_OK 0

/** There is no such key or participant, or an iterator has reached its end. */
#define PLASMID_NOT_FOUND 1

/**
 * The output buffer is too short. `*out_len` is set to the required capacity. The call has no
 * other effect.
 */
#define PLASMID_BUFFER_TOO_SHORT 2

/** An argument is not valid, for example a NULL pointer or an unknown option. */
#define PLASMID_INVALID_ARGUMENT 3

/**
 * A message, snapshot or file is corrupt, or is not in plasmid's format. The host and the file are
 * unchanged. If a stream or an exchange returns this status, close the connection.
 */
#define PLASMID_MALFORMED 4

/**
 * A limit would be exceeded. The error text and `plasmid_error_limit` name the limit. Nothing has
 * changed, unless it is a peer that refuses a write.
 */
#define PLASMID_LIMIT 5

/**
 * Another thread is using this stream, exchange, batch, receipt or iterator. Nothing has changed.
 * Try again.
 */
#define PLASMID_BUSY 6

/**
 * The message, snapshot or file belongs to another cluster, or the file belongs to another
 * participant. Nothing has changed.
 */
#define PLASMID_FOREIGN 7

/**
 * The host refuses writes because another process is using its id. Nothing has changed.
 *
 * This is a configuration error: stop one of the two processes. The host accepts writes again once
 * the other process has been silent for a minute, or immediately after `plasmid_host_renew`.
 *
 * A host that was inherited through fork() also returns this status. In the child, create a new
 * host with a different id.
 */
#define PLASMID_CONFLICT 8

/**
 * The library has a bug (a Rust panic), or the operating system could not provide random numbers,
 * memory, a thread or a file descriptor.
 *
 * If a panic interrupted a change, every later call on the handle and on its host also returns
 * this status. Read the error text, and free the handle.
 */
#define PLASMID_INTERNAL 9

/**
 * An I/O error occurred on the host's file. The error text includes the operating system's error.
 *
 * A host that was already open refuses writes. After a shortage of space or descriptors, it writes
 * again by itself. After any other error, free the host and open the file again.
 */
#define PLASMID_STORE 10

/**
 * The host has left the cluster (`plasmid_host_leave`), so it refuses writes to its own map.
 * Nothing has changed. Call `plasmid_host_renew` to rejoin.
 */
#define PLASMID_LEFT 11

/** The host or its node has been closed, so the host is read-only. Nothing has changed. */
#define PLASMID_CLOSED 12

/** Another host has the file open, in this process or in another one. Nothing has changed. */
#define PLASMID_IN_USE 13

/**
 * The message is not sealed, but this host has secrets (`plasmid_config_add_secret`). Nothing has
 * changed. If the sender belongs to this cluster, it needs the same secrets.
 */
#define PLASMID_UNSEALED 14

/**
 * The message is sealed with a secret that this host does not have. Nothing has changed. If the
 * sender belongs to this cluster, check that both hosts have the same secrets.
 */
#define PLASMID_UNKNOWN_SECRET 15

/** The timeout of a blocking call expired. */
#define PLASMID_TIMED_OUT 16

/**
 * A node cannot listen on an address, or cannot use it as a seed. The error text gives the reason.
 * Nothing has changed.
 */
#define PLASMID_ADDRESS 17

/**
 * The node is closed, but no member that stays is known to have its last shared writes or
 * messages. The error text gives the reason.
 */
#define PLASMID_UNCONFIRMED 18

/**
 * Return the name of a status, such as `"PLASMID_NOT_FOUND"`, or `"unknown status"`. The string is
 * static and NUL-terminated.
 */
PLASMID_API const char *plasmid_status_name(plasmid_status status);

/**
 * Print the error of a failed call to standard error, as one line: `PREFIX: TEXT (STATUS)`. Pass
 * the handle of any type, and the status that the call has returned. `PLASMID_OK` prints nothing.
 *
 * `prefix` is a NUL-terminated string. Both `prefix` and `handle` may be NULL.
 */
PLASMID_API void plasmid_perror(const char *prefix, const void *handle, plasmid_status status);

/**
 * Copy the host's latest error text for `status` to `out`. Pass the status that the failed call
 * returned.
 *
 * The text is one English sentence, and is not NUL-terminated. It is truncated if it does not fit;
 * 512 bytes are enough for most texts. It is empty if no call on this handle has returned
 * `status`.
 *
 * The handle stores one text per status, so an error with a different status in another thread
 * does not overwrite it. Configs, nodes, batches, streams and exchanges have their own `_error`
 * functions.
 */
PLASMID_API
plasmid_status plasmid_host_error(const plasmid_host *host,
                                  plasmid_status status,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);

/*
 * ---- Bytes that the library returns -------------------------------------------------------------
 */

/**
 * A borrowed byte string. It is not NUL-terminated, so print it with
 * `printf("%.*s", (int)slice.len, slice.data)`.
 *
 * In another language, copy exactly `len` bytes from `data`. Some generators of bindings take
 * `data` for a C string. That string ends at a zero byte, so it is too short, or is read from
 * beyond the slice. Avoid that conversion:
 * - PHP: `FFI::string($slice->data, $slice->len)`, without storing `$slice->data` first.
 * - LuaJIT: `ffi.string(slice.data, slice.len)`.
 * - cffi: `ffi.unpack(slice.data, slice.len)`.
 * - ctypesgen: `ctypes.string_at(slice.data.raw, slice.len)`.
 * - SWIG: `cdata` of `data` as a `void *`, as docs/reference/process.md shows.
 *
 * The library owns the bytes of every slice that it returns. Do not modify or free them.
 */
typedef struct {
  /** A pointer to the first byte. In results, NULL means "absent", which differs from "empty". */
  const char *data;
  /** The number of bytes. */
  size_t len;
} plasmid_slice;

/** An immutable byte buffer that the library has allocated. It is thread-safe. */
typedef struct plasmid_bytes plasmid_bytes;

/** Get the contents of a buffer. The slice stays valid until `plasmid_bytes_free`. */
PLASMID_API plasmid_status plasmid_bytes_data(const plasmid_bytes *bytes, plasmid_slice *data);

/** Free a buffer. NULL is allowed. */
PLASMID_API void plasmid_bytes_free(plasmid_bytes *bytes);

/*
 * ---- The warnings of a host ---------------------------------------------------------------------
 */

/**
 * Make the host keep its warnings for `plasmid_host_take_warning`, instead of printing them to
 * standard error. This includes the warnings of its gossiper, streams and exchanges. Call it right
 * after you have created the host.
 */
PLASMID_API plasmid_status plasmid_host_keep_warnings(plasmid_host *host);

/**
 * Take the next warning that the host has kept. A warning is about messages that the host has
 * ignored, about another process with its id, or about shared writes that a wrong time may have
 * cost. Access `*text` with `plasmid_bytes_data`, and free it with `plasmid_bytes_free`, even on
 * failure.
 *
 * Take all warnings about once a second, and after `plasmid_host_close`. They do not pile up: the
 * host has at most one of each kind a minute.
 *
 * Errors:
 * - `PLASMID_NOT_FOUND`: there is no warning. The host of a node never has one, because its
 *   warnings go to `plasmid_node_event`.
 * - `PLASMID_CONFLICT`: the host was inherited through a fork.
 */
PLASMID_API plasmid_status plasmid_host_take_warning(plasmid_host *host, plasmid_bytes **text);

/*
 * ---- Configs ------------------------------------------------------------------------------------
 *
 * More setters are under "Files", "Secrets", "Nodes", "Options by name", "More options" and
 * "Limits".
 */

/** Create a config with the default options. Free `*config` with `plasmid_config_free`. */
PLASMID_API plasmid_status plasmid_config_new(plasmid_config **config);

/** Free a config. NULL is allowed. */
PLASMID_API void plasmid_config_free(plasmid_config *config);

/** Copy the config's latest error text for `status` to `out`. See `plasmid_host_error`. */
PLASMID_API
plasmid_status plasmid_config_error(const plasmid_config *config,
                                    plasmid_status status,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);

/**
 * Set the cluster name, which can contain any bytes. Nodes that have the same cluster name and can
 * reach each other form one cluster. A host refuses messages from other clusters with
 * `PLASMID_FOREIGN`.
 *
 * Default: empty. A node requires a name. A host without a node does not.
 */
PLASMID_API
plasmid_status plasmid_config_set_cluster(plasmid_config *config,
                                          const void *name,
                                          size_t name_len);

/*
 * ---- Streams ------------------------------------------------------------------------------------
 *
 * On a byte stream, such as a TCP connection, one round transfers all missing updates, regardless
 * of their size. The initiator uses a `plasmid_stream`, and the responder uses a
 * `plasmid_exchange`. Each end repeats these steps until `_is_finished` reports 1:
 *
 * 1. Call `_transmit` until it produces no more bytes, and write them to the connection.
 * 2. Read bytes from the connection, and pass them to `_receive`.
 */

/**
 * The initiator's end of a connection, such as a TCP connection. The other end is a
 * `plasmid_exchange`.
 *
 * A round on a stream continues until the initiator has received all state that the responder had
 * when the round started. With `PLASMID_PUSH_PULL`, this applies in both directions.
 *
 * A stream does no I/O. Write the output of `plasmid_stream_transmit` to the connection, and pass
 * incoming bytes to `plasmid_stream_receive`. Each connection needs its own stream. Only one
 * thread at a time can use a stream. A concurrent call returns `PLASMID_BUSY`.
 */
typedef struct plasmid_stream plasmid_stream;

/**
 * Create the initiator's end of a connection. If `one_round` is 1, the stream runs a single round,
 * which starts automatically. If it is 0, request each round with `plasmid_stream_gossip`. The
 * responder must pass the same value to `plasmid_exchange_new`.
 *
 * Free `*stream` with `plasmid_stream_free`. A stream can outlive its host.
 */
PLASMID_API
plasmid_status plasmid_stream_new(plasmid_host *host,
                                  uint32_t one_round,
                                  plasmid_stream **stream);

/** Free a stream. NULL is allowed. */
PLASMID_API void plasmid_stream_free(plasmid_stream *stream);

/** Copy the stream's latest error text for `status` to `out`. See `plasmid_host_error`. */
PLASMID_API
plasmid_status plasmid_stream_error(const plasmid_stream *stream,
                                    plasmid_status status,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);

/** One-way sync: only the initiator receives updates. */
#define PLASMID_PULL 0

/** Two-way sync: both hosts receive updates. */
#define PLASMID_PUSH_PULL 1

/**
 * Set the direction of sync: `PLASMID_PULL` (default) or `PLASMID_PUSH_PULL`. Call this before any
 * other function on the stream.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if the mode is unknown, or if the stream has already been
 * used.
 */
PLASMID_API plasmid_status plasmid_stream_set_mode(plasmid_stream *stream, uint32_t mode);

/**
 * Copy pending outgoing bytes to `out`, for you to write to the connection. `*out_len` is 0 if
 * nothing is pending. The buffer can have any capacity: if it is filled, call again for the rest.
 *
 * Returns `PLASMID_CLOSED` if the host is closed.
 */
PLASMID_API
plasmid_status plasmid_stream_transmit(plasmid_stream *stream,
                                       void *out,
                                       size_t out_cap,
                                       size_t *out_len);

/**
 * Process bytes that were read from the connection. They can arrive in chunks of any size.
 *
 * Errors:
 * - `PLASMID_MALFORMED`, `PLASMID_FOREIGN`, `PLASMID_LIMIT`, `PLASMID_UNSEALED`,
 *   `PLASMID_UNKNOWN_SECRET`: the host refused a message, and applied none of it. Close the
 *   connection: from now on, this function returns the same error, and `plasmid_stream_transmit`
 *   produces no more bytes.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API
plasmid_status plasmid_stream_receive(plasmid_stream *stream,
                                      const void *data,
                                      size_t data_len);

/**
 * Set `*flag` to 1 if a one-round stream has completed its round and has nothing left to transmit,
 * and to 0 otherwise. A stream with `one_round` 0 never finishes: use `plasmid_stream_rounds`
 * instead.
 */
PLASMID_API plasmid_status plasmid_stream_is_finished(const plasmid_stream *stream, uint32_t *flag);

/**
 * Request a round. It starts at the next `plasmid_stream_transmit`, or after the current round if
 * one is in progress. A one-round stream does not need this call.
 */
PLASMID_API plasmid_status plasmid_stream_gossip(plasmid_stream *stream);

/** Get the number of rounds that the stream has completed. */
PLASMID_API plasmid_status plasmid_stream_rounds(const plasmid_stream *stream, uint64_t *rounds);

/**
 * Let this end send and receive pushes: messages that deliver a write at once, without a round.
 * Pushes start after the next complete round, if the other end has enabled them too. With
 * `PLASMID_PULL`, the initiator only receives them.
 *
 * `plasmid_stream_transmit` then also produces the host's new own and shared writes. So call it
 * after each write and each `plasmid_host_tick`, or whenever you have read the changes that a
 * `plasmid_news` announced. While the connection is busy, do not call it, but keep receiving. The
 * writes then wait in the host's state, and need no extra memory.
 *
 * Keep requesting a round now and then, because only rounds carry the changes of other
 * participants.
 *
 * Errors:
 * - `PLASMID_INVALID_ARGUMENT`: the stream was created with `one_round` 1.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API plasmid_status plasmid_stream_enable_push(plasmid_stream *stream);

/**
 * The responder's end of a connection. The other end is a `plasmid_stream`.
 *
 * Each connection needs its own exchange. Only one thread at a time can use an exchange. A
 * concurrent call returns `PLASMID_BUSY`.
 */
typedef struct plasmid_exchange plasmid_exchange;

/**
 * Create the responder's end of a connection. If `one_round` is 1, the exchange answers a single
 * round. If it is 0, the exchange answers any number of rounds. The initiator must pass the same
 * value to `plasmid_stream_new`.
 *
 * Free `*exchange` with `plasmid_exchange_free`. An exchange can outlive its host.
 */
PLASMID_API
plasmid_status plasmid_exchange_new(plasmid_host *host,
                                    uint32_t one_round,
                                    plasmid_exchange **exchange);

/**
 * Like `plasmid_exchange_new`, for an initiator that may read the whole state but is not trusted.
 * None of its messages changes the host's data, generation, participants or acknowledgements, or
 * records a conflict. Its updates are dropped, and its stream changes to `PLASMID_PULL`.
 *
 * A short request can fetch the whole state, so limit the rate of the initiator's messages.
 */
PLASMID_API
plasmid_status plasmid_exchange_new_read_only(plasmid_host *host,
                                              uint32_t one_round,
                                              plasmid_exchange **exchange);

/** Free an exchange. NULL is allowed. */
PLASMID_API void plasmid_exchange_free(plasmid_exchange *exchange);

/** Copy the exchange's latest error text for `status` to `out`. See `plasmid_host_error`. */
PLASMID_API
plasmid_status plasmid_exchange_error(const plasmid_exchange *exchange,
                                      plasmid_status status,
                                      void *out,
                                      size_t out_cap,
                                      size_t *out_len);

/** Copy pending outgoing bytes to `out`. See `plasmid_stream_transmit`. */
PLASMID_API
plasmid_status plasmid_exchange_transmit(plasmid_exchange *exchange,
                                         void *out,
                                         size_t out_cap,
                                         size_t *out_len);

/**
 * Process bytes that were read from the connection. They can arrive in chunks of any size.
 *
 * Errors: as for `plasmid_stream_receive`. The call also fails if the initiator is another process
 * with this host's id. In that case, the host records a conflict: see `plasmid_host_conflicts`.
 */
PLASMID_API
plasmid_status plasmid_exchange_receive(plasmid_exchange *exchange,
                                        const void *data,
                                        size_t data_len);

/**
 * Set `*flag` to 1 if a one-round exchange has completed its round and has nothing left to
 * transmit, and to 0 otherwise. An exchange with `one_round` 0 never finishes: use
 * `plasmid_exchange_rounds` instead.
 */
PLASMID_API
plasmid_status plasmid_exchange_is_finished(const plasmid_exchange *exchange,
                                            uint32_t *flag);

/** Get the number of rounds that the exchange has completed. */
PLASMID_API
plasmid_status plasmid_exchange_rounds(const plasmid_exchange *exchange,
                                       uint64_t *rounds);

/** Let this end send and receive pushes. See `plasmid_stream_enable_push`, also for the errors. */
PLASMID_API plasmid_status plasmid_exchange_enable_push(plasmid_exchange *exchange);

/*
 * ---- Reading ------------------------------------------------------------------------------------
 */

/**
 * Copy the id of the host's own participant to `out`.
 *
 * A node's default id can gain a suffix until `plasmid_node_wait_ready` returns. Later, it changes
 * only if a running member turns out to have the same one.
 */
PLASMID_API
plasmid_status plasmid_host_id(const plasmid_host *host,
                               void *out,
                               size_t out_cap,
                               size_t *out_len);

/**
 * Like `plasmid_host_get_from`, but copy the value to a buffer that the library allocates, so that
 * you need not know its length in advance.
 *
 * Access `*value` with `plasmid_bytes_data`, and free it with `plasmid_bytes_free`.
 */
PLASMID_API
plasmid_status plasmid_host_get_bytes_from(const plasmid_host *host,
                                           const void *participant,
                                           size_t participant_len,
                                           const void *key,
                                           size_t key_len,
                                           plasmid_bytes **value);

/**
 * An iterator over entries of one participant or of the shared map. Later changes to the host do
 * not affect it.
 */
typedef struct plasmid_entries plasmid_entries;

/** One value or deletion of a key, as returned by `plasmid_entries_next`. */
typedef struct {
  /** The key. */
  plasmid_slice key;
  /** The value. If the key was deleted, `value.data` is NULL. */
  plasmid_slice value;
  /** The version of this change. */
  uint64_t version;
} plasmid_entry;

/** For `plasmid_host_entries`: the current value of each key, sorted by key. */
#define PLASMID_BY_KEY 0

/**
 * For `plasmid_host_entries`: all stored changes, including replaced values and deletions, oldest
 * first. The changes of a batch share one version, and are sorted by key.
 */
#define PLASMID_BY_VERSION 1

/**
 * Create an iterator over a participant's entries. `order` is `PLASMID_BY_KEY` or
 * `PLASMID_BY_VERSION`. Free `*entries` with `plasmid_entries_free`.
 *
 * This copies the entries, which takes about a millisecond per 10,000 keys but does not block
 * other threads. To read only the changed keys, use `plasmid_host_changes`.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_entries(const plasmid_host *host,
                                    const void *participant,
                                    size_t participant_len,
                                    uint32_t order,
                                    plasmid_entries **entries);

/**
 * Create an iterator over all stored values and deletions of a participant's key, newest first.
 * The iterator is empty if there are none. Free `*entries` with `plasmid_entries_free`.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_history(const plasmid_host *host,
                                    const void *participant,
                                    size_t participant_len,
                                    const void *key,
                                    size_t key_len,
                                    plasmid_entries **entries);

/**
 * Get the next entry. Its bytes stay valid until the next call on this iterator.
 *
 * Returns `PLASMID_NOT_FOUND` at the end.
 */
PLASMID_API plasmid_status plasmid_entries_next(plasmid_entries *entries, plasmid_entry *entry);

/** Free an iterator over entries. NULL is allowed. */
PLASMID_API void plasmid_entries_free(plasmid_entries *entries);

/**
 * An iterator over each participant's value for one key. Later changes to the host do not affect
 * it.
 */
typedef struct plasmid_values plasmid_values;

/** One participant's value for a key, as returned by `plasmid_values_next`. */
typedef struct {
  /** The id of the participant. */
  plasmid_slice participant;
  /** The value. */
  plasmid_slice value;
} plasmid_value;

/**
 * Create an iterator over the current value of `key` in every participant's map, sorted by
 * participant id. Participants without the key are skipped. The host's own map is included. So are
 * the maps of failed participants, until they are evicted (`plasmid_config_set_evict_after_ms`).
 *
 * Free `*values` with `plasmid_values_free`.
 */
PLASMID_API
plasmid_status plasmid_host_get_from_all(const plasmid_host *host,
                                         const void *key,
                                         size_t key_len,
                                         plasmid_values **values);

/** Like `plasmid_host_get_from_all`, but skip the members that are suspect, failed or stopped. */
PLASMID_API
plasmid_status plasmid_host_get_from_alive(const plasmid_host *host,
                                           const void *key,
                                           size_t key_len,
                                           plasmid_values **values);

/**
 * Get the next value, and the id of its participant. Both stay valid until the next call on this
 * iterator.
 *
 * Returns `PLASMID_NOT_FOUND` at the end.
 */
PLASMID_API plasmid_status plasmid_values_next(plasmid_values *values, plasmid_value *value);

/** Free an iterator over values. NULL is allowed. */
PLASMID_API void plasmid_values_free(plasmid_values *values);

/*
 * ---- Writing ------------------------------------------------------------------------------------
 */

/**
 * Set a key in the host's own map, and delete it automatically after `ttl_ms` milliseconds. Any
 * later change to the key cancels the expiry. It ends on time at every reader.
 *
 * `version` and errors: as for `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_host_set_expiring(plasmid_host *host,
                                         const void *key,
                                         size_t key_len,
                                         const void *value,
                                         size_t value_len,
                                         uint64_t ttl_ms,
                                         uint64_t *version);

/**
 * Get the milliseconds to wait before the next write, so that rounds in datagrams keep up. They
 * count from the last `plasmid_host_tick`. This is only advice: the host refuses no write.
 *
 * The result is 0 unless the option `writes_per_minute` has turned on flow control.
 */
PLASMID_API plasmid_status plasmid_host_write_delay(const plasmid_host *host, uint64_t *ms);

/** For `plasmid_host_compact`: compact up to the latest version. */
#define PLASMID_ALL UINT64_MAX

/**
 * Remove replaced values and tombstones (records of deleted keys) from the host's own map, up to
 * version `up_to`. Pass `PLASMID_ALL` to remove them all. Other hosts then compact their copies
 * too. Compaction is automatic unless `plasmid_config_set_auto_compact` is disabled.
 *
 * `version` may be NULL. It receives the version up to which the map is now compacted. This can be
 * lower than `up_to`, because a batch is kept whole while any of its values is still current. With
 * `PLASMID_ALL`, the host first rewrites such values under new versions, so that their batches can
 * be removed.
 *
 * Returns `PLASMID_LIMIT` if `up_to` exceeds the map's current version. Other errors: as for
 * `plasmid_host_set`.
 */
PLASMID_API
plasmid_status plasmid_host_compact(plasmid_host *host,
                                    uint64_t up_to,
                                    uint64_t *version);

/**
 * A set of changes to the host's own map that are committed atomically, under one version. Readers
 * at every host see either all of the changes or none.
 *
 * Only one thread at a time can use a batch. A concurrent call returns `PLASMID_BUSY`.
 */
typedef struct plasmid_batch plasmid_batch;

/**
 * Create an empty batch for `host`. The host does not change until `plasmid_batch_commit`.
 *
 * Free `*batch` with `plasmid_batch_free`. A batch can outlive its host.
 */
PLASMID_API plasmid_status plasmid_batch_new(plasmid_host *host, plasmid_batch **batch);

/** Free a batch and discard its uncommitted changes. NULL is allowed. */
PLASMID_API void plasmid_batch_free(plasmid_batch *batch);

/** Copy the batch's latest error text for `status` to `out`. See `plasmid_host_error`. */
PLASMID_API
plasmid_status plasmid_batch_error(const plasmid_batch *batch,
                                   plasmid_status status,
                                   void *out,
                                   size_t out_cap,
                                   size_t *out_len);

/**
 * Add a write of `key` to the batch, replacing any earlier change to that key in the batch. Limits
 * are not checked until `plasmid_batch_commit`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_batch_set(plasmid_batch *batch,
                                 const void *key,
                                 size_t key_len,
                                 const void *value,
                                 size_t value_len);

/**
 * Add a deletion of `key` to the batch, replacing any earlier change to that key in the batch. The
 * deletion has no effect if the key has no value at the time of the commit.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_batch_delete(plasmid_batch *batch,
                                    const void *key,
                                    size_t key_len);

/**
 * Apply all changes in the batch atomically. On success, the batch is empty and can be reused.
 *
 * `version` may be NULL. It receives the version of the batch, or the map's current version if the
 * batch changed nothing.
 *
 * Errors: as for `plasmid_host_set`, with the whole batch counting as one update. After an error,
 * the host and the batch are unchanged, and `plasmid_batch_error` has the error text.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_batch_commit(plasmid_batch *batch,
                                    uint64_t *version);

/*
 * ---- The shared map -----------------------------------------------------------------------------
 */

/**
 * Set a key in the shared map. Every host can write every shared key, and a value remains after
 * its writer leaves. Use the shared map for data that belongs to no single process, such as
 * feature flags.
 *
 * `key` must be 1 to 128 bytes long. `version` may be NULL. It receives the version of this write.
 * If the host has a file, the call blocks on disk I/O like `plasmid_host_set`.
 *
 * The last writer wins, according to the hosts' clocks. A write always wins over the writes that
 * its host has already seen. After concurrent writes, all hosts agree on the same winner. There
 * are no locks and no compare-and-set.
 *
 * A host without a file starts with an empty shared map, until it has synced with a peer. So do
 * not write default values at startup: they would overwrite the cluster's current values.
 *
 * Errors:
 * - `PLASMID_LIMIT`: the key is empty, or a limit such as `plasmid_config_set_max_shared_keys`
 *   would be exceeded.
 * - `PLASMID_CLOSED`, `PLASMID_STORE`: as for `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_shared_set(plasmid_host *host,
                                  const void *key,
                                  size_t key_len,
                                  const void *value,
                                  size_t value_len,
                                  uint64_t *version);

/**
 * Set a key in the shared map that expires after `ttl_ms` milliseconds. Use this for short-lived
 * keys. Each host hides the value when its own clock reaches the deadline. A later write to the
 * key replaces both the value and the deadline.
 *
 * `version` and errors: as for `plasmid_shared_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_shared_set_expiring(plasmid_host *host,
                                           const void *key,
                                           size_t key_len,
                                           const void *value,
                                           size_t value_len,
                                           uint64_t ttl_ms,
                                           uint64_t *version);

/**
 * Delete a key from the shared map, at all hosts. The host of a node writes the deletion even if
 * the key has no value here, because the value may not have arrived yet. Another host then changes
 * nothing.
 *
 * A host that returns with a value whose deletion it has missed hides that value. See "Old state"
 * in docs/keys.md.
 *
 * `version` may be NULL. It receives the version of the deletion, or 0 if the key had no value.
 *
 * Errors: as for `plasmid_shared_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_shared_delete(plasmid_host *host,
                                     const void *key,
                                     size_t key_len,
                                     uint64_t *version);

/**
 * Copy the value of a key in the shared map to `out`.
 *
 * Returns `PLASMID_NOT_FOUND` if the key has no value.
 */
PLASMID_API
plasmid_status plasmid_shared_get(const plasmid_host *host,
                                  const void *key,
                                  size_t key_len,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);

/**
 * Get the milliseconds until the value of a shared key expires, or `UINT64_MAX` if it has no TTL.
 *
 * Returns `PLASMID_NOT_FOUND` if the key has no value.
 */
PLASMID_API
plasmid_status plasmid_shared_ttl(const plasmid_host *host,
                                  const void *key,
                                  size_t key_len,
                                  uint64_t *ttl_ms);

/**
 * Create an iterator over the keys and values of the shared map, sorted by key.
 *
 * Like `plasmid_host_entries`, this copies the entries. Read them with `plasmid_entries_next`, and
 * free `*entries` with `plasmid_entries_free`.
 */
PLASMID_API
plasmid_status plasmid_shared_entries(const plasmid_host *host,
                                      plasmid_entries **entries);

/** Get the number of keys in the shared map, not counting deleted or expired keys. */
PLASMID_API plasmid_status plasmid_shared_key_count(const plasmid_host *host, size_t *count);

/**
 * Get the number of live keys that this host has forgotten, because 65,536 writes from a clock
 * that is ahead have ended their TTLs.
 */
PLASMID_API plasmid_status plasmid_shared_dropped(const plasmid_host *host, uint64_t *count);

/**
 * Get the number of times that a write to the shared map was refused because the writer's clock
 * was too far ahead. This counts both writes that this host refused and writes of this host that a
 * peer refused. One write can be counted several times.
 */
PLASMID_API plasmid_status plasmid_shared_refusals(const plasmid_host *host, uint64_t *count);

/**
 * Copy a description of the latest refused write to `out` (see `plasmid_shared_refusals`). It
 * names the writer whose clock is wrong, and explains how to fix the problem.
 *
 * Returns `PLASMID_NOT_FOUND` if no write has been refused.
 */
PLASMID_API
plasmid_status plasmid_shared_last_refusal(const plasmid_host *host,
                                           void *out,
                                           size_t out_cap,
                                           size_t *out_len);

/*
 * ---- Following changes --------------------------------------------------------------------------
 */

/**
 * A reader of a host's change feed. It tracks its own position in the feed.
 *
 * The host queues nothing for a reader, so there can be any number of readers. A reader keeps its
 * host's file open after `plasmid_host_free`, until the reader is freed too.
 */
typedef struct plasmid_changes plasmid_changes;

/**
 * Options for `plasmid_host_changes`. A zeroed field selects its default, so start with
 * `plasmid_changes_options options = {0};`.
 */
typedef struct {
  /**
   * Return only keys with this prefix. Changes without a key, such as joins, are not filtered.
   * Default: all keys.
   */
  plasmid_slice prefix;
  /**
   * Return only changes of the participant with this id, and the shared keys that it wrote.
   * Default: all participants.
   */
  plasmid_slice participant;
  /**
   * Resume from this position, obtained with `plasmid_changes_cursor` from another reader of the
   * same host. Default: start with the host's entire state.
   */
  plasmid_slice cursor;
  /**
   * The approximate number of changes that the reader copies from the host at a time. The host
   * is locked during each copy. Default: 1,024.
   */
  size_t page_size;
} plasmid_changes_options;

/** One change, as returned by `plasmid_changes_next`. */
typedef struct {
  /** One of the `PLASMID_CHANGE_*` constants. Ignore changes of an unknown kind. */
  uint32_t kind;
  /** 1 if a key of the shared map was set or deleted. Otherwise 0. */
  uint32_t is_shared;
  /**
   * The id of the participant that changed or, for a shared key, of the writer. Empty for
   * `PLASMID_CHANGE_RESET`.
   */
  plasmid_slice participant;
  /** The key. `key.data` is NULL unless a key was set or deleted. */
  plasmid_slice key;
  /** The value. `value.data` is NULL unless a key was set. */
  plasmid_slice value;
  /**
   * The version of the set or delete. For other kinds, the version of the host's copy of the
   * participant, or 0 if unknown.
   */
  uint64_t version;
  /** The generation of the participant, or 0 for a shared key. */
  uint64_t generation;
} plasmid_change;

/** A key has a new value. */
#define PLASMID_CHANGE_SET 1

/** A key was deleted. */
#define PLASMID_CHANGE_DELETE 2

/**
 * The host has discovered a participant, or a departed participant has returned. The participant's
 * keys follow as `PLASMID_CHANGE_SET` changes.
 */
#define PLASMID_CHANGE_JOIN 3

/** A participant has left, and its keys are gone. */
#define PLASMID_CHANGE_LEAVE 4

/** A participant was evicted, and its keys are gone. */
#define PLASMID_CHANGE_EVICT 5

/**
 * Discard all keys that you have read for this participant. Its current keys follow as
 * `PLASMID_CHANGE_SET` changes. This happens when the participant restarts without its earlier
 * state, or when the reader or its host is too far behind for incremental changes.
 */
#define PLASMID_CHANGE_REPLACE 6

/**
 * Another process is writing, or has written, under this host's id. See `plasmid_host_conflicts`.
 */
#define PLASMID_CHANGE_CONFLICT 7

/**
 * Discard everything that you have read: all participants, their keys and the shared keys. The
 * host's entire state follows. This happens when the reader is so far behind that the host cannot
 * determine which changes it missed, or when the reader was given a cursor from another host.
 */
#define PLASMID_CHANGE_RESET 8

/**
 * The participant may not be running. See `PLASMID_MEMBER_SUSPECT`.
 *
 * A reader reports only the current liveness of a participant, not every transition. After
 * `PLASMID_CHANGE_JOIN` or `PLASMID_CHANGE_REPLACE`, assume that the participant is alive unless
 * the next change reports otherwise.
 */
#define PLASMID_CHANGE_SUSPECT 9

/** The participant does not answer. Its process has probably ended. */
#define PLASMID_CHANGE_FAIL 10

/** The participant was shut down deliberately, and may restart later. */
#define PLASMID_CHANGE_STOP 11

/** A participant that was reported as suspect, failed or stopped is alive. */
#define PLASMID_CHANGE_RECOVER 12

/**
 * Create a reader of all changes to a host, both local and received from peers.
 *
 * A new reader first returns the host's entire state, and then later changes. Call
 * `plasmid_changes_next` until it returns `PLASMID_NOT_FOUND`. Keep the reader, and read again
 * whenever the host may have changed: after a wait for news, or after receiving a message.
 *
 * `options` may be NULL, which selects all changes. Free `*changes` with `plasmid_changes_free`.
 */
PLASMID_API
plasmid_status plasmid_host_changes(const plasmid_host *host,
                                    const plasmid_changes_options *options,
                                    plasmid_changes **changes);

/**
 * Get the next change. Its slices stay valid until the next call on this reader.
 *
 * Unread changes to the same key are merged: the reader returns only the newest value or the
 * deletion. A change that happens while the program is reading may be returned twice.
 *
 * Returns `PLASMID_NOT_FOUND` if the reader has caught up. Later calls return new changes.
 */
PLASMID_API plasmid_status plasmid_changes_next(plasmid_changes *changes, plasmid_change *change);

/** The maximum length of a cursor, in bytes. */
#define PLASMID_MAX_CURSOR_BYTES 128

/**
 * Copy the reader's position to `out`, as an opaque cursor of at most `PLASMID_MAX_CURSOR_BYTES`.
 * The cursor is empty at the start of the feed.
 *
 * To resume from this position, pass the cursor in `plasmid_changes_options` to a new reader of
 * the same host. The new reader may repeat some of the latest changes. A cursor does not survive a
 * restart of the process. Most programs keep their reader instead, and need no cursor.
 */
PLASMID_API
plasmid_status plasmid_changes_cursor(const plasmid_changes *changes,
                                      void *out,
                                      size_t out_cap,
                                      size_t *out_len);

/** Free a reader of changes. NULL is allowed. */
PLASMID_API void plasmid_changes_free(plasmid_changes *changes);

/**
 * A notifier that signals "news" when a host has changed, so that the program need not poll. Use
 * it in a loop with a `plasmid_changes` reader:
 *
 * 1. Call `plasmid_news_wait_uninterrupted` or `plasmid_news_wait`. The first call returns
 *    immediately.
 * 2. Call `plasmid_changes_next` until it returns `PLASMID_NOT_FOUND`. This rearms the notifier
 *    for the next change.
 *
 * Local writes are news too. Spurious wakeups are possible. Each waiting thread needs its own
 * notifier. A notifier can outlive its host.
 */
typedef struct plasmid_news plasmid_news;

/** Create a notifier for changes to `host`. Free `*news` with `plasmid_news_free`. */
PLASMID_API plasmid_status plasmid_news_new(const plasmid_host *host, plasmid_news **news);

/**
 * Block until the host may have changed, for at most `timeout_ms`. `UINT64_MAX` means no timeout.
 * Signals neither shorten nor extend the wait. On Linux, `pthread_cancel` ends the thread within a
 * second.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the timeout expired.
 * - `PLASMID_CLOSED`: the host is closed. The first call after closing still returns `PLASMID_OK`,
 *   so that the program reads the final changes.
 */
PLASMID_API
plasmid_status plasmid_news_wait_uninterrupted(const plasmid_news *news,
                                               uint64_t timeout_ms);

/**
 * Like `plasmid_news_wait_uninterrupted`, but also return `PLASMID_TIMED_OUT` when a signal
 * handler has run in this thread. This lets the program react to Ctrl-C, and then call again.
 */
PLASMID_API plasmid_status plasmid_news_wait(const plasmid_news *news, uint64_t timeout_ms);

/**
 * Signal the notifier, as a change would. The current or next wait then returns `PLASMID_OK`. Use
 * this to stop a waiting thread: first set a flag that the thread checks after each wait.
 *
 * Any thread can call this during a wait. A signal handler can too, if it restores `errno`.
 */
PLASMID_API plasmid_status plasmid_news_wake(const plasmid_news *news);

/**
 * Get a file descriptor for `poll` and event loops that becomes readable when the host may have
 * changed. The notifier owns the descriptor, so do not close it. The first call opens it, and
 * fails if the process has too many open files.
 *
 * When the descriptor is readable, call `plasmid_news_wait` once with a timeout of 0 to drain it,
 * and then read all changes. Further calls do no harm. The descriptor is non-blocking, so an event
 * loop can also drain it directly.
 *
 * Returns `PLASMID_NOT_FOUND` on Windows, which has no such descriptor. There, call
 * `plasmid_news_wait` in a thread, and let that thread wake the event loop.
 */
PLASMID_API plasmid_status plasmid_news_fd(const plasmid_news *news, int32_t *fd);

/**
 * Take the oldest ticket that a reader has posted to this notifier.
 *
 * With tickets, an event loop that has many readers calls only those that a change concerns:
 *
 * 1. Ask each reader for a ticket with `plasmid_changes_post`, `plasmid_diffs_post` or
 *    `plasmid_messages_post`. The ticket is any number of yours.
 * 2. After each signal of the notifier, take all tickets. Read from each of their readers, and
 *    ask it again.
 *
 * A request posts its ticket once, and replaces an earlier request of that reader. A ticket can
 * come although there is nothing to read, and after its reader was freed.
 *
 * Returns `PLASMID_NOT_FOUND` if no ticket is posted.
 */
PLASMID_API plasmid_status plasmid_news_take_ticket(const plasmid_news *news, uint64_t *ticket);

/**
 * Post `ticket` to `news` once, as soon as this reader may have a change. See
 * `plasmid_news_take_ticket`.
 */
PLASMID_API
plasmid_status plasmid_changes_post(plasmid_changes *changes,
                                    const plasmid_news *news,
                                    uint64_t ticket);

/** Free a notifier. NULL is allowed. */
PLASMID_API void plasmid_news_free(plasmid_news *news);

/*
 * ---- Live views ---------------------------------------------------------------------------------
 */

/**
 * A live view: the current keys with a prefix. Each call sees the host at one moment, so a batch
 * appears at once. A view is thread-safe, and can outlive its host.
 */
typedef struct plasmid_live plasmid_live;

/** A reader of the differences of a view, for one thread at a time. It can outlive the view. */
typedef struct plasmid_diffs plasmid_diffs;

/**
 * An iterator over the entries, the owners or one difference of a view, or over names of totals.
 */
typedef struct plasmid_items plasmid_items;

/** One key of a view. The slices stay valid until their iterator is freed. */
typedef struct {
  /** The id of the member. It is empty for a shared key. */
  plasmid_slice member;
  /** The key, with its prefix. */
  plasmid_slice key;
  /** The value. It is absent if a difference removes the key. */
  plasmid_slice value;
  /** The earlier value if a difference changes or removes the key. Otherwise it is absent. */
  plasmid_slice old_value;
} plasmid_item;

/**
 * Create a view of the own keys with a prefix, of all members that are alive. Free `*live` with
 * `plasmid_live_free`.
 */
PLASMID_API
plasmid_status plasmid_host_live(const plasmid_host *host,
                                 const void *prefix,
                                 size_t prefix_len,
                                 plasmid_live **live);

/** Create a view of the shared keys with a prefix. Free `*live` with `plasmid_live_free`. */
PLASMID_API
plasmid_status plasmid_shared_live(const plasmid_host *host,
                                   const void *prefix,
                                   size_t prefix_len,
                                   plasmid_live **live);

/** List the view, sorted by member and then by key. Free `*items` with `plasmid_items_free`. */
PLASMID_API plasmid_status plasmid_live_entries(const plasmid_live *live, plasmid_items **items);

/**
 * Copy the id of the member that owns `key` to `out`. `key` is any name, such as that of a job.
 * Rendezvous hashing chooses among the members that have a key in the view. Hosts that see the
 * same members choose the same one. This is no lock: a partition has an owner on each side.
 *
 * Returns `PLASMID_NOT_FOUND` if the view is empty, or is one of shared keys.
 */
PLASMID_API
plasmid_status plasmid_live_owner(const plasmid_live *live,
                                  const void *key,
                                  size_t key_len,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);

/**
 * Like `plasmid_live_owner`, but list up to `count` members, with the owner first. The items have
 * only a `member`. Free `*items` with `plasmid_items_free`.
 */
PLASMID_API
plasmid_status plasmid_live_owners(const plasmid_live *live,
                                   const void *key,
                                   size_t key_len,
                                   size_t count,
                                   plasmid_items **items);

/**
 * Create a reader of the view's differences. Its first difference adds all keys. Free `*diffs`
 * with `plasmid_diffs_free`.
 */
PLASMID_API plasmid_status plasmid_live_diffs(const plasmid_live *live, plasmid_diffs **diffs);

/**
 * Wait for the next difference, for at most `timeout_ms`. `UINT64_MAX` means no timeout. Signals
 * do not end the wait. Free `*items` with `plasmid_items_free`, also after an error.
 *
 * A difference is never empty, and covers everything since the last one. It has the removed keys
 * first. An event loop passes a timeout of 0 after each signal of a `plasmid_news`.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the view has not changed.
 * - `PLASMID_CLOSED`: the host is closed, and the reader has had its last difference.
 */
PLASMID_API
plasmid_status plasmid_diffs_next(plasmid_diffs *diffs,
                                  uint64_t timeout_ms,
                                  plasmid_items **items);

/**
 * Post `ticket` to `news` once, as soon as this reader may have a difference. See
 * `plasmid_news_take_ticket`.
 */
PLASMID_API
plasmid_status plasmid_diffs_post(plasmid_diffs *diffs,
                                  const plasmid_news *news,
                                  uint64_t ticket);

/** Get the next item. Returns `PLASMID_NOT_FOUND` at the end. */
PLASMID_API plasmid_status plasmid_items_next(plasmid_items *items, plasmid_item *item);

/** Free an iterator over items. NULL is allowed. */
PLASMID_API void plasmid_items_free(plasmid_items *items);

/** Free a reader of differences. NULL is allowed. */
PLASMID_API void plasmid_diffs_free(plasmid_diffs *diffs);

/** Free a view. NULL is allowed. */
PLASMID_API void plasmid_live_free(plasmid_live *live);

/*
 * ---- Messages -----------------------------------------------------------------------------------
 *
 * A reader gets each message once, in the order of its sender. Where some may be missing, it gets a
 * gap that names the sender. docs/messages.md has the rules.
 */

/** A reader of messages, for one thread at a time. It can outlive its host. */
typedef struct plasmid_messages plasmid_messages;

/** The sender has sent this topic and value. */
#define PLASMID_MESSAGE 1

/** Messages of the sender may be missing here, of any topic. */
#define PLASMID_GAP 2

/** A message or a gap. The slices stay valid until the next call on their reader. */
typedef struct {
  /** The id of the member that has sent it. */
  plasmid_slice sender;
  /** The topic. It is absent in a gap. */
  plasmid_slice topic;
  /** The value. It is absent in a gap. */
  plasmid_slice value;
  /** `PLASMID_MESSAGE` or `PLASMID_GAP`. */
  uint32_t kind;
} plasmid_message;

/**
 * Send a message to the readers of all members, including this one. This never waits for a peer.
 *
 * Returns `PLASMID_LIMIT` if the topic exceeds `key_bytes`, or if the topic, the value and 192
 * more bytes exceed `value_bytes`. Other errors: as for `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_host_broadcast(plasmid_host *host,
                                      const void *topic,
                                      size_t topic_len,
                                      const void *value,
                                      size_t value_len);

/**
 * Like `plasmid_host_broadcast`, but only the readers of one member get the message. All other
 * members carry it, so it is no secret from them.
 *
 * Returns `PLASMID_NOT_FOUND` if the host knows no such member.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_host_send(plasmid_host *host,
                                 const void *member,
                                 size_t member_len,
                                 const void *topic,
                                 size_t topic_len,
                                 const void *value,
                                 size_t value_len);

/**
 * Create a reader of the messages that are sent from now on, and whose topics have a prefix. Free
 * `*messages` with `plasmid_messages_free`.
 *
 * The host queues up to 32 MiB for the reader. Beyond that, the oldest messages become gaps.
 */
PLASMID_API
plasmid_status plasmid_host_messages(const plasmid_host *host,
                                     const void *prefix,
                                     size_t prefix_len,
                                     plasmid_messages **messages);

/**
 * Wait for the next message or gap, for at most `timeout_ms`. `UINT64_MAX` means no timeout.
 * Signals do not end the wait. After each signal of a `plasmid_news`, an event loop calls this
 * with a timeout of 0 until it returns `PLASMID_TIMED_OUT`.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: there is no message.
 * - `PLASMID_CLOSED`: the host is closed, and the reader has had its last message.
 */
PLASMID_API
plasmid_status plasmid_messages_next(plasmid_messages *messages,
                                     uint64_t timeout_ms,
                                     plasmid_message *message);

/**
 * Post `ticket` to `news` once, as soon as this reader may have a message. See
 * `plasmid_news_take_ticket`.
 */
PLASMID_API
plasmid_status plasmid_messages_post(plasmid_messages *messages,
                                     const plasmid_news *news,
                                     uint64_t ticket);

/** Free a reader of messages, and its queue. NULL is allowed. */
PLASMID_API void plasmid_messages_free(plasmid_messages *messages);

/*
 * ---- Totals -------------------------------------------------------------------------------------
 *
 * A total is a sum to which every member can add. It has a name, and its keys start with a prefix.
 * An amount stays when its process ends. docs/totals.md has the rules.
 */

/**
 * Add `amount` to a total. This never waits for a peer. The total ends `ttl_ms` milliseconds after
 * its first add, and the `ttl_ms` of later adds is unused. `total` can be NULL. Otherwise it gets
 * the total that this host knows.
 *
 * Returns `PLASMID_LIMIT` for an overflow, if `ttl_ms` is 0, if the prefix, the name and 17 more
 * bytes exceed `key_bytes`, and if a new total finds no room. Other errors: as for
 * `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_total_add(plasmid_host *host,
                                 const void *prefix,
                                 size_t prefix_len,
                                 const void *name,
                                 size_t name_len,
                                 int64_t amount,
                                 uint64_t ttl_ms,
                                 int64_t *total);

/**
 * Get a total, and the milliseconds until it ends. Both are 0 if there is none. `ttl_ms` can be
 * NULL.
 *
 * Returns `PLASMID_LIMIT` if the adds of several hosts together exceed 64 bits.
 */
PLASMID_API
plasmid_status plasmid_total_get(const plasmid_host *host,
                                 const void *prefix,
                                 size_t prefix_len,
                                 const void *name,
                                 size_t name_len,
                                 int64_t *total,
                                 uint64_t *ttl_ms);

/**
 * List the totals with a prefix, sorted by name. Each item has only a `key`, which is the name
 * without the prefix. Read `*items` with `plasmid_items_next`, and free it with
 * `plasmid_items_free`.
 */
PLASMID_API
plasmid_status plasmid_total_names(const plasmid_host *host,
                                   const void *prefix,
                                   size_t prefix_len,
                                   plasmid_items **items);

/**
 * End a total now, at all hosts. An add that races with this may count or not.
 *
 * Errors: `PLASMID_TIMED_OUT` until the node or gossiper is ready, and as for `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_total_clear(plasmid_host *host,
                                   const void *prefix,
                                   size_t prefix_len,
                                   const void *name,
                                   size_t name_len);

/**
 * End all totals that start with `prefix`. That takes one write, however many they are.
 *
 * Errors: `PLASMID_TIMED_OUT` until the node or gossiper is ready, and as for `plasmid_host_set`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_total_clear_all(plasmid_host *host,
                                       const void *prefix,
                                       size_t prefix_len);

/*
 * ---- Participants -------------------------------------------------------------------------------
 *
 * Functions that query a participant also accept the host's own id.
 *
 * A generation is a number that increases when a participant starts over, for example after losing
 * its state. A map with a newer generation replaces all older copies.
 */

/** The maximum length of a participant's id, in bytes. */
#define PLASMID_MAX_ID_BYTES 128

/** An iterator over participants. Later changes to the host do not affect it. */
typedef struct plasmid_participants plasmid_participants;

/** For `plasmid_host_participants`: all known participants, whether present or not. */
#define PLASMID_PARTICIPANT_ANY 0

/** The participant is present: it has neither left nor been evicted. */
#define PLASMID_PARTICIPANT_PRESENT 1

/** The participant has left (`plasmid_host_leave`), and its keys are gone. */
#define PLASMID_PARTICIPANT_LEFT 2

/** The participant was evicted (`plasmid_host_evict`), and its keys are gone. */
#define PLASMID_PARTICIPANT_EVICTED 3

/** One participant, as returned by `plasmid_participants_next`. */
typedef struct {
  /** The id of the participant. */
  plasmid_slice id;
  /**
   * `PLASMID_PARTICIPANT_PRESENT`, `PLASMID_PARTICIPANT_LEFT` or `PLASMID_PARTICIPANT_EVICTED`.
   * Treat an unknown value as not present.
   */
  uint32_t presence;
  /**
   * The milliseconds since the participant was last known to be alive, or `UINT64_MAX` if
   * unknown. See `plasmid_host_last_heard`.
   */
  uint64_t last_heard_ms;
} plasmid_participant;

/**
 * Create an iterator over the known participants, including the host's own, sorted bytewise by id.
 * A host discovers another participant through gossip, and only after that participant's first
 * write.
 *
 * `presence` filters the result: `PLASMID_PARTICIPANT_PRESENT` (the usual choice),
 * `PLASMID_PARTICIPANT_LEFT`, `PLASMID_PARTICIPANT_EVICTED` or `PLASMID_PARTICIPANT_ANY`.
 *
 * Free `*participants` with `plasmid_participants_free`.
 */
PLASMID_API
plasmid_status plasmid_host_participants(const plasmid_host *host,
                                         uint32_t presence,
                                         plasmid_participants **participants);

/**
 * Get the next participant. Its id stays valid until the next call on this iterator.
 *
 * Returns `PLASMID_NOT_FOUND` at the end.
 */
PLASMID_API
plasmid_status plasmid_participants_next(plasmid_participants *participants,
                                         plasmid_participant *participant);

/** Free an iterator over participants. NULL is allowed. */
PLASMID_API void plasmid_participants_free(plasmid_participants *participants);

/**
 * Get the presence of a participant: `PLASMID_PARTICIPANT_PRESENT`, `PLASMID_PARTICIPANT_LEFT` or
 * `PLASMID_PARTICIPANT_EVICTED`. Treat an unknown value as not present.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_presence(const plasmid_host *host,
                                     const void *participant,
                                     size_t participant_len,
                                     uint32_t *presence);

/**
 * Get the milliseconds since a participant was last known to be alive. The evidence is a message
 * from the participant, either to this host or to another host that reported it. The result is 0
 * for the host's own participant. Time advances only with `plasmid_host_tick`.
 *
 * Such reports take several rounds to spread. In a cluster of N hosts, a live participant can
 * appear silent for up to N/2 rounds, and a new one may have no evidence at first.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown, has left or was evicted, if there is
 * no evidence yet, or if the host's clock has not been set.
 */
PLASMID_API
plasmid_status plasmid_host_last_heard(const plasmid_host *host,
                                       const void *participant,
                                       size_t participant_len,
                                       uint64_t *ms);

/**
 * Get the staleness of the host's copy of a participant's map: the milliseconds since the copy was
 * last known to be complete. Reads from the copy are out of date by at most this time. The result
 * is 0 for the host's own participant.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown, if the copy was never known to be
 * complete, or if the host's clock has not been set (`plasmid_host_tick`).
 */
PLASMID_API
plasmid_status plasmid_host_staleness(const plasmid_host *host,
                                      const void *participant,
                                      size_t participant_len,
                                      uint64_t *ms);

/**
 * Get the version of this host's own map that `peer` has acknowledged. The peer has a change if
 * this is at least the version that `plasmid_host_set` returned for the change.
 *
 * Acknowledgements travel in the peer's messages to this host, so they lag one round behind the
 * change.
 *
 * Returns `PLASMID_NOT_FOUND` if the peer has not acknowledged any version since it last started.
 */
PLASMID_API
plasmid_status plasmid_host_acked_version(const plasmid_host *host,
                                          const void *peer,
                                          size_t peer_len,
                                          uint64_t *version);

/**
 * Get the number of peers that have acknowledged this host's own map up to at least `version`,
 * such as a version from `plasmid_host_set` or `plasmid_host_leave`.
 *
 * Acknowledgements travel in the peers' messages to this host, so they lag one round behind the
 * change. Peers that have left or were evicted do not count.
 */
PLASMID_API
plasmid_status plasmid_host_acked_by(const plasmid_host *host,
                                     uint64_t version,
                                     uint64_t *count);

/**
 * Block until this host's state has been replicated to other hosts, so that it survives the exit
 * of this process. A node or another thread must keep gossiping during the call.
 *
 * If `version` is not 0, wait until the peers have the host's own map up to that version. If it is
 * 0, wait until they have the host's entire state as of this call, including shared keys and
 * copies of other maps. Without a node, only rounds on streams can confirm the entire state. If
 * this host is the initiator, the stream must use `PLASMID_PUSH_PULL`. A round in which the peer
 * lacked something counts after the next round on that stream.
 *
 * `peers` is the number of hosts to wait for. 0 means three, or all live peers if there are fewer,
 * but at least one. With 0, a node also waits for another machine while one is alive.
 * `plasmid_receipt_new_by` can demand more.
 * A `timeout_ms` of `UINT64_MAX` means no timeout.
 *
 * A wait that has timed out goes on for ten seconds. A call with the same `version` and `peers`
 * then continues it, so repeated short waits end as one long wait does. A wait for the entire
 * state starts anew if this host has written meanwhile. An event loop that keeps writing uses a
 * `plasmid_receipt`.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the timeout expired, or a signal handler ran in this thread. The error
 *   text names a host that has not confirmed the state. Signals do not affect a
 *   `plasmid_receipt`.
 * - `PLASMID_LIMIT`: peers refuse a write, and too few others are left. The error text names them
 *   and their limit.
 * - `PLASMID_CLOSED`: the host was closed before or during the call.
 */
PLASMID_API
plasmid_status plasmid_host_wait_seen(const plasmid_host *host,
                                      uint64_t version,
                                      uint64_t peers,
                                      uint64_t timeout_ms);

/**
 * A pending `plasmid_host_wait_seen`. It collects confirmations until it is freed, even while no
 * thread waits. Only one thread at a time can use a receipt.
 */
typedef struct plasmid_receipt plasmid_receipt;

/**
 * Start to collect confirmations, without blocking. `version` and `peers` are those of
 * `plasmid_host_wait_seen`. Like that function, this continues a wait that has just timed out.
 *
 * Free `*receipt` with `plasmid_receipt_free` as soon as you have the result, because a node
 * keeps asking its peers while a receipt exists.
 *
 * Returns `PLASMID_CLOSED` if the host is closed.
 */
PLASMID_API
plasmid_status plasmid_receipt_new(const plasmid_host *host,
                                   uint64_t version,
                                   uint64_t peers,
                                   plasmid_receipt **receipt);

/**
 * Like `plasmid_receipt_new`, with two more choices.
 *
 * A `peers` of `UINT64_MAX` means all live members. A node first waits until it is ready, and then
 * needs no confirmation if it is alone.
 *
 * Nodes on `machines` machines other than this one must confirm too. With 1, the state survives
 * the loss of this machine.
 *
 * Errors:
 * - `PLASMID_INVALID_ARGUMENT`: `machines` is not 0, and the host has no node.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API
plasmid_status plasmid_receipt_new_by(const plasmid_host *host,
                                      uint64_t version,
                                      uint64_t peers,
                                      uint64_t machines,
                                      plasmid_receipt **receipt);

/**
 * Block until enough hosts have confirmed the state, for at most `timeout_ms`. `UINT64_MAX` means
 * no timeout. Signals neither shorten nor extend the wait.
 *
 * An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
 * A receipt then needs no descriptor.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the timeout expired. The error text names a host that has not confirmed
 *   the state. A later call continues the wait.
 * - `PLASMID_LIMIT`: peers refuse a write, and too few others are left.
 * - `PLASMID_CLOSED`: the host was closed before enough hosts had confirmed.
 */
PLASMID_API plasmid_status plasmid_receipt_wait(plasmid_receipt *receipt, uint64_t timeout_ms);

/** Free a receipt. NULL is allowed. */
PLASMID_API void plasmid_receipt_free(plasmid_receipt *receipt);

/**
 * Get the number of keys in a participant's map, not counting deleted keys.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_key_count(const plasmid_host *host,
                                      const void *participant,
                                      size_t participant_len,
                                      size_t *count);

/**
 * Get the latest version in the host's copy of a participant's map. It is 0 if the participant has
 * not written anything, or was evicted.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_max_version(const plasmid_host *host,
                                        const void *participant,
                                        size_t participant_len,
                                        uint64_t *version);

/**
 * Get the version up to which the host's copy of a participant's map is compacted. Replaced values
 * and tombstones up to that version have been removed.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_compacted_version(const plasmid_host *host,
                                              const void *participant,
                                              size_t participant_len,
                                              uint64_t *version);

/**
 * Get the generation of a participant.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown.
 */
PLASMID_API
plasmid_status plasmid_host_generation_of(const plasmid_host *host,
                                          const void *participant,
                                          size_t participant_len,
                                          uint64_t *generation);

/**
 * Get the generation of the host's own participant.
 *
 * It increases after `plasmid_host_renew`, after another host has evicted the participant, and
 * when the host detects that another process has written under its id.
 */
PLASMID_API plasmid_status plasmid_host_generation(const plasmid_host *host, uint64_t *generation);

/**
 * Leave the cluster. This empties the host's own map, and refuses writes to it until
 * `plasmid_host_renew`. The shared map is not affected.
 *
 * `version` may be NULL. It receives the version of the departure. Other hosts learn of the
 * departure through gossip, so keep gossiping for a few seconds, until `plasmid_host_acked_by`
 * shows that some peers have this version.
 *
 * Without a node, the departure persists across restarts. So do not leave if another process will
 * resume from this host's file.
 *
 * A repeated call changes nothing, and succeeds with the same version. Other errors: as for
 * `plasmid_host_set`.
 */
PLASMID_API plasmid_status plasmid_host_leave(plasmid_host *host, uint64_t *version);

/**
 * Start a new generation, higher than any that the host has seen for its id. The host keeps its
 * entries and their versions.
 *
 * This clears `PLASMID_CONFLICT` and `PLASMID_LEFT`, so the host accepts writes again. A conflict
 * also clears automatically once the other process has been silent for a minute. Call this to skip
 * the wait if you know that the other process has stopped. After `plasmid_host_leave`, the host
 * rejoins with an empty map.
 *
 * `generation` may be NULL. It receives the new generation.
 *
 * Errors:
 * - `PLASMID_LIMIT`: there is no higher generation.
 * - `PLASMID_CLOSED`, `PLASMID_STORE`: as for `plasmid_host_set`.
 */
PLASMID_API plasmid_status plasmid_host_renew(plasmid_host *host, uint64_t *generation);

/**
 * Evict a participant that is permanently gone. All hosts drop its map within a minute. If the
 * participant is in fact still running, it rejoins automatically with a new generation.
 *
 * An eviction counts as a change to this host's own map. `version` may be NULL. It receives the
 * version of that change, or the map's current version if the participant was already evicted.
 *
 * Errors:
 * - `PLASMID_NOT_FOUND`: the participant is unknown.
 * - `PLASMID_INVALID_ARGUMENT`: `participant` is the host's own id.
 * - The errors of `plasmid_host_set`.
 */
PLASMID_API
plasmid_status plasmid_host_evict(plasmid_host *host,
                                  const void *participant,
                                  size_t participant_len,
                                  uint64_t *version);

/** The member is running and reachable, as far as this node knows. */
#define PLASMID_MEMBER_ALIVE 1

/**
 * The member may not be running. A node says so only of a member that is known from a state file,
 * and that nobody has heard since. A gossiper or a program can also doubt other members.
 */
#define PLASMID_MEMBER_SUSPECT 2

/** The member does not answer. Its process has probably ended. */
#define PLASMID_MEMBER_FAILED 3

/** The member was closed, but may restart from its file. */
#define PLASMID_MEMBER_STOPPED 4

/**
 * Get the state of a member, as a `PLASMID_MEMBER_*` constant. It comes from the host's node or
 * gossiper, or from `plasmid_host_mark`.
 *
 * Returns `PLASMID_NOT_FOUND` if the participant is unknown, has left or was evicted.
 */
PLASMID_API
plasmid_status plasmid_host_member_state(const plasmid_host *host,
                                         const void *participant,
                                         size_t participant_len,
                                         uint32_t *state);

/**
 * Set the state of another member to a `PLASMID_MEMBER_*` constant. This is for programs with a
 * failure detector of their own. `plasmid_host_get_from_alive`, live views and the change feed
 * follow the state. It is neither gossiped nor stored.
 *
 * A member that starts a new generation is alive again. For the host itself, and for a participant
 * that is not present, this does nothing.
 *
 * Errors:
 * - `PLASMID_INVALID_ARGUMENT`: the state is unknown, or the host belongs to a node.
 * - `PLASMID_CLOSED`: the host is closed.
 */
PLASMID_API
plasmid_status plasmid_host_mark(plasmid_host *host,
                                 const void *participant,
                                 size_t participant_len,
                                 uint32_t state);

/*
 * ---- Files --------------------------------------------------------------------------------------
 */

/**
 * Set the file in which the host stores its state. Default: empty, which keeps the state in memory
 * only.
 *
 * If the file does not exist, it is created with the node or host. Otherwise the host resumes from
 * the file, in the same generation. The stored copies of other participants' maps can be a few
 * seconds out of date. The file may also contain a snapshot from `plasmid_host_snapshot`.
 *
 * A change is synced to disk before the writing function returns, and before readers or peers see
 * it. Concurrent changes from several threads share one disk write.
 *
 * Only one host at a time can use a file. Next to it, the host creates a lock file with the suffix
 * `.plasmid-lock`, and sometimes a temporary file with the suffix `.plasmid-new`. So the directory
 * must be writable, and `path` must not end in either suffix.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if the path contains a NUL byte or, on systems other than
 * Unix, is not UTF-8.
 */
PLASMID_API
plasmid_status plasmid_config_set_path(plasmid_config *config,
                                       const void *path,
                                       size_t path_len);

/**
 * Enable (1) or disable (0) relaxed durability. Default: 0. This has no effect without
 * `plasmid_config_set_path`.
 *
 * Normally, a change is synced to disk before it becomes visible. A relaxed host shows it
 * immediately, and syncs it at the next `plasmid_host_tick`, so a crash can lose the latest
 * changes. After a crash, the host starts a new generation so that peers replace their copies of
 * its map. The same file can be opened in either mode.
 */
PLASMID_API plasmid_status plasmid_config_set_relaxed(plasmid_config *config, uint32_t relaxed);

/**
 * Close a host. If it has a file, sync all state to the file and release it for other hosts. This
 * blocks on disk I/O.
 *
 * A closed host is read-only: functions that change it, or that produce or receive messages,
 * return `PLASMID_CLOSED`. Closing it again does nothing. `plasmid_host_free` also closes the
 * host, but cannot report errors.
 *
 * Returns `PLASMID_STORE` if the file cannot be written. The host is closed even then.
 */
PLASMID_API PLASMID_NODISCARD plasmid_status plasmid_host_close(plasmid_host *host);

/**
 * Serialise the host's entire state for `plasmid_host_restore`: its own map, its copies of other
 * maps, the shared map, expiry deadlines and the clock. This is for programs that manage their own
 * storage. Most programs use `plasmid_config_set_path` instead.
 *
 * The call takes about a millisecond per 10,000 keys, but does not block other threads.
 *
 * Access `*bytes` with `plasmid_bytes_data`, and free it with `plasmid_bytes_free`.
 */
PLASMID_API plasmid_status plasmid_host_snapshot(const plasmid_host *host, plasmid_bytes **bytes);

/**
 * Create an in-memory host from the output of `plasmid_host_snapshot`. The id and the maps come
 * from the snapshot. The options come from `config`, which may be NULL for the defaults. Free
 * `*host` with `plasmid_host_free`.
 *
 * The host starts a new generation, so peers replace their copies with the restored map. Changes
 * to that map since the snapshot are therefore lost at all hosts, and readers of
 * `plasmid_host_changes` receive the whole map again.
 *
 * Errors:
 * - `PLASMID_MALFORMED`: `data` is not a complete, valid snapshot.
 * - `PLASMID_FOREIGN`: the snapshot belongs to another cluster.
 * - `PLASMID_LIMIT`: an option is out of range.
 * - `PLASMID_INVALID_ARGUMENT`: the config has a path. To restore a host with a file, write the
 *   snapshot to that file and call `plasmid_host_new`.
 */
PLASMID_API
plasmid_status plasmid_host_restore(const void *data,
                                    size_t data_len,
                                    const plasmid_config *config,
                                    plasmid_host **host);

/*
 * ---- Secrets ------------------------------------------------------------------------------------
 *
 * Hosts with secrets seal (encrypt and authenticate) their messages. A process without the secret
 * cannot read these messages, and its own messages are not answered.
 */

/** The length of a secret from `plasmid_new_secret`, in characters. */
#define PLASMID_SECRET_CHARS 64

/**
 * Generate a random secret, and write it to `out` as 64 hexadecimal digits, without a terminating
 * NUL. Generate one secret per cluster and give it to all hosts, for example in an environment
 * variable.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_new_secret(void *out,
                                  size_t out_cap,
                                  size_t *out_len);

/**
 * Add a secret that all hosts of the cluster share: 32 random bytes, either raw or as 64
 * hexadecimal digits (see `plasmid_new_secret`). Default: none.
 *
 * The host seals (encrypts and authenticates) its messages with the first secret, and accepts
 * messages sealed with any of its secrets. It refuses all other messages with `PLASMID_UNSEALED`
 * or `PLASMID_UNKNOWN_SECRET`, and never answers them. Sealing raises the minimum budget of a
 * message to 545 bytes.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if `secret` is not a valid secret.
 */
PLASMID_API
plasmid_status plasmid_config_add_secret(plasmid_config *config,
                                         const void *secret,
                                         size_t secret_len);

/**
 * Replace all secrets of a running host with the `count` secrets in the array `secrets`. From then
 * on, the host refuses unsealed messages.
 *
 * To rotate a secret, call this three times on every host: with (old, new), then (new, old), then
 * (new). Finish each step on all hosts before you start the next.
 *
 * Returns `PLASMID_INVALID_ARGUMENT`, and keeps the current secrets, if a secret is invalid or
 * `count` is 0.
 */
PLASMID_API
plasmid_status plasmid_host_set_secrets(plasmid_host *host,
                                        const plasmid_slice *secrets,
                                        size_t count);

/**
 * Like `plasmid_host_set_secrets`, but read the secrets from a file, as the option `secrets_file`
 * does. A file that cannot be read gives `PLASMID_INVALID_ARGUMENT` too.
 */
PLASMID_API
plasmid_status plasmid_host_set_secrets_file(plasmid_host *host,
                                             const void *path,
                                             size_t path_len);

/**
 * Set whether a host with secrets also accepts unsealed messages (1) or refuses them (0).
 * Default: 0.
 *
 * Answers to unsealed messages are unsealed too, so a sender without the secret can still read and
 * write everything. Enable this only while you introduce secrets to a running cluster.
 * `plasmid_host_set_secrets` disables it.
 */
PLASMID_API
plasmid_status plasmid_config_set_accept_unsealed(plasmid_config *config,
                                                  uint32_t accept_unsealed);

/*
 * ---- Monitoring a host --------------------------------------------------------------------------
 */

/**
 * Get the number of received messages that revealed another process using this host's id.
 *
 * A few can be caused by an earlier process with the same id. If the count keeps growing, two
 * running processes share the id, and writes fail with `PLASMID_CONFLICT` in one of them.
 */
PLASMID_API plasmid_status plasmid_host_conflicts(const plasmid_host *host, uint64_t *count);

/**
 * Get the number of times that the host could not apply received updates, of a participant or of
 * the shared map, because earlier updates were missing or a limit was reached. The host requests
 * skipped updates again.
 */
PLASMID_API plasmid_status plasmid_host_skipped(const plasmid_host *host, uint64_t *count);

/**
 * Get the number of departed (left or evicted) participants that the host has forgotten to stay
 * within `plasmid_config_set_max_departed`.
 */
PLASMID_API plasmid_status plasmid_host_forgotten(const plasmid_host *host, uint64_t *count);

/**
 * Get the number of messages that the host has refused with `status`, which must be
 * `PLASMID_MALFORMED`, `PLASMID_FOREIGN`, `PLASMID_LIMIT`, `PLASMID_UNSEALED` or
 * `PLASMID_UNKNOWN_SECRET`.
 */
PLASMID_API
plasmid_status plasmid_host_refused_messages(const plasmid_host *host,
                                             plasmid_status status,
                                             uint64_t *count);

/**
 * Get the maximum length of a message, in bytes (`plasmid_config_set_max_message_bytes`). Larger
 * budgets are capped to this length.
 */
PLASMID_API
plasmid_status plasmid_host_max_message_bytes(const plasmid_host *host,
                                              uint64_t *bytes);

/**
 * Get the budget that the host's latest answer would have needed to carry its largest update
 * whole, or 0 if no update exceeded the budget. An update that exceeds the budget is sent in
 * fragments over several rounds.
 */
PLASMID_API plasmid_status plasmid_host_room_needed(const plasmid_host *host, size_t *bytes);

/*
 * ---- Members and counters -----------------------------------------------------------------------
 *
 * `plasmid_node_members` and `plasmid_node_counters` create the same iterators for a node.
 */

/** An iterator over the members of a cluster. Later changes do not affect it. */
typedef struct plasmid_members plasmid_members;

/** One member of a cluster, as returned by `plasmid_members_next`. */
typedef struct {
  /** The id of the member. Host functions take it as their `participant` argument. */
  plasmid_slice id;
  /**
   * One of the `PLASMID_MEMBER_*` constants. Treat an unknown value as `PLASMID_MEMBER_SUSPECT`.
   */
  uint32_t state;
  /**
   * For a node, the address at which the member accepts connections, such as `10.0.0.7:7527`.
   * For a gossiper, the address at which it calls the member. `address.data` is NULL if there is
   * none.
   */
  plasmid_slice address;
} plasmid_member;

/**
 * Create an iterator over all members that have not left or been evicted, including this host,
 * sorted by id. Free `*members` with `plasmid_members_free`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_members(const plasmid_gossiper *gossiper,
                                        plasmid_members **members);

/**
 * Get the next member. Its id and its address stay valid until the next call on this iterator.
 *
 * Returns `PLASMID_NOT_FOUND` at the end.
 */
PLASMID_API plasmid_status plasmid_members_next(plasmid_members *members, plasmid_member *member);

/** Free an iterator over members. NULL is allowed. */
PLASMID_API void plasmid_members_free(plasmid_members *members);

/**
 * Get one counter by name, such as `"members_alive"`. To read several, use
 * `plasmid_gossiper_counters`, because each call visits all members.
 *
 * Returns `PLASMID_NOT_FOUND` if the name is unknown. The error text lists all names.
 */
PLASMID_API
plasmid_status plasmid_gossiper_counter(const plasmid_gossiper *gossiper,
                                        const void *name,
                                        size_t name_len,
                                        uint64_t *value);

/** An iterator over the counters of a node or a gossiper. Later changes do not affect it. */
typedef struct plasmid_counters plasmid_counters;

/** One number for monitoring, as returned by `plasmid_counters_next`. */
typedef struct {
  /** The name, such as `members_alive` or `bytes_in`. It is the same in every language. */
  plasmid_slice name;
  /** The value. */
  uint64_t value;
} plasmid_counter;

/**
 * Create an iterator over all counters of the gossiper: members by state, lag, keys, traffic,
 * refusals and errors. Future versions may add names. Free `*counters` with
 * `plasmid_counters_free`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_counters(const plasmid_gossiper *gossiper,
                                         plasmid_counters **counters);

/**
 * Get the next counter. Its name stays valid until the next call on this iterator.
 *
 * Returns `PLASMID_NOT_FOUND` at the end.
 */
PLASMID_API
plasmid_status plasmid_counters_next(plasmid_counters *counters,
                                     plasmid_counter *counter);

/** Free an iterator over counters. NULL is allowed. */
PLASMID_API void plasmid_counters_free(plasmid_counters *counters);

/**
 * Get the gossiper's counters in the text format of Prometheus. Serve the text with the content
 * type `text/plain; version=0.0.4`. Free `*text` with `plasmid_bytes_free`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_metrics(const plasmid_gossiper *gossiper,
                                        plasmid_bytes **text);

/**
 * Get the gossiper's current problems, each as one line that ends in a newline. The text is empty
 * if there are none. A problem is, for example, a silent seed, a sender with another secret, a
 * slow link, or members with different limits. Free `*text` with `plasmid_bytes_free`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_problems(const plasmid_gossiper *gossiper,
                                         plasmid_bytes **text);

/**
 * Get a diagnostic report as JSON: the host's id, the counters, the members, the open channels,
 * the current problems and the last warning of each kind. Free `*text` with `plasmid_bytes_free`.
 */
PLASMID_API
plasmid_status plasmid_gossiper_report(const plasmid_gossiper *gossiper,
                                       plasmid_bytes **text);

/*
 * ---- Nodes --------------------------------------------------------------------------------------
 *
 * A node is a host with a background thread that does the networking. Nodes discover each other and
 * gossip, so every node soon has a copy of every map. This is a complete program:
 *
 *   // Publishes its load, and prints all writes in its cluster until SIGINT or SIGTERM.
 *   // Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".
 *
 *   #include <plasmid.h>
 *   #include <signal.h>
 *   #include <stdio.h>
 *
 *   static plasmid_news *news;
 *   static volatile sig_atomic_t must_stop;
 *
 *   static void stop(int number) {
 *     must_stop = number;
 *     plasmid_news_wake(news);
 *   }
 *
 *   int main(int argc, char **argv) {
 *     plasmid_config *config;
 *     plasmid_node *node;
 *     plasmid_host *host;
 *     plasmid_changes *changes;
 *     plasmid_change change;
 *     setvbuf(stdout, NULL, _IONBF, 0);
 *     plasmid_config_new(&config);
 *     plasmid_config_set_cluster(config, PLASMID_TEXT(argc > 1 ? argv[1] : "shop"));
 *     plasmid_node_new(NULL, 0, config, &node);
 *     plasmid_node_host(node, &host);
 *     plasmid_host_changes(host, NULL, &changes);
 *     // If the node has not started, this call returns the same error.
 *     plasmid_status status = plasmid_news_new(host, &news);
 *     signal(SIGINT, stop);
 *     signal(SIGTERM, stop);
 *
 *     if (!status) status = plasmid_host_set(host, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL);
 *     if (!status && argc > 2)
 *       status = plasmid_shared_set(host, PLASMID_TEXT("sale"), PLASMID_TEXT(argv[2]), NULL);
 *     while (!status && !must_stop && !plasmid_news_wait_uninterrupted(news, UINT64_MAX))
 *       while (!must_stop && plasmid_changes_next(changes, &change) == PLASMID_OK)
 *         if (change.kind == PLASMID_CHANGE_SET)
 *           printf("%.*s: %.*s is %.*s\n", (int)change.participant.len, change.participant.data,
 *                  (int)change.key.len, change.key.data, (int)change.value.len, change.value.data);
 *     plasmid_perror("member", host, status);
 *
 *     signal(SIGINT, SIG_DFL);
 *     signal(SIGTERM, SIG_DFL);
 *     // Closing hands the last writes to other nodes, and leaves the cluster.
 *     if (!status) {
 *       status = plasmid_node_close(node);
 *       plasmid_perror("closing", node, status);
 *     }
 *     plasmid_news_free(news);
 *     plasmid_changes_free(changes);
 *     plasmid_host_free(host);
 *     plasmid_node_free(node);
 *     plasmid_config_free(config);
 *     return status != PLASMID_OK;
 *   }
 */

/**
 * A running member of a cluster. Its background thread discovers the other members and stays in
 * sync with them. Use `plasmid_node_host` to read and write its state. A node is thread-safe.
 */
typedef struct plasmid_node plasmid_node;

/**
 * Start a node. `config` must have a cluster name. The call does not wait for other nodes, so it
 * succeeds even if there are none. Free `*node` with `plasmid_node_free`, even on failure.
 *
 * `id` must be unique in the cluster, and at most `PLASMID_MAX_ID_BYTES` long. Pass (NULL, 0) for
 * the default: the option `id`, or else the id stored in the node's file, or else the hostname and
 * port, as in `web-1:7527`.
 *
 * By default, a node communicates only with nodes on the same machine. To include other machines,
 * give it a secret (`plasmid_config_add_secret`) or a listen address
 * (`plasmid_config_set_listen`). With `plasmid_config_set_accept_unsealed` enabled, only a listen
 * address has this effect.
 *
 * Errors:
 * - `PLASMID_ADDRESS`: the node cannot listen on its address, or cannot use a seed.
 * - `PLASMID_INVALID_ARGUMENT`: the config has no cluster name, or has an option that is not
 *   allowed for nodes.
 * - `PLASMID_INTERNAL`: the process forbids threads, or has too many. A gossiper needs none.
 * - The errors of `plasmid_host_new`.
 */
PLASMID_API
plasmid_status plasmid_node_new(const void *id,
                                size_t id_len,
                                const plasmid_config *config,
                                plasmid_node **node);

/**
 * Start a node with the options of the environment variables: `PLASMID_CLUSTER`, `PLASMID_SEEDS`,
 * `PLASMID_SECRETS` and so on. They override the options in `defaults`, which may be NULL, and is
 * not changed. Free `*node` with `plasmid_node_free`, even on failure.
 *
 * The rules and errors are those of `plasmid_config_read_env` and `plasmid_node_new`.
 */
PLASMID_API
plasmid_status plasmid_node_from_env(const plasmid_config *defaults,
                                     plasmid_node **node);

/**
 * Create a handle to the node's host, for reading and writing the cluster's state. It works with
 * every function that takes a host. The node calls `plasmid_host_tick` automatically.
 *
 * Free `*host` with `plasmid_host_free`. The host can outlive the node, but becomes read-only when
 * the node is closed.
 */
PLASMID_API plasmid_status plasmid_node_host(const plasmid_node *node, plasmid_host **host);

/**
 * Free a node. NULL is allowed. If the node is still running, this closes it like
 * `plasmid_node_close`, but ignores errors. See also `plasmid_node_owning_host`.
 */
PLASMID_API void plasmid_node_free(plasmid_node *node);

/** Copy the node's latest error text for `status` to `out`. See `plasmid_host_error`. */
PLASMID_API
plasmid_status plasmid_node_error(const plasmid_node *node,
                                  plasmid_status status,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len);

/**
 * Block until the node has the state of its cluster, and set `*has_state` to 1. As soon as it is
 * clear that nobody has any state, set it to 0 instead. `has_state` may be NULL. A `timeout_ms` of
 * `UINT64_MAX` means no timeout.
 *
 * An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the timeout expired. The error text gives the reason, such as a seed that
 *   stays silent. The node keeps trying in the background.
 * - `PLASMID_CLOSED`: the node is closed.
 */
PLASMID_API
plasmid_status plasmid_node_wait_ready(plasmid_node *node,
                                       uint64_t timeout_ms,
                                       uint32_t *has_state);

/**
 * Block until the node has found another node and received that node's entire state, for at most
 * `timeout_ms`. `UINT64_MAX` means no timeout. Most programs need `plasmid_node_wait_ready`
 * instead. An event loop can call either with a timeout of 0.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the timeout expired. The error text gives the reason, such as an
 *   unreachable seed. The node keeps trying in the background.
 * - `PLASMID_CLOSED`: the node is closed.
 */
PLASMID_API plasmid_status plasmid_node_wait_joined(plasmid_node *node, uint64_t timeout_ms);

/**
 * Add a seed to a running node, without waiting for a connection. See `plasmid_config_add_seed`
 * for the format of `address`.
 *
 * Returns `PLASMID_ADDRESS` if the node cannot use the seed.
 */
PLASMID_API
plasmid_status plasmid_node_join(plasmid_node *node,
                                 const void *address,
                                 size_t address_len);

/**
 * Shut down a node. The node first sends its state to three other nodes, or to all if there are
 * fewer. docs/lifecycle.md says how long that can take.
 * Closing it again does nothing. An event loop calls `plasmid_node_begin_close` instead.
 *
 * A node with a file (`plasmid_config_set_path`) remains a member, and can be restarted from that
 * file. A node without a file leaves the cluster, and its keys disappear.
 *
 * Errors, after which the node is closed too:
 * - `PLASMID_UNCONFIRMED`: its shared writes or messages may be lost, and the cluster may live on.
 * - `PLASMID_STORE`: the file cannot be written.
 */
PLASMID_API PLASMID_NODISCARD plasmid_status plasmid_node_close(plasmid_node *node);

/**
 * Make `exit` close the node, unless it is closed or freed before. Use this where the program has
 * no hook for the end of its process, as in PHP-FPM. It does not cover `_exit` or fatal signals.
 *
 * Returns `PLASMID_NOT_FOUND` on Windows, which stops the node's thread before such a hook.
 */
PLASMID_API plasmid_status plasmid_node_close_at_exit(plasmid_node *node);

/** Start `plasmid_node_close`, without blocking. Later writes return `PLASMID_CLOSED`. */
PLASMID_API plasmid_status plasmid_node_begin_close(plasmid_node *node);

/**
 * Block until the node is closed, for at most `timeout_ms`. Freeing it does not block afterwards.
 * An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
 *
 * Errors:
 * - `PLASMID_TIMED_OUT`: the node still runs.
 * - The errors of `plasmid_node_close`.
 */
PLASMID_API
PLASMID_NODISCARD
plasmid_status plasmid_node_wait_closed(plasmid_node *node,
                                        uint64_t timeout_ms);

/**
 * Leave the cluster, and close the node. This blocks until three other nodes, or all if there are
 * fewer, have confirmed the departure. Only a node with a file needs this function: a node without
 * one leaves when it is closed.
 *
 * A node that is later started with the same file rejoins with an empty map.
 *
 * An event loop takes three steps instead: `plasmid_host_leave`, a `plasmid_receipt` for the
 * entire state, and then `plasmid_node_begin_close`.
 *
 * Returns `PLASMID_TIMED_OUT` if too few nodes confirm within `timeout_ms`. The node is closed
 * even then.
 */
PLASMID_API plasmid_status plasmid_node_leave(plasmid_node *node, uint64_t timeout_ms);

/* The options that only nodes use. */

/**
 * Add a seed: an address at which the node looks for its cluster. Default: none.
 *
 * Nodes on the same machine find each other without seeds. To reach other machines, one seed is
 * enough, and the node at that address need not be running yet. Without a port, a seed names a
 * machine, on which the node tries the default ports from 7527.
 *
 * `address` is one of:
 * - An IP address, such as `10.0.0.7:7527`.
 * - A DNS name, such as `plasmid.default.svc`. All of its addresses are used.
 * - A file with one address or name per line, such as `file:/etc/plasmid/seeds`.
 */
PLASMID_API
plasmid_status plasmid_config_add_seed(plasmid_config *config,
                                       const void *address,
                                       size_t address_len);

/**
 * Set the address on which a node listens, such as `0.0.0.0` or `10.0.0.7:7527`. Without a port,
 * the node uses the first free port from 7527 upwards. With an empty address, the node does not
 * listen, and only opens outbound connections.
 *
 * By default, a node with secrets listens on all interfaces. A node without secrets, or with
 * `plasmid_config_set_accept_unsealed` enabled, links only with its own user on its own machine.
 * An address lifts that rule.
 */
PLASMID_API
plasmid_status plasmid_config_set_listen(plasmid_config *config,
                                         const void *address,
                                         size_t address_len);

/**
 * Set the address that other nodes use to connect to this node, such as `203.0.113.7:7527`.
 * Default: empty, which detects the address automatically. Set it only where detection cannot
 * work, for example behind a router with port forwarding.
 */
PLASMID_API
plasmid_status plasmid_config_set_advertise(plasmid_config *config,
                                            const void *address,
                                            size_t address_len);

/**
 * Set the directory in which a node keeps the shared keys. Default: none. Any number of processes
 * on one machine can use the same directory. It is created if necessary.
 *
 * The node starts with the saved keys. A shared write that has returned survives the end of all
 * processes, even by `kill -9`. It survives a power cut after about a second.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if the path is empty, and otherwise as
 * `plasmid_config_set_path` does.
 */
PLASMID_API
plasmid_status plasmid_config_set_data_dir(plasmid_config *config,
                                           const void *path,
                                           size_t path_len);

/* Listing the members of the cluster. */

/**
 * Create an iterator over all members that have not left or been evicted, including this node.
 * Free `*members` with `plasmid_members_free`.
 */
PLASMID_API
plasmid_status plasmid_node_members(const plasmid_node *node,
                                    plasmid_members **members);

/**
 * Copy the machine of the member `id` to `out`: twelve hexadecimal digits that are the same for
 * all nodes of one machine. They can change when the machine restarts.
 *
 * Returns `PLASMID_NOT_FOUND` if the member is unknown, or does not tell its machine.
 */
PLASMID_API
plasmid_status plasmid_node_machine_of(const plasmid_node *node,
                                       const void *id,
                                       size_t id_len,
                                       void *out,
                                       size_t out_cap,
                                       size_t *out_len);

/**
 * Copy the option `zone` of the member `id` to `out`. It has at most 63 bytes.
 *
 * Returns `PLASMID_NOT_FOUND` if the member is unknown, or has no zone.
 */
PLASMID_API
plasmid_status plasmid_node_zone_of(const plasmid_node *node,
                                    const void *id,
                                    size_t id_len,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);

/*
 * ---- Monitoring a node --------------------------------------------------------------------------
 *
 * A node reports problems as events. It prints them to standard error until the program first asks
 * for one. To put them into your own log, run this loop in a dedicated thread:
 *
 *   char *text = NULL;
 *   size_t cap = 0, len;
 *   uint64_t last = 0;
 *   for (;;) {
 *     plasmid_status status = plasmid_node_event(node, last, UINT64_MAX, text, cap, &len, &last);
 *     if (status == PLASMID_OK) {
 *       fprintf(stderr, "%.*s\n", (int)len, text);
 *     } else if (status == PLASMID_BUFFER_TOO_SHORT) {
 *       cap = len;
 *       text = realloc(text, cap);
 *       if (!text) abort();
 *     } else {
 *       break;
 *     }
 *   }
 *   free(text);
 */

/**
 * Wait for the node's next event, and copy its text to `out` and its sequence number to `*number`.
 * An event is a log message, usually about a problem and how to fix it.
 *
 * Events are numbered consecutively from 1. `after` is the number of the last event that you have
 * read, or 0 at first. A node keeps its latest 256 events.
 *
 * An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
 *
 * Returns `PLASMID_NOT_FOUND` if no event occurs within `timeout_ms`, or if the node is closed.
 */
PLASMID_API
plasmid_status plasmid_node_event(const plasmid_node *node,
                                  uint64_t after,
                                  uint64_t timeout_ms,
                                  void *out,
                                  size_t out_cap,
                                  size_t *out_len,
                                  uint64_t *number);

/**
 * Make a node keep its events for `plasmid_node_event` from its start. By default, it also prints
 * them to standard error until the first call of that function. A host ignores this.
 */
PLASMID_API plasmid_status plasmid_config_keep_events(plasmid_config *config);

/**
 * Copy the node's current problems to `out`, each as one line that ends in a newline. The text is
 * empty if there are none. A problem is a seed that fails, a file that cannot be written, or a
 * mismatch of the cluster name, the secrets or the limits.
 */
PLASMID_API
plasmid_status plasmid_node_problems(const plasmid_node *node,
                                     void *out,
                                     size_t out_cap,
                                     size_t *out_len);

/**
 * Copy a diagnostic report to `out`, as JSON. It contains the node's id, addresses, statistics,
 * members, current problems and latest events.
 */
PLASMID_API
plasmid_status plasmid_node_report(const plasmid_node *node,
                                   void *out,
                                   size_t out_cap,
                                   size_t *out_len);

/**
 * Copy the node's counters to `out`, in the text format of Prometheus. Serve the text with the
 * content type `text/plain; version=0.0.4`.
 */
PLASMID_API
plasmid_status plasmid_node_metrics(const plasmid_node *node,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);

/**
 * Get one counter by name, such as `"members_alive"`. To read several, use
 * `plasmid_node_counters`, because each call visits all members.
 *
 * Returns `PLASMID_NOT_FOUND` if the name is unknown. The error text lists all names.
 */
PLASMID_API
plasmid_status plasmid_node_counter(const plasmid_node *node,
                                    const void *name,
                                    size_t name_len,
                                    uint64_t *value);

/**
 * Create an iterator over all counters of the node: members by state, keys, memory, traffic,
 * refusals and errors. Future versions may add names. Free `*counters` with
 * `plasmid_counters_free`.
 */
PLASMID_API
plasmid_status plasmid_node_counters(const plasmid_node *node,
                                     plasmid_counters **counters);

/**
 * The statistics of a node. All fields except `peers` are cumulative counters. Zero the struct
 * before use: `plasmid_stats stats = {0};`.
 */
typedef struct {
  /** The number of peers with which the node has a working connection. */
  uint64_t peers;
  /** The number of completed rounds. */
  uint64_t rounds;
  /** The number of bytes that the node has received. */
  uint64_t bytes_in;
  /** The number of bytes that the node has sent. */
  uint64_t bytes_out;
} plasmid_stats;

/**
 * Get the statistics of a node. Pass `sizeof *stats` as `size`. The library writes at most that
 * many bytes.
 *
 * `plasmid_node_counters` has these numbers and many more.
 */
PLASMID_API
plasmid_status plasmid_node_stats(const plasmid_node *node,
                                  plasmid_stats *stats,
                                  size_t size);

/**
 * Copy the address at which this node accepts connections, such as `10.0.0.7:7527`, to `out`.
 *
 * Returns `PLASMID_NOT_FOUND` if the node does not listen, or does not know its address yet. A
 * node that listens on all interfaces learns its address from its first connection.
 */
PLASMID_API
plasmid_status plasmid_node_address(const plasmid_node *node,
                                    void *out,
                                    size_t out_cap,
                                    size_t *out_len);

/*
 * ---- Options by name ----------------------------------------------------------------------------
 *
 * These functions can set every option, including those that have no setter of their own:
 *
 * - `cluster` (text): The name of the cluster. A host refuses messages from other clusters. A node
 *   needs a name.
 * - `id` (text, only for nodes): The id of the member, unique in the cluster. By default, the id in
 *   its file. Or else a node's hostname and port, and a gossiper's address after a random prefix.
 * - `seeds` (list, only for nodes): Where to look for the cluster: addresses, DNS names, or
 *   `file:PATH`. A node also looks on its machine. A gossiper takes names and files only on UDP.
 * - `listen` (text, only for nodes): The address to listen on. By default, the first free port from
 *   7527: on all interfaces with a secret, and otherwise on loopback.
 * - `advertise` (text, only for nodes): The address at which the others reach this member, if it
 *   cannot detect that.
 * - `zone` (text, only for nodes): The zone of this machine, such as `eu-west-1a`. A change enters
 *   each zone once.
 * - `gateway` (flag, only for nodes): Prefer this node for passing changes on to other machines and
 *   zones. The agent does so by default. Default: off.
 * - `shared_memory` (flag, only for nodes): On Linux, push to the other nodes of this machine
 *   through shared memory. Default: on.
 * - `secrets` (list): The secrets of the cluster. The first one seals messages, and any of them
 *   opens one.
 * - `secrets_file` (path): A file with one secret on each line, of at most 64 KiB. These follow the
 *   `secrets`.
 * - `accept_unsealed` (flag): Accept peers without a secret too, while you introduce secrets in a
 *   running cluster. Default: off.
 * - `data_dir` (path, only for nodes): A directory that keeps the shared keys. All processes of a
 *   machine can use the same one.
 * - `path` (path): A file that keeps the whole state of one process.
 * - `relaxed` (flag): Let writes return before they are in the file at `path`. Default: off.
 * - `history` (flag): Keep and send replaced values too. Default: off for a node, on for a host
 *   without a node.
 * - `ordering` (depth or breadth): The order in which this host sends updates that need several
 *   messages. Default: depth.
 * - `writes_per_minute` (number, not for nodes): How often the program would like to write. Any
 *   number but 0 turns on flow control, which advises a pace that the datagrams can carry. Default:
 *   0.
 * - `keep_messages_ms` (number): How long a sender keeps its messages for the members that lack
 *   them. Give all members the same time. Default: 20s.
 * - `failure_timeout_ms` (number, only for nodes): How long this member can be frozen or
 *   unreachable before the others count it as failed. A node takes 2s to 10m. Default: 10s.
 * - `interval_ms` (number): The time between two rounds that a gossiper starts, from 10ms to a day.
 *   By default, 1s, or a tenth of a shorter `failure_timeout_ms`.
 * - `budget` (number): The maximum size of a datagram, by default 1200 bytes. Give all gossipers
 *   the same.
 * - `bytes_per_second` (number): The most that a gossiper sends on average, and about the most that
 *   the others send to it. By default, there is no limit.
 * - `evict_after_ms` (number): Evict members that have been silent for this long, on a node at
 *   least 5s. 0 means never. Default: 1h for a node, 0 for a host without a node.
 * - `auto_compact` (flag): Remove replaced values and old records of deleted keys automatically.
 *   Default: on.
 * - `tombstone_age_ms` (number): The age at which `auto_compact` removes the records of deleted own
 *   keys. 0 means never. Default: 1h.
 * - `generation_ahead_ms` (number): Refuse members and shared writes whose clock is further ahead
 *   than this. 0 means never. Default: 365d.
 * - `compression` (flag): Compress large messages on streams, if the peer does so too. Default:
 *   off.
 * - `pad_datagrams` (flag): Answer a datagram with at most three times its size. All hosts must
 *   agree on this. Default: on.
 * - `digests` (smallest or plain or sketch, for tests): The form in which the host describes its
 *   state to peers. Default: smallest.
 * - `generation` (number, not for nodes, for tests): The generation in which the host starts. By
 *   default, it comes from the clock.
 * - `nonce` (number, not for nodes, for tests): The number that tells two processes with one id
 *   apart. By default, it is random.
 * - `seed` (number, not for nodes, for tests): The seed of every random choice of the host. By
 *   default, it is random.
 * - `key_bytes` (number, a limit): The size of a key. Default: 1024.
 * - `value_bytes` (number, a limit): The size of a value. A value that does not fit into a message
 *   is sent in fragments. Default: 1MiB.
 * - `message_bytes` (number, a limit): The size of a message, and of one update or batch. Default:
 *   16MiB.
 * - `participants` (number, a limit): The number of members, including this one. Default: 65536.
 * - `keys_per_participant` (number, a limit): The number of own keys of one member. Default:
 *   131072.
 * - `shared_keys` (number, a limit): The number of shared keys without a TTL. Only local writes are
 *   refused. Default: 65536.
 * - `ttl_keys` (number, a limit): The number of shared keys whose TTL has not ended, deleted or
 *   not. Only local writes are refused. Default: 65536.
 * - `participant_bytes` (number, a limit): The memory for one member's map. An update uses about 35
 *   bytes besides its key and value. Default: 256MiB.
 * - `state_bytes` (number, a limit): The memory for the shared keys and the maps of all other
 *   members. Default: 1GiB.
 * - `fragment_bytes` (number, a limit): The memory for large updates that have arrived only in
 *   part. Default: 64MiB.
 * - `departed` (number, a limit): The number of former members that the host remembers, so that
 *   stale messages cannot bring them back. Default: 16384.
 * - `change_records` (number, a limit): The number of changes that a reader can fall behind before
 *   it gets whole maps again. Default: 65536.
 */

/**
 * Set any option by name from text, as it is written in a configuration file or a variable. This
 * replaces the option's earlier value, even if it is a list.
 *
 * - A flag is `on` or `off`. `true`, `yes`, `1` and their opposites work too.
 * - A time can have a unit, as in `30s` or `2h`. So can a size, as in `64KiB`.
 * - A list has commas between its items.
 * - With `none` for `listen`, a node does not listen.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if the name is unknown, the text is invalid, or a
 * `secrets_file` cannot be read. The error text gives the reason.
 */
PLASMID_API
plasmid_status plasmid_config_set_text(plasmid_config *config,
                                       const void *name,
                                       size_t name_len,
                                       const void *text,
                                       size_t text_len);

/**
 * Set an option by name to a number. A flag takes 0 or 1, and a choice takes the position of its
 * word, from 0. Every config setter that takes a number is shorthand for this function.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if the name is unknown or the value is invalid. The error
 * text lists the valid choices.
 */
PLASMID_API
plasmid_status plasmid_config_set(plasmid_config *config,
                                  const void *name,
                                  size_t name_len,
                                  uint64_t value);

/**
 * Set each option whose environment variable is set and not empty: `cluster` from
 * `PLASMID_CLUSTER`, `seeds` from `PLASMID_SEEDS`, and so on. Options for tests have no variable.
 * The values have the forms of `plasmid_config_set_text`. Either of `PLASMID_SECRETS` and
 * `PLASMID_SECRETS_FILE` replaces all earlier secrets.
 *
 * As with getenv(), no other thread may change the environment during this call.
 *
 * Returns `PLASMID_INVALID_ARGUMENT` if a variable is invalid. The error text names it.
 */
PLASMID_API plasmid_status plasmid_config_read_env(plasmid_config *config);

/*
 * ---- More options -------------------------------------------------------------------------------
 */

/**
 * Enable (1) or disable (0) history. Default: 0 for a node, 1 for a host without a node.
 *
 * With history, the host stores and sends replaced values until their owner compacts its map.
 * Without history, it stores and sends only the newest value of each key, which is much cheaper
 * for keys that change often.
 */
PLASMID_API plasmid_status plasmid_config_set_history(plasmid_config *config, uint32_t history);

/**
 * Set how long a participant can be silent before it is evicted, in milliseconds. 0 disables
 * automatic eviction. Default: 3,600,000 (one hour) for a node, 0 for a host without a node.
 *
 * An evicted participant that is still running rejoins automatically. Eviction can take up to
 * twice this period, or four times if several participants are silent at once. The period is 24
 * times as long for a stopped member (`PLASMID_MEMBER_STOPPED`). Time during which this process
 * was not running does not count.
 *
 * Without a node, every host must call `plasmid_host_tick` at least four times per period. In a
 * cluster of N hosts, evidence that a participant is alive is about N/4 rounds old, so the period
 * must be many times longer than that. For example, ten hosts at one round per second need at
 * least 30,000, and three hosts at five rounds per second need 2,000.
 */
PLASMID_API
plasmid_status plasmid_config_set_evict_after_ms(plasmid_config *config,
                                                 uint64_t silence_ms);

/**
 * When not all updates fit in a message, send all updates of one participant before those of the
 * next, starting with the participant that has the most pending updates.
 */
#define PLASMID_ORDERING_DEPTH 0

/**
 * When not all updates fit in a message, send the oldest pending update of every participant, then
 * the second oldest, and so on.
 */
#define PLASMID_ORDERING_BREADTH 1

/**
 * Set which updates are sent first when not all fit in a message: `PLASMID_ORDERING_DEPTH`
 * (default) or `PLASMID_ORDERING_BREADTH`.
 */
PLASMID_API plasmid_status plasmid_config_set_ordering(plasmid_config *config, uint32_t ordering);

/** Summarise the host's state as a digest or as a sketch, whichever is smaller. */
#define PLASMID_DIGESTS_SMALLEST 0

/** Always summarise the host's state as a digest, which grows with the number of participants. */
#define PLASMID_DIGESTS_PLAIN 1

/** Summarise the host's state as a sketch whenever one fits in the message. For tests. */
#define PLASMID_DIGESTS_SKETCH 2

/**
 * Set how the host summarises its state for peers: `PLASMID_DIGESTS_SMALLEST` (default),
 * `PLASMID_DIGESTS_PLAIN` or `PLASMID_DIGESTS_SKETCH`.
 *
 * A digest lists the version of each participant. A sketch is a compact form whose size depends on
 * the number of differences between the hosts. Every host can read both.
 */
PLASMID_API plasmid_status plasmid_config_set_digests(plasmid_config *config, uint32_t digests);

/**
 * Enable (1) or disable (0) Zstandard compression of large messages on streams. Default: 0.
 *
 * Both ends must enable it. Compression costs CPU time, so use it where bandwidth is expensive.
 */
PLASMID_API
plasmid_status plasmid_config_set_compression(plasmid_config *config,
                                              uint32_t compression);

/**
 * Enable (1) or disable (0) protection against amplification attacks. All hosts of a cluster must
 * use the same value. Default: 1.
 *
 * When enabled, the answer to a datagram is at most three times as long as the datagram. Otherwise
 * an attacker could forge a sender address to flood a victim with large answers. To leave space
 * for answers, hosts pad their requests to at most a third of the budget, and do not answer
 * requests that are too short. A message counts as a datagram if its budget is at most 65,535
 * bytes.
 *
 * When disabled, there is no padding, and answers can use the whole budget. This saves bandwidth
 * on networks where sender addresses cannot be forged.
 */
PLASMID_API
plasmid_status plasmid_config_set_pad_datagrams(plasmid_config *config,
                                                uint32_t pad_datagrams);

/**
 * Enable (1) or disable (0) automatic compaction of the host's own map. Default: 1.
 *
 * When enabled, the host removes replaced values and tombstones (records of deleted keys) once
 * they make up more than half of the map. It also removes old tombstones: see
 * `plasmid_config_set_tombstone_age_ms`. When disabled, the map grows with every change until you
 * call `plasmid_host_compact`.
 */
PLASMID_API
plasmid_status plasmid_config_set_auto_compact(plasmid_config *config,
                                               uint32_t auto_compact);

/**
 * Set the age at which automatic compaction removes the host's own tombstones, in milliseconds. 0
 * disables removal by age. Default: 3,600,000 (one hour).
 *
 * This has no effect if `plasmid_config_set_auto_compact` is disabled.
 */
PLASMID_API
plasmid_status plasmid_config_set_tombstone_age_ms(plasmid_config *config,
                                                   uint64_t age_ms);

/**
 * Set how far the generation of another participant may be ahead of the host's clock, in
 * milliseconds. Default: 31,536,000,000 (one year).
 *
 * This assumes that generations are timestamps, as they are by default. The host refuses a
 * generation that is further ahead, because it comes from a broken clock and no correct generation
 * could ever replace it. The same limit applies to writes to the shared map: see
 * `plasmid_shared_refusals`.
 *
 * With 0, or before the first `plasmid_host_tick`, the host refuses only generations above 2^62,
 * which corresponds to the year 4199.
 */
PLASMID_API
plasmid_status plasmid_config_set_generation_ahead_ms(plasmid_config *config,
                                                      uint64_t ahead_ms);

/**
 * Set the participant's initial generation, which must be below 2^63. Default: the Unix time in
 * milliseconds times 2^16, plus 16 random bits. Not allowed for nodes.
 *
 * The generation must increase each time the participant starts without its earlier state, because
 * peers replace their old copy only when they see a newer generation. A host loaded from a file or
 * a snapshot continues with the stored generation or a higher one.
 */
PLASMID_API
plasmid_status plasmid_config_set_generation(plasmid_config *config,
                                             uint64_t generation);

/**
 * Set the nonce, which distinguishes this process from another one with the same id and
 * generation. Set it only for reproducible runs. Default: random for each host. Not allowed for
 * nodes.
 */
PLASMID_API plasmid_status plasmid_config_set_nonce(plasmid_config *config, uint64_t nonce);

/**
 * Set the seed of the host's random number generator. Default: random for each host. Not allowed
 * for nodes.
 *
 * Given the same generation, nonce, seed and calls, a host produces the same messages. This option
 * is unrelated to the seed addresses of `plasmid_config_add_seed`.
 */
PLASMID_API plasmid_status plasmid_config_set_seed(plasmid_config *config, uint64_t seed);

/*
 * ---- Limits -------------------------------------------------------------------------------------
 *
 * The range of a limit is checked by `plasmid_host_new` and `plasmid_node_new`, which return
 * `PLASMID_LIMIT`. A local write that would exceed a limit also fails with `PLASMID_LIMIT`. If an
 * update from a peer would exceed a limit, the host applies the updates before it and skips the
 * rest (`plasmid_host_skipped`).
 *
 * Give all hosts of a cluster the same limits, because peers keep resending refused updates. Nodes
 * report a mismatch in `plasmid_node_problems`.
 */

/** Set the maximum length of a key, in bytes: 1 to 65,535. Default: 1,024. */
PLASMID_API plasmid_status plasmid_config_set_max_key_bytes(plasmid_config *config, uint64_t limit);

/**
 * Set the maximum length of a value, in bytes: up to 256 MiB. Default: 1 MiB.
 *
 * A value that does not fit in one message is sent in fragments.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_value_bytes(plasmid_config *config,
                                                  uint64_t limit);

/**
 * Set the maximum length of a message, in bytes: 512 to 256 MiB. Default: 16 MiB.
 *
 * This bounds the memory that one message from a peer can use. It does not apply to messages on
 * streams. It is also the maximum size of an update, where a batch counts as one update.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_message_bytes(plasmid_config *config,
                                                    uint64_t limit);

/**
 * Set the maximum number of present participants, including this host: 1 to 2^32 - 1.
 * Default: 65,536.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_participants(plasmid_config *config,
                                                   uint64_t limit);

/** Set the maximum number of keys per participant: 1 to 2^31 - 1. Default: 131,072. */
PLASMID_API
plasmid_status plasmid_config_set_max_keys_per_participant(plasmid_config *config,
                                                           uint64_t limit);

/**
 * Set the maximum memory for one participant's updates, including replaced values, in bytes: up to
 * 1 GiB. Default: 256 MiB.
 *
 * An update uses about 35 bytes in addition to its key and value. Deleting an existing key is
 * allowed even at the limit.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_participant_bytes(plasmid_config *config,
                                                        uint64_t limit);

/**
 * Set the maximum total memory for the copies of other participants' maps and the shared map, in
 * bytes. Default: 1 GiB.
 *
 * The host's own map does not count, so peers cannot use up the space for the host's own writes.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_state_bytes(plasmid_config *config,
                                                  uint64_t limit);

/**
 * Set the maximum number of departed (left or evicted) participants that the host remembers: up to
 * 2^32 - 1. Default: 16,384.
 *
 * While the host remembers a departure, a peer with an outdated copy cannot bring the participant
 * back. Beyond the limit, the host forgets the participants with the lowest generations: see
 * `plasmid_host_forgotten`.
 */
PLASMID_API plasmid_status plasmid_config_set_max_departed(plasmid_config *config, uint64_t limit);

/**
 * Set the maximum total memory for reassembling updates that arrive in fragments, in bytes.
 * Default: 64 MiB.
 *
 * A fragment that would exceed the limit is dropped, counted in `plasmid_host_skipped`, and sent
 * again later.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_fragment_bytes(plasmid_config *config,
                                                     uint64_t limit);

/**
 * Set the maximum number of keys in the shared map, not counting expiring keys. Default: 65,536.
 *
 * Every host stores the whole shared map, so a program that keeps adding keys could otherwise
 * exhaust the memory of all hosts.
 *
 * The limit only stops this host from adding keys. Existing keys can still be set, and keys from
 * other hosts are accepted up to `plasmid_config_set_max_state_bytes`.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_shared_keys(plasmid_config *config,
                                                  uint64_t limit);

/**
 * Set the number of recent changes that the host tracks for `plasmid_host_changes`: up to
 * 2^32 - 1. Each uses about 40 bytes. Default: 65,536.
 *
 * A reader that falls further behind gets `PLASMID_CHANGE_REPLACE`, followed by all keys, for each
 * participant that has changed.
 */
PLASMID_API
plasmid_status plasmid_config_set_max_change_records(plasmid_config *config,
                                                     uint64_t limit);

/*
 * ---- Bindings for other languages ---------------------------------------------------------------
 *
 * These functions suit runtimes with a garbage collector. They need no pointers inside structs, and
 * no loop that enlarges a buffer. Access a `plasmid_bytes` with `plasmid_bytes_data`, and free it
 * with `plasmid_bytes_free`, even on failure. docs/reference/c.md explains how to write a binding.
 *
 * A generator without a C preprocessor, such as cffi, LuaJIT or PHP, reads `plasmid_cdef.h` instead
 * of this header. The comment of `plasmid_slice` says how to read a slice in each.
 */

/**
 * Like `plasmid_node_host`, but the new host shares the ownership of the node. So does every
 * handle that is created from this host, such as a reader of changes. Use this function if a
 * garbage collector frees the handles, because it may free a node whose host is still in use.
 *
 * `plasmid_node_free` then does not close the node while another owner exists. Freeing the last
 * owner closes it, and blocks like `plasmid_node_close`. That function still closes the node at
 * once.
 */
PLASMID_API plasmid_status plasmid_node_owning_host(const plasmid_node *node, plasmid_host **host);

/**
 * Get the latest error text for `status` from a handle of any type, including iterators and
 * handles whose creation failed. Pass the handle and the status of the failed call.
 *
 * The text is never truncated. It is empty if no call on this handle has returned `status`. It
 * belongs to the handle and not to a thread, so any thread can ask for it. If two threads get the
 * same status from one handle, both may read the later text.
 */
PLASMID_API
plasmid_status plasmid_error_text(const void *handle,
                                  plasmid_status status,
                                  plasmid_bytes **text);

/**
 * Get the limit of the latest `PLASMID_LIMIT` from a handle of any type. As with
 * `plasmid_error_text`, two threads that get this status from one handle may both read the later
 * limit.
 *
 * `*name` is the name of the limit, such as `key_bytes`, or `total` if a total has overflowed. Its
 * bytes are static. `*value` is the refused value, or 0 if the host does not know it. `*max` is
 * the nearest allowed value: the maximum, or the minimum if the value is too small. Each of the
 * three may be NULL.
 *
 * Returns `PLASMID_NOT_FOUND` if no call on this handle has returned `PLASMID_LIMIT`, or if peers
 * refuse a write for an unknown reason. This function changes no error text.
 */
PLASMID_API
plasmid_status plasmid_error_limit(const void *handle,
                                   plasmid_slice *name,
                                   uint64_t *value,
                                   uint64_t *max);

/**
 * Like `plasmid_host_changes`, but take the fields of `plasmid_changes_options` as arguments.
 * (NULL, 0) or 0 selects the default.
 */
PLASMID_API
plasmid_status plasmid_host_changes_with(const plasmid_host *host,
                                         const void *prefix,
                                         size_t prefix_len,
                                         const void *participant,
                                         size_t participant_len,
                                         const void *cursor,
                                         size_t cursor_len,
                                         size_t page_size,
                                         plasmid_changes **changes);

/**
 * Like `plasmid_host_set_secrets`, but take the secrets as one text: each in hexadecimal digits,
 * with commas or line ends between them. A line that starts with `#` is a comment.
 */
PLASMID_API
plasmid_status plasmid_host_set_secrets_text(plasmid_host *host,
                                             const void *text,
                                             size_t text_len);

/** Like `plasmid_host_get`, but return the value as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_host_get_bytes(const plasmid_host *host,
                                      const void *key,
                                      size_t key_len,
                                      plasmid_bytes **value);

/** Like `plasmid_shared_get`, but return the value as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_shared_get_bytes(const plasmid_host *host,
                                        const void *key,
                                        size_t key_len,
                                        plasmid_bytes **value);

/** Like `plasmid_shared_last_refusal`, but return the text as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_shared_last_refusal_bytes(const plasmid_host *host,
                                                 plasmid_bytes **text);

/** Like `plasmid_node_event`, but return the text as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_node_event_bytes(const plasmid_node *node,
                                        uint64_t after,
                                        uint64_t timeout_ms,
                                        plasmid_bytes **text,
                                        uint64_t *number);

/** Like `plasmid_node_problems`, but return the text as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_node_problems_bytes(const plasmid_node *node,
                                           plasmid_bytes **text);

/** Like `plasmid_node_report`, but return the text as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_node_report_bytes(const plasmid_node *node,
                                         plasmid_bytes **text);

/** Like `plasmid_node_metrics`, but return the text as a `plasmid_bytes`. */
PLASMID_API
plasmid_status plasmid_node_metrics_bytes(const plasmid_node *node,
                                          plasmid_bytes **text);

/*
 * ---- Versions -----------------------------------------------------------------------------------
 */

/** The major version of this header. */
#define PLASMID_VERSION_MAJOR 0

/** The minor version of this header. */
#define PLASMID_VERSION_MINOR 2

/** The patch version of this header. */
#define PLASMID_VERSION_PATCH 0

/** The version of this header as one number, for comparisons: 0x010203 is 1.2.3. */
#define PLASMID_VERSION_NUMBER 512

/**
 * Return the version of the linked library, such as `"0.2.0"`. The string is static and
 * NUL-terminated.
 */
PLASMID_API const char *plasmid_version(void);

/**
 * The ABI version of this header. It increases whenever the SONAME changes. If you load the
 * library at run time, compare this with `plasmid_abi_version()`.
 */
#define PLASMID_ABI_VERSION 1

/**
 * Return the ABI version of the linked library. It should equal `PLASMID_ABI_VERSION`, the version
 * that the program was compiled against.
 */
PLASMID_API uint32_t plasmid_abi_version(void);

#ifdef __cplusplus
} /* extern "C" */
#endif

#endif /* PLASMID_H */
