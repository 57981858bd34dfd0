/* The command that adds or deletes a custom emoji. */
#include "base/errors.h"
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/emoji/emoji.h"

#define FIELDS_BYTES_MAX 512 /* of a change or an emoji, apart from the image */
#define NO_BYTES ((struct bytes){0})

static_assert(EMOJI_NAME_BYTES_MAX + 2 <= COMMAND_REACTION_BYTES_MAX, "a reaction holds :name:");

static struct record_key share_key(struct bytes creator_id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(creator_id, subject);
    return RECORD_KEY(emoji_share_record, subject);
}

/* A salvage may apply the log to counts that were lost. */
static uint64_t adjust(uint64_t value, uint64_t amount, bool is_added)
{
    return is_added ? value + amount : value - (amount < value ? amount : value);
}

static void count(struct record_access *records, struct bytes creator_id, struct emoji_usage amount,
                  bool is_added)
{
    const struct record_type *const types[] = {&emoji_share_record, &emoji_total_record};
    const struct record_key keys[] = {share_key(creator_id), RECORD_KEY(emoji_total_record)};
    for (size_t i = 0; i < 2; i++) {
        struct emoji_usage usage;
        records_get_value(records, types[i], &usage, keys[i]);
        usage.count = adjust(usage.count, amount.count, is_added);
        usage.bytes = adjust(usage.bytes, amount.bytes, is_added);
        usage.names = adjust(usage.names, amount.names, is_added);
        records_put_value(records, types[i], usage.names > 0 ? &usage : NULL, keys[i]);
    }
}

/* ---- aliases ---- */

static size_t count_aliases(struct record_access *records, struct bytes target)
{
    struct bytes rest = records_get(records, RECORD_KEY(emoji_aliases_record, target));
    size_t found = 0;
    for (struct bytes name; account_list_next(&rest, &name);) {
        found++;
    }
    return found;
}

static void append_name(struct buf *list, struct bytes name)
{
    buf_append(list, name.data, name.size);
    buf_append_byte(list, 0);
}

static void index_alias(struct record_access *records, struct bytes target, struct bytes alias,
                        bool is_added)
{
    const struct record_key key = RECORD_KEY(emoji_aliases_record, target);
    struct bytes rest = records_get(records, key);
    struct buf list = {0};
    for (struct bytes name; account_list_next(&rest, &name);) {
        if (is_added && bytes_compare(alias, name) < 0) {
            append_name(&list, alias);
            is_added = false;
        }
        if (!bytes_equal(name, alias)) {
            append_name(&list, name);
        }
    }
    if (is_added) {
        append_name(&list, alias);
    }
    records_put_buf(records, key, &list);
}

/* ---- adding ---- */

static enum command_outcome check_limits(struct record_access *records, const struct emoji *emoji,
                                         bool is_admin, bool is_new_name)
{
    struct emoji_usage share;
    struct emoji_usage total;
    records_get_value(records, &emoji_share_record, &share, share_key(emoji->creator_id));
    RECORDS_GET(records, &total, emoji_total_record);
    const bool is_share_full = share.count >= EMOJI_SHARE_COUNT_MAX ||
                               share.bytes + emoji->size_bytes > EMOJI_SHARE_BYTES_MAX ||
                               share.names >= EMOJI_SHARE_NAMES_MAX;
    if (is_share_full && !is_admin) {
        return COMMAND_EMOJI_SHARE_FULL;
    }
    const bool is_full =
        total.count >= EMOJI_COUNT_MAX || total.bytes + emoji->size_bytes > EMOJI_BYTES_MAX;
    const bool lacks_names =
        is_new_name && total.names >= (is_admin ? EMOJI_NAMES_MAX : EMOJI_NAMES_MAX / 2);
    const bool is_target_full = emoji_has_custom_target(emoji) &&
                                count_aliases(records, emoji->alias_of) >= EMOJI_ALIASES_MAX;
    return is_full || lacks_names || is_target_full ? COMMAND_TOO_MANY_EMOJI : COMMAND_OK;
}

/* False: the target does not exist. */
static bool make_emoji(struct record_access *records, const struct emoji_change *change,
                       uint8_t memory[ACCOUNT_KEY_BYTES], struct emoji *out)
{
    struct emoji target = {0};
    *out = (struct emoji){.creator_id = change->actor_id};
    if (change->operation == EMOJI_ADD_IMAGE) {
        out->version = emoji_version_of(change->content, memory);
        out->size_bytes = change->content.size;
        return true;
    }
    if (change->operation == EMOJI_ADD_ALIAS &&
        !RECORDS_FIND(records, &target, emoji_record, change->content)) {
        return false;
    }
    out->alias_of = emoji_image_name(change->content, &target);
    out->version = target.version;
    return true;
}

