/* Finds the newest message of a wish that notifies the person (services/notices/). */
#include "services/push/push_choice.h"

#include "base/errors.h"
#include "base/table_hash.h"
#include "base/thread.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation.h"
#include "chat/end_users/end_user.h"
#include "chat/messages/records.h"
#include "chat/scheduled/failures.h"
#include "chat/scheduled/reminder.h"
#include "chat/streams/stream_queries.h"
#include "dispatch/access/joined.h"
#include "dispatch/access/moved.h"
#include "dispatch/handler.h"
#include "dispatch/keywords/keyword_table.h"
#include "dispatch/login/account_status.h"
#include "services/notices/notices.h"

#include <string.h>
#include <sys/param.h>

#define REUSE_FACTOR 100 /* a count is reused for so many times its CPU time */
#define KEYWORD_RECHECKED_MAX 32
#define TEST_AGE_MAX_MS (UINT64_C(5) * 60 * 1000)

struct search {
    struct chat *chat;
    const struct push_wish *wish;
    struct notice_reader person;
    struct reader_state state;
    bool is_off_hours; /* only a reminder notifies, since the person has chosen its time */
    uint64_t sequence; /* of the newest message that deserves a notification; 0: none */
    enum inbox_reason reason;
};

static int consider(struct search *search, const struct inbox_item *item)
{
    const struct push_wish *wish = search->wish;
    uint64_t sequence = item->position.sequence;
    uint64_t end_ms;
    int rc = item->is_streamed
                 ? chat_find_stream_end(search->chat, item->channel, sequence, &sequence, &end_ms)
                 : 0;
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (item->position.life != wish->life || sequence <= wish->range.after ||
        sequence > wish->range.end || sequence <= search->sequence) {
        return 0;
    }
    rc = notice_choose_item(&search->person, &search->state, item, &search->reason);
    search->sequence = rc == 0 ? item->position.sequence : search->sequence;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int seek_item(void *context, const struct inbox_item *item)
{
    struct search *search = context;
    int rc = consider(search, item);
    const bool is_past =
        search->wish->range.look_back == 0 && item->position.time_ms <= search->wish->since_ms;
    const bool is_done = search->sequence != 0 || is_past;
    return rc == 0 && is_done ? ERR_FULL : rc;
}

static int find_item(struct search *search)
{
    const struct push_wish *wish = search->wish;
    struct inbox_walk walk = {.scope = INBOX_UNREAD,
                              .only_life = wish->life,
                              .only_after =
                                  wish->range.after - MIN(wish->range.after, wish->range.look_back),
                              .take = seek_item,
                              .context = search,
                              .position = {wish->until_ms, wish->life, wish->range.end + 1}};
    return joined_walk_inbox(search->chat, &search->person.lister, &search->person.reader, &walk);
}

static int count_item(void *context, const struct inbox_item *item)
{
    return ++*(size_t *)context == ATTENTION_UNREAD_MAX ? ERR_FULL : 0;
}

/* A count reads all of the person's channels, so their notifications share it. It is never older
 * than the delay, and therefore includes the message that they are notified of. */
static int count_unread(struct search *search, struct push_unread_cache *cache, uint64_t delay_ns,
                        size_t *out)
{
    const struct reader_key *reader = &search->person.reader.key;
    struct push_unread *slot =
        &cache->slots[table_hash(reader, sizeof(*reader)) % PUSH_UNREAD_SLOTS];
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns >= slot->expires_ns || memcmp(&slot->reader, reader, sizeof(*reader)) != 0) {
        const uint64_t begin_ns = thread_cpu_ns();
        size_t count = 0;
        struct inbox_walk walk = {
            .scope = INBOX_SOME_UNREAD, .take = count_item, .context = &count};
        int rc =
            joined_walk_inbox(search->chat, &search->person.lister, &search->person.reader, &walk);
        if (rc != 0) {
            return rc;
        }
        const uint64_t reuse_ns = (thread_cpu_ns() - begin_ns) * REUSE_FACTOR;
        *slot = (struct push_unread){*reader, count,
                                     now_ns + (reuse_ns < delay_ns ? reuse_ns : delay_ns)};
    }
    *out = slot->count;
    return 0;
}

