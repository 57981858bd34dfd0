/* SetEmoji, DeleteEmoji, ListEmoji and GetEmoji. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/image.h"
#include "base/percent.h"
#include "base/unconst.h"
#include "chat/emoji/emoji.h"
#include "chat/records/record_queries.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "markup/markup.h"
#include "services/emoji/emoji.h"

#include <stdio.h>
#include <stdlib.h>

#define NAMES_MAX 100 /* in a ListEmojiRequest */
#define ESCAPED_BYTES (PERCENT_ESCAPE_BYTES * EMOJI_NAME_BYTES_MAX + 1)

static char *url_of(struct arena *arena, struct bytes name, struct bytes version)
{
    char digits[2 * EMOJI_VERSION_BYTES + 1];
    hex_write(version.data, version.size, digits);
    char escaped[ESCAPED_BYTES] = "";
    for (size_t i = 0, used = 0; i < name.size; i++) {
        const unsigned byte = ((const uint8_t *)name.data)[i];
        used += (size_t)snprintf(escaped + used, sizeof(escaped) - used,
                                 byte < 0x80 ? "%c" : "%%%02X", byte);
    }
    return arena_printf(arena, EMOJI_PATH "%s/%s", escaped, digits);
}

static int fill_emoji(struct work *work, struct bytes name, struct bytes value,
                      Raftogram__V1__Emoji *out)
{
    struct emoji emoji;
    const int rc = RECORD_DECODE(emoji_record, value, &emoji);
    if (rc != 0) {
        return rc;
    }
    out->name = arena_text(&work->arena, name);
    out->alias_of = arena_text(&work->arena, emoji.alias_of);
    if (emoji.version.size > 0) {
        out->url = url_of(&work->arena, emoji_image_name(name, &emoji), emoji.version);
    }
    if (!principal_is_guest(work->call->caller.principal)) {
        out->creator_id = arena_text(&work->arena, emoji.creator_id);
    }
    return 0;
}

/* ---- SetEmoji and DeleteEmoji ---- */

static bool check_name(struct work *work, struct bytes name)
{
    if (!emoji_is_name(name)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "name must be " EMOJI_NAME_RULE ", without colons");
    }
    return emoji_fits_format(name, chat_command_format(work->dispatch->chat)) ||
           work_refuse_field(work, "INVALID_FIELD",
                             "name must be ASCII until raftogramctl upgrade finalize has run");
}

static bool prepare_change(struct work *work, struct emoji_change change)
{
    const struct dispatch_caller *caller = &work->call->caller;
    change.actor_id = bytes_of_text(caller->principal->subject);
    change.is_admin = access_is_granted(work->dispatch, caller, AUTH_USERS, (struct bytes){0});
    work->further_right = caller->principal->standing.has_account ? 0 : AUTH_USERS;
    SCOPED(buf) value = {};
    emoji_change_encode(&change, &value);
    buf_reset(&work->command);
    command_encode(&(struct command){.kind = COMMAND_EMOJI, .value = buf_bytes(&value)},
                   &work->command);
    work->command.failed |= buf_failed(&value);
    return work_prepare_encoded(work);
}

static bool prepare_image(struct work *work, struct bytes name, struct bytes image)
{
    const char *problem = emoji_find_image_problem(image);
    if (problem != NULL) {
        return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "image %s", problem);
    }
    return prepare_change(
        work, (struct emoji_change){.operation = EMOJI_ADD_IMAGE, .name = name, .content = image});
}

