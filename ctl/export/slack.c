/* Writes a zip in the layout of Slack's export: a folder for each conversation with a file for each
 * day, and lists of conversations and people.
 *
 * docs/reference/backups.md lists the members that we add.
 * slack-export-viewer 3.5.0 shows everything, but its links to attachments do not work. */
#include "base/utc.h"
#include "chat/attention/attention.h"
#include "chat/profiles/profile.h"
#include "chat/provisioning/provisioning.h"
#include "cli/complain.h"
#include "export/files.h"
#include "export/formats.h"
#include "export/manifest.h"
#include "export/names.h"
#include "export/slack_message.h"
#include "export/sums.h"
#include "json/json.h"

#include <inttypes.h>

#define DAY_US (UINT64_C(86400) * 1000000)
#define DIRECT_MEMBERS_MAX 2              /* more are a group */
#define LOGS_NAME "integration_logs.json" /* mmetl refuses a zip without it */

enum slack_list { LIST_CHANNELS, LIST_GROUPS, LIST_DMS, LIST_MPIMS, LIST_COUNT };
static const char *const list_paths[LIST_COUNT] = {"channels.json", "groups.json", "dms.json",
                                                   "mpims.json"};

/* ---- names ---- */

/* Importers look for a folder by a conversation's name and then by its id. A name that equals
 * another conversation's id would give that one the messages, so all ids are reserved first. */
static void reserve_names(const struct export_source *source, json_t *taken, struct buf *name)
{
    static const char *const others[] = {"users.json",    "org_users.json", "__uploads",
                                         "__MACOSX",      LOGS_NAME,        EXPORT_MANIFEST_NAME,
                                         EXPORT_SUMS_NAME};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        export_name_claim(taken, bytes_of_text(others[i]), "", name);
    }
    for (size_t i = 0; i < LIST_COUNT; i++) {
        export_name_claim(taken, bytes_of_text(list_paths[i]), "", name);
    }
    for (size_t i = 0; i < source->conversation_count && !buf_failed(name); i++) {
        const struct export_conversation *conversation = &source->conversations[i];
        char id[EXPORT_KEY_BYTES + 2];
        (void)snprintf(id, sizeof(id), "%c%s", slack_export_id_letter(conversation),
                       conversation->key);
        export_name_claim(taken, bytes_of_text(id), "", name);
    }
}

static void name_direct(struct export_source *source, const struct export_conversation *direct,
                        json_t *taken, struct buf *out)
{
    export_source_read_members(source, direct);
    if (source->member_count <= DIRECT_MEMBERS_MAX) {
        buf_reset(out);
        buf_printf(out, "%c%s", slack_export_id_letter(direct), direct->key);
        return;
    }
    SCOPED(buf) wanted = {};
    for (size_t i = 0; i < source->member_count; i++) {
        buf_printf(&wanted, "%s%s", i == 0 ? "mpdm-" : "--", source->members[i].person->id);
    }
    buf_append_text(&wanted, "-1");
    export_name_claim(taken, buf_bytes(&wanted), direct->key, out);
}

static void name_conversations(struct slack_export *slack)
{
    struct export_source *source = slack->source;
    json_auto_t *taken = json_object();
    SCOPED(buf) name = {};
    reserve_names(source, taken, &name);
    for (size_t i = 0;
         export_source_has_memory(source, !buf_failed(&name)) && i < source->conversation_count;
         i++) {
        const struct export_conversation *each = &source->conversations[i];
        const bool is_known_by_id = each->kind == EXPORT_PUBLIC || each->name[0] == '\0';
        if (each->kind == EXPORT_DIRECT) {
            name_direct(source, each, taken, &name);
        } else {
            export_name_claim(taken, bytes_of_text(is_known_by_id ? each->id : each->name),
                              each->key, &name);
        }
        name.failed |= json_array_append_new(slack->names, json_string(buf_text(&name))) != 0;
    }
}

