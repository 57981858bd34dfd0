/* Slack's export: lists of people and conversations, and a folder for each conversation with a file
 * for each day. See "How to read Slack data exports" in Slack's help center.
 *
 * The export of an Enterprise organization has what its workspaces share at the top, and the same
 * layout again in teams/NAME for each workspace. */
#include "import/read/reader.h"

#include "base/errors.h"
#include "import/read/slack_address.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define SECOND_US 1000000
#define UPLOADS "__uploads"
#define ATTACHMENTS "attachments"
#define WORKSPACES "teams/"
#define KEY_BYTES SLACK_TS_BYTES

struct slack {
    struct source *source;
    struct export_archive *archive;
    json_t *teams;      /* person -> {team_id, enterprise_id, teams} */
    json_t *team_sizes; /* team id -> the number of its people */
    const char *home_team;
    const char *home_enterprise;
    bool is_of_organization; /* the export has all its workspaces */
    json_t *workspaces;      /* their folders */
    json_t *own_teams;       /* their ids */
    const char *workspace;   /* the folder that is being read; "": the top */
    size_t workspace_number; /* of that folder, from 1 */
    json_t *public_names;
    json_t *folders; /* those of the conversations so far */
    enum source_kind kind;
    struct source_conversation *conversation;
    json_t *pins;           /* the keys that the conversation's record lists */
    bool is_from_raftogram; /* its texts are from mrkdwn_from_markup() */
};

