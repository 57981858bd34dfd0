/* Mattermost's bulk export: one record on each line of import.jsonl, and files below data/. See
 * "Bulk loading data" in Mattermost's manual. Teams come first, then channels, people and posts. */
#include "import/read/reader.h"

#include "base/errors.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define MILLISECOND_US 1000
#define NAME_BYTES_MAX 64 /* of users and channels, in Mattermost */
#define ID_BYTES 26
#define ID_SIGNS "abcdefghijklmnopqrstuvwxyz0123456789"
#define TEAMS_SHOWN_BYTES_MAX 300

struct mattermost {
    struct source *source;
    const char *wanted_team; /* NULL: the only one */
    const char *team;        /* NULL until it is seen */
    json_t *teams;           /* the names so far */
    json_t *outsiders;       /* username -> record, of those who are only in other teams */
    bool has_records;
    bool is_team_checked;
    struct buf key; /* working memory */
};

static const json_t *member(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

static bool has_time(const json_t *object, const char *name)
{
    return json_integer_value(member(object, name)) > 0 ||
           reader_time(object, name, MILLISECOND_US) != 0;
}

/* ---- teams ---- */

/* Returns whether it is the team to import. */
static bool note_team(struct mattermost *state, const char *name, const char *display_name)
{
    const char *wanted = state->wanted_team;
    if (name[0] != '\0' && member(state->teams, name) == NULL &&
        json_object_size(state->teams) < SOURCE_CONVERSATIONS_MAX) {
        reader_check_memory(state->source,
                            json_object_set_new(state->teams, name, json_null()) == 0);
        reader_hold(state->source, strlen(name));
        const bool is_named = wanted != NULL && strcmp(wanted, name) == 0;
        if (is_named ||
            (state->team == NULL && (wanted == NULL || strcmp(wanted, display_name) == 0))) {
            state->team = reader_keep(state->source, name);
        }
    }
    return state->team != NULL && strcmp(name, state->team) == 0;
}

static void check_team(struct mattermost *state)
{
    SCOPED(buf) names = {};
    const char *name;
    const json_t *unused;
    json_object_foreach(state->teams, name, unused)
    {
        if (names.size < TEAMS_SHOWN_BYTES_MAX) {
            buf_printf(&names, "%s%s", names.size > 0 ? ", " : "", name);
        }
    }
    if (state->wanted_team == NULL && json_object_size(state->teams) > 1) {
        reader_fail(state->source, ERR_INVALID,
                    "the export has %zu teams; choose one with -team: %s",
                    json_object_size(state->teams), buf_text(&names));
    } else if (state->wanted_team != NULL && state->team == NULL) {
        reader_fail(state->source, ERR_INVALID, "the export has no team %s; -team may be: %s",
                    state->wanted_team, reader_either(buf_text(&names), "none"));
    }
}

/* Valid until the next call. */
static const char *channel_key(struct mattermost *state, const char *name)
{
    buf_reset(&state->key);
    buf_printf(&state->key, "%s/%s", state->team != NULL ? state->team : "", name);
    reader_check_memory(state->source, !buf_failed(&state->key));
    return buf_text(&state->key);
}

static struct source_conversation *find_channel(struct mattermost *state, const char *name)
{
    return reader_find_conversation(state->source, channel_key(state, name));
}

static void read_channel(struct mattermost *state, const json_t *record)
{
    struct source *source = state->source;
    const char *name = reader_string(record, "name");
    if (!note_team(state, reader_string(record, "team"), "")) {
        reader_skip(source, "channels of other teams", name);
        return;
    }
    if (name[0] == '\0' || find_channel(state, name) != NULL) {
        reader_skip(source, "channels without a name of their own", name);
        return;
    }
    const bool is_open = markup_is(member(record, "type"), "O");
    struct source_conversation *channel = reader_conversation(
        source, channel_key(state, name), is_open ? SOURCE_PUBLIC : SOURCE_PRIVATE);
    if (channel != NULL) {
        channel->name = reader_either(reader_keep_name(source, name), channel->key);
        channel->display_name = reader_keep(source, reader_string(record, "display_name"));
        channel->is_archived = has_time(record, "deleted_at") || has_time(record, "delete_at");
        reader_set_topic(source, channel, reader_string(record, "header"),
                         reader_string(record, "purpose"));
    }
}

/* ---- people ---- */

/* For the record of a user, or of a membership in a team or a channel. */
static bool has_guest_role(const json_t *record)
{
    const char *roles = reader_string(record, "roles");
    return strstr(roles, "system_guest") != NULL || strstr(roles, "team_guest") != NULL ||
           strstr(roles, "channel_guest") != NULL || reader_is_set(record, "scheme_guest");
}

static struct source_person *add_person(struct mattermost *state, const json_t *record)
{
    struct source_person *person = reader_person(state->source, reader_string(record, "username"));
    if (person == NULL) {
        reader_skip(state->source, "people without a username", "");
        return NULL;
    }
    const char *email = reader_string(record, "email");
    if (email[0] != '\0' && person->email[0] != '\0' &&
        strncasecmp(email, person->email, READER_NAME_BYTES_MAX) != 0) {
        reader_fail(state->source, ERR_INVALID,
                    "two people have the username %s, <%s> and <%s>; import each server's export "
                    "in a run of its own",
                    person->key, person->email, email);
    }
    const char *first = reader_string(record, "first_name");
    const char *last = reader_string(record, "last_name");
    const char *other =
        reader_either(reader_string(record, "display_name"), reader_string(record, "nickname"));
    char full[READER_NAME_BYTES_MAX];
    snprintf(full, sizeof(full), "%s%s%s", first, first[0] && last[0] ? " " : "", last);
    if (person->is_unlisted) {
        person->display_name = reader_keep(state->source, reader_either(full, other));
        person->email = reader_keep(state->source, email);
        person->qualifier = reader_either(person->email, person->display_name);
        person->has_left = false;
        person->is_unlisted = false;
    }
    person->has_left |= has_time(record, "delete_at");
    /* A shared channel brings people of another server, as "name:server". */
    person->is_guest |= has_guest_role(record) || strchr(person->key, ':') != NULL;
    return person;
}

/* Somebody of another team comes along, as a guest, only if this team's history has them. */
static struct source_person *person_of(struct mattermost *state, const char *username)
{
    const json_t *outsider = member(state->outsiders, username);
    if (outsider == NULL || reader_find_person(state->source, username) != NULL) {
        return reader_person(state->source, username);
    }
    struct source_person *person = add_person(state, outsider);
    if (person != NULL) {
        person->is_of_other_team = true;
    }
    return person;
}

static void keep_outsider(struct mattermost *state, const json_t *user)
{
    if (json_object_size(state->outsiders) >= SOURCE_PEOPLE_MAX) {
        reader_fail(state->source, ERR_FULL, "the export has more than %d people",
                    SOURCE_PEOPLE_MAX);
    }
    const char *username = reader_string(user, "username");
    json_t *copy = json_pack(
        "{ss ss ss ss ss ss sI}", "username", username, "roles", reader_string(user, "roles"),
        "email", reader_string(user, "email"), "first_name", reader_string(user, "first_name"),
        "last_name", reader_string(user, "last_name"), "nickname", reader_string(user, "nickname"),
        "delete_at", (json_int_t)has_time(user, "delete_at"));
    reader_hold(state->source, strlen(username) + json_dumpb(copy, NULL, 0, JSON_COMPACT));
    reader_check_memory(state->source, json_object_set_new(state->outsiders, username, copy) == 0);
}

static void read_user(struct mattermost *state, const json_t *record)
{
    const json_t *teams = reader_list(state->source, record, "teams");
    const json_t *membership = NULL;
    bool has_any_team = false;
    for (size_t i = 0; i < json_array_size(teams); i++) {
        has_any_team |= !has_time(json_array_get(teams, i), "delete_at");
        if (state->team != NULL &&
            markup_is(member(json_array_get(teams, i), "name"), state->team)) {
            membership = json_array_get(teams, i);
        }
    }
    if (membership == NULL && json_array_size(teams) > 0) {
        keep_outsider(state, record);
        return;
    }
    struct source_person *person = add_person(state, record);
    if (person == NULL) {
        return;
    }
    /* Without a team, they were removed from the last one, or have only signed up. */
    const bool is_out =
        !person->is_bot && (membership == NULL || has_time(membership, "delete_at"));
    person->is_foreign = is_out && has_any_team && !person->has_left;
    person->has_left |= is_out;
    person->is_of_other_team |= is_out;
    person->is_guest |= has_guest_role(membership);
    const json_t *channels = reader_list(state->source, membership, "channels");
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const json_t *entry = json_array_get(channels, i);
        struct source_conversation *channel = find_channel(state, reader_string(entry, "name"));
        reader_add_member(state->source, channel, person);
        person->is_guest |= has_guest_role(entry);
        /* The export has no creators, and a private channel needs an owner. */
        if (channel != NULL && channel->creator == NULL && !person->has_left &&
            strstr(reader_string(entry, "roles"), "channel_admin") != NULL) {
            channel->creator = person;
        }
    }
}

