/* Finds the candidates of a filtered list of channels, and decides about each. */
#include "services/channels/channel_filter.h"

#include "base/errors.h"
#include "chat/messages/records.h"
#include "dispatch/access/joined.h"
#include "services/channels/channels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KIND(name) RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__KIND__##name
#define CANDIDATES_AT_ONCE 64

bool channel_filter_check(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    for (size_t i = 0; i < request->n_kinds; i++) {
        if ((unsigned)request->kinds[i] > KIND(DIRECT)) {
            return work_refuse_field(work, "INVALID_FIELD", "kinds are PUBLIC, PRIVATE or DIRECT");
        }
    }
    if (strlen(request->member_id) > COMMAND_ID_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "member_id is at most 256 bytes");
    }
    return true;
}

bool channel_filter_is_empty(const Raftogram__V1__ListChannelsRequest *request)
{
    return request->n_kinds == 0 && !request->default_only && request->member_id[0] == '\0';
}

static bool wants_kind(const Raftogram__V1__ListChannelsRequest *request,
                       Raftogram__V1__ListChannelsRequest__Kind kind)
{
    for (size_t i = 0; i < request->n_kinds; i++) {
        if (request->kinds[i] == kind) {
            return true;
        }
    }
    return request->n_kinds == 0;
}

int channel_filter_init(struct channel_filter *filter, const struct work *work, bool has_query)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    const struct bytes member_id = bytes_of_text(request->member_id);
    *filter = (struct channel_filter){
        .request = request,
        .chat = work->dispatch->chat,
        .private_index = dispatch_state_of(work->dispatch, &channels_service),
        .needed_index = chat_private_index(work->dispatch->chat),
        .has_public = wants_kind(request, KIND(PUBLIC)),
        .has_private = wants_kind(request, KIND(PRIVATE)),
        .has_direct = wants_kind(request, KIND(DIRECT)),
        .skips_end_users =
            has_query && member_id.size == 0 &&
            !channel_access_allows_all_private(work->dispatch, &work->call->caller, CHANNEL_READ),
    };
    if (member_id.size == 0) {
        return 0;
    }
    account_subject_key(member_id, filter->member_key);
    return chat_find_reader(filter->chat, member_id, access_is_on(work->dispatch), &filter->member);
}

/* ---- candidates ---- */

