/* Labels come before the author, where no user's text can stand. */
#include "messages/speaker.h"

#include "base/text.h"

#include <inttypes.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

#define HOOK_AUTHOR_PREFIX "hook:"

static bool is_blank(uint32_t point)
{
    /* No-break spaces, the Hangul fillers and the empty Braille pattern look like spaces. */
    static const uint32_t others[] = {0xa0, 0x2007, 0x202f, 0x115f, 0x3164, 0xffa0, 0x2800};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (point == others[i]) {
            return true;
        }
    }
    return !text_is_control(point) && iswspace(point);
}

static bool is_invisible(uint32_t point)
{
    return !text_is_control(point) && wcwidth((wchar_t)point) <= 0;
}

/* Unicode's default ignorable code points, which leave no trace. Accents are not among them. */
static bool is_ignorable(uint32_t point)
{
    static const uint32_t ranges[][2] = {
        {0xad, 0xad},     {0x34f, 0x34f},     {0x61c, 0x61c},     {0x115f, 0x1160},
        {0x17b4, 0x17b5}, {0x180b, 0x180f},   {0x200b, 0x200f},   {0x2060, 0x206f},
        {0x3164, 0x3164}, {0xfe00, 0xfe0f},   {0xfeff, 0xfeff},   {0xffa0, 0xffa0},
        {0xfff0, 0xfffb}, {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff},
    };
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        if (point >= ranges[i][0] && point <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

static bool is_greek_or_cyrillic(uint32_t point)
{
    return point >= 0x370 && point < 0x530;
}

/* A bracket begins a label, and an asterisk marks a change of members. */
static bool may_begin_id(uint32_t point)
{
    if (point < 0x80) {
        return point != '[' && point != '*' && point != '"' && point != ' ';
    }
    return text_is_control(point) || (iswalnum(point) && !is_blank(point) && !is_invisible(point));
}

static bool needs_quotes(struct bytes id)
{
    const uint8_t *data = id.data;
    bool follows_blank = false;
    bool has_latin = false;
    bool has_lookalike = false;
    for (size_t at = 0; at < id.size;) {
        size_t size = bytes_utf8_character((struct bytes){data + at, id.size - at});
        if (size == 0) {
            return true;
        }
        uint32_t point = text_code_point((struct bytes){data + at, size});
        /* Two blanks end a column, as may a wide one. A bracket before more text ends a label. */
        bool is_gap = is_blank(point) && (follows_blank || point != ' ');
        if (is_gap || (point == ']' && at + 1 < id.size) || (at == 0 && !may_begin_id(point))) {
            return true;
        }
        has_latin |= point < 0x80 && iswalpha(point);
        has_lookalike |= is_greek_or_cyrillic(point);
        if (is_ignorable(point) || (has_latin && has_lookalike)) {
            return true;
        }
        follows_blank = is_blank(point) || (follows_blank && is_invisible(point));
        at += size;
    }
    return follows_blank;
}

void speaker_append_id(struct buf *out, struct bytes id)
{
    const uint8_t *data = id.data;
    if (!needs_quotes(id)) {
        buf_append(out, data, id.size);
        return;
    }
    buf_append_byte(out, '"');
    for (size_t at = 0; at < id.size;) {
        size_t size = bytes_utf8_character((struct bytes){data + at, id.size - at});
        uint32_t point = size > 0 ? text_code_point((struct bytes){data + at, size}) : 0;
        size += size == 0;
        if (is_ignorable(point)) {
            buf_printf(out, point > 0xffff ? "\\U%08x" : "\\u%04x", point);
        } else {
            buf_append_text(out, point == '"' || point == '\\' ? "\\" : "");
            buf_append(out, data + at, size);
        }
        at += size;
    }
    buf_append_byte(out, '"');
}

static void append_label(struct buf *out, const char *label, const char *id)
{
    buf_printf(out, "[%s ", label);
    speaker_append_id(out, bytes_of_text(id));
    buf_append_text(out, "] ");
}

void speaker_describe(const Raftogram__V1__StoredMessage *message, const char *editor_id,
                      struct buf *out)
{
    const char *author = message->author_id;
    buf_append_text(out, message->is_imported ? "[imported] " : "");
    if (message->thread_sequence != 0) {
        buf_printf(out, "[thread %" PRIu64 "%s] ", message->thread_sequence,
                   message->is_thread_only ? "" : " and channel");
    }
    if (editor_id != NULL) {
        append_label(out, "edited by", editor_id);
    }
    if (message->sender_case == RAFTOGRAM__V1__STORED_MESSAGE__SENDER_SENDER_ID) {
        if (strcmp(message->sender_id, author) == 0) {
            buf_append_text(out, "[reminder] ");
        } else {
            append_label(out, "sent by", message->sender_id);
        }
    }
    if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT) {
        buf_printf(out, "[edit of %" PRIu64 "] ", message->target_sequence);
    }
    if (message->cause_case == RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION) {
        const Raftogram__V1__Interaction *interaction = message->interaction;
        if (interaction->kind_case == RAFTOGRAM__V1__INTERACTION__KIND_TYPE) {
            append_label(out, "interaction", interaction->type);
        } else {
            append_label(out, interaction->command[0] != '\0' ? "command in" : "pressed in",
                         interaction->channel_id);
        }
    }
    if (message->subject_case == RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID) {
        append_label(out, "private answer in", message->about_channel_id);
    }
    if (message->is_from_hook) {
        buf_append_text(out, "[webhook] ");
        size_t prefix = strlen(HOOK_AUTHOR_PREFIX);
        author += strncmp(author, HOOK_AUTHOR_PREFIX, prefix) == 0 ? prefix : 0;
    }
    speaker_append_id(out, bytes_of_text(author));
}
