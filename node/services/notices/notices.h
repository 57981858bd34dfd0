/* What Web Push and mail about missed messages share: whom a message notifies, at what hours, and
 * in which words. It has no methods. Any thread; the functions may wait for the disk. */
#ifndef RAFTOGRAM_SERVICES_NOTICES_H
#define RAFTOGRAM_SERVICES_NOTICES_H

#include "chat/attention/inbox.h"
#include "chat/messages/content.h"
#include "chat/notifications/notifications.h"
#include "dispatch/access/channel_access.h"
#include "services/languages/languages.h"

/* ---- choice.c: the person's inbox says what concerns them ---- */

#define NOTICE_HERE_MAX 1000 /* behind so many "@here", mentions of everyone are passed over */

/* A person, with what they may read now. */
struct notice_reader {
    struct chat *chat;
    struct principal *principal;
    struct channel_lister lister;
    struct chat_reader reader;
    size_t here_count;     /* of the mentions of "@here" that were passed over */
    struct json_t *opened; /* loaded by the first notice_is_opened() */
};

/* `user_id` must outlive the reader. A failed open owes no close. Errors: ERR_NOT_FOUND (there is
 * no such enabled account), ERR_NOMEM, those of the store. */
[[nodiscard]] int notice_reader_open(struct dispatch *dispatch, const char *user_id,
                                     struct notice_reader *out);
void notice_reader_close(struct notice_reader *reader);

/* Decides whether an unread item notifies the reader, whose state in its channel is `state`.
 * Errors: ERR_NOT_FOUND (it does not), those of the store. */
[[nodiscard]] int notice_choose_item(struct notice_reader *reader, const struct reader_state *state,
                                     const struct inbox_item *item, enum inbox_reason *out);
/* True if every message of the channel notifies the reader. */
bool notice_wants_all(const struct channel_info *channel, const struct reader_state *state);
/* For such a channel: finds the newest unread and unopened message that was sent, or whose stream
 * has ended, after `after` and up to `*end`, and moves `*end` before that entry. `*out` is 0 if
 * there is none.
 */
[[nodiscard]] int notice_find_message(struct notice_reader *reader,
                                      const struct channel_info *channel,
                                      const struct reader_state *state, uint64_t after,
                                      uint64_t *end, uint64_t *out);
bool notice_is_quiet(const struct account *account, uint64_t now_ms);

/* ---- opened.c ---- */

/* True if the reader has opened the message from the web UI's inbox. False after an error, since a
 * needless notification is better than a lost one. */
bool notice_is_opened(struct notice_reader *reader, const struct channel_info *channel,
                      uint64_t sequence);

/* ---- reminded.c ---- */

/* Reads the message that a reminder without a note links to, if its owner may read that now. The
 * caller finishes `out`. Errors: ERR_NOT_FOUND, ERR_ACCESS, ERR_NOMEM, those of the store. */
[[nodiscard]] int notice_read_reminded(struct dispatch *dispatch, const struct content *reminder,
                                       struct content *out);

/* ---- hours.c, zone.c ---- */

/* True if the person may be notified at that time. A zone that this node lacks counts as UTC. */
bool notice_is_in_hours(const struct notification_settings *settings, uint64_t now_ms);

/* Finds how many seconds an IANA zone is ahead of UTC at a time, in the system's tzdata.
 * Errors: ERR_NOT_FOUND (no such zone), ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int zone_find_offset(struct bytes name, int64_t unix_s, int32_t *out_s);
/* The same from the contents of a zone's file (RFC 9636). Errors: ERR_CORRUPT. */
[[nodiscard]] int zone_parse_offset(struct bytes file, int64_t unix_s, int32_t *out_s);

/* ---- words.c: plain text, as in the web UI's own notifications. The buffer has the error ---- */

struct notice_writer {
    struct dispatch *dispatch;
    const struct language *language; /* the reader's */
};

/* Such as "Ann mentions you in #general". */
void notice_append_title(const struct notice_writer *writer, const struct channel_info *channel,
                         const struct message *message, enum inbox_reason reason, struct buf *out);
/* True if a direct channel has more than two members. */
bool notice_is_group(struct dispatch *dispatch, const struct channel_info *channel);
/* Such as "#general". Not for a direct channel. */
void notice_append_channel(const struct notice_writer *writer, const struct channel_info *channel,
                           struct buf *out);
/* The author, marked if that is a guest or a bot. */
void notice_append_marked_author(const struct notice_writer *writer, const struct message *message,
                                 struct buf *out);
/* Such as " (edited by Bob)", or nothing. */
void notice_append_coauthors(const struct notice_writer *writer, const struct content *content,
                             struct buf *out);
/* The author, and whoever else has sent or edited the message. */
void notice_append_authors(const struct notice_writer *writer, const struct content *content,
                           struct buf *out);
/* The current text without its markup, or else a file's name. It may exceed `size_max`, and the
 * caller must pass it to plain_shorten(). `guest_channel` is the message's channel if the text is
 * for a guest, or else NULL: mentions of people who are not in it stay ids. Only the first
 * `source_bytes_max` of the message are read. A reminder that is only a link has the author and
 * the text of that message. */
void notice_append_text(const struct notice_writer *writer, const struct content *content,
                        const struct channel_info *guest_channel, size_t size_max,
                        size_t source_bytes_max, struct buf *out);
/* The fragment of the web UI's address that leads to the message, with its "#". */
void notice_append_fragment(const struct channel_info *channel, const struct message *message,
                            struct buf *out);

#endif