static const json_t *member(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

static bool is_one_of(const char *text, const char *const *list)
{
    while (*list != NULL && strcmp(*list, text) != 0) {
        list++;
    }
    return *list != NULL;
}

static void put(struct slack *slack, json_t *object, const char *key, json_int_t value)
{
    reader_check_memory(slack->source,
                        json_object_set_new_nocheck(object, key, json_integer(value)) == 0);
}

/* A message's key is its `ts`. */
static void write_key(uint64_t unix_us, char *out)
{
    snprintf(out, KEY_BYTES, "%" PRIu64 ".%06" PRIu64, unix_us / SECOND_US, unix_us % SECOND_US);
}

/* ---- people ---- */

/* The export does not name its own workspace. It is the owner's, or else that of most people. */
static void count_team(struct slack *slack, const json_t *user)
{
    const char *team = reader_string(user, "team_id");
    if (team[0] == '\0') {
        return;
    }
    const json_int_t size = json_integer_value(member(slack->team_sizes, team)) +
                            (reader_is_set(user, "is_primary_owner") ? SOURCE_PEOPLE_MAX : 1);
    if (strcmp(team, slack->home_team) != 0 &&
        size > json_integer_value(member(slack->team_sizes, slack->home_team))) {
        slack->home_team = reader_keep(slack->source, team);
        slack->home_enterprise = "";
    }
    const char *enterprise = reader_string(member(user, "enterprise_user"), "enterprise_id");
    if (strcmp(team, slack->home_team) == 0 && slack->home_enterprise[0] == '\0') {
        slack->home_enterprise = reader_keep(slack->source, enterprise);
    }
    put(slack, slack->team_sizes, team, size);
}

static bool is_foreign(const struct slack *slack, const char *team)
{
    return team[0] != '\0' && slack->home_team[0] != '\0' && strcmp(team, slack->home_team) != 0 &&
           member(slack->own_teams, team) == NULL;
}

static bool is_restricted(const json_t *user)
{
    return reader_is_set(user, "is_restricted") || reader_is_set(user, "is_ultra_restricted") ||
           reader_is_set(user, "is_stranger") || reader_is_set(user, "is_external");
}

static uint64_t guest_until_ms(const json_t *user)
{
    const json_t *profile = member(user, "profile");
    return is_restricted(user) ? reader_time(profile, "guest_expiration_ts", SECOND_US) / 1000 : 0;
}

/* Invited people have not joined yet, and those with only a profile cannot log in. */
static bool has_no_access(const json_t *user)
{
    const uint64_t until_ms = guest_until_ms(user);
    return reader_is_set(user, "deleted") || reader_is_set(user, "is_forgotten") ||
           reader_is_set(user, "suspended") || reader_is_set(user, "is_invited_user") ||
           reader_is_set(user, "is_profile_only_user") ||
           (until_ms != 0 && until_ms / 1000 <= (uint64_t)time(NULL));
}

/* In an Enterprise organization, colleagues may be at home in another workspace. */
static bool is_outsider(const struct slack *slack, const json_t *affiliation)
{
    const char *enterprise = reader_string(affiliation, "enterprise_id");
    const json_t *teams = member(affiliation, "teams");
    if (member(affiliation, "enterprise_id") == NULL ||
        (enterprise[0] != '\0' && strcmp(enterprise, slack->home_enterprise) != 0)) {
        return is_foreign(slack, reader_string(affiliation, "team_id"));
    }
    /* Some exports have the organization's id in place of a workspace's. */
    const bool takes_any = slack->is_of_organization || strcmp(slack->home_team, enterprise) == 0;
    for (size_t i = 0; i < json_array_size(teams); i++) {
        const char *team = json_string_value(json_array_get(teams, i));
        if (team != NULL && (takes_any || !is_foreign(slack, team))) {
            return false;
        }
    }
    return json_is_array(teams);
}

static void keep_affiliation(struct slack *slack, const char *key, const json_t *user)
{
    const json_t *enterprise = member(user, "enterprise_user");
    json_t *copy =
        json_pack("{ss ss* sO*}", "team_id", reader_string(user, "team_id"), "enterprise_id",
                  json_is_object(enterprise) ? reader_string(enterprise, "enterprise_id") : NULL,
                  "teams", json_object_get(enterprise, "teams"));
    reader_hold(slack->source, json_dumpb(copy, NULL, 0, JSON_COMPACT));
    reader_check_memory(slack->source, json_object_set_new(slack->teams, key, copy) == 0);
}

static void set_names(struct slack *slack, struct source_person *person, const char *name,
                      const json_t *profile, const char *real_name)
{
    const char *nickname = reader_string(profile, "display_name");
    real_name =
        reader_either(reader_string(profile, "real_name"), reader_either(real_name, nickname));
    name = reader_either(name, reader_either(nickname, real_name));
    person->name = reader_either(reader_keep(slack->source, name), person->key);
    person->display_name = reader_keep(slack->source, real_name);
}

static void read_user(void *context, const json_t *user)
{
    struct slack *slack = context;
    if (reader_is_set(user, "is_stand_in")) {
        return;
    }
    const json_t *profile = member(user, "profile");
    struct source_person *person = reader_person(slack->source, reader_string(user, "id"));
    if (person != NULL && !person->is_unlisted && slack->workspace[0] != '\0') {
        count_team(slack, user); /* the organization or another workspace has listed them */
        person->is_guest |=
            reader_is_set(user, "is_restricted") || reader_is_set(user, "is_ultra_restricted");
        return;
    }
    if (person == NULL || !person->is_unlisted) {
        reader_skip(slack->source, "people without an id of their own",
                    reader_string(user, "name"));
        return;
    }
    set_names(slack, person, reader_string(user, "name"), profile,
              reader_string(user, "real_name"));
    person->email = reader_keep(slack->source, reader_string(profile, "email"));
    person->is_unlisted = false;
    person->qualifier = reader_keep(slack->source, reader_string(user, "team_id"));
    person->has_left = has_no_access(user);
    person->is_bot = reader_is_set(user, "is_bot") || reader_is_set(user, "is_workflow_bot") ||
                     strcmp(person->key, "USLACKBOT") == 0;
    person->is_guest = is_restricted(user);
    person->is_foreign = reader_is_set(user, "is_stranger") || reader_is_set(user, "is_external");
    person->guest_until_ms = guest_until_ms(user);
    reader_hold(slack->source, strlen(reader_string(user, "team_id")));
    count_team(slack, user);
    if (!person->is_bot) {
        keep_affiliation(slack, person->key, user);
    }
    reader_alias_person(slack->source, reader_string(profile, "bot_id"), person);
}

static void mark_foreign_people(struct slack *slack)
{
    const char *key;
    const json_t *affiliation;
    json_object_foreach(slack->teams, key, affiliation)
    {
        struct source_person *person = reader_find_person(slack->source, key);
        if (person != NULL && is_outsider(slack, affiliation)) {
            person->is_of_other_team = !person->is_guest;
            person->is_guest = person->is_foreign = true;
        }
    }
}

static struct source_person *bot_of(struct slack *slack, const char *key, const char *name)
{
    struct source_person *bot = reader_person(slack->source, key);
    if (bot != NULL && bot->is_unlisted && bot->display_name[0] == '\0') {
        set_names(slack, bot, "", NULL, name);
        bot->is_bot = true;
        bot->has_left = false;
    }
    return bot;
}

/* Of those who are not in the list of people, their messages tell a little. */
static struct source_person *author_of(struct slack *slack, const json_t *message)
{
    const char *user = reader_string(message, "user");
    const char *bot_id = reader_string(message, "bot_id");
    const char *username = reader_string(message, "username");
    user = reader_either(user, reader_string(member(message, "comment"), "user"));
    if (strcmp(user, "USLACKBOT") == 0) {
        return bot_of(slack, user, "Slackbot");
    }
    const json_t *profile = member(message, "user_profile");
    if (user[0] == '\0' || (bot_id[0] != '\0' && profile == NULL)) {
        const char *name = reader_string(member(message, "bot_profile"), "name");
        const char *uploader = reader_string(member(message, "file"), "user");
        const char *key = reader_either(user, reader_either(bot_id, username));
        return key[0] != '\0' ? bot_of(slack, key, reader_either(name, username))
                              : reader_person(slack->source, uploader);
    }
    struct source_person *person = reader_person(slack->source, user);
    if (person != NULL && person->is_unlisted && person->name == person->key) {
        const char *team =
            reader_either(reader_string(message, "user_team"), reader_string(profile, "team"));
        set_names(slack, person, reader_string(profile, "name"), profile, "");
        person->is_guest |= is_foreign(slack, team) || is_restricted(profile);
        person->has_left = !person->is_guest && !person->is_bot;
    }
    return person;
}

/* Old exports name an integration only where it was added: "…: <https://…|github>". */
static void note_added_bot(struct slack *slack, const json_t *message)
{
    const char *bar = strrchr(reader_string(message, "text"), '|');
    if (bar != NULL) {
        char name[128];
        snprintf(name, sizeof(name), "%.*s", (int)strcspn(bar + 1, ">"), bar + 1);
        (void)bot_of(slack, reader_string(message, "bot_id"), name);
    }
}

/* ---- messages ---- */

/* Appends the path of the file in UPLOADS/ID, under whatever name. */
static bool find_upload(struct slack *slack, const char *workspace, const json_t *file,
                        struct buf *path)
{
    SCOPED(buf) folder = {}, name = {};
    uint64_t size_bytes;
    buf_printf(&folder, "%s%s" UPLOADS "/%s", workspace, workspace[0] != '\0' ? "/" : "",
               reader_string(file, "id"));
    const bool is_found = export_next_file(slack->archive, buf_text(&folder), &name);
    if (is_found) {
        buf_printf(path, "%s/%s", buf_text(&folder), reader_string(file, "name"));
        if (!export_find(slack->archive, buf_text(path), &size_bytes) && name.data[0] != '.') {
            buf_reset(path);
            buf_printf(path, "%s/%s", buf_text(&folder), buf_text(&name));
        }
    }
    reader_check_memory(slack->source, !buf_failed(&folder));
    return is_found;
}

/* Appends the path of a file that the export has brought along. slackdump writes
 * ATTACHMENTS/ID-NAME, at the top or in the folder of any channel that has the file. */
static void find_file(struct slack *slack, const json_t *file, struct buf *path)
{
    const char *id = reader_string(file, "id");
    char prefix[SOURCE_KEY_BYTES_MAX + 2];
    snprintf(prefix, sizeof(prefix), "%.*s-", SOURCE_KEY_BYTES_MAX, id);
    if (id[0] == '\0' || find_upload(slack, "", file, path) ||
        (slack->workspace[0] != '\0' && find_upload(slack, slack->workspace, file, path))) {
        return;
    }
    if (isalpha((uint8_t)id[0])) { /* a day's file begins with a number and a dash too */
        (void)export_find_by_prefix(slack->archive, ATTACHMENTS, prefix, path);
    }
}

/* Attachments, blocks and titles show the addresses of files, also as code. */
static void remove_tokens(struct buf *text)
{
    const char *at = buf_text(text);
    for (struct bytes token; (token = slack_find_token(at)).size > 0;) {
        const size_t offset = (size_t)((const uint8_t *)token.data - text->data);
        uint8_t *start = text->data + offset;
        if (start[token.size] == '&') {
            start[token.size] = start[0];
        }
        memmove(start, start + token.size, text->size - offset - token.size);
        buf_cut(text, text->size - token.size);
        at = buf_text(text) + offset;
    }
}

/* Writes the line for a document of another service, such as Google Drive. */
static void write_document(const json_t *file, struct buf *out)
{
    const char *url =
        reader_either(reader_string(file, "external_url"), reader_string(file, "url_private"));
    if (strncmp(url, "https://", strlen("https://")) == 0 ||
        strncmp(url, "http://", strlen("http://")) == 0) {
        const char *title =
            reader_either(reader_string(file, "title"), reader_string(file, "name"));
        markup_append_link(bytes_of_text(title), bytes_of_text(url), out);
        remove_tokens(out);
    }
}

static void read_file(struct slack *slack, const json_t *record)
{
    const char *mode = reader_string(record, "mode");
    const bool is_gone = strcmp(mode, "tombstone") == 0 || strcmp(mode, "hidden_by_limit") == 0;
    const char *url = reader_either(reader_string(record, "url_private_download"),
                                    reader_string(record, "url_private"));
    const char *name = reader_either(reader_string(record, "name"), reader_string(record, "title"));
    const json_int_t size = json_integer_value(member(record, "size"));
    const bool is_external = reader_is_set(record, "is_external") || strcmp(mode, "external") == 0;
    SCOPED(buf) path = {}, link = {};
    if (is_external && !is_gone) {
        write_document(record, &link);
    }
    if (link.size == 0) {
        find_file(slack, record, &path);
    }
    /* slackdump may have replaced the address by a path. */
    const bool has_url = !is_gone && !is_external && strstr(url, "://") != NULL;
    const struct source_file file = {
        .name = reader_either(name, reader_string(record, "id")),
        .content_type = reader_string(record, "mimetype"),
        .path = buf_text(&path),
        .url = has_url ? url : "",
        .link = buf_text(&link),
        .size_bytes = size > 0 ? (uint64_t)size : 0,
    };
    reader_check_memory(slack->source, !buf_failed(&path) && !buf_failed(&link));
    reader_add_file(slack->source, &file);
}

/* Until 2018, a message had one file, and a comment on the file repeated it. Returns the file or
 * the comment, which had the reactions and the pin. */
static const json_t *item_of(const json_t *message)
{
    return member(message, "comment") != NULL ||
                   markup_is(member(message, "subtype"), "file_comment")
               ? member(message, "comment")
               : member(message, "file");
}

static void read_files(struct slack *slack, const json_t *message)
{
    const json_t *files = reader_list(slack->source, message, "files");
    const json_t *file = member(message, "file");
    for (size_t i = 0; i < json_array_size(files); i++) {
        read_file(slack, json_array_get(files, i));
    }
    if (json_array_size(files) == 0 && json_is_object(file) && item_of(message) == file) {
        read_file(slack, file);
    }
}

/* They are not fetched: the token may reach files that the readers of this channel could not. */
static void note_shared_files(struct slack *slack, const json_t *attachments)
{
    struct buf *text = reader_text(slack->source);
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        const json_t *files = member(json_array_get(attachments, i), "files");
        for (size_t k = 0; k < json_array_size(files); k++) {
            const json_t *file = json_array_get(files, k);
            const char *name =
                reader_either(reader_string(file, "name"), reader_string(file, "title"));
            name = reader_either(name, reader_either(reader_string(file, "id"), "file"));
            reader_skip(slack->source, "files of shared messages, which stay with the original",
                        name);
            markup_end_line(text);
            buf_append_text(text, "File of the shared message: ");
            const size_t start = text->size;
            buf_append_text(text, name);
            markup_code(start, text);
        }
    }
}

