/* People who may compete for an id are imported one after the other, so that the same export always
 * gets the same ids. */
#include "import/accounts.h"

#include "base/proto_builder.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/identity.h"
#include "import/overlap.h"
#include "raftogram/v1/import.pb-c.h"

#include <ctype.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SUGGESTED_NAME_BYTES_MAX 256

/* Who is earlier gets the id without a number. Those whose own id ends in a digit are first, so
 * that a second "joe" does not get the id of "joe2". */
enum rank { RANK_MEMBER_WITH_DIGIT, RANK_OTHER_WITH_DIGIT, RANK_MEMBER, RANK_OTHER, RANKS_COUNT };

struct wish {
    const char *flag;                             /* the value of -user */
    const char *mapped_id;                        /* from -user, or NULL */
    char preferred[IMPORT_USER_ID_BYTES_MAX + 1]; /* empty with mapped_id */
};

struct step {
    struct importer *importer;
    struct wish *wishes; /* one for each person */
    size_t *ranked;      /* the indexes of the people, by rank */
    void *planned_ids;   /* a tsearch() tree, for a dry run */
};

static int call_import(struct importer *importer, const Raftogram__V1__ImportUserRequest *request,
                       const char *name, struct answer *refusal,
                       Raftogram__V1__ImportUserResponse **out)
{
    return OVERLAP_CALL(importer, CALL_REPEATABLE, "ImportUser", &request->base, out,
                        .what = name != NULL ? "person" : NULL, .name = name, .refusal = refusal);
}

int import_accounts_probe(struct importer *importer)
{
    Raftogram__V1__ImportUserRequest request = RAFTOGRAM__V1__IMPORT_USER_REQUEST__INIT;
    request.source_key = field_of_text("raftogramctl");
    request.user_id = field_of_text("user");
    request.roles = importer->roles.names;
    /* The people of a backup have their accounts, as a rule, so the default role need not exist. */
    const bool is_backup = strcmp(importer->format, "backup") == 0;
    request.n_roles = is_backup && importer->arguments->roles == NULL ? 0 : importer->roles.count;
    request.dry_run = true;
    const int code = call_import(importer, &request, NULL, NULL, NULL);
    if (code != 0 && strcmp(cluster_last_error(importer->cluster)->reason, "FORBIDDEN") == 0) {
        complain("import needs the permission users");
    }
    return code;
}

/* ---- -user ---- */

static bool is_called(const char *name, struct bytes wanted)
{
    return strlen(name) == wanted.size && strncasecmp(name, wanted.data, wanted.size) == 0;
}

/* An id goes before a login name, and that before a full name or an address. */
static int closeness(const struct source_person *person, struct bytes wanted)
{
    if (bytes_equal(bytes_of_text(person->key), wanted)) {
        return 3;
    }
    if (is_called(person->name, wanted)) {
        return 2;
    }
    return is_called(person->display_name, wanted) || is_called(person->email, wanted);
}

static int find_person(const struct importer *importer, const char *flag, struct bytes wanted,
                       const struct source_person **out)
{
    int best = 0;
    const struct source_person *rival = NULL;
    for (size_t i = 0; i < importer->contents->person_count; i++) {
        const struct source_person *person = importer->contents->people[i];
        int found = closeness(person, wanted);
        if (found > best) {
            best = found;
            *out = person;
            rival = NULL;
        } else if (found == best && best > 0) {
            rival = person;
        }
    }
    if (best == 0) {
        complain("-user %s: the export has nobody of that name or id; -dry-run lists its people",
                 flag);
        return EXIT_USAGE;
    }
    if (rival != NULL) {
        complain("-user %s: several people have that name; use an id, such as %s or %s", flag,
                 (*out)->key, rival->key);
        return EXIT_USAGE;
    }
    return 0;
}

/* A person stays bound to the account, so nothing is written unless every -user can be followed. */
static int check_mapping(struct importer *importer, const char *flag,
                         const struct source_person *person, const char *id)
{
    const char *earlier = importer->accounts[person->index].id;
    if (earlier[0] != '\0' && strcmp(earlier, id) != 0) {
        complain("-user %s: an earlier run has imported this person as %s, which cannot be changed",
                 flag, earlier);
        return EXIT_REFUSED;
    }
    char key[IMPORT_KEY_BYTES];
    Raftogram__V1__ImportUserRequest request = RAFTOGRAM__V1__IMPORT_USER_REQUEST__INIT;
    request.source_key = identity_key(importer, person, key);
    request.user_id = field_of_text(id);
    request.use_existing = true;
    request.dry_run = true;
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__ImportUserResponse *response = NULL;
    const int code = call_import(importer, &request, person->name, &refusal, &response);
    if (code == 0 && response == NULL) {
        complain("-user %s: %s (%s)", flag, refusal.message, refusal.reason);
        return EXIT_REFUSED;
    }
    return code;
}