static enum command_outcome add(struct record_access *records, const struct emoji_change *change,
                                struct buf *result)
{
    const struct bytes name = change->name;
    const struct bytes former_id = records_get(records, RECORD_KEY(emoji_deleted_record, name));
    uint8_t memory[ACCOUNT_KEY_BYTES];
    struct emoji emoji;
    if (RECORDS_FIND(records, &emoji, emoji_record, name)) {
        return COMMAND_EMOJI_EXISTS;
    }
    if (former_id.size > 0 && change->is_admin == 0) {
        return COMMAND_EMOJI_WAS_DELETED;
    }
    if (!make_emoji(records, change, memory, &emoji)) {
        return COMMAND_EMOJI_NOT_FOUND;
    }
    const enum command_outcome outcome =
        check_limits(records, &emoji, change->is_admin != 0, former_id.size == 0);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (former_id.size > 0) {
        records_put(records, RECORD_KEY(emoji_deleted_record, name), NO_BYTES);
        count(records, former_id, (struct emoji_usage){.names = 1}, false);
    }
    if (change->operation == EMOJI_ADD_IMAGE) {
        records_put(records, RECORD_KEY(emoji_image_record, name), change->content);
    } else if (emoji_has_custom_target(&emoji)) {
        index_alias(records, emoji.alias_of, name, true);
    }
    RECORDS_PUT(records, &emoji, emoji_record, name);
    count(records, emoji.creator_id, (struct emoji_usage){1, emoji.size_bytes, 1}, true);
    RECORD_ENCODE(emoji_record, &emoji, result);
    return COMMAND_OK;
}

/* ---- deleting ---- */

static void retire(struct record_access *records, struct bytes name, const struct emoji *emoji)
{
    records_put(records, RECORD_KEY(emoji_record, name), NO_BYTES);
    records_put(records, RECORD_KEY(emoji_deleted_record, name), emoji->creator_id);
    count(records, emoji->creator_id, (struct emoji_usage){1, emoji->size_bytes, 0}, false);
}

static void delete_image(struct record_access *records, struct bytes name)
{
    struct bytes rest = records_get(records, RECORD_KEY(emoji_aliases_record, name));
    for (struct bytes alias; account_list_next(&rest, &alias);) {
        struct emoji emoji;
        if (emoji_is_name(alias) && RECORDS_FIND(records, &emoji, emoji_record, alias)) {
            retire(records, alias, &emoji);
        }
    }
    records_put(records, RECORD_KEY(emoji_aliases_record, name), NO_BYTES);
    records_put(records, RECORD_KEY(emoji_image_record, name), NO_BYTES);
}

static enum command_outcome delete_emoji(struct record_access *records,
                                         const struct emoji_change *change)
{
    struct emoji emoji;
    if (!RECORDS_FIND(records, &emoji, emoji_record, change->name)) {
        return COMMAND_EMOJI_NOT_FOUND;
    }
    if (change->is_admin == 0 && !bytes_equal(emoji.creator_id, change->actor_id)) {
        return COMMAND_NOT_EMOJI_CREATOR;
    }
    retire(records, change->name, &emoji);
    if (emoji.alias_of.size == 0) {
        delete_image(records, change->name);
    } else if (emoji_has_custom_target(&emoji)) {
        index_alias(records, emoji.alias_of, change->name, false);
    }
    return COMMAND_OK;
}

/* ---- the row ---- */

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct buf *result = &chat->applier.result;
    struct emoji_change change;
    buf_reset(result);
    const unsigned format = chat->applier.working.command_format;
    if (emoji_change_decode(command->value, &change) != 0 ||
        !emoji_fits_format(change.name, format) ||
        (change.operation == EMOJI_ADD_ALIAS && !emoji_fits_format(change.content, format))) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.operation == EMOJI_DELETE) {
        out->outcome = delete_emoji(&records, &change);
    } else {
        out->outcome = add(&records, &change, result);
    }
    out->items = buf_bytes(result);
    records_fail(&records, buf_failed(result) ? ERR_NOMEM : 0);
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    struct emoji_change change;
    const bool is_deletion =
        emoji_change_decode(command->value, &change) == 0 && change.operation == EMOJI_DELETE;
    return command_footprint_of(is_deletion ? FOOTPRINT_FREES : FOOTPRINT_GROWS, 6);
}

static void describe(const struct command *command, struct buf *out)
{
    static const char *const operations[] = {"add_image", "add_alias", "add_standard_alias",
                                             "delete"};
    struct emoji_change change;
    if (emoji_change_decode(command->value, &change) != 0) {
        return;
    }
    buf_printf(out, " operation=%s name=", operations[change.operation - 1]);
    command_describe_text(change.name, out);
    buf_append_text(out, " actor_id=");
    command_describe_text(change.actor_id, out);
    if (change.operation == EMOJI_ADD_IMAGE) {
        buf_printf(out, " image_bytes=%zu", change.content.size);
    } else if (change.operation != EMOJI_DELETE) {
        buf_append_text(out, " alias_of=");
        command_describe_text(change.content, out);
    }
}

const struct command_type emoji_commands[] = {
    {
        .number = COMMAND_EMOJI,
        .name = "emoji",
        .format = 12,
        .fields = {COMMAND_FIELD(value, EMOJI_IMAGE_BYTES_MAX + FIELDS_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
        .result_items_bytes_max = FIELDS_BYTES_MAX,
    },
    {0},
};
