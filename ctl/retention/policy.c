#include "retention/policy.h"

#include "cli/age.h"

const char *const retention_kind_names[RETENTION_KIND_COUNT] = {"public", "private", "direct"};

static void take_ages(const Raftogram__V1__RetentionPolicy *policy, uint64_t *out)
{
    if (policy != NULL) {
        out[RETENTION_PUBLIC] = policy->public_max_age_ms;
        out[RETENTION_PRIVATE] = policy->private_max_age_ms;
        out[RETENTION_DIRECT] = policy->direct_max_age_ms;
    }
}

struct retention_view retention_view_of(const Raftogram__V1__RetentionPolicyResponse *response)
{
    struct retention_view view = {.effective_unix_ms = response->effective_unix_ms,
                                  .erase_within_ms = response->erase_within_ms,
                                  .backups_kept_ms = response->backups_kept_ms};
    take_ages(response->policy, view.present_ms);
    take_ages(response->pending != NULL ? response->pending : response->policy, view.pending_ms);
    return view;
}

int retention_get(struct cluster *cluster, struct answer *refusal,
                  Raftogram__V1__RetentionPolicyResponse **out)
{
    return CLUSTER_CALL(cluster, CALL_READ, "GetRetentionPolicy", NULL, out,
                        .may_be_forbidden = refusal != NULL, .refusal = refusal);
}

int retention_load(struct cluster *cluster, struct retention_view *out)
{
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__RetentionPolicyResponse *response = NULL;
    const int code = retention_get(cluster, &refusal, &response);
    *out = response != NULL ? retention_view_of(response) : (struct retention_view){0};
    return code;
}

void retention_explain(FILE *file, const char *prefix, const struct retention_view *view,
                       enum retention_kind kind)
{
    static const char *const subjects[] = {"messages in public channels",
                                           "messages in private channels", "direct messages"};
    char age[AGE_TEXT_BYTES];
    char time[ACCOUNTS_TIME_BYTES];
    if (view->present_ms[kind] != 0) {
        accounts_say(file, "%sThe organization's retention policy deletes %s after %s.", prefix,
                     subjects[kind], age_format(view->present_ms[kind], age));
    }
    if (view->pending_ms[kind] != view->present_ms[kind]) {
        accounts_say(file, "%sFrom %s, the organization's retention policy deletes %s after %s.",
                     prefix, accounts_format_time(view->effective_unix_ms, time), subjects[kind],
                     age_format(view->pending_ms[kind], age));
    }
}
