/* Reads the person's inbox, and then the channels of which they want every message. */
#include "services/notifications/missed_digest.h"

#include "base/errors.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "chat/streams/stream_queries.h"
#include "dispatch/access/joined.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define LISTED_AT_ONCE 32
#define ITEMS_MAX 1000      /* that one walk of the inbox looks at */
#define ANSWERS_MAX 50      /* the newest replies of a thread, in which the person's is sought */
#define OLDER_ITEMS_MAX 100 /* before the period, among which a streamed answer may end in it */
#define SLICES_MAX 8        /* of such a walk, over messages that the person cannot see */

struct gathering {
    struct missed_digest *digest;
    struct notice_reader person;
    uint64_t only_life; /* of the current walk; 0: all channels */
    size_t item_count;
    size_t older_count;
    size_t surplus_count; /* messages that were read only for their authors */
    bool is_complete;     /* the walk has reached `after_ms` */
};

static bool seeks_authors(const struct missed_digest *digest)
{
    return digest->cause != NULL && digest->cause->author_count < MISSED_CAUSE_AUTHORS_MAX;
}

/* With a higher limit, a more important message may still come. */
static bool is_full(const struct missed_digest *digest)
{
    return digest->limit == 1 && digest->count == 1;
}

static enum missed_rank rank_of(const struct channel_info *channel, enum inbox_reason reason)
{
    static const enum missed_rank ranks[] = {[INBOX_NO_ITEM] = MISSED_OTHER,
                                             [INBOX_MENTION] = MISSED_MENTION,
                                             [INBOX_EVERYONE] = MISSED_EVERYONE,
                                             [INBOX_REPLY] = MISSED_REPLY};
    return channel->is_direct ? MISSED_DIRECT : ranks[reason];
}

/* Finds what gives way to a message of a channel that has `count`: the least important, and of
 * those the last found in the fullest channel. Returns NULL if nothing does. */
static struct missed_message *find_victim(struct missed_digest *digest, size_t channel,
                                          size_t count, enum missed_rank rank)
{
    struct missed_message *victim = NULL;
    size_t fullest = count + 2;
    for (size_t i = 0; i < digest->count; i++) {
        struct missed_message *message = &digest->messages[i];
        const size_t its_count = digest->channels[message->channel].count;
        const bool makes_room = count < MISSED_CHANNEL_MESSAGES_MAX || message->channel == channel;
        if (makes_room &&
            (message->rank > rank || (message->rank == rank && its_count >= fullest))) {
            victim = message;
            rank = message->rank;
            fullest = its_count;
        }
    }
    return victim;
}

static void evict(struct missed_digest *digest, struct missed_message *victim)
{
    digest->channels[victim->channel].count--;
    digest->count--;
    content_finish(&victim->content);
    memmove(victim, victim + 1,
            (size_t)(digest->messages + digest->count - victim) * sizeof(*victim));
}

static size_t take_channel_slot(struct missed_digest *digest, const struct channel_info *channel)
{
    size_t at = 0;
    while (at < digest->channel_count && digest->channels[at].count > 0) {
        at++;
    }
    digest->channel_count += at == digest->channel_count;
    digest->channels[at] = (struct missed_channel){*channel, 0};
    return at;
}

static void note_author(const struct gathering *gathering, const struct channel_info *channel,
                        uint64_t sequence)
{
    struct chat *chat = gathering->person.chat;
    const struct channel_key key = channel_key_of(channel);
    struct message *message;
    if (!seeks_authors(gathering->digest) ||
        content_read_original(chat, &key, sequence, &message) != 0) {
        return;
    }
    if (!message_is_imported(message)) {
        missed_cause_add(gathering->digest->cause, chat, channel, message);
    }
    message_unref(message);
}

