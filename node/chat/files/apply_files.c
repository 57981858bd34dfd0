/* The life of a file: uploading, unattached, attached, discarded. */
#include "chat/files/apply_files.h"

#include "base/errors.h"
#include "chat/accounts/apply_holdings.h"
#include "chat/attention/apply_attention.h"
#include "chat/channels/apply_access.h"
#include "chat/files/apply_bucket.h"
#include "chat/holds/apply_coverage.h"
#include "chat/import/apply_target.h"
#include "chat/make_private/apply_former_ids.h"

#include <string.h>

static const struct file no_file = {0};

/* ---- records ---- */

static bool get_file(struct record_access *records, const uint8_t *id, struct file *out)
{
    return RECORDS_FIND(records, out, file_record, id);
}

static struct file_usage get_usage(struct record_access *records)
{
    struct file_usage usage;
    RECORDS_GET(records, &usage, file_usage_record);
    return usage;
}

static uint64_t count_unattached(struct record_access *records, struct bytes uploader)
{
    struct bytes value = records_get(records, RECORD_KEY(upload_count_record, uploader));
    return value.size == 1 ? *(const uint8_t *)value.data : 0;
}

static void put_unattached(struct record_access *records, struct bytes uploader, int change)
{
    const uint8_t count = (uint8_t)((int)count_unattached(records, uploader) + change);
    records_put(records, RECORD_KEY(upload_count_record, uploader),
                (struct bytes){&count, count > 0});
}

static void put_usage(struct record_access *records, const struct file *before,
                      const struct file *after)
{
    struct file_usage usage = get_usage(records);
    usage.count += after->state > FILE_DISCARDED;
    usage.count -= before->state > FILE_DISCARDED;
    usage.bytes += after->size_bytes - before->size_bytes;
    usage.end_user_bytes += file_end_user_bytes(after) - file_end_user_bytes(before);
    RECORDS_PUT(records, &usage, file_usage_record);
    atomic_store(&records->chat->has_files, true);
}

static struct share share_of(struct bytes uploader)
{
    struct share share = {.kind = SHARE_FILES};
    if (uploader.size == sizeof(share.holder)) {
        memcpy(share.holder, uploader.data, uploader.size);
    }
    return share;
}

/* A discarded file counts in no holding. */
static void put_holding(struct record_access *records, const uint8_t *id, const struct file *before,
                        const struct file *after)
{
    bool is_held = file_is_in_share(after);
    if (is_held || file_is_in_share(before)) {
        const struct share share = share_of(is_held ? after->uploader : before->uploader);
        records_count_item(records, &share, id, is_held ? &after->size_bytes : NULL);
    }
    const bool is_preserved = after->state == FILE_PRESERVED;
    if (is_preserved || before->state == FILE_PRESERVED) {
        struct share share = share_of(is_preserved ? after->uploader : before->uploader);
        share.kind = SHARE_PRESERVED_FILES;
        records_count_item(records, &share, id, is_preserved ? &after->size_bytes : NULL);
    }
}

/* Also updates the index and the counts. Either may be `no_file`. */
static void put_file(struct record_access *records, const uint8_t *id, const struct file *before,
                     const struct file *after)
{
    bool is_new_state = before->state != after->state;
    if (is_new_state && before->state != 0) {
        records_put(records, file_key_in_index(id, before), (struct bytes){0});
    }
    if (is_new_state && after->state != 0) {
        records_put(records, file_key_in_index(id, after), bytes_of_text("1"));
    }
    if (is_new_state && before->state == FILE_UNATTACHED) {
        put_unattached(records, before->uploader, -1);
    }
    if (is_new_state && after->state == FILE_UNATTACHED) {
        put_unattached(records, after->uploader, 1);
    }
    if (file_is_open(before) != file_is_open(after)) {
        const struct file *open = file_is_open(after) ? after : before;
        records_put(records, RECORD_KEY(open_upload_record, open->uploader, open->ordinal, id),
                    open == after ? bytes_of_text("1") : (struct bytes){0});
    }
    if (is_new_state || before->size_bytes != after->size_bytes) {
        put_usage(records, before, after);
        put_holding(records, id, before, after);
    }
    records_count_object(records, before, after);
    RECORDS_PUT(records, after->state != 0 ? after : NULL, file_record, id);
}