static void read_reactions(struct slack *slack, const json_t *item)
{
    const json_t *reactions = reader_list(slack->source, item, "reactions");
    for (size_t i = 0; i < json_array_size(reactions); i++) {
        const json_t *reaction = json_array_get(reactions, i);
        const json_t *users = reader_list(slack->source, reaction, "users");
        for (size_t k = 0; k < json_array_size(users); k++) {
            const char *user = json_string_value(json_array_get(users, k));
            reader_add_reaction(slack->source, reader_person(slack->source, user ? user : ""),
                                reader_string(reaction, "name"));
        }
        if (json_integer_value(member(reaction, "count")) > (json_int_t)json_array_size(users)) {
            reader_skip(slack->source, "reactions whose people the export does not all list",
                        reader_string(reaction, "name"));
        }
    }
}

static void write_text(struct slack *slack, const json_t *message,
                       const struct source_person *author)
{
    const struct markup_dialect dialect = {.is_from_app = slack->is_from_raftogram,
                                           .append_reference = reader_append_reference,
                                           .append_quoted_reference =
                                               reader_append_quoted_reference};
    struct buf *text = reader_text(slack->source);
    const char *username = reader_string(message, "username");
    slack_append_message(message, &dialect, text);
    remove_tokens(text);
    note_shared_files(slack, member(message, "attachments"));
    if (text->size == 0 && json_integer_value(member(message, "reply_count")) > 0 &&
        json_array_size(member(message, "files")) == 0) {
        buf_append_text(text, "_a message without text_"); /* a huddle, say; it holds a thread */
    }
    if (markup_is(member(message, "subtype"), "me_message")) {
        markup_wrap(0, "/me ", "", text);
    }
    /* One integration may post under many names. */
    if (author != NULL && author->is_bot && strcasecmp(username, author->name) != 0 &&
        strcasecmp(username, author->display_name) != 0) {
        markup_credit(member(message, "username"), text);
    }
}

