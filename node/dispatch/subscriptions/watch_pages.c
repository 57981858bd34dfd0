/* The responses of WatchChannels. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/messages/records.h"
#include "dispatch/access/joined.h"
#include "dispatch/access/moved.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "dispatch/subscriptions/watch.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

#define CHANGES_MAX 1000
#define CHANGES_BYTES_MAX (160u << 10) /* so that even escaped JSON stays within a page */
#define LISTED_AT_ONCE 64
#define TALLIED_MESSAGES_MIN 1024 /* a shorter count is not worth remembering */

struct change {
    Raftogram__V1__ChannelChange message;
    struct channel_info info;
    struct channel_row row;
    Raftogram__V1__UnreadRow unread;
    char moved_to[PRIVATE_ID_BYTES + 1];
};

/* A response that is being built. */
struct draft {
    struct watch *watch;
    struct dispatch *dispatch;
    struct chat_reader reader;
    struct joined_details joined; /* of the latest channel */
    size_t budget;                /* of unread_count() */
    size_t bytes;
    size_t count;
    Raftogram__V1__ChannelChange *changes[CHANGES_MAX];
};

static bool is_full(const struct draft *draft)
{
    const bool is_small = draft->watch->subscription->reader->wants_small_page;
    return draft->count == CHANGES_MAX ||
           draft->bytes >= (is_small ? SMALL_PAGE_BYTES : CHANGES_BYTES_MAX);
}

static void keep(struct draft *draft, struct change *change)
{
    change->message.channel = &change->row.channel;
    draft->changes[draft->count++] = &change->message;
    draft->bytes += change->row.bytes + strlen(change->info.id);
}

static struct change *create_change(void)
{
    struct change *change = malloc(sizeof(*change));
    if (change != NULL) {
        raftogram__v1__channel_change__init(&change->message);
    }
    return change;
}

