/* The reasons of failures, and their words. */
#include "chat/scheduled/failures.h"

#include "chat/record_codec.h"

/* The first row also stands for the refusals of a bot's extras. */
static const struct failure {
    enum command_outcome outcome; /* COMMAND_OK: no send has it */
    const char *reason;
    const char *words;
} failures[] = {
    {COMMAND_FORBIDDEN, "FORBIDDEN", "you may no longer send it there"},
    {COMMAND_CHANNEL_NOT_FOUND, "CHANNEL_NOT_FOUND",
     "the channel is gone, or you are no longer in it"},
    {COMMAND_CHANNEL_ARCHIVED, "CHANNEL_ARCHIVED", "the channel is archived"},
    {COMMAND_CHANNEL_RESTRICTED, "CHANNEL_RESTRICTED", "only some people may post there now"},
    {COMMAND_TARGET_NOT_FOUND, "TARGET_NOT_FOUND", "the message that it replies to is gone"},
    {COMMAND_FILE_NOT_FOUND, "FILE_NOT_FOUND", "one of its files was deleted"},
    {COMMAND_TOO_MANY_ITEMS, "BATCH_TOO_LARGE", "it mentions too many people"},
    {COMMAND_USER_DISABLED, "USER_DISABLED", "your account was disabled in the meantime"},
    {COMMAND_OK, "REVOKED", "the login or token that scheduled it was revoked"},
    {COMMAND_OK, "TOKEN_PAUSED", "the creator of the token that scheduled it is disabled"},
    {COMMAND_OK, "TOO_LATE", "the server could not send it within an hour of its time"},
    {COMMAND_OK, "RESTORED",
     "the server was restored from a backup, so it may have been sent or cancelled before"},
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
                             struct buf *out)
{
    size_t i = RECORD_COUNT(failures) - 1;
    while (i > 0 && !bytes_equal(bytes_of_text(failures[i].reason), failure)) {
        i--;
    }
    const bool is_reminder = scheduled_is_reminder(scheduled);
    buf_append_text(out, is_reminder ? "Your reminder" : "Your scheduled message");
    if (!is_reminder && !conversation_may_be_private(scheduled->channel_id)) {
        buf_append_text(out, " to #");
        buf_append(out, scheduled->channel_id.data, scheduled->channel_id.size);
    }
    buf_printf(out, " was not sent: %s (`%s`). It is still among your scheduled messages.",
               failures[i].words, failures[i].reason);
}
