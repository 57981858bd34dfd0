/* Whether a person may still use a view. A modal outlasts the interaction that has opened it, and
 * the app takes its submission as coming from that channel. */
#include "auth/guest.h"
#include "base/errors.h"
#include "chat/messages/content.h"
#include "chat/records/record_queries.h"
#include "services/guests/guests.h"
#include "services/views/views_internal.h"

#include <stdio.h>
#include <string.h>

#define CONTACT_SLICES_MAX 8 /* about 3,000 channels of a guest */

int views_check_app(const struct work *work, char *bot_id)
{
    if (!principal_is_guest(work->call->caller.principal)) {
        return 0;
    }
    struct contact_cursor cursor = {.skips_direct = true};
    size_t found_count = 0;
    int rc = ERR_BUSY;
    for (size_t i = 0; rc == ERR_BUSY && i < CONTACT_SLICES_MAX; i++) {
        rc = contacts_find(work, &cursor, &bot_id, 1, &found_count);
    }
    return (rc == 0 || rc == ERR_BUSY) && found_count == 0 ? ERR_NOT_FOUND : rc;
}

static int find_direct(const struct work *work, const char *bot_id, char out[PRIVATE_ID_BYTES + 1])
{
    const char *user_id = work->call->caller.principal->subject;
    const bool is_first = strcmp(user_id, bot_id) < 0;
    SCOPED(buf) people = {}, id = {};
    account_list_add(&people, bytes_of_text(is_first ? user_id : bot_id));
    account_list_add(&people, bytes_of_text(is_first ? bot_id : user_id));
    int rc = buf_failed(&people)
                 ? ERR_NOMEM
                 : chat_read_record(work->dispatch->chat,
                                    conversation_key_of_direct(buf_bytes(&people)), &id);
    rc = rc == 0 && id.size != PRIVATE_ID_BYTES ? ERR_NOT_FOUND : rc;
    if (rc == 0) {
        (void)snprintf(out, PRIVATE_ID_BYTES + 1, "%.*s", (int)id.size, (const char *)id.data);
    }
    return rc;
}

static int find_channel(const struct work *work, const char *id, enum channel_action action,
                        struct channel_info *out)
{
    return channel_access_find_named(work->dispatch, &work->call->caller, bytes_of_text(id), action,
                                     out);
}

/* A private answer is stored in the direct channel, but shown in the channel that it is about. */
static int check_answer(const struct work *work, const struct channel_info *direct,
                        uint64_t sequence)
{
    const struct channel_key key = channel_key_of(direct);
    struct message *answer = NULL;
    struct message_extras extras;
    int rc = content_read_original(work->dispatch->chat, &key, sequence, &answer);
    if (rc == 0 && message_extras_decode(message_extras(answer), &extras) &&
        extras.about_channel_id != NULL) {
        struct channel_info about;
        rc = find_channel(work, extras.about_channel_id, CHANNEL_READ, &about);
    }
    message_unref(answer);
    return rc == ERR_TRIMMED ? 0 : rc;
}

static int check_trigger(const struct work *work, const struct trigger *trigger, char *bot_id,
                         const char *direct_id)
{
    const struct message_interaction *opening = &trigger->interaction;
    const bool is_command = opening->command[0] != '\0';
    struct channel_info channel;
    const int rc = find_channel(work, opening->channel_id,
                                is_command ? CHANNEL_WRITE : CHANNEL_READ, &channel);
    if (rc != 0) {
        return rc;
    }
    /* Whoever can read a bot's message can press its buttons. */
    if (opening->sequence == 0 || trigger->type == INTERACTION_MESSAGE_SHORTCUT) {
        return views_check_app(work, bot_id);
    }
    return strcmp(opening->channel_id, direct_id) == 0
               ? check_answer(work, &channel, opening->sequence)
               : 0;
}

/* A stack may have been opened from a modal of another one. */
static uint64_t find_first_stack(struct ledger *ledger, uint64_t stack)
{
    for (size_t i = 0; i < ledger->count; i++) {
        const struct ledger_entry *use = ledger_find(ledger, LEDGER_USE, stack);
        if (use == NULL || use->stack == 0) {
            break;
        }
        stack = use->stack;
    }
    return stack;
}

int views_check_stack(const struct work *work, struct ledger *ledger, uint64_t stack)
{
    char direct_id[PRIVATE_ID_BYTES + 1];
    int rc = find_direct(work, ledger->bot_id, direct_id);
    if (rc != 0) {
        return rc;
    }
    const uint64_t sequence =
        view_sequence_of(bytes_of_text(direct_id), find_first_stack(ledger, stack));
    struct trigger trigger;
    rc = views_find_trigger(work, direct_id, sequence, VIEW_FOR_PERSON, &trigger);
    rc = rc == 0 ? check_trigger(work, &trigger, ledger->bot_id, direct_id) : rc;
    message_unref(trigger.message);
    return rc == ERR_ACCESS || rc == ERR_TRIMMED ? ERR_NOT_FOUND : rc;
}