/* Removes up to `chunks_max` chunks from the end, and returns how many are left. */
static uint64_t remove_chunks(struct record_access *records, const uint8_t *id,
                              const struct file *file, uint64_t chunks_max)
{
    uint64_t left = file->chunk_count > chunks_max ? file->chunk_count - chunks_max : 0;
    for (uint64_t number = left; number < file->chunk_count; number++) {
        records_put(records, RECORD_KEY(file_chunk_record, id, number), (struct bytes){0});
    }
    return left;
}

/* Frees the file's quota, and removes up to `chunks_max` of its chunks. Returns how many. With 0,
 * the object is left to the sweep too, which knows the time. Until then, `uploader` and
 * `stored_bytes` say for whom and with which size the object will be kept. */
static uint64_t discard(struct record_access *records, const uint8_t *id, const struct file *file,
                        uint64_t chunks_max)
{
    struct file rest = {.state = FILE_DISCARDED,
                        .chunk_count = remove_chunks(records, id, file, chunks_max)};
    const bool is_discarded = file->state == FILE_DISCARDED;
    const struct bytes owner = is_discarded ? file->uploader : file->owner;
    const uint64_t size_bytes = is_discarded ? file->stored_bytes : file->size_bytes;
    if (chunks_max > 0) {
        records_remove_object(records, id, file, owner, size_bytes);
    } else if (file->tag.size > 0) {
        rest.uploader = owner;
        rest.stored_bytes = size_bytes;
        rest.tag = file->tag;
        rest.is_in_bucket = file->is_in_bucket;
        rest.put_ms = file->put_ms;
    }
    put_file(records, id, file, rest.chunk_count > 0 || rest.tag.size > 0 ? &rest : &no_file);
    return file->chunk_count - rest.chunk_count;
}

static bool is_owner(const struct file *file, const uint8_t sender[ACCOUNT_KEY_BYTES])
{
    return bytes_equal(file->owner, (struct bytes){sender, ACCOUNT_KEY_BYTES});
}

/* True if it was uploaded under the id of an account that did not exist yet. */
static bool is_inherited(struct record_access *records, const struct file *file)
{
    const struct account_origin origin = records_get_origin(records, file->owner.data);
    return account_is_later(&origin, file->changed_ms, records->now_ms);
}

/* ---- uploads ---- */

/* A deletion under a hold frees the share as any other does. But it must not let one person take
 * the whole quota. */
static uint64_t count_share(struct record_access *records, struct bytes uploader, uint64_t limit)
{
    struct share share = share_of(uploader);
    const uint64_t bytes = records_get_holding(records, &share).bytes;
    share.kind = SHARE_PRESERVED_FILES;
    const uint64_t preserved = records_get_holding(records, &share).bytes;
    return bytes + (preserved > limit ? preserved - limit : 0);
}

/* Returns COMMAND_OK if the file may grow by so much. */
static enum command_outcome check_quota(struct record_access *records,
                                        const struct command *command,
                                        const struct file_change *change, const struct file *file,
                                        uint64_t more_bytes)
{
    const bool is_of_end_user = file->is_of_end_user != 0;
    const struct file_usage usage = get_usage(records);
    if (is_of_end_user && usage.end_user_bytes + more_bytes > change->quota_bytes / 2) {
        return COMMAND_END_USER_FILE_QUOTA;
    }
    if (usage.bytes + more_bytes > change->quota_bytes) {
        return COMMAND_FILE_QUOTA;
    }
    if (command->share != 0 &&
        count_share(records, file->uploader, command->share) + more_bytes > command->share) {
        return is_of_end_user ? COMMAND_END_USER_FILE_QUOTA : COMMAND_FILE_QUOTA;
    }
    return COMMAND_OK;
}

