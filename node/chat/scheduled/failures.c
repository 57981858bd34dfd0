/* The reasons of failures, and their words. */
#include "chat/scheduled/failures.h"

#include "chat/record_codec.h"

#include <string.h>

#define N_(text) text /* marks it for the catalogs, as in languages.h; readers translate it */
#define OF_REMINDER "Your reminder"
#define OF_MESSAGE "Your scheduled message"
#define BEFORE_WORDS " was not sent: "
#define NOTICE_END ". It is still among your scheduled messages."

/* The first row also stands for the refusals of a bot's extras. */
static const struct failure {
    enum command_outcome outcome; /* COMMAND_OK: no send has it */
    const char *reason;
    const char *words;
} failures[] = {
    {COMMAND_FORBIDDEN, "FORBIDDEN", N_("you may no longer send it there")},
    {COMMAND_CHANNEL_NOT_FOUND, "CHANNEL_NOT_FOUND",
     N_("the channel is gone, or you are no longer in it")},
    {COMMAND_CHANNEL_ARCHIVED, "CHANNEL_ARCHIVED", N_("the channel is archived")},
    {COMMAND_CHANNEL_RESTRICTED, "CHANNEL_RESTRICTED", N_("only some people may post there now")},
    {COMMAND_TARGET_NOT_FOUND, "TARGET_NOT_FOUND", N_("the message that it replies to is gone")},
    {COMMAND_FILE_NOT_FOUND, "FILE_NOT_FOUND", N_("one of its files was deleted")},
    {COMMAND_TOO_MANY_ITEMS, "BATCH_TOO_LARGE", N_("it mentions too many people")},
    {COMMAND_USER_DISABLED, "USER_DISABLED", N_("your account was disabled in the meantime")},
    {COMMAND_OK, "REVOKED", N_("the login or token that scheduled it was revoked")},
    {COMMAND_OK, "TOKEN_PAUSED", N_("the creator of the token that scheduled it is disabled")},
    {COMMAND_OK, "TOO_LATE", N_("the server could not send it within an hour of its time")},
    {COMMAND_OK, "TIME_ZONE_UNKNOWN", N_("the server does not know its time zone")},
    {COMMAND_OK, "RESTORED",
     N_("the server was restored from a backup, so it may have been sent or cancelled before")},
};

struct bytes scheduled_reason_of(enum command_outcome outcome)
{
    size_t i = RECORD_COUNT(failures) - 1;
    while (i > 0 && failures[i].outcome != outcome) {
        i--;
    }
    return bytes_of_text(outcome == COMMAND_OK ? "" : failures[i].reason);
}

/* It quotes nothing, so that cancelling the message leaves none of its text. */
void scheduled_append_notice(const struct scheduled *scheduled, struct bytes failure,
                             bool has_reason, struct buf *out)
{
    size_t i = RECORD_COUNT(failures) - 1;
    while (i > 0 && !bytes_equal(bytes_of_text(failures[i].reason), failure)) {
        i--;
    }
    const bool is_reminder = scheduled_is_reminder(scheduled);
    buf_append_text(out, is_reminder ? OF_REMINDER : OF_MESSAGE);
    if (!is_reminder && !conversation_may_be_private(scheduled->channel_id)) {
        buf_append_text(out, " to #");
        buf_append(out, scheduled->channel_id.data, scheduled->channel_id.size);
    }
    buf_printf(out, BEFORE_WORDS "%s", failures[i].words);
    if (has_reason) {
        buf_printf(out, " (`%s`)", failures[i].reason);
    }
    buf_append_text(out, NOTICE_END);
}

static bool take_start(struct bytes *text, const char *start)
{
    const size_t size = strlen(start);
    const bool has_it = text->size >= size && memcmp(text->data, start, size) == 0;
    if (has_it) {
        *text = (struct bytes){(const char *)text->data + size, text->size - size};
    }
    return has_it;
}

static bool take_end(struct bytes *text, const char *end)
{
    const size_t size = strlen(end);
    const bool has_it =
        text->size >= size && memcmp((const char *)text->data + text->size - size, end, size) == 0;
    text->size -= has_it ? size : 0;
    return has_it;
}

bool scheduled_parse_notice(struct bytes text, struct scheduled_notice *out)
{
    const bool is_reminder = take_start(&text, OF_REMINDER);
    if (!(is_reminder || take_start(&text, OF_MESSAGE)) || !take_end(&text, NOTICE_END)) {
        return false;
    }
    for (size_t i = 0; i < RECORD_COUNT(failures); i++) {
        struct bytes rest = text;
        const bool has_other_reason =
            take_end(&rest, "`)") &&
            !(take_end(&rest, failures[i].reason) && take_end(&rest, " (`"));
        if (!has_other_reason && take_end(&rest, failures[i].words) &&
            take_end(&rest, BEFORE_WORDS) && (rest.size == 0 || take_start(&rest, " to "))) {
            *out = (struct scheduled_notice){is_reminder, rest, failures[i].words};
            return true;
        }
    }
    return false;
}
