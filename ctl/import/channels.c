/* All channels exist before the first message is sent, because a text may link to any of them. */
#include "import/channels.h"

#include "base/checksum.h"
#include "base/proto_builder.h"
#include "chat/channels/conversation.h"
#include "chat/metadata/metadata_map.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/earlier.h"
#include "import/leavers.h"
#include "import/overlap.h"
#include "raftogram/v1/import.pb-c.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ID_BYTES_MAX 256
#define NAME_BYTES_MAX 1024
#define CALL_MEMBERS_MAX 250
#define SUGGESTIONS_MAX 20
#define KIND(name) RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__KIND__##name

static const char *const kind_names[] = {
    [SOURCE_PUBLIC] = "public", [SOURCE_PRIVATE] = "private", [SOURCE_DIRECT] = "direct"};

/* A request, and the memory of its fields. */
struct draft {
    Raftogram__V1__ImportChannelRequest request;
    char key[IMPORT_KEY_BYTES];
    char id[ID_BYTES_MAX + 1];
    char name[NAME_BYTES_MAX + 1];
    char topic[CONVERSATION_TOPIC_BYTES_MAX + 1];
    bool has_other_history; /* its channel has, such as that of another team */
};

static bool is_reason(const struct answer *refusal, const char *reason)
{
    return strcmp(refusal->reason, reason) == 0;
}

char *import_channel_label(const struct source_conversation *conversation,
                           char out[IMPORT_LABEL_BYTES])
{
    if (conversation->kind != SOURCE_DIRECT) {
        return importer_fit(conversation->name, out, IMPORT_LABEL_BYTES);
    }
    SCOPED(buf) names = {};
    for (size_t i = 0; i < conversation->member_count && names.size < IMPORT_LABEL_BYTES; i++) {
        buf_printf(&names, "%s%s", i == 0 ? "" : ", ", conversation->members[i]->name);
    }
    importer_fit(names.size > 0 ? buf_text(&names) : conversation->key, out, IMPORT_LABEL_BYTES);
    return out;
}

void import_channel_tally(struct importer *importer, struct tallies *tallies, const char *reason,
                          uint64_t count, const struct source_conversation *conversation,
                          uint64_t unix_ms)
{
    if (count == 0) {
        return;
    }
    char label[IMPORT_LABEL_BYTES];
    char time[32];
    char example[REPORT_EXAMPLE_BYTES];
    output_format_time(unix_ms, time, sizeof(time));
    (void)snprintf(example, sizeof(example), "%s, %s", import_channel_label(conversation, label),
                   time);
    report_tally(&importer->report, tallies, reason, count, example);
}

/* ---- -rename ---- */

static const char *name_of(const struct importer *importer,
                           const struct source_conversation *conversation)
{
    const char *new_name = importer->channels[conversation->index].new_name;
    return new_name != NULL ? new_name : conversation->name;
}

/* Returns a public conversation that gets this id, other than `except`; NULL if there is none. */
static const struct source_conversation *find_public(const struct importer *importer,
                                                     const char *id,
                                                     const struct source_conversation *except)
{
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        const struct source_conversation *other = importer->contents->conversations[i];
        if (other != except && other->kind == SOURCE_PUBLIC &&
            strcmp(name_of(importer, other), id) == 0) {
            return other;
        }
    }
    return NULL;
}

static int take_rename(struct importer *importer, const char *flag)
{
    struct bytes old;
    const char *new_name = importer_split_mapping(flag, &old);
    char fitted[ID_BYTES_MAX + 1];
    if (strcmp(importer_fit(new_name, fitted, sizeof(fitted)), new_name) != 0) {
        complain("-rename %s: a name is at most %d bytes of UTF-8, without control characters",
                 flag, ID_BYTES_MAX);
        return EXIT_USAGE;
    }
    bool is_found = false;
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        const struct source_conversation *conversation = importer->contents->conversations[i];
        if (!bytes_equal(bytes_of_text(conversation->name), old) &&
            !bytes_equal(bytes_of_text(conversation->key), old)) {
            continue;
        }
        const char *earlier = importer->channels[i].new_name;
        if (earlier != NULL && strcmp(earlier, new_name) != 0) {
            complain("-rename %s: another -rename calls this channel %s", flag, earlier);
            return EXIT_USAGE;
        }
        importer->channels[i].new_name = new_name;
        is_found = true;
    }
    if (!is_found) {
        complain("-rename %s: the export has no channel of that name; -dry-run lists its channels",
                 flag);
    }
    return is_found ? 0 : EXIT_USAGE;
}

