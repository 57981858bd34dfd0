/* Who has lately joined or left which channel, for Socket Mode (docs/design/slack-events.md). A
 * public channel has no entries for that, so all channels share one numbered list. It is written
 * only once some bot has connected. */
#ifndef RAFTOGRAM_CHAT_SLACK_MEMBERS_H
#define RAFTOGRAM_CHAT_SLACK_MEMBERS_H

#include "chat/slack/slack.h"

#define SLACK_MEMBERS_FORMAT 12
#define SLACK_MEMBER_CHANGES_MAX 1000000 /* then the oldest goes before its day is over */

struct slack_member_change {
    uint64_t time_ms;
    uint64_t life;
    struct bytes stored_id;
    struct bytes user_id;
    struct bytes inviter_id; /* empty: none */
    uint64_t has_joined;
};
RECORD_TYPE(slack_member_change_record, struct slack_member_change, uint64_t number);

struct slack_change_number {
    uint64_t number;
};
RECORD_TYPE(slack_last_change_record, struct slack_change_number, void);
/* The change by which a bot has joined. Earlier ones of that channel are no events for it. */
RECORD_TYPE(slack_bot_join_record, struct slack_change_number, uint64_t life,
            const struct reader_key *bot);
/* In SLACK_LANE_MEMBERS, whose sequences are the numbers of changes. */
RECORD_TYPE(slack_member_position_record, struct slack_position, const struct reader_key *bot);

struct record_access;

/* For apply: the present command has somebody join or leave a channel that is not direct. */
void slack_note_member(struct record_access *records, uint64_t life, struct bytes stored_id,
                       struct bytes user_id, bool has_joined);

#endif