/* Errors: ERR_FULL (the mail has no room for it), those of the store. */
static int add_message(struct gathering *gathering, const struct channel_info *channel,
                       uint64_t sequence, enum inbox_reason reason)
{
    struct missed_digest *digest = gathering->digest;
    size_t at = 0;
    while (at < digest->channel_count &&
           channel_info_life(&digest->channels[at].info) != channel_info_life(channel)) {
        at++;
    }
    for (size_t i = 0; i < digest->count; i++) {
        if (digest->messages[i].channel == at &&
            digest->messages[i].content.original->sequence == sequence) {
            return 0;
        }
    }
    note_author(gathering, channel, sequence);
    const size_t count = at < digest->channel_count ? digest->channels[at].count : 0;
    const enum missed_rank rank = rank_of(channel, reason);
    struct missed_message *victim = NULL;
    if (digest->count == digest->limit || count == MISSED_CHANNEL_MESSAGES_MAX) {
        digest->has_more = true;
        victim = find_victim(digest, at, count, rank);
        if (victim == NULL) {
            return ERR_FULL;
        }
    }
    const struct channel_key key = channel_key_of(channel);
    struct content content;
    const int rc = content_read(gathering->person.chat, &key, sequence, &content);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND || rc == ERR_TRIMMED ? 0 : rc;
    }
    if (message_is_imported(content.original)) {
        content_finish(&content);
        return 0;
    }
    if (victim != NULL) {
        evict(digest, victim);
    }
    at = at < digest->channel_count ? at : take_channel_slot(digest, channel);
    digest->channels[at].count++;
    const bool is_alone = rank != MISSED_DIRECT && rank != MISSED_OTHER;
    digest->messages[digest->count++] =
        (struct missed_message){.channel = at,
                                .content = content,
                                .rank = rank,
                                .section.sequence = is_alone ? sequence : 0};
    return 0;
}

struct answer_search {
    struct bytes user_id;
    uint64_t after;
    uint64_t found; /* the sequence of the person's newest reply; 0: none */
};

static int seek_answer(void *context, struct bytes key, struct bytes value)
{
    struct answer_search *search = context;
    struct thread_reply reply;
    if (RECORD_DECODE(thread_reply_record, value, &reply) != 0) {
        return ERR_CORRUPT;
    }
    const uint64_t sequence = ~attention_key_number(key, 0);
    if (sequence <= search->after) {
        return ERR_CLOSED;
    }
    search->found = bytes_equal(reply.author_id, search->user_id) ? sequence : 0;
    return search->found != 0 ? ERR_CLOSED : 0;
}

/* In doubt it is false, since a needless mail is better than a lost one. */
static bool proves_reading(struct chat *chat, const struct inbox_item *item, uint64_t sequence)
{
    const struct channel_key key = channel_key_of(item->channel);
    struct message *answer;
    if (content_read_original(chat, &key, sequence, &answer) != 0) {
        return false;
    }
    const bool is_own = !answer->is_from_hook && !message_is_imported(answer) &&
                        message_sender_id(answer).size == 0;
    /* Its time proves nothing: it may have waited in an outbox. */
    const bool may_have_crossed = answer->target_sequence < item->position.sequence;
    message_unref(answer);
    return is_own && !may_have_crossed;
}

/* IRC moves no thread's mark, but whoever has answered a reply has seen the thread up to it.
 * Errors: ERR_NOT_FOUND (the person has), those of the store. */
static int check_unanswered(const struct notice_reader *person, const struct inbox_item *item)
{
    const struct inbox_position *at = &item->position;
    SCOPED(buf) memory = {};
    struct recipients recipients = {0};
    struct answer_search search = {.user_id = person->reader.id, .after = at->sequence};
    int rc =
        CHAT_READ(person->chat, &memory, &recipients, recipients_record, at->life, at->sequence);
    if (rc == 0 && recipients.root != 0) {
        rc = chat_walk_records(person->chat, NULL,
                               RECORD_PREFIX(thread_reply_record, at->life, recipients.root),
                               ANSWERS_MAX, seek_answer, &search);
    }
    if (search.found != 0 && proves_reading(person->chat, item, search.found)) {
        return ERR_NOT_FOUND;
    }
    return rc == ERR_CLOSED ? 0 : rc;
}

/* Errors: ERR_NOT_FOUND (it became an item at another time), those of the store. */
static int check_period(const struct gathering *gathering, const struct inbox_item *item)
{
    const struct missed_digest *digest = gathering->digest;
    uint64_t time_ms = item->position.time_ms;
    uint64_t end;
    const int rc = item->is_streamed ? chat_find_stream_end(gathering->person.chat, item->channel,
                                                            item->position.sequence, &end, &time_ms)
                                     : 0;
    return rc == 0 && (time_ms <= digest->after_ms || time_ms > digest->until_ms) ? ERR_NOT_FOUND
                                                                                  : rc;
}