static void read_bot(struct mattermost *state, const json_t *record)
{
    struct source_person *bot = add_person(state, record);
    if (bot != NULL) {
        /* A bot needs no team, whatever its record as a user has suggested. */
        bot->has_left = has_time(record, "delete_at") || (bot->has_left && !bot->is_of_other_team);
        bot->is_guest = bot->is_of_other_team = false;
        bot->is_bot = true;
        if (bot->email[0] == '\0') {
            bot->qualifier = reader_keep(state->source, reader_string(record, "owner"));
        }
    }
}

static void report_outsiders(struct mattermost *state)
{
    const char *username;
    const json_t *unused;
    json_object_foreach(state->outsiders, username, unused)
    {
        if (reader_find_person(state->source, username) == NULL) {
            reader_skip(state->source, "people of other teams", username);
        }
    }
}

/* ---- direct conversations ---- */

static const char *username_at(const json_t *members, size_t index)
{
    const json_t *entry = json_array_get(members, index);
    return json_is_string(entry) ? json_string_value(entry) : reader_string(entry, "username");
}

/* Reports it and returns NULL if none of its members is of this team. */
static struct source_conversation *direct_of(struct mattermost *state, const json_t *members)
{
    bool has_insider = false;
    for (size_t i = 0; i < json_array_size(members); i++) {
        has_insider |= member(state->outsiders, username_at(members, i)) == NULL;
    }
    SCOPED(buf) people = {};
    for (size_t i = 0; has_insider && i < json_array_size(members); i++) {
        const struct source_person *person = person_of(state, username_at(members, i));
        buf_append(&people, (const void *)&person, person != NULL ? sizeof(void *) : 0);
    }
    reader_check_memory(state->source, !buf_failed(&people));
    struct source_conversation *direct =
        reader_direct(state->source, "", (const struct source_person **)people.data,
                      people.size / sizeof(void *));
    if (direct == NULL) {
        reader_skip(state->source, "direct conversations and posts without a member of this team",
                    "");
    }
    return direct;
}

