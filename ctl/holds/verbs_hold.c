/* The subcommand hold. */
#include "accounts/accounts.h"
#include "base/text_file.h"
#include "channels/conversations.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/plural.h"
#include "cli/prompt.h"
#include "client/pager.h"
#include "verbs.h"
#include "json/json.h"

#include <inttypes.h>
#include <string.h>

#define HOLD_IDS_MAX 1000 /* people, and channels */
#define COUNTING_MS 60000 /* GetHold looks at every kept message */
#define OPTIONS_OF_IDS (OPTION(USERS) | OPTION(CHANNELS))

/* ---- list ---- */

static struct table hold_table(void)
{
    static const char *const headers[] = {"HOLD", "NAME", "PEOPLE", "CHANNELS"};
    return (struct table){.headers = headers, .columns = 4};
}

static void add_hold(struct table *table, const void *item)
{
    const Raftogram__V1__Hold *hold = item;
    table_add_text(table, hold->hold_id);
    table_add_text(table, hold->name[0] != '\0' ? hold->name : "-");
    conversation_add_users_cell(table, hold->user_ids, hold->n_user_ids);
    conversation_add_users_cell(table, hold->channel_ids, hold->n_channel_ids);
}

static void print_hold(const Raftogram__V1__Hold *hold)
{
    SCOPED(table) table = hold_table();
    add_hold(&table, hold);
    table_print(&table);
}

static void append_erasures(const Raftogram__V1__ListHoldsResponse *page, struct buf *json)
{
    buf_append_text(json, ",\"waitingErasureUserIds\":[");
    for (size_t i = 0; i < page->n_waiting_erasure_user_ids; i++) {
        buf_append_text(json, i > 0 ? "," : "");
        json_append_string(json, bytes_of_text(page->waiting_erasure_user_ids[i]));
    }
    buf_append_text(json, "]");
}

static void print_erasures(FILE *file, const Raftogram__V1__ListHoldsResponse *page)
{
    if (page->n_waiting_erasure_user_ids > 0) {
        accounts_say(file, "The erasure of these people waits in conversations that are on hold:");
    }
    for (size_t i = 0; i < page->n_waiting_erasure_user_ids; i++) {
        accounts_say(file, "  %s", page->waiting_erasure_user_ids[i]);
    }
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListHoldsRequest request = RAFTOGRAM__V1__LIST_HOLDS_REQUEST__INIT;
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListHolds", .request = &request.base},
        .is_json = arguments->is_json,
        .is_printed_at_end = true,
        .table = hold_table(),
        .add_row = add_hold,
    };
    while (pager_next(&pager)) {
        pager_print_page(&pager);
    }
    if (pager.code != 0) {
        return pager.code;
    }
    SCOPED(buf) erasures = {};
    append_erasures(pager.page, &erasures);
    require_memory(!buf_failed(&erasures));
    const int code = pager_print_end(&pager, buf_text(&erasures));
    if (!arguments->is_json) {
        print_erasures(stdout, pager.page);
    }
    return code;
}

/* ---- show ---- */

static int get_hold(struct cluster *cluster, const struct arguments *arguments,
                    struct answer *refusal, Raftogram__V1__GetHoldResponse **out)
{
    Raftogram__V1__GetHoldRequest request = RAFTOGRAM__V1__GET_HOLD_REQUEST__INIT;
    request.hold_id = arguments->operands[1];
    cluster_set_timeout(cluster, arguments->has_timeout ? arguments->timeout_ms : COUNTING_MS);
    const int code =
        CLUSTER_CALL(cluster, CALL_READ, "GetHold", &request.base, out, .what = "hold",
                     .name = request.hold_id, .attempt_ms_min = COUNTING_MS, .refusal = refusal);
    cluster_set_timeout(cluster, arguments->timeout_ms);
    return code;
}

