/* The cluster's side of `import backup`. */
#include "import/backup/comeback.h"

#include "accounts/accounts.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/proto_builder.h"
#include "channels/member_pages.h"
#include "chat/channels/conversation.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/accounts.h"
#include "import/backup/channel_reader.h"
#include "import/channels.h"
#include "import/earlier.h"
#include "import/identity.h"
#include "trash/trash.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define VARIANTS_MAX 100

enum standing { STANDING_ABSENT, STANDING_ERASED, STANDING_GUEST, STANDING_MEMBER };

struct comeback {
    struct importer *importer;
    struct channel_reader *reader;
    json_t *standings;       /* user id -> enum standing */
    bool has_become_private; /* then these two are lists of its present members: */
    struct buf members;      /* the owner first */
    struct buf limited;
    json_t *present; /* user id -> first sequence; NULL unless the channel exists as it was */
    bool is_callers; /* `members` is only the caller */
    int code;        /* of a call during the reading */
};

/* ---- the cluster ---- */

static enum standing standing_of(const struct comeback *comeback, const char *id)
{
    return (enum standing)json_integer_value(json_object_get(comeback->standings, id));
}

static int find_erased(void *context, const char *id, bool *out)
{
    struct comeback *comeback = context;
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *response = NULL;
    if (!account_is_id(bytes_of_text(id))) {
        return 0;
    }
    comeback->code = identity_get_user(comeback->importer, id, &response);
    if (comeback->code != 0) {
        return ERR_CLOSED;
    }
    const Raftogram__V1__User *user = response->n_users == 1 ? response->users[0] : NULL;
    const enum standing standing = user == NULL      ? STANDING_ABSENT
                                   : user->is_erased ? STANDING_ERASED
                                   : user->is_guest  ? STANDING_GUEST
                                                     : STANDING_MEMBER;
    *out = standing == STANDING_ERASED;
    return json_object_set_new(comeback->standings, id, json_integer(standing)) == 0 ? 0
                                                                                     : ERR_NOMEM;
}

/* Finds what has a public id now, or what became of a `life` of it unless that is 0. `*out` is NULL
 * if no public channel can have it. */
static int probe_id(struct importer *importer, const char *id, uint64_t life,
                    Raftogram__V1__ImportChannelResponse **out)
{
    Raftogram__V1__ImportChannelRequest request = RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__INIT;
    request.source_key = field_of_text(IMPORT_UNUSED_NAME);
    request.channel_id = field_of_text(id);
    request.created_index = life;
    request.dry_run = true;
    struct answer refusal;
    const int code = CLUSTER_CALL(importer->cluster, CALL_REPEATABLE, "ImportChannel",
                                  &request.base, out, .refusal = &refusal);
    if (code == 0 && *out == NULL && strcmp(refusal.reason, "INVALID_FIELD") != 0) {
        complain("channel \"%s\": %s (%s)", id, refusal.message, refusal.reason);
        return EXIT_REFUSED;
    }
    return code;
}

static void take_members(struct comeback *comeback,
                         const Raftogram__V1__ListChannelMembersResponse *page, struct buf *others)
{
    for (size_t i = 0; i < page->n_members; i++) {
        const Raftogram__V1__ChannelMember *member = page->members[i];
        account_list_add(member->first_sequence > 1 ? &comeback->limited
                         : member->is_owner         ? &comeback->members
                                                    : others,
                         bytes_of_text(member->user_id));
    }
}

/* A channel that is deleted or in the trash has none. */
static int list_present_members(struct comeback *comeback, const char *id)
{
    struct member_pages pages = {.channel_id = id, .may_be_refused = true};
    SCOPED(buf) others = {};
    while (member_pages_next(comeback->importer->cluster, &pages)) {
        take_members(comeback, pages.page, &others);
    }
    buf_append(&comeback->members, others.data, others.size);
    comeback->members.failed |= buf_failed(&others) || buf_failed(&comeback->limited);
    return pages.code;
}

