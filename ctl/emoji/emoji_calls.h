/* The calls that `emoji` and `import` share. Each returns 0, or an exit code after a line on
 * stderr. */
#ifndef RAFTOGRAM_CTL_EMOJI_CALLS_H
#define RAFTOGRAM_CTL_EMOJI_CALLS_H

#include "client/cluster.h"
#include "raftogram/v1/messaging.pb-c.h"

struct emoji_item {
    const char *name;
    struct bytes image;
    const char *alias_of; /* NULL: it has an image */
    bool stays_deleted;   /* even if the caller is an admin */
    bool is_dry_run;
};

/* `refusal` is that of struct cluster_call, and may be NULL. */
[[nodiscard]] int emoji_call_set(struct cluster *cluster, const struct emoji_item *item,
                                 struct answer *refusal, Raftogram__V1__SetEmojiResponse **out);

struct emoji_outcome {
    bool is_new;
    char problem[CLUSTER_MESSAGE_BYTES_MAX]; /* empty: the cluster has it now */
};

/* Returns NULL, or why no emoji can have this name. */
const char *emoji_find_name_problem(const char *name);
/* Adds an emoji unless the cluster has the same one. A refusal is no error. */
[[nodiscard]] int emoji_ensure(struct cluster *cluster, const struct emoji_item *item,
                               struct emoji_outcome *out);

#endif
