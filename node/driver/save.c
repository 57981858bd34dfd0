/* Commits of the log, and what they release. */
#include "base/errors.h"
#include "base/log.h"
#include "driver/node_internal.h"

static void note_commit(struct node *node, int rc, uint64_t took_ns)
{
    if (rc != 0) {
        node_set_fatal(node, "the log cannot be written: %s", error_text(rc));
        return;
    }
    uint64_t now_ns = clock_monotonic_ns(node->options.clock);
    node->saves.last_took_ns = took_ns;
    if (took_ns > node->options.heartbeat_interval_ns) {
        node->saves.stalling_until_ns = now_ns + NODE_AFTER_STALL_NS;
    }
    node->saves.mark_ns = now_ns + NODE_MARK_NS + NODE_MARK_SYNCS * took_ns;
    struct wal_stats stats;
    wal_get_stats(node->wal, &stats);
    latency_record(&node->counters.log_sync_latency, stats.last_commit_ns);
}

/* Raft section 5: a message that depends on a save is sent after the save is durable. Returns false
 * if nothing could wait for it. */
static bool release(struct node *node, uint64_t save_seq)
{
    if (node->fatal[0] != '\0' || node->saves.durable_seq == save_seq) {
        return false;
    }
    node->saves.durable_seq = save_seq;
    raft_index last = wal_durable_index(node->wal);
    struct raft_event event = {
        .kind = RAFT_EVENT_PERSISTED,
        .persisted = {.save_seq = save_seq,
                      .last_index = last,
                      .last_term = wal_term(node->wal, last)},
    };
    (void)node_step(node, &event);
    node_send_held(node);
    return true;
}

/* Takes the outcome of the write, which has run. */
static void note_write(struct node *node)
{
    int rc = wal_end_write(node->wal);
    enum node_write kind = node->saves.writing;
    if (kind == NODE_WRITE_COMMIT) {
        note_commit(node, rc,
                    clock_monotonic_ns(node->options.clock) - node->saves.writing_since_ns);
        (void)release(node, node->saves.writing_seq);
    } else if (rc != 0 && kind == NODE_WRITE_SPARE) {
        node_delay_maintenance(node);
    } else if (rc != 0 && kind == NODE_WRITE_MARK) {
        node_set_fatal(node, "the log's end cannot be marked: %s", error_text(rc));
    } else if (rc != 0) {
        node_set_fatal(node, "the log cannot be compacted: %s", error_text(rc));
    }
}

/* Returns true if the write has run here, and false if the other thread has it. */
static bool run_write(struct node *node, enum node_write kind, struct wal_write *write,
                      bool is_beside)
{
    node->saves.writing = kind;
    node->saves.writing_seq = node->core.staged_seq;
    node->saves.writing_since_ns = clock_monotonic_ns(node->options.clock);
    if (is_beside && node->options.log_writer != NULL) {
        node->options.log_writer->begin(node->options.log_writer, write);
        return false;
    }
    wal_run_write(write);
    note_write(node);
    return true;
}

void node_write_upkeep(struct node *node, enum node_write kind, struct wal_write *write)
{
    if (write != NULL) {
        (void)run_write(node, kind, write, true);
    }
}

/* Returns true if it has ended a write; false if none is under way, or still is after `wait_ns`. */
static bool end_write(struct node *node, uint64_t wait_ns)
{
    struct log_writer *writer = node->options.log_writer;
    if (!wal_is_writing(node->wal) || !writer->await(writer, wait_ns)) {
        return false;
    }
    note_write(node);
    return true;
}

void node_end_save(struct node *node)
{
    (void)end_write(node, 0);
}

static void end_write_and_send(struct node *node, uint64_t wait_ns)
{
    if (end_write(node, wait_ns)) {
        node->transport->ops->flush(node->transport);
    }
}

void node_look_for_save(struct node *node)
{
    end_write_and_send(node, 0);
}

static uint64_t patience_ns(const struct node *node)
{
    return node->options.heartbeat_interval_ns / 4;
}

void node_await_save(struct node *node)
{
    bool is_of_this_turn =
        node->saves.writing == NODE_WRITE_COMMIT && node->saves.writing_since_ns >= node->now_ns;
    end_write_and_send(node, is_of_this_turn ? patience_ns(node) : 0);
}