static size_t take_permalink(void *context, const char *address, struct buf *out)
{
    struct slack_permalink link;
    const size_t size = slack_read_permalink(address, &link);
    if (size > 0) {
        reader_append_link(link.conversation, link.ts,
                           strcmp(link.thread_ts, link.ts) != 0 ? link.thread_ts : "",
                           (struct bytes){address, size}, out);
    }
    return size;
}

static bool is_pinned(const struct slack *slack, const json_t *message, const char *key)
{
    const json_t *places = member(item_of(message), "pinned_to");
    for (size_t i = 0; i < json_array_size(places); i++) {
        if (markup_is(json_array_get(places, i), slack->conversation->key)) {
            return true;
        }
    }
    return json_array_size(member(message, "pinned_to")) > 0 || member(slack->pins, key) != NULL;
}

static void read_message(void *context, const json_t *record)
{
    static const char *const notices[] = {"channel_join", "channel_leave", "group_join",
                                          "group_leave", NULL};
    static const char *const changes[] = {"message_changed", "message_deleted", "message_replied",
                                          NULL};
    struct slack *slack = context;
    const char *subtype = reader_string(record, "subtype");
    if (is_one_of(subtype, notices) || is_one_of(subtype, changes) ||
        reader_is_set(record, "is_stand_in")) {
        reader_skip(slack->source,
                    is_one_of(subtype, notices) ? "join and leave notices"
                                                : "earlier versions and deleted messages",
                    "");
        return;
    }
    const uint64_t parent_us = reader_time(record, "thread_ts", SECOND_US);
    uint64_t sorted_us;
    const uint64_t unix_us =
        reader_message_time(slack->source, record, "ts", SECOND_US, parent_us, &sorted_us);
    if (parent_us == 0 && strpbrk(reader_string(record, "thread_ts"), "123456789") != NULL) {
        reader_note(slack->source, "replies in no thread, because their thread_ts is invalid", "");
    }
    char key[KEY_BYTES];
    char parent_key[KEY_BYTES] = "";
    write_key(unix_us, key);
    if (parent_us != 0 && parent_us != unix_us) {
        write_key(parent_us, parent_key);
    }
    if (strcmp(subtype, "bot_add") == 0) {
        note_added_bot(slack, record);
    }
    const struct reader_message message = {
        .conversation = slack->conversation,
        .author = unix_us != 0 ? author_of(slack, record) : NULL,
        .key = key,
        .parent_key = parent_key,
        .unix_us = sorted_us,
        .is_key_unique = true,
        .is_pinned = is_pinned(slack, record, key),
        .is_edited = json_is_object(member(record, "edited")),
        .is_broadcast = parent_key[0] != '\0' && strcmp(subtype, "thread_broadcast") == 0,
        .take_link = take_permalink,
    };
    if (message.author != NULL) {
        write_text(slack, record, message.author);
        read_files(slack, record);
        read_reactions(slack, record);
        read_reactions(slack, item_of(record));
        read_reactions(slack, member(item_of(record), "initial_comment"));
        for (size_t i = 0; i < json_array_size(member(record, "files")); i++) {
            read_reactions(slack, json_array_get(member(record, "files"), i));
        }
    }
    (void)reader_add_message(slack->source, &message);
}

