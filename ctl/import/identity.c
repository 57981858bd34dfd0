/* A second account for one person is a nuisance, but one account for two people is a leak. */
#include "import/identity.h"

#include "base/checksum.h"
#include "base/hex.h"
#include "base/proto_builder.h"
#include "base/sha256.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/earlier.h"
#include "import/overlap.h"
#include "raftogram/v1/import.pb-c.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define QUALIFIER_HASH_BYTES 16
#define FINGERPRINTS_PER_KIND ((IMPORT_FINGERPRINTS_MAX - 1) / (SOURCE_DIRECT + 1))
#define FACT_KEY_BYTES 1024
#define ID_BYTES (IMPORT_USER_ID_BYTES_MAX + 1)

enum verdict { VERDICT_SAME, VERDICT_OTHER, VERDICT_UNKNOWN };

static char *qualified_key(const struct importer *importer, const struct source_person *person,
                           char out[IMPORT_KEY_BYTES])
{
    SHA256_CTX context;
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char digits[2 * QUALIFIER_HASH_BYTES + 1] = "";
    sha256_begin(&context);
    for (const char *at = person->qualifier; *at != '\0'; at++) {
        const uint8_t lower = (uint8_t)tolower((uint8_t)*at);
        sha256_add(&context, (struct bytes){&lower, 1});
    }
    sha256_end(&context, hash);
    hex_write(hash, QUALIFIER_HASH_BYTES, digits);
    (void)snprintf(out, IMPORT_KEY_BYTES, "%s@%s:%s", importer->format, digits, person->key);
    return out;
}

static char *marker_key(const struct importer *importer, const struct source_person *person,
                        char out[IMPORT_KEY_BYTES])
{
    (void)snprintf(out, IMPORT_KEY_BYTES, "%s@:%s", importer->format, person->key);
    return out;
}

/* Exists once somebody without an address has turned out not to be the holder. */
static char *namesake_key(const struct importer *importer, const struct source_person *person,
                          char out[IMPORT_KEY_BYTES])
{
    (void)snprintf(out, IMPORT_KEY_BYTES, "%s~:%s", importer->format, person->key);
    return out;
}

static char *server_key(const struct importer *importer, const struct source_person *person,
                        size_t index, char out[IMPORT_KEY_BYTES])
{
    (void)snprintf(out, IMPORT_KEY_BYTES, "%s~%016" PRIx64 ":%s", importer->format,
                   importer->fingerprints[index], person->key);
    return out;
}

static bool has_only_name(const struct source_person *person)
{
    return !person->has_id && !person->is_bot && strchr(person->email, '@') == NULL;
}

char *identity_key(const struct importer *importer, const struct source_person *person,
                   char out[IMPORT_KEY_BYTES])
{
    if (importer->accounts[person->index].is_assumed) {
        return importer_key(importer, person->key, out);
    }
    return has_only_name(person) ? server_key(importer, person, 0, out)
                                 : qualified_key(importer, person, out);
}

/* ---- fingerprints ---- */

static uint64_t hash_text(const char *text)
{
    return checksum64(text, strlen(text));
}

static const struct source_conversation *find_oldest(const struct source_contents *contents,
                                                     enum source_kind kind, uint64_t after_ms)
{
    const struct source_conversation *oldest = NULL;
    for (size_t i = 0; i < contents->conversation_count; i++) {
        const struct source_conversation *each = contents->conversations[i];
        if (each->kind == kind && !each->is_undated && each->first_unix_ms > after_ms &&
            (oldest == NULL || each->first_unix_ms < oldest->first_unix_ms)) {
            oldest = each;
        }
    }
    return oldest;
}

void identity_fingerprint_server(struct importer *importer)
{
    const struct source_contents *contents = importer->contents;
    for (enum source_kind kind = SOURCE_PUBLIC; kind <= SOURCE_DIRECT; kind++) {
        const struct source_conversation *next = find_oldest(contents, kind, 0);
        for (int i = 0; i < FINGERPRINTS_PER_KIND && next != NULL; i++) {
            importer->fingerprints[importer->fingerprint_count++] =
                hash_text(next->key) ^ next->first_unix_ms;
            next = find_oldest(contents, kind, next->first_unix_ms);
        }
    }
    uint64_t people = 0;
    for (size_t i = 0; i < contents->person_count; i++) {
        char key[IMPORT_KEY_BYTES];
        people ^= hash_text(qualified_key(importer, contents->people[i], key));
    }
    importer->fingerprints[importer->fingerprint_count++] = people;
}

