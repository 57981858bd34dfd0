/* Counts the accounts that have each skeleton, so neither a rename nor a look-up depends on how
 * many accounts there are. */
#include "services/accounts/namesakes.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "base/memory.h"
#include "chat/hash_table.h"
#include "services/accounts/skeleton.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_ACCOUNTS 1000 /* read at once */

/* The distinct skeletons of an id and a name. */
struct looks {
    uint64_t name_hash;
    uint64_t skeletons[2 * SKELETONS];
    size_t count;
    bool is_known;
};

struct namesake_person {
    UT_hash_handle hh;
    struct looks looks;
    char id[ACCOUNT_ID_BYTES_MAX + 1];
};

struct namesake_skeleton {
    UT_hash_handle hh;
    uint64_t skeleton;
    size_t count;
};

static bool has_skeleton(const struct looks *looks, uint64_t skeleton)
{
    for (size_t i = 0; i < looks->count; i++) {
        if (looks->skeletons[i] == skeleton) {
            return true;
        }
    }
    return false;
}

static struct looks looks_of(struct bytes id, struct bytes name)
{
    uint64_t all[2 * SKELETONS];
    struct looks looks = {.name_hash = checksum64(name.data, name.size)};
    looks.is_known = skeleton_hash(id, all);
    looks.is_known &= skeleton_hash(name, all + SKELETONS);
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (!has_skeleton(&looks, all[i])) {
            looks.skeletons[looks.count++] = all[i];
        }
    }
    return looks;
}

/* ---- the tables ---- */

static struct namesake_person *find_person(const struct namesakes *namesakes, struct bytes id)
{
    struct namesake_person *person;
    HASH_FIND(hh, namesakes->people, id.data, id.size, person);
    return person;
}

static struct namesake_skeleton *find_skeleton(const struct namesakes *namesakes, uint64_t skeleton)
{
    struct namesake_skeleton *found;
    HASH_FIND(hh, namesakes->counts, &skeleton, sizeof(skeleton), found);
    return found;
}

static struct namesake_person *add_person(struct namesakes *namesakes, struct bytes id)
{
    struct namesake_person *person = NEW(struct namesake_person);
    memcpy(person->id, id.data, id.size);
    HASH_ADD(hh, namesakes->people, id, id.size, person);
    if (person->hh.tbl == NULL) {
        free(person);
        return NULL;
    }
    return person;
}

static int count_in(struct namesakes *namesakes, uint64_t skeleton)
{
    struct namesake_skeleton *entry = find_skeleton(namesakes, skeleton);
    if (entry == NULL) {
        entry = NEW(*entry);
        entry->skeleton = skeleton;
        HASH_ADD(hh, namesakes->counts, skeleton, sizeof(skeleton), entry);
        if (entry->hh.tbl == NULL) {
            free(entry);
            return ERR_NOMEM;
        }
    }
    entry->count++;
    return 0;
}

static void count_out(struct namesakes *namesakes, uint64_t skeleton)
{
    struct namesake_skeleton *entry = find_skeleton(namesakes, skeleton);
    CHECK(namesakes->counts != NULL);
    CHECK(entry != NULL);
    if (--entry->count == 0) {
        HASH_DEL(namesakes->counts, entry);
        free(entry);
    }
}

static void clear(struct namesakes *namesakes)
{
    struct namesake_person *person = namesakes->people;
    struct namesake_skeleton *entry = namesakes->counts;
    HASH_CLEAR(hh, namesakes->people);
    HASH_CLEAR(hh, namesakes->counts);
    for (struct namesake_person *next; person != NULL; person = next) {
        next = person->hh.next;
        free(person);
    }
    for (struct namesake_skeleton *next; entry != NULL; entry = next) {
        next = entry->hh.next;
        free(entry);
    }
}

/* ---- following the accounts. After an error the tables must be cleared. ---- */