/* ---- conversations ---- */

static bool is_json_file(struct buf *name)
{
    const char *dot = strrchr(buf_text(name), '.');
    return dot != NULL && strcasecmp(dot, ".json") == 0;
}

/* Returns false if there is no such folder, or it is another conversation's. */
static bool read_folder(struct slack *slack, const char *wanted)
{
    SCOPED(buf) folder = {}, name = {}, path = {};
    buf_printf(&folder, "%s/%s", slack->workspace, wanted);
    const bool is_found = wanted[0] != '\0' && export_find_folder(slack->archive, &folder) &&
                          member(slack->folders, buf_text(&folder)) == NULL;
    if (is_found) {
        put(slack, slack->folders, buf_text(&folder), 1);
    }
    while (is_found && !reader_has_failed(slack->source) &&
           export_next_file(slack->archive, buf_text(&folder), &name)) {
        buf_reset(&path);
        buf_printf(&path, "%s/%s", buf_text(&folder), buf_text(&name));
        reader_check_memory(slack->source, !buf_failed(&path));
        if (is_json_file(&name) && isdigit(name.data[0])) {
            reader_read(slack->source, buf_text(&path), RECORDS_ARRAY, false, read_message, slack);
        } else if (is_json_file(&name)) {
            reader_skip(slack->source, "canvases and other files without messages",
                        buf_text(&path));
        }
    }
    reader_check_memory(slack->source, !buf_failed(&folder));
    return is_found;
}

