/* Exchanges wall clocks with the other members and derives log time from them. */
#include "base/cluster_time.h"
#include "base/log.h"
#include "driver/node_internal.h"

#include <stdlib.h>
#include <sys/param.h>

/* Reported clocks are clamped to this, so that their differences cannot overflow. */
#define WALL_MS_MAX (INT64_C(1) << 60)
#define LOGGED_SEARCH_MAX 256 /* entries; no-ops and changes of members have no time */

/* The clocks of the voters that this node hears, at one moment. */
struct readings {
    int64_t own_ms;
    int64_t sorted_ms[CLUSTER_MEMBERS_MAX];
    int count;
    int majority;
};

static int64_t clamp(int64_t value, int64_t low, int64_t high)
{
    return value < low ? low : value > high ? high : value;
}

static int64_t ms_of(uint64_t ns)
{
    return (int64_t)(ns / NS_PER_MS);
}

static bool agree(const struct node *node, int64_t a_ms, int64_t b_ms)
{
    return llabs(a_ms - b_ms) <= ms_of(node->options.max_clock_offset_ns);
}

static uint32_t voters_of(const struct node *node)
{
    return raft_newest_config(node->raft)->voters;
}

static bool is_only_voter(const struct node *node)
{
    return voters_of(node) == UINT32_C(1) << node->self;
}

static bool is_connected(const struct node *node, raft_member member)
{
    return member != node->self && node->forwarding.streams[member].is_up;
}

static bool is_heard(const struct node *node, raft_member member)
{
    const struct node_clock_report *report = &node->clocks.reports[member];
    return report->is_heard && (is_connected(node, member) ||
                                node->now_ns < report->received_ns + NODE_CLOCK_LINGER_NS);
}

/* Returns what the member's clock shows now. A delayed report makes a clock look slow, so this is
 * the value nearest to `own_ms` that the delay allows. */
static int64_t read_member(const struct node *node, raft_member member, int64_t own_ms)
{
    const struct node_clock_report *report = &node->clocks.reports[member];
    int64_t earliest_ms = report->wall_ms + ms_of(node->now_ns - report->received_ns);
    return clamp(own_ms, earliest_ms, earliest_ms + report->transit_ms);
}

/* Returns this node's wall clock as of the start of the iteration, to match read_member(). */
static int64_t read_own(const struct node *node, int64_t *elapsed_ms)
{
    uint64_t now_ns = clock_monotonic_ns(node->options.clock);
    *elapsed_ms = now_ns > node->now_ns ? ms_of(now_ns - node->now_ns) : 0;
    return clock_wall_ms(node->options.clock) - *elapsed_ms;
}

static void add_reading(struct readings *readings, int64_t wall_ms)
{
    int i = readings->count++;
    for (; i > 0 && readings->sorted_ms[i - 1] > wall_ms; i--) {
        readings->sorted_ms[i] = readings->sorted_ms[i - 1];
    }
    readings->sorted_ms[i] = wall_ms;
}

static void read_voters(const struct node *node, int64_t own_ms, struct readings *out)
{
    uint32_t voters = voters_of(node);
    *out = (struct readings){.own_ms = own_ms, .majority = __builtin_popcount(voters) / 2 + 1};
    RAFT_FOR_EACH (member, voters) {
        if (member == node->self) {
            add_reading(out, own_ms);
        } else if (is_heard(node, member)) {
            add_reading(out, read_member(node, member, own_ms));
        }
    }
}

static int count_agreeing(const struct node *node, const struct readings *readings, int64_t wall_ms)
{
    int count = 0;
    for (int i = 0; i < readings->count; i++) {
        count += agree(node, readings->sorted_ms[i], wall_ms);
    }
    return count;
}

/* Returns the agreed time that the member remembers, advanced to now; 0: none that is plausible.
 * The monotonic clock of a paused machine stands still too. */
static int64_t recall_member(const struct node *node, raft_member member)
{
    const struct node_clock_report *report = &node->clocks.reports[member];
    const int64_t agreed_ms = report->agreed_ms + ms_of(node->now_ns - report->received_ns);
    const int64_t logged_ms = node->clocks.logged_ms;
    const bool is_plausible = agreed_ms >= logged_ms || agree(node, agreed_ms, logged_ms);
    return is_heard(node, member) && report->agreed_ms != 0 && is_plausible ? agreed_ms : 0;
}