static int put_account(struct namesakes *namesakes, const struct account *account)
{
    if (!account_is_id(account->id)) {
        return ERR_CORRUPT;
    }
    struct namesake_person *person = find_person(namesakes, account->id);
    person = person != NULL ? person : add_person(namesakes, account->id);
    if (person == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < person->looks.count; i++) {
        count_out(namesakes, person->looks.skeletons[i]);
    }
    person->looks = looks_of(account->id, account->name.size > 0 ? account->name : account->id);
    int rc = 0;
    for (size_t i = 0; i < person->looks.count && rc == 0; i++) {
        rc = count_in(namesakes, person->looks.skeletons[i]);
    }
    return rc;
}

struct reading {
    struct namesakes *namesakes;
    struct bytes last_id; /* a view of the table */
    size_t count;
};

static int put_record(void *context, struct bytes key, struct bytes value)
{
    struct reading *reading = context;
    struct account account;
    (void)key;
    int rc = RECORD_DECODE(account_record, value, &account);
    rc = rc == 0 ? put_account(reading->namesakes, &account) : rc;
    if (rc == 0) {
        reading->last_id = bytes_of_text(find_person(reading->namesakes, account.id)->id);
        reading->count++;
    }
    return rc;
}

static int read_all(struct namesakes *namesakes)
{
    struct reading reading = {.namesakes = namesakes};
    int rc;
    clear(namesakes);
    do {
        reading.count = 0;
        rc = chat_walk_team(namesakes->chat, (struct bytes){0}, reading.last_id, PAGE_ACCOUNTS,
                            put_record, &reading);
    } while (rc == 0 && reading.count > 0);
    return rc;
}

/* Errors: ERR_NOT_FOUND (the changes are not known that far back), those of the store. */
static int read_renamed(struct namesakes *namesakes)
{
    SCOPED(buf) ids = {};
    SCOPED(buf) memory = {};
    struct bytes id;
    int rc = chat_list_renamed(namesakes->chat, namesakes->as_of, &ids);
    for (struct bytes rest = buf_bytes(&ids); rc == 0 && account_list_next(&rest, &id);) {
        struct account account;
        rc = chat_find_account(namesakes->chat, id, &memory, &account);
        /* An account is noted before its entry is published, and is listed again after that. */
        rc = rc == 0 ? put_account(namesakes, &account) : rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

static void update(struct namesakes *namesakes)
{
    const uint64_t applied = chat_applied(namesakes->chat);
    int rc = namesakes->is_built ? read_renamed(namesakes) : ERR_NOT_FOUND;
    rc = rc == ERR_NOT_FOUND ? read_all(namesakes) : rc;
    namesakes->is_built = rc == 0;
    namesakes->as_of = applied;
}

/* ---- look-ups ---- */

/* The index may have another name for the user: a follower responds to a write before it applies.
 */
static bool is_shared(const struct namesakes *namesakes, const Raftogram__V1__User *user)
{
    const struct bytes id = bytes_of_text(user->user_id);
    const struct bytes name = bytes_of_text(user->display_name);
    const struct namesake_person *person = find_person(namesakes, id);
    const struct looks indexed = person != NULL ? person->looks : (struct looks){0};
    const struct looks looks =
        person != NULL && indexed.name_hash == checksum64(name.data, name.size)
            ? indexed
            : looks_of(id, name);
    for (size_t i = 0; i < looks.count; i++) {
        const struct namesake_skeleton *entry = find_skeleton(namesakes, looks.skeletons[i]);
        if (entry != NULL && entry->count > (has_skeleton(&indexed, entry->skeleton) ? 1u : 0u)) {
            return true;
        }
    }
    return !looks.is_known;
}

void namesakes_mark(struct namesakes *namesakes, Raftogram__V1__User *const *users, size_t count)
{
    if (count == 0) {
        return;
    }
    pthread_mutex_lock(&namesakes->lock);
    update(namesakes);
    for (size_t i = 0; i < count; i++) {
        users[i]->is_name_shared =
            !users[i]->is_end_user && (!namesakes->is_built || is_shared(namesakes, users[i]));
    }
    pthread_mutex_unlock(&namesakes->lock);
}

void namesakes_init(struct namesakes *namesakes, struct chat *chat)
{
    *namesakes = (struct namesakes){.chat = chat};
    pthread_mutex_init(&namesakes->lock, NULL);
}

void namesakes_finish(struct namesakes *namesakes)
{
    clear(namesakes);
    pthread_mutex_destroy(&namesakes->lock);
}