/* An end user uploads only as a member of a private channel, whose record has their id. */
static bool is_by_end_user(struct record_access *records, const struct command *command,
                           const struct overlay_channel *channel)
{
    struct channel_member member;
    struct account account;
    return records->chat->applier.working.command_format >= COMMAND_END_USERS_FORMAT &&
           channel != NULL && conversation_is_marked(channel_id(channel)) &&
           records_get_member(records, apply_life_of(channel), command->guard.subject, &member) &&
           account_is_id(member.subject) &&
           records_get_account(records, member.subject, &account) && account_is_end_user(&account);
}

/* Not for a beginning, in which the leader has lowered both limits by the announced size. */
static bool keeps_too_much(struct record_access *records, const struct command *command,
                           const struct file_change *change)
{
    const uint8_t *owner = command->guard.subject;
    const struct kept_objects kept =
        records_get_kept(records, (struct bytes){owner, ACCOUNT_KEY_BYTES});
    return kept.count > 0 &&
           kept_objects_are_full(&kept, owner, command->share, change->quota_bytes);
}

/* Returns the upload's channel, which is not pinned. NULL: the outcome says why not. */
static struct overlay_channel *find_channel(struct record_access *records,
                                            const struct command *command,
                                            enum command_outcome *outcome)
{
    struct channel_access access = {0};
    struct import_state state;
    if (command->is_import) {
        access.channel = records_find_imported(records, command->channel_id, &state);
        *outcome = access.channel != NULL ? COMMAND_OK : COMMAND_CHANNEL_NOT_FOUND;
    } else {
        records->rc = apply_find_access(records->chat, command->guard.subject, command,
                                        CHANNEL_WRITE, &access, outcome);
    }
    return access.channel;
}

/* Two uploads may have the same id only if they are unbound, and must not mix their chunks. */
static bool is_upload_of(const struct file *file, const struct command *command)
{
    return is_owner(file, command->guard.subject) &&
           command->attempt == (file_is_unbound(file) ? file->sequence : 0);
}

/* Before the uploader gets another open or unattached upload: at the limit, ends the oldest open
 * one. Returns the ordinal of the newest. */
static uint64_t make_room(struct record_access *records, struct bytes uploader)
{
    if (records->chat->applier.working.command_format < COMMAND_SAFE_FORMAT) {
        return 0;
    }
    uint64_t count = count_unattached(records, uploader);
    struct record_key key = {0};
    struct record_key oldest = {0};
    struct key_parts newest = {0};
    while (records_next(records, RECORD_PREFIX(open_upload_record, uploader), &key, NULL) &&
           record_key_parse(&open_upload_record, record_key_bytes(&key), &newest)) {
        oldest = oldest.size > 0 ? oldest : key;
        count++;
    }
    if (oldest.size > 0 && count >= FILE_UNATTACHED_MAX) {
        records_discard_file(records, oldest.data + oldest.size - FILE_ID_BYTES);
    }
    return newest.number;
}

/* `channel` is NULL for an unbound upload. */
static enum command_outcome create(struct record_access *records, const struct command *command,
                                   const struct file_change *change,
                                   const struct overlay_channel *channel)
{
    struct file file;
    if (get_file(records, change->ids.data, &file)) {
        return is_upload_of(&file, command) ? COMMAND_OK : COMMAND_UPLOAD_LOST;
    }
    if (command->is_of_bucket && !records_allow_bucket(records, change->bucket)) {
        return COMMAND_OTHER_BUCKET;
    }
    if (count_unattached(records, change->uploader) >= FILE_UNATTACHED_MAX) {
        return COMMAND_TOO_MANY_UPLOADS;
    }
    const bool is_open = command->resumption != 0;
    if (is_open && (change->number == 0 || channel == NULL)) {
        return COMMAND_REFUSED;
    }
    const uint64_t ordinal = is_open ? make_room(records, change->uploader) + 1 : 0;
    file = (struct file){
        .state = FILE_UPLOADING,
        .owner = {command->guard.subject, ACCOUNT_KEY_BYTES},
        .uploader = change->uploader,
        .channel_id = channel != NULL ? channel_id(channel) : (struct bytes){0},
        .life = channel != NULL ? apply_life_of(channel) : 0,
        .sequence = command->attempt,
        .size_bytes = is_open ? 0 : change->number,
        .changed_ms = records->now_ms,
        .name = change->name,
        .content_type = change->content_type,
        .resumption = command->resumption,
        .length_bytes = is_open ? change->number : 0,
        .ordinal = ordinal,
        .is_spooled = is_open && command->is_of_bucket,
        .is_of_end_user = is_by_end_user(records, command, channel),
        .duration_ms = command->duration_ms,
    };
    const enum command_outcome outcome =
        check_quota(records, command, change, &file, change->number);
    if (outcome == COMMAND_OK) {
        put_file(records, change->ids.data, &no_file, &file);
    }
    return outcome;
}

