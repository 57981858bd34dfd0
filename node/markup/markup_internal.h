/* What the files of this module share. */
#ifndef RAFTOGRAM_MARKUP_MARKUP_INTERNAL_H
#define RAFTOGRAM_MARKUP_MARKUP_INTERNAL_H

#include "markup/markup.h"

#define MARKUP_JOINER "\u2060" /* invisible, and neither a letter nor white space */

/* The bytes of a draft. */
#define DRAFT_SIGN "\xfe"    /* before a sign that is plain text */
#define DRAFT_SEAM "\xfd"    /* around a reference to a person or a channel */
#define DRAFT_ADDRESS "\xfc" /* around an address that is its own label */
#define DRAFT_OPEN "\xfb"    /* before "**", "~~" or "_" */
#define DRAFT_CLOSE "\xfa"   /* the lowest of them */
#define DRAFT_BYTES DRAFT_SIGN DRAFT_SEAM DRAFT_ADDRESS DRAFT_OPEN DRAFT_CLOSE

/* A quick test for "http" and "www", in either case. `at` is before the NUL of its text. */
static inline bool markup_may_begin_address(const char *at)
{
    const int first = at[0] | 0x20;
    const int second = at[1] | 0x20;
    return (first == 'h' && second == 't') || (first == 'w' && second == 'w');
}

/* As UNSPACED in web/markup/emoji.js: a letter of a script whose words need no space after them. */
static inline bool markup_is_unspaced(uint32_t point)
{
    return (point >= 0xe00 && point <= 0x109f) || (point >= 0x1780 && point <= 0x17ff) ||
           (point >= 0x3005 && point <= 0x9fff) || (point >= 0xac00 && point <= 0xd7a3) ||
           (point >= 0xff66 && point <= 0xff9f) || (point >= 0x20000 && point <= 0x3ffff);
}

bool markup_is_web_address(struct bytes url);
/* These know the letters and digits of the common scripts. */
bool markup_is_letter_at(const char *at);
bool markup_is_letter_before(const char *begin, const char *at);
/* Returns the last colon of the short code at `at`, if the web UI is sure to take it as one;
 * otherwise NULL. */
const char *markup_find_short_code_end(const char *begin, const char *at, const char *end);
/* Makes a quotation of the lines after `start`. */
void markup_quote(size_t start, struct buf *out);
/* As markup_code(), and keeps the span apart from a backtick before it. */
void markup_code_apart(size_t start, struct buf *out);

/* One message in Slack's format, while it is converted. */
struct slack_writer {
    const struct markup_dialect *dialect; /* may be NULL */
    const json_t *fallback;               /* the message's `text` */
    size_t label_search_count;
    bool has_unknown; /* the blocks had something that could not be converted */
    bool is_in_block;
    size_t quote_depth;
    struct buf *out;
};

/* As mrkdwn_append(), as a draft. */
void mrkdwn_write(const struct slack_writer *writer, const json_t *value, bool has_marks);

/* The same for a text in Markdown, in which only Slack's references and escapes are converted. */
void mrkdwn_write_markdown(const struct slack_writer *writer, const json_t *value);
/* As mrkdwn_write() for a text of an app, without its references. */
void mrkdwn_write_text(const char *text, struct buf *out);

/* Appends a reference to a person ('@') or a channel ('#'). `label` may be empty. */
void mrkdwn_append_reference(const struct markup_dialect *dialect, char sign, struct bytes id,
                             struct bytes label, struct buf *out);
/* The dialect for a reference to a group. */
const struct markup_dialect *mrkdwn_dialect_of_group(const struct markup_dialect *dialect);
/* Appends a mention of everyone. */
void mrkdwn_append_broadcast(const struct markup_dialect *dialect, bool is_here, struct buf *out);
/* Appends a block of the type rich_text. Its last line may or may not be ended. */
void rich_text_append(struct slack_writer *writer, const json_t *block);

/* Sorted. A row is a short code, its emoji and none or five skin tones, separated by spaces. */
extern const char *const emoji_rows[];
extern const size_t emoji_row_count;
/* Sorted. A row is an emoji, a space and its name in Slack. */
extern const char *const emoji_names[];
extern const size_t emoji_name_count;

#endif
