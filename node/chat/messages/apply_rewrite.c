/* The original keeps its ids, time, place and files. It also counts as many bytes as before, since
 * the channel's sums include them. Everything that follows from its text comes from the edit. */
#include "chat/messages/apply_rewrite.h"

#include "base/errors.h"
#include "chat/holds/apply_preserve.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "store/message_extras.h"

/* The original takes the edit's extras, and remains a private answer if it was one. It
 * keeps its mark of a streamed answer only if this edit ends the stream. A later rewrite erases
 * that edit, so readers would wait in vain for the stream's end. */
static void merge_extras(const struct message *original, const struct message *edit,
                         struct buf *out)
{
    struct message_extras before;
    struct message_extras extras;
    (void)message_extras_decode(message_extras(original), &before);
    (void)message_extras_decode(message_extras(edit), &extras);
    extras.about_channel_id = before.about_channel_id;
    extras.thread_sequence = before.thread_sequence;
    extras.stream_part =
        extras.stream_part == STREAM_PART_END ? before.stream_part : STREAM_PART_NONE;
    message_extras_encode(&extras, out);
}

static struct message *create_rewritten(const struct message *original, const struct message *edit,
                                        struct bytes extras)
{
    const struct message_parts parts = {.author_id = message_author_id(original),
                                        .client_id = message_stored_client_id(original),
                                        .payload = message_payload(edit),
                                        .files = message_files(original),
                                        .sender_id = message_sender_id(original),
                                        .mentions = message_stored_mentions(edit),
                                        .extras = extras};
    struct message *message =
        message_create_from(original->sequence, original->timestamp_ms, &parts);
    if (message != NULL) {
        message_set_attention(message, message_attention(edit));
        message->is_rewritten = true;
        message->erased_bytes = (uint32_t)(message_stored_bytes(original) - original->author_size -
                                           original->client_id_size);
        message->first_blocks = original->first_blocks;
        message->target_sequence = original->target_sequence;
        message->thread_sequence = original->thread_sequence;
        message->is_thread_only = original->is_thread_only;
        message->is_id_of_author = original->is_id_of_author;
    }
    return message;
}

static struct bytes writer_of(const struct message *message)
{
    return message->sender_size > 0 ? message_sender_id(message) : message_author_id(message);
}

static enum command_outcome check(const struct message *original, const struct message *edit,
                                  struct bytes extras)
{
    /* Where several people write under one account, none may replace another's words unseen. */
    if (!bytes_equal(writer_of(edit), writer_of(original))) {
        return COMMAND_NOT_AUTHOR;
    }
    return message_extras_are_valid(extras) ? COMMAND_OK : COMMAND_NOT_EDITABLE;
}

int apply_prepare_rewrite(struct chat *chat, const struct overlay_channel *channel,
                          const struct command *edit, const struct message *original,
                          enum command_outcome *outcome)
{
    struct message *draft = NULL;
    int rc = apply_draft_message(chat, edit, &draft);
    if (rc != 0) {
        return rc;
    }
    struct buf extras = {0};
    merge_extras(original, draft, &extras);
    rc = buf_failed(&extras) ? ERR_NOMEM : 0;
    if (rc == 0) {
        *outcome = check(original, draft, buf_bytes(&extras));
    }
    if (rc == 0 && *outcome == COMMAND_OK) {
        struct message *rewritten = create_rewritten(original, draft, buf_bytes(&extras));
        rc = rewritten != NULL ? apply_replace_message(chat, channel, original, rewritten)
                               : ERR_NOMEM;
        *outcome = holds_have_copied_too_much(chat) ? COMMAND_FORBIDDEN : COMMAND_OK;
        message_unref(rewritten);
    }
    buf_finish(&extras);
    message_unref(draft);
    return rc;
}