/* ---- calls ---- */

/* Writes the id of the key's account, or "". With `new_id`, a free key gets that account. */
static int resolve(struct importer *importer, char *key, const char *new_id, char out[ID_BYTES])
{
    Raftogram__V1__ImportUserRequest request = RAFTOGRAM__V1__IMPORT_USER_REQUEST__INIT;
    request.source_key = key;
    request.user_id = field_of_text(new_id != NULL ? new_id : "unused");
    request.use_existing = new_id != NULL;
    request.dry_run = new_id == NULL;
    SCOPED_PROTO Raftogram__V1__ImportUserResponse *response = NULL;
    const int code =
        OVERLAP_CALL(importer, CALL_REPEATABLE, "ImportUser", &request.base, &response);
    if (code == 0) {
        importer_fit(response->created ? "" : response->user_id, out, ID_BYTES);
    }
    return code;
}

int identity_has_key(struct importer *importer, char *key, bool *out)
{
    char id[ID_BYTES] = "";
    const int code = resolve(importer, key, NULL, id);
    *out = id[0] != '\0';
    return code;
}

int identity_get_user(struct importer *importer, const char *id,
                      Raftogram__V1__GetUsersResponse **out)
{
    char *ids[] = {field_of_text(id)};
    Raftogram__V1__GetUsersRequest request = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    request.user_ids = ids;
    request.n_user_ids = 1;
    return OVERLAP_CALL(importer, CALL_READ, "GetUsers", &request.base, out);
}

int identity_find_caller(struct importer *importer, char out[ID_BYTES])
{
    const Raftogram__V1__WhoAmIRequest request = RAFTOGRAM__V1__WHO_AM_IREQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    const int code = OVERLAP_CALL(importer, CALL_READ, "WhoAmI", &request.base, &response);
    if (code == 0) {
        importer_fit(response->user != NULL ? response->user->user_id : "", out, ID_BYTES);
    }
    return code;
}

/* ---- the holder of the plain key ---- */

/* `is_conclusive`: nothing about the account says that it is somebody else's. */
static int judge_by_history(struct importer *importer, const struct source_person *person,
                            bool is_conclusive, enum verdict *out)
{
    int code = earlier_check_history(importer);
    if (code != 0 || !importer->has_history) {
        *out = VERDICT_OTHER;
        return code;
    }
    /* Not everybody has written, so on the same server the others' messages are proof enough. */
    bool is_same = is_conclusive && !importer->may_be_other_server && !person->is_unlisted;
    if (is_conclusive && !is_same) {
        code = earlier_find_history(importer, person, &is_same);
    }
    *out = is_same ? VERDICT_SAME : VERDICT_UNKNOWN;
    return code;
}

static bool has_nothing_to_reveal(const struct source_contents *contents)
{
    for (size_t i = 0; i < contents->conversation_count; i++) {
        if (contents->conversations[i]->kind != SOURCE_PUBLIC ||
            contents->conversations[i]->message_count > 0) {
            return false;
        }
    }
    return true;
}

/* The holder has the same names, and neither has an address. `author` is as for
 * earlier_find_history(). */
static int judge_lookalike(struct importer *importer, const struct source_person *person,
                           const struct source_person *author, enum verdict *out)
{
    bool is_same = has_nothing_to_reveal(importer->contents);
    importer->accounts[person->index].is_assumed = is_same;
    int code = earlier_check_history(importer);
    if (code == 0 && importer->has_history) {
        is_same = true;
        code = author != NULL ? earlier_find_history(importer, author, &is_same) : 0;
    }
    *out = is_same ? VERDICT_SAME : VERDICT_UNKNOWN;
    return code;
}

static bool is_garbled_form(const char *garbled, const char *name)
{
    SCOPED(buf) spelling = {};
    source_garble(name, &spelling);
    return strcmp(buf_text(&spelling), garbled) == 0 && !buf_failed(&spelling);
}

