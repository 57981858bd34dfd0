/* Anybody who may edit a message can keep or remove its cards. Only new ones are restricted. */
#include "chat/link_previews/apply_cards.h"

#include "base/errors.h"
#include "chat/link_previews/cards.h"
#include "chat/link_previews/setting.h"
#include "chat/messages/apply_kinds.h"
#include "store/message_extras.h"

static bool is_outsider(struct record_access *records, struct bytes id)
{
    struct account account;
    return account_is_id(id) && records_get_account(records, id, &account) &&
           (account_is_guest(&account) || account_is_end_user(&account));
}

static enum command_outcome check_new(struct record_access *records, const struct command *message)
{
    if (!records_has_link_previews(records)) {
        return COMMAND_LINK_PREVIEWS_DISABLED;
    }
    return is_outsider(records, message->author_id) || is_outsider(records, message->sender_id)
               ? COMMAND_FORBIDDEN
               : COMMAND_OK;
}

void records_drop_refused_cards(struct record_access *records, struct command *message)
{
    if (message->link_previews.size > 0 && check_new(records, message) != COMMAND_OK) {
        message->link_previews = (struct bytes){0};
    }
}

/* Returns whether a card is new. A reference to one that has been removed meanwhile is left out, so
 * that the edit's text is not lost. */
static bool resolve(struct bytes given, struct bytes stored, struct buf *out)
{
    bool has_new = false;
    for (struct link_card card, before; link_cards_next(&given, &card);) {
        const bool is_known = link_cards_find(stored, card.url, &before);
        if (!card.is_reference) {
            has_new |= !is_known || !link_card_equals(&card, &before);
            link_cards_add(out, &card);
        } else if (is_known) {
            link_cards_add(out, &before);
        }
    }
    return has_new;
}

int apply_resolve_cards(struct chat *chat, struct overlay_channel *channel, struct command *message,
                        struct buf *memory, enum command_outcome *outcome)
{
    if (message->link_previews.size == 0) {
        return 0;
    }
    struct message *latest = NULL;
    if (message->message_kind == MESSAGE_EDIT) {
        const int rc = apply_find_latest_version(chat, channel, message->target_sequence, &latest);
        if (rc != 0) { /* a missing target is refused later */
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    const struct bytes stored =
        latest != NULL ? message_extras_link_previews(message_extras(latest)) : (struct bytes){0};
    struct record_access records = {.chat = chat};
    if (resolve(message->link_previews, stored, memory)) {
        *outcome = check_new(&records, message);
    }
    message_unref(latest);
    message->link_previews = buf_bytes(memory);
    records_fail(&records, buf_failed(memory) ? ERR_NOMEM : 0);
    return records_finish(&records);
}
