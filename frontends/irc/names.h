/* How channels, users, messages and times are written in IRC. No I/O.
 *
 * IRC ignores the case of ASCII letters (CASEMAPPING=ascii) and ids do not. So capital letters are
 * percent-encoded, like "%" and the bytes that IRC forbids: the id "Q&A 1" is "#%51&%41%201". The
 * names that these functions write have no capital letters, so strcmp() compares them. */
#ifndef RAFTOGRAM_IRC_NAMES_H
#define RAFTOGRAM_IRC_NAMES_H

#include "base/buf.h"

#define IRC_NAME_BYTES_MAX 200 /* of a nick, or of a channel with its "#" */
#define IRC_NAME_SIZE (IRC_NAME_BYTES_MAX + 1)
#define IRC_ID_BYTES_MAX 256 /* of a channel id or an author, as in dispatch */
#define IRC_ID_SIZE (IRC_ID_BYTES_MAX + 1)
#define IRC_PRIVATE_PREFIX "pv" /* of the id of a private channel */
#define IRC_MSGID_SIZE 38
#define IRC_TIME_SIZE 25

/* Both return `out`. A name that would be too long is "%~" and a hash of the id. An empty author is
 * "*". */
const char *irc_name_of_channel(struct bytes channel_id, char out[IRC_NAME_SIZE]);
const char *irc_name_of_user(struct bytes user_id, char out[IRC_NAME_SIZE]);

/* Both fold a client's name to lower case and decode it. A "%" that begins no escape stands for
 * itself. Several spellings lead to one id: encode the id again for the name that others see.
 * Errors: ERR_INVALID (empty, too long, a byte that IRC forbids there, or the id would not be UTF-8
 * or would have a NUL), ERR_NOT_FOUND (a hash: compare it with the names of known ids). */
int irc_name_to_channel(const char *name, char out[IRC_ID_SIZE]);
int irc_name_to_user(const char *nick, char out[IRC_ID_SIZE]);

/* True if the two are equal but for the case of ASCII letters. */
bool irc_name_equal(const char *a, const char *b);

/* A hash of a UTF-8 text that ignores case, normal form, spaces, "-", "_" and "#". 0: nothing else
 * is left, or there is no memory. */
uint32_t irc_name_likeness(const char *name);
/* Whether a channel id begins like that of a private channel. A public one may have such an id. */
bool irc_name_looks_private(const char *id);

/* Matches a name against a mask with "*" and "?", without regard to ASCII case. */
bool irc_mask_matches(struct bytes mask, const char *name);

/* The msgid of a message: a hash of the channel id, and the sequence. It needs no escaping in a
 * tag. Returns `out`. */
const char *irc_msgid_format(struct bytes channel_id, uint64_t sequence, char out[IRC_MSGID_SIZE]);
/* Returns the sequence, or 0 if `msgid` is not one of this channel. */
uint64_t irc_msgid_parse(const char *msgid, struct bytes channel_id);

/* IRCv3 server-time, such as 2026-01-31T23:59:59.123Z; clamped to the years 1970 to 9999. Returns
 * `out`. */
const char *irc_time_format(int64_t unix_ms, char out[IRC_TIME_SIZE]);
/* Accepts exactly that form. A time before 1970 is negative. */
bool irc_time_parse(const char *text, int64_t *unix_ms);
/* The same after "timestamp=". */
bool irc_timestamp_parse(const char *param, int64_t *unix_ms);

#endif
