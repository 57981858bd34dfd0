/* Slack's form of our ids, which blocks hold. It is computed both ways. Pure. */
#ifndef RAFTOGRAM_BLOCKS_SLACK_IDS_H
#define RAFTOGRAM_BLOCKS_SLACK_IDS_H

#include "base/buf.h"

#define SLACK_OWN_ID_BYTES_MAX 256 /* of our id of a channel or a user */
#define SLACK_ID_BYTES_MAX (1 + (SLACK_OWN_ID_BYTES_MAX * 8 + 4) / 5)

/* Returned by value, as in json_string(slack_id('U', user_id).text). */
struct slack_id {
    char text[SLACK_ID_BYTES_MAX + 1];
};

/* A letter, and our id in base32: U for a user, B for a bot, A for its app, S for a group, F for a
 * file. */
struct slack_id slack_id(char letter, const char *id);
/* False: `text` is not what slack_id() makes with one of these letters. */
[[nodiscard]] bool slack_read_id(struct bytes text, const char *letters,
                                 char out[SLACK_OWN_ID_BYTES_MAX + 1]);
/* Reads a U or B id, "@id" or our own id. False: it is empty, too long or not UTF-8. */
[[nodiscard]] bool slack_read_user(struct bytes text, char out[SLACK_OWN_ID_BYTES_MAX + 1]);

#endif