static void read_direct_channel(struct mattermost *state, const json_t *record)
{
    const json_t *members = member(record, "participants");
    members = json_array_size(members) > 0 ? members : member(record, "members");
    reader_set_topic(state->source, direct_of(state, members), reader_string(record, "header"), "");
}

/* ---- posts ---- */

/* "@ann" and "~town-square". As in Mattermost, punctuation at the end may not be part of the name.
 */
static size_t take_reference(void *context, const char *text, struct buf *out)
{
    struct mattermost *state = context;
    char name[NAME_BYTES_MAX + 2] = "";
    size_t size = 0;
    while (size <= NAME_BYTES_MAX && text[size + 1] != '\0' &&
           (isalnum((uint8_t)text[size + 1]) || strchr("._-", text[size + 1]) != NULL)) {
        name[size] = (char)tolower((uint8_t)text[size + 1]);
        size++;
    }
    /* A Latin letter with an accent continues the word. */
    if (size > NAME_BYTES_MAX ||
        ((uint8_t)text[size + 1] >= 0xc3 && (uint8_t)text[size + 1] <= 0xc9)) {
        return 0;
    }
    while (size > 0) {
        const bool is_person = text[0] == '@';
        if (is_person ? reader_find_person(state->source, name) != NULL
                      : find_channel(state, name) != NULL) {
            reader_append_reference(NULL, is_person ? '@' : '#',
                                    bytes_of_text(is_person ? name : channel_key(state, name)),
                                    (struct bytes){text, size + 1}, out);
            return size + 1;
        }
        size = isalnum((uint8_t)name[size - 1]) ? 0 : size - 1;
        name[size] = '\0';
    }
    return 0;
}

