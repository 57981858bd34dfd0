/* A name means its bound channel, or else the one with that id, or else the only approved one. */
#include "services/channel_names/channel_names.h"

#include "base/errors.h"
#include "chat/channel_names/name_queries.h"
#include "chat/channel_names/names.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <stdio.h>
#include <string.h>

/* The first error stays in `rc`, and nothing is found after it. */
struct search {
    struct chat *chat;
    const struct channel_lister *lister;
    struct bytes digest;
    struct name_binding binding; /* zeroed: there is none */
    struct channel_info id;      /* has the name as its id, or had it; maybe in the trash */
    uint64_t id_life;            /* 0: there is none */
    struct buf memory;           /* of the latest approval */
    int rc;
    /* The channels with this approved name, apart from the bound one. */
    size_t listed_count;
    bool has_namesake;     /* one of them is not `id` */
    size_t count;          /* those that still have it, and are approved for this bot */
    uint64_t usable_index; /* the first approval among those that the bot can use */
    struct resolved_name approved;
};

bool names_may_use_public(const struct access_view *view, struct bytes id)
{
    const struct channel_facts any_public = {0};
    const struct caller_facts caller = channel_access_describe(view, id);
    return channel_allows(&any_public, &caller, CHANNEL_READ) ||
           channel_allows(&any_public, &caller, CHANNEL_POST);
}

static bool is_found(struct search *search, int rc)
{
    search->rc = search->rc == 0 && rc != ERR_NOT_FOUND ? rc : search->rc;
    return rc == 0 && search->rc == 0;
}

static bool is_usable(struct search *search, const char *stored_id)
{
    const struct bytes id = bytes_of_text(stored_id);
    struct channel_info own;
    return conversation_is_marked(id)
               ? is_found(search, channel_lister_find(search->chat, search->lister, id, &own))
               : names_may_use_public(&search->lister->view, id);
}

static bool find_live(struct search *search, struct bytes stored_id, uint64_t life,
                      struct channel_info *out)
{
    return is_found(search, chat_find_recorded_channel(search->chat, stored_id, out)) &&
           channel_info_life(out) == life && !out->is_trashed;
}

static struct name_approval read_approval(struct search *search, uint64_t life)
{
    struct name_approval approval;
    const int rc = CHAT_FIND(search->chat, &search->memory, &approval, name_approval_record, life);
    return is_found(search, rc) ? approval : (struct name_approval){0};
}

static struct resolved_name resolved_of(const struct channel_info *channel)
{
    struct resolved_name resolved = {.life = channel_info_life(channel)};
    memcpy(resolved.stored_id, channel->id, sizeof(resolved.stored_id));
    return resolved;
}

static void consider(struct search *search, uint64_t life)
{
    const struct name_approval approval = read_approval(search, life);
    struct channel_info channel;
    if (life == search->binding.life || !name_approval_covers(&approval, search->lister->reader) ||
        !find_live(search, approval.stored_id, life, &channel)) {
        return;
    }
    const struct name_digest now = name_digest_of(bytes_of_text(channel.name));
    if (!bytes_equal(name_digest_bytes(&now), search->digest)) {
        return;
    }
    search->count++;
    search->approved = resolved_of(&channel);
    if (approval.index < search->usable_index && is_usable(search, channel.id)) {
        search->usable_index = approval.index;
    }
}

/* Leaves `approved` zeroed unless there is exactly one. */
static void find_approved(struct search *search)
{
    const struct record_key prefix = RECORD_PREFIX(approved_name_record, search->digest);
    struct record_key key = {0};
    struct key_parts parts;
    while (is_found(search, chat_next_record(search->chat, &prefix, &key, NULL)) &&
           record_key_parse(&approved_name_record, record_key_bytes(&key), &parts) &&
           ++search->listed_count <= NAME_CHANNELS_MAX) {
        search->has_namesake |= parts.life != search->id_life;
        consider(search, parts.life);
    }
    if (search->count > 1 || search->listed_count > NAME_CHANNELS_MAX) {
        search->approved = (struct resolved_name){0};
    }
}

static bool is_id_approved(struct search *search)
{
    const struct name_approval approval = read_approval(search, search->id_life);
    return !search->id.is_trashed && name_approval_covers(&approval, search->lister->reader);
}

/* Any member can create an id. So one without an approval does not take a name that had a meaning.
 * One that has the name keeps it in the trash, from which it may return. */
static struct resolved_name resolve_anew(struct search *search, struct bytes name)
{
    const bool was_bound = search->binding.life != 0;
    find_approved(search);
    const bool is_first = !was_bound && search->id_life <= search->usable_index;
    const bool is_id = search->id_life != 0 && (is_first || is_id_approved(search));
    struct resolved_name found = is_id ? resolved_of(&search->id) : search->approved;
    const bool is_plain_id =
        !was_bound && !search->has_namesake && bytes_equal(bytes_of_text(found.stored_id), name);
    found.is_reserved = was_bound || search->usable_index != UINT64_MAX ||
                        (found.life != 0 && is_usable(search, found.stored_id));
    found.needs_binding = !is_plain_id && !(is_id && search->id.is_trashed);
    return found;
}