/* Returns the last time that a majority agreed on, advanced to now; 0: no member knows one. */
static int64_t recall_agreed(const struct node *node)
{
    if (node->clocks.has_agreed) {
        return node->clocks.agreed_ms + ms_of(node->now_ns);
    }
    int64_t latest_ms = 0;
    for (raft_member member = 0; member < CLUSTER_MEMBERS_MAX; member++) {
        const int64_t agreed_ms = recall_member(node, member);
        latest_ms = MAX(latest_ms, agreed_ms);
    }
    return latest_ms;
}

/* With one node down, "the earlier of two" alone would let a clock that is years behind date
 * messages, which retention would then delete early. */
static int64_t median(const struct node *node, const struct readings *readings)
{
    int64_t low_ms = readings->sorted_ms[(readings->count - 1) / 2];
    int64_t high_ms = readings->sorted_ms[readings->count / 2];
    const int64_t agreed_ms = recall_agreed(node);
    if (agreed_ms != 0) {
        return clamp(agreed_ms, low_ms, high_ms);
    }
    /* A clock that is ahead does more harm, so it must be the nearer one by a clear margin. */
    int64_t logged_ms = node->clocks.logged_ms;
    int64_t margin_ms = ms_of(node->options.max_clock_offset_ns);
    bool is_high_nearer = logged_ms - low_ms > high_ms - logged_ms + 2 * margin_ms;
    return is_high_nearer && high_ms >= logged_ms - margin_ms ? high_ms : low_ms;
}

static int64_t choose(const struct node *node, const struct readings *readings)
{
    bool is_confirmed = count_agreeing(node, readings, readings->own_ms) >= readings->majority;
    return is_confirmed ? readings->own_ms : median(node, readings);
}

/* Returns how far the wall clock has jumped ahead of the boot clock; 0 for a small step. */
static int64_t jump_ms(const struct node *node, int64_t wall_ms)
{
    int64_t ahead_ms = wall_ms - ms_of(clock_boot_ns(node->options.clock)) - node->clocks.booted_ms;
    return ahead_ms > NODE_CLOCK_JUMP_MS ? ahead_ms : 0;
}

/* Returns the time of the newest command in the log, or 0. */
static int64_t read_logged_time(struct wal *wal)
{
    uint64_t index = wal_last_index(wal);
    struct wal_entry entry;
    for (int i = 0; i < LOGGED_SEARCH_MAX && wal_read(wal, index, &entry) == 0; i++, index--) {
        int64_t stamp_ms =
            entry.type == RAFT_ENTRY_CONFIG_CHANGE ? 0 : command_stamp_of(entry.data);
        if (stamp_ms != 0) {
            return clamp(stamp_ms, -WALL_MS_MAX, WALL_MS_MAX);
        }
    }
    return 0;
}

void node_clocks_init(struct node *node)
{
    node->clocks.logged_ms = read_logged_time(node->wal);
    const struct clock *clock = node->options.clock;
    node->clocks.booted_ms = clock_wall_ms(clock) - ms_of(clock_boot_ns(clock));
    const int64_t behind_ms = node->clocks.logged_ms - clock_wall_ms(clock);
    if (behind_ms > CLUSTER_TIME_TOLERANCE_MS) {
        log_warn("node",
                 "the newest command in the log is dated after this node's clock; tokens go by "
                 "that date until a majority is heard. Check the time synchronization",
                 LOG_STR("event", "clock_behind_log"), LOG_I64("offset_ms", -behind_ms));
    }
    if (behind_ms < -NODE_CLOCK_PAUSE_MS) {
        node->clocks.paused_ms = node->clocks.logged_ms;
        node->clocks.hold_end_ns = clock_monotonic_ns(clock) + NODE_CLOCK_HOLD_NS;
    }
    /* Calls that are admitted now run as soon as there is a leader. */
    if (node->options.on_log_time != NULL && behind_ms > 0) {
        node->options.on_log_time(node->clocks.logged_ms);
    }
}

void node_note_stamp(struct node *node, struct bytes command)
{
    if (!node->clocks.has_agreed) {
        node->clocks.logged_ms =
            clamp(command_stamp_of(command), node->clocks.logged_ms, WALL_MS_MAX);
    }
}

