/* Two sorted arrays, of ids and of words. The words that begin with a text are adjacent. */
#include "services/accounts/directory.h"

#include "base/array.h"
#include "base/errors.h"
#include "search/words.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_ACCOUNTS 1000 /* read at once */

struct person {
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    size_t size;
    char words[]; /* folded: each has a space on both sides */
};

struct directory_entry {
    const char *text;      /* the person's id, or the rest of `words` from a word on */
    struct person *person; /* owned by the entry of its id; NULL: it is being removed */
};

/* Entries to add or to remove, in any order. */
struct batch {
    struct directory_entries ids;
    struct directory_entries words;
};

/* ---- sorted arrays ---- */

static int compare_entries(const void *left, const void *right)
{
    const char *a = ((const struct directory_entry *)left)->text;
    const char *b = ((const struct directory_entry *)right)->text;
    int order = strcmp(a, b);
    return order != 0 ? order : ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

/* Returns how many of the first `count` entries come before this one. */
static size_t place_entry(const struct directory_entries *entries, size_t count,
                          const struct directory_entry *entry)
{
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        if (compare_entries(&entries->items[middle], entry) < 0) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

/* Returns how many entries come before those that begin with `prefix`; with `is_past`, those too.
 */
static size_t place_prefix(const struct directory_entries *entries, struct bytes prefix,
                           bool is_past)
{
    size_t low = 0;
    for (size_t high = entries->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        int order = strncmp(entries->items[middle].text, prefix.data, prefix.size);
        if (order < 0 || (order == 0 && is_past)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static int append_entry(struct directory_entries *entries, const char *text, struct person *person)
{
    int rc = ARRAY_RESERVE(&entries->items, entries->count, &entries->capacity);
    if (rc == 0) {
        entries->items[entries->count++] = (struct directory_entry){text, person};
    }
    return rc;
}

static int reserve_entries(struct directory_entries *entries, size_t more)
{
    int rc = 0;
    while (rc == 0 && entries->capacity < entries->count + more) {
        rc = ARRAY_RESERVE(&entries->items, entries->capacity, &entries->capacity);
    }
    return rc;
}

/* Each entry moves at most twice, however many change. There must be room for `added`. */
static void replace_entries(struct directory_entries *entries,
                            const struct directory_entries *removed,
                            struct directory_entries *added)
{
    struct directory_entry *items = entries->items;
    size_t count = entries->count;
    for (size_t i = 0; i < removed->count; i++) {
        size_t place = place_entry(entries, entries->count, &removed->items[i]);
        items[place].person = NULL;
        count = place < count ? place : count;
    }
    for (size_t i = count; i < entries->count; i++) {
        items[count] = items[i];
        count += items[i].person != NULL;
    }
    entries->count = count + added->count;
    if (added->count > 0) {
        qsort(added->items, added->count, sizeof(*items), compare_entries);
    }
    for (size_t left = added->count; left > 0; left--) {
        size_t place = place_entry(entries, count, &added->items[left - 1]);
        memmove(&items[place + left], &items[place], (count - place) * sizeof(*items));
        items[place + left - 1] = added->items[left - 1];
        count = place;
    }
}

static void free_entries(struct directory_entries *entries, bool frees_people)
{
    for (size_t i = 0; frees_people && i < entries->count; i++) {
        free(entries->items[i].person);
    }
    free(entries->items);
    *entries = (struct directory_entries){0};
}

/* ---- following the accounts ---- */

static int list_words(struct batch *batch, struct person *person)
{
    struct bytes rest = {person->words, person->size};
    struct bytes word;
    int rc = 0;
    while (rc == 0 && words_next(&rest, &word)) {
        rc = append_entry(&batch->words, word.data, person);
    }
    return rc;
}

/* Each flag is indexed as a word that no text folds to. */
static void add_flag_words(uint64_t flags, struct buf *words)
{
    for (char letter = '0'; flags != 0; flags >>= 1, letter++) {
        if ((flags & 1) != 0) {
            buf_append(words, (const char[]){' ', '!', letter, ' '}, 4);
        }
    }
}

static int add_account(struct batch *added, const struct account *account)
{
    SCOPED(buf) words = {};
    (void)words_fold(account->id, &words);
    (void)words_fold(account->name, &words);
    add_flag_words(account->flags, &words);
    struct person *person = buf_failed(&words) ? NULL : calloc(1, sizeof(*person) + words.size + 1);
    if (person == NULL || append_entry(&added->ids, person->id, person) != 0) {
        free(person);
        return ERR_NOMEM;
    }
    memcpy(person->id, account->id.data, account->id.size);
    memcpy(person->words, words.data, words.size);
    person->size = words.size;
    return list_words(added, person);
}

static int add_record(void *context, struct bytes key, struct bytes value)
{
    struct account account;
    int rc = RECORD_DECODE(account_record, value, &account);
    (void)key;
    return rc == 0 ? add_account(context, &account) : rc;
}

static int read_all(struct directory *directory, struct batch *added)
{
    struct bytes after = {0};
    for (;;) {
        size_t before = added->ids.count;
        int rc = chat_walk_team(directory->chat, (struct bytes){0}, after, PAGE_ACCOUNTS,
                                add_record, added);
        if (rc != 0 || added->ids.count == before) {
            return rc;
        }
        after = bytes_of_text(added->ids.items[added->ids.count - 1].text);
    }
}

/* `id` is terminated. */
static int read_renamed(struct directory *directory, struct bytes id, struct batch *removed,
                        struct batch *added)
{
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_account(directory->chat, id, &memory, &account);
    rc = rc == 0 ? add_account(added, &account) : rc == ERR_NOT_FOUND ? 0 : rc;
    size_t place = place_prefix(&directory->ids, id, false);
    struct person *known = place < directory->ids.count ? directory->ids.items[place].person : NULL;
    if (rc != 0 || known == NULL || strcmp(known->id, id.data) != 0) {
        return rc;
    }
    rc = append_entry(&removed->ids, known->id, known);
    return rc == 0 ? list_words(removed, known) : rc;
}

static int read_changes(struct directory *directory, struct batch *removed, struct batch *added)
{
    SCOPED(buf) ids = {};
    struct bytes id;
    int rc = directory->is_built ? chat_list_renamed(directory->chat, directory->as_of, &ids)
                                 : ERR_NOT_FOUND;
    for (struct bytes rest = buf_bytes(&ids); rc == 0 && account_list_next(&rest, &id);) {
        rc = read_renamed(directory, id, removed, added);
    }
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    directory->is_built = false;
    free_entries(&directory->ids, true);
    free_entries(&directory->words, false);
    return read_all(directory, added);
}

static int update(struct directory *directory)
{
    uint64_t applied = chat_applied(directory->chat);
    struct batch removed = {0};
    struct batch added = {0};
    int rc = read_changes(directory, &removed, &added);
    rc = rc == 0 ? reserve_entries(&directory->ids, added.ids.count) : rc;
    rc = rc == 0 ? reserve_entries(&directory->words, added.words.count) : rc;
    if (rc == 0) {
        replace_entries(&directory->ids, &removed.ids, &added.ids);
        replace_entries(&directory->words, &removed.words, &added.words);
        directory->as_of = applied;
        directory->is_built = true;
    }
    free_entries(&removed.ids, rc == 0);
    free_entries(&removed.words, false);
    free_entries(&added.ids, rc != 0);
    free_entries(&added.words, false);
    return rc;
}

/* ---- queries ---- */

struct query {
    struct bytes words; /* folded */
    const char *after;
    size_t limit;
    size_t count;
    const char **found; /* ids, ascending; with room for one beyond the limit */
};

static bool is_match(struct bytes wanted, struct bytes words)
{
    struct bytes word;
    for (struct bytes rest = wanted; words_next(&rest, &word);) {
        const char *space = (const char *)word.data - 1;
        if (memmem(words.data, words.size, space, word.size + 1) == NULL) {
            return false;
        }
    }
    return true;
}

/* Keeps the smallest ids. */
static void consider(struct query *query, const struct person *person)
{
    const char *id = person->id;
    if (strcmp(id, query->after) <= 0 ||
        (query->count == query->limit && strcmp(id, query->found[query->count - 1]) >= 0) ||
        !is_match(query->words, (struct bytes){person->words, person->size})) {
        return;
    }
    size_t place = 0;
    for (size_t high = query->count; place < high;) {
        size_t middle = place + (high - place) / 2;
        if (strcmp(query->found[middle], id) < 0) {
            place = middle + 1;
        } else {
            high = middle;
        }
    }
    if (place == query->count || query->found[place] != id) {
        memmove((void *)&query->found[place + 1], (const void *)&query->found[place],
                (query->count - place) * sizeof(*query->found));
        query->found[place] = id;
        query->count += query->count < query->limit;
    }
}

/* The entries of the query's rarest word hold every match, but not in the order of ids. If they are
 * many, going through the ids usually fills the page sooner, so that is tried first. */
static void run_query(const struct directory *directory, struct query *query)
{
    size_t first = 0;
    size_t count = SIZE_MAX;
    struct bytes word;
    for (struct bytes rest = query->words; words_next(&rest, &word);) {
        size_t begin = place_prefix(&directory->words, word, false);
        size_t size = place_prefix(&directory->words, word, true) - begin;
        first = size < count ? begin : first;
        count = size < count ? size : count;
    }
    if (count == SIZE_MAX) {
        return;
    }
    const struct directory_entries *ids = &directory->ids;
    size_t next = place_prefix(ids, bytes_of_text(query->after), false);
    for (size_t end = next + count / 2; next < end; next++) {
        if (next == ids->count || query->count == query->limit) {
            return;
        }
        consider(query, ids->items[next].person);
    }
    for (size_t i = first; i < first + count; i++) {
        consider(query, directory->words.items[i].person);
    }
}

int directory_find(struct directory *directory, struct bytes query_text, uint64_t flags,
                   const char *after, size_t limit, struct buf *out)
{
    SCOPED(buf) folded = {};
    (void)words_fold(query_text, &folded);
    struct bytes rest = buf_bytes(&folded);
    struct bytes word;
    if (query_text.size == 0 || words_next(&rest, &word)) { /* a query of signs finds nobody */
        add_flag_words(flags, &folded);
    }
    struct query query = {.words = buf_bytes(&folded), .after = after, .limit = limit};
    query.found = (const char **)calloc(limit + 1, sizeof(*query.found));
    pthread_mutex_lock(&directory->lock);
    int rc = buf_failed(&folded) || query.found == NULL ? ERR_NOMEM : update(directory);
    if (rc == 0 && limit > 0) {
        run_query(directory, &query);
    }
    for (size_t i = 0; i < query.count; i++) {
        account_list_add(out, bytes_of_text(query.found[i]));
    }
    pthread_mutex_unlock(&directory->lock);
    free((void *)query.found);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

bool directory_matches(struct bytes query_text, const struct account *account, struct buf *memory)
{
    SCOPED(buf) wanted = {};
    struct bytes word;
    buf_reset(memory);
    (void)words_fold(query_text, &wanted);
    (void)words_fold(account->id, memory);
    (void)words_fold(account->name, memory);
    memory->failed |= buf_failed(&wanted);
    struct bytes rest = buf_bytes(&wanted);
    return !buf_failed(memory) && words_next(&rest, &word) &&
           is_match(buf_bytes(&wanted), buf_bytes(memory));
}

void directory_init(struct directory *directory, struct chat *chat)
{
    *directory = (struct directory){.chat = chat};
    pthread_mutex_init(&directory->lock, NULL);
}

void directory_finish(struct directory *directory)
{
    free_entries(&directory->ids, true);
    free_entries(&directory->words, false);
    pthread_mutex_destroy(&directory->lock);
}
