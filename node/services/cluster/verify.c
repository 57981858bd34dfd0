/* Cluster.Verify: the hash of each member's state at one common index.
 *
 * An entry of the log marks the index (COMMAND_VERIFY_KEY). Each node's store is exactly there
 * once, and its hash goes to all other nodes as a note. Notes may be lost, and a busy store may not
 * be there in time: then another index is tried. Only the leader can append the entry, so a
 * follower sends all nodes a note that asks for it. */
#include "base/bytes_reader.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "base/unconst.h"
#include "chat/chat.h"
#include "dispatch/handler.h"
#include "driver/jobs/job_runner.h"
#include "services/cluster/cluster_jobs.h"
#include "services/cluster/cluster_state.h"
#include "services/presence/presence.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define VERIFY_NS (5 * NS_PER_S)
#define ROUND_NS NS_PER_S /* for the answers at one index */
#define WAITERS_MAX 16
/* For the comparison after a scrub. */
#define TRY_INTERVAL_NS (5 * NS_PER_S)
#define TRIES_MAX 24 /* each may append an entry */
/* A note begins with it; those of presence begin with their version. */
#define NOTE_KIND 'V'
#define ASKS 0 /* a note of this index asks for a comparison */
enum { NOTE_BYTES = 1 + 3 * 8 };

/* ---- figures ---- */

struct verify_figures {
    bool is_different;
    uint64_t compared_s;
    uint64_t scrubbed_s;
};

static const struct metric verify_metrics[] = {
    METRIC_ROW_AS(METRIC_FLAG, verify_figures, is_different, "state_differs", "state_differs",
                  "1 when another member had other contents at the same index."),
    METRIC_ROW_AS(METRIC_GAUGE, verify_figures, compared_s, "state_compared_timestamp_seconds",
                  "state_compared_unix_seconds",
                  "When contents were last compared with another member; 0: not since the start."),
    METRIC_ROW_AS(METRIC_GAUGE, verify_figures, scrubbed_s, "store_scrubbed_timestamp_seconds",
                  "store_scrubbed_unix_seconds",
                  "When all rows of the store were last verified; 0: not since the start."),
};

static void read_figures(void *context, void *out)
{
    struct dispatch_verify *verify = context;
    pthread_mutex_lock(&verify->lock);
    *(struct verify_figures *)out =
        (struct verify_figures){.is_different = verify->is_different,
                                .compared_s = (uint64_t)verify->compared_ms / 1000,
                                .scrubbed_s = (uint64_t)verify->scrubbed_ms / 1000};
    pthread_mutex_unlock(&verify->lock);
}

static void warn(void *context, struct buf *lines)
{
    struct verify_figures figures;
    read_figures(context, &figures);
    if (figures.is_different) {
        buf_append_text(lines, "STATE DIFFERS between nodes: run raftogramctl verify\n");
    }
}

void dispatch_verify_init(struct dispatch *dispatch)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    pthread_mutex_init(&verify->lock, NULL);
    pthread_cond_init(&verify->changed, NULL);
    verify->metrics = (struct metric_source){
        .rows = verify_metrics,
        .row_count = sizeof(verify_metrics) / sizeof(verify_metrics[0]),
        .size = sizeof(struct verify_figures),
        .read = read_figures,
        .warn = warn,
        .context = verify,
    };
    dispatch_add_metrics(dispatch, &verify->metrics);
}

void dispatch_verify_finish(struct dispatch *dispatch)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    dispatch_remove_metrics(dispatch, &verify->metrics);
    pthread_cond_destroy(&verify->changed);
    pthread_mutex_destroy(&verify->lock);
}

/* ---- reports ---- */

static const struct state_report *find_report(const struct dispatch_verify *verify, size_t member,
                                              uint64_t index)
{
    for (size_t i = 0; i < STATE_REPORTS_MAX; i++) {
        const struct state_report *report = &verify->reports[member][i];
        if (index != 0 && report->index == index) {
            return report;
        }
    }
    return NULL;
}