/* https://HOST/TEAM/pl/ID. The export does not have the ids of posts, so it is only reported. */
static size_t note_permalink(void *context, const char *address, struct buf *out)
{
    static const char infix[] = "/pl/";
    struct mattermost *state = context;
    const char *id = memmem(address, strcspn(address, " \n\t"), infix, strlen(infix));
    if (id != NULL && strspn(id + strlen(infix), ID_SIGNS) == ID_BYTES) {
        reader_note(state->source,
                    "links to posts, which still lead to Mattermost: its export has no ids", "");
    }
    return 0;
}

static void write_text(struct mattermost *state, const json_t *post)
{
    static const struct markup_dialect dialect = {.is_markdown = true};
    struct buf *text = reader_text(state->source);
    const json_t *message = member(post, "message");
    const json_t *props = member(post, "props");
    if (json_is_string(message) && !json_is_written_number(message)) {
        const char *parts = json_string_value(message); /* separated by NUL */
        for (size_t at = 0; at < json_string_length(message); at += strlen(parts + at) + 1) {
            buf_append_text(text, parts + at);
        }
    } else {
        markup_value(message, text);
    }
    slack_append_attachments(member(props, "attachments"), &dialect, text);
    /* A webhook's posts belong to its creator, and are shown under another name. */
    markup_credit(member(props, "override_username"), text);
}

static void read_files(struct mattermost *state, const json_t *attachments)
{
    SCOPED(buf) path = {};
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        const char *given = reader_string(json_array_get(attachments, i), "path");
        const char *slash = strrchr(given, '/');
        uint64_t size_bytes;
        buf_reset(&path);
        buf_printf(&path, "data/%s", given);
        reader_check_memory(state->source, !buf_failed(&path));
        const bool is_in_data =
            export_find(reader_archive(state->source), buf_text(&path), &size_bytes);
        /* Other tools' paths begin at the root. The export's own records are no attachment. */
        const bool is_in_folder = slash != NULL && isalnum((uint8_t)given[0]);
        const struct source_file file = {
            .name = slash != NULL ? slash + 1 : given,
            .content_type = "",
            .path = is_in_data     ? buf_text(&path)
                    : is_in_folder ? given
                                   : "",
            .url = "",
            .link = "",
        };
        reader_add_file(state->source, &file);
    }
}

