/* Proposes the scheduled messages that are due, in small batches.
 *
 * A pass reads the index up to the present, and gives each author one share. Passes follow each
 * other until nothing is due, so that one person's heavy messages delay others by one share. */
#include "base/checksum.h"
#include "base/errors.h"
#include "chat/scheduled/scheduled_queries.h"
#include "services/job_list.h"
#include "services/scheduled/repeat.h"

#include <string.h>

#define LOOKS_MAX 1024 /* index entries of one step */
/* Other sends wait while a batch is applied, so it is small until its messages are this late. */
#define LATE_MS 3000
/* The last message may exceed these three. */
#define BATCH_WEIGHT (DUE_ITEMS_MAX / 4)
#define LATE_BATCH_WEIGHT DUE_ITEMS_MAX
#define SHARE_WEIGHT DUE_ITEMS_MAX
#define SHARES 4096 /* authors who collide in one pass are apart in the next */

struct pass {
    uint64_t number;
    bool has_found;
    struct record_key after;
    uint32_t spent[SHARES];
};

struct search {
    struct pass *pass;
    uint64_t now_ms;
    size_t look_count;
    uint64_t weight;
    struct record_key last;
    size_t count;
    struct due_item items[DUE_ITEMS_MAX];
    uint8_t subjects[DUE_ITEMS_MAX][ACCOUNT_KEY_BYTES];
};

/* Log time is the leader's own clock while that is only slightly ahead of the others. */
static uint64_t find_present(const struct job_step *step)
{
    const int64_t offset_ms = step->node->clock_offset_ms;
    const bool is_ahead = offset_ms > 0 && offset_ms <= step->settings->max_clock_offset_ms;
    const int64_t now_ms = step->node->log_time_ms - (is_ahead ? offset_ms : 0);
    return now_ms > 0 ? (uint64_t)now_ms : 0;
}

/* Errors: ERR_CLOSED (the rest is not due), ERR_FULL (the step is over), ERR_CORRUPT. */
static int take_entry(void *context, struct bytes key, struct bytes value)
{
    struct search *search = context;
    struct pass *pass = search->pass;
    struct key_parts parts;
    struct scheduled_number weight;
    if (!record_key_parse(&scheduled_time_record, key, &parts) ||
        RECORD_DECODE(scheduled_time_record, value, &weight) != 0 || weight.value == 0) {
        return ERR_CORRUPT;
    }
    if (parts.time_ms > search->now_ms) {
        return ERR_CLOSED;
    }
    (void)record_key_copy(key, &search->last);
    if (search->count == 0) {
        /* The cursor stays before a batch, to keep the order of what apply leaves of it. */
        pass->after =
            RECORD_KEY(scheduled_time_record, parts.time_ms, parts.person.data, parts.number - 1);
    }
    uint32_t *spent =
        &pass->spent[checksum64_seed(pass->number, parts.person.data, parts.person.size) % SHARES];
    if (*spent < SHARE_WEIGHT) {
        uint8_t *subject = search->subjects[search->count];
        memcpy(subject, parts.person.data, ACCOUNT_KEY_BYTES);
        search->items[search->count++] = (struct due_item){
            .subject = {subject, ACCOUNT_KEY_BYTES}, .id = parts.number, .weight = weight.value};
        *spent += (uint32_t)weight.value;
        search->weight += weight.value;
    }
    const uint64_t weight_max =
        search->now_ms - parts.time_ms < LATE_MS ? BATCH_WEIGHT : LATE_BATCH_WEIGHT;
    return ++search->look_count == LOOKS_MAX || search->weight >= weight_max ? ERR_FULL : 0;
}

static int add_item(const struct job_step *step, struct due_item item, uint64_t now_ms,
                    struct buf *list)
{
    SCOPED(buf) memory = {};
    struct scheduled scheduled;
    int rc =
        CHAT_FIND(step->chat, &memory, &scheduled, scheduled_record, item.subject.data, item.id);
    if (rc == 0 && !scheduled_is_reminder(&scheduled)) {
        rc = step->settings->find_claims(step->settings->context, &scheduled, &item.claims);
    }
    if (rc == 0 && scheduled_repeats(&scheduled)) {
        rc = repeat_find_next(&scheduled, now_ms, &item.next_ms);
        rc = rc == ERR_NOT_FOUND ? 0 : rc; /* apply then stops it, and tells its author */
    }
    if (rc == 0) {
        due_list_add(list, &item);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Returns the last error; the other items are still proposed. */
static int propose(struct job_step *step, struct search *search)
{
    const uint64_t as_of = chat_applied(step->chat);
    SCOPED(buf) list = {};
    int rc = 0;
    for (size_t i = 0; i < search->count; i++) {
        search->items[i].as_of = as_of;
        const int item_rc = add_item(step, search->items[i], search->now_ms, &list);
        rc = item_rc != 0 ? item_rc : rc;
    }
    if (list.size > 0) {
        command_encode(&(struct command){.kind = COMMAND_SEND_DUE, .value = buf_bytes(&list)},
                       step->command);
        search->pass->has_found = true;
    } else {
        search->pass->after = search->last;
    }
    step->command->failed |= buf_failed(&list);
    return rc;
}

static int take_step(struct job_step *step)
{
    struct pass *pass = step->state;
    struct search search = {.pass = pass, .now_ms = find_present(step)};
    const int rc = chat_walk_records(step->chat, &pass->after, RECORD_PREFIX(scheduled_time_record),
                                     LOOKS_MAX, take_entry, &search);
    step->has_more = search.count > 0 || rc == ERR_FULL || pass->has_found;
    if (search.count > 0) {
        return propose(step, &search);
    }
    if (rc != ERR_FULL) {
        *pass = (struct pass){.number = pass->number + 1};
    }
    return rc == ERR_FULL || rc == ERR_CLOSED ? 0 : rc;
}

static const struct leader_job send_job = {
    .name = "send_scheduled",
    .idle_ms = 500,
    .busy_ms = 4,
    .state_size = sizeof(struct pass),
    .is_needed = chat_may_have_scheduled,
    .step = take_step,
};

const struct leader_job *const scheduled_jobs[] = {&send_job, NULL};
