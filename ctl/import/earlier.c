/* A channel is a conversation's own if it has one of its messages. Without that proof, it is used
 * only if that shows nobody what was written among other people. */
#include "import/earlier.h"

#include "base/proto_builder.h"
#include "channels/member_pages.h"
#include "chat/channels/conversation.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/overlap.h"
#include "raftogram/v1/import.pb-c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL_KEYS_MAX 100
#define CALL_MEMBERS_MAX 1000
#define CHANNEL_ID_BYTES_MAX 256
#define VARIANTS_MAX 100
/* Deleting a public channel frees its variant, so the search goes on until so many are free. */
#define FREE_VARIANTS_MAX 3
#define KIND(name) RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__KIND__##name

typedef Raftogram__V1__ImportChannelResponse Channel;

enum match { MATCH_NONE, MATCH_POSSIBLE, MATCH_PROVEN };

/* Of a conversation with the channel of one variant. */
struct comparison {
    struct importer *importer;
    const struct source_conversation *conversation;
    const struct source_person *author; /* whose messages are proof; NULL: anybody's */
    bool wants_missing;                 /* find_message() looks for one that is not there */
    char **members;
    size_t member_count;
    Channel *channel;
    /* The rest is set by compare_members(). */
    const char **newcomers; /* members whom no import has added to the channel; sorted */
    size_t newcomer_count;
    size_t listed_count; /* all whom imports have added; 0: unknown */
    bool has_messages;
};

char *earlier_key(const struct importer *importer, const struct source_conversation *conversation,
                  unsigned variant, char out[IMPORT_KEY_BYTES])
{
    if (variant == 1) {
        return importer_key(importer, conversation->key, out);
    }
    (void)snprintf(out, IMPORT_KEY_BYTES, "%s#%u:%s", importer->format, variant, conversation->key);
    return out;
}

/* ---- calls ---- */

/* The cluster tells nothing of such a channel's messages and members. */
static bool is_out_of_reach(const Channel *channel)
{
    return channel->is_deleted || channel->is_trashed || channel->is_made_private;
}

/* Finds the channel of a key, or else the direct channel of any `people`, or else the public one
 * with this id. NULL: there is none. */
static int find_channel_or(struct importer *importer, const char *key, const char *id,
                           char **people, size_t count, Channel **out)
{
    Raftogram__V1__ImportChannelRequest request = RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__INIT;
    request.source_key = field_of_text(key);
    request.kind = count > 0 ? KIND(DIRECT) : KIND(PUBLIC);
    request.channel_id = field_of_text(id);
    request.member_ids = people;
    request.n_member_ids = count;
    request.dry_run = true;
    *out = NULL;
    const int code = OVERLAP_CALL(importer, CALL_REPEATABLE, "ImportChannel", &request.base, out);
    if (*out != NULL && ((*out)->created || strcmp((*out)->channel_id, IMPORT_UNUSED_NAME) == 0)) {
        raftogram__v1__import_channel_response__free_unpacked(*out, NULL);
        *out = NULL;
    }
    return code;
}

static int find_channel(struct importer *importer, const char *key, char **people, size_t count,
                        Channel **out)
{
    return find_channel_or(importer, key, IMPORT_UNUSED_NAME, people, count, out);
}

int earlier_find_channel(struct importer *importer, const char *key, Channel **out)
{
    return find_channel(importer, key, NULL, 0, out);
}

int earlier_has_key(struct importer *importer, char *key, bool *out)
{
    SCOPED_PROTO Channel *channel = NULL;
    const int code = find_channel(importer, key, NULL, 0, &channel);
    *out = channel != NULL;
    return code;
}

/* `*out` is NULL if the channel is gone, or has lost its import's state in a salvage. */
static int call_find(const struct comparison *with, Raftogram__V1__FindImportedRequest *request,
                     Raftogram__V1__FindImportedResponse **out)
{
    struct answer refusal;
    request->channel_id = with->channel->channel_id;
    *out = NULL;
    const int code = OVERLAP_CALL(with->importer, CALL_READ, "FindImported", &request->base, out,
                                  .refusal = &refusal);
    if (code == 0 && *out == NULL && strcmp(refusal.reason, "CHANNEL_NOT_FOUND") != 0 &&
        strcmp(refusal.reason, "CHANNEL_MOVED") != 0) {
        complain("channel \"%s\": %s (%s)", request->channel_id, refusal.message, refusal.reason);
        return EXIT_REFUSED;
    }
    return code;
}