static int take_item(void *context, const struct inbox_item *item)
{
    struct gathering *gathering = context;
    struct notice_reader *person = &gathering->person;
    gathering->is_complete = item->position.time_ms <= gathering->digest->after_ms;
    if (gathering->is_complete ? gathering->older_count++ == OLDER_ITEMS_MAX
                               : gathering->item_count++ == ITEMS_MAX) {
        return ERR_FULL;
    }
    if (gathering->only_life != 0 && item->position.life != gathering->only_life) {
        return 0;
    }
    struct reader_state state;
    enum inbox_reason reason;
    int rc = check_period(gathering, item);
    rc =
        rc == 0 ? chat_find_reader_state(person->chat, item->channel, &person->reader, &state) : rc;
    rc = rc == 0 ? notice_choose_item(person, &state, item, &reason) : rc;
    rc = rc == 0 ? check_unanswered(person, item) : rc;
    rc = rc == 0 ? add_message(gathering, item->channel, item->position.sequence, reason) : rc;
    if (is_full(gathering->digest)) {
        return ERR_FULL;
    }
    return rc == ERR_NOT_FOUND || (rc == ERR_FULL && gathering->only_life == 0) ? 0 : rc;
}

static int walk_inbox(struct gathering *gathering, uint64_t only_life, uint64_t only_after)
{
    struct notice_reader *person = &gathering->person;
    struct inbox_walk walk = {.scope = INBOX_UNREAD,
                              .only_life = only_life,
                              .only_after = only_after,
                              .take = take_item,
                              .context = gathering,
                              .position = {gathering->digest->until_ms, UINT64_MAX, UINT64_MAX}};
    gathering->only_life = only_life;
    gathering->item_count = gathering->older_count = 0;
    gathering->is_complete = false;
    person->here_count = 0;
    int rc = 0;
    for (size_t i = 0; rc == 0 && (i == 0 || walk.is_paused) && i < SLICES_MAX; i++) {
        rc = joined_walk_inbox(person->chat, &person->lister, &person->reader, &walk);
    }
    gathering->is_complete |= !walk.is_paused && !walk.has_more;
    return rc;
}

static int add_all(struct gathering *gathering, const struct channel_info *channel,
                   const struct reader_state *state, uint64_t after)
{
    struct chat *chat = gathering->person.chat;
    uint64_t end = 0;
    int rc = history_find_time(chat, channel, (int64_t)gathering->digest->until_ms + 1, &end);
    while (rc == 0 && end > after) {
        uint64_t found = 0;
        rc = notice_find_message(&gathering->person, channel, state, after, &end, &found);
        rc = rc == 0 && found != 0 ? add_message(gathering, channel, found, INBOX_NO_ITEM) : rc;
        if (rc == ERR_FULL && seeks_authors(gathering->digest) &&
            gathering->surplus_count++ < ITEMS_MAX) {
            rc = 0;
        }
    }
    return rc == ERR_FULL ? 0 : rc;
}

/* `needs_items`: a flood has cut the walk of the whole inbox short. */
static int add_channel(struct gathering *gathering, const struct channel_info *channel,
                       bool needs_items)
{
    struct notice_reader *person = &gathering->person;
    const int64_t after_ms = (int64_t)gathering->digest->after_ms;
    struct reader_state state;
    int64_t last_ms;
    uint64_t after = 0;
    int rc = chat_find_channel_time(person->chat, bytes_of_text(channel->id), &last_ms);
    if (rc != 0 || last_ms <= after_ms || channel->is_trashed) {
        return rc;
    }
    rc = chat_find_reader_state(person->chat, channel, &person->reader, &state);
    const bool wants_all = rc == 0 && notice_wants_all(channel, &state);
    if (rc != 0 || (!wants_all && !needs_items)) {
        return rc;
    }
    rc = history_find_time(person->chat, channel, after_ms + 1, &after);
    rc = rc == 0 && needs_items ? walk_inbox(gathering, channel_info_life(channel), after) : rc;
    return rc == 0 && wants_all ? add_all(gathering, channel, &state, MAX(after, state.mark)) : rc;
}