static void print_counts(FILE *file, const Raftogram__V1__GetHoldResponse *counts)
{
    accounts_say(file,
                 "The hold covers %" PRIu64 " conversation%s. Releasing it destroys %" PRIu64
                 " message%s and %" PRIu64 " file%s that no other hold keeps.",
                 counts->conversation_count, plural(counts->conversation_count),
                 counts->kept_message_count, plural(counts->kept_message_count),
                 counts->kept_file_count, plural(counts->kept_file_count));
    if (!counts->is_complete) {
        accounts_say(file, "It is still finding its people's conversations. Until then it covers "
                           "all, and these numbers may grow.");
    }
}

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__GetHoldResponse *response = NULL;
    const int code = get_hold(cluster, arguments, &refusal, &response);
    if (code != 0) {
        return code;
    }
    if (response == NULL) {
        const bool is_early = strcmp(refusal.reason, "MEMBER_TOO_OLD") == 0;
        complain("hold \"%s\": %s (%s)", arguments->operands[1],
                 is_early ? "it can be counted once the upgrade is finalized; see hold list"
                          : refusal.message,
                 refusal.reason);
        return EXIT_REFUSED;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (response->hold != NULL) {
        print_hold(response->hold);
        print_counts(stdout, response);
        accounts_say(stdout, "To export all of it: raftogramctl export -format html OUT -hold %s",
                     response->hold->hold_id);
    }
    return 0;
}

/* ---- the ids of a hold ---- */

struct ids {
    struct buf text; /* of the flag, with NUL for its commas */
    char *items[HOLD_IDS_MAX];
    size_t count;
};

/* A hold, as it is and as it is to be. */
struct draft {
    Raftogram__V1__ListHoldsResponse *page;
    const Raftogram__V1__Hold *former; /* in the page; NULL: there is none */
    struct ids users;
    struct ids channels;
};

static int add_id(struct ids *ids, char *id)
{
    if (ids->count == HOLD_IDS_MAX) {
        complain("a hold names at most 1000 people and 1000 channels; create another one");
        return EXIT_REFUSED;
    }
    ids->items[ids->count++] = id;
    return 0;
}

static size_t find_id(const struct ids *ids, const char *id)
{
    size_t at = 0;
    while (at < ids->count && strcmp(ids->items[at], id) != 0) {
        at++;
    }
    return at;
}

static int include_id(struct ids *ids, char *id)
{
    return find_id(ids, id) < ids->count ? 0 : add_id(ids, id);
}

static int exclude_id(struct ids *ids, char *id)
{
    const size_t at = find_id(ids, id);
    if (at == ids->count) {
        complain("the hold does not name %s; see raftogramctl hold list", id);
        return EXIT_REFUSED;
    }
    ids->count--;
    memmove((void *)&ids->items[at], (void *)&ids->items[at + 1],
            (ids->count - at) * sizeof(ids->items[0]));
    return 0;
}

/* Applies `edit` to each id of a list with commas, which may be NULL. */
static int edit_ids(struct ids *ids, const char *list, int (*edit)(struct ids *ids, char *id))
{
    if (list == NULL) {
        return 0;
    }
    buf_append(&ids->text, list, strlen(list) + 1);
    require_memory(!buf_failed(&ids->text));
    int code = 0;
    for (char *rest = (char *)ids->text.data; rest != NULL && code == 0;) {
        const struct bytes trimmed = text_trim(bytes_of_text(strsep(&rest, ",")));
        char *id = unconst(trimmed.data);
        if (trimmed.size == 0) {
            complain("an id is empty; see raftogramctl hold -h");
            return EXIT_USAGE;
        }
        id[trimmed.size] = '\0';
        code = edit(ids, id);
    }
    return code;
}

/* Finish the draft in every case. */
static int draft_load(struct cluster *cluster, const char *hold_id, struct draft *draft)
{
    Raftogram__V1__ListHoldsRequest request = RAFTOGRAM__V1__LIST_HOLDS_REQUEST__INIT;
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListHolds", .request = &request.base}};
    const Raftogram__V1__Hold *former = draft->former = pager_find(&pager, hold_id);
    draft->page = pager_take_page(&pager);
    int code = pager.code;
    for (size_t i = 0; former != NULL && code == 0 && i < former->n_user_ids; i++) {
        code = add_id(&draft->users, former->user_ids[i]);
    }
    for (size_t i = 0; former != NULL && code == 0 && i < former->n_channel_ids; i++) {
        code = add_id(&draft->channels, former->channel_ids[i]);
    }
    return code;
}

