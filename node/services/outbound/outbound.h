/* What the services share that post to other servers while this node leads: outgoing hooks, Web
 * Push and mail about missed messages. It has no methods. */
#ifndef RAFTOGRAM_SERVICES_OUTBOUND_H
#define RAFTOGRAM_SERVICES_OUTBOUND_H

#include "base/address.h"
#include "dispatch/dispatch.h"

struct fair_queue;
struct list;
struct mailbox;

/* ---- targets.c: the hosts that may be posted to, and the CAs to trust. A set of targets is
 * immutable, and shared by reference counting. Any thread. ---- */

#define OUTBOUND_ORIGIN_BYTES_MAX 288 /* scheme, host and port, terminated */

struct outbound_targets;

/* A port of 0 stands for 80 and 443, and a host "*.DOMAIN" for all names below the domain.
 * `ca_file` "": the system's CAs. On error `error` gets one line. Errors: those of
 * pem_file_read_certificates(). */
[[nodiscard]] int outbound_targets_create(const struct address *hosts, size_t host_count,
                                          const char *ca_file, struct outbound_targets **out,
                                          char *error, size_t error_size);
/* These accept NULL, which allows no host. */
struct outbound_targets *outbound_targets_hold(struct outbound_targets *targets);
void outbound_targets_release(struct outbound_targets *targets);
bool outbound_targets_have(const struct outbound_targets *targets, const struct address *address);

struct bytes outbound_targets_ca(const struct outbound_targets *targets);

/* Checks a URL against webhooks.allowed_hosts, and writes its origin. `targets` may be NULL. False:
 * `status` is INVALID_FIELD or HOST_NOT_ALLOWED, and names no more of the URL than that. */
[[nodiscard]] bool outbound_targets_allow(const struct outbound_targets *targets, const char *url,
                                          char origin[OUTBOUND_ORIGIN_BYTES_MAX],
                                          struct dispatch_status *status);

/* ---- sender.c: a thread of low priority that follows the node's role, has a service deliver
 * during each of its terms as the leader, and writes the service's progress into the log ---- */

/* All run on the sender's thread, and all but begin() only between begin() and end(). */
struct outbound_ops {
    const char *thread_name; /* also that of the job, in the log and the metrics */
    /* The entries of earlier leaders are applied. `bell` ends wait(); the sender drains it. After
     * an error it is called again. */
    int (*begin)(void *context, struct mailbox *bell);
    /* Abandons the requests in flight. */
    void (*end)(void *context);
    /* Takes a reference, after begin() and whenever the targets may have changed. NULL: the
     * service has none, and delivers without them. */
    void (*set_targets)(void *context, struct outbound_targets *targets);
    /* Starts what is due. Returns the monotonic time at which more is; UINT64_MAX: none. */
    uint64_t (*serve)(void *context);
    /* Takes responses. Waits for one, or for the bell, at most `timeout_ns`. */
    void (*wait)(void *context, uint64_t timeout_ns);
    /* True if report() may have something new. */
    bool (*has_news)(void *context);
    /* Appends a command, or nothing. At most once a second, and once more at a shutdown. */
    void (*report)(void *context, struct buf *command);
    /* The last command may not be in the log: the next one repeats it. */
    void (*repeat_report)(void *context);
};

struct outbound_sender;

/* Starts no thread yet. */
[[nodiscard]] struct outbound_sender *
outbound_sender_create(struct dispatch *dispatch, const struct outbound_ops *ops, void *context);
/* The node must have ended all requests. Accepts NULL. */
void outbound_sender_destroy(struct outbound_sender *sender);
/* Starts the thread unless it runs. The node must be attached. Any thread, as the next three. */
void outbound_sender_start(struct outbound_sender *sender);
/* Ends the deliveries, and waits a moment until their progress is written. */
void outbound_sender_close(struct outbound_sender *sender);
/* Takes the reference. With NULL, as at first, nothing is delivered. */
void outbound_sender_set_targets(struct outbound_sender *sender, struct outbound_targets *targets);
/* Returns a reference to the current targets, or NULL. */
[[nodiscard]] struct outbound_targets *outbound_sender_hold_targets(struct outbound_sender *sender);

/* Returns how many connections a service may have: `wanted`, or its share of the descriptors. */
size_t outbound_connections_max(size_t wanted);

/* ---- turns.c: owners take turns on a sender's thread (base/fair_queue.h) ---- */

#define OUTBOUND_SLICE_NS UINT64_C(2000000) /* of one queue, between two polls for responses */

/* Runs the next item of a queue that is not empty. Returns its CPU time, which its owner is
 * charged. */
uint64_t outbound_run_next(struct fair_queue *queue, void (*run)(struct list *item));

#endif
