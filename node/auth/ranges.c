/* Where the names lie that a caller has a right on, so that a list need not look at all others. */
#include "auth/ranges.h"
#include "auth/auth_internal.h"
#include "auth/guest.h"

#include <string.h>

/* Narrows a pattern to the names that begin with `prefix`. False: it has none of them. */
static bool narrow(const struct auth_rule *rule, struct bytes prefix, struct auth_range *out)
{
    *out = (struct auth_range){{rule->prefix, rule->size}, rule->is_open};
    if (bytes_has_prefix(out->prefix, prefix)) {
        return true;
    }
    bool is_wider = rule->is_open && bytes_has_prefix(prefix, out->prefix);
    out->prefix = prefix;
    return is_wider;
}

/* Finds where to look on behind `after`. False: the range ends before it. */
static bool find_begin(const struct auth_range *range, struct bytes after, struct bytes *out)
{
    const uint8_t *data = after.data;
    if (after.size == 0 || bytes_compare(after, range->prefix) < 0) {
        *out = range->prefix;
        return true;
    }
    *out = after;
    bool is_over = after.size > range->prefix.size && data[range->prefix.size] == AUTH_RANGE_END;
    return range->is_open && bytes_has_prefix(after, range->prefix) && !is_over;
}

/* Replaces `*best` if the rule has an earlier name, or as early a one and more. */
static void consider(const struct auth_rule *rule, struct bytes prefix, struct bytes after,
                     struct auth_range *best, struct bytes *best_begin)
{
    struct auth_range range;
    struct bytes begin;
    if (!narrow(rule, prefix, &range) || !find_begin(&range, after, &begin)) {
        return;
    }
    int order = best->prefix.data == NULL ? -1 : bytes_compare(begin, *best_begin);
    bool has_more = range.is_open && (!best->is_open || range.prefix.size < best->prefix.size);
    if (order < 0 || (order == 0 && has_more)) {
        *best = range;
        *best_begin = begin;
    }
}

static bool next_of_guest(const struct principal_guest *guest, struct bytes prefix,
                          struct bytes after, struct auth_range *out)
{
    size_t at = auth_guest_seek(guest, bytes_compare(after, prefix) < 0 ? prefix : after);
    at += at < guest->channel_count && bytes_equal(guest->channels[at], after);
    if (at == guest->channel_count || !bytes_has_prefix(guest->channels[at], prefix)) {
        return false;
    }
    *out = (struct auth_range){guest->channels[at], false};
    return true;
}

bool auth_next_range(const struct auth_rules *rules, const struct principal *principal,
                     enum auth_right right, struct bytes prefix, struct bytes after,
                     struct auth_range *out)
{
    if (principal->guest != NULL) {
        return (right & AUTH_GUEST_CHANNEL_RIGHTS) != 0 &&
               next_of_guest(principal->guest, prefix, after, out);
    }
    struct auth_range best = {{NULL, 0}, false};
    struct bytes begin = {NULL, 0};
    bool is_key = (right & AUTH_KV_RIGHTS) != 0;
    for (size_t i = 0; i < rules->role_count; i++) {
        if (!auth_has_role(rules, principal, i)) {
            continue;
        }
        const struct auth_compiled_role *role = &rules->roles[i];
        const struct auth_rule *list = is_key ? role->kv : role->channels;
        for (size_t k = 0; k < (is_key ? role->kv_count : role->channel_count); k++) {
            if ((list[k].rights & right) != 0) {
                consider(&list[k], prefix, after, &best, &begin);
            }
        }
    }
    *out = best;
    return best.prefix.data != NULL;
}