static enum command_outcome begin(struct record_access *records, const struct command *command,
                                  const struct file_change *change)
{
    enum command_outcome outcome;
    if (change->quota_bytes == 0) {
        return COMMAND_FILES_DISABLED;
    }
    if (command->attempt != 0) {
        return create(records, command, change, NULL);
    }
    struct overlay_channel *channel = find_channel(records, command, &outcome);
    if (channel == NULL) {
        return outcome;
    }
    channel->pins++;
    if (!command->is_import) { /* nothing could attach it in an archived channel */
        records_fail(records, apply_refuse_archived(records->chat, channel, &outcome));
    }
    if (outcome == COMMAND_OK) {
        outcome = create(records, command, change, channel);
    }
    channel->pins--;
    return outcome;
}

static enum command_outcome write_chunk(struct record_access *records,
                                        const struct command *command,
                                        const struct file_change *change, struct file *file)
{
    const struct bytes chunk = command->payload;
    const struct record_key key = RECORD_KEY(file_chunk_record, change->ids.data, change->number);
    uint64_t end = change->number * FILE_CHUNK_BYTES + chunk.size;
    if (end > FILE_BYTES_MAX) {
        return COMMAND_REFUSED;
    }
    if (change->number < file->chunk_count && records_get(records, key).size > 0) {
        return COMMAND_OK;
    }
    const enum command_outcome outcome =
        end > file->size_bytes ? check_quota(records, command, change, file, end - file->size_bytes)
                               : COMMAND_OK;
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    file->size_bytes = end > file->size_bytes ? end : file->size_bytes;
    file->stored_bytes += chunk.size;
    file->chunk_count = change->number < file->chunk_count ? file->chunk_count : change->number + 1;
    records_put(records, key, chunk);
    return COMMAND_OK;
}

static void complete(struct file *file, struct bytes sha256)
{
    file->state = FILE_UNATTACHED;
    file->sha256 = sha256;
    file->length_bytes = 0;
    file->ordinal = 0;
    file->is_spooled = 0;
}

static void extend_chunk(struct record_access *records, const uint8_t *id, uint64_t offset,
                         struct bytes data)
{
    const struct record_key key = RECORD_KEY(file_chunk_record, id, offset / FILE_CHUNK_BYTES);
    if (offset % FILE_CHUNK_BYTES == 0) {
        records_put(records, key, data);
        return;
    }
    const struct bytes start = records_get(records, key);
    struct buf chunk = {0};
    buf_append(&chunk, start.data, start.size);
    buf_append(&chunk, data.data, data.size);
    records_put_buf(records, key, &chunk);
}