/* Errors: ERR_NOT_FOUND (the message does not notify), those of the store. */
static int check_plain(const struct search *search, const struct channel_info *channel,
                       uint64_t sequence)
{
    const struct channel_key key = channel_key_of(channel);
    struct message *message = NULL;
    int rc = content_read_original(search->chat, &key, sequence, &message);
    if (rc != 0) {
        return rc;
    }
    const bool is_wanted =
        notice_wants_all(channel, &search->state) || end_user_is_id(message_author_id(message));
    const bool has_rung = channel->is_direct && push_is_call_message(message);
    message_unref(message);
    return is_wanted && !has_rung ? 0 : ERR_NOT_FOUND;
}

/* Looks for a message that notifies without being in the inbox. */
static int find_plain(struct search *search, const struct channel_info *channel)
{
    const struct reader_state *state = &search->state;
    uint32_t flags;
    int rc = chat_find_push_flags(search->chat, channel, &flags);
    const bool is_for_staff = (flags & CONVERSATION_HAS_END_USERS) != 0 && state->is_joined &&
                              state->notify != ATTENTION_NONE;
    const bool wants_all =
        notice_wants_all(channel, state) && (search->sequence == 0 || channel->is_direct);
    if (rc != 0 || !(is_for_staff || wants_all)) {
        return rc;
    }
    const uint64_t after = MAX(search->sequence, MAX(state->mark, search->wish->range.after));
    uint64_t end = search->wish->range.plain_end;
    for (size_t i = 0; i < PUSH_SCANNED_MAX; i++) {
        uint64_t found = 0;
        rc = notice_find_message(&search->person, channel, state, after, &end, &found);
        if (rc != 0 || found == 0) {
            return rc;
        }
        rc = check_plain(search, channel, found);
        if (rc == 0) {
            search->sequence = found;
            search->reason = INBOX_NO_ITEM;
        }
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
    }
    return 0;
}

struct keyword_search {
    struct search *search;
    const struct channel_info *channel;
};

static int take_keyword(void *context, const struct reader_key *reader, const struct message *entry)
{
    const struct keyword_search *found = context;
    struct search *search = found->search;
    const uint64_t sequence = keyword_message_of(entry);
    struct follower read = {.mark = search->state.mark};
    const int rc = entry->is_thread_only ? chat_find_follower(search->chat, search->wish->life,
                                                              entry->thread_sequence, reader, &read)
                                         : 0;
    if (rc == 0 && sequence > MAX(read.mark, search->sequence) &&
        !notice_is_opened(&search->person, found->channel, sequence)) {
        search->sequence = sequence;
        search->reason = INBOX_NO_ITEM;
    }
    return rc;
}

/* Matches again with the person's own words, since they may have changed, and the message may be
 * deleted. Only then are the entries before it searched too. */
static int find_keyword(struct search *search, const struct channel_info *channel)
{
    const struct reader_key *reader = &search->person.reader.key;
    const uint64_t end = search->wish->keyword_end;
    if (end == 0 || !search->state.is_joined || search->state.notify == ATTENTION_NONE) {
        return 0;
    }
    SCOPED(buf) memory = {};
    struct keywords keywords;
    struct keyword_table table = {0};
    int rc = chat_read_keywords(search->chat, reader, &memory, &keywords);
    if (rc == 0) {
        rc = keyword_table_set(&table, reader, keywords.words);
    }
    const uint64_t oldest = MAX(search->wish->range.after, search->state.floor);
    const uint64_t counts[] = {1, KEYWORD_RECHECKED_MAX};
    for (size_t i = 0; i < 2 && search->sequence == 0; i++) {
        for (uint64_t after = MAX(oldest, end - MIN(end, counts[i])); rc == 0 && after < end;) {
            rc = keyword_table_scan(&table, search->chat, channel, &after, end, take_keyword,
                                    &(struct keyword_search){search, channel});
        }
    }
    keyword_table_finish(&table);
    return rc;
}

/* Finds the channel, and the person's state in it. */
static int find_channel(struct search *search, struct channel_info *channel)
{
    const struct push_wish *wish = search->wish;
    struct channel_lister own = search->person.lister;
    own.sees_all = false; /* membership counts, not the permission `access` */
    int rc = moved_find_listed(search->chat, &own, bytes_of_text(wish->stored_id), channel);
    if (rc != 0) {
        return rc;
    }
    if (channel_info_life(channel) != wish->life || (search->is_off_hours && !channel->is_direct)) {
        return ERR_NOT_FOUND;
    }
    return chat_find_reader_state(search->chat, channel, &search->person.reader, &search->state);
}