static int read_mappings(struct step *step)
{
    const struct mappings *users = &step->importer->arguments->users;
    for (size_t i = 0; i < users->count; i++) {
        const char *flag = users->values[i];
        struct bytes wanted;
        const char *id = importer_split_mapping(flag, &wanted);
        const struct source_person *person = NULL;
        int code = find_person(step->importer, flag, wanted, &person);
        if (code != 0) {
            return code;
        }
        const char *earlier = step->wishes[person->index].mapped_id;
        if (earlier != NULL && strcmp(earlier, id) != 0) {
            complain("-user %s: another -user makes this person %s", flag, earlier);
            return EXIT_USAGE;
        }
        step->wishes[person->index].mapped_id = id;
        step->wishes[person->index].flag = flag;
    }
    return 0;
}

/* ---- ids ---- */

/* Leaves `out` empty if the name has too few letters. */
static int suggest_id(struct importer *importer, const char *name,
                      char out[IMPORT_USER_ID_BYTES_MAX + 1])
{
    char fitted[SUGGESTED_NAME_BYTES_MAX + 1];
    Raftogram__V1__SuggestUserIdRequest request = RAFTOGRAM__V1__SUGGEST_USER_ID_REQUEST__INIT;
    request.name = importer_fit(name, fitted, sizeof(fitted));
    SCOPED_PROTO Raftogram__V1__SuggestUserIdResponse *response = NULL;
    const int code = OVERLAP_CALL(importer, CALL_READ, "SuggestUserId", &request.base, &response);
    if (code == 0) {
        importer_fit(response->user_id, out, IMPORT_USER_ID_BYTES_MAX + 1);
    }
    return code;
}

static int prefer_id(struct importer *importer, const struct source_person *person,
                     char out[IMPORT_USER_ID_BYTES_MAX + 1])
{
    const char *const names[] = {person->name, person->email, person->display_name,
                                 person->is_bot ? "bot" : "user"};
    int code = 0;
    out[0] = '\0';
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && out[0] == '\0' && code == 0; i++) {
        code = names[i][0] != '\0' ? suggest_id(importer, names[i], out) : 0;
    }
    return code;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void keep_id(void *id)
{
}

/* Numbers an id as the cluster would, which does not know what else a dry run has planned. */
static int plan_id(struct step *step, const char *preferred,
                   Raftogram__V1__ImportUserRequest request, struct import_account *account)
{
    request.user_id = account->id;
    bool is_free = tfind(account->id, &step->planned_ids, compare_ids) == NULL;
    for (unsigned number = 2; !is_free; number++) {
        char digits[16];
        int room = IMPORT_USER_ID_BYTES_MAX - snprintf(digits, sizeof(digits), "%u", number);
        char *end = mempcpy(account->id, preferred, strnlen(preferred, (size_t)room));
        memcpy(end, digits, strlen(digits) + 1);
        if (tfind(account->id, &step->planned_ids, compare_ids) != NULL) {
            continue;
        }
        SCOPED_PROTO Raftogram__V1__ImportUserResponse *response = NULL;
        int code = call_import(step->importer, &request, preferred, NULL, &response);
        if (code != 0) {
            return code;
        }
        is_free = !response->created || strcmp(response->user_id, account->id) == 0;
    }
    return tsearch(account->id, &step->planned_ids, compare_ids) != NULL
               ? 0
               : importer_fail_without_memory();
}

/* ---- accounts ---- */

/* The cluster judges the address and the name. The account is made without those that it rejects.
 */
static int import_leniently(struct importer *importer, const struct source_person *person,
                            Raftogram__V1__ImportUserRequest *request,
                            Raftogram__V1__ImportUserResponse **out)
{
    struct answer refusal;
    int code = call_import(importer, request, person->name, &refusal, out);
    if (code != 0 || *out != NULL) {
        return code;
    }
    const char *reason = "invalid e-mail addresses";
    request->email = field_of_text(NULL);
    code = call_import(importer, request, person->name, &refusal, out);
    if (code == 0 && *out == NULL) {
        reason = "invalid display names, with their e-mail addresses";
        request->display_name = field_of_text(NULL);
        code = call_import(importer, request, person->name, NULL, out);
    }
    overlap_await_earlier(importer);
    report_tally(&importer->report, &importer->report.skipped, reason, 1, person->name);
    return code;
}

static bool gets_roles(const struct source_person *person)
{
    return !person->is_guest && !person->is_of_other_team;
}

static bool becomes_guest(const struct source_person *person)
{
    return person->is_guest && !person->is_bot;
}

static void advise_roles(const struct importer *importer, const char *prefix, const char *id,
                         struct buf *out)
{
    buf_printf(out, "%s raftogramctl user roles %s ", prefix, id);
    for (size_t i = 0; i < importer->roles.count; i++) {
        buf_printf(out, "%s%s", i == 0 ? "" : ",", importer->roles.names[i]);
    }
}

