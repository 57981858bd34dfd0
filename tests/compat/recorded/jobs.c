/* What the leader's jobs propose. */
#include "commands.h"
#include "scenes.h"

#include "base/errors.h"
#include "chat/attention/upkeep.h"
#include "chat/groups/group_queries.h"
#include "chat/guests/guest.h"
#include "chat/holds/search.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/stale_records.h"
#include "chat/people/erasure_walk.h"

void drop_stale_records(const char *channel)
{
    for (;;) {
        struct stale_records stale = {0};
        struct channel_info info;
        bool has_more;
        if (channel != NULL) {
            CHECK(chat_find_channel(chat, TEXT(channel), &info) == 0);
            CHECK(stale_records_add_trimmed(&stale, chat, &info, &(struct record_key){0},
                                            &has_more) == 0);
        } else {
            CHECK(stale_records_add_deleted(&stale, chat, &has_more) == 0);
        }
        if (stale.count == 0) {
            return;
        }
        DO(COMMAND(TRIM_CHANNELS, .record_keys = keep(&stale.keys)));
    }
}

void finish_erasures(void)
{
    struct erasure_walk walk = {0};
    int rc = 0;
    while (rc == 0) {
        struct buf entry = {0};
        rc = erasure_walk_step(chat, &walk, &entry);
        CHECK(entry.size == 0 || append_encoded(&entry).outcome == COMMAND_OK);
    }
    CHECK(rc == ERR_NOT_FOUND);
}

static void finish(int (*find_step)(struct chat *chat, struct record_key *turn, struct buf *out))
{
    struct record_key turn = {0};
    struct buf entry = {0};
    int rc;
    while ((rc = find_step(chat, &turn, &entry)) == 0) {
        CHECK(append_encoded(&entry).outcome == COMMAND_OK);
    }
    CHECK(rc == ERR_NOT_FOUND);
}

void finish_upkeep(void)
{
    finish(upkeep_find_step);
}

void finish_moves(void)
{
    finish(chat_find_move_cleanup);
}

static int find_guest_step(struct chat *state, struct record_key *turn, struct buf *out)
{
    return guest_find_step(state, (uint64_t)log_time_ms, out);
}

void finish_guests(void)
{
    finish(find_guest_step);
}

static int find_group_step(struct chat *state, struct record_key *turn, struct buf *out)
{
    return chat_find_group_step(state, out);
}

void finish_group_tasks(void)
{
    finish(find_group_step);
}

void finish_hold_searches(void)
{
    static struct hold_search search;
    struct buf entry = {0};
    int rc;
    while ((rc = hold_search_step(chat, &search, &entry)) == 0) {
        CHECK(entry.size == 0 || append_encoded(&entry).outcome == COMMAND_OK);
    }
    CHECK(rc == ERR_NOT_FOUND);
}

static int find_leftover_step(struct chat *state, struct record_key *turn, struct buf *out)
{
    return leftovers_scan_step(state, out);
}

void finish_leftover_scan(void)
{
    finish(find_leftover_step);
}
