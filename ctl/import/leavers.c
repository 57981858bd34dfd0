/* The cluster says whom imports have added, and the export who of them stays. */
#include "import/leavers.h"

#include "base/proto_builder.h"
#include "cli/complain.h"
#include "import/earlier.h"
#include "import/overlap.h"
#include "raftogram/v1/import.pb-c.h"

#include <string.h>

#define FIND_MEMBERS_MAX 1000
#define CALL_MEMBERS_MAX 250

typedef Raftogram__V1__FindImportedResponse Found;

static int call_find(struct importer *importer, const struct roll *roll,
                     Raftogram__V1__FindImportedRequest request, struct answer *refusal,
                     Found **out)
{
    char *key = roll->source_key; /* a call needs one, and any will do */
    request.channel_id = roll->channel_id;
    request.source_keys = &key;
    request.n_source_keys = 1;
    return OVERLAP_CALL(importer, CALL_READ, "FindImported", &request.base, out, .what = "channel",
                        .name = roll->label, .may_be_forbidden = request.lists_members,
                        .refusal = refusal);
}

/* Counts the export's members that imports have listed, and finds if they have listed others. */
static int count_listed(struct importer *importer, const struct roll *roll, size_t *count,
                        bool *has_unlisted)
{
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    *count = 0;
    *has_unlisted = true;
    for (size_t done = 0; done < roll->member_count; done += FIND_MEMBERS_MAX) {
        const size_t left = roll->member_count - done;
        request.member_ids = roll->members + done;
        request.n_member_ids = left < FIND_MEMBERS_MAX ? left : FIND_MEMBERS_MAX;
        SCOPED_PROTO Found *found = NULL;
        const int code = call_find(importer, roll, request, NULL, &found);
        if (code != 0) {
            return code;
        }
        for (size_t i = 0; i < found->n_is_member_listed; i++) {
            *count += found->is_member_listed[i] != 0;
        }
        *has_unlisted = found->listed_member_count > *count;
    }
    return 0;
}

static bool is_exported(const struct roll *roll, const char *id)
{
    for (size_t i = 0; i < roll->member_count; i++) {
        if (strcmp(roll->members[i], id) == 0) {
            return true;
        }
    }
    return false;
}

/* Moves the leavers to the front, in their order, and returns their number. */
static size_t select_leavers(const struct roll *roll, char **ids, size_t count)
{
    size_t leaver_count = 0;
    for (size_t i = 0; i < count; i++) {
        char *id = ids[i];
        if (!is_exported(roll, id)) {
            ids[i] = ids[leaver_count];
            ids[leaver_count++] = id;
        }
    }
    return leaver_count;
}

static int call_remove(struct importer *importer, const struct roll *roll, char **ids, size_t count)
{
    Raftogram__V1__ImportChannelRequest request = RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__INIT;
    request.source_key = roll->source_key;
    request.kind = RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__KIND__PRIVATE;
    request.removes_members = true;
    request.member_ids = ids;
    request.n_member_ids = count;
    SCOPED_PROTO Raftogram__V1__ImportChannelResponse *response = NULL;
    const int code = OVERLAP_CALL(importer, CALL_REPEATABLE, "ImportChannel", &request.base,
                                  &response, .what = "channel", .name = roll->label);
    if (code == 0 && response->refused_member_count > 0) {
        complain("channel \"%s\": its members have changed during the import", roll->label);
        return EXIT_REFUSED;
    }
    return code;
}

static int remove_all(struct importer *importer, const struct roll *roll, char **ids, size_t count)
{
    int code = 0;
    for (size_t done = 0; code == 0 && done < count; done += CALL_MEMBERS_MAX) {
        const size_t size = count - done < CALL_MEMBERS_MAX ? count - done : CALL_MEMBERS_MAX;
        code = importer->is_dry_run ? 0 : call_remove(importer, roll, ids + done, size);
        for (size_t i = done; code == 0 && i < done + size; i++) {
            report_add_removal(&importer->report, ids[i], roll->channel_id, roll->label);
        }
    }
    return code;
}