static int add_caller(struct comeback *comeback)
{
    char id[IMPORT_USER_ID_BYTES_MAX + 1] = "";
    const int code = identity_find_caller(comeback->importer, id);
    if (id[0] != '\0') {
        account_list_add(&comeback->members, bytes_of_text(id));
    }
    comeback->is_callers = code == 0;
    return code;
}

/* The cluster remembers a move after the channel's deletion, and after its id is created again. */
static int find_move(struct comeback *comeback, uint64_t life)
{
    SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
    int code =
        probe_id(comeback->importer, comeback->importer->arguments->channel, life, &response);
    comeback->has_become_private = response != NULL && response->is_made_private;
    if (comeback->has_become_private && response->private_channel_id[0] != '\0') {
        code = list_present_members(comeback, response->private_channel_id);
    }
    if (code == 0 && comeback->has_become_private && comeback->members.size == 0) {
        code = add_caller(comeback);
    }
    return code == 0 && buf_failed(&comeback->members) ? importer_fail_without_memory() : code;
}

static int find_remaining(struct comeback *comeback)
{
    struct member_pages pages = {.channel_id = comeback->importer->arguments->channel,
                                 .may_be_refused = true};
    bool is_whole = true;
    while (member_pages_next(comeback->importer->cluster, &pages)) {
        comeback->present = comeback->present != NULL ? comeback->present : json_object();
        is_whole &= comeback->present != NULL;
        for (size_t i = 0; i < pages.page->n_members; i++) {
            const Raftogram__V1__ChannelMember *member = pages.page->members[i];
            json_t *first = json_integer((json_int_t)member->first_sequence);
            is_whole &= json_object_set_new(comeback->present, member->user_id, first) == 0;
        }
    }
    return pages.code == 0 && !is_whole ? importer_fail_without_memory() : pages.code;
}

/* A private channel that is hidden from the caller, or in the trash, looks as if it were deleted.
 */
static int check_absence(struct importer *importer)
{
    SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
    int code = probe_id(importer, IMPORT_UNUSED_NAME, 0, &response);
    if (response != NULL && response->hides_private_channels) {
        complain("nothing was imported: finding out who has left this private channel needs its "
                 "membership, or the permission conversations: [manage]");
        return EXIT_REFUSED;
    }
    bool is_trashed = false;
    if (code == 0) {
        code = trash_find(importer->cluster, importer->arguments->channel, &is_trashed);
    }
    if (is_trashed) {
        complain("nothing was imported: the channel is in the trash, where nobody can see who has "
                 "left it; first run raftogramctl channel restore");
        return EXIT_REFUSED;
    }
    return code;
}

static int find_present(void *context, uint64_t life, bool was_public, struct channel_move *out)
{
    struct comeback *comeback = context;
    int code = was_public ? find_move(comeback, life) : 0;
    if (code == 0 && !comeback->has_become_private) {
        code = find_remaining(comeback);
    }
    if (code == 0 && !was_public && comeback->present == NULL) {
        code = check_absence(comeback->importer);
    }
    comeback->code = code;
    *out = (struct channel_move){comeback->has_become_private, buf_bytes(&comeback->members)};
    return code == 0 ? 0 : ERR_CLOSED;
}

/* Whoever has come back without the earlier messages does not get them from the copy. */
static bool has_left(void *context, struct bytes user_id, uint64_t first_sequence)
{
    const struct comeback *comeback = context;
    if (comeback->present == NULL) {
        return false;
    }
    const json_t *first = json_object_getn(comeback->present, user_id.data, user_id.size);
    return first == NULL || (uint64_t)json_integer_value(first) > first_sequence;
}

int comeback_open(struct importer *importer, const char *path)
{
    const struct arguments *arguments = importer->arguments;
    struct comeback *comeback = importer->comeback = NEW(struct comeback);
    comeback->standings = json_object();
    require_memory(comeback->standings != NULL);
    comeback->importer = importer;
    struct bytes old;
    const struct channel_query query = {
        .channel_id = arguments->channel,
        .new_name = arguments->renames.count > 0
                        ? importer_split_mapping(arguments->renames.values[0], &old)
                        : "",
        .find_present = find_present,
        .has_left = has_left,
        .find_erased = find_erased,
        .context = comeback,
    };
    struct export_error error;
    if (channel_reader_open(path, &query, &comeback->reader, &importer->source, &error) == 0) {
        return 0;
    }
    if (comeback->code == 0) {
        complain("%s: %s", path, error.text);
    }
    return comeback->code != 0 ? comeback->code : EXIT_REFUSED;
}

