/* Runs a step for many people or conversations, so that their calls overlap.
 *
 * Each item runs as ordinary blocking code, on a thread of its own. Only one thread runs at a time,
 * and it gives way only in the functions below, so the importer needs no locks. Items begin in
 * their order, and go on in the order of their calls: equal responses give an equal run.
 *
 * Outside overlap_run(), the other functions act as if there were only one item. */
#ifndef RAFTOGRAM_CTL_IMPORT_OVERLAP_H
#define RAFTOGRAM_CTL_IMPORT_OVERLAP_H

#include "import/importer.h"

typedef int overlap_fn(void *context, size_t index);

/* Runs the items from 0 to `count` - 1, with a progress bar for `what`. Returns the first result
 * that is not 0. No item begins after that, and the calls of the others fail without a message. */
[[nodiscard]] int overlap_run(struct importer *importer, const char *what, size_t count,
                              overlap_fn *run, void *context);

/* As cluster_call(). Other items run meanwhile, and may move the source's cursor. */
[[nodiscard]] int overlap_call(struct importer *importer, const struct cluster_call *call,
                               void *out);
/* As CLUSTER_CALL(). It needs a request. */
#define OVERLAP_CALL(importer, call_kind, method_name, message, out, ...)                     \
    overlap_call(                                                                             \
        (importer),                                                                           \
        &(const struct cluster_call){                                                         \
            .kind = (call_kind), .method = (method_name), .request = (message), __VA_ARGS__}, \
        (out))

/* Waits until all earlier items have ended. Call it before anything whose order shows, such as a
 * line of the report. */
void overlap_await_earlier(struct importer *importer);

/* For an item that competes for a name: waits for the earlier items if the claim of one of them
 * begins with this one, or the other way around. Call it once, before the item's first call. */
#define OVERLAP_CLAIM_BYTES_MAX 24 /* the rest is not compared */
void overlap_claim(struct importer *importer, struct bytes name);

#endif