/* A FILE_WRITE of an open upload. `is_first`: of its request. */
static enum command_outcome append(struct record_access *records, const struct command *command,
                                   const struct file_change *change, bool is_first,
                                   struct file *file)
{
    const struct bytes data = command->payload;
    const uint64_t end = change->number + data.size;
    const bool is_valid_data = file->is_spooled == 0 && change->sha256.size == FILE_HASH_BYTES &&
                               change->number % FILE_CHUNK_BYTES + data.size <= FILE_CHUNK_BYTES;
    if (end > file->length_bytes || (data.size > 0 && !is_valid_data)) {
        return COMMAND_REFUSED;
    }
    const bool is_repeated = !is_first && end <= file->size_bytes;
    if (file->is_spooled == 0 && !is_repeated && change->number != file->size_bytes) {
        return COMMAND_WRONG_OFFSET;
    }
    if (end <= file->size_bytes) {
        return COMMAND_OK;
    }
    const enum command_outcome outcome =
        check_quota(records, command, change, file, end - file->size_bytes);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    file->size_bytes = end;
    if (data.size > 0) {
        extend_chunk(records, change->ids.data, change->number, data);
        file->stored_bytes = end;
        file->chunk_count = file_count_chunks(end);
        file->sha256 = change->sha256;
    }
    if (file->stored_bytes == file->length_bytes) {
        complete(file, change->sha256);
    }
    return COMMAND_OK;
}

static enum command_outcome finish(struct record_access *records, const struct file_change *change,
                                   struct file *file)
{
    if (file->stored_bytes != change->number || file->size_bytes != change->number ||
        (file_is_open(file) && file->length_bytes != change->number)) {
        return COMMAND_UPLOAD_LOST;
    }
    if (!file_is_open(file)) {
        if (count_unattached(records, file->uploader) >= FILE_UNATTACHED_MAX) {
            return COMMAND_TOO_MANY_UPLOADS;
        }
        (void)make_room(records, file->uploader);
    }
    complete(file, change->sha256);
    return COMMAND_OK;
}

/* Gives the file a new object, in place of one that an earlier attempt has named. */
static enum command_outcome name_object(struct record_access *records,
                                        const struct file_change *change, struct file *file)
{
    if (bytes_equal(file->tag, change->tag)) {
        return COMMAND_OK;
    }
    /* A late repetition must not bring back an object that may be deleted at any time. */
    if (file->is_in_bucket != 0 ||
        records_is_object_removed(records, change->ids.data, change->tag)) {
        return COMMAND_UPLOAD_LOST;
    }
    if (!records_allow_bucket(records, change->bucket)) {
        return COMMAND_OTHER_BUCKET;
    }
    records_use_bucket(records, change->bucket);
    records_remove_object(records, change->ids.data, file, (struct bytes){0}, 0);
    file->tag = change->tag;
    return COMMAND_OK;
}

static enum command_outcome complete_object(struct record_access *records, struct bytes sums,
                                            const struct file_change *change, struct file *file)
{
    if (!bytes_equal(file->tag, change->tag) ||
        sums.size != file_count_chunks(file->size_bytes) * FILE_SUM_BYTES) {
        return COMMAND_UPLOAD_LOST;
    }
    /* FILE_OWN_BUCKET has named another bucket since the PUT began. */
    if (!records_allow_bucket(records, change->bucket)) {
        return COMMAND_OTHER_BUCKET;
    }
    records_put(records, RECORD_KEY(file_sums_record, change->ids.data), sums);
    file->is_in_bucket = 1;
    file->put_ms = records->now_ms;
    return COMMAND_OK;
}

static enum command_outcome upload_object(struct record_access *records,
                                          const struct command *command,
                                          const struct file_change *change, struct file *file)
{
    if (file->chunk_count > 0 || change->number < file->size_bytes ||
        (file_is_open(file) && (file->is_spooled == 0 || change->number != file->length_bytes))) {
        return COMMAND_UPLOAD_LOST;
    }
    if (change->operation == FILE_FINISH_OBJECT) {
        file->stored_bytes = file->size_bytes;
        enum command_outcome outcome = finish(records, change, file);
        return outcome == COMMAND_OK ? complete_object(records, command->payload, change, file)
                                     : outcome;
    }
    uint64_t more_bytes = change->number - file->size_bytes;
    const enum command_outcome outcome =
        more_bytes > 0 ? check_quota(records, command, change, file, more_bytes) : COMMAND_OK;
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (file->tag.size == 0 && keeps_too_much(records, command, change)) {
        return COMMAND_FILE_QUOTA;
    }
    file->size_bytes = change->number;
    return name_object(records, change, file);
}