static void append_name(void *context, char sign, struct bytes id, struct bytes name,
                        struct buf *out)
{
    char key[SOURCE_KEY_BYTES_MAX + 1];
    snprintf(key, sizeof(key), "%.*s", (int)id.size, id.size > 0 ? (const char *)id.data : "");
    const struct source_person *person = sign == '@' ? reader_find_person(context, key) : NULL;
    if (person != NULL) {
        buf_printf(out, "@%s", person->name);
    } else {
        buf_append(out, name.data, name.size);
    }
}

static void describe_channel(struct slack *slack, const json_t *record)
{
    const struct markup_dialect dialect = {.is_from_app = slack->is_from_raftogram,
                                           .append_reference = append_name,
                                           .context = slack->source};
    struct source_conversation *channel = slack->conversation;
    SCOPED(buf) topic = {}, purpose = {};
    mrkdwn_append(member(member(record, "topic"), "value"), true, &dialect, &topic);
    mrkdwn_append(member(member(record, "purpose"), "value"), true, &dialect, &purpose);
    remove_tokens(&topic);
    remove_tokens(&purpose);
    reader_set_topic(slack->source, channel, buf_text(&topic), buf_text(&purpose));
    channel->name =
        reader_either(reader_keep_name(slack->source, reader_string(record, "name")), channel->key);
    /* Only raftogramctl export writes this. */
    channel->display_name = reader_keep(slack->source, reader_string(record, "display_name"));
    channel->is_archived = reader_is_set(record, "is_archived");
    if (!reader_is_set(record, "is_creator_assumed")) {
        channel->creator = reader_find_person(slack->source, reader_string(record, "creator"));
    }
    reader_check_memory(slack->source, !buf_failed(&topic) && !buf_failed(&purpose));
}

/* Two workspaces of an organization have their own #general, and here names are shared. */
static void name_public_channel(struct slack *slack)
{
    struct source_conversation *channel = slack->conversation;
    if (slack->is_of_organization && json_object_size(slack->workspaces) != 1) {
        channel->workspace_number = slack->workspace_number;
    }
    if (slack->workspace[0] != '\0') {
        reader_note(slack->source, "public channels of one workspace, which are open to all here",
                    channel->name);
    }
    if (slack->workspace[0] != '\0' && member(slack->public_names, channel->name) != NULL) {
        SCOPED(buf) name = {};
        buf_printf(&name, "%s-%s", channel->name, slack->workspace + strlen(WORKSPACES));
        for (size_t i = 0; i < name.size; i++) {
            name.data[i] = name.data[i] == ' ' ? '-' : (uint8_t)tolower(name.data[i]);
        }
        if (member(slack->public_names, buf_text(&name)) != NULL) {
            buf_printf(&name, "-%s", channel->key);
        }
        channel->name = reader_either(reader_keep(slack->source, buf_text(&name)), channel->key);
        reader_note(slack->source, "channels whose name was taken, which got their workspace's too",
                    channel->name);
        reader_check_memory(slack->source, !buf_failed(&name));
    }
    put(slack, slack->public_names, channel->name, 1);
}

