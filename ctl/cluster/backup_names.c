/* Two hash tables of ids. */
#include "cluster/backup_names.h"

#include "base/errors.h"
#include "chat/attention/attention.h"
#include "chat/channels/conversation.h"
#include "chat/messages/records.h"

static json_t *find(const json_t *table, struct bytes key)
{
    return key.size > 0 ? json_object_getn(table, key.data, key.size) : NULL;
}

static int add(json_t **table, struct bytes key, json_t *id)
{
    if (*table == NULL) {
        *table = json_object();
    }
    return json_object_setn_nocheck(*table, key.data, key.size, id) == 0 ? 0 : ERR_NOMEM;
}

int backup_names_add_channel(struct backup_names *names, const struct store_channel *channel)
{
    const uint64_t life = channel_life(channel->number, channel->state.created_index);
    const struct bytes plain_id = conversation_plain_id(channel->id);
    json_auto_t *id = json_stringn_nocheck(plain_id.data, plain_id.size);
    return add(&names->channels, (struct bytes){&life, sizeof(life)}, id);
}

int backup_names_add_user(struct backup_names *names, struct bytes user_id)
{
    const struct reader_key reader = reader_key_of(user_id);
    const struct bytes reader_bytes = {reader.bytes, sizeof(reader.bytes)};
    if (user_id.size == 0 || find(names->users, reader_bytes) != NULL) {
        return 0;
    }
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    json_auto_t *id = json_stringn_nocheck(user_id.data, user_id.size);
    const int rc = add(&names->users, reader_bytes, id);
    return rc != 0 ? rc : add(&names->users, (struct bytes){subject, sizeof(subject)}, id);
}

void backup_names_finish(struct backup_names *names)
{
    json_decref(names->channels);
    json_decref(names->users);
}

json_t *backup_names_find_channel(const struct backup_names *names, uint64_t life)
{
    return find(names->channels, (struct bytes){&life, sizeof(life)});
}

json_t *backup_names_find_user(const struct backup_names *names, struct bytes digest)
{
    return find(names->users, digest);
}
