/* Matches the new messages of the channels that watchers have joined, once for all of them. It is a
 * job of the watchers' reader, so that a flood of messages delays no other change. */
#include "chat/messages/records.h"
#include "dispatch/subscriptions/watch.h"

#include <sys/param.h>

#define BACKLOG_MAX 10000 /* entries of one channel; older ones are passed over */

struct hit_context {
    const struct watch_keywords *keywords;
    struct bytes stored_id;
};

/* Keywords are private, so whoever watches for somebody else learns nothing of them. */
static int take_hit(void *context, const struct reader_key *reader, const struct message *entry)
{
    const struct hit_context *hit = context;
    const struct bytes key = {reader->bytes, ACCOUNT_KEY_BYTES};
    for (struct ordered_node *node = ordered_seek(hit->keywords->by_reader, key, false);
         node != NULL && bytes_has_prefix(node->key, key); node = ordered_next(node)) {
        struct watch *watch = CONTAINER_OF(node, struct watch_name, by_reader)->watch;
        struct watch_interest *interest = watch_find_interest(watch, hit->stored_id);
        if (interest != NULL && interest->is_shown && !watch->lister.is_for_other &&
            entry->sequence > interest->keyword_entry) {
            interest->keyword_entry = entry->sequence;
            interest->keyword_sequence = keyword_message_of(entry);
            hit->keywords->repeat(watch, hit->stored_id);
        }
    }
    return 0;
}

/* Returns true if the channel has more. After an error, the step's messages notify nobody. */
static bool take_step(struct watch_keywords *keywords, struct chat *chat, struct watch_scan *scan)
{
    struct channel_info channel;
    if (chat_find_channel(chat, scan->stored_id, &channel) != 0 ||
        channel_info_life(&channel) != scan->life || scan->after >= channel.last_sequence ||
        keyword_table_refresh(&keywords->table, chat) != 0) {
        return false;
    }
    const uint64_t end = channel.last_sequence;
    scan->after = MAX(scan->after, end - MIN(end, BACKLOG_MAX));
    struct hit_context hit = {keywords, scan->stored_id};
    (void)keyword_table_scan(&keywords->table, chat, &channel, &scan->after, end, take_hit, &hit);
    return scan->after < end;
}

static void run(struct reader_job *job, struct reader *reader)
{
    struct watch_keywords *keywords = CONTAINER_OF(job, struct watch_keywords, job);
    struct list *link = list_pop_front(&keywords->pending);
    if (link != NULL &&
        take_step(keywords, reader->dispatch->chat, LIST_ENTRY(link, struct watch_scan, link))) {
        list_push_back(&keywords->pending, link);
    }
    keywords->is_posted = !list_is_empty(&keywords->pending);
    if (keywords->is_posted) {
        reader_post(reader, job);
    }
}

void watch_keywords_init(struct watch_keywords *keywords, const struct ordered *by_reader,
                         void (*repeat)(struct watch *watch, struct bytes stored_id))
{
    *keywords = (struct watch_keywords){.by_reader = by_reader, .repeat = repeat, .job.run = run};
    list_init(&keywords->pending);
}

void watch_keywords_note(struct watch_keywords *keywords, struct dispatch *dispatch,
                         struct watch_scan *scan)
{
    if (scan->life == 0 || !list_is_empty(&scan->link)) {
        return;
    }
    list_push_back(&keywords->pending, &scan->link);
    if (!keywords->is_posted) {
        keywords->is_posted = true;
        reader_post(reader_of_watchers(dispatch), &keywords->job);
    }
}

void watch_keywords_adopt(struct watch_interest *interest, struct chat *chat)
{
    struct watch_scan *scan = watch_scan_of(interest);
    struct channel_info channel;
    if (scan->life == 0 && chat_find_channel(chat, scan->stored_id, &channel) == 0) {
        scan->life = channel_info_life(&channel);
        scan->after = channel.last_sequence;
    }
    interest->keyword_life = scan->life;
}

void watch_keywords_follow(struct watch_interest *interest, const struct channel_info *channel,
                           const struct reader_state *state)
{
    struct watch_scan *scan = watch_scan_of(interest);
    if (scan->life != channel_info_life(channel)) {
        scan->life = channel_info_life(channel);
        scan->after = channel->last_sequence;
    }
    const bool is_void = interest->keyword_life != scan->life || state->notify == ATTENTION_NONE ||
                         interest->keyword_sequence < channel->first_sequence ||
                         interest->keyword_entry <= state->floor;
    interest->keyword_life = scan->life;
    if (is_void) {
        interest->keyword_entry = interest->keyword_sequence = 0;
    }
}
