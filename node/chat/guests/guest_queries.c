/* Reads the records of guests. */
#include "base/errors.h"
#include "chat/accounts/account_command.h"
#include "chat/guests/guest.h"
#include "chat/records/record_queries.h"

static int add_channel(void *context, struct bytes key, struct bytes id)
{
    (void)key;
    account_list_add(context, id);
    return buf_failed(context) ? ERR_NOMEM : 0;
}

int chat_list_guest_channels(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                             struct buf *out)
{
    return chat_walk_records(chat, NULL, RECORD_PREFIX(guest_channel_record, subject),
                             ACCOUNT_GUEST_CHANNELS_MAX, add_channel, out);
}

/* `parts` has views of `key`. */
static int find_first(struct chat *chat, const struct record_type *type, struct record_key *key,
                      struct key_parts *parts)
{
    const struct record_key prefix = RECORD_PREFIX(*type);
    *key = (struct record_key){0};
    int rc = chat_next_record(chat, &prefix, key, NULL);
    return rc == 0 && !record_key_parse(type, record_key_bytes(key), parts) ? ERR_CORRUPT : rc;
}

int guest_find_step(struct chat *chat, uint64_t now_ms, struct buf *out)
{
    struct account_change change = {
        .operation = ACCOUNT_END_GUEST, .is_extended = true, .is_of_guests = true};
    struct record_key key;
    struct key_parts parts;
    int rc = find_first(chat, &guest_end_record, &key, &parts);
    if (rc == ERR_NOT_FOUND || (rc == 0 && parts.number > now_ms)) {
        change.operation = ACCOUNT_MARK_GUEST;
        rc = find_first(chat, &guest_marking_record, &key, &parts);
    }
    if (rc != 0) {
        return rc;
    }
    change.user_id = parts.person;
    account_change_append_command(&change, out);
    return buf_failed(out) ? ERR_NOMEM : 0;
}