static uint32_t current_members(const struct dispatch *dispatch)
{
    struct node_status status;
    node_get_status(dispatch->node, &status);
    return status.raft.voters | status.raft.learners;
}

static size_t count_reports(const struct dispatch *dispatch, uint64_t index)
{
    size_t count = 0;
    RAFT_FOR_EACH (i, current_members(dispatch)) {
        count += find_report(&cluster_state_of(dispatch)->verify, (size_t)i, index) != NULL;
    }
    return count;
}

/* Returns how many members can answer: those that are connected, and this one. */
static size_t count_expected(struct dispatch *dispatch)
{
    struct node_status status;
    node_get_status(dispatch->node, &status);
    size_t count = 1;
    RAFT_FOR_EACH (i, status.raft.voters | status.raft.learners) {
        count += i != dispatch->options.self && status.raft.members[i].is_connected;
    }
    return count;
}

/* Compares a new report with those of the others at its index. Under the lock. */
static void compare(struct dispatch *dispatch, size_t member, const struct state_report *report)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    const struct state_report *own =
        find_report(verify, (size_t)dispatch->options.self, report->index);
    if (own == NULL) {
        return;
    }
    bool is_different = false;
    for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        const struct state_report *other = find_report(verify, i, report->index);
        if (other != NULL && (int)i != dispatch->options.self) {
            verify->compared_ms = clock_wall_ms(clock_system());
            is_different |= other->hash != own->hash;
        }
    }
    bool is_complete = count_reports(dispatch, report->index) >= count_expected(dispatch);
    if (is_different && !verify->is_different) {
        log_error(
            "verify", "members hold different contents at the same index",
            LOG_U64("index", report->index),
            LOG_STR("member", dispatch_member_record(dispatch, (raft_member)member)->node_id));
    }
    /* The first to answer may agree while another does not. */
    verify->is_different = is_different || (verify->is_different && !is_complete);
    if (is_complete) {
        verify->tries_left = 0;
    }
}

static void take_report(struct dispatch *dispatch, size_t member, const struct state_report *report)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    pthread_mutex_lock(&verify->lock);
    verify->reports[member][verify->next_report[member]++ % STATE_REPORTS_MAX] = *report;
    compare(dispatch, member, report);
    pthread_cond_broadcast(&verify->changed);
    pthread_mutex_unlock(&verify->lock);
}

static void tell_others(struct dispatch *dispatch, const struct state_report *report)
{
    uint8_t note[NOTE_BYTES] = {NOTE_KIND};
    store_u64(note + 1, report->index);
    store_u64(note + 9, report->hash);
    store_u64(note + 17, (uint64_t)report->scrubbed_ms);
    for (int i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        if (i != dispatch->options.self) {
            (void)dispatch_send_note(dispatch, i, (struct bytes){note, sizeof(note)});
        }
    }
}

void dispatch_report_state(struct dispatch *dispatch, uint64_t index, uint64_t hash)
{
    pthread_mutex_lock(&cluster_state_of(dispatch)->verify.lock);
    const struct state_report report = {.index = index,
                                        .hash = hash,
                                        .scrubbed_ms =
                                            cluster_state_of(dispatch)->verify.scrubbed_ms};
    pthread_mutex_unlock(&cluster_state_of(dispatch)->verify.lock);
    take_report(dispatch, (size_t)dispatch->options.self, &report);
    tell_others(dispatch, &report);
}

/* ---- asking for an index ---- */

/* Has the entry appended if this node leads. */
static void mark_index(struct dispatch *dispatch)
{
    if (dispatch->options.jobs != NULL) {
        job_runner_request(dispatch->options.jobs, &verify_job);
    }
}

