/* Finds the channel and the message that arguments name. Each function starts a chain of calls, as
 * those of common/lookups.h do, and uses the exchange's `owner`. At its end, the exchange's status
 * says whether it has succeeded; its `response` means nothing. Arguments are copied, and may be
 * NULL. */
#ifndef RAFTOGRAM_SLACK_PLACE_H
#define RAFTOGRAM_SLACK_PLACE_H

#include "slack/ids.h"

/* Zeroed at first. */
struct slack_place {
    Raftogram__V1__Channel *channel;       /* after slack_find_channel() */
    uint32_t ts_offset;                    /* the same; for a destination, after a search by ts */
    uint64_t sequence;                     /* after slack_find_message() */
    Raftogram__V1__StoredMessage *message; /* as it was stored; NULL: see slack_find_root() */
    bool is_reserved; /* the name means a channel that is gone or hidden, or several */

    char name[LOOKUP_ID_BYTES_MAX + 1];
    char id[LOOKUP_ID_BYTES_MAX + 1];
    struct slack_moment moment;
    uint64_t first; /* the first sequence of that second, or of a later one */
    bool is_destination;
    bool is_namesake;
    bool lacks_offset;
    bool is_root;
    bool includes_equal;
};

/* By Slack's id, or by our id or a name, with or without "#". The name then stays bound to it.
 * NOT_FOUND, CHANNEL_NOT_FOUND. */
void slack_find_channel(struct exchange *exchange, struct slack_place *place, const char *text);
/* The same, and for a U id or "@id" it opens the direct channel with that user. A channel that the
 * caller cannot see is found too, with only its id: they may still be allowed to send there. */
void slack_find_destination(struct exchange *exchange, struct slack_place *place, const char *text);
/* For a new channel: the one that this name means, or one with this name that the caller has
 * joined. */
void slack_find_namesake(struct exchange *exchange, struct slack_place *place, const char *name);
/* Sets CHANNEL_NOT_FOUND, and says how channels are named. */
void slack_set_no_channel(struct dispatch_status *status);
/* Follows lookup_users(), and starts no chain. Unlike our API, Slack's opens no direct channel with
 * a disabled user. False: the exchange's status says why not. */
[[nodiscard]] bool slack_may_open_direct(struct exchange *exchange);

/* These three follow one of those two. NOT_FOUND, TARGET_NOT_FOUND: also for a malformed ts, a
 * deleted message, and an entry that is no MESSAGE. */
void slack_find_message(struct exchange *exchange, struct slack_place *place, const char *ts);
/* For a thread_ts. `sequence` is the root's, also if `ts` names a reply. `message` is the named
 * one, which may be deleted. If it is trimmed or hidden, it is the thread's first readable reply
 * instead. So `message->sequence` is a target for a further reply. */
void slack_find_root(struct exchange *exchange, struct slack_place *place, const char *ts);
/* For the ends of a range. `sequence` is that of the first entry with a later ts, or with
 * `includes_equal` the same; it is past the channel's end if there is none. */
void slack_find_bound(struct exchange *exchange, struct slack_place *place,
                      struct slack_moment moment, bool includes_equal);

/* Finds the ts of an entry, such as one that was just sent, by one read and without a place. */
void slack_find_ts(struct exchange *exchange, const char *channel_id, uint64_t sequence);
/* It has no time if that has failed, or if the caller cannot read the entry. */
struct slack_ts slack_found_ts(const struct exchange *exchange);

void slack_place_finish(struct slack_place *place);

#endif
