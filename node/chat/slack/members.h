/* Who has lately joined or left which channel, for Socket Mode. A public channel has no entries
 * for that, so all channels share one numbered list. It is written only once some bot has
 * connected. It also has changes of channels and of accounts. */
#ifndef RAFTOGRAM_CHAT_SLACK_MEMBERS_H
#define RAFTOGRAM_CHAT_SLACK_MEMBERS_H

#include "chat/slack/slack.h"

#define SLACK_MEMBERS_FORMAT 12
#define SLACK_MEMBER_CHANGES_MAX 1000000 /* then the oldest goes before its day is over */

enum slack_change_kind {
    SLACK_CHANGE_LEFT = 0,
    SLACK_CHANGE_JOINED = 1,
    SLACK_CHANGE_NEW_CHANNEL = 2, /* a public one; the user is its creator */
    SLACK_CHANGE_NEW_PERSON = 3,  /* these two have no channel */
    SLACK_CHANGE_ACCOUNT = 4,
    SLACK_CHANGE_MOVED = 5, /* the user is a bot that stays in a channel that is made private */
    /* Of these four, the user has made the change. It is empty without an account's token. */
    SLACK_CHANGE_RENAMED = 6,
    SLACK_CHANGE_ARCHIVED = 7,
    SLACK_CHANGE_UNARCHIVED = 8,
    SLACK_CHANGE_DELETED = 9, /* also put into the trash */
};

struct slack_member_change {
    uint64_t time_ms;
    uint64_t life;
    struct bytes stored_id;
    struct bytes user_id;
    struct bytes inviter_id; /* empty: none */
    uint64_t kind;           /* enum slack_change_kind */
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

struct account;
struct chat;
struct overlay_channel;
struct record_access;

/* For apply: the present command has somebody join or leave a channel that is not direct. */
void slack_note_member(struct record_access *records, uint64_t life, struct bytes stored_id,
                       struct bytes user_id, bool has_joined);
/* The member stays in a channel that gets this new id. */
void slack_note_move(struct record_access *records, uint64_t life, struct bytes stored_id,
                     struct bytes user_id);
void slack_note_new_channel(struct record_access *records, uint64_t life, struct bytes id,
                            struct bytes creator_id);
/* For the last four kinds, and SLACK_CHANGE_NEW_CHANNEL for one that returns from the trash.
 * Errors: those of records_finish(). */
[[nodiscard]] int slack_note_channel(struct chat *chat, struct overlay_channel *channel,
                                     enum slack_change_kind kind);
void slack_note_channel_in(struct record_access *records, const struct overlay_channel *channel,
                           enum slack_change_kind kind);
/* `before` is zeroed for a new account. */
void slack_note_account(struct record_access *records, const struct account *before,
                        const struct account *after);

#endif