/* Asks for a comparison at an index to come. */
static void ask(struct dispatch *dispatch)
{
    struct node_status status;
    node_get_status(dispatch->node, &status);
    if (status.raft.role == RAFT_LEADER) {
        mark_index(dispatch);
    } else {
        tell_others(dispatch, &(struct state_report){.index = ASKS});
    }
}

void dispatch_note_scrub(struct dispatch *dispatch)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    struct store_meta meta;
    chat_get_durable_meta(dispatch->chat, &meta);
    bool has_rows = meta.channel_count + meta.value_count > 0;
    pthread_mutex_lock(&verify->lock);
    verify->scrubbed_ms = clock_wall_ms(clock_system());
    verify->tries_left = has_rows ? TRIES_MAX : 0;
    verify->next_try_ns = 0;
    pthread_mutex_unlock(&verify->lock);
}

void dispatch_compare_if_due(struct dispatch *dispatch, uint64_t now_ns)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    pthread_mutex_lock(&verify->lock);
    bool is_due = verify->tries_left > 0 && now_ns >= verify->next_try_ns;
    if (is_due) {
        verify->tries_left--;
        verify->next_try_ns = now_ns + TRY_INTERVAL_NS;
    }
    pthread_mutex_unlock(&verify->lock);
    if (is_due) {
        ask(dispatch);
    }
}

bool dispatch_verify_take_note(struct dispatch *dispatch, int from, struct bytes note)
{
    const uint8_t *data = note.data;
    if (note.size == 0 || data[0] != NOTE_KIND) {
        return false;
    }
    if (note.size < NOTE_BYTES || from < 0 || from >= CLUSTER_MEMBERS_MAX) {
        return true;
    }
    const struct state_report report = {.index = load_u64(data + 1),
                                        .hash = load_u64(data + 9),
                                        .scrubbed_ms = (int64_t)load_u64(data + 17)};
    if (report.index != ASKS) {
        take_report(dispatch, (size_t)from, &report);
        return true;
    }
    struct node_status status;
    node_get_status(dispatch->node, &status);
    if (status.raft.role == RAFT_LEADER) {
        mark_index(dispatch);
    }
    return true;
}

/* ---- the method ---- */

/* Waits for a report until then. Under the lock. */
static bool wait_for_report(struct dispatch_verify *verify, uint64_t until_ns)
{
    return thread_wait_until(&verify->changed, &verify->lock, until_ns);
}

/* The newest index after `after` that this node has reported; 0: none. Under the lock. */
static uint64_t newest_index(const struct dispatch *dispatch, uint64_t after)
{
    uint64_t newest = 0;
    for (size_t i = 0; i < STATE_REPORTS_MAX; i++) {
        uint64_t index =
            cluster_state_of(dispatch)->verify.reports[dispatch->options.self][i].index;
        newest = index > after && index > newest ? index : newest;
    }
    return newest;
}

/* Returns the index at which most members have answered, or 0. Under the lock. */
static uint64_t await_reports(struct dispatch *dispatch, uint64_t deadline_ns)
{
    struct dispatch_verify *verify = &cluster_state_of(dispatch)->verify;
    uint64_t after = chat_applied(dispatch->chat);
    uint64_t best = 0;
    while (count_reports(dispatch, best) < count_expected(dispatch) &&
           clock_monotonic_ns(clock_system()) < deadline_ns && !atomic_load(&dispatch->is_ending)) {
        pthread_mutex_unlock(&verify->lock);
        ask(dispatch);
        pthread_mutex_lock(&verify->lock);
        uint64_t until_ns = clock_monotonic_ns(clock_system()) + ROUND_NS;
        until_ns = until_ns < deadline_ns ? until_ns : deadline_ns;
        uint64_t index;
        do {
            index = newest_index(dispatch, after);
        } while (count_reports(dispatch, index) < count_expected(dispatch) &&
                 wait_for_report(verify, until_ns));
        if (count_reports(dispatch, index) > count_reports(dispatch, best)) {
            best = index;
        }
    }
    return best;
}