/* ---- messages ---- */

static void end_list(struct slack_export *slack, bool is_empty)
{
    buf_append_text(&slack->zip.text, is_empty ? "[]\n" : "\n]\n");
    zip_writer_end_entry(&slack->zip);
}

static void write_days(struct slack_export *slack, const char *folder)
{
    uint64_t day = UINT64_MAX;
    for (const struct timeline_entry *entry = NULL;
         (entry = timeline_next(slack->timeline, entry)) != NULL;) {
        const bool is_new_day = entry->unix_us / DAY_US != day;
        if (is_new_day && day != UINT64_MAX) {
            end_list(slack, false);
        }
        if (is_new_day) {
            day = entry->unix_us / DAY_US;
            buf_printf(&slack->zip.path, "%s/%.10s.json", folder,
                       utc_format((int64_t)(entry->unix_us / 1000), UTC_SECONDS).text);
        }
        buf_append_text(&slack->zip.text, is_new_day ? "[\n" : ",\n");
        if (entry->kind == MESSAGE_PLAIN) {
            slack_export_append_message(slack, entry);
        } else {
            slack_export_append_notice(slack, entry);
        }
        zip_writer_drain(&slack->zip);
    }
    if (day != UINT64_MAX) {
        end_list(slack, false);
    }
}

/* A zip has one open entry at a time, so the files follow the days. */
static void write_files(struct slack_export *slack)
{
    const struct timeline *timeline = slack->timeline;
    for (size_t i = 1; i <= timeline->count && !slack->source->has_failed; i++) {
        const struct timeline_entry *entry = &timeline->entries[i];
        if (!timeline_shows_files(entry)) {
            continue;
        }
        struct message *row = timeline_read(timeline, entry);
        struct bytes list = row != NULL ? message_files(row) : (struct bytes){0};
        for (struct message_file file; message_files_next(&list, &file);) {
            if (export_files_take(slack->source, &file) == EXPORT_FILE_PRESENT) {
                slack_export_append_file_path(&file, &slack->zip.path);
                zip_writer_add_file(&slack->zip, &file);
            }
        }
        message_unref(row);
    }
}

/* ---- lists ---- */

/* Slack cannot limit a member's history, so whoever is listed would read all of it. */
static void append_members(struct slack_export *slack, const char *name)
{
    struct export_source *source = slack->source;
    const char *comma = "";
    buf_append_text(&slack->zip.text, ",\"members\":[");
    for (size_t i = 0; i < source->member_count; i++) {
        if (source->members[i].is_limited) {
            export_source_omit(source, OMITTED_LIMITED_MEMBERS, "%s in %s",
                               source->members[i].person->id, name);
            complain("%s is not listed as a member of %s, because their history is limited",
                     source->members[i].person->id, name);
        } else {
            buf_append_text(&slack->zip.text, comma);
            slack_export_append_user(slack, source->members[i].person);
            comma = ",";
        }
    }
    buf_append_byte(&slack->zip.text, ']');
}

/* Rocket.Chat drops a channel without a creator. Where none is known, a member is named. */
static struct export_person *choose_creator(const struct export_source *source,
                                            const struct export_conversation *channel)
{
    struct export_person *creator = channel->creator;
    for (size_t i = 0; creator == NULL && i < source->member_count; i++) {
        creator = source->members[i].is_limited ? NULL : source->members[i].person;
    }
    return creator;
}

