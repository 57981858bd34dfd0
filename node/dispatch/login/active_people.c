/* Reports who has been active. */
#include "dispatch/login/active_people.h"

#include "auth/guest.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/activity/activity_queries.h"
#include "dispatch/handler.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct active_person {
    uint64_t day_ms;
    char id[ACCOUNT_ID_BYTES_MAX + 1];
};

struct active_people {
    struct dispatch *dispatch;
    /* While it is set, the request and its command are the node's. */
    atomic_bool is_in_flight;
    struct node_request request;
    struct buf command; /* kept until it has been applied */
    int64_t proposed_ms;
    pthread_mutex_t lock; /* of the rest */
    int64_t since_ms;     /* when `waiting` was last empty */
    size_t count;
    struct active_person waiting[ACTIVE_PEOPLE_MAX]; /* by id */
};

int active_people_create(struct dispatch *dispatch, struct active_people **out)
{
    struct active_people *people = calloc(1, sizeof(*people));
    if (people == NULL) {
        return ERR_NOMEM;
    }
    people->dispatch = dispatch;
    pthread_mutex_init(&people->lock, NULL);
    *out = people;
    return 0;
}

void active_people_destroy(struct active_people *people)
{
    if (people != NULL) {
        pthread_mutex_destroy(&people->lock);
        buf_finish(&people->command);
        free(people);
    }
}

/* ---- noting ---- */

/* Returns the position of the first id that is not smaller. */
static size_t find_position(const struct active_people *people, const char *id)
{
    size_t low = 0;
    for (size_t high = people->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (strcmp(people->waiting[middle].id, id) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* False: too many are waiting. */
static bool add(struct active_people *people, const char *id, int64_t now_ms)
{
    const size_t position = find_position(people, id);
    struct active_person *person = &people->waiting[position];
    if (position == people->count || strcmp(person->id, id) != 0) {
        if (people->count == ACTIVE_PEOPLE_MAX) {
            return false;
        }
        if (people->count == 0) {
            people->since_ms = now_ms;
        }
        memmove(person + 1, person, (people->count - position) * sizeof(*person));
        people->count++;
        (void)snprintf(person->id, sizeof(person->id), "%s", id);
    }
    person->day_ms = activity_day_of(now_ms);
    return true;
}

/* A forwarded principal also stands for what acts on somebody's behalf, such as their hook. */
void active_people_note(struct active_people *people, struct principal *principal)
{
    if (principal == NULL || !principal->standing.has_account ||
        principal->kind == PRINCIPAL_FORWARDED || principal_is_end_user(principal)) {
        return;
    }
    const int64_t now_ms = cluster_time_ms();
    const unsigned day = (unsigned)((uint64_t)now_ms / ACTIVITY_DAY_MS);
    if (atomic_load_explicit(&principal->standing.active_day, memory_order_relaxed) == day) {
        return;
    }
    char token[ACCOUNT_ID_BYTES_MAX + 1];
    const bool has_token = principal->standing.token_kind != 0 &&
                           chat_command_format(people->dispatch->chat) >= COMMAND_EVIDENCE_FORMAT;
    activity_name_token(principal->token, token);
    pthread_mutex_lock(&people->lock);
    const bool is_added =
        add(people, principal->subject, now_ms) && (!has_token || add(people, token, now_ms));
    pthread_mutex_unlock(&people->lock);
    if (is_added) {
        atomic_store_explicit(&principal->standing.active_day, day, memory_order_relaxed);
    }
}

/* ---- reporting ---- */

/* The clock may also have been set back. */
static bool has_waited(int64_t since_ms, int64_t now_ms)
{
    return llabs(now_ms - since_ms) >= ACTIVE_PEOPLE_DELAY_MS;
}

static size_t take_due(struct active_people *people, int64_t now_ms,
                       struct active_person out[ACTIVITY_REPORTED_MAX])
{
    size_t count = 0;
    pthread_mutex_lock(&people->lock);
    while (count < ACTIVITY_REPORTED_MAX && people->count > 0 &&
           has_waited(people->since_ms, now_ms)) {
        out[count++] = people->waiting[--people->count];
    }
    pthread_mutex_unlock(&people->lock);
    return count;
}

/* Leaves the command empty if nothing is new. */
static void encode_due(struct active_people *people, int64_t now_ms)
{
    struct active_person due[ACTIVITY_REPORTED_MAX];
    SCOPED(buf) report = {};
    const size_t count = take_due(people, now_ms, due);
    for (size_t i = 0; i < count; i++) {
        const struct bytes id = bytes_of_text(due[i].id);
        bool is_new = true; /* after an error, apply decides */
        (void)chat_is_activity_new(people->dispatch->chat, id, due[i].day_ms, now_ms, &is_new);
        if (is_new) {
            activity_report_add(&report, id, due[i].day_ms);
        }
    }
    if (report.size > 0 && !buf_failed(&report)) {
        activity_append_command(buf_bytes(&report), &people->command);
    }
    if (buf_failed(&people->command)) {
        buf_reset(&people->command);
    }
}

static void on_done(struct node_request *request)
{
    struct active_people *people = CONTAINER_OF(request, struct active_people, request);
    if (request->outcome == NODE_OK) {
        buf_reset(&people->command);
    }
    atomic_store(&people->is_in_flight, false);
}

void active_people_report(struct active_people *people)
{
    const int64_t now_ms = cluster_time_ms();
    if (atomic_load(&people->is_in_flight) || atomic_load(&people->dispatch->is_ending)) {
        return;
    }
    if (people->command.size == 0) {
        encode_due(people, now_ms);
    } else if (!has_waited(people->proposed_ms, now_ms)) {
        return;
    }
    if (people->command.size == 0) {
        return;
    }
    people->proposed_ms = now_ms;
    people->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX, /* NODE_REQUEST_MAX_NS from now */
        .may_forward = true,
        .may_repeat = true,
        .command = people->command.data,
        .command_size = (uint32_t)people->command.size,
        .done = on_done,
    };
    atomic_store(&people->is_in_flight, true);
    if (node_submit(people->dispatch->node, &people->request) != 0) {
        atomic_store(&people->is_in_flight, false);
    }
}
