/* Prints a stream of responses until Ctrl-C, and opens it again at another node when its node is
 * lost. */
#ifndef RAFTOGRAM_CTL_FOLLOW_H
#define RAFTOGRAM_CTL_FOLLOW_H

#include "cli/arguments.h"

/* The callbacks run on different threads, but never at the same time. */
struct followed {
    const char *path;       /* /package.Service/Method */
    const char *channel_id; /* for errors; NULL: the stream is not about one channel */
    const ProtobufCMessageDescriptor *response;
    const uint64_t *cursor; /* is reported when a node is lost; may be NULL */
    /* Called before each attempt. */
    void (*pack_request)(void *context, struct buf *out);
    /* Returns false, after a line on stderr, to end the command. */
    bool (*print)(void *context, ProtobufCMessage *response);
    void *context;
};

/* Learns the members' addresses and the cluster's id. Without the permission status it learns
 * nothing, which is no error. Returns 0, or an exit code as cluster_call() does. */
[[nodiscard]] int follow_learn_cluster(struct cluster *cluster, const char *channel_id,
                                       char cluster_id[CLUSTER_ID_BYTES_MAX + 1]);

/* Returns an exit code. */
[[nodiscard]] int follow_stream(struct cluster *cluster, const struct arguments *arguments,
                                const struct followed *stream);

#endif
