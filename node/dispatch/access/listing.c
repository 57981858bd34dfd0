/* Lists of channels and keys, without those that the caller has no right on. Only the ranges of
 * names are looked at where the caller's patterns allow something, so that who sees little costs
 * little. */
#include "auth/ranges.h"
#include "base/errors.h"
#include "dispatch/access/joined.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>
#include <string.h>

#define LOOKED_AT_ONCE 100

/* A walk through the names > `after` that begin with `prefix`. */
struct search {
    struct access_view view;
    struct bytes prefix;
    struct bytes after;
    struct auth_range range;             /* where it looks now */
    char room[COMMAND_ID_BYTES_MAX + 1]; /* of `after`, once it has moved */
};

static bool next_range(struct search *search)
{
    return search->view.principal != NULL &&
           auth_next_range(search->view.rules, search->view.principal, search->view.right,
                           search->prefix, search->after, &search->range);
}

/* A range of one name is followed by others. */
static bool is_found(const struct search *search, struct bytes name)
{
    return (search->range.is_open || bytes_equal(name, search->range.prefix)) &&
           access_sees(&search->view, name);
}

static size_t names_at_once(const struct search *search)
{
    return search->range.is_open ? LOOKED_AT_ONCE : 1;
}

static void move_to(struct search *search, struct bytes name)
{
    memmove(search->room, name.data, name.size);
    search->after = (struct bytes){search->room, name.size};
}

/* Goes on behind the range. */
static void leave_range(struct search *search)
{
    move_to(search, search->range.prefix);
    if (search->range.is_open) {
        search->room[search->after.size++] = (char)AUTH_RANGE_END;
    }
}

/* ---- channels ---- */

/* One more than the limit is looked for, so that `has_more` is true only if there is more that the
 * caller may see. */
struct channel_search {
    struct search names;
    const struct channel_lister *lister;
    struct channel_info *out;
    size_t limit;
    size_t count;
    bool has_more;
};

static void keep_visible(struct channel_search *search, const struct channel_info *found,
                         size_t count)
{
    for (size_t i = 0; i < count && !search->has_more; i++) {
        const struct bytes id = bytes_of_text(found[i].id);
        if (!is_found(&search->names, id) || !channel_lister_sees_public(search->lister, id)) {
            continue;
        }
        search->has_more = search->count == search->limit;
        if (!search->has_more) {
            search->out[search->count++] = found[i];
        }
    }
}

static int search_channels(struct chat *chat, struct channel_search *search,
                           struct channel_info *found)
{
    struct search *names = &search->names;
    int rc = 0;
    while (rc == 0 && !search->has_more && next_range(names)) {
        size_t count = 0;
        bool is_more_stored = false;
        rc = chat_list_channels(chat, names->after, names->range.prefix, names_at_once(names),
                                found, &count, &is_more_stored);
        if (rc != 0) {
            break;
        }
        keep_visible(search, found, count);
        if (is_more_stored && names->range.is_open) {
            move_to(names, bytes_of_text(found[count - 1].id));
        } else {
            leave_range(names);
        }
    }
    return rc;
}

static int list_public(struct chat *chat, struct channel_search *search)
{
    const struct search *names = &search->names;
    if (!search->lister->is_limited) {
        return chat_list_channels(chat, names->after, names->prefix, search->limit, search->out,
                                  &search->count, &search->has_more);
    }
    struct channel_info *found = malloc(LOOKED_AT_ONCE * sizeof(*found));
    int rc = found == NULL ? ERR_NOMEM : search_channels(chat, search, found);
    free(found);
    return rc;
}

/* Inserts a private channel among the public ones, from `*at` on. False: there is no room. */
static bool insert(struct channel_search *search, const struct channel_info *found, size_t *at)
{
    struct channel_info *out = search->out;
    while (*at < search->count &&
           strcmp(channel_plain_id(&out[*at]), channel_plain_id(found)) < 0) {
        ++*at;
    }
    const bool is_full = search->count == search->limit;
    search->has_more |= is_full;
    if (*at == search->limit) {
        return false;
    }
    search->count -= is_full;
    memmove(&out[*at + 1], &out[*at], (search->count++ - *at) * sizeof(*out));
    out[(*at)++] = *found;
    return true;
}