/* Also if the earlier import or this one has U+FFFD for its accented letters: see garbled.h. */
static bool has_name_of(const Raftogram__V1__User *user, const struct source_person *person)
{
    char name[IMPORT_DISPLAY_NAME_BYTES_MAX + 1];
    importer_display_name(person, name);
    return strcmp(user->display_name, name) == 0 || is_garbled_form(user->display_name, name) ||
           is_garbled_form(name, user->display_name);
}

/* An account lacks the export's address after -user, single sign-on or an erasure. */
static int judge(struct importer *importer, const struct source_person *person,
                 const Raftogram__V1__User *user, bool is_marked, enum verdict *out)
{
    const bool has_name = has_name_of(user, person);
    const bool has_address = !person->is_bot && strchr(person->email, '@') != NULL;
    const bool have_addresses = has_address && user->email[0] != '\0';
    *out = VERDICT_SAME;
    if (have_addresses && strcasecmp(user->email, person->email) == 0) {
        return 0;
    }
    if (person->has_id) {
        bool is_same = person->is_unlisted || person->is_bot || user->is_erased ||
                       (is_marked ? !have_addresses && (has_name || user->is_disabled)
                                  : !have_addresses || has_name || user->is_external);
        return is_same ? 0 : judge_by_history(importer, person, !is_marked || !have_addresses, out);
    }
    if (is_marked && (has_address || (user->is_bot != 0) != person->is_bot)) {
        *out = VERDICT_OTHER;
        return 0;
    }
    if (!is_marked && !has_address && user->email[0] == '\0' && has_name &&
        (user->is_bot != 0) == person->is_bot) {
        return person->is_bot ? 0 : judge_lookalike(importer, person, NULL, out);
    }
    int code = judge_by_history(importer, person, !have_addresses || user->is_external, out);
    /* A new account could bring an erased person back. */
    *out = *out == VERDICT_OTHER && user->is_erased && !is_marked ? VERDICT_UNKNOWN : *out;
    return code;
}

static int judge_holder(struct importer *importer, const struct source_person *person,
                        const char *holder, enum verdict *out)
{
    char key[IMPORT_KEY_BYTES];
    char marked[ID_BYTES] = "";
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found = NULL;
    int code = resolve(importer, marker_key(importer, person, key), NULL, marked);
    code = code != 0 ? code : identity_get_user(importer, holder, &found);
    *out = VERDICT_UNKNOWN;
    if (found != NULL && found->n_users == 1) {
        code = judge(importer, person, found->users[0], marked[0] != '\0', out);
    }
    return code;
}

/* For a person without an address, whom no fingerprint has identified. */
static int judge_by_name(struct importer *importer, const struct source_person *person,
                         const char *holder, enum verdict *out)
{
    char key[IMPORT_KEY_BYTES];
    char namesake[ID_BYTES] = "";
    char lookalike[ID_BYTES] = "";
    int code = resolve(importer, namesake_key(importer, person, key), NULL, namesake);
    code =
        code != 0 ? code : resolve(importer, qualified_key(importer, person, key), NULL, lookalike);
    if (code == 0) {
        code = lookalike[0] != '\0' ? judge_lookalike(importer, person, person, out)
                                    : judge_holder(importer, person, holder, out);
    }
    /* The history does not show which of the two has written it. */
    *out = *out == VERDICT_SAME && namesake[0] != '\0' ? VERDICT_UNKNOWN : *out;
    return code;
}

int identity_look_up(struct importer *importer, const struct source_person *person)
{
    struct import_account *account = &importer->accounts[person->index];
    char key[IMPORT_KEY_BYTES];
    int code = resolve(importer, identity_key(importer, person, key), NULL, account->id);
    account->has_own_key = account->id[0] != '\0';
    const size_t key_count = has_only_name(person) ? importer->fingerprint_count : 1;
    for (size_t i = 1; code == 0 && account->id[0] == '\0' && i < key_count; i++) {
        code = resolve(importer, server_key(importer, person, i, key), NULL, account->id);
    }
    code = code != 0 ? code
                     : resolve(importer, importer_key(importer, person->key, key), NULL,
                               account->holder_id);
    account->has_keys = account->id[0] != '\0' && account->holder_id[0] != '\0';
    account->is_namesake = account->has_keys && strcmp(account->id, account->holder_id) != 0;
    importer->may_be_other_server |= account->has_keys;
    return code;
}