static bool prepare_alias(struct work *work, struct bytes name, struct bytes target)
{
    const bool is_standard =
        target.size <= EMOJI_TARGET_BYTES_MAX && markup_find_emoji(target).size > 0;
    if (!is_standard && (!emoji_is_name(target) ||
                         !emoji_fits_format(target, chat_command_format(work->dispatch->chat)))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "alias_of must be the name of an emoji, without colons");
    }
    const enum emoji_operation operation = is_standard ? EMOJI_ADD_STANDARD_ALIAS : EMOJI_ADD_ALIAS;
    return prepare_change(
        work, (struct emoji_change){.operation = operation, .name = name, .content = target});
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetEmojiRequest *request = (const void *)work->call->request;
    const struct bytes name = bytes_of_text(request->name);
    const struct bytes image = {request->image.data, request->image.len};
    const struct bytes target = bytes_of_text(request->alias_of);
    if (!accounts_check_enabled(work) || !check_name(work, name)) {
        return false;
    }
    if ((image.size > 0) == (target.size > 0)) {
        return work_refuse_field(work, "INVALID_FIELD", "give either image or alias_of");
    }
    if (markup_is_standard_emoji(name)) {
        return work_refuse(work, COMMAND_EMOJI_EXISTS);
    }
    return image.size > 0 ? prepare_image(work, name, image) : prepare_alias(work, name, target);
}

static void set_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const Raftogram__V1__SetEmojiRequest *request = (const void *)work->call->request;
    Raftogram__V1__SetEmojiResponse response = RAFTOGRAM__V1__SET_EMOJI_RESPONSE__INIT;
    const int rc = fill_emoji(work, bytes_of_text(request->name), work->request.result.items,
                              PROTO_SET(&work->arena, &response, emoji));
    work_respond(work, rc, &response.base);
}

static bool delete_prepare(struct work *work)
{
    const Raftogram__V1__DeleteEmojiRequest *request = (const void *)work->call->request;
    const struct bytes name = bytes_of_text(request->name);
    return accounts_check_enabled(work) && check_name(work, name) &&
           prepare_change(work, (struct emoji_change){.operation = EMOJI_DELETE, .name = name});
}

/* ---- ListEmoji ---- */

struct listing {
    struct work *work;
    struct bytes after;
    struct bytes query;
    size_t limit;
    Raftogram__V1__ListEmojiResponse response;
};

/* Errors: also ERR_FULL, for a match beyond the page. */
static int take_row(struct listing *listing, struct bytes name, struct bytes value)
{
    if (bytes_compare(name, listing->after) <= 0 ||
        memmem(name.data, name.size, listing->query.data, listing->query.size) == NULL) {
        return 0;
    }
    if (listing->response.n_emoji == listing->limit) {
        return ERR_FULL;
    }
    return fill_emoji(listing->work, name, value,
                      PROTO_ADD(&listing->work->arena, &listing->response, emoji));
}

static int take_record(void *listing, struct bytes key, struct bytes value)
{
    struct key_parts parts;
    return record_key_parse(&emoji_record, key, &parts) ? take_row(listing, parts.text, value)
                                                        : ERR_CORRUPT;
}

static int list_all(struct chat *chat, struct listing *listing)
{
    struct record_key after = RECORD_PREFIX(emoji_record);
    record_key_extend(&after, listing->after.data, listing->after.size);
    return chat_walk_records(chat, &after, RECORD_PREFIX(emoji_record),
                             listing->query.size > 0 ? EMOJI_COUNT_MAX : listing->limit + 1,
                             take_record, listing);
}

static int compare_names(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

static int list_named(struct work *work, struct listing *listing)
{
    const Raftogram__V1__ListEmojiRequest *request = (const void *)work->call->request;
    struct bytes names[NAMES_MAX];
    for (size_t i = 0; i < request->n_names; i++) {
        names[i] = bytes_of_text(request->names[i]);
    }
    qsort(names, request->n_names, sizeof(names[0]), compare_names);
    int rc = 0;
    for (size_t i = 0; i < request->n_names && rc == 0; i++) {
        if (!emoji_is_name(names[i]) || (i > 0 && bytes_equal(names[i], names[i - 1]))) {
            continue;
        }
        rc = chat_read_record(work->dispatch->chat, RECORD_KEY(emoji_record, names[i]),
                              &work->command);
        if (rc == 0 && work->command.size > 0) {
            rc = take_row(listing, names[i], buf_bytes(&work->command));
        }
    }
    return rc;
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListEmojiRequest *request = (const void *)work->call->request;
    if (request->n_names > NAMES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "names may have at most 100 entries");
    }
    if (strlen(request->after_name) > EMOJI_NAME_BYTES_MAX ||
        strlen(request->query) > EMOJI_NAME_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "after_name and query must be at most 62 bytes");
    }
    return accounts_prepare_read(work);
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListEmojiRequest *request = (const void *)work->call->request;
    struct listing listing = {.work = work,
                              .after = bytes_of_text(request->after_name),
                              .query = bytes_of_text(request->query),
                              .limit = work_clamp_limit(request->limit),
                              .response = RAFTOGRAM__V1__LIST_EMOJI_RESPONSE__INIT};
    const int rc = request->n_names > 0 ? list_named(work, &listing)
                                        : list_all(work->dispatch->chat, &listing);
    listing.response.has_more = rc == ERR_FULL;
    work_respond(work, rc == ERR_FULL ? 0 : rc, &listing.response.base);
}