static int draft_load_existing(struct cluster *cluster, const char *hold_id, struct draft *draft)
{
    const int code = draft_load(cluster, hold_id, draft);
    if (code == 0 && draft->former == NULL) {
        complain("hold \"%s\": there is no such hold (HOLD_NOT_FOUND)", hold_id);
        return EXIT_REFUSED;
    }
    return code;
}

static int draft_edit(struct draft *draft, const struct arguments *arguments,
                      int (*edit)(struct ids *ids, char *id))
{
    const int code = edit_ids(&draft->users, arguments->user_ids, edit);
    return code != 0 ? code : edit_ids(&draft->channels, arguments->channels, edit);
}

static bool draft_is_empty(const struct draft *draft)
{
    return draft->users.count + draft->channels.count == 0;
}

static void draft_finish(struct draft *draft)
{
    raftogram__v1__list_holds_response__free_unpacked(draft->page, NULL);
    buf_finish(&draft->users.text);
    buf_finish(&draft->channels.text);
}

/* ---- set, remove, release ---- */

static int save(struct cluster *cluster, const struct arguments *arguments, struct draft *draft)
{
    Raftogram__V1__SetHoldRequest request = RAFTOGRAM__V1__SET_HOLD_REQUEST__INIT;
    Raftogram__V1__Hold hold = RAFTOGRAM__V1__HOLD__INIT;
    const bool keeps_name = arguments->name == NULL && draft->former != NULL;
    hold.hold_id = request.hold_id = arguments->operands[1];
    hold.name = request.name = field_of_text(keeps_name ? draft->former->name : arguments->name);
    hold.user_ids = request.user_ids = draft->users.items;
    hold.n_user_ids = request.n_user_ids = draft->users.count;
    hold.channel_ids = request.channel_ids = draft->channels.items;
    hold.n_channel_ids = request.n_channel_ids = draft->channels.count;
    const int code = CLUSTER_CALL(cluster, CALL_ONCE, "SetHold", &request.base, NULL,
                                  .what = "hold", .name = request.hold_id);
    if (code == 0 && arguments->is_json) {
        output_json(&hold.base, NULL);
    } else if (code == 0) {
        print_hold(&hold);
    }
    return code;
}

/* A hold can end without its counts, which do not exist before the upgrade is finalized. */
static int confirm(struct cluster *cluster, const struct arguments *arguments,
                   const struct draft *draft, bool is_release)
{
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__GetHoldResponse *counts = NULL;
    if (get_hold(cluster, arguments, &refusal, &counts) != 0 || counts == NULL) {
        accounts_say(stderr, "What the hold keeps cannot be counted; \"hold show\" says why.");
    } else {
        print_counts(stderr, counts);
    }
    if (counts != NULL && !is_release) {
        accounts_say(stderr, "Narrowing it destroys at most as much.");
    }
    accounts_say(stderr,
                 "This %s the hold %s. In conversations that no hold covers afterwards, the "
                 "deletions that have waited are carried out for good:",
                 is_release ? "ends" : "narrows", arguments->operands[1]);
    accounts_say(stderr, "deleted and expired messages and files, the trash and erasures.");
    print_erasures(stderr, draft->page);
    return prompt_require_yes(arguments, "the hold was not changed");
}

/* After a salvage, such a hold stands in for a lost one, and covers everything. */
static bool is_substitute(const Raftogram__V1__Hold *hold)
{
    return hold != NULL && hold->n_user_ids == 0 && hold->n_channel_ids == 1 &&
           strcmp(hold->channel_ids[0], "*") == 0 && strncmp(hold->name, "Damaged:", 8) == 0;
}

/* It only adds, although the service takes a hold as a whole. */
static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(draft) draft = {};
    int code = draft_load(cluster, arguments->operands[1], &draft);
    const bool narrows = is_substitute(draft.former);
    if (narrows) {
        draft.former = NULL;
        draft.channels.count = 0;
    }
    code = code != 0 ? code : draft_edit(&draft, arguments, include_id);
    if (code == 0 && draft_is_empty(&draft)) {
        complain("a new hold needs -users or -channels; see raftogramctl hold -h");
        return EXIT_USAGE;
    }
    code = code == 0 && narrows ? confirm(cluster, arguments, &draft, false) : code;
    return code != 0 ? code : save(cluster, arguments, &draft);
}