static struct source_conversation *add_conversation(struct slack *slack, const json_t *record)
{
    struct source *source = slack->source;
    const char *key = reader_either(reader_string(record, "id"), reader_string(record, "name"));
    const json_t *members = reader_list(source, record, "members");
    struct source_conversation *conversation = reader_find_conversation(source, key);
    /* Each workspace that shares a conversation lists it. */
    const bool is_shared = conversation != NULL && slack->workspace[0] != '\0' &&
                           reader_string(record, "id")[0] != '\0';
    if (key[0] == '\0' || (conversation != NULL && !is_shared)) {
        return NULL;
    }
    if (is_shared && (conversation->kind == SOURCE_DIRECT || slack->kind == SOURCE_DIRECT)) {
        return conversation->kind == slack->kind ? conversation : NULL;
    }
    if (is_shared && (slack->kind == SOURCE_PRIVATE || reader_is_set(record, "is_private"))) {
        conversation->kind = SOURCE_PRIVATE;
    } else if (slack->kind != SOURCE_DIRECT) {
        conversation = reader_conversation(
            source, key, reader_is_set(record, "is_private") ? SOURCE_PRIVATE : slack->kind);
    }
    SCOPED(buf) people = {};
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *id = json_string_value(json_array_get(members, i));
        const struct source_person *person = reader_person(source, id != NULL ? id : "");
        reader_add_member(source, conversation, person);
        buf_append(&people, (const void *)&person, person != NULL ? sizeof(void *) : 0);
    }
    reader_check_memory(source, !buf_failed(&people));
    if (slack->kind == SOURCE_DIRECT) {
        conversation = reader_direct(source, key, (const struct source_person **)people.data,
                                     people.size / sizeof(void *));
    }
    return conversation;
}

static void read_conversation(void *context, const json_t *record)
{
    struct slack *slack = context;
    const json_t *pins = member(record, "pins");
    const char *name = reader_string(record, "name");
    slack->conversation = add_conversation(slack, record);
    if (slack->conversation == NULL) {
        reader_skip(slack->source, "conversations without members or an id of their own", name);
        return;
    }
    slack->is_from_raftogram = reader_is_set(record, "is_from_raftogram");
    slack->conversation->has_id = reader_string(record, "id")[0] != '\0';
    slack->conversation->created_unix_ms = reader_time(record, "created", SECOND_US) / 1000;
    if (slack->conversation->name[0] == '\0' && slack->kind == SOURCE_DIRECT) {
        slack->conversation->name = reader_keep(slack->source, name);
    } else if (slack->conversation->name[0] == '\0') {
        describe_channel(slack, record);
        if (slack->conversation->kind == SOURCE_PUBLIC) {
            name_public_channel(slack);
        }
    }
    json_object_clear(slack->pins);
    for (size_t i = 0; i < json_array_size(pins); i++) {
        char key[KEY_BYTES];
        write_key(reader_time(json_array_get(pins, i), "id", SECOND_US), key);
        put(slack, slack->pins, key, 1);
    }
    if (!read_folder(slack, name)) {
        (void)read_folder(slack, reader_string(record, "id"));
    }
}

/* Without its record, nobody knows whether a conversation was private. */
static void report_unlisted_folders(struct slack *slack)
{
    SCOPED(buf) folder = {}, name = {};
    while (export_next_folder(slack->archive, &folder)) {
        const char *path = buf_text(&folder);
        bool has_json = false;
        if (member(slack->folders, path) != NULL || strstr(path, UPLOADS) != NULL) {
            continue;
        }
        buf_reset(&name);
        const char *slash = strrchr(path, '/');
        const bool has_other_json = member(slack->workspaces, path) != NULL ||
                                    strcmp(slash != NULL ? slash + 1 : path, ATTACHMENTS) == 0;
        while (!has_json && export_next_file(slack->archive, path, &name)) {
            has_json = is_json_file(&name) && (!has_other_json || isdigit(name.data[0]));
        }
        if (has_json) {
            reader_skip(slack->source, "folders that belong to no listed conversation", path);
        }
    }
}

/* ---- workspaces ---- */