void comeback_close(struct comeback *comeback)
{
    if (comeback != NULL) {
        channel_reader_close(comeback->reader);
        json_decref(comeback->standings);
        json_decref(comeback->present);
        buf_finish(&comeback->members);
        buf_finish(&comeback->limited);
        free(comeback);
    }
}

/* ---- the channel ---- */

/* Finds the channel of an interrupted run. One that was removed since is not continued. */
static int choose_variant(struct importer *importer, bool *is_continued)
{
    const struct source_conversation *conversation = importer->contents->conversations[0];
    struct import_channel *channel = &importer->channels[0];
    for (channel->variant = 1; channel->variant <= VARIANTS_MAX; channel->variant++) {
        char key[IMPORT_KEY_BYTES];
        SCOPED_PROTO Raftogram__V1__ImportChannelResponse *found = NULL;
        int code = earlier_find_channel(
            importer, earlier_key(importer, conversation, channel->variant, key), &found);
        const bool is_removed = found != NULL && found->is_deleted;
        *is_continued = found != NULL;
        if (code != 0 || !is_removed) {
            return code;
        }
    }
    complain("this channel was imported and removed %d times; add another -rename", VARIANTS_MAX);
    return EXIT_REFUSED;
}

/* ImportChannel would merge the history into a public channel that has the id. */
static int check_id(struct importer *importer)
{
    const struct source_conversation *conversation = importer->contents->conversations[0];
    const char *new_name = importer->channels[0].new_name;
    const char *id = new_name != NULL ? new_name : conversation->name;
    SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
    int code = probe_id(importer, id, 0, &response);
    if (code == 0 && (response == NULL || !response->created)) {
        struct answer refusal = {.reason = "CHANNEL_EXISTS"};
        (void)snprintf(refusal.message, sizeof(refusal.message), "%.256s %s", id,
                       response == NULL       ? "cannot be the id of a public channel"
                       : response->is_trashed ? "is in the trash, from which `raftogramctl "
                                                "channel restore` brings it back as it was"
                       : response->is_made_private
                           ? "is reserved by a channel that was made private"
                           : "exists, and a backup makes a new channel");
        import_channel_refuse(importer, conversation, &refusal);
    }
    return code;
}

/* ---- people ---- */

/* Whoever has had no account keeps the id, as a hook does, and cannot be a member. */
static int find_accounts(struct importer *importer)
{
    const struct comeback *comeback = importer->comeback;
    int code = 0;
    for (size_t i = 0; i < importer->contents->person_count && code == 0; i++) {
        const struct source_person *person = importer->contents->people[i];
        struct import_account *account = &importer->accounts[i];
        const enum standing standing = standing_of(comeback, person->name);
        if (standing == STANDING_GUEST || standing == STANDING_MEMBER) {
            importer_fit(person->name, account->id, sizeof(account->id));
            account->is_guest_only_here = standing == STANDING_GUEST && !person->is_guest;
            importer->report.users++;
        } else if (standing == STANDING_ABSENT && !person->is_unlisted) {
            code = import_account_as(importer, person, person->name);
        }
    }
    return code;
}

static void leave_out(struct importer *importer, const char *reason, const char *id)
{
    char label[IMPORT_LABEL_BYTES];
    char name[IMPORT_LABEL_BYTES];
    report_tally(&importer->report, &importer->report.skipped, reason, 1,
                 import_channel_label(importer->contents->conversations[0], label));
    if (!importer->is_rehearsal) {
        complain("%s is left out, as one of the %s", importer_fit(id, name, sizeof(name)), reason);
    }
}