/* An import never gives an account more access. So it names each one that has less than in the
 * export, with the command that helps. Leaves `outcome` empty for the others. */
static int compare_account(struct importer *importer, const struct source_person *person,
                           struct buf *outcome)
{
    char *id = importer->accounts[person->index].id;
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *response = NULL;
    int code = identity_get_user(importer, id, &response);
    if (code != 0) {
        return code;
    }
    overlap_await_earlier(importer);
    const Raftogram__V1__User *user = response->n_users == 1 ? response->users[0] : NULL;
    const bool is_active = user != NULL && !person->has_left;
    const bool is_enabled = is_active && !user->is_disabled;
    bool lacks_role = user != NULL && user->n_roles == 0 && !user->is_external &&
                      gets_roles(person) && importer->roles.count > 0;
    importer->accounts[person->index].is_guest_only_here =
        user != NULL && user->is_guest && !becomes_guest(person);
    struct report *report = &importer->report;
    if (is_enabled && user->is_guest && gets_roles(person)) {
        buf_printf(outcome, "is a guest only here; to follow: raftogramctl user unguest %s", id);
        if (lacks_role) {
            advise_roles(importer, " &&", id, outcome);
        }
        report_tally(report, &report->skipped, "promotions of people whose account is a guest", 1,
                     id);
    } else if (is_active && !is_enabled) {
        buf_printf(outcome, "disabled, but is active there; to follow: raftogramctl user enable %s",
                   id);
        if (lacks_role) {
            advise_roles(importer, " &&", id, outcome);
        }
        report_tally(report, &report->skipped, "admissions of people whose account is disabled", 1,
                     id);
    } else if (is_enabled && lacks_role) {
        advise_roles(importer, "no role, but is no guest; to follow:", id, outcome);
        report_tally(report, &report->skipped, "roles of people whose account has none", 1, id);
    }
    return buf_failed(outcome) ? importer_fail_without_memory() : 0;
}

static int report_existing(struct importer *importer, const struct source_person *person)
{
    SCOPED(buf) outcome = {};
    int code = person->is_unlisted ? 0 : compare_account(importer, person, &outcome);
    overlap_await_earlier(importer);
    if (importer->is_dry_run || outcome.size > 0) {
        report_plan(&importer->report, person->is_bot ? "bot" : "person", person->name,
                    importer->accounts[person->index].id,
                    outcome.size > 0 ? buf_text(&outcome) : "existing account");
    }
    return code;
}

static int report_account(struct importer *importer, const struct source_person *person,
                          const char *preferred, bool is_new)
{
    const struct import_account *account = &importer->accounts[person->index];
    if (!is_new && !account->is_erased) {
        return report_existing(importer, person);
    }
    overlap_await_earlier(importer);
    if (account->is_erased) {
        report_tally(&importer->report, &importer->report.skipped, "people who were erased here", 1,
                     account->id);
        return 0;
    }
    importer->report.added.users++;
    report_tally(&importer->report, &importer->report.altered, "names that were cut to 128 bytes",
                 strlen(person->display_name) > IMPORT_DISPLAY_NAME_BYTES_MAX, account->id);
    if (account->is_namesake && !importer->is_rehearsal) {
        complain("%s <%s> is not the person whom an earlier run has imported as %s, and %s the "
                 "account %s%s",
                 person->name, person->email, account->holder_id,
                 importer->is_dry_run ? "would get" : "gets", account->id,
                 importer->is_dry_run ? "; if only the address has changed, use -user" : "");
    }
    bool is_numbered = strcmp(preferred, account->id) != 0;
    if (importer->is_dry_run || is_numbered) {
        char outcome[160];
        (void)snprintf(outcome, sizeof(outcome), "new%s%s%s%s%s",
                       person->has_left ? ", disabled" : "",
                       becomes_guest(person) ? ", guest"
                       : gets_roles(person)  ? ""
                                             : ", no role",
                       is_numbered ? "; " : "", is_numbered ? preferred : "",
                       !is_numbered           ? ""
                       : importer->is_dry_run ? " is taken (if by this person, use -user)"
                                              : " is taken");
        report_plan(&importer->report, person->is_bot ? "bot" : "person", person->name, account->id,
                    outcome);
    }
    return 0;
}

