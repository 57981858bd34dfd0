/* Describes a command in one line, for `-dump-log`. */
#include "chat/admin_events/admin_event.h"
#include "chat/command_fields.h"
#include "chat/command_options.h"

#include <inttypes.h>

/* Shows only the size of a field that may hold a message. */
static void describe_fields(const struct command_type *type, const struct command *command,
                            struct buf *out)
{
    for (size_t i = 0; i < command_field_count(type); i++) {
        const struct command_field *field = &type->fields[i];
        struct bytes value = command_field_get(command, field);
        if (field->size_max == COMMAND_PAYLOAD_BYTES_MAX) {
            buf_printf(out, " %s_bytes=%zu", field->name, value.size);
        } else {
            buf_printf(out, " %s=", field->name);
            command_describe_text(value, out);
        }
    }
}

static void describe_options(const struct command *command, struct buf *out)
{
    for (size_t i = 0; i < COMMAND_OPTIONS_MAX; i++) {
        uint64_t value = command_option_get(command, &command_options[i]);
        if (value != 0) {
            buf_printf(out, " %s=%" PRIu64, command_options[i].name, value);
        }
    }
}

void command_describe(struct bytes data, struct buf *out)
{
    if (data.size == 0) {
        buf_append_text(out, "no-op");
        return;
    }
    struct command command;
    int rc = command_decode(data, &command);
    if (rc != 0) {
        buf_printf(out, "undecodable command of %zu bytes: %s", data.size, error_text(rc));
        return;
    }
    const struct command_type *type = command_type_find(command.kind);
    buf_printf(out, "%s timestamp_ms=%" PRId64, type->name, command.timestamp_ms);
    if (command.guard.as_of != 0) {
        buf_printf(out, " authorized_at=%" PRIu64, command.guard.as_of);
    }
    if (command.sender_id.size > 0) {
        buf_append_text(out, " sender_id=");
        command_describe_text(command.sender_id, out);
        buf_append_text(out, command.has_reaction_share ? " has_reaction_share=1" : "");
    }
    if (command.mentions.size > 0) {
        buf_printf(out, " mentions_bytes=%zu", command.mentions.size);
    }
    struct admin_event event;
    if (admin_event_decode(command.event, &event) == 0) {
        buf_append_text(out, " event_method=");
        command_describe_text(event.method, out);
        buf_append_text(out, " event_actor_id=");
        command_describe_text(event.actor_id, out);
    }
    if (type->describe != NULL) {
        type->describe(&command, out);
    } else {
        describe_fields(type, &command, out);
        describe_options(&command, out);
    }
}