/* ---- members ---- */

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int compare_members(struct comparison *with)
{
    char *key = field_of_text(IMPORT_UNUSED_NAME);
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.source_keys = &key;
    request.n_source_keys = 1;
    int code = 0;
    for (size_t done = 0; code == 0 && done < with->member_count; done += CALL_MEMBERS_MAX) {
        const size_t left = with->member_count - done;
        request.member_ids = with->members + done;
        request.n_member_ids = left < CALL_MEMBERS_MAX ? left : CALL_MEMBERS_MAX;
        SCOPED_PROTO Raftogram__V1__FindImportedResponse *found = NULL;
        code = call_find(with, &request, &found);
        if (found != NULL && found->n_is_member_listed == request.n_member_ids) {
            with->listed_count = found->listed_member_count;
            with->has_messages = found->has_imported_messages;
            for (size_t i = 0; i < request.n_member_ids; i++) {
                if (!found->is_member_listed[i]) {
                    with->newcomers[with->newcomer_count++] = request.member_ids[i];
                }
            }
        }
    }
    qsort((void *)with->newcomers, with->newcomer_count, sizeof(char *), compare_ids);
    return code;
}

int earlier_find_kind(struct importer *importer, const struct source_conversation *conversation,
                      const char *key)
{
    struct import_channel *state = &importer->channels[conversation->index];
    char plain[IMPORT_KEY_BYTES];
    SCOPED_PROTO Channel *channel = NULL;
    const int code = earlier_find_channel(
        importer, state->is_key_free ? earlier_key(importer, conversation, 1, plain) : key,
        &channel);
    state->was_private =
        channel != NULL && channel->kind == KIND(PRIVATE) && !channel->is_made_private;
    state->was_public = channel != NULL && !state->was_private && !state->is_key_free;
    return code;
}

int earlier_find_open_history(struct importer *importer, const char *key, const char *name,
                              struct buf *id)
{
    char fitted[CHANNEL_ID_BYTES_MAX + 1];
    char *anybody = field_of_text("anybody"); /* without a member, it is not told of messages */
    const char *newcomer = NULL;
    struct comparison with = {
        .importer = importer, .members = &anybody, .member_count = 1, .newcomers = &newcomer};
    const bool has_name =
        name != NULL && name[0] != '\0' && !conversation_may_be_private(bytes_of_text(name));
    int code = find_channel_or(
        importer, key, has_name ? importer_fit(name, fitted, sizeof(fitted)) : IMPORT_UNUSED_NAME,
        NULL, 0, &with.channel);
    if (with.channel != NULL && with.channel->kind == KIND(PUBLIC) &&
        !is_out_of_reach(with.channel)) {
        code = compare_members(&with);
        buf_append_text(id, with.has_messages ? with.channel->channel_id : "");
    }
    raftogram__v1__import_channel_response__free_unpacked(with.channel, NULL);
    return buf_failed(id) ? importer_fail_without_memory() : code;
}

/* Where the members are unknown, the accounts are all there is to go by. */
static bool is_newcomer(const struct comparison *with, const struct source_person *person)
{
    const struct import_account *account = &with->importer->accounts[person->index];
    const char *id = account->id;
    if (with->listed_count == 0) {
        return account->is_new;
    }
    return account->is_new || bsearch((const void *)&id, (const void *)with->newcomers,
                                      with->newcomer_count, sizeof(char *), compare_ids) != NULL;
}