int identity_decide(struct importer *importer, const struct source_person *person,
                    const char *mapped_id)
{
    struct import_account *account = &importer->accounts[person->index];
    const char *holder = account->holder_id;
    if (account->id[0] != '\0' || holder[0] == '\0') {
        return 0;
    }
    overlap_await_earlier(importer); /* their verdicts count for this one */
    enum verdict verdict = VERDICT_SAME;
    int code = mapped_id != NULL && strcmp(mapped_id, holder) == 0
                   ? 0
                   : (has_only_name(person) ? judge_by_name : judge_holder)(importer, person,
                                                                            holder, &verdict);
    if (account->is_assumed && mapped_id != NULL) {
        account->is_assumed = false;
        verdict = VERDICT_OTHER;
    }
    if (code == 0 && verdict == VERDICT_UNKNOWN && mapped_id == NULL) {
        complain("an earlier run has imported a \"%s\" as %s, and nothing shows that this one (%s) "
                 "is the same person. If so, add -user %s=%s. Otherwise create "
                 "an account for this one, and name that in -user",
                 person->key, holder, person->email[0] != '\0' ? person->email : "no address",
                 person->key, holder);
        importer->needs_mapping = true;
    }
    if (code == 0 && verdict == VERDICT_UNKNOWN && importer->has_history) {
        code = earlier_warn_of_holder(importer, person);
    }
    account->is_namesake = verdict != VERDICT_SAME;
    importer->may_be_other_server |= account->is_namesake;
    if (verdict == VERDICT_SAME) {
        memcpy(account->id, holder, sizeof(account->id));
    }
    return code;
}

/* Writes to the log only if the key is free. */
static int claim_key(struct importer *importer, char *key, const struct import_account *account)
{
    char stored[ID_BYTES] = "";
    int code = account->is_new ? 0 : resolve(importer, key, NULL, stored);
    return code != 0 || stored[0] != '\0' ? code : resolve(importer, key, account->id, stored);
}

/* Two servers may have the same list of people, so that last fingerprint is stored only if it is
 * also the first. */
static int store_server_keys(struct importer *importer, const struct source_person *person)
{
    const struct import_account *account = &importer->accounts[person->index];
    char key[IMPORT_KEY_BYTES];
    int code = claim_key(
        importer, (account->is_namesake ? namesake_key : qualified_key)(importer, person, key),
        account);
    for (size_t i = 1; code == 0 && i + 1 < importer->fingerprint_count; i++) {
        code = claim_key(importer, server_key(importer, person, i, key), account);
    }
    return code;
}

int identity_store(struct importer *importer, const struct source_person *person)
{
    struct import_account *account = &importer->accounts[person->index];
    if (importer->is_dry_run || account->is_assumed) {
        return 0;
    }
    int code = has_only_name(person) ? store_server_keys(importer, person) : 0;
    if (code != 0 || account->has_keys || account->is_namesake) {
        return code;
    }
    char key[IMPORT_KEY_BYTES];
    char marked[ID_BYTES];
    /* Somebody of whom the export has only the key may have a record in the next one. */
    code = person->qualifier[0] != '\0'
               ? resolve(importer, marker_key(importer, person, key), account->id, marked)
               : 0;
    return code != 0 ? code
                     : resolve(importer, importer_key(importer, person->key, key), account->id,
                               account->holder_id);
}

/* ---- facts ---- */

static char *fact_key(const struct importer *importer, const struct import_account *account,
                      const char *fact, char out[FACT_KEY_BYTES])
{
    (void)snprintf(out, FACT_KEY_BYTES, "%s!%s:%s", importer->format, account->id, fact);
    return out;
}

int identity_has_fact(struct importer *importer, const struct source_person *person,
                      const char *fact, bool *out)
{
    char key[FACT_KEY_BYTES];
    const struct import_account *account = &importer->accounts[person->index];
    return identity_has_key(importer, fact_key(importer, account, fact, key), out);
}

int identity_store_fact(struct importer *importer, const struct source_person *person,
                        const char *fact)
{
    char key[FACT_KEY_BYTES];
    const struct import_account *account = &importer->accounts[person->index];
    return importer->is_dry_run
               ? 0
               : claim_key(importer, fact_key(importer, account, fact, key), account);
}