/* In a public channel the roles decide, and dispatch checks those for each step. */
static bool has_left(struct record_access *records, const struct command *command,
                     const struct file *file)
{
    if (records->chat->applier.working.command_format < COMMAND_SAFE_FORMAT || command->is_import ||
        !conversation_is_marked(file->channel_id)) {
        return false;
    }
    struct channel_member member;
    const bool is_member = records_get_member(records, file->life, command->guard.subject, &member);
    return !claims_allow_in_private(command, is_member, 0, CHANNEL_WRITE);
}

static enum command_outcome continue_upload(struct record_access *records,
                                            const struct command *command,
                                            const struct file_change *change)
{
    const uint8_t *id = change->ids.data;
    struct file before;
    /* Clients send this one themselves, so it must treat a channel as any other method does. */
    if (change->operation == FILE_ABORT && command->attempt == 0) {
        enum command_outcome outcome;
        if (find_channel(records, command, &outcome) == NULL) {
            return outcome;
        }
    }
    if (!get_file(records, id, &before) || !is_upload_of(&before, command) ||
        is_inherited(records, &before)) {
        return COMMAND_UPLOAD_LOST;
    }
    if (change->operation == FILE_ABORT && before.state < FILE_ATTACHED) {
        (void)discard(records, id, &before, FILE_SWEPT_CHUNKS_MAX);
        return COMMAND_OK;
    }
    const bool takes_over = file_is_open(&before) && command->resumption > before.resumption;
    if (command->resumption != before.resumption && !takes_over &&
        change->operation != FILE_ABORT) {
        return COMMAND_UPLOAD_TAKEN_OVER;
    }
    if (before.state != FILE_UPLOADING) {
        return COMMAND_OK; /* a repetition */
    }
    if (has_left(records, command, &before)) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    struct file after = before;
    enum command_outcome outcome = COMMAND_OK;
    after.changed_ms = records->now_ms;
    after.resumption = command->resumption;
    if (command->is_of_bucket) {
        outcome = upload_object(records, command, change, &after);
    } else if (change->operation == FILE_FINISH) {
        outcome = finish(records, change, &after);
    } else if (file_is_open(&before)) {
        outcome = append(records, command, change, takes_over, &after);
    } else if (command->payload.size > 0) {
        outcome = write_chunk(records, command, change, &after);
    }
    put_file(records, id, &before, &after);
    return outcome;
}

/* ---- moves ---- */

static enum command_outcome copy_in(struct record_access *records, struct bytes chunk,
                                    const struct file_change *change, struct file *file)
{
    if (file->is_in_bucket == 0 || change->number > file->chunk_count ||
        change->number >= file_count_chunks(file->size_bytes) ||
        chunk.size != file_chunk_size(file->size_bytes, change->number)) {
        return COMMAND_UPLOAD_LOST;
    }
    if (change->number == file->chunk_count) {
        records_put(records, RECORD_KEY(file_chunk_record, change->ids.data, file->chunk_count++),
                    chunk);
    }
    return COMMAND_OK;
}

static enum command_outcome continue_move(struct record_access *records, struct bytes payload,
                                          const struct file_change *change, struct file *file)
{
    const uint8_t *id = change->ids.data;
    if (!bytes_equal(file->tag, change->tag)) {
        return COMMAND_UPLOAD_LOST;
    }
    if (change->operation == FILE_COPY_IN) {
        return copy_in(records, payload, change, file);
    }
    if (change->operation == FILE_MOVE_OUT) {
        enum command_outcome outcome =
            file->is_in_bucket == 0 ? complete_object(records, payload, change, file) : COMMAND_OK;
        if (outcome == COMMAND_OK) {
            file->chunk_count = remove_chunks(records, id, file, FILE_SWEPT_CHUNKS_MAX);
        }
        return outcome;
    }
    if (file->chunk_count != file_count_chunks(file->size_bytes)) {
        return COMMAND_UPLOAD_LOST;
    }
    records_remove_object(records, id, file, (struct bytes){0}, 0); /* not the owner's doing */
    file->tag = (struct bytes){0};
    file->is_in_bucket = 0;
    file->put_ms = 0;
    return COMMAND_OK;
}