/* Decides about a private or direct channel that has none of the conversation's messages. */
static bool may_share(const struct comparison *with, unsigned variant)
{
    const struct source_conversation *conversation = with->conversation;
    size_t newcomers = 0;
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct source_person *person = conversation->members[i];
        const struct import_account *account = &with->importer->accounts[person->index];
        const bool is_new = !account->is_erased && is_newcomer(with, person);
        if (account->is_namesake && (is_new || (with->listed_count == 0 && variant == 1))) {
            return false;
        }
        newcomers += is_new;
    }
    /* An export of a range of dates has none of the earlier messages. */
    if (conversation->has_id || is_out_of_reach(with->channel)) {
        return newcomers == 0 || newcomers < conversation->member_count;
    }
    const bool is_renamed = with->importer->channels[conversation->index].new_name != NULL;
    if (conversation->kind == SOURCE_PUBLIC || (is_renamed && with->has_messages)) {
        return false;
    }
    /* Equal members prove nothing, and whoever is added to one history would read both. */
    if (with->has_messages && conversation->message_count > 0) {
        return false;
    }
    if (with->listed_count == 0) {
        return newcomers == 0 && conversation->message_count == 0;
    }
    return with->listed_count <= with->member_count - with->newcomer_count &&
           (newcomers == 0 || !with->has_messages);
}

/* ---- messages ---- */

static const char *name_no_user(void *context, const struct source_person *person)
{
    return NULL;
}

static const char *name_no_channel(void *context, const struct source_conversation *conversation)
{
    return NULL;
}

/* A message of somebody who was never there can have its key only by chance. */
static bool is_proof(const struct comparison *with, const struct source_person *author)
{
    if (with->wants_missing) {
        return !with->importer->accounts[author->index].is_erased;
    }
    return with->author != NULL ? author == with->author : !is_newcomer(with, author);
}

static const struct source_names no_names = {name_no_user, name_no_channel, NULL};

static int read_next(const struct comparison *with, const struct source_message **out)
{
    struct export_error error;
    if (source_next(with->importer->source, out, &error) != 0) {
        complain("%s", error.text);
        return EXIT_REFUSED;
    }
    return 0;
}

static int find_message(const struct comparison *with, bool *out)
{
    char memory[CALL_KEYS_MAX][SOURCE_KEY_BYTES_MAX + 1];
    char *keys[CALL_KEYS_MAX];
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.source_keys = keys;
    source_seek(with->importer->source, with->conversation, &no_names);
    *out = false;
    int code = 0;
    for (bool has_more = !is_out_of_reach(with->channel); code == 0 && has_more && !*out;) {
        const struct source_message *message;
        code = read_next(with, &message);
        if (code != 0) {
            return code;
        }
        has_more = message != NULL;
        if (has_more && is_proof(with, message->author)) {
            const size_t at = request.n_source_keys++;
            (void)snprintf(memory[at], sizeof(memory[at]), "%s", message->key);
            keys[at] = memory[at];
        }
        if (request.n_source_keys >= (has_more ? CALL_KEYS_MAX : 1)) {
            const struct source_position position =
                has_more ? message->position : (struct source_position){0};
            SCOPED_PROTO Raftogram__V1__FindImportedResponse *found = NULL;
            code = call_find(with, &request, &found);
            for (size_t i = 0; found != NULL && i < found->n_exists; i++) {
                *out = *out || (found->exists[i] != 0) != with->wants_missing;
            }
            request.n_source_keys = 0;
            if (code == 0 && has_more && !*out) { /* others have read during the call */
                source_seek_to(with->importer->source, with->conversation, position, &no_names);
                code = read_next(with, &message);
            }
        }
    }
    return code;
}

int earlier_find_new_message(struct importer *importer,
                             const struct source_conversation *conversation, char *channel_id,
                             bool *out)
{
    Channel channel = RAFTOGRAM__V1__IMPORT_CHANNEL_RESPONSE__INIT;
    channel.channel_id = channel_id;
    const struct comparison with = {.importer = importer,
                                    .conversation = conversation,
                                    .wants_missing = true,
                                    .channel = &channel};
    return find_message(&with, out);
}

int earlier_find_history(struct importer *importer, const struct source_person *author, bool *out)
{
    int code = 0;
    *out = false;
    for (size_t i = 0; code == 0 && !*out && i < importer->contents->conversation_count; i++) {
        struct comparison with = {.importer = importer,
                                  .conversation = importer->contents->conversations[i],
                                  .author = author};
        char key[IMPORT_KEY_BYTES];
        code = find_channel(importer, earlier_key(importer, with.conversation, 1, key), NULL, 0,
                            &with.channel);
        code = with.channel != NULL ? find_message(&with, out) : code;
        raftogram__v1__import_channel_response__free_unpacked(with.channel, NULL);
    }
    return code;
}