void node_finish_save(struct node *node)
{
    end_write_and_send(node, UINT64_MAX);
}

/* To wake the other thread costs more than it gains if the commit is quick, and there is little to
 * do meanwhile. One that begins a segment syncs three times. */
static bool is_worth_a_thread(const struct node *node)
{
    int64_t entries = (int64_t)(wal_last_index(node->wal) - wal_durable_index(node->wal));
    return entries > NODE_OWN_ENTRIES_MAX || node->saves.last_took_ns > patience_ns(node) ||
           node->now_ns < node->saves.heavy_until_ns ||
           node->now_ns < node->saves.stalling_until_ns || wal_is_spare_busy(node->wal);
}

static void commit(struct node *node, bool may_go_on)
{
    if (wal_staged_bytes(node->wal) >= NODE_HEAVY_BYTES) {
        node->saves.heavy_until_ns = node->now_ns + NODE_HEAVY_NS;
    }
    wal_note_consumed(node->wal, node_consumed_index(node));
    struct wal_write *write;
    int rc = wal_begin_write(node->wal, &write);
    if (rc != 0) {
        note_commit(node, rc, 0);
        return;
    }
    bool is_beside = may_go_on && is_worth_a_thread(node);
    bool has_released = write == NULL ? release(node, node->core.staged_seq)
                                      : run_write(node, NODE_WRITE_COMMIT, write, is_beside);
    if (has_released) {
        node->transport->ops->flush(node->transport);
    }
}

/* Messages that need no save are sent first, so that the followers' disks work in parallel with
 * this one. */
void node_save(struct node *node)
{
    if (node->fatal[0] != '\0') {
        return;
    }
    node->transport->ops->flush(node->transport);
    if (!wal_is_writing(node->wal)) {
        commit(node, true);
    }
}

void node_save_now(struct node *node)
{
    if (node->fatal[0] != '\0') {
        return;
    }
    node->transport->ops->flush(node->transport);
    end_write_and_send(node, UINT64_MAX);
    if (node->fatal[0] == '\0') {
        commit(node, false);
    }
}

void node_saves_finish(struct node *node)
{
    struct log_writer *writer = node->options.log_writer;
    if (node->wal != NULL && wal_is_writing(node->wal)) {
        (void)writer->await(writer, UINT64_MAX);
        (void)wal_end_write(node->wal);
    }
}

raft_index node_apply_limit(const struct node *node)
{
    raft_index durable = wal_durable_index(node->wal);
    return durable < node->core.commit_index ? durable : node->core.commit_index;
}

void node_mark_log(struct node *node)
{
    if (node->fatal[0] != '\0' || node->now_ns < node->saves.mark_ns) {
        return;
    }
    node_write_upkeep(node, NODE_WRITE_MARK, wal_begin_mark(node->wal));
}

/* Continues under a new incarnation. The files of this node are intact but outdated. It neither
 * votes nor counts until the leader has sent what is missing and has admitted it. */
void node_forget_incarnation(struct node *node)
{
    node->core.has_forgotten = false;
    struct wal_hard_state state = *wal_hard_state(node->wal);
    uint64_t before = state.incarnation;
    while (state.incarnation == before || state.incarnation == 0) {
        state.incarnation = random_next(&node->random);
    }
    state.is_recovering = true;
    log_error("node",
              "this node lacks entries that it had acknowledged (an old copy of its data_dir, or a "
              "disk that lost writes): recovering from the other nodes",
              LOG_STR("event", "acknowledged_entries_lost"),
              LOG_STR("leader", node->leadership.leader == RAFT_NO_MEMBER
                                    ? NULL
                                    : node_name(node, node->leadership.leader)),
              LOG_U64("last_index", wal_last_index(node->wal)));
    int rc = wal_stage_hard_state(node->wal, &state);
    if (rc != 0) {
        node_set_fatal(node, "cannot stage the hard state: %s", error_text(rc));
        return;
    }
    struct raft_event event = {.kind = RAFT_EVENT_REBORN,
                               .reborn = {.incarnation = state.incarnation}};
    (void)node_step(node, &event);
    node_save_now(node); /* before any message mentions it */
    if (node->fatal[0] == '\0') {
        node->transport->ops->set_incarnation(node->transport, state.incarnation);
    }
    node->is_changed = true;
}