/* A binding of "#Ops" also holds for "#ops", unless that is the id of a channel in its own right.
 */
static bool is_separate_id(struct search *search, struct bytes name)
{
    if (search->id_life == 0 || search->binding.spelling == name_spelling_of(name)) {
        return false;
    }
    if (search->id_life > search->binding.index) {
        return is_id_approved(search);
    }
    struct search unbound = *search;
    unbound.binding = (struct name_binding){0};
    unbound.memory = (struct buf){0};
    const bool is_id = resolve_anew(&unbound, name).life == search->id_life;
    buf_finish(&unbound.memory);
    return is_found(search, unbound.rc) && is_id;
}

static struct resolved_name resolve_bound(struct search *search, struct bytes name)
{
    const struct name_binding *binding = &search->binding;
    struct channel_info channel;
    if (binding->life == search->id_life || is_separate_id(search, name)) {
        return resolved_of(&search->id);
    }
    if (!find_live(search, binding->stored_id, binding->life, &channel)) {
        return resolve_anew(search, name);
    }
    const struct name_approval approval = read_approval(search, binding->life);
    if (!name_binding_is_released(binding, search->digest, &approval)) {
        return resolved_of(&channel);
    }
    const struct resolved_name successor = resolve_anew(search, name);
    return successor.life != 0 ? successor : resolved_of(&channel);
}

static struct resolved_name resolve(struct search *search, struct bytes name)
{
    if (name.size <= COMMAND_ID_BYTES_MAX &&
        is_found(search, chat_find_recorded_channel(search->chat, name, &search->id))) {
        search->id_life = channel_info_life(&search->id);
    }
    if (search->binding.life == 0) {
        return resolve_anew(search, name);
    }
    struct resolved_name found = resolve_bound(search, name);
    found.is_reserved = true;
    return found;
}

int names_resolve(struct chat *chat, const struct channel_lister *lister, struct bytes name,
                  struct resolved_name *out)
{
    const struct name_digest digest = name_digest_of(name);
    struct search search = {.chat = chat,
                            .lister = lister,
                            .digest = name_digest_bytes(&digest),
                            .usable_index = UINT64_MAX};
    SCOPED(buf) memory = {};
    search.rc = CHAT_READ(chat, &memory, &search.binding, name_binding_record, lister->reader,
                          search.digest);
    if (search.rc == 0) {
        *out = resolve(&search, name);
    }
    buf_finish(&search.memory);
    return search.rc;
}

/* ---- the name of a channel ---- */

static bool is_slack_name(const char *name)
{
    for (const char *at = name; *at != '\0'; at++) {
        if ((uint8_t)*at < 0x80 && strchr("abcdefghijklmnopqrstuvwxyz0123456789-_", *at) == NULL) {
            return false;
        }
    }
    return name[0] != '\0' && strlen(name) <= COMMAND_ID_BYTES_MAX;
}

/* Its id, also a former one. A channel that was created private has only its display name. */
static int find_default_name(struct chat *chat, const struct channel_info *channel,
                             char out[COMMAND_NAME_BYTES_MAX + 1])
{
    SCOPED(buf) memory = {};
    struct conversation conversation = {0};
    int rc = 0;
    struct bytes name = bytes_of_text(channel->id);
    if (channel_is_private(channel)) {
        rc = CHAT_READ(chat, &memory, &conversation, conversation_record,
                       channel_info_life(channel));
        name =
            conversation.former_id.size > 0 ? conversation.former_id : bytes_of_text(channel->name);
    }
    const bool is_direct = (conversation.flags & CONVERSATION_IS_DIRECT) != 0;
    (void)snprintf(out, COMMAND_NAME_BYTES_MAX + 1, "%.*s", is_direct ? 0 : (int)name.size,
                   (const char *)name.data);
    return rc;
}

int names_describe(struct chat *chat, const struct channel_lister *lister,
                   const struct channel_info *channel, char out[COMMAND_NAME_BYTES_MAX + 1])
{
    const uint64_t life = channel_info_life(channel);
    struct resolved_name resolved = {0};
    int rc = find_default_name(chat, channel, out);
    if (rc != 0 || out[0] == '\0') {
        return rc;
    }
    if (strcmp(out, channel->name) != 0 && is_slack_name(channel->name)) {
        rc = names_resolve(chat, lister, bytes_of_text(channel->name), &resolved);
    }
    if (rc != 0 || resolved.life == life) {
        memcpy(out, channel->name, strlen(channel->name) + 1);
        return rc;
    }
    rc = names_resolve(chat, lister, bytes_of_text(out), &resolved);
    if (resolved.life != life && resolved.is_reserved) {
        out[0] = '\0';
    }
    return rc;
}