/* Adds a channel from another index, if the lister would list it too. */
static int add_candidate(struct chat *chat, const struct channel_lister *lister,
                         const char *stored_id, struct channel_candidates *out)
{
    const struct bytes id = bytes_of_text(stored_id);
    struct channel_info found;
    struct joined_details details = {.is_active = true};
    int rc = lister->joined_reader != NULL
                 ? joined_find(chat, lister, lister->joined_reader, id, &found, &details)
                 : channel_lister_find(chat, lister, id, &found);
    buf_finish(&details.conversation);
    if (rc == 0 && details.is_active && strcmp(found.id, stored_id) == 0) {
        out->infos[out->count++] = found;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int compare_candidates(const void *a, const void *b)
{
    return strcmp(channel_plain_id(a), channel_plain_id(b));
}

static int list_defaults(const struct channel_filter *filter, const struct channel_lister *lister,
                         struct bytes after, struct channel_candidates *out)
{
    const struct bytes prefix = bytes_of_text(filter->request->prefix);
    SCOPED(buf) list = {};
    int rc = chat_read_record(filter->chat, RECORD_KEY(default_channels_record), &list);
    struct bytes ids = buf_bytes(&list);
    for (struct bytes id;
         rc == 0 && out->count < CHANNEL_CANDIDATES_MAX && account_list_next(&ids, &id);) {
        if (bytes_compare(id, after) > 0 && bytes_has_prefix(id, prefix)) {
            rc = add_candidate(filter->chat, lister, id.data, out);
        }
    }
    qsort(out->infos, out->count, sizeof(out->infos[0]), compare_candidates);
    return rc;
}

static int list_by(const struct channel_filter *filter, const struct channel_lister *lister,
                   struct bytes after, struct channel_candidates *out)
{
    struct channel_lister narrow = *lister;
    narrow.skips_public = !filter->has_public;
    narrow.sees_own &= filter->has_private || filter->has_direct;
    int rc =
        channel_lister_list(filter->chat, &narrow, after, bytes_of_text(filter->request->prefix),
                            CANDIDATES_AT_ONCE, out->infos, &out->count, &out->has_more);
    if (rc == 0 && out->count > 0) {
        snprintf(out->last_id, sizeof(out->last_id), "%s",
                 channel_plain_id(&out->infos[out->count - 1]));
    }
    return rc;
}

static int list_of_member(const struct channel_filter *filter, const struct channel_lister *lister,
                          struct bytes after, struct channel_candidates *out)
{
    struct channel_lister of_member = {
        .sees_own = lister->sees_own, .joined_reader = &filter->member, .lists_candidates = true};
    memcpy(of_member.reader, filter->member_key, sizeof(of_member.reader));
    int rc = list_by(filter, &of_member, after, out);
    const size_t id_count = out->count;
    out->count = 0;
    for (size_t i = 0; rc == 0 && i < id_count; i++) {
        rc = add_candidate(filter->chat, lister, out->infos[i].id, out);
    }
    return rc;
}

struct indexed_source {
    const struct channel_filter *filter;
    const uint8_t *caller;
};

/* As chat_list_private(). The caller's own channels with end users come from their memberships. */
static int list_indexed(void *context, struct bytes after, struct bytes prefix, size_t limit,
                        struct buf *out)
{
    const struct indexed_source *source = context;
    const struct channel_filter *filter = source->filter;
    if (filter->has_direct) {
        return private_index_list(filter->private_index, PRIVATE_DIRECT, after, prefix, limit, out);
    }
    SCOPED(buf) own = {};
    const enum private_list list =
        filter->skips_end_users ? PRIVATE_NOT_DIRECT_WITHOUT_END_USERS : PRIVATE_NOT_DIRECT;
    int rc = private_index_list(filter->private_index, list, after, prefix, limit, out);
    if (rc == 0 && filter->skips_end_users) {
        rc = chat_list_private(filter->chat, source->caller, after, prefix, limit, &own);
    }
    struct bytes rest = buf_bytes(&own);
    for (struct bytes id; rc == 0 && account_list_next(&rest, &id);) {
        private_ids_insert(out, id);
    }
    if (out->size > limit * (PRIVATE_ID_BYTES + 1)) {
        buf_cut(out, limit * (PRIVATE_ID_BYTES + 1));
    }
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

/* For a filter that wants either private or direct channels. */
static int list_one_kind(const struct channel_filter *filter, const struct channel_lister *lister,
                         struct bytes after, struct channel_candidates *out)
{
    struct channel_lister indexed = *lister;
    indexed.list_private = list_indexed;
    indexed.list_context = &(struct indexed_source){filter, lister->reader};
    int rc = private_index_update(filter->private_index, filter->chat, filter->needed_index);
    return rc == 0 ? list_by(filter, &indexed, after, out) : rc;
}

int channel_filter_list(const struct channel_filter *filter, const struct channel_lister *lister,
                        struct bytes after, struct channel_candidates *out)
{
    out->count = 0;
    out->has_more = false;
    if (filter->request->default_only) {
        return list_defaults(filter, lister, after, out);
    }
    if (filter->member.id.size > 0) {
        return list_of_member(filter, lister, after, out);
    }
    const bool lists_all = lister->sees_all && lister->joined_reader == NULL;
    return lists_all && filter->has_private != filter->has_direct
               ? list_one_kind(filter, lister, after, out)
               : list_by(filter, lister, after, out);
}

/* ---- matches ---- */

static int match_flags(const struct channel_filter *filter, const struct channel_info *channel,
                       bool *is_match)
{
    const bool is_private = channel_is_private(channel);
    const bool is_foreign = is_private && !channel->is_member;
    const bool needs_flags =
        is_foreign && (filter->has_private != filter->has_direct || filter->skips_end_users);
    struct conversation conversation = {.flags = channel->is_direct ? CONVERSATION_IS_DIRECT : 0};
    int rc = needs_flags || filter->request->default_only
                 ? CHAT_READ(filter->chat, NULL, &conversation, conversation_record,
                             channel_info_life(channel))
                 : 0;
    const bool is_direct = (conversation.flags & CONVERSATION_IS_DIRECT) != 0;
    const bool is_default = (conversation.flags & CONVERSATION_IS_DEFAULT) != 0;
    const bool has_kind =
        is_direct ? filter->has_direct : (is_private ? filter->has_private : filter->has_public);
    const bool is_skipped = is_foreign && filter->skips_end_users &&
                            (conversation.flags & CONVERSATION_HAS_END_USERS) != 0;
    *is_match =
        rc == 0 && has_kind && !is_skipped && (is_default || !filter->request->default_only);
    return rc;
}

int channel_filter_match(const struct channel_filter *filter, const struct channel_info *channel,
                         bool *is_match)
{
    int rc = match_flags(filter, channel, is_match);
    /* A private candidate comes from the member's own memberships. */
    if (!*is_match || filter->member.id.size == 0 || channel_is_private(channel)) {
        return rc;
    }
    struct reader_state state;
    rc = chat_find_reader_state(filter->chat, channel, &filter->member, &state);
    *is_match = rc == 0 && state.is_joined;
    return rc;
}
