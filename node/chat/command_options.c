/* The table of options, and their encoding. */
#include "chat/command_options.h"

#include "base/errors.h"
#include "chat/attention/additions.h"
#include "chat/attention/attention.h"
#include "chat/files/file.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata.h"
#include "chat/policy/policy.h"
#include "store/message_extras.h"

#include <stddef.h>
#include <string.h>

static bool is_reach(uint64_t value)
{
    return (value & REACH_PRIVATE) != 0;
}

static bool is_stated(uint64_t value)
{
    return (value & SENDER_IS_STATED) != 0;
}

static bool is_setting(uint64_t value)
{
    return value % ATTENTION_HIDES <= ATTENTION_NONE;
}

#define KIND(name) (UINT64_C(1) << COMMAND_##name)
#define ALL_KINDS .kinds = 0
#define OPTION(its_number, its_name, member, its_max, its_format, ...) \
    {.number = (its_number),                                           \
     .name = (its_name),                                               \
     .offset = offsetof(struct command, member),                       \
     .size = sizeof(((struct command *)NULL)->member),                 \
     .max = (its_max),                                                 \
     .format = (its_format),                                           \
     __VA_ARGS__}

/* A released row never changes. A later kind has no options of its own: they go into its value. */
const struct command_option command_options[] = {
    OPTION(1, "kind", message_kind, UINT8_MAX, 3, ALL_KINDS),
    OPTION(2, "target_sequence", target_sequence, UINT64_MAX, 3, ALL_KINDS),
    OPTION(3, "is_id_of_author", is_id_of_author, 1, 3, ALL_KINDS),
    OPTION(4, "sequence", sequence, UINT64_MAX, 3, ALL_KINDS),
    OPTION(5, "retention", has_retention, 1, 3, ALL_KINDS),
    OPTION(6, "max_messages", retention.max_messages, UINT64_MAX, 3, ALL_KINDS),
    OPTION(7, "max_bytes", retention.max_bytes, UINT64_MAX, 3, ALL_KINDS),
    OPTION(8, "max_age_ms", retention.max_age_ms, UINT64_MAX, 3, ALL_KINDS),
    OPTION(9, "dedupe_window_ms", retention.dedupe_window_ms, UINT64_MAX, 3, ALL_KINDS),
    OPTION(10, "expire_newest", retention.expire_newest, 1, 4, ALL_KINDS),
    OPTION(11, "resets_time", resets_time, 1, 4, ALL_KINDS),
    /* Releases print this one without a name of its own. */
    OPTION(32, "option", is_moderator, 1, 3, ALL_KINDS),
    OPTION(33, "reach", reach, (REACH_ACCESS << 1) - 1, 6, ALL_KINDS, .is_valid = is_reach,
           .raises_batch = true),
    OPTION(34, "flags", flags, (CONVERSATION_NEEDS_ACCOUNTS << 1) - 1, 6, ALL_KINDS),
    OPTION(35, "files", file_ids.size, MESSAGE_FILES_MAX, 7, ALL_KINDS, .unit = FILE_ID_BYTES,
           .raises_batch = true),
    OPTION(36, "share", share, UINT64_MAX, 9, .kinds = KIND(FILE) | KIND(HOOK)),
    /* It is valid only with mentions, and those need format 10. */
    OPTION(37, "thread", thread, THREAD_AND_CHANNEL, 3, .kinds = KIND(SEND_MESSAGE)),
    OPTION(38, "operation", operation, ATTENTION_ARCHIVE, 10, .kinds = KIND(ATTEND)),
    OPTION(39, "setting", setting, ATTENTION_HIDES | ATTENTION_NONE, 10, .kinds = KIND(ATTEND),
           .is_valid = is_setting),
    OPTION(40, "is_creator_only", is_creator_only, 1, 10,
           .kinds = KIND(ATTEND) | KIND(UPDATE_CHANNEL)),
    OPTION(41, "minds_leavers", minds_leavers, 1, 10,
           .kinds = KIND(REMOVE_MEMBER) | KIND(SET_OWNER) | KIND(ACCOUNT) | KIND(HOOK)),
    OPTION(42, "is_import", is_import, 1, 10, .kinds = KIND(FILE)),
    OPTION(43, "is_of_bucket", is_of_bucket, 1, 10, .kinds = KIND(FILE)),
    OPTION(44, "event", event.size, COMMAND_EVENT_BYTES_MAX, 11, ALL_KINDS),
    OPTION(45, "claims", claims, (SENDER_HAS_CREATE << 1) - 1, 11,
           .kinds = KIND(SEND_MESSAGE) | KIND(SET_TOPIC) | KIND(ATTEND) | KIND(CREATE_CHANNEL),
           .is_valid = is_stated, .raises_batch = true),
    OPTION(46, "is_indexed", is_indexed, 1, 11, .kinds = KIND(ATTEND)),
    OPTION(47, "is_from_trash", is_from_trash, 1, 11, .kinds = KIND(DELETE_CHANNEL)),
    OPTION(48, "attempt", attempt, UINT64_MAX, 11, .kinds = KIND(FILE)),
    OPTION(49, "extras", extras.size, MESSAGE_EXTRAS_BYTES_MAX, 11, .kinds = KIND(SEND_MESSAGE),
           .raises_batch = true),
    OPTION(50, "about_reach", about_reach, (REACH_ACCESS << 1) - 1, 11, .kinds = KIND(SEND_MESSAGE),
           .is_valid = is_reach, .raises_batch = true),
    OPTION(51, "has_rich_extras", has_rich_extras, 1, 12, .kinds = KIND(SEND_MESSAGE),
           .raises_batch = true),
    OPTION(52, "is_by_admin", is_by_admin, 1, 12,
           .kinds = KIND(CREATE_CHANNEL) | KIND(UPDATE_CHANNEL) | KIND(CREATE_PRIVATE) |
                    KIND(ADD_MEMBERS) | KIND(REMOVE_MEMBER) | KIND(CHANGE_JOINS)),
    OPTION(53, "replaced_sequence", replaced_sequence, UINT64_MAX, 12, .kinds = KIND(SEND_MESSAGE),
           .raises_batch = true),
    OPTION(54, "adder", adder, ADDER_IS_EXEMPT, 13,
           .kinds =
               KIND(CREATE_PRIVATE) | KIND(ADD_MEMBERS) | KIND(CHANGE_JOINS) | KIND(MAKE_PRIVATE)),
    OPTION(55, "resumption", resumption, UINT64_MAX, 13, .kinds = KIND(FILE)),
    OPTION(56, "erases_earlier", erases_earlier, 1, 14, .kinds = KIND(SEND_MESSAGE),
           .raises_batch = true),
    OPTION(57, "metadata", metadata.size, METADATA_BYTES_MAX, 14,
           .kinds =
               KIND(SEND_MESSAGE) | KIND(CREATE_PRIVATE) | KIND(SCHEDULED) | KIND(IMPORT_CHANNEL),
           .raises_batch = true),
    OPTION(58, "shares_reads", shares_reads, 1, 14,
           .kinds = KIND(CREATE_PRIVATE) | KIND(IMPORT_CHANNEL)),
    OPTION(59, "has_metadata", has_metadata, 1, 14, .kinds = KIND(IMPORT_MESSAGES)),
    OPTION(60, "link_previews", link_previews.size, LINK_CARDS_BYTES_MAX, 14,
           .kinds = KIND(SEND_MESSAGE) | KIND(SCHEDULED), .raises_batch = true),
    OPTION(61, "duration_ms", duration_ms, UINT32_MAX, 14, .kinds = KIND(FILE)),
};