static int find_message(const struct push_term *term, struct search *search,
                        struct push_choice *out)
{
    int rc = find_channel(search, &out->channel);
    if (rc != 0) {
        return rc;
    }
    if (search->wish->is_ring) {
        search->sequence = search->wish->range.end;
        return search->state.notify == ATTENTION_NONE
                   ? ERR_NOT_FOUND
                   : push_ring_find(term, &out->channel, search->sequence, search->person.reader.id,
                                    &out->ring);
    }
    rc = find_item(search);
    rc = rc == 0 ? find_plain(search, &out->channel) : rc;
    rc = rc == 0 && search->sequence == 0 ? find_keyword(search, &out->channel) : rc;
    return rc == 0 && search->sequence == 0 ? ERR_NOT_FOUND : rc;
}

/* Errors: ERR_NOT_FOUND (the person is not to be disturbed now), those of the store. */
static int check_time(const struct push_term *term, const struct account *account,
                      bool *is_off_hours)
{
    if (notice_is_quiet(account, term->now_ms)) {
        return ERR_NOT_FOUND;
    }
    const struct reader_key reader = reader_key_of(account->id);
    SCOPED(buf) memory = {};
    struct notification_settings settings;
    int rc =
        CHAT_READ(term->dispatch->chat, &memory, &settings, notification_settings_record, &reader);
    if (rc == 0) {
        *is_off_hours = !notice_is_in_hours(&settings, term->now_ms);
    }
    return rc;
}

/* A subscription belongs to a session, and a restricted one may read nothing. */
static bool is_restricted(struct dispatch *dispatch, const struct account *account)
{
    if (!access_is_on(dispatch)) {
        return false;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    const bool has_need =
        account_status_needs_factor(rules, account) || account_status_needs_sign_on(rules, account);
    auth_release(rules);
    return has_need;
}

/* A salvage may have lost the session without ending the subscription. An end user has none. */
static int check_account(const struct push_term *term, const char *user_id,
                         const struct push_subscription *subscription, bool is_test,
                         bool *is_off_hours)
{
    struct chat *chat = term->dispatch->chat;
    SCOPED(buf) memory = {};
    struct account_token session;
    struct account account;
    int rc = push_is_expired(subscription, term->now_ms) || end_user_is_id(bytes_of_text(user_id))
                 ? 0
                 : chat_find_token(chat, subscription->session.data, &memory, &session);
    rc = rc == 0 ? chat_find_account(chat, bytes_of_text(user_id), &memory, &account) : rc;
    if (rc != 0 || is_restricted(term->dispatch, &account)) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    return is_test ? 0 : check_time(term, &account, is_off_hours);
}

static int read_message(const struct push_term *term, const struct push_subscription *subscription,
                        const struct search *search, struct push_choice *out)
{
    const struct channel_key key = channel_key_of(&out->channel);
    int rc = content_read(term->dispatch->chat, &key, search->sequence, &out->content);
    if (rc != 0) {
        return rc;
    }
    const uint64_t sent_ms = (uint64_t)out->content.original->timestamp_ms;
    struct scheduled_notice failure;
    const bool is_held =
        search->is_off_hours && (!message_is_reminder(out->content.original) ||
                                 scheduled_parse_notice(content_text(&out->content), &failure));
    rc = is_held || sent_ms < subscription->created_ms ? ERR_NOT_FOUND
         : sent_ms + PUSH_AGE_MAX_MS <= term->now_ms   ? ERR_TIMEOUT
                                                       : 0;
    if (rc != 0) {
        content_finish(&out->content);
    }
    return rc;
}

int push_choose(const struct push_term *term, struct push_unread_cache *cache, const char *user_id,
                const struct push_subscription *subscription, const struct push_wish *wish,
                struct push_choice *out)
{
    const bool is_test = wish->life == 0;
    struct search search = {.chat = term->dispatch->chat, .wish = wish};
    *out = (struct push_choice){0};
    if (is_test && wish->since_ms + TEST_AGE_MAX_MS <= term->now_ms) {
        return ERR_TIMEOUT;
    }
    int rc = check_account(term, user_id, subscription, is_test, &search.is_off_hours);
    rc = rc == 0 ? notice_reader_open(term->dispatch, user_id, &search.person) : rc;
    if (rc != 0) {
        return rc;
    }
    rc = is_test ? 0 : find_message(term, &search, out);
    rc = rc == 0 ? count_unread(&search, cache, term->settings.delay_ns, &out->inbox_unread) : rc;
    out->language = languages_choose(term->dispatch, bytes_of_text(user_id));
    out->is_for_guest = principal_is_guest(search.person.principal);
    notice_reader_close(&search.person);
    out->reason = search.reason;
    return rc == 0 && !is_test ? read_message(term, subscription, &search, out) : rc;
}