int import_channels_rename(struct importer *importer)
{
    const struct mappings *renames = &importer->arguments->renames;
    int code = 0;
    for (size_t i = 0; i < renames->count && code == 0; i++) {
        code = take_rename(importer, renames->values[i]);
    }
    for (size_t i = 0; i < importer->contents->conversation_count && code == 0; i++) {
        const struct source_conversation *conversation = importer->contents->conversations[i];
        const char *new_name = importer->channels[i].new_name;
        const struct source_conversation *rival =
            new_name != NULL && conversation->kind == SOURCE_PUBLIC
                ? find_public(importer, new_name, conversation)
                : NULL;
        if (rival != NULL) {
            complain("-rename: both %s and %s would be called %s; channels cannot be merged",
                     conversation->name, rival->name, new_name);
            code = EXIT_USAGE;
        }
    }
    return code;
}

/* ---- requests ---- */

static void make_draft(const struct importer *importer,
                       const struct source_conversation *conversation, struct draft *out)
{
    bool is_renamed = importer->channels[conversation->index].new_name != NULL;
    const char *name = name_of(importer, conversation);
    char label[IMPORT_LABEL_BYTES];
    if (!is_renamed && conversation->kind == SOURCE_DIRECT) {
        name = import_channel_label(conversation, label);
    }
    Raftogram__V1__ImportChannelRequest *request = &out->request;
    raftogram__v1__import_channel_request__init(request);
    request->source_key = earlier_key(importer, conversation,
                                      importer->channels[conversation->index].variant, out->key);
    request->kind = conversation->kind == SOURCE_PUBLIC ? KIND(PUBLIC) : KIND(PRIVATE);
    request->channel_id = importer_fit(name, out->id, sizeof(out->id));
    if (!is_renamed && conversation->display_name[0] != '\0') {
        name = conversation->display_name;
    }
    request->name = importer_fit(name, out->name, sizeof(out->name));
    request->topic = importer_fit(conversation->topic, out->topic, sizeof(out->topic));
    request->is_archived = conversation->is_archived;
    request->oldest_unix_ms = (int64_t)conversation->first_unix_ms;
    request->message_count = conversation->message_count + conversation->reaction_count;
    request->message_bytes = conversation->text_bytes + conversation->file_bytes;
    request->dry_run = importer->is_dry_run;
    out->has_other_history = false;
}

static int call_import(struct importer *importer, const struct draft *draft, struct answer *refusal,
                       Raftogram__V1__ImportChannelResponse **out)
{
    return OVERLAP_CALL(importer, CALL_REPEATABLE, "ImportChannel", &draft->request.base, out,
                        .what = "channel", .name = draft->id, .refusal = refusal);
}

/* ---- refusals ---- */

/* Finds an id that no channel has. Returns false if a new channel is refused too. */
static bool suggest_id(struct importer *importer, const struct source_conversation *conversation,
                       struct draft *draft)
{
    make_draft(importer, conversation, draft);
    draft->request.dry_run = true;
    draft->request.source_key = field_of_text(IMPORT_UNUSED_NAME); /* its own may have a channel */
    char base[ID_BYTES_MAX / 2];
    importer_fit(conversation->name, base, sizeof(base));
    for (int number = 1; number <= SUGGESTIONS_MAX; number++) {
        /* A precision of 0 prints nothing for 0. */
        (void)snprintf(draft->id, sizeof(draft->id), "%s-%.16s%.0d", base, importer->format,
                       number > 1 ? number : 0);
        if (find_public(importer, draft->id, NULL) != NULL) {
            continue;
        }
        struct answer refusal;
        SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
        if (call_import(importer, draft, &refusal, &response) != 0) {
            return false;
        }
        if (response != NULL && response->created) {
            return true;
        }
    }
    return false;
}

