/* Reads the enabled apps, and finds those in a guest's channels. */
#include "services/apps/listing.h"

#include "base/errors.h"
#include "base/memory.h"
#include "chat/records/record_queries.h"

#include <stdlib.h>
#include <string.h>

static void destroy_listing(void *kept)
{
    struct app_listing *listing = kept;
    for (size_t i = 0; i < APPS_MAX; i++) {
        buf_finish(&listing->apps[i].record);
    }
    free(listing);
}

static int load_apps(struct chat *chat, struct app_listing *listing)
{
    const struct record_key prefix = RECORD_PREFIX(app_record);
    struct record_key key = {0};
    SCOPED(buf) memory = {};
    int rc = 0;
    while (rc == 0 && listing->count < APPS_MAX) {
        struct listed_app *listed = &listing->apps[listing->count];
        struct account account = {0};
        rc = chat_next_record(chat, &prefix, &key, &listed->record);
        rc = rc == 0 ? RECORD_DECODE(app_record, buf_bytes(&listed->record), &listed->app) : rc;
        if (rc != 0) {
            continue;
        }
        const struct bytes id = {key.data + prefix.size, key.size - prefix.size};
        rc = account_is_id(id) ? CHAT_READ(chat, &memory, &account, account_record, id)
                               : ERR_CORRUPT;
        if (rc == 0 && (account.flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_DISABLED)) == ACCOUNT_IS_BOT) {
            memcpy(listed->id, id.data, id.size);
            listing->ids[listing->count++] = listed->id;
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* A guest sees the bots that they can find: those in their own channels. A direct channel gives no
 * commands (guests_may_command()), so the first pass skips those. */
static void choose_visible(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct app_listing *listing = work->kept;
    int rc = 0;
    if (principal_is_guest(work->call->caller.principal)) {
        rc = contacts_find(work, &listing->cursor, listing->ids, listing->count,
                           &listing->visible_count);
    } else {
        listing->visible_count = listing->count;
    }
    if (rc == 0 && listing->cursor.skips_direct) {
        listing->usable_count = listing->visible_count;
        listing->cursor = (struct contact_cursor){0};
        rc = listing->visible_count < listing->count ? ERR_BUSY : 0;
    }
    if (rc == ERR_BUSY) {
        work_post(work, choose_visible);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        listing->then(work, listing);
    }
}

void app_listing_load(struct work *work, app_listing_fn *then)
{
    struct app_listing *listing = NEW(struct app_listing);
    listing->cursor.skips_direct = true;
    listing->then = then;
    work_keep(work, listing, destroy_listing);
    const int rc = load_apps(work->dispatch->chat, listing);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        choose_visible(&work->job, NULL);
    }
}
