/* Finds a guest's contacts, channel by channel. */
#include "auth/guest.h"
#include "base/check.h"
#include "base/errors.h"
#include "chat/attention/joined_readers.h"
#include "chat/messages/records.h"
#include "driver/requests/windows.h"
#include "services/guests/guests.h"

#include <stdlib.h>
#include <string.h>

#define SLICE_RECORDS 4096 /* a slice ends with the channel that takes it past so many */
#define CHANNEL_RECORDS 8  /* what finding a channel counts for */

/* Moves to the next channel, and sets `*is_live` unless it is gone, in the trash or skipped.
 * Errors: ERR_NOT_FOUND after the last one, those of the store. */
static int next_channel(const struct work *work, struct contact_cursor *cursor,
                        struct channel_info *out, bool *is_live)
{
    const struct principal *caller = work->call->caller.principal;
    struct chat *chat = work->dispatch->chat;
    int rc;
    if (cursor->public_count < caller->guest->channel_count) {
        rc = chat_find_channel(chat, caller->guest->channels[cursor->public_count++], out);
    } else {
        SCOPED(buf) id = {};
        rc = chat_list_private(chat, caller->standing.key, bytes_of_text(cursor->private_id),
                               (struct bytes){0}, 1, &id);
        if (rc != 0 || id.size == 0) {
            return rc != 0 ? rc : ERR_NOT_FOUND;
        }
        if (id.size != sizeof(cursor->private_id)) {
            return ERR_CORRUPT;
        }
        memcpy(cursor->private_id, id.data, id.size);
        rc = channel_access_find_own(chat, bytes_of_text(cursor->private_id), caller->standing.key,
                                     out);
    }
    *is_live = rc == 0 && !(cursor->skips_direct && out->is_direct);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* ---- a page of them ---- */

/* Keeps the smallest ids. */
static void consider(struct contact_page *page, struct bytes id)
{
    if (!account_is_id(id) || bytes_compare(id, bytes_of_text(page->after)) <= 0) {
        return;
    }
    size_t place = 0;
    for (size_t high = page->count; place < high;) {
        const size_t middle = place + (high - place) / 2;
        if (bytes_compare(bytes_of_text(page->ids[middle]), id) < 0) {
            place = middle + 1;
        } else {
            high = middle;
        }
    }
    if (place == CONTACTS_PAGE_MAX ||
        (place < page->count && bytes_equal(bytes_of_text(page->ids[place]), id))) {
        return;
    }
    page->count += page->count < CONTACTS_PAGE_MAX;
    memmove(page->ids[place] + sizeof(page->ids[0]), page->ids[place],
            (page->count - 1 - place) * sizeof(page->ids[0]));
    memcpy(page->ids[place], id.data, id.size);
    page->ids[place][id.size] = '\0';
}

struct listing {
    struct contact_page *page;
    size_t cost;
};

static int consider_member(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                           const struct channel_member *member)
{
    struct listing *listing = context;
    (void)key;
    listing->cost++;
    consider(listing->page, member->subject);
    return 0;
}

/* Readers without an account take no place in the page, so one list of them may not fill it. */
static int consider_joined(struct chat *chat, uint64_t life, struct listing *listing)
{
    SCOPED(buf) last = {};
    struct bytes after = bytes_of_text(listing->page->after);
    size_t account_count = 0;
    int rc = 0;
    for (bool has_more = true; rc == 0 && has_more && account_count < CONTACTS_PAGE_MAX;) {
        struct joined_readers list = {.life = life, .after = after, .limit = CONTACTS_PAGE_MAX};
        do {
            rc = joined_readers_load(chat, &list);
        } while (rc == 0 && list.is_paused);
        struct bytes ids = buf_bytes(&list.ids);
        while (rc == 0 && account_list_next(&ids, &after)) {
            account_count += account_is_id(after);
            consider(listing->page, after);
        }
        listing->cost += list.count;
        has_more = list.count == list.limit;
        buf_finish(&last);
        last = list.ids;
    }
    return rc;
}

int contacts_list(const struct work *work, struct contact_page *page)
{
    struct chat *chat = work->dispatch->chat;
    struct listing listing = {.page = page};
    int rc = 0;
    consider(page, bytes_of_text(work->call->caller.principal->subject));
    for (; rc == 0 && listing.cost < SLICE_RECORDS; listing.cost += CHANNEL_RECORDS) {
        struct channel_info channel;
        bool is_live = false;
        rc = next_channel(work, &page->cursor, &channel, &is_live);
        if (is_live) {
            rc = channel_is_private(&channel)
                     ? chat_walk_members(chat, &channel, consider_member, &listing)
                     : consider_joined(chat, channel_info_life(&channel), &listing);
            rc = rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    return rc == 0 ? ERR_BUSY : rc == ERR_NOT_FOUND ? 0 : rc;
}

/* ---- certain ones ---- */

int contacts_find_in(struct chat *chat, const struct channel_info *channel, struct bytes id)
{
    if (channel_is_private(channel)) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(id, subject);
        return chat_find_membership(chat, subject, bytes_of_text(channel_plain_id(channel)));
    }
    const struct reader_key reader = reader_key_of(id);
    struct channel_settings settings;
    int rc = CHAT_READ(chat, NULL, &settings, channel_settings_record, channel_info_life(channel),
                       &reader);
    return rc == 0 && settings.state != JOIN_CURRENT ? ERR_NOT_FOUND : rc;
}

/* Without a channel, it finds the caller. */
static int sort_out(const struct work *work, const struct channel_info *channel, char **ids,
                    size_t count, size_t *found_count)
{
    for (size_t i = *found_count; i < count; i++) {
        char *id = ids[i];
        int rc = strcmp(id, work->call->caller.principal->subject) == 0 ? 0 : ERR_NOT_FOUND;
        rc = channel != NULL ? contacts_find_in(work->dispatch->chat, channel, bytes_of_text(id))
                             : rc;
        if (rc == 0) {
            ids[i] = ids[*found_count];
            ids[(*found_count)++] = id;
        } else if (rc != ERR_NOT_FOUND) {
            return rc;
        }
    }
    return 0;
}

int contacts_find(const struct work *work, struct contact_cursor *cursor, char **ids, size_t count,
                  size_t *found_count)
{
    int rc = sort_out(work, NULL, ids, count, found_count);
    for (size_t cost = 0; rc == 0 && *found_count < count; cost += CHANNEL_RECORDS + count) {
        struct channel_info channel;
        bool is_live = false;
        rc = cost < SLICE_RECORDS ? next_channel(work, cursor, &channel, &is_live) : ERR_BUSY;
        rc = is_live ? sort_out(work, &channel, ids, count, found_count) : rc;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

int contacts_sift(const struct work *work, struct contact_page *page)
{
    CHECK(page->count <= CONTACTS_SIFTED_MAX);
    const bool has_begun = page->sifted[0] != NULL;
    for (size_t i = 0; !has_begun && i < page->count; i++) {
        page->sifted[i] = page->ids[i];
    }
    const int rc =
        contacts_find(work, &page->cursor, page->sifted, page->count, &page->found_count);
    if (rc != 0) {
        return rc;
    }
    qsort((void *)page->sifted, page->found_count, sizeof(*page->sifted), compare_ids);
    for (page->count = 0; page->count < page->found_count; page->count++) {
        memmove(page->ids[page->count], page->sifted[page->count], sizeof(page->ids[0]));
    }
    page->sifted[0] = NULL;
    page->found_count = 0;
    return 0;
}

/* ---- commands ---- */

/* Only apply knows how long the search is, so the estimate fills the guest's window. As
 * expected_rows, it would also reserve half a megabyte of the daily allowance. */
void contacts_expect_search(struct work *work)
{
    if (principal_is_guest(work->call->caller.principal)) {
        work->request.charge.estimate = NODE_WINDOW_WEIGHT;
    }
}

struct check {
    struct contact_cursor cursor;
    size_t count;
    size_t found_count;
    char *ids[CONVERSATION_DIRECT_MAX];
};

static void run_check(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct check *check = work->progress;
    int rc = contacts_find(work, &check->cursor, check->ids, check->count, &check->found_count);
    if (rc == ERR_BUSY) {
        work_post(work, run_check);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (check->found_count == check->count) {
        work_submit(work);
    } else {
        work_fail(work, DISPATCH_NOT_FOUND, "USER_NOT_FOUND",
                  "a guest finds only the members of their own channels");
    }
}

static void begin_check(struct work *work)
{
    if (!work_confirm_caller(work)) {
        return;
    }
    if (principal_is_guest(work->call->caller.principal)) {
        work_post(work, run_check);
    } else {
        work_submit(work);
    }
}

void contacts_submit_for(struct work *work, char *const *ids, size_t count)
{
    CHECK(count <= CONVERSATION_DIRECT_MAX);
    struct check *check = work->progress = ARENA_NEW(&work->arena, struct check);
    for (; check->count < count; check->count++) {
        check->ids[check->count] = ids[check->count];
    }
    work_catch_up(work, begin_check);
}