/* ---- GetEmoji ---- */

/* The version is computed again, because the two records may be of different moments. */
static int read_image(struct work *work, struct bytes name, struct buf *out, char **url)
{
    SCOPED(buf) memory = {};
    struct emoji emoji;
    int rc = CHAT_FIND(work->dispatch->chat, &memory, &emoji, emoji_record, name);
    if (rc != 0 || emoji.version.size == 0) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    name = emoji_image_name(name, &emoji);
    buf_reset(out);
    rc = chat_get_record(work->dispatch->chat, RECORD_KEY(emoji_image_record, name), out);
    if (rc == 0) {
        uint8_t version[ACCOUNT_KEY_BYTES];
        *url = url_of(&work->arena, name, emoji_version_of(buf_bytes(out), version));
    }
    return rc;
}

/* An import must not bring back what was deleted, so it has to tell the two apart. */
static void refuse_absent(struct work *work, struct bytes name)
{
    if (emoji_is_name(name) &&
        chat_get_record(work->dispatch->chat, RECORD_KEY(emoji_deleted_record, name), NULL) == 0) {
        work_fail(work, DISPATCH_NOT_FOUND, "EMOJI_DELETED", "this emoji was deleted");
    } else {
        (void)work_refuse(work, COMMAND_EMOJI_NOT_FOUND);
    }
}

static void get_read(struct work *work)
{
    const Raftogram__V1__GetEmojiRequest *request = (const void *)work->call->request;
    const struct bytes name = bytes_of_text(request->name);
    char *url = NULL;
    const int rc =
        emoji_is_name(name) ? read_image(work, name, &work->command, &url) : ERR_NOT_FOUND;
    if (rc == ERR_NOT_FOUND) {
        refuse_absent(work, name);
        return;
    }
    const char *type = rc == 0 ? image_describe(buf_bytes(&work->command)).content_type : NULL;
    if (type == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_CORRUPT);
        return;
    }
    Raftogram__V1__GetEmojiResponse response = RAFTOGRAM__V1__GET_EMOJI_RESPONSE__INIT;
    response.image = (ProtobufCBinaryData){work->command.size, work->command.data};
    response.content_type = unconst(type);
    response.url = url;
    dispatch_finish_work(work, &response.base);
}

const struct method_row emoji_methods[] = {
    METHOD(SET_EMOJI, "SetEmoji", ANY_CALLER, METHOD_WRITES | METHOD_AUDITED | METHOD_NO_GUESTS,
           set_prepare, set_applied, .request_size = DISPATCH_REQUEST_LARGE,
           .activity = "Changing an emoji"),
    METHOD(DELETE_EMOJI, "DeleteEmoji", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_IRREVERSIBLE, delete_prepare, work_respond_empty,
           .activity = "Changing an emoji"),
    METHOD(LIST_EMOJI, "ListEmoji", ANY_CALLER, 0, list_prepare, work_finish_with_outcome,
           list_read),
    METHOD(GET_EMOJI, "GetEmoji", ANY_CALLER, 0, accounts_prepare_read, work_finish_with_outcome,
           get_read),
    {0},
};