void import_channel_append_word(const char *old, const char *new_name, struct buf *out)
{
    const char *const parts[] = {old, new_name[0] != '\0' ? "=" : "", new_name};
    static const char signs[] = " \"$&'()*;<>?[\\]`|{}!#~";
    const char *quote = strpbrk(old, signs) != NULL || strpbrk(new_name, signs) != NULL ? "'" : "";
    buf_append_text(out, quote);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        for (const char *at = parts[i]; *at != '\0'; at++) {
            buf_printf(out, *at == '\'' ? "'\\%c'" : "%c", *at);
        }
    }
    buf_append_text(out, quote);
}

bool import_channel_suggest_rename(struct importer *importer,
                                   const struct source_conversation *conversation,
                                   const char *new_name, struct buf *out)
{
    struct draft draft;
    if (new_name == NULL && !suggest_id(importer, conversation, &draft)) {
        return false;
    }
    /* A name with control characters cannot be typed. */
    char name[ID_BYTES_MAX + 1];
    importer_fit(conversation->name, name, sizeof(name));
    import_channel_append_word(strcmp(name, conversation->name) == 0 ? name : conversation->key,
                               new_name != NULL ? new_name : draft.id, out);
    return true;
}

void import_channel_refuse(struct importer *importer,
                           const struct source_conversation *conversation,
                           const struct answer *refusal)
{
    if (importer->is_rehearsal) {
        return;
    }
    overlap_await_earlier(importer);
    char label[IMPORT_LABEL_BYTES];
    import_channel_label(conversation, label);
    bool has_newer = is_reason(refusal, "NEWER_MESSAGES");
    bool has_retention = is_reason(refusal, "RETENTION_TOO_SHORT");
    const char *cause = has_newer       ? "it holds newer messages that were not imported"
                        : has_retention ? "its retention would remove the history"
                                        : refusal->message;
    SCOPED(buf) word = {};
    if (conversation->kind == SOURCE_PUBLIC &&
        import_channel_suggest_rename(importer, conversation, NULL, &word)) {
        complain(
            "channel \"%s\" is refused: %s (%s); to import it as a new channel, add -rename %s",
            label, cause, refusal->reason, buf_text(&word));
    } else {
        complain("channel \"%s\" is refused: %s (%s); %s", label, cause, refusal->reason,
                 has_retention ? "a new channel gets defaults.retention, so lift that in the "
                                 "nodes' configuration"
                               : "run the import again");
    }
    struct report *report = &importer->report;
    report->refused_channels++;
    report_tally(report, &report->skipped, "channels that were refused", 1, label);
}

static void warn_of_late(const struct importer *importer,
                         const struct source_conversation *conversation)
{
    const struct import_channel *channel = &importer->channels[conversation->index];
    char label[IMPORT_LABEL_BYTES];
    char first[32];
    char last[32];
    output_format_time(channel->late_first_ms, first, sizeof(first));
    output_format_time(channel->late_last_ms, last, sizeof(last));
    SCOPED(buf) remedy = {};
    if (channel->is_public) {
        buf_append_text(&remedy, "delete the channel, with all that was written in it here, and "
                                 "import the whole history: raftogramctl channel delete ");
        import_channel_append_word(channel->id, "", &remedy);
    } else {
        buf_append_text(&remedy, "restore the backup from before the first import, or start a new "
                                 "cluster, and import the whole history");
    }
    import_channel_label(conversation, label);
    if (importer->is_dry_run && channel->is_time_hidden) {
        complain(
            "warning: channel \"%s\" is in use here, and may have newer messages. Of the %" PRIu64
            " from %s to %s, those from before its last one would get that time; later ones keep "
            "theirs. To keep all dates, %s",
            label, channel->late_count, first, last, buf_text(&remedy));
    } else {
        complain("warning: channel \"%s\" has newer messages, so %" PRIu64
                 " from %s to %s %s the time "
                 "of its last one. To keep the dates, %s",
                 label, channel->late_count, first, last,
                 importer->is_dry_run ? "would get" : "got", buf_text(&remedy));
    }
}