int earlier_check_history(struct importer *importer)
{
    overlap_await_earlier(importer); /* one of them may be checking */
    const bool is_checked = importer->is_history_checked;
    importer->is_history_checked = true;
    return is_checked ? 0 : earlier_find_history(importer, NULL, &importer->has_history);
}

/* ---- merged people ---- */

static int warn_of_channel(struct importer *importer, const struct source_person *person,
                           const struct source_conversation *conversation)
{
    char *holder = importer->accounts[person->index].holder_id;
    const char *newcomer = NULL;
    struct comparison with = {.importer = importer,
                              .conversation = conversation,
                              .members = &holder,
                              .member_count = 1,
                              .newcomers = &newcomer};
    char key[IMPORT_KEY_BYTES];
    int code =
        find_channel(importer, earlier_key(importer, conversation, 1, key), NULL, 0, &with.channel);
    if (with.channel == NULL) {
        return code;
    }
    const char *id = with.channel->channel_id;
    bool is_readable = false;
    code = find_message(&with, &is_readable);
    code = code == 0 && is_readable ? compare_members(&with) : code;
    if (is_readable && with.channel->kind == KIND(DIRECT)) {
        complain(
            "warning: an earlier run gave direct messages of this \"%s\" to the account %s. -user "
            "copies them, but does not take them away. If that is somebody else, save what else "
            "the conversation holds, and after the import, with the permission conversations: "
            "[manage], run: raftogramctl channel delete %s",
            person->key, holder, id);
    } else if (is_readable && newcomer == NULL) {
        complain(
            "warning: an earlier run gave a private channel of this \"%s\" to the account %s. If "
            "that is somebody else who is still a member after the import, with the permission "
            "conversations: [manage], run: raftogramctl channel remove %s %s",
            person->key, holder, id, holder);
    }
    raftogram__v1__import_channel_response__free_unpacked(with.channel, NULL);
    return code;
}

int earlier_warn_of_holder(struct importer *importer, const struct source_person *person)
{
    if (importer->is_rehearsal) {
        return 0;
    }
    int code = 0;
    for (size_t i = 0; code == 0 && i < importer->contents->conversation_count; i++) {
        const struct source_conversation *each = importer->contents->conversations[i];
        for (size_t at = 0; each->kind != SOURCE_PUBLIC && at < each->member_count; at++) {
            code = each->members[at] == person ? warn_of_channel(importer, person, each) : code;
        }
    }
    return code;
}

/* ---- variants ---- */

static bool is_exported_member(const struct comparison *with, const char *id)
{
    for (size_t i = 0; i < with->member_count; i++) {
        if (strcmp(with->members[i], id) == 0) {
            return true;
        }
    }
    return false;
}

/* A private channel that was imported empty may have got members here. They must not read the
 * history of an unknown server. Members beyond the first page count as such. */
static int check_local_members(const struct comparison *with, enum match *match)
{
    struct member_pages pages = {.channel_id = with->channel->channel_id, .may_be_refused = true};
    (void)member_pages_next(with->importer->cluster, &pages);
    const Raftogram__V1__ListChannelMembersResponse *listed = pages.page;
    int code = pages.code;
    for (size_t i = 0; code == 0 && listed != NULL && i < listed->n_members; i++) {
        if (listed->has_more || !is_exported_member(with, listed->members[i]->user_id)) {
            code = earlier_check_history(with->importer);
            *match = with->importer->has_history ? *match : MATCH_NONE;
        }
    }
    if (code == 0 && listed == NULL) {
        code = earlier_check_history(with->importer);
        if (code == 0 && !with->importer->has_history && !with->importer->is_rehearsal) {
            complain("warning: \"%s\" matches %s, which was imported empty, only by its members. "
                     "Whoever was added to it here can read this history; checking that needs the "
                     "permission conversations: [manage]",
                     with->conversation->key, pages.channel_id);
        }
    }
    member_pages_finish(&pages);
    return code;
}