static void answer(struct work *work, uint64_t index)
{
    struct dispatch *dispatch = work->dispatch;
    Raftogram__V1__VerifiedMember members[CLUSTER_MEMBERS_MAX];
    Raftogram__V1__VerifiedMember *list[CLUSTER_MEMBERS_MAX];
    char hashes[CLUSTER_MEMBERS_MAX][17];
    Raftogram__V1__VerifyResponse response = RAFTOGRAM__V1__VERIFY_RESPONSE__INIT;
    const struct state_report *own = NULL;
    response.index = index;
    response.is_consistent = true;
    response.members = list;
    pthread_mutex_lock(&cluster_state_of(dispatch)->verify.lock);
    own = find_report(&cluster_state_of(dispatch)->verify, (size_t)dispatch->options.self, index);
    RAFT_FOR_EACH (i, current_members(dispatch)) {
        Raftogram__V1__VerifiedMember *member = &members[i];
        const struct state_report *report =
            find_report(&cluster_state_of(dispatch)->verify, (size_t)i, index);
        *member = (Raftogram__V1__VerifiedMember)RAFTOGRAM__V1__VERIFIED_MEMBER__INIT;
        member->node_id = unconst(dispatch_member_record(dispatch, i)->node_id);
        list[response.n_members++] = member;
        if (report == NULL) {
            member->error = unconst("no answer: the node is down or busy");
            continue;
        }
        snprintf(hashes[i], sizeof(hashes[i]), "%016" PRIx64, report->hash);
        member->index = index;
        member->state_hash = hashes[i];
        member->last_scrub_unix_ms = (uint64_t)report->scrubbed_ms;
        response.is_consistent &= own != NULL && report->hash == own->hash;
    }
    pthread_mutex_unlock(&cluster_state_of(dispatch)->verify.lock);
    dispatch_finish_work(work, &response.base);
}

static void run(void *context)
{
    struct work *work = context;
    struct dispatch *dispatch = work->dispatch;
    uint64_t deadline_ns = clock_monotonic_ns(clock_system()) + VERIFY_NS;
    if (work->call->deadline_ns < deadline_ns + NS_PER_S / 4) {
        deadline_ns = work->call->deadline_ns - NS_PER_S / 4; /* the answer is on its way by then */
    }
    pthread_mutex_lock(&cluster_state_of(dispatch)->verify.lock);
    uint64_t index = await_reports(dispatch, deadline_ns);
    pthread_mutex_unlock(&cluster_state_of(dispatch)->verify.lock);
    atomic_fetch_sub(&cluster_state_of(dispatch)->verify.waiters, 1);
    if (index != 0) {
        answer(work, index);
        return;
    }
    struct node_status node;
    node_get_status(dispatch->node, &node);
    if (node.is_store_stuck || node.is_blocked_by_disk || node.is_majority_full) {
        dispatch_status_set(&work->call->status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL",
                            "no index could be agreed on because a disk or store is full");
    } else {
        dispatch_status_set(&work->call->status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "no index could be agreed on: no leader answers, or the store is not "
                            "written");
    }
    dispatch_finish_work(work, NULL);
}

static bool verify_prepare(struct work *work)
{
    work->is_local = true;
    return true;
}

static void verify_applied(struct work *work)
{
    struct dispatch *dispatch = work->dispatch;
    bool has_room = atomic_fetch_add(&cluster_state_of(dispatch)->verify.waiters, 1) < WAITERS_MAX;
    if (!has_room || dispatch_run_apart(dispatch, run, work) != 0) {
        atomic_fetch_sub(&cluster_state_of(dispatch)->verify.waiters, 1);
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "too many comparisons are under way: try again later");
    }
}

const struct method_row verify_methods[] = {
    METHOD(VERIFY, "Verify", AUTH_STATUS, 0, verify_prepare, verify_applied),
    {0},
};