static bool is_notice(const json_t *post)
{
    static const char *const types[] = {"system_join", "system_leave", "system_add",
                                        "system_remove", "system_guest_join"};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (strncmp(reader_string(post, "type"), types[i], strlen(types[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* A post has no id, so its key is its time and its author, which an edit does not change. A reply's
 * begins with its parent's. `message` has the conversation, and what refers to the parent. Appends
 * the key to `key`, unless it is a notice or deleted. Returns as reader_add_message(). */
static int64_t add_post(struct mattermost *state, const json_t *post, struct reader_message message,
                        struct buf *key)
{
    struct source *source = state->source;
    const json_t *reactions = reader_list(state->source, post, "reactions");
    if (is_notice(post) || has_time(post, "delete_at")) {
        reader_skip(source, is_notice(post) ? "join and leave notices" : "deleted messages", "");
        return 0;
    }
    const uint64_t unix_us = reader_message_time(source, post, "create_at", MILLISECOND_US,
                                                 message.unix_us, &message.unix_us);
    /* Earlier releases have made the key of a time in seconds too. */
    const uint64_t literal_us = reader_literal_time(post, "create_at", MILLISECOND_US);
    buf_printf(key, "%s%s%" PRIu64 " %s", message.parent_key, message.parent_key[0] ? " > " : "",
               (literal_us != 0 ? literal_us : unix_us) / MILLISECOND_US,
               reader_string(post, "user"));
    reader_check_memory(source, !buf_failed(key));
    message.key = buf_text(key);
    message.author = unix_us != 0 ? person_of(state, reader_string(post, "user")) : NULL;
    message.is_pinned = reader_is_set(post, "is_pinned");
    message.is_edited = has_time(post, "edit_at");
    write_text(state, post);
    read_files(state, reader_list(state->source, post, "attachments"));
    for (size_t i = 0; i < json_array_size(reactions); i++) {
        const json_t *reaction = json_array_get(reactions, i);
        reader_add_reaction(source, person_of(state, reader_string(reaction, "user")),
                            reader_string(reaction, "emoji_name"));
    }
    return reader_add_message(source, &message);
}

static void read_thread(struct mattermost *state, const json_t *post,
                        struct source_conversation *conversation)
{
    const json_t *replies = reader_list(state->source, post, "replies");
    SCOPED(buf) parent_key = {}, key = {};
    struct reader_message message = {.conversation = conversation,
                                     .parent_key = "",
                                     .take_reference = take_reference,
                                     .take_link = note_permalink,
                                     .context = state};
    if (conversation == NULL) {
        return;
    }
    message.parent_id = add_post(state, post, message, &parent_key);
    message.parent_key = buf_text(&parent_key);
    message.unix_us = reader_time(post, "create_at", MILLISECOND_US);
    for (size_t i = 0; i < json_array_size(replies); i++) {
        buf_reset(&key);
        (void)add_post(state, json_array_get(replies, i), message, &key);
    }
}

static void read_post(struct mattermost *state, const json_t *post)
{
    const char *name = reader_string(post, "channel");
    const char *team = reader_string(post, "team");
    const bool is_of_team = state->team != NULL && strcmp(team, state->team) == 0;
    struct source_conversation *channel = is_of_team ? find_channel(state, name) : NULL;
    if (channel == NULL) { /* without its record, nobody knows whether it was private */
        reader_skip(state->source,
                    !is_of_team && member(state->teams, team) != NULL
                        ? "posts of other teams"
                        : "posts in channels that the export does not list",
                    name);
    }
    read_thread(state, post, channel);
}

/* ---- lines ---- */

/* An archive has the image below data/, and a plain export in exported_emoji/. */
static void read_emoji(struct source *source, const json_t *record)
{
    const char *given = reader_string(record, "image");
    char path[EXPORT_PATH_BYTES_MAX];
    uint64_t size_bytes;
    (void)snprintf(path, sizeof(path), "data/%s", given);
    reader_add_custom_emoji(source, reader_string(record, "name"),
                            export_find(reader_archive(source), path, &size_bytes) ? path : given);
}

static void read_line(void *context, const json_t *line)
{
    struct mattermost *state = context;
    const char *type = reader_string(line, "type");
    const json_t *record = member(line, type);
    state->has_records |= record != NULL;
    /* Before the posts, so that a missing -team shows at once. */
    if (!state->is_team_checked && strcmp(type, "post") == 0) {
        state->is_team_checked = true;
        check_team(state);
    }
    if (strcmp(type, "post") == 0) {
        read_post(state, record);
    } else if (strcmp(type, "direct_post") == 0) {
        read_thread(state, record, direct_of(state, member(record, "channel_members")));
    } else if (strcmp(type, "direct_channel") == 0) {
        read_direct_channel(state, record);
    } else if (strcmp(type, "user") == 0) {
        read_user(state, record);
    } else if (strcmp(type, "bot") == 0) {
        read_bot(state, record);
    } else if (strcmp(type, "channel") == 0) {
        read_channel(state, record);
    } else if (strcmp(type, "team") == 0) {
        (void)note_team(state, reader_string(record, "name"),
                        reader_string(record, "display_name"));
    } else if (strcmp(type, "emoji") == 0) {
        read_emoji(state->source, record);
    } else if (strcmp(type, "version") != 0) {
        reader_skip(state->source, "roles, schemes and records of unknown types", type);
    } else if (json_integer_value(record) > 1) {
        reader_fail(state->source, ERR_INVALID,
                    "the export has version %" JSON_INTEGER_FORMAT ", and only 1 is supported",
                    json_integer_value(record));
    }
}

static void read_export(struct source *source, const char *marker, const char *team)
{
    json_auto_t *teams = json_object(), *outsiders = json_object();
    struct mattermost state = {
        .source = source, .wanted_team = team, .teams = teams, .outsiders = outsiders};
    reader_read(source, marker, RECORDS_LINES, true, read_line, &state);
    if (!state.has_records) {
        reader_fail(source, ERR_INVALID,
                    "it is not a Mattermost export: no line of %s is one of its JSON records",
                    marker);
    }
    check_team(&state);
    report_outsiders(&state);
    buf_finish(&state.key);
}

const struct reader_format mattermost_format = {
    .name = "mattermost",
    .title = "Mattermost",
    .markers = (const char *const[]){"import.jsonl", "*.jsonl", NULL},
    .may_be_single_file = true,
    .has_teams = true,
    .read = read_export,
};