static int add_channels(struct gathering *gathering, bool needs_items)
{
    struct notice_reader *person = &gathering->person;
    struct channel_info channels[LISTED_AT_ONCE];
    char after[COMMAND_ID_BYTES_MAX + 1] = "";
    bool has_more = true;
    int rc = 0;
    person->lister.joined_reader = &person->reader;
    person->lister.lists_inactive = true;
    while (rc == 0 && has_more && !is_full(gathering->digest)) {
        size_t count = 0;
        rc = joined_list(person->chat, &person->lister, bytes_of_text(after), (struct bytes){0},
                         LISTED_AT_ONCE, channels, &count, &has_more);
        for (size_t i = 0; rc == 0 && i < count; i++) {
            const char *id = channel_plain_id(&channels[i]);
            memcpy(after, id, strlen(id) + 1);
            rc = add_channel(gathering, &channels[i], needs_items);
            rc = rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    return rc;
}

bool missed_digest_is_same_section(const struct missed_message *a, const struct missed_message *b)
{
    return a->channel == b->channel && a->section.sequence == b->section.sequence;
}

/* A root that is unread itself joins its replies. */
static void join_threads(struct missed_digest *digest)
{
    for (size_t i = 0; i < digest->count; i++) {
        const uint64_t root = digest->messages[i].content.original->thread_sequence;
        for (size_t j = 0; root != 0 && j < digest->count; j++) {
            struct missed_message *other = &digest->messages[j];
            if (j == i || (other->channel == digest->messages[i].channel &&
                           other->content.original->sequence == root)) {
                other->section = (struct missed_section){.sequence = root, .is_thread = true};
            }
        }
    }
}

static void rank_sections(struct missed_digest *digest)
{
    for (size_t i = 0; i < digest->count; i++) {
        struct missed_section *section = &digest->messages[i].section;
        section->rank = MISSED_OTHER;
        section->first_ms = INT64_MAX;
        for (size_t j = 0; j < digest->count; j++) {
            const struct missed_message *other = &digest->messages[j];
            if (missed_digest_is_same_section(&digest->messages[i], other)) {
                section->rank = MIN(section->rank, other->rank);
                section->first_ms = MIN(section->first_ms, other->content.original->timestamp_ms);
            }
        }
    }
}

static int compare_messages(const void *a, const void *b)
{
    const struct missed_message *first = a;
    const struct missed_message *second = b;
    if (first->section.rank != second->section.rank) {
        return first->section.rank < second->section.rank ? -1 : 1;
    }
    if (first->section.first_ms != second->section.first_ms) {
        return first->section.first_ms < second->section.first_ms ? -1 : 1;
    }
    if (first->section.sequence != second->section.sequence) {
        return first->section.sequence < second->section.sequence ? -1 : 1;
    }
    if (first->channel != second->channel) {
        return first->channel < second->channel ? -1 : 1;
    }
    return first->content.original->sequence < second->content.original->sequence ? -1 : 1;
}

int missed_digest_gather(struct missed_digest *digest, struct dispatch *dispatch,
                         const char *user_id)
{
    struct gathering gathering = {.digest = digest};
    int rc = notice_reader_open(dispatch, user_id, &gathering.person);
    if (rc != 0) {
        return rc;
    }
    rc = walk_inbox(&gathering, 0, 0);
    rc = rc == 0 ? add_channels(&gathering, !gathering.is_complete) : rc;
    notice_reader_close(&gathering.person);
    join_threads(digest);
    rank_sections(digest);
    qsort(digest->messages, digest->count, sizeof(*digest->messages), compare_messages);
    return rc == 0 && digest->count == 0 ? ERR_NOT_FOUND : rc;
}

uint64_t missed_digest_oldest_ms(const struct missed_digest *digest)
{
    uint64_t oldest_ms = digest->has_more ? digest->after_ms : digest->until_ms;
    for (size_t i = 0; i < digest->count; i++) {
        oldest_ms = MIN(oldest_ms, (uint64_t)digest->messages[i].content.original->timestamp_ms);
    }
    return oldest_ms;
}

void missed_digest_clear(struct missed_digest *digest)
{
    for (size_t i = 0; i < digest->count; i++) {
        content_finish(&digest->messages[i].content);
    }
    digest->count = 0;
    digest->channel_count = 0;
    digest->has_more = false;
}