/* Uses the change's `info` as scratch memory. */
static int find_move(const struct draft *draft, struct bytes stored_id, struct change *change)
{
    const int rc =
        moved_find_own(draft->dispatch->chat, &draft->watch->lister, stored_id, &change->info);
    if (rc == 0) {
        change->message.move_case = RAFTOGRAM__V1__CHANNEL_CHANGE__MOVE_MOVED_TO;
        change->message.moved_to =
            memcpy(change->moved_to, channel_plain_id(&change->info), sizeof(change->moved_to));
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* With joined_only, the client hears only of what it has. */
static int add_gone(struct draft *draft, struct bytes stored_id, bool is_joined)
{
    struct watch_interest *interest = watch_find_interest(draft->watch, stored_id);
    bool is_shown = interest != NULL && interest->is_shown;
    if (interest != NULL) {
        draft->watch->other_interest_count += interest->is_joined && !is_joined;
        interest->is_joined = interest->is_joined && is_joined;
        interest->is_shown = false;
    }
    if (draft->watch->subscription->is_joined_only && !is_shown) {
        return 0;
    }
    struct change *change = create_change();
    const int rc = change != NULL ? find_move(draft, stored_id, change) : ERR_NOMEM;
    if (rc != 0) {
        free(change);
        return rc;
    }
    memcpy(change->info.id, stored_id.data, stored_id.size);
    change->info.id[stored_id.size] = '\0';
    change->row = (struct channel_row){.channel = RAFTOGRAM__V1__CHANNEL__INIT};
    change->row.channel.channel_id = unconst(channel_plain_id(&change->info));
    change->message.is_gone = true;
    keep(draft, change);
    return 0;
}

/* Leaves `unread` out once the channel has used up its time. Errors: as unread_row_load(). */
static int count_unread(struct draft *draft, const struct reader_state *state,
                        struct change *change)
{
    struct watch *watch = draft->watch;
    uint64_t life = channel_info_life(&change->info);
    bool has_whole_turn = draft->budget == UNREAD_SLICE_COST;
    uint64_t begin_ns = clock_monotonic_ns(clock_system());
    const struct bytes id = bytes_of_text(change->info.id);
    struct watch_interest *interest = watch_find_interest(watch, id);
    struct unread_tally tally = {0};
    int rc = unread_row_load(draft->dispatch, &change->info, &draft->reader, state,
                             interest != NULL ? &interest->tally : &tally, &watch->progress,
                             watch->lister.is_personal ? NULL : &draft->budget, &change->unread);
    bool is_long = tally.counts.last_sequence >= tally.first_sequence + TALLIED_MESSAGES_MIN;
    interest = rc == 0 && is_long ? watch_add_interest(watch, id, false) : NULL;
    if (interest != NULL) {
        interest->tally = tally;
    }
    if (rc == 0) {
        change->message.unread = &change->unread;
        watch->counting_ns = life == watch->counted_life ? 0 : watch->counting_ns;
    }
    if (rc != ERR_BUSY || !has_whole_turn) {
        return rc;
    }
    if (life != watch->counted_life) {
        watch->counted_life = life;
        watch->counting_ns = 0;
    }
    watch->counting_ns += clock_monotonic_ns(clock_system()) - begin_ns;
    return watch->counting_ns < WATCH_COUNTING_NS_MAX ? ERR_BUSY : 0;
}

/* `joined` may be NULL.
 * Errors: ERR_NOT_FOUND (it was deleted meanwhile, which the news will say), ERR_BUSY. */
static int add_channel(struct draft *draft, const struct channel_info *info,
                       const struct joined_details *joined)
{
    struct change *change = create_change();
    if (change == NULL) {
        return ERR_NOMEM;
    }
    change->info = *info;
    struct chat *chat = draft->dispatch->chat;
    const struct reader_state *state = joined != NULL ? &joined->state : NULL;
    int rc = watch_reader_id(draft->watch)[0] != '\0' ? count_unread(draft, state, change) : 0;
    if (rc == 0) {
        const struct channel_viewer viewer = {&draft->watch->lister.view,
                                              draft->watch->subscription->wants_permissions};
        rc = joined != NULL
                 ? channel_row_load_from(chat, &change->info, buf_bytes(&joined->conversation),
                                         &viewer, &change->row)
                 : channel_row_load(chat, &change->info, &viewer, &change->row);
    }
    if (rc == 0) {
        keep(draft, change);
    } else {
        free(change);
    }
    return rc;
}

/* Returns true if a listing leaves the channel out until it changes. `record` is its conversation.
 * Only a watcher of joined channels knows which have changed, so others defer in their first
 * listing. */
static bool defer(struct watch *watch, const struct watch_interest *interest, struct bytes record)
{
    const bool may_have_changed = interest != NULL ? interest->has_changed : watch->is_complete;
    struct conversation conversation;
    const bool is_deferred = watch->subscription->defers_end_users &&
                             watch->phase == WATCH_LISTING && !may_have_changed &&
                             RECORD_DECODE(conversation_record, record, &conversation) == 0 &&
                             (conversation.flags & CONVERSATION_HAS_END_USERS) != 0;
    watch->has_deferred |= is_deferred;
    return is_deferred;
}

/* Errors: as add_channel(). */
static int add_joined(struct draft *draft, struct bytes stored_id)
{
    struct channel_info info;
    int rc = joined_find(draft->dispatch->chat, &draft->watch->lister, &draft->reader, stored_id,
                         &info, &draft->joined);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? add_gone(draft, stored_id, false) : rc;
    }
    struct watch_interest *interest = watch_add_interest(draft->watch, stored_id, true);
    if (interest == NULL) {
        return ERR_NOMEM;
    }
    watch_keywords_follow(interest, &info, &draft->joined.state);
    const bool is_active = draft->joined.is_active;
    if (defer(draft->watch, interest, buf_bytes(&draft->joined.conversation))) {
        interest->is_shown = is_active; /* the client may have it from ListConversations */
        return 0;
    }
    /* A direct channel is never archived or in the trash. */
    const bool is_sent = is_active || (info.is_direct && draft->watch->subscription->wants_hidden);
    rc = is_sent ? add_channel(draft, &info, &draft->joined) : add_gone(draft, stored_id, true);
    if (rc != 0 || !is_sent) {
        return rc;
    }
    interest->is_shown = true;
    Raftogram__V1__ChannelChange *change = draft->changes[draft->count - 1];
    if (interest->keyword_sequence != 0) {
        change->keyword_case = RAFTOGRAM__V1__CHANNEL_CHANGE__KEYWORD_KEYWORD_SEQUENCE;
        change->keyword_sequence = interest->keyword_sequence;
    }
    if (!is_active) {
        change->visibility_case = RAFTOGRAM__V1__CHANNEL_CHANGE__VISIBILITY_IS_HIDDEN;
        change->is_hidden = true;
    }
    return 0;
}

/* ---- listings ---- */

/* Errors: as add_channel(). */
static int add_unless_deferred(struct draft *draft, const struct channel_info *info)
{
    struct buf *record = &draft->joined.conversation;
    if (draft->watch->subscription->defers_end_users && channel_is_private(info)) {
        const int rc = chat_find_conversation(draft->dispatch->chat, info, record);
        if (rc != 0 || defer(draft->watch, NULL, buf_bytes(record))) {
            return rc;
        }
    }
    return add_channel(draft, info, NULL);
}

static int add_listed(struct draft *draft, const struct channel_info *info)
{
    struct watch *watch = draft->watch;
    struct channel_info now;
    if (watch->phase == WATCH_LISTING) {
        int rc = watch->subscription->is_joined_only ? add_joined(draft, bytes_of_text(info->id))
                                                     : add_unless_deferred(draft, info);
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (channel_info_life(info) > watch->former_index) {
        return 0; /* the reader never had the right to know of it */
    }
    const struct bytes id = bytes_of_text(info->id);
    int rc = channel_lister_find(draft->dispatch->chat, &watch->lister, id, &now);
    return rc == ERR_NOT_FOUND ? add_gone(draft, id, false) : rc;
}

static void end_listing(struct watch *watch)
{
    channel_lister_close(&watch->former);
    buf_finish(&watch->cursor);
    watch->phase++;
}

/* Takes one step of a listing. */
static int list_some(struct draft *draft, struct channel_info *found)
{
    struct watch *watch = draft->watch;
    size_t count = 0;
    size_t done = 0;
    bool has_more = false;
    struct channel_lister lister = watch->phase == WATCH_FORMER ? watch->former : watch->lister;
    lister.joined_reader = watch->subscription->is_joined_only ? &draft->reader : NULL;
    lister.lists_inactive = true;
    lister.lists_candidates = watch->phase == WATCH_LISTING;
    int rc = channel_lister_list(draft->dispatch->chat, &lister, buf_bytes(&watch->cursor),
                                 bytes_of_text(watch_prefix(watch)), LISTED_AT_ONCE, found, &count,
                                 &has_more);
    while (rc == 0 && done < count && !is_full(draft)) {
        rc = add_listed(draft, &found[done]);
        done += rc == 0;
    }
    if (done > 0) {
        buf_reset(&watch->cursor);
        buf_append_text(&watch->cursor, channel_plain_id(&found[done - 1]));
    }
    if (rc == 0 && done == count && !has_more) {
        end_listing(watch);
    }
    return rc == 0 && buf_failed(&watch->cursor) ? ERR_NOMEM : rc;
}

static int add_listing(struct draft *draft)
{
    struct watch *watch = draft->watch;
    enum watch_phase phase = watch->phase;
    struct channel_info *found = malloc(LISTED_AT_ONCE * sizeof(*found));
    int rc = found == NULL ? ERR_NOMEM : 0;
    for (size_t looked = 0;
         rc == 0 && watch->phase == phase && !is_full(draft) && looked < CHANGES_MAX;
         looked += LISTED_AT_ONCE) {
        rc = list_some(draft, found);
    }
    free(found);
    return rc;
}

/* ---- changes ---- */

static int add_changed(struct draft *draft, struct bytes entry)
{
    const struct bytes id = {entry.data, entry.size - 1};
    if (draft->watch->subscription->is_joined_only) {
        int rc = add_joined(draft, id);
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    struct channel_info info;
    int rc = channel_lister_find(draft->dispatch->chat, &draft->watch->lister, id, &info);
    if (rc == 0) {
        rc = add_channel(draft, &info, NULL);
    }
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    return ((const char *)entry.data)[id.size] == WATCH_MAY_BE_GONE ? add_gone(draft, id, false)
                                                                    : 0;
}

/* Nothing gets ahead of a channel that is being counted, or its time could start anew for ever. */
static int add_changes(struct draft *draft)
{
    struct watch *watch = draft->watch;
    struct buf *changed = &watch->changed;
    if (!watch->is_counting) {
        watch_merge(watch);
    }
    struct bytes rest = {changed->data, watch->merged_bytes};
    struct bytes entry;
    int rc = 0;
    for (struct bytes next = rest;
         rc == 0 && !is_full(draft) && account_list_next(&next, &entry);) {
        rc = add_changed(draft, entry);
        rest = rc == 0 ? next : rest;
    }
    size_t left = rest.size + changed->size - watch->merged_bytes;
    if (left == 0) {
        buf_finish(changed);
    } else {
        memmove(changed->data, rest.data, left);
        buf_cut(changed, left);
    }
    watch->merged_bytes = rest.size;
    watch->is_counting = rc == ERR_BUSY;
    if (watch->must_list && rest.size == 0) {
        watch->must_list = false;
        watch->phase = WATCH_LISTING;
    }
    return rc;
}

/* ---- pages ---- */

static struct message_page *encode(const Raftogram__V1__WatchChannelsResponse *response,
                                   enum dispatch_page_format format)
{
    struct buf text = {0};
    if (format == DISPATCH_PAGE_PROTOBUF) {
        json_pack_protobuf(&response->base, &text);
    } else {
        json_encode(&response->base, JSON_NAMES_CAMEL, &text);
    }
    return dispatch_page_of_text(&text, format);
}

/* Errors: ERR_BUSY (a resumed watcher waits for the journal), those of the store. */
static int fill_draft(struct draft *draft, bool *has_inbox_changed)
{
    struct watch *watch = draft->watch;
    int rc = chat_find_reader(draft->dispatch->chat, bytes_of_text(watch_reader_id(watch)),
                              watch->lister.is_limited, &draft->reader);
    rc = rc == 0 ? watch_resume_step(watch, &draft->reader) : rc;
    rc = rc == 0 ? watch_count_inbox(watch, &draft->reader, has_inbox_changed) : rc;
    if (rc != 0) {
        return rc;
    }
    rc = watch->phase != WATCH_CHANGES ? add_listing(draft) : add_changes(draft);
    buf_finish(&draft->joined.conversation);
    return watch->has_failed ? ERR_FULL : rc == ERR_BUSY ? 0 : rc;
}

/* Messages that came during a channel's count may have lost their note as a duplicate. */
static void repeat_overtaken(const struct draft *draft)
{
    for (size_t i = 0; i < draft->count; i++) {
        const struct change *change = CONTAINER_OF(draft->changes[i], struct change, message);
        if (change->message.unread != NULL &&
            change->unread.last_sequence != change->info.last_sequence) {
            watch_repeat(draft->watch, bytes_of_text(change->info.id));
        }
    }
}

static int make_page(struct draft *draft, bool is_completing, enum dispatch_page_format format,
                     struct message_page **out)
{
    struct watch *watch = draft->watch;
    const struct watch_resume *resume = &watch->resume;
    Raftogram__V1__WatchChannelsResponse response = RAFTOGRAM__V1__WATCH_CHANNELS_RESPONSE__INIT;
    Raftogram__V1__Resumption resumed = RAFTOGRAM__V1__RESUMPTION__INIT;
    SCOPED(buf) cursor = {};
    response.n_changes = draft->count;
    response.changes = draft->changes;
    response.inbox_unread = watch->inbox.unread;
    response.is_complete = is_completing;
    watch->is_complete |= is_completing;
    if (is_completing && watch->has_deferred) {
        response.deferral_case = RAFTOGRAM__V1__WATCH_CHANNELS_RESPONSE__DEFERRAL_HAS_DEFERRED;
        response.has_deferred = true;
    }
    if (is_completing && resume->state == RESUME_DONE) {
        resumed.has_inbox_changed =
            resume->has_inbox_changed || watch->inbox.unread != resume->from.inbox_unread;
        resumed.has_rest_changed = resume->has_rest_changed;
        response.resumption_case = RAFTOGRAM__V1__WATCH_CHANNELS_RESPONSE__RESUMPTION_RESUMED;
        response.resumed = &resumed;
    }
    if (watch->has_retention_changed) {
        response.policy_case = RAFTOGRAM__V1__WATCH_CHANNELS_RESPONSE__POLICY_HAS_RETENTION_CHANGED;
        response.has_retention_changed = true;
        watch->has_retention_changed = false;
    }
    if (watch_resume_advance(watch) && watch_cursor_write(watch, &cursor) == 0) {
        response.position_case = RAFTOGRAM__V1__WATCH_CHANNELS_RESPONSE__POSITION_CURSOR;
        response.cursor = (char *)cursor.data;
    }
    watch->sent_ns = clock_monotonic_ns(clock_system());
    *out = encode(&response, format);
    return *out == NULL ? ERR_NOMEM : 0;
}

int watch_read(struct watch *watch, enum dispatch_page_format format, struct message_page **out,
               bool *has_more)
{
    struct draft draft;
    draft.watch = watch;
    draft.dispatch = watch->subscription->reader->dispatch;
    draft.budget = UNREAD_SLICE_COST;
    draft.bytes = draft.count = 0;
    draft.joined = (struct joined_details){0};
    bool has_inbox_changed = false;
    int rc = fill_draft(&draft, &has_inbox_changed);
    *out = NULL;
    if (rc == ERR_BUSY) {
        watch_make_due(watch);
        *has_more = false;
        return 0;
    }
    *has_more = watch->phase != WATCH_CHANGES || watch->changed.size > 0 || watch->must_list;
    const bool is_completing = !watch->is_complete && watch->phase == WATCH_CHANGES &&
                               (watch->resume.state != RESUME_DONE || !*has_more);
    repeat_overtaken(&draft);
    const bool has_news = draft.count > 0 || has_inbox_changed || watch->has_retention_changed;
    if (rc == 0 && (has_news || is_completing)) {
        rc = make_page(&draft, is_completing, format, out);
    }
    for (size_t i = 0; i < draft.count; i++) {
        struct change *change = CONTAINER_OF(draft.changes[i], struct change, message);
        channel_row_finish(&change->row);
        free(change);
    }
    return rc;
}
