/* How channels, users, messages and times are written in IRC. No I/O.
 *
 * IRC ignores the case of ASCII letters (CASEMAPPING=ascii) and ids do not. So capital letters are
 * percent-encoded, like "%" and the bytes that IRC forbids: the id "Q&A 1" is "#%51&%41%201". The
 * names that these functions write have no capital letters, so strcmp() compares them. */
#ifndef RAFTOGRAM_IRC_NAMES_H
#define RAFTOGRAM_IRC_NAMES_H

#include "common/timestamp.h"

#define IRC_NAME_BYTES_MAX 200 /* of a nick, or of a channel with its "#" */
#define IRC_NAME_SIZE (IRC_NAME_BYTES_MAX + 1)
#define IRC_ID_BYTES_MAX 256 /* of a channel id or an author, as in dispatch */
#define IRC_ID_SIZE (IRC_ID_BYTES_MAX + 1)
#define IRC_MSGID_SIZE 38

/* Both return `out`. A name that would be too long is "%~" and a hash of the id. An empty author is
 * "*". */
const char *irc_name_of_channel(struct bytes channel_id, char out[IRC_NAME_SIZE]);
const char *irc_name_of_user(struct bytes user_id, char out[IRC_NAME_SIZE]);

/* The "&" name for the name of a private channel: in lower case, and with "-" for spaces. Returns
 * false if it would be too long. */
bool irc_name_of_private(const char *name, char out[IRC_NAME_SIZE]);
/* Returns the likeness of the name that an "&" name stands for, or 0 if it is invalid. */
uint32_t irc_name_to_likeness(const char *name);

/* Both fold a client's name to lower case and decode it. A "%" that begins no escape stands for
 * itself. Several spellings lead to one id: encode the id again for the name that others see.
 * Errors: ERR_INVALID (empty, too long, a byte that IRC forbids there, or the id would not be UTF-8
 * or would have a NUL), ERR_NOT_FOUND (a hash: compare it with the names of known ids). */
[[nodiscard]] int irc_name_to_channel(const char *name, char out[IRC_ID_SIZE]);
[[nodiscard]] int irc_name_to_user(const char *nick, char out[IRC_ID_SIZE]);

/* True if the two are equal but for the case of ASCII letters. */
bool irc_name_equal(const char *a, const char *b);

/* The msgid of a message: a hash of the channel id, and the sequence. It needs no escaping in a
 * tag. Returns `out`. */
const char *irc_msgid_format(struct bytes channel_id, uint64_t sequence, char out[IRC_MSGID_SIZE]);
/* Returns the sequence, or 0 if `msgid` is not one of this channel. */
uint64_t irc_msgid_parse(const char *msgid, struct bytes channel_id);

/* Reads "timestamp=" and a time. */
bool irc_timestamp_parse(const char *param, int64_t *unix_ms);

#endif
