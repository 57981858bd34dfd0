/* Writes export.json. docs/reference/backups.md describes its members. */
#include "export/manifest.h"

#include "base/clock.h"
#include "base/utc.h"

static const struct {
    const char *what;
    const char *why;
    const char *why_with_deleted; /* NULL: the same */
} omissions[OMISSION_COUNT] = {
    [OMITTED_TRASHED_CHANNELS] = {"trashedChannels",
                                  "They are in the trash, and -deleted was not given.", NULL},
    [OMITTED_OLDEST_MESSAGES] =
        {"oldestMessages",
         "Retention or a purge has removed the oldest messages of these conversations. "
         "-deleted adds any that a hold has kept.",
         "Retention or a purge removed the oldest messages of these conversations, and no hold "
         "has kept them."},
    [OMITTED_OUTSIDE_RANGE] = {"messagesOutsideRange",
                               "They were not written, edited, reacted to or deleted in the range "
                               "of -since and -before.",
                               NULL},
    [OMITTED_DELETED_MESSAGES] = {"deletedMessages",
                                  "They were deleted. -deleted adds any that a hold has kept.",
                                  "They were deleted, and no hold has kept them."},
    [OMITTED_REWRITTEN_TEXTS] =
        {"rewrittenTexts",
         "An edit has destroyed earlier texts of these messages. -deleted adds any that a hold has "
         "kept.",
         "An edit has destroyed earlier texts of these messages, and no hold has kept them."},
    [OMITTED_EARLIER_VERSIONS] = {"earlierVersions",
                                  "These messages were edited. Slack's format has their earlier "
                                  "texts only with -deleted.",
                                  NULL},
    [OMITTED_DELETED_FILES] = {"deletedFiles", "They were deleted, although their messages stay.",
                               NULL},
    [OMITTED_FILES_IN_BUCKET] = {"filesInS3",
                                 "They are in S3. The backup does not include them, and no node "
                                 "has sent them.",
                                 NULL},
    [OMITTED_LOST_FILES] = {"lostFiles", "Their objects in S3 are missing or damaged.", NULL},
    [OMITTED_LIMITED_MEMBERS] = {"limitedMembers",
                                 "They cannot read a channel's oldest messages, which Slack's "
                                 "format cannot express, so they are not listed as its members.",
                                 NULL},
};

void export_list_counts(const struct export_source *source, struct export_count out[EXPORT_COUNTS])
{
    const struct export_counts *counts = &source->counts;
    const struct export_count rows[] = {
        {"conversations", "conversations", source->conversation_count},
        {"people", "people", counts->people},
        {"messages", "messages", counts->messages},
        {"  deleted ones", "deletedMessages", counts->deleted_messages},
        {"    by retention", "expiredMessages", counts->expired_messages},
        {"stand-ins", "standIns", counts->stand_ins},
        {"files", "files", counts->files},
        {"  bytes", "fileBytes", counts->file_bytes},
        {"missing files", "missingFiles", export_count_missing_files(source)},
        {"members left out", "limitedMembers", source->omitted[OMITTED_LIMITED_MEMBERS].count},
        {"left in the trash", "trashedChannels", source->omitted[OMITTED_TRASHED_CHANNELS].count},
    };
    static_assert(sizeof(rows) == EXPORT_COUNTS * sizeof(rows[0]));
    memcpy(out, rows, sizeof(rows));
}

/* These return a new reference; NULL without memory, which jansson's functions pass on. */

static json_t *append(json_t *list, json_t *item)
{
    if (json_array_append_new(list, item) != 0) {
        json_decref(list);
        return NULL;
    }
    return list;
}

static json_t *describe_ids(const char *const *ids, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        list = append(list, json_string(ids[i]));
    }
    return list;
}

static json_t *describe_time(int64_t unix_ms)
{
    const bool is_limit = unix_ms != INT64_MIN && unix_ms != INT64_MAX;
    return is_limit ? json_string(utc_format(unix_ms, UTC_MILLISECONDS).text) : json_null();
}

static json_t *describe_selection(const struct export_selection *selection)
{
    return json_pack("{ss? so so so so sb sb}", "holdId", selection->hold_id, "userIds",
                     describe_ids(selection->user_ids, selection->user_count), "channelIds",
                     describe_ids(selection->channel_ids, selection->channel_count), "since",
                     describe_time(selection->since_ms), "before",
                     describe_time(selection->before_ms), "private", selection->has_private,
                     "deleted", selection->has_deleted);
}

static json_t *describe_counts(const struct export_source *source)
{
    struct export_count rows[EXPORT_COUNTS];
    export_list_counts(source, rows);
    json_t *counts = json_object();
    for (size_t i = 0; i < EXPORT_COUNTS; i++) {
        if (json_object_set_new(counts, rows[i].member, json_integer((json_int_t)rows[i].count))) {
            json_decref(counts);
            return NULL;
        }
    }
    return counts;
}

static json_t *describe_omissions(const struct export_source *source)
{
    const struct export_selection *selection = &source->selection;
    json_t *list = json_array();
    if (!selection->has_private && selection->channel_count == 0) {
        list = append(list, json_pack("{ss ss}", "what", "privateConversations", "why",
                                      "Private channels and direct conversations need -private."));
    }
    for (size_t i = 0; i < OMISSION_COUNT; i++) {
        const struct export_omitted *omitted = &source->omitted[i];
        const bool has_own_reason = selection->has_deleted && omissions[i].why_with_deleted != NULL;
        if (omitted->count > 0) {
            list = append(
                list, json_pack("{ss ss sI sO*}", "what", omissions[i].what, "why",
                                has_own_reason ? omissions[i].why_with_deleted : omissions[i].why,
                                "count", (json_int_t)omitted->count, "items", omitted->items));
        }
    }
    return append(list, json_pack("{ss ss}", "what", "otherData", "why",
                                  "No export has scheduled messages, profile pictures, custom "
                                  "emoji, or the buttons and layouts of apps. Without -deleted, an "
                                  "answer that a bot is still streaming has only its first text."));
}

void export_append_manifest(struct export_source *source, const char *format, struct buf *out)
{
    const struct backup_info *info = &source->backup.info;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    cluster_id_to_hex(info->cluster_id, cluster_id);
    json_auto_t *manifest =
        json_pack("{ss ss so sI so so so so}", "format", format, "cluster", cluster_id, "time",
                  describe_time(info->taken_ms), "logIndex", (json_int_t)info->index, "writtenTime",
                  describe_time(clock_wall_ms(clock_system())), "selection",
                  describe_selection(&source->selection), "counts", describe_counts(source),
                  "leftOut", describe_omissions(source));
    char *text = json_dumps(manifest, JSON_INDENT(2));
    if (export_source_has_memory(source, text != NULL)) {
        buf_printf(out, "%s\n", text);
    }
    free(text);
}