static enum command_outcome move(struct record_access *records, const struct command *command,
                                 const struct file_change *change)
{
    struct file before;
    if (!get_file(records, change->ids.data, &before) || before.state < FILE_UNATTACHED) {
        return COMMAND_UPLOAD_LOST;
    }
    struct file after = before;
    enum command_outcome outcome = change->operation == FILE_COPY_OUT
                                       ? name_object(records, change, &after)
                                       : continue_move(records, command->payload, change, &after);
    put_file(records, change->ids.data, &before, &after);
    return outcome;
}

/* ---- removal ---- */

/* `is_kept`: the file's message may be trimmed, but it is still stored. */
static struct file_home find_home(struct record_access *records, const struct file *file,
                                  bool *is_kept)
{
    struct overlay_channel *channel;
    int rc = file->state == FILE_DISCARDED || file_is_unbound(file)
                 ? ERR_NOT_FOUND
                 : apply_find_recorded_channel(records->chat, file->channel_id, &channel);
    if (rc != 0) {
        records->rc = rc == ERR_NOT_FOUND ? 0 : rc;
        return (struct file_home){0};
    }
    *is_kept = file->state == FILE_ATTACHED && file->life == apply_life_of(channel) &&
               file->sequence > store_gone_sequence(&channel->state);
    return (struct file_home){apply_life_of(channel), channel->state.trimmed_sequence + 1};
}

static void sweep(struct record_access *records, struct bytes ids)
{
    uint64_t chunks_left = FILE_SWEPT_CHUNKS_MAX;
    for (size_t at = 0; at < ids.size; at += FILE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        struct file file;
        bool is_kept = false;
        if (!get_file(records, id, &file) ||
            !file_is_obsolete(&file, find_home(records, &file, &is_kept), records->now_ms)) {
            continue;
        }
        if (is_kept && holds_defer_file(records, id)) {
            records_preserve_file(records, id);
        } else {
            chunks_left -= discard(records, id, &file, chunks_left);
        }
    }
}

int apply_file(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct file_change change;
    if (file_change_decode(command->value, &change) != 0 ||
        command->is_of_bucket != file_operation_is_of_bucket(change.operation)) {
        out->outcome = COMMAND_REFUSED;
    } else if (file_operation_begins(change.operation)) {
        out->outcome = begin(&records, command, &change);
    } else if (change.operation == FILE_SWEEP) {
        sweep(&records, change.ids);
    } else if (change.operation == FILE_OWN_BUCKET) {
        records_own_bucket(&records, &change);
    } else if (change.operation == FILE_CHECK_MARKER) {
        out->outcome = records_check_marker(&records, &change);
    } else if (change.operation == FILE_OBJECTS_DELETED) {
        out->outcome = records_note_deleted(&records, &change);
    } else if (change.operation >= FILE_COPY_OUT) {
        out->outcome = move(&records, command, &change);
    } else {
        out->outcome = continue_upload(&records, command, &change);
    }
    return records_finish(&records);
}

/* ---- shares ---- */

void records_count_file(struct record_access *records, const uint8_t *id)
{
    struct file file;
    if (get_file(records, id, &file)) {
        put_holding(records, id, &file, &file);
    }
}

void records_discard_file(struct record_access *records, const uint8_t *id)
{
    struct file file;
    if (get_file(records, id, &file)) {
        (void)discard(records, id, &file, 0);
    }
}

void records_discard_upload_of(struct record_access *records, const uint8_t *id,
                               const uint8_t owner[ACCOUNT_KEY_BYTES])
{
    struct file file;
    if (get_file(records, id, &file) && file.state < FILE_ATTACHED && is_owner(&file, owner)) {
        (void)discard(records, id, &file, 0);
    }
}

/* ---- messages ---- */