static void find_workspaces(struct slack *slack)
{
    SCOPED(buf) folder = {};
    while (export_next_folder(slack->archive, &folder)) {
        const char *path = buf_text(&folder);
        if (strncmp(path, WORKSPACES, strlen(WORKSPACES)) == 0 &&
            strchr(path + strlen(WORKSPACES), '/') == NULL &&
            strcmp(path, WORKSPACES ATTACHMENTS) != 0) {
            reader_hold(slack->source, folder.size);
            put(slack, slack->workspaces, path, 1);
        }
    }
}

/* Returns false if the workspace has no such file. */
static bool read_list(struct slack *slack, const char *name,
                      void (*visit)(void *context, const json_t *record))
{
    SCOPED(buf) path = {};
    uint64_t size_bytes;
    buf_printf(&path, "%s%s%s", slack->workspace, slack->workspace[0] != '\0' ? "/" : "", name);
    reader_check_memory(slack->source, !buf_failed(&path));
    const bool is_found = export_find(slack->archive, buf_text(&path), &size_bytes);
    if (is_found) {
        reader_read(slack->source, buf_text(&path), RECORDS_ARRAY, true, visit, slack);
    }
    return is_found;
}

/* Returns false if there is no list of them. Each workspace's list shows that workspace's id. */
static bool read_people(struct slack *slack)
{
    const bool has_own = read_list(slack, "users.json", read_user);
    const bool has_workspaces = json_object_size(slack->workspaces) > 0;
    slack->is_of_organization = !has_own || has_workspaces;
    bool has_list = has_own || read_list(slack, "org_users.json", read_user);
    const char *enterprise = slack->home_enterprise;
    const json_t *unused;
    const char *folder;
    json_object_foreach(slack->workspaces, folder, unused)
    {
        put(slack, slack->own_teams, slack->home_team, 1);
        json_object_clear(slack->team_sizes);
        slack->workspace = folder;
        has_list |= read_list(slack, "users.json", read_user);
        enterprise = reader_either(enterprise, slack->home_enterprise);
    }
    slack->workspace = "";
    slack->home_enterprise = enterprise;
    mark_foreign_people(slack);
    return has_list;
}

/* Returns false if the workspace has no list of them. */
static bool read_conversations(struct slack *slack, const char *workspace)
{
    static const struct {
        const char *name;
        enum source_kind kind;
    } lists[] = {{"channels.json", SOURCE_PUBLIC},
                 {"groups.json", SOURCE_PRIVATE},
                 {"dms.json", SOURCE_DIRECT},
                 {"mpims.json", SOURCE_DIRECT}};
    bool has_list = false;
    slack->workspace = workspace;
    slack->workspace_number++;
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        slack->kind = lists[i].kind;
        has_list |= read_list(slack, lists[i].name, read_conversation);
    }
    return has_list;
}

static void read_export(struct source *source, const char *marker, const char *team)
{
    struct slack slack = {.source = source,
                          .archive = reader_archive(source),
                          .teams = json_object(),
                          .team_sizes = json_object(),
                          .home_team = "",
                          .home_enterprise = "",
                          .workspaces = json_object(),
                          .own_teams = json_object(),
                          .workspace = "",
                          .public_names = json_object(),
                          .folders = json_object(),
                          .pins = json_object()};
    find_workspaces(&slack);
    if (!read_people(&slack)) {
        reader_fail(source, ERR_INVALID, "the export is incomplete: it has no users.json");
    }
    bool has_list = read_conversations(&slack, "");
    const char *folder;
    const json_t *unused;
    json_object_foreach(slack.workspaces, folder, unused)
    {
        has_list |= read_conversations(&slack, folder);
    }
    if (!has_list) {
        reader_fail(source, ERR_INVALID, "the export is incomplete: it has no channels.json");
    }
    report_unlisted_folders(&slack);
    json_decref(slack.teams);
    json_decref(slack.team_sizes);
    json_decref(slack.workspaces);
    json_decref(slack.own_teams);
    json_decref(slack.public_names);
    json_decref(slack.folders);
    json_decref(slack.pins);
}

const struct reader_format slack_format = {
    .name = "slack",
    .title = "Slack",
    .markers = (const char *const[]){"users.json", "org_users.json", "channels.json",
                                     "teams/*/users.json", NULL},
    .has_ids = true,
    .read = read_export,
};