/* Returns how many members there are. */
static size_t report_members(struct importer *importer, const struct channel_facts *facts)
{
    const struct comeback *comeback = importer->comeback;
    const struct source_conversation *conversation = importer->contents->conversations[0];
    struct bytes limited = facts->was_public ? buf_bytes(&comeback->limited) : facts->limited_ids;
    for (struct bytes id; account_list_next(&limited, &id);) {
        leave_out(importer, "members with limited history", id.data);
    }
    size_t count = 0;
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct source_person *person = conversation->members[i];
        const struct import_account *account = &importer->accounts[person->index];
        if (account->id[0] == '\0') {
            leave_out(importer, "members without an account", person->name);
        } else if (account->is_guest_only_here && conversation->kind == SOURCE_PUBLIC) {
            leave_out(importer, "members who have become guests", person->name);
        } else if (!account->is_erased) {
            report_add_member(&importer->report, account->id);
            count++;
            if (importer->is_dry_run) {
                report_plan(&importer->report, "member", person->name, account->id,
                            person == conversation->creator ? "owner"
                            : person->is_guest              ? "guest"
                                                            : "member");
            }
        }
    }
    return count;
}

static void warn(const struct comeback *comeback, const struct channel_facts *facts)
{
    char time[32];
    output_format_time((uint64_t)facts->taken_ms, time, sizeof(time));
    complain("warning: the channel comes back as it was at %s. Later deletions of messages and "
             "files%s are undone in it",
             time,
             comeback->present == NULL && !comeback->has_become_private
                 ? ", and removals of members,"
                 : "");
    if (facts->was_public && comeback->has_become_private) {
        complain("the channel has become private since, so the new one is private, for %s",
                 comeback->is_callers
                     ? "you alone: the other is gone, in the trash or hidden from you"
                     : "its present members");
    }
    if (facts->has_own_rules) {
        complain("warning: the channel's policy, retention and limit on new members' history are "
                 "not imported");
    }
}

int comeback_prepare(struct importer *importer)
{
    struct comeback *comeback = importer->comeback;
    const struct channel_facts facts = channel_reader_facts(comeback->reader);
    const bool is_public = importer->contents->conversations[0]->kind == SOURCE_PUBLIC;
    struct report *report = &importer->report;
    bool is_continued = false;
    report->is_of_backup = true;
    int code = choose_variant(importer, &is_continued);
    if (importer->is_partial && !is_continued) { /* nothing is late in a new channel */
        return code;
    }
    code = code == 0 && is_public && !is_continued ? check_id(importer) : code;
    if (code != 0 || report->refused_channels > 0) {
        return code;
    }
    code = find_accounts(importer);
    if (code == 0 && report_members(importer, &facts) == 0 && !is_public) {
        complain("nothing was imported: a private channel needs a member with an account and its "
                 "whole history, and none is left");
        report->users = 0;
        return EXIT_REFUSED;
    }
    if (code == 0 && !importer->is_rehearsal) {
        warn(comeback, &facts);
    }
    code = code != 0 ? code : import_channels(importer);
    const struct import_channel *channel = &importer->channels[0];
    if (code == 0 && channel->id == NULL) {
        report->refused_channels = 1;
    } else if (code == 0 && (is_public || !importer->is_dry_run || !channel->is_new)) {
        importer_fit(channel->id, report->channel_id, sizeof(report->channel_id));
    }
    return code;
}

/* ---- files ---- */

int comeback_copy_file(struct comeback *comeback, const struct source_file *file, int fd,
                       const char **obstacle)
{
    const int copy = dup(fd);
    FILE *out = copy >= 0 ? fdopen(copy, "wb") : NULL;
    const int rc = out != NULL ? channel_reader_copy_file(comeback->reader, file, out) : ERR_IO;
    const bool is_written = out != NULL && ferror(out) == 0 && fflush(out) == 0;
    if (!is_written) {
        complain("cannot write a temporary file: %s", strerror(errno));
    }
    if (out != NULL) {
        (void)fclose(out);
    } else if (copy >= 0) {
        (void)close(copy);
    }
    *obstacle = rc == 0               ? NULL
                : rc == ERR_NOT_FOUND ? "files in S3, of which the backup has only descriptions"
                                      : "files that are damaged in the backup";
    return is_written ? 0 : EXIT_REFUSED;
}