/* Nobody can be added to a direct channel, or removed from it. */
static int match_direct(const struct comparison *with, enum match *out)
{
    SCOPED_PROTO Channel *theirs = NULL;
    int code = with->member_count <= CONVERSATION_DIRECT_MAX
                   ? find_channel(with->importer, IMPORT_UNUSED_NAME, with->members,
                                  with->member_count, &theirs)
                   : 0;
    const bool is_same =
        theirs != NULL && strcmp(theirs->channel_id, with->channel->channel_id) == 0;
    *out = is_same ? MATCH_PROVEN : MATCH_NONE;
    return code;
}

static bool may_share_public(const struct comparison *with)
{
    const struct source_conversation *conversation = with->conversation;
    const char *new_name = with->importer->channels[conversation->index].new_name;
    return conversation->has_id ||
           (conversation->kind == SOURCE_PUBLIC &&
            (new_name == NULL || strcmp(new_name, with->channel->channel_id) == 0 ||
             (!with->has_messages && with->member_count > 0)));
}

static int match_variant(struct comparison *with, unsigned variant, enum match *out)
{
    const Channel *channel = with->channel;
    if (is_out_of_reach(channel)) {
        /* Under another variant, a history that was hidden here would be public again. */
        const bool is_hidden = !channel->is_deleted && with->conversation->kind == SOURCE_PUBLIC;
        *out = is_hidden || may_share(with, variant) ? MATCH_POSSIBLE : MATCH_NONE;
        return 0;
    }
    if (channel->kind == KIND(DIRECT)) {
        return match_direct(with, out);
    }
    bool is_proven = false;
    int code = compare_members(with);
    /* A direct conversation with other people is another one, whatever was written. */
    const bool is_possible =
        channel->kind == KIND(PUBLIC) ? may_share_public(with) : may_share(with, variant);
    if (code == 0 &&
        (is_possible || with->conversation->kind != SOURCE_DIRECT || with->listed_count == 0 ||
         with->listed_count <= with->member_count - with->newcomer_count)) {
        code = find_message(with, &is_proven);
    }
    *out = is_proven ? MATCH_PROVEN : is_possible ? MATCH_POSSIBLE : MATCH_NONE;
    if (code == 0 && *out == MATCH_POSSIBLE && channel->kind == KIND(PRIVATE) &&
        !with->conversation->has_id && with->conversation->message_count > 0) {
        code = check_local_members(with, out);
    }
    return code;
}

int earlier_choose_variant(struct importer *importer,
                           const struct source_conversation *conversation, char **members,
                           size_t count)
{
    struct import_channel *chosen = &importer->channels[conversation->index];
    const char **newcomers = (const char **)calloc(count + 1, sizeof(char *));
    if (newcomers == NULL) {
        return importer_fail_without_memory();
    }
    enum match best = MATCH_NONE;
    unsigned free_left = conversation->kind == SOURCE_DIRECT ? 1 : FREE_VARIANTS_MAX;
    int code = 0;
    for (unsigned variant = 1;
         code == 0 && best != MATCH_PROVEN && free_left > 0 && variant <= VARIANTS_MAX; variant++) {
        struct comparison with = {.importer = importer,
                                  .conversation = conversation,
                                  .members = members,
                                  .member_count = count,
                                  .newcomers = newcomers};
        char key[IMPORT_KEY_BYTES];
        enum match match = MATCH_NONE;
        code = find_channel(importer, earlier_key(importer, conversation, variant, key), NULL, 0,
                            &with.channel);
        code = with.channel != NULL ? match_variant(&with, variant, &match) : code;
        free_left -= with.channel == NULL;
        if (match > best || (with.channel == NULL && chosen->variant == 0)) {
            best = match;
            chosen->variant = variant;
            chosen->is_key_free = with.channel == NULL;
            chosen->is_shared = match == MATCH_POSSIBLE && with.has_messages &&
                                !conversation->has_id && conversation->message_count > 0;
        }
        raftogram__v1__import_channel_response__free_unpacked(with.channel, NULL);
    }
    free((void *)newcomers);
    if (code == 0 && chosen->variant == 0) {
        complain("%d different channels were imported as \"%s\"; rename this one in the export",
                 VARIANTS_MAX, conversation->key);
        return EXIT_REFUSED;
    }
    return code;
}