/* The members are read. Mattermost names a large group after its purpose. */
static void append_channel(struct slack_export *slack, const struct export_conversation *channel,
                           const char *name)
{
    struct buf *out = &slack->zip.text;
    buf_append_text(out, ",\"name\":");
    json_append_string(out, bytes_of_text(name));
    if (channel->name[0] != '\0' && strcmp(channel->name, name) != 0) {
        buf_append_text(out, ",\"display_name\":");
        json_append_string(out, bytes_of_text(channel->name));
    }
    buf_append_text(out, ",\"creator\":");
    slack_export_append_user(slack, choose_creator(slack->source, channel));
    buf_append_text(out, channel->creator == NULL ? ",\"is_creator_assumed\":true" : "");
    buf_printf(out, ",\"is_archived\":%s,\"purpose\":{\"value\":",
               channel->is_archived || channel->is_trashed ? "true" : "false");
    json_append_string(out, bytes_of_text(channel->kind == EXPORT_DIRECT ? name : ""));
    buf_append_text(out, "},\"topic\":{\"value\":");
    slack_export_append_text(slack, bytes_of_text(channel->topic));
    buf_append_byte(out, '}');
    slack_export_append_metadata(slack, channel->metadata);
}

static void write_list(struct slack_export *slack, enum slack_list list)
{
    static const enum export_kind kinds[LIST_COUNT] = {EXPORT_PUBLIC, EXPORT_PRIVATE, EXPORT_DIRECT,
                                                       EXPORT_DIRECT};
    struct export_source *source = slack->source;
    size_t count = 0;
    buf_append_text(&slack->zip.path, list_paths[list]);
    for (size_t i = 0; i < source->conversation_count && !source->has_failed; i++) {
        const struct export_conversation *each = &source->conversations[i];
        const char *name = json_string_value(json_array_get(slack->names, i));
        if (each->kind != kinds[list]) {
            continue;
        }
        export_source_read_members(source, each);
        const bool is_group = source->member_count > DIRECT_MEMBERS_MAX;
        if (each->kind == EXPORT_DIRECT && is_group != (list == LIST_MPIMS)) {
            continue;
        }
        buf_printf(&slack->zip.text,
                   "%s{\"id\":\"%c%s\",\"is_from_raftogram\":true,\"created\":%" PRId64,
                   count++ == 0 ? "[\n" : ",\n", slack_export_id_letter(each), each->key,
                   (each->first_ms > 0 ? each->first_ms : source->backup.info.taken_ms) / 1000);
        if (list != LIST_DMS) {
            append_channel(slack, each, name);
        }
        append_members(slack, name);
        buf_append_byte(&slack->zip.text, '}');
        zip_writer_drain(&slack->zip);
    }
    end_list(slack, count == 0);
}

/* An empty text is left out. */
static void set_text(struct export_source *source, json_t *object, const char *key,
                     struct bytes text)
{
    if (text.size > 0) {
        const int rc =
            json_object_set_new(object, key, json_string(export_keep_text(source, text)));
        (void)export_source_has_memory(source, rc == 0);
    }
}

static void add_profile(struct export_source *source, struct bytes id, json_t *out)
{
    struct profile profile;
    struct bytes value = export_source_get(source, RECORD_KEY(profile_record, id));
    if (export_source_ok(source, RECORD_DECODE(profile_record, value, &profile))) {
        set_text(source, out, "title", profile.title);
        set_text(source, out, "pronouns", profile.pronouns);
        set_text(source, out, "phone", profile.phone);
    }
    struct provisioned_user provided;
    value = export_source_get(source, RECORD_KEY(provisioned_user_record, id));
    if (export_source_ok(source, RECORD_DECODE(provisioned_user_record, value, &provided))) {
        set_text(source, out, "title", provided.texts[PROVISIONED_TITLE]); /* it wins */
    }
}