/* An unbound file gets the channel, in `out` alone. */
static bool get_unattached(struct record_access *records, const uint8_t *id,
                           const struct overlay_channel *channel,
                           const uint8_t sender[ACCOUNT_KEY_BYTES], struct file *out)
{
    const struct file_home home = {.life = apply_life_of(channel)};
    if (!get_file(records, id, out) || out->state != FILE_UNATTACHED || !is_owner(out, sender) ||
        is_inherited(records, out)) {
        return false;
    }
    if (file_is_unbound(out)) {
        out->channel_id = channel_id(channel);
        out->life = home.life;
    }
    return !file_is_obsolete(out, home, records->now_ms);
}

int apply_attach_files(struct chat *chat, const struct overlay_channel *channel,
                       const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *message,
                       struct buf *list, enum command_outcome *outcome)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)message->timestamp_ms};
    for (size_t at = 0; at < message->file_ids.size; at += FILE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)message->file_ids.data + at;
        struct file before;
        if (!get_unattached(&records, id, channel, sender, &before)) {
            *outcome = COMMAND_FILE_NOT_FOUND;
            break;
        }
        struct file after = before;
        after.state = FILE_ATTACHED;
        after.sequence = channel->state.last_sequence + 1;
        put_file(&records, id, &before, &after);
        const struct message_file described = file_describe(id, &after);
        message_files_add(list, &described);
    }
    int rc = records_finish(&records);
    return rc == 0 && buf_failed(list) ? ERR_NOMEM : rc;
}

bool records_attach_for_author(struct record_access *records, const struct overlay_channel *channel,
                               const uint8_t sender[ACCOUNT_KEY_BYTES],
                               const struct command *message, struct buf *list)
{
    const uint8_t *ids[MESSAGE_FILES_MAX];
    const size_t count = message->file_ids.size / FILE_ID_BYTES;
    struct file files[MESSAGE_FILES_MAX];
    uint8_t author[ACCOUNT_KEY_BYTES];
    for (size_t i = 0; i < count; i++) {
        ids[i] = (const uint8_t *)message->file_ids.data + i * FILE_ID_BYTES;
        for (size_t j = 0; j < i; j++) {
            if (memcmp(ids[i], ids[j], FILE_ID_BYTES) == 0) {
                return false;
            }
        }
        if (!get_unattached(records, ids[i], channel, sender, &files[i])) {
            return false;
        }
    }
    account_subject_key(message->author_id, author);
    for (size_t i = 0; i < count; i++) {
        struct file *file = &files[i];
        put_file(records, ids[i], file, &no_file);
        file->state = FILE_ATTACHED;
        file->sequence = channel->state.last_sequence + 1;
        file->owner = file->uploader = (struct bytes){author, sizeof(author)};
        put_file(records, ids[i], &no_file, file);
        const struct message_file described = file_describe(ids[i], file);
        message_files_add(list, &described);
    }
    records_fail(records, buf_failed(list) ? ERR_NOMEM : 0);
    return true;
}

bool records_hold_files(struct record_access *records, struct bytes ids,
                        const struct overlay_channel *channel,
                        const uint8_t sender[ACCOUNT_KEY_BYTES], uint64_t scheduled_id)
{
    for (size_t at = 0; at < ids.size; at += FILE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        struct file before;
        if (!get_unattached(records, id, channel, sender, &before)) {
            return false;
        }
        struct file after = before;
        after.state = FILE_HELD;
        after.channel_id = (struct bytes){0};
        after.life = 0;
        after.sequence = scheduled_id;
        put_file(records, id, &before, &after);
    }
    return true;
}

void records_release_files(struct record_access *records, struct bytes ids, uint64_t scheduled_id)
{
    for (size_t at = 0; at < ids.size; at += FILE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        struct file before;
        if (get_file(records, id, &before) && before.state == FILE_HELD &&
            before.sequence == scheduled_id) {
            struct file after = before;
            after.state = FILE_UNATTACHED;
            after.changed_ms = records->now_ms;
            put_file(records, id, &before, &after);
        }
    }
}

void records_preserve_file(struct record_access *records, const uint8_t *id)
{
    struct file before;
    if (get_file(records, id, &before)) {
        struct file after = before;
        after.state = FILE_PRESERVED;
        put_file(records, id, &before, &after);
    }
}
