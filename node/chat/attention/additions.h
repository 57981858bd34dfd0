/* The channels that one member has added another person to, and which that person has not opened
 * yet: private ones, group chats, and public ones that the member has created. Bounding them keeps
 * a member from filling a colleague's sidebar with channels made for the purpose. */
#ifndef RAFTOGRAM_CHAT_ADDITIONS_H
#define RAFTOGRAM_CHAT_ADDITIONS_H

#include "chat/attention/attention.h"

#define ADDITIONS_UNOPENED_MAX 50

/* What a command says about its sender. The numbers are stored. */
enum adder {
    ADDER_IS_UNSTATED = 0,
    ADDER_HAS_JWT = 1,   /* it counts as a person, even without an account */
    ADDER_IS_EXEMPT = 2, /* it holds conversations: [manage] or [access] */
};

/* Numbers are little-endian. */
struct addition {
    uint8_t life[sizeof(uint64_t)];
    uint8_t mark[sizeof(uint64_t)]; /* the person's read mark after it */
};
/* A list of those, oldest first. One that was opened or left stays until its place is needed. */
RECORD_TYPE(addition_list_record, struct bytes, const struct reader_key *reader,
            const uint8_t adder[ACCOUNT_KEY_BYTES]);

struct attended;
/* For apply, after the reader was added. False: the adder has too many unopened additions. */
bool additions_note(const struct attended *at, struct bytes reader_id,
                    const uint8_t adder[ACCOUNT_KEY_BYTES]);

struct record_access;
/* The same for a private channel. Only a person's account or a JWT's subject counts as an adder:
 * the back end of an application opens rooms for users who may never store a read mark. */
bool additions_note_private(struct record_access *records, uint64_t life, struct bytes reader_id,
                            struct bytes adder_id, enum adder kind);
/* The same for all `people` of a new direct channel, apart from bots, which have no sidebar. Two
 * people have only one such channel, so theirs never counts. Subjects without an account do count
 * here, since nobody can leave a direct channel. */
bool additions_note_direct(struct record_access *records, uint64_t life, struct bytes people,
                           const uint8_t opener[ACCOUNT_KEY_BYTES]);

#endif