static inline uint64_t get(const struct command *command, const struct command_option *option)
{
    const void *member = (const char *)command + option->offset;
    uint64_t value = option->size == sizeof(uint8_t)    ? *(const uint8_t *)member
                     : option->size == sizeof(uint32_t) ? *(const uint32_t *)member
                                                        : *(const uint64_t *)member;
    return option->unit != 0 ? value / option->unit : value;
}

static void set(struct command *command, const struct command_option *option, uint64_t value)
{
    void *member = (char *)command + option->offset;
    value *= option->unit != 0 ? option->unit : 1;
    if (option->size == sizeof(uint8_t)) {
        *(uint8_t *)member = (uint8_t)value;
    } else if (option->size == sizeof(uint32_t)) {
        *(uint32_t *)member = (uint32_t)value;
    } else {
        *(uint64_t *)member = value;
    }
}

uint64_t command_option_get(const struct command *command, const struct command_option *option)
{
    return get(command, option);
}

size_t command_options_put(const struct command *command, uint8_t out[COMMAND_OPTIONS_BYTES_MAX],
                           uint8_t *format)
{
    size_t size = 0;
    /* Every message passes here. Unrolled, the loop is one test of a member for each row. */
#pragma GCC unroll 64
    for (size_t i = 0; i < COMMAND_OPTIONS_MAX; i++) {
        const struct command_option *option = &command_options[i];
        uint64_t value = get(command, option);
        if (value != 0) {
            size += fields_put(out + size, option->number, value);
            *format = option->format > *format ? option->format : *format;
        }
    }
    return size;
}