static int edit_for_removal(struct cluster *cluster, const struct arguments *arguments,
                            struct draft *draft)
{
    int code = draft_load_existing(cluster, arguments->operands[1], draft);
    code = code != 0 ? code : draft_edit(draft, arguments, exclude_id);
    if (code == 0 && draft_is_empty(draft)) {
        complain("this would leave the hold empty; hold release ends it");
        return EXIT_REFUSED;
    }
    return code;
}

static int run_remove(struct cluster *cluster, const struct arguments *arguments)
{
    if ((arguments->options & OPTIONS_OF_IDS) == 0) {
        complain("hold remove needs -users or -channels; hold release ends the whole hold");
        return EXIT_USAGE;
    }
    SCOPED(draft) draft = {};
    int code = edit_for_removal(cluster, arguments, &draft);
    code = code != 0 ? code : confirm(cluster, arguments, &draft, false);
    if (code != 0) {
        return code;
    }
    /* Another admin may have added to the hold while the question was open. */
    SCOPED(draft) latest = {};
    code = edit_for_removal(cluster, arguments, &latest);
    return code != 0 ? code : save(cluster, arguments, &latest);
}

static int run_release(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ReleaseHoldRequest request = RAFTOGRAM__V1__RELEASE_HOLD_REQUEST__INIT;
    request.hold_id = arguments->operands[1];
    SCOPED(draft) draft = {};
    int code = draft_load_existing(cluster, request.hold_id, &draft);
    code = code != 0 ? code : confirm(cluster, arguments, &draft, true);
    if (code != 0) {
        return code;
    }
    code = CLUSTER_CALL(cluster, CALL_ONCE, "ReleaseHold", &request.base, NULL, .what = "hold",
                        .name = request.hold_id);
    if (code == 0 && arguments->is_json) {
        puts("{}");
    } else if (code == 0) {
        accounts_say(stdout, "%s is released", request.hold_id);
    }
    return code;
}

static const struct action actions[] = {
    {"list", "no arguments", 0, 0, 0, run_list},
    {"show", "HOLD", 1, 1, 0, run_show},
    {"set", "HOLD", 1, 1, OPTION(NAME) | OPTION(YES) | OPTIONS_OF_IDS, run_set},
    {"remove", "HOLD", 1, 1, OPTION(YES) | OPTIONS_OF_IDS, run_remove},
    {"release", "HOLD", 1, 1, OPTION(YES), run_release},
};

static int run_hold(struct cluster *cluster, const struct arguments *arguments)
{
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_hold = {
    .name = "hold",
    .synopsis = "list|show|set|remove|release [HOLD]",
    .summary = "Manages legal holds, which keep what is deleted",
    .help = "  list          shows the holds, and the erasures that wait for them\n"
            "  show HOLD     counts what it covers, and what its release would destroy\n"
            "  set HOLD      creates a hold, or adds to it; what it has stays\n"
            "    -users U[,...]      covers the conversations that they ever were or wrote in\n"
            "    -channels ID[,...]  covers these channels\n"
            "    -name NAME          its display name\n"
            "  remove HOLD   takes -users or -channels out of it\n"
            "  release HOLD  ends it\n"
            "    -yes                remove and release do not ask; needed without a terminal\n"
            "\n"
            "What people or retention delete under a hold disappears as usual, but is kept for\n"
            "its export. It is destroyed when the conversation's last hold ends. All of this\n"
            "needs the permission users.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl hold set case-17 -users ann,bob -name \"Case 17\"\n"
            "  raftogramctl hold set case-17 -channels sales\n"
            "  raftogramctl hold release case-17\n",
    .operands_min = 1,
    .operands_max = 2,
    .options = OPTION(NAME) | OPTION(YES) | OPTIONS_OF_IDS,
    .first_operand = "list|show|set|remove|release",
    .run = run_hold,
};