bool node_log_time(const struct node *node, int64_t *out)
{
    if (is_only_voter(node)) {
        int64_t wall_ms = clock_wall_ms(node->options.clock);
        *out = wall_ms - jump_ms(node, wall_ms);
        return true;
    }
    int64_t elapsed_ms;
    struct readings readings;
    read_voters(node, read_own(node, &elapsed_ms), &readings);
    if (readings.count < readings.majority) {
        return false;
    }
    *out = choose(node, &readings) + elapsed_ms;
    return true;
}

int64_t node_estimate_log_time(const struct node *node)
{
    return clock_wall_ms(node->options.clock) + node->clocks.correction_ms;
}

/* The leader guesses the time, and this node hears too few clocks to know by how much that may be
 * wrong. The leader cannot check that itself: a forwarded command lacks the lifetime. */
static bool is_guess_unchecked(const struct node *node)
{
    const raft_member leader = node->leadership.leader;
    return node->clocks.log_time_ms == 0 && leader != RAFT_NO_MEMBER && is_heard(node, leader) &&
           recall_agreed(node) == 0;
}

bool node_is_credential_in_doubt(const struct node *node, const struct node_request *request)
{
    const int64_t loss_max_ms = MAX((int64_t)(request->lifetime_ms / 2), CLUSTER_TIME_TOLERANCE_MS);
    if (request->lifetime_ms != 0 &&
        (node->clocks.disputed_ms > loss_max_ms || is_guess_unchecked(node))) {
        return true;
    }
    const int64_t now_ms = MAX(node->clocks.published_ms, node->clocks.rival_ms);
    return request->valid_until_ms != 0 &&
           request->valid_until_ms < now_ms - CLUSTER_TIME_TOLERANCE_MS;
}

bool node_awaits_leader_clock(const struct node *node, const struct node_request *request)
{
    const raft_member leader = node->leadership.leader;
    return (request->valid_until_ms != 0 || request->lifetime_ms != 0) &&
           !node->clocks.has_agreed && !is_heard(node, leader);
}

void node_take_clock_report(struct node *node, raft_member from, const struct peer_clock *report)
{
    if (!node->clocks.has_agreed && !node->clocks.reports[from].is_heard) {
        node->clocks.report_ns = 0; /* a majority may agree now */
    }
    bool has_transit = report->echo_ns != 0;
    /* The clocks' rates differ a little, so a short round trip may come out negative. */
    uint64_t round_trip_ns =
        has_transit && report->echo_ns < node->now_ns ? node->now_ns - report->echo_ns : 0;
    node->clocks.reports[from] = (struct node_clock_report){
        .is_heard = true,
        .has_transit = has_transit,
        .wall_ms = clamp(report->wall_ms, -WALL_MS_MAX, WALL_MS_MAX),
        .agreed_ms = clamp(report->agreed_ms, -WALL_MS_MAX, WALL_MS_MAX),
        .transit_ms = clamp(ms_of(round_trip_ns), 0, NODE_CLOCK_TRANSIT_MAX_MS),
        .sent_ns = report->sent_ns,
        .received_ns = node->now_ns,
    };
}

void node_renew_clock_reports(struct node *node, raft_member member, bool is_report_stale)
{
    if (is_report_stale) {
        node->clocks.reports[member] = (struct node_clock_report){0};
    }
    node->clocks.report_ns = 0;
}

/* ---- periodic work ---- */

static void send_report(struct node *node, raft_member to, int64_t own_ms)
{
    const struct node_clock_report *last = &node->clocks.reports[to];
    const struct node_clocks *clocks = &node->clocks;
    const struct peer_message message = {
        .kind = PEER_MESSAGE_CLOCK,
        .clock = {.wall_ms = own_ms,
                  .agreed_ms = clocks->has_agreed ? clocks->agreed_ms + ms_of(node->now_ns) : 0,
                  .sent_ns = node->now_ns,
                  .echo_ns =
                      last->is_heard ? last->sent_ns + (node->now_ns - last->received_ns) : 0},
    };
    (void)node->transport->ops->send(node->transport, to, &message);
}