bool import_channels_warn_of_late(struct importer *importer)
{
    bool has_late = false;
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        if (importer->channels[i].late_count > 0) {
            warn_of_late(importer, importer->contents->conversations[i]);
            has_late = true;
        }
    }
    return has_late;
}

/* ---- channels ---- */

/* Lists the creator first, who then owns a private channel. -user may give several people one
 * account, which a direct channel lists once. Returns how many there are. */
static size_t list_members(struct importer *importer,
                           const struct source_conversation *conversation, char **out)
{
    size_t count = 0;
    for (size_t i = 0; i < conversation->member_count; i++) {
        struct import_account *account = &importer->accounts[conversation->members[i]->index];
        if (account->id[0] == '\0' ||
            (account->is_guest_only_here && conversation->kind == SOURCE_PUBLIC)) {
            continue;
        }
        char *id = account->id;
        bool is_listed = false;
        for (size_t j = 0; j < count && j <= CONVERSATION_DIRECT_MAX; j++) {
            is_listed = is_listed || strcmp(out[j], id) == 0;
        }
        if (is_listed) {
            continue;
        }
        size_t place = conversation->members[i] == conversation->creator ? 0 : count;
        out[count] = count > 0 ? out[0] : id;
        out[place] = id;
        count++;
    }
    return count;
}

/* As call_import(), but writes to the log only if that changes something. */
static int call_if_needed(struct importer *importer, struct draft *draft, struct answer *refusal,
                          Raftogram__V1__ImportChannelResponse **out)
{
    *out = NULL;
    draft->request.dry_run = true;
    int code = call_import(importer, draft, refusal, out);
    draft->request.dry_run = importer->is_dry_run;
    if (code != 0 || importer->is_dry_run || (*out != NULL && (*out)->is_complete)) {
        return code;
    }
    raftogram__v1__import_channel_response__free_unpacked(*out, NULL);
    *out = NULL;
    return call_import(importer, draft, refusal, out);
}

/* Makes one call for each CALL_MEMBERS_MAX, and returns the first response. */
static int import_with_members(struct importer *importer, struct draft *draft, char **members,
                               size_t count, struct answer *refusal,
                               Raftogram__V1__ImportChannelResponse **out)
{
    Raftogram__V1__ImportChannelRequest *request = &draft->request;
    request->member_ids = members;
    request->n_member_ids = count < CALL_MEMBERS_MAX ? count : CALL_MEMBERS_MAX;
    Raftogram__V1__ImportChannelResponse *first;
    int code = call_if_needed(importer, draft, refusal, &first);
    if (code != 0) {
        return code;
    }
    for (size_t done = CALL_MEMBERS_MAX; first != NULL && done < count; done += CALL_MEMBERS_MAX) {
        request->member_ids = members + done;
        request->n_member_ids = count - done < CALL_MEMBERS_MAX ? count - done : CALL_MEMBERS_MAX;
        SCOPED_PROTO Raftogram__V1__ImportChannelResponse *next = NULL;
        code = call_if_needed(importer, draft, refusal, &next);
        if (next == NULL) {
            protobuf_c_message_free_unpacked(&first->base, NULL);
            first = NULL;
        } else {
            first->refused_member_count += next->refused_member_count;
        }
    }
    if (first != NULL && importer->is_dry_run && first->created && first->kind != KIND(PUBLIC)) {
        const size_t accepted = count - first->refused_member_count;
        first->is_deleted = accepted == 0;
        first->refused_member_count +=
            accepted > CONVERSATION_MEMBERS_MAX ? (uint32_t)accepted - CONVERSATION_MEMBERS_MAX : 0;
    }
    *out = first;
    return code;
}

static void warn_of_merge(const struct importer *importer,
                          const struct source_conversation *conversation, const char *label)
{
    if (!importer->is_rehearsal) {
        complain("channel \"%s\" %s merged into %s, which has other messages%s", label,
                 importer->is_dry_run ? "would be" : "is",
                 importer->channels[conversation->index].id,
                 importer->is_dry_run && conversation->kind != SOURCE_DIRECT
                     ? "; to keep them apart, add a -rename"
                     : "");
    }
}