/* Skips a channel whose leavers have to stay for now, or refuses it if it has new messages. */
static int hold(struct importer *importer, const struct roll *roll, const char *leavers,
                const char *obstacle)
{
    struct report *report = &importer->report;
    bool is_refused = false;
    if (importer->is_rehearsal) {
        return 0;
    }
    const int code =
        earlier_find_new_message(importer, roll->conversation, roll->channel_id, &is_refused);
    if (code != 0) {
        return code;
    }
    report->refused_channels += is_refused;
    report_tally(report, &report->skipped,
                 is_refused ? "channels that were refused"
                            : "private channels whose leavers cannot be removed yet",
                 1, roll->label);
    complain("channel \"%s\" is %s: the export no longer lists %s, and %s", roll->label,
             is_refused ? "refused" : "skipped", leavers, obstacle);
    return 0;
}

/* A conversation without messages is as recent as the rest of its export. */
static uint64_t end_of_export(const struct importer *importer, const struct roll *roll)
{
    uint64_t end_ms = 0;
    if (roll->conversation->message_count > 0) {
        return roll->conversation->last_unix_ms;
    }
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        const struct source_conversation *each = importer->contents->conversations[i];
        end_ms = !each->is_undated && each->last_unix_ms > end_ms ? each->last_unix_ms : end_ms;
    }
    return end_ms;
}

int leavers_check_age(struct importer *importer, const struct roll *roll, bool *is_outdated)
{
    const Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    struct answer refusal;
    SCOPED_PROTO Found *found = NULL;
    int code = call_find(importer, roll, request, &refusal, &found);
    /* After a salvage, a channel may have lost its import's state. */
    if (code == 0 && found == NULL && strcmp(refusal.reason, "CHANNEL_NOT_FOUND") != 0) {
        complain("channel \"%s\": %s (%s)", roll->label, refusal.message, refusal.reason);
        code = EXIT_REFUSED;
    }
    *is_outdated =
        found != NULL && (uint64_t)found->newest_imported_unix_ms > end_of_export(importer, roll);
    if (!*is_outdated) {
        return code;
    }
    size_t listed_count;
    bool has_unlisted;
    code = count_listed(importer, roll, &listed_count, &has_unlisted);
    overlap_await_earlier(importer);
    report_tally(&importer->report, &importer->report.skipped,
                 "member lists older than the channel's imported messages",
                 has_unlisted || listed_count < roll->member_count, roll->label);
    return code;
}

int leavers_remove(struct importer *importer, const struct roll *roll, bool *is_held)
{
    size_t listed_count;
    bool has_unlisted;
    SCOPED_PROTO Found *found = NULL;
    *is_held = false;
    int code = count_listed(importer, roll, &listed_count, &has_unlisted);
    if (code != 0 || !has_unlisted) {
        return code;
    }
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.lists_members = true;
    code = call_find(importer, roll, request, NULL, &found);
    if (code != 0) {
        return code;
    }
    overlap_await_earlier(importer);
    if (found == NULL) {
        *is_held = true;
        return hold(importer, roll, "some of its members",
                    "people have used it here (FORBIDDEN); run the import with the "
                    "permission conversations: [manage]");
    }
    char **ids = found->imported_member_ids;
    const size_t count = select_leavers(roll, ids, found->n_imported_member_ids);
    const bool would_get_member =
        importer->is_dry_run && roll->member_count > listed_count + roll->refused_count;
    const bool would_be_empty =
        count == found->n_imported_member_ids && !found->has_other_members && !would_get_member;
    if (!would_be_empty) {
        return remove_all(importer, roll, ids, count);
    }
    *is_held = true;
    report_tally(&importer->report, &importer->report.skipped,
                 "private channels whose last member the export no longer lists", 1, roll->label);
    return remove_all(importer, roll, ids + 1, count - 1);
}