/* Warns at intervals while a member's clock is wrong, and reports once that it is right again. */
static void log_offset(struct node *node, raft_member member, int64_t offset_ms, bool is_wrong)
{
    node->clocks.wrong_clocks |= (uint32_t)is_wrong << member;
    uint64_t *warned_ns = &node->clocks.warned_ns[member];
    if (!is_wrong && *warned_ns != 0) {
        *warned_ns = 0;
        log_info("node", "the clock offset is within the limit again",
                 LOG_STR("event", "clock_recovered"), LOG_STR("member", node_name(node, member)));
    }
    if (!is_wrong || (*warned_ns != 0 && node->now_ns < *warned_ns + NODE_CLOCK_WARNING_NS)) {
        return;
    }
    *warned_ns = node->now_ns;
    if (member == node->self && node->clocks.is_expiry_held) {
        log_warn("node",
                 "the wall clock is over a week after the last write; retention and the trash "
                 "wait for a day after the start. Correct the clock if it is wrong",
                 LOG_STR("event", "clock_jumped"), LOG_I64("offset_ms", offset_ms));
    } else if (member == node->self) {
        log_warn("node",
                 "the wall clock jumped ahead; messages are dated by elapsed time until it "
                 "returns. If the new time is right, restart this node",
                 LOG_STR("event", "clock_jumped"), LOG_I64("offset_ms", offset_ms));
    } else {
        log_warn("node",
                 "a member's clock differs from this node's by more than raft.max_clock_offset; "
                 "check the time synchronization of both",
                 LOG_STR("event", "clock_offset"), LOG_STR("member", node_name(node, member)),
                 LOG_I64("offset_ms", offset_ms));
    }
}

static void update_alone(struct node *node, int64_t own_ms)
{
    struct node_clocks *clocks = &node->clocks;
    clocks->offset_ms = jump_ms(node, own_ms);
    clocks->log_time_ms = own_ms - clocks->offset_ms;
    clocks->correction_ms = -clocks->offset_ms;
    const int64_t pause_ms = clocks->log_time_ms - clocks->paused_ms;
    clocks->is_expiry_held = clocks->paused_ms != 0 && pause_ms > NODE_CLOCK_PAUSE_MS &&
                             node->now_ns < clocks->hold_end_ns;
    const int64_t ahead_ms = clocks->is_expiry_held ? pause_ms : clocks->offset_ms;
    log_offset(node, node->self, ahead_ms, ahead_ms != 0);
    /* It never decreases, so a clock that went back may return without counting as a jump. */
    int64_t booted_ms = clocks->log_time_ms - ms_of(clock_boot_ns(node->options.clock));
    clocks->booted_ms = booted_ms > clocks->booted_ms ? booted_ms : clocks->booted_ms;
}

/* Of two clocks that agree, median() follows this node's own, which would hide that it is ahead. */
static int64_t measure_offset(const struct node *node, const struct readings *readings)
{
    const int64_t own_ms = readings->own_ms;
    const int64_t low_ms = readings->sorted_ms[(readings->count - 1) / 2];
    const bool is_slightly_ahead = own_ms > low_ms && agree(node, own_ms, low_ms) &&
                                   count_agreeing(node, readings, own_ms) >= readings->majority;
    return own_ms - (is_slightly_ahead ? low_ms : median(node, readings));
}

/* After this node was paused, the reports in its sockets make all other clocks look slow. */
static bool has_stale_report(const struct node *node)
{
    RAFT_FOR_EACH (member, voters_of(node)) {
        if (is_heard(node, member) &&
            node->clocks.reports[member].transit_ms == NODE_CLOCK_TRANSIT_MAX_MS) {
            return true;
        }
    }
    return false;
}

static void publish_time(struct node *node, bool is_agreed, int64_t elapsed_ms)
{
    struct node_clocks *clocks = &node->clocks;
    const bool has_peers = __builtin_popcount(voters_of(node)) > 1;
    /* Without agreement, an earlier time is not taken: it could revive credentials. */
    const bool is_guess = !clocks->has_agreed && clocks->log_time_ms != 0;
    const bool is_not_earlier = is_guess && clocks->correction_ms >= -CLUSTER_TIME_TOLERANCE_MS;
    clocks->is_far_ahead = has_peers && is_guess && clocks->correction_ms < -NODE_CLOCK_JUMP_MS;
    if (has_peers && (!(is_agreed || is_not_earlier) || has_stale_report(node))) {
        return;
    }
    const bool is_own = !has_peers || (!is_agreed && clocks->correction_ms <= 0);
    clocks->published_ms = is_own ? 0 : clocks->log_time_ms + elapsed_ms;
    if (node->options.on_log_time != NULL) {
        node->options.on_log_time(clocks->published_ms);
    }
}

