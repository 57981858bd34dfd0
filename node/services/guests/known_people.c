/* Finds the contacts among some ids, and then the authors among the rest. */
#include "base/check.h"
#include "base/errors.h"
#include "services/guests/guests.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SLICE_MESSAGES 16 /* each is read with its payload */

struct search {
    void (*then)(struct work *work);
    struct contact_cursor cursor;
    bool has_contacts;
    size_t count;
    size_t found_count;
    char *ids[KNOWN_PEOPLE_MAX];         /* those that were found come first */
    uint64_t known_by[KNOWN_PEOPLE_MAX]; /* a sequence for each of those, or 0 */
    char channel_id[COMMAND_ID_BYTES_MAX + 1];
    size_t sequence_count; /* that are left to read */
    uint64_t sequences[KNOWN_SEQUENCES_MAX];
    char texts[][ACCOUNT_ID_BYTES_MAX + 1]; /* of `ids` */
};

static_assert(sizeof(struct search) + (size_t)KNOWN_PEOPLE_MAX * (ACCOUNT_ID_BYTES_MAX + 1) <=
              MEMORY_SMALL_BYTES_MAX);

static void note_author(struct search *search, struct bytes author_id, uint64_t sequence)
{
    for (size_t i = search->found_count; i < search->count; i++) {
        char *id = search->ids[i];
        if (bytes_equal(bytes_of_text(id), author_id)) {
            search->ids[i] = search->ids[search->found_count];
            search->ids[search->found_count] = id;
            search->known_by[search->found_count++] = sequence;
        }
    }
}

static int read_author(struct chat *chat, struct search *search, const struct channel_info *channel,
                       uint64_t sequence)
{
    if (sequence == 0 || sequence > channel->last_sequence) {
        return 0;
    }
    const struct channel_key key = channel_key_of(channel);
    struct message_page *page = NULL;
    const int rc = chat_read_page(chat, &key, sequence - 1, 1, &page);
    if (rc != 0) {
        return rc == ERR_TRIMMED ? 0 : rc;
    }
    /* A hook chooses its author freely. */
    if (page->count > 0 && !page->messages[0]->is_from_hook) {
        note_author(search, message_author_id(page->messages[0]), sequence);
        note_author(search, message_sender_id(page->messages[0]), sequence);
    }
    page_unref(page);
    return 0;
}

/* Errors: ERR_BUSY (call it again), those of the store. */
static int find_authors(struct work *work, struct search *search)
{
    if (search->sequence_count == 0 || search->found_count == search->count) {
        return 0;
    }
    struct channel_info channel;
    int rc = channel_access_find_named(work->dispatch, &work->call->caller,
                                       bytes_of_text(search->channel_id), CHANNEL_READ, &channel);
    for (size_t i = 0; rc == 0 && search->sequence_count > 0; i++) {
        if (i == SLICE_MESSAGES) {
            return ERR_BUSY;
        }
        rc = read_author(work->dispatch->chat, search, &channel,
                         search->sequences[--search->sequence_count]);
    }
    return rc == ERR_NOT_FOUND || rc == ERR_ACCESS ? 0 : rc;
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct search *search = work->kept;
    int rc = search->has_contacts ? 0
                                  : contacts_find(work, &search->cursor, search->ids, search->count,
                                                  &search->found_count);
    if (rc == 0) {
        search->has_contacts = true;
        rc = find_authors(work, search);
    }
    if (rc == ERR_BUSY) {
        work_post(work, run_slice);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        search->then(work);
    }
}

void known_people_find(struct work *work, const struct known_query *query,
                       void (*then)(struct work *work))
{
    CHECK(query->count <= KNOWN_PEOPLE_MAX);
    CHECK(query->sequence_count <= KNOWN_SEQUENCES_MAX);
    if (!principal_is_guest(work->call->caller.principal)) {
        then(work);
        return;
    }
    struct search *search = memory_new(sizeof(*search) + query->count * sizeof(search->texts[0]));
    work_keep(work, search, free);
    if (query->sequence_count > 0 && dispatch_channel_id_fault(query->channel_id) == NULL) {
        (void)snprintf(search->channel_id, sizeof(search->channel_id), "%s", query->channel_id);
        search->sequence_count = query->sequence_count;
        memcpy(search->sequences, query->sequences, query->sequence_count * sizeof(uint64_t));
    }
    search->then = then;
    for (size_t i = 0; i < query->count; i++) {
        if (account_is_id(bytes_of_text(query->ids[i]))) {
            memcpy(search->texts[i], query->ids[i], strlen(query->ids[i]) + 1);
            search->ids[search->count++] = search->texts[i];
        }
    }
    run_slice(&work->job, NULL);
}

bool known_people_has(const struct work *work, const char *id, uint64_t *sequence)
{
    *sequence = 0;
    if (!principal_is_guest(work->call->caller.principal)) {
        return true;
    }
    const struct search *search = work->kept;
    for (size_t i = 0; i < search->found_count; i++) {
        if (strcmp(search->ids[i], id) == 0) {
            *sequence = search->known_by[i];
            return true;
        }
    }
    return false;
}
