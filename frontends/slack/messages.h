/* Slack's JSON of messages. That needs more than their entries: which authors are bots, the times
 * of roots, which channels the texts name, and for the current state edits, reactions and threads.
 * So it is a chain of calls, as in common/lookups.h, which uses the exchange's `owner`. */
#ifndef RAFTOGRAM_SLACK_MESSAGES_H
#define RAFTOGRAM_SLACK_MESSAGES_H

#include "slack/ids.h"
#include "json/json.h"

#define SLACK_MESSAGES_MAX 1000

/* Zeroed at first. It may be used again. */
struct slack_messages {
    /* The owner's. They must stay valid until the chain ends. */
    const char *base_url; /* "http(s)://HOST/" */
    const Raftogram__V1__Channel *channel;
    /* The messages as they were after this sequence: 0 for as they were sent, which needs fewer
     * calls and has no reactions or reply_count, and UINT64_MAX for now. For an edit with the
     * sequence s, `message` is as of s and `previous_message` as of s - 1. */
    uint64_t as_of;

    /* The result, if the exchange's status is DISPATCH_OK: an object for each entry, in their
     * order, without `channel`. A deleted message is a "tombstone". Texts and reactions have a
     * limit for all together, so the list may end early, but never before its first. */
    json_t *list;

    struct slack_drafts *drafts;
};

/* `entries` are at least one, of the kinds MESSAGE, JOINED and LEFT, and are copied. */
void slack_describe_messages(struct exchange *exchange, struct slack_messages *messages,
                             uint32_t ts_offset, Raftogram__V1__StoredMessage *const *entries,
                             size_t count);
/* Not while the chain is running. */
void slack_messages_finish(struct slack_messages *messages);

#endif