/* Returns the latest time of the voters that this node hears, and at least `own_ms`. Once there are
 * enough of them to outvote a wrong clock, only the later of two middle ones counts. */
static int64_t find_latest(const struct node *node, int64_t own_ms)
{
    struct readings readings;
    read_voters(node, own_ms, &readings);
    int64_t latest_ms = own_ms;
    if (readings.count >= MAX(3, readings.majority)) {
        const bool is_guess = readings.count % 2 == 0 && recall_agreed(node) == 0;
        return is_guess ? MAX(own_ms, readings.sorted_ms[readings.count / 2]) : own_ms;
    }
    RAFT_FOR_EACH (member, voters_of(node)) {
        const struct node_clock_report *report = &node->clocks.reports[member];
        const int64_t wall_ms = report->wall_ms + ms_of(node->now_ns - report->received_ns);
        const int64_t agreed_ms = recall_member(node, member);
        if (is_heard(node, member)) {
            latest_ms = MAX(latest_ms, agreed_ms != 0 ? agreed_ms : wall_ms);
        }
    }
    return latest_ms;
}

static void publish_rival(struct node *node, int64_t own_ms, int64_t elapsed_ms)
{
    const bool is_open = !node->clocks.has_agreed && __builtin_popcount(voters_of(node)) > 1;
    const int64_t latest_ms = is_open ? find_latest(node, own_ms) : own_ms;
    node->clocks.rival_ms =
        latest_ms - own_ms > CLUSTER_TIME_TOLERANCE_MS ? latest_ms + elapsed_ms : 0;
    const int64_t log_time_ms = node->clocks.log_time_ms;
    node->clocks.disputed_ms = is_open && log_time_ms != 0 ? latest_ms - log_time_ms : 0;
    if (node->options.on_rival_time != NULL) {
        node->options.on_rival_time(node->clocks.rival_ms);
    }
}

/* Returns whether a majority agrees on the time. */
static bool update_with_peers(struct node *node, int64_t own_ms)
{
    struct node_clocks *clocks = &node->clocks;
    struct readings readings;
    read_voters(node, own_ms, &readings);
    if (readings.count < readings.majority) {
        clocks->log_time_ms = 0;
        return false;
    }
    clocks->log_time_ms = choose(node, &readings);
    clocks->correction_ms = clocks->log_time_ms - own_ms;
    clocks->offset_ms = measure_offset(node, &readings);
    int reported = count_agreeing(node, &readings, clocks->log_time_ms);
    if (reported >= readings.majority) {
        clocks->has_agreed = true;
        clocks->agreed_ms = clocks->log_time_ms - ms_of(node->now_ns);
        /* The reference for jumps, should the cluster shrink to this node. */
        clocks->booted_ms = clocks->log_time_ms - ms_of(clock_boot_ns(node->options.clock));
    }
    return reported >= readings.majority;
}

void node_clocks_turn(struct node *node)
{
    if (node->now_ns < node->clocks.report_ns) {
        return;
    }
    node->clocks.report_ns = node->now_ns + NODE_CLOCK_REPORT_NS;
    node->clocks.wrong_clocks = 0;
    node->clocks.is_expiry_held = false;
    int64_t elapsed_ms;
    int64_t own_ms = read_own(node, &elapsed_ms);
    bool is_agreed = false;
    if (is_only_voter(node)) {
        update_alone(node, own_ms);
    } else {
        is_agreed = update_with_peers(node, own_ms);
    }
    publish_time(node, is_agreed, elapsed_ms);
    publish_rival(node, own_ms, elapsed_ms);
    /* Not only the members of this node's log, which may lag behind the leader's. */
    for (raft_member member = 0; member < CLUSTER_MEMBERS_MAX; member++) {
        if (is_connected(node, member)) {
            send_report(node, member, own_ms);
        }
        if (is_heard(node, member) && node->clocks.reports[member].has_transit) {
            int64_t member_ms = read_member(node, member, own_ms);
            log_offset(node, member, member_ms - own_ms, !agree(node, member_ms, own_ms));
        }
    }
}