static void report_channel(struct importer *importer,
                           const struct source_conversation *conversation,
                           const struct draft *draft,
                           const Raftogram__V1__ImportChannelResponse *response)
{
    struct report *report = &importer->report;
    const struct import_channel *channel = &importer->channels[conversation->index];
    char label[IMPORT_LABEL_BYTES];
    import_channel_label(conversation, label);
    report->channels++;
    if (response->created) {
        report->added.channels++;
        report->added.members += conversation->member_count;
    }
    report_tally(report, &report->skipped, "members who cannot be added to a channel",
                 response->refused_member_count, label);
    report_tally(report, &report->altered, "topics that were cut to 1 KiB",
                 strlen(conversation->topic) > CONVERSATION_TOPIC_BYTES_MAX, label);
    report_tally(report, &report->altered,
                 "names of channels that were cut to 256 bytes or had control characters",
                 channel->is_public && strcmp(name_of(importer, conversation), draft->id) != 0,
                 label);
    const char *note = "";
    if (conversation->kind == SOURCE_DIRECT && response->kind != KIND(DIRECT)) {
        note = conversation->member_count > CONVERSATION_DIRECT_MAX
                   ? "; private, because it has more than 9 people"
                   : "; private, because their direct channel cannot take the history";
    } else if (conversation->kind == SOURCE_PUBLIC && !channel->is_public) {
        note = "; stays private";
    } else if (channel->is_merged) {
        note = "; merged with its earlier messages";
        warn_of_merge(importer, conversation, label);
    } else if (channel->is_public && strcmp(channel->id, draft->id) != 0) {
        note = "; has this id from an earlier run";
    } else if (channel->new_name != NULL) {
        note = "; renamed";
    } else if (channel->variant > 1 && response->created && importer->comeback == NULL &&
               conversation->kind != SOURCE_DIRECT) {
        note = "; kept apart from an earlier one of this name";
    }
    if (importer->is_dry_run || note[0] != '\0') {
        char outcome[128];
        (void)snprintf(outcome, sizeof(outcome), "%s%s%s",
                       response->created ? "new" : "existing channel",
                       response->created && conversation->is_archived ? ", archived" : "", note);
        report_plan(report, kind_names[conversation->kind], label,
                    channel->is_public ? channel->id : draft->name, outcome);
    }
}

static void skip_channel(struct importer *importer, const struct source_conversation *conversation,
                         const char *reason)
{
    overlap_await_earlier(importer);
    char label[IMPORT_LABEL_BYTES];
    report_tally(&importer->report, &importer->report.skipped, reason, 1,
                 import_channel_label(conversation, label));
}

static int take_channel(struct importer *importer, const struct source_conversation *conversation,
                        const struct draft *draft,
                        const Raftogram__V1__ImportChannelResponse *response)
{
    overlap_await_earlier(importer);
    const char *reason = response->is_trashed        ? "channels that are in the trash here"
                         : response->is_made_private ? "channels that were made private here"
                         : response->is_deleted      ? "private channels that were deleted here"
                                                     : NULL;
    if (response->is_trashed || response->is_made_private) {
        char label[IMPORT_LABEL_BYTES];
        report_plan(&importer->report, kind_names[conversation->kind],
                    import_channel_label(conversation, label), NULL,
                    response->is_trashed ? "skipped; it is in the trash"
                                         : "skipped; it was made private");
    }
    if (reason != NULL) {
        skip_channel(importer, conversation, reason);
        return 0;
    }
    struct import_channel *channel = &importer->channels[conversation->index];
    channel->id = strdup(response->channel_id[0] != '\0' ? response->channel_id : draft->id);
    if (channel->id == NULL) {
        return importer_fail_without_memory();
    }
    channel->is_public = response->kind == KIND(PUBLIC);
    channel->kind = channel->is_public               ? RETENTION_PUBLIC
                    : response->kind == KIND(DIRECT) ? RETENTION_DIRECT
                                                     : RETENTION_PRIVATE;
    importer->payload_bytes_max = response->max_payload_bytes;
    importer->file_bytes_max = response->max_file_bytes;
    channel->is_new = response->created;
    channel->is_merged = draft->has_other_history || channel->is_shared;
    const uint64_t quota = response->file_quota_bytes;
    importer->file_bytes_left =
        quota > response->stored_file_bytes ? quota - response->stored_file_bytes : 0;
    if (importer->web_url.size == 0) {
        buf_append_text(&importer->web_url, response->web_url);
    }
    report_channel(importer, conversation, draft, response);
    return buf_failed(&importer->web_url) ? importer_fail_without_memory() : 0;
}

