/* Writes the record of a trashed channel, and its entries in the index. */
#include "chat/trash/apply_trashed.h"

#include "chat/channels/apply_access.h"

void records_put_trashed(struct record_access *records, uint64_t life,
                         const struct trashed *trashed, bool is_added)
{
    const struct bytes id = trashed->stored_id;
    const struct bytes value = is_added ? id : (struct bytes){0};
    RECORDS_PUT(records, is_added ? trashed : NULL, trashed_record, life);
    records_put(records, RECORD_KEY(trash_index_record, TRASH_ALL, id, life), value);
    if (trashed->keeper.size > 0) {
        records_put(records, RECORD_KEY(trash_index_record, trashed->keeper.data, id, life), value);
    }
}

struct trashed records_take_trashed(struct record_access *records,
                                    const struct overlay_channel *channel)
{
    struct trashed trashed = {.stored_id = channel_id(channel)};
    (void)RECORDS_FIND(records, &trashed, trashed_record, apply_life_of(channel));
    records_put_trashed(records, apply_life_of(channel), &trashed, false);
    return trashed;
}

int apply_forget_trashed(struct chat *chat, struct overlay_channel *channel)
{
    if (!channel->state.is_trashed) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    channel->pins++;
    (void)records_take_trashed(&records, channel);
    channel->pins--;
    return records_finish(&records);
}

void records_set_keeper(struct record_access *records, const struct overlay_channel *channel,
                        struct bytes owner)
{
    struct trashed trashed = records_take_trashed(records, channel);
    trashed.keeper = owner;
    records_put_trashed(records, apply_life_of(channel), &trashed, true);
}