static int import_person(struct step *step, const struct source_person *person,
                         const struct wish *wish)
{
    struct importer *importer = step->importer;
    struct import_account *account = &importer->accounts[person->index];
    const char *existing_id = account->id[0] != '\0' ? account->id : wish->mapped_id;
    const char *preferred = wish->preferred;
    char key[IMPORT_KEY_BYTES];
    char name[IMPORT_DISPLAY_NAME_BYTES_MAX + 1];
    Raftogram__V1__ImportUserRequest request = RAFTOGRAM__V1__IMPORT_USER_REQUEST__INIT;
    request.source_key = identity_key(importer, person, key);
    request.user_id = field_of_text(existing_id != NULL ? existing_id : preferred);
    request.use_existing = existing_id != NULL;
    request.display_name = importer_display_name(person, name);
    request.email = field_of_text(person->email);
    request.roles = importer->roles.names;
    request.n_roles = gets_roles(person) ? importer->roles.count : 0;
    request.is_guest = becomes_guest(person) && existing_id == NULL;
    request.is_bot = person->is_bot;
    request.is_disabled = person->has_left;
    request.dry_run = importer->is_dry_run || account->has_own_key;
    account->is_newly_mapped = account->id[0] == '\0' && wish->mapped_id != NULL;
    if (existing_id == NULL) {
        overlap_claim(importer, bytes_of_text(preferred)); /* a taken id gets a suffix */
    }
    SCOPED_PROTO Raftogram__V1__ImportUserResponse *response = NULL;
    int code = import_leniently(importer, person, &request, &response);
    if (code != 0) {
        return code;
    }
    importer_fit(response->user_id, account->id, sizeof(account->id));
    account->is_erased = response->is_erased;
    account->is_new = response->created;
    importer->report.users += !account->is_erased;
    if (importer->is_dry_run && response->created) {
        code = plan_id(step, preferred, request, account);
    }
    code = code != 0 || importer->comeback != NULL ? code : identity_store(importer, person);
    return code != 0 ? code : report_account(importer, person, preferred, response->created);
}

int import_account_as(struct importer *importer, const struct source_person *person, const char *id)
{
    struct step step = {.importer = importer};
    struct wish wish = {0};
    importer_fit(id, wish.preferred, sizeof(wish.preferred));
    int code = import_person(&step, person, &wish);
    tdestroy(step.planned_ids, keep_id);
    return code;
}

static int look_up_person(void *context, size_t index)
{
    struct importer *importer = context;
    return identity_look_up(importer, importer->contents->people[index]);
}

static int prepare_person(void *context, size_t index)
{
    const struct step *step = context;
    struct importer *importer = step->importer;
    const struct source_person *person = importer->contents->people[index];
    struct wish *wish = &step->wishes[index];
    int code = identity_decide(importer, person, wish->mapped_id);
    if (code != 0) {
        return code;
    }
    return wish->mapped_id != NULL ? check_mapping(importer, wish->flag, person, wish->mapped_id)
                                   : prefer_id(importer, person, wish->preferred);
}

static enum rank rank_of(const struct source_person *person, const char *preferred)
{
    bool is_other = person->is_bot || person->has_left || !gets_roles(person);
    if (preferred[0] != '\0' && isdigit((uint8_t)preferred[strlen(preferred) - 1])) {
        return is_other ? RANK_OTHER_WITH_DIGIT : RANK_MEMBER_WITH_DIGIT;
    }
    return is_other ? RANK_OTHER : RANK_MEMBER;
}

static void rank_people(struct step *step)
{
    const struct source_contents *contents = step->importer->contents;
    size_t count = 0;
    for (enum rank rank = 0; rank < RANKS_COUNT; rank++) {
        for (size_t i = 0; i < contents->person_count; i++) {
            if (rank_of(contents->people[i], step->wishes[i].preferred) == rank) {
                step->ranked[count++] = i;
            }
        }
    }
}

static int import_ranked_person(void *context, size_t place)
{
    struct step *step = context;
    const size_t index = step->ranked[place];
    return import_person(step, step->importer->contents->people[index], &step->wishes[index]);
}

static int import_people(struct step *step)
{
    struct importer *importer = step->importer;
    const size_t count = importer->contents->person_count;
    identity_fingerprint_server(importer);
    int code = read_mappings(step);
    code =
        code != 0 ? code : overlap_run(importer, "earlier runs", count, look_up_person, importer);
    code = code != 0 ? code : overlap_run(importer, "ids", count, prepare_person, step);
    if (code != 0 || importer->needs_mapping) {
        return code != 0 ? code : EXIT_REFUSED;
    }
    rank_people(step);
    return overlap_run(importer, "people", count, import_ranked_person, step);
}

int import_accounts(struct importer *importer)
{
    const size_t count = importer->contents->person_count;
    struct step step = {.importer = importer,
                        .wishes = calloc(count + 1, sizeof(struct wish)),
                        .ranked = calloc(count + 1, sizeof(size_t))};
    const int code = step.wishes != NULL && step.ranked != NULL ? import_people(&step)
                                                                : importer_fail_without_memory();
    tdestroy(step.planned_ids, keep_id);
    free(step.ranked);
    free(step.wishes);
    return code;
}