/* Passes over those that are in the trash, or that the reader has left meanwhile. */
static int add_private(struct chat *chat, struct channel_search *search, struct bytes after)
{
    const struct channel_lister *lister = search->lister;
    const struct bytes prefix = search->names.prefix;
    const size_t wanted = search->limit + 1;
    struct private_id last;
    SCOPED(buf) list = {};
    size_t at = 0;
    int rc = 0;
    for (size_t count = wanted; rc == 0 && count == wanted;) {
        buf_reset(&list);
        rc = lister->list_private != NULL
                 ? lister->list_private(lister->list_context, after, prefix, wanted, &list)
                 : chat_list_private(chat, lister->sees_all ? NULL : lister->reader, after, prefix,
                                     wanted, &list);
        struct bytes ids = buf_bytes(&list);
        count = 0;
        for (struct bytes id; rc == 0 && account_list_next(&ids, &id); count++) {
            const struct bytes stored_id = conversation_mark_id(id, &last);
            struct channel_info found;
            after = conversation_plain_id(stored_id);
            rc = channel_lister_find(chat, lister, stored_id, &found);
            if (rc == 0 && !insert(search, &found, &at)) {
                break;
            }
            rc = rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    return rc;
}

int channel_lister_list(struct chat *chat, const struct channel_lister *lister, struct bytes after,
                        struct bytes prefix, size_t limit, struct channel_info *out,
                        size_t *out_count, bool *has_more)
{
    if (lister->joined_reader != NULL) {
        return joined_list(chat, lister, after, prefix, limit, out, out_count, has_more);
    }
    struct channel_search search = {
        .names = {.view = lister->view, .prefix = prefix, .after = after},
        .lister = lister,
        .out = out,
        .limit = limit};
    int rc = lister->is_personal || lister->skips_public ? 0 : list_public(chat, &search);
    if (rc == 0 && lister->sees_own && chat_has_conversations(chat)) {
        rc = add_private(chat, &search, after);
    }
    *out_count = search.count;
    *has_more = search.has_more;
    return rc;
}

/* ---- keys ---- */

struct value_search {
    struct search names;
    chat_value_fn each;
    void *context;
    size_t left;      /* that `each` still takes */
    size_t looked_at; /* in this walk */
};

static int look_at_value(void *context, struct bytes key, struct bytes value)
{
    struct value_search *search = context;
    search->looked_at++;
    move_to(&search->names, key);
    if (search->left == 0 || !is_found(&search->names, key)) {
        return 0;
    }
    search->left--;
    return search->each(search->context, key, value);
}

static int search_values(struct chat *chat, struct value_search *search)
{
    struct search *names = &search->names;
    int rc = 0;
    while (rc == 0 && search->left > 0 && next_range(names)) {
        /* The walk moves `after`. */
        char from[sizeof(names->room)];
        struct bytes after = {from, names->after.size};
        memcpy(from, names->after.data != NULL ? names->after.data : "", after.size);
        search->looked_at = 0;
        rc = chat_walk_values(chat, after, names->range.prefix, names_at_once(names), look_at_value,
                              search);
        if (search->looked_at < names_at_once(names) || !names->range.is_open) {
            leave_range(names);
        }
    }
    return rc;
}

int dispatch_list_values(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const struct value_page *page, chat_value_fn each, void *context)
{
    struct value_search search = {
        .names = {.prefix = page->prefix, .after = page->after},
        .each = each,
        .context = context,
        .left = page->limit,
    };
    int rc = access_open_view(dispatch, caller, AUTH_KV_READ, &search.names.view)
                 ? search_values(dispatch->chat, &search)
                 : chat_walk_values(dispatch->chat, page->after, page->prefix, page->limit, each,
                                    context);
    access_close_view(&search.names.view);
    return rc;
}

int dispatch_walk_values(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         size_t limit,
                         int (*each)(void *context, struct bytes key, struct bytes value),
                         void *context)
{
    const struct value_page page = {.limit = limit};
    return dispatch_list_values(dispatch, caller, &page, each, context);
}