/* Finds whether a public channel holds messages, and none of this source: only such a channel
 * refuses a history from the beginning of time. */
static int find_other_history(struct importer *importer, struct draft *draft, bool *out)
{
    const Raftogram__V1__ImportChannelRequest request = draft->request;
    draft->request.dry_run = true;
    draft->request.oldest_unix_ms = 1;
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
    int code = call_import(importer, draft, &refusal, &response);
    *out = code == 0 && response == NULL && is_reason(&refusal, "NEWER_MESSAGES");
    draft->request = request;
    return code;
}

static int remove_leavers(struct importer *importer, const struct source_conversation *conversation,
                          struct roll roll, const Raftogram__V1__ImportChannelResponse *channel,
                          bool *is_held)
{
    *is_held = false;
    if (importer->comeback != NULL || channel->kind != KIND(PRIVATE) || channel->created ||
        channel->is_deleted) {
        return 0;
    }
    if (roll.member_count == 0) { /* it is public in the export, and private here */
        *is_held = true;
        skip_channel(importer, conversation, "private channels without members");
        return 0;
    }
    char label[IMPORT_LABEL_BYTES];
    roll.conversation = conversation;
    roll.label = import_channel_label(conversation, label);
    roll.channel_id = channel->channel_id;
    roll.refused_count = channel->refused_member_count;
    return leavers_remove(importer, &roll, is_held);
}

/* Sets `out` to the conversation's private channel if a later export has given it its members. */
static int find_newer_channel(struct importer *importer,
                              const struct source_conversation *conversation, struct roll roll,
                              Raftogram__V1__ImportChannelResponse **out)
{
    Raftogram__V1__ImportChannelResponse *channel = NULL;
    bool is_outdated = false;
    int code = earlier_find_channel(importer, roll.source_key, &channel);
    if (channel != NULL && channel->kind == KIND(PRIVATE) && !channel->is_deleted) {
        char label[IMPORT_LABEL_BYTES];
        roll.conversation = conversation;
        roll.label = import_channel_label(conversation, label);
        roll.channel_id = channel->channel_id;
        code = leavers_check_age(importer, &roll, &is_outdated);
    }
    *out = code == 0 && is_outdated ? channel : NULL;
    if (*out == NULL) {
        raftogram__v1__import_channel_response__free_unpacked(channel, NULL);
    }
    return code;
}

/* Of two conversations that would get the same channel, the earlier one does. */
static void claim_channel(struct importer *importer, const struct source_conversation *conversation,
                          char **members, size_t count)
{
    uint64_t hash = 0;
    if (conversation->kind == SOURCE_PRIVATE) {
        return;
    }
    if (conversation->kind == SOURCE_PUBLIC) {
        char id[ID_BYTES_MAX + 1];
        importer_fit(name_of(importer, conversation), id, sizeof(id));
        hash = checksum64(id, strlen(id));
    }
    for (size_t i = 0; conversation->kind == SOURCE_DIRECT && i < count; i++) {
        hash += checksum64(members[i], strlen(members[i]));
    }
    overlap_claim(importer, (struct bytes){&hash, sizeof(hash)});
}