static void append_person(struct slack_export *slack, const struct export_person *person,
                          const char *team_key)
{
    json_auto_t *record = json_pack(
        "{ss+ ss+ ss ss sb sb sb s{ss ss ss}}", "id", "U", person->key, "team_id", "T", team_key,
        "name", person->id, "real_name", person->name, "deleted",
        (person->flags & ACCOUNT_IS_DISABLED) != 0, "is_bot", (person->flags & ACCOUNT_IS_BOT) != 0,
        "is_restricted", (person->flags & ACCOUNT_IS_GUEST) != 0, "profile", "real_name",
        person->name, "display_name", person->name, "email", person->email);
    bool has_memory = record != NULL;
    if (has_memory && person->guest_until_ms != 0) {
        has_memory =
            json_object_set_new(json_object_get(record, "profile"), "guest_expiration_ts",
                                json_integer((json_int_t)(person->guest_until_ms / 1000))) == 0;
    }
    if (has_memory && person->has_account) {
        add_profile(slack->source, bytes_of_text(person->id), json_object_get(record, "profile"));
    }
    if (export_source_has_memory(slack->source, has_memory)) {
        json_append_value(&slack->zip.text, record);
    }
}

/* An export of some conversations does not disclose who else has an account. */
static void write_people(struct slack_export *slack)
{
    struct export_source *source = slack->source;
    const bool is_whole = export_is_of_everybody(&source->selection);
    char team_key[EXPORT_KEY_BYTES + 1];
    export_make_key(source, bytes_of_text(""), team_key);
    buf_append_text(&slack->zip.path, "users.json");
    for (size_t i = 0; i < source->person_count && !source->has_failed; i++) {
        const struct export_person *person = source->people[i];
        const bool exists = person->has_account && (person->flags & ACCOUNT_IS_ERASED) == 0;
        if (person->is_named || (is_whole && exists)) {
            buf_append_text(&slack->zip.text, source->counts.people++ == 0 ? "[\n" : ",\n");
            append_person(slack, person, team_key);
            zip_writer_drain(&slack->zip);
        }
    }
    if (slack->is_nobody_named) {
        /* mmetl needs an address for everybody, and a further flag for a bot. */
        buf_printf(&slack->zip.text,
                   "%s{\"id\":\"" SLACK_EXPORT_NOBODY "\",\"team_id\":\"T%s\",\"is_stand_in\":true,"
                   "\"name\":\"export-stand-in\",\"real_name\":\"Nobody\",\"deleted\":true,"
                   "\"is_bot\":false,\"is_restricted\":false,\"profile\":{\"real_name\":\"Nobody\","
                   "\"display_name\":\"Nobody\",\"email\":\"nobody@export.invalid\"}}",
                   source->counts.people == 0 ? "[\n" : ",\n", team_key);
    }
    end_list(slack, source->counts.people == 0 && !slack->is_nobody_named);
}

static void write_summary(struct slack_export *slack)
{
    struct zip_writer *zip = &slack->zip;
    buf_append_text(&zip->path, LOGS_NAME);
    end_list(slack, true);
    buf_append_text(&zip->path, EXPORT_MANIFEST_NAME);
    export_append_manifest(slack->source, "slack", &zip->text);
    zip_writer_end_entry(zip);
    buf_append_text(&zip->path, EXPORT_SUMS_NAME);
    while (export_sums_read(slack->source, &zip->text)) {
        zip_writer_drain(zip);
    }
    zip_writer_end_entry(zip);
}

void export_write_slack(struct timeline *timeline, const struct export_target *target)
{
    struct export_source *source = timeline->source;
    struct slack_export slack = {.source = source, .timeline = timeline, .names = json_array()};
    timeline->has_only_threads = true;
    zip_writer_open(&slack.zip, source, target);
    name_conversations(&slack);
    for (size_t i = 0; i < source->conversation_count && !source->has_failed; i++) {
        timeline_load(timeline, &source->conversations[i]);
        write_days(&slack, json_string_value(json_array_get(slack.names, i)));
        write_files(&slack);
    }
    const enum slack_list end = source->selection.has_private ? LIST_COUNT : LIST_GROUPS;
    for (enum slack_list list = LIST_CHANNELS; list < end; list++) {
        write_list(&slack, list);
    }
    write_people(&slack);
    write_summary(&slack);
    zip_writer_close(&slack.zip);
    json_decref(slack.names);
    buf_finish(&slack.markup);
    buf_finish(&slack.mrkdwn);
}
