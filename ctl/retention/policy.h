/* The organization's retention policy, for the subcommands that show it or are affected by it. */
#ifndef RAFTOGRAM_CTL_RETENTION_POLICY_H
#define RAFTOGRAM_CTL_RETENTION_POLICY_H

#include "accounts/accounts.h"

enum retention_kind { RETENTION_PUBLIC, RETENTION_PRIVATE, RETENTION_DIRECT, RETENTION_KIND_COUNT };
extern const char *const retention_kind_names[RETENTION_KIND_COUNT];

/* An age of 0 keeps messages forever. */
struct retention_view {
    uint64_t present_ms[RETENTION_KIND_COUNT];
    uint64_t pending_ms[RETENTION_KIND_COUNT]; /* the present ages if nothing is pending */
    int64_t effective_unix_ms;                 /* 0: nothing is pending */
    /* As in RetentionPolicyResponse: 0 unless an admin has asked. */
    uint64_t erase_within_ms; /* also 0 until the upgrade is finalized */
    uint64_t backups_kept_ms;
};

struct retention_view retention_view_of(const Raftogram__V1__RetentionPolicyResponse *response);
/* Calls GetRetentionPolicy, and returns as cluster_call() does. With a `refusal`, `*out` is NULL
 * for a cluster that cannot have a policy. */
[[nodiscard]] int retention_get(struct cluster *cluster, struct answer *refusal,
                                Raftogram__V1__RetentionPolicyResponse **out);
/* The same. A cluster that cannot have a policy keeps everything. */
[[nodiscard]] int retention_load(struct cluster *cluster, struct retention_view *out);
/* Prints a line for each age of the kind, present or pending. Each begins with `prefix`. */
void retention_explain(FILE *file, const char *prefix, const struct retention_view *view,
                       enum retention_kind kind);

#endif