/* A public channel may meet another import's, and either kind its own past as the other. */
static int find_exposure(struct importer *importer, const struct source_conversation *conversation,
                         const char *key)
{
    struct import_channel *channel = &importer->channels[conversation->index];
    const bool keeps_access = (importer->arguments->options & OPTION(KEEP_ACCESS)) != 0;
    const bool may_meet = conversation->kind == SOURCE_PUBLIC && channel->new_name == NULL &&
                          (channel->is_key_free || channel->is_shared);
    const bool may_close =
        conversation->kind == SOURCE_PRIVATE && !channel->is_key_free && !keeps_access;
    const int code = conversation->kind == SOURCE_PUBLIC && !keeps_access
                         ? earlier_find_kind(importer, conversation, key)
                         : 0;
    if (code != 0 || (!may_meet && !may_close)) {
        return code;
    }
    return earlier_find_open_history(importer, key, may_meet ? conversation->name : NULL,
                                     &channel->exposing_id);
}

/* `members` has room for those of the conversation. */
static int import_channel(struct importer *importer, const struct source_conversation *conversation,
                          char **members)
{
    size_t count = list_members(importer, conversation, members);
    if (count == 0 && conversation->kind != SOURCE_PUBLIC) {
        skip_channel(importer, conversation, "private channels without members");
        return 0;
    }
    claim_channel(importer, conversation, members, count);
    int code = importer->comeback == NULL
                   ? earlier_choose_variant(importer, conversation, members, count)
                   : 0;
    if (code != 0) {
        return code;
    }
    struct draft draft;
    SCOPED(arena) arena = {};
    make_draft(importer, conversation, &draft);
    draft.request.shares_reads = conversation->shares_reads;
    metadata_map_set(&arena, &draft.request.base, conversation->metadata);
    if (importer->comeback == NULL && importer->is_dry_run) {
        code = find_exposure(importer, conversation, draft.key);
    }
    if (code != 0 || importer->channels[conversation->index].exposing_id.size > 0) {
        return code;
    }
    bool is_direct = conversation->kind == SOURCE_DIRECT && count <= CONVERSATION_DIRECT_MAX;
    if (is_direct) {
        draft.request.kind = KIND(DIRECT);
    }
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
    const struct roll roll = {.source_key = draft.key, .members = members, .member_count = count};
    if (importer->comeback == NULL && !importer->channels[conversation->index].is_key_free) {
        code = find_newer_channel(importer, conversation, roll, &response);
    }
    if (response != NULL) {
        return take_channel(importer, conversation, &draft, response);
    }
    if (code == 0 && conversation->kind == SOURCE_PUBLIC && conversation->message_count > 0) {
        code = find_other_history(importer, &draft, &draft.has_other_history);
    }
    code = code != 0 ? code
                     : import_with_members(importer, &draft, members, count, &refusal, &response);
    if (code == 0 && response == NULL && is_direct) {
        draft.request.kind = KIND(PRIVATE);
        code = import_with_members(importer, &draft, members, count, &refusal, &response);
    }
    if (code != 0) {
        return code;
    }
    if (response != NULL) {
        bool is_held;
        code = remove_leavers(importer, conversation, roll, response, &is_held);
        code = code != 0 || is_held ? code : take_channel(importer, conversation, &draft, response);
    } else if (is_reason(&refusal, "NEWER_MESSAGES") ||
               is_reason(&refusal, "RETENTION_TOO_SHORT")) {
        import_channel_refuse(importer, conversation, &refusal);
    } else if (is_reason(&refusal, "INVALID_FIELD")) {
        skip_channel(importer, conversation, refusal.message);
    } else {
        complain("channel \"%s\": %s (%s)", draft.id, refusal.message, refusal.reason);
        code = EXIT_REFUSED;
    }
    return code;
}

static int import_channel_at(void *context, size_t index)
{
    struct importer *importer = context;
    const struct source_conversation *conversation = importer->contents->conversations[index];
    char **members = (char **)calloc(conversation->member_count + 1, sizeof(char *));
    if (members == NULL) {
        return importer_fail_without_memory();
    }
    const int code = import_channel(importer, conversation, members);
    free((void *)members);
    return code;
}

int import_channels(struct importer *importer)
{
    return overlap_run(importer, "channels", importer->contents->conversation_count,
                       import_channel_at, importer);
}