/* Every message passes here on each node. The numbers form two runs without gaps, so a row's place
 * follows from its distance to the first or the last one. */
static const struct command_option *find(uint64_t number)
{
    const size_t last = COMMAND_OPTIONS_MAX - 1;
    uint64_t at = number - 1;
    if (at > last || command_options[at].number != number) {
        at = last - (command_options[last].number - number);
    }
    return at <= last && command_options[at].number == number ? &command_options[at] : NULL;
}

static bool is_allowed(const struct command_option *option, unsigned kind, bool is_in_batch,
                       uint64_t value)
{
    return value <= option->max && (option->is_valid == NULL || option->is_valid(value)) &&
           (option->kinds == 0 || (kind < 64 && (option->kinds >> kind & 1) != 0)) &&
           (!is_in_batch || option->format == COMMAND_OPTIONS_FORMAT || option->raises_batch);
}

int command_options_take(struct bytes_reader *reader, bool is_in_batch, struct command *command,
                         uint8_t *format)
{
    const uint8_t *prefix = bytes_reader_take(reader, sizeof(uint32_t));
    size_t size = prefix != NULL ? load_u32(prefix) : 0;
    const uint8_t *data =
        size <= COMMAND_OPTIONS_BYTES_MAX ? bytes_reader_take(reader, size) : NULL;
    if (data == NULL || size == 0) {
        return ERR_CORRUPT;
    }
    struct bytes_reader options = bytes_reader_of((struct bytes){data, size});
    uint64_t number = 0, value;
    while (fields_take(&options, &number, &value)) {
        const struct command_option *option = find(number);
        if (option == NULL || !is_allowed(option, command->kind, is_in_batch, value)) {
            return ERR_CORRUPT;
        }
        set(command, option, value);
        *format = option->format > *format ? option->format : *format;
    }
    if (command->file_ids.size > 0) {
        command->file_ids.data = bytes_reader_take(reader, command->file_ids.size);
    }
    if (command->extras.size > 0) {
        command->extras.data = bytes_reader_take(reader, command->extras.size);
    }
    if (command->event.size > 0) {
        command->event.data = bytes_reader_take(reader, command->event.size);
    }
    if (command->metadata.size > 0) {
        command->metadata.data = bytes_reader_take(reader, command->metadata.size);
    }
    if (command->link_previews.size > 0) {
        command->link_previews.data = bytes_reader_take(reader, command->link_previews.size);
    }
    return options.failed || reader->failed ? ERR_CORRUPT : 0;
}
