/* Each node sends all others a note with a digest for each of its keys: when they connect, after a
 * change, and again every few seconds, because notes may be lost.
 *
 * A note is its kind, a byte of flags, and for each key the hash of its name and the digest. So
 * releases with different keys compare those that both have. */
#include "services/agreement/agreement.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/log.h"
#include "base/unconst.h"
#include "dispatch/handler.h"
#include "services/presence/presence.h"

#include <stdlib.h>
#include <string.h>

#define NOTE_KIND 'C'
#define NOTE_ASKS 1 /* the sender lacks the receiver's digests */
#define HEADER_BYTES 2
#define ENTRY_BYTES 16
#define NOTE_BYTES_MAX (HEADER_BYTES + AGREEMENT_KEYS_MAX * ENTRY_BYTES)
#define REPEAT_NS (10 * NS_PER_S)
#define EXPIRY_NS (35 * NS_PER_S)

struct agreement_key {
    char name[AGREEMENT_KEY_BYTES_MAX + 1];
    uint64_t name_hash;
    bool is_for_voters;
    uint64_t own;
    uint32_t reporters; /* the other members that have a digest here */
    uint64_t digests[CLUSTER_MEMBERS_MAX];
};

struct agreement {
    struct metric_source metrics;
    pthread_mutex_t lock; /* guards the rest */
    struct agreement_key keys[AGREEMENT_KEYS_MAX];
    size_t key_count;
    uint64_t heard_ns[CLUSTER_MEMBERS_MAX]; /* 0: no digests of that member are kept */
    uint64_t due_ns[CLUSTER_MEMBERS_MAX];
    bool has_news;         /* since the last comparison for the log */
    uint64_t logged_count; /* of keys that differed then */
};

static struct agreement *agreement_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &agreement_service);
}

/* ---- comparing, under the lock ---- */

/* The members that are compared: this one, and those that are connected to it. */
struct view {
    int self;
    raft_member leader;
    uint32_t replicas;
    size_t count;
    struct view_member {
        int number;
        char *node_id;
    } members[CLUSTER_MEMBERS_MAX]; /* sorted by id */
};

static int compare_members(const void *a, const void *b)
{
    return strcmp(((const struct view_member *)a)->node_id,
                  ((const struct view_member *)b)->node_id);
}

static void take_view(const struct dispatch *dispatch, struct view *out)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    *out = (struct view){
        .self = dispatch->options.self, .leader = node.raft.leader, .replicas = node.raft.replicas};
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        if (node.who[i] != NULL && (i == out->self || node.raft.members[i].is_connected)) {
            out->members[out->count++] = (struct view_member){i, unconst(node.who[i]->node_id)};
        }
    }
    qsort(out->members, out->count, sizeof(out->members[0]), compare_members);
}

/* Returns false if the member's value is unknown, or does not matter. */
static bool find_digest(const struct agreement_key *key, const struct view *view, size_t position,
                        uint64_t *out)
{
    const int member = view->members[position].number;
    *out = member == view->self ? key->own : key->digests[member];
    return (member == view->self || raft_has(key->reporters, member)) &&
           !(key->is_for_voters && raft_has(view->replicas, member));
}

/* The members that have one value, as positions in the view. */
struct group {
    uint64_t digest;
    uint32_t positions;
};

/* The largest first, and then by their first node id, so that all nodes report the same. */
static int compare_groups(const void *a, const void *b)
{
    const uint32_t left = ((const struct group *)a)->positions;
    const uint32_t right = ((const struct group *)b)->positions;
    const int by_size = __builtin_popcount(right) - __builtin_popcount(left);
    return by_size != 0 ? by_size : __builtin_ctz(left) - __builtin_ctz(right);
}

static size_t find_groups(const struct agreement_key *key, const struct view *view,
                          struct group out[static CLUSTER_MEMBERS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < view->count; i++) {
        uint64_t digest;
        if (!find_digest(key, view, i, &digest)) {
            continue;
        }
        size_t at = 0;
        while (at < count && out[at].digest != digest) {
            at++;
        }
        if (at == count) {
            out[count++] = (struct group){.digest = digest};
        }
        out[at].positions |= UINT32_C(1) << i;
    }
    qsort(out, count, sizeof(out[0]), compare_groups);
    return count;
}

/* Returns the number of keys that differ. `names` may be NULL. */
static uint64_t count_differences(const struct agreement *agreement, const struct view *view,
                                  struct buf *names)
{
    uint64_t count = 0;
    for (size_t i = 0; i < agreement->key_count; i++) {
        struct group groups[CLUSTER_MEMBERS_MAX];
        if (find_groups(&agreement->keys[i], view, groups) < 2) {
            continue;
        }
        if (names != NULL) {
            buf_printf(names, "%s%s", count > 0 ? ", " : "", agreement->keys[i].name);
        }
        count++;
    }
    return count;
}

static struct agreement_key *find_key(struct agreement *agreement, uint64_t name_hash)
{
    for (size_t i = 0; i < agreement->key_count; i++) {
        if (agreement->keys[i].name_hash == name_hash) {
            return &agreement->keys[i];
        }
    }
    return NULL;
}

/* ---- reports ---- */

void agreement_fill_report(struct dispatch *dispatch, struct arena *arena,
                           Raftogram__V1__StatusResponse *response)
{
    struct agreement *agreement = agreement_of(dispatch);
    struct view view;
    take_view(dispatch, &view);
    pthread_mutex_lock(&agreement->lock);
    for (size_t i = 0; i < agreement->key_count; i++) {
        struct group groups[CLUSTER_MEMBERS_MAX];
        const size_t count = find_groups(&agreement->keys[i], &view, groups);
        if (count < 2) {
            continue;
        }
        Raftogram__V1__ConfigDifference *difference =
            PROTO_ADD(arena, response, config_differences);
        difference->key = agreement->keys[i].name;
        for (size_t j = 0; j < count; j++) {
            Raftogram__V1__NodeGroup *group = PROTO_ADD(arena, difference, groups);
            RAFT_FOR_EACH (position, groups[j].positions) {
                PROTO_ADD_VALUE(arena, group, node_ids, view.members[position].node_id);
            }
        }
    }
    pthread_mutex_unlock(&agreement->lock);
}

void agreement_find_gaps(struct dispatch *dispatch, const char *key, struct agreement_gaps *out)
{
    struct agreement *agreement = agreement_of(dispatch);
    struct view view;
    struct group groups[CLUSTER_MEMBERS_MAX];
    take_view(dispatch, &view);
    pthread_mutex_lock(&agreement->lock);
    const struct agreement_key *found = find_key(agreement, checksum64(key, strlen(key)));
    const size_t count = found != NULL ? find_groups(found, &view, groups) : 0;
    pthread_mutex_unlock(&agreement->lock);
    uint32_t positions = 0;
    for (size_t i = 0; count > 1 && i < count; i++) {
        positions |= groups[i].digest == 0 ? groups[i].positions : 0;
    }
    *out = (struct agreement_gaps){0};
    RAFT_FOR_EACH (i, positions) {
        out->node_ids[out->count++] = view.members[i].node_id;
        out->has_leader |= view.members[i].number == view.leader;
    }
}

struct agreement_figures {
    uint64_t differing;
};

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_GAUGE, agreement_figures, differing, "config_keys_differing", NULL,
                  "Configuration keys that must be the same on all nodes, and are not."),
};

static void read_figures(void *dispatch, void *out)
{
    struct agreement *agreement = agreement_of(dispatch);
    struct view view;
    take_view(dispatch, &view);
    pthread_mutex_lock(&agreement->lock);
    ((struct agreement_figures *)out)->differing = count_differences(agreement, &view, NULL);
    pthread_mutex_unlock(&agreement->lock);
}

/* ---- notes ---- */

void agreement_set(struct dispatch *dispatch, const char *key, uint64_t digest, bool is_for_voters)
{
    struct agreement *agreement = agreement_of(dispatch);
    const uint64_t name_hash = checksum64(key, strlen(key));
    pthread_mutex_lock(&agreement->lock);
    struct agreement_key *found = find_key(agreement, name_hash);
    if (found == NULL) {
        CHECK(agreement->key_count < AGREEMENT_KEYS_MAX);
        CHECK(strlen(key) <= AGREEMENT_KEY_BYTES_MAX);
        found = &agreement->keys[agreement->key_count++];
        *found = (struct agreement_key){.name_hash = name_hash, .is_for_voters = is_for_voters};
        memcpy(found->name, key, strlen(key));
    }
    if (found->own != digest) {
        found->own = digest;
        memset(agreement->due_ns, 0, sizeof(agreement->due_ns));
        agreement->has_news = true;
    }
    pthread_mutex_unlock(&agreement->lock);
}

static void forget(struct agreement *agreement, int member)
{
    for (size_t i = 0; i < agreement->key_count; i++) {
        agreement->keys[i].reporters &= ~(UINT32_C(1) << member);
    }
    agreement->heard_ns[member] = 0;
    agreement->has_news = true;
}

bool agreement_take_note(struct dispatch *dispatch, int from, struct bytes note)
{
    const uint8_t *bytes = note.data;
    if (note.size < HEADER_BYTES || bytes[0] != NOTE_KIND) {
        return false;
    }
    if (from < 0 || from >= CLUSTER_MEMBERS_MAX) {
        return true;
    }
    struct agreement *agreement = agreement_of(dispatch);
    const size_t size = note.size < NOTE_BYTES_MAX ? note.size : NOTE_BYTES_MAX;
    pthread_mutex_lock(&agreement->lock);
    forget(agreement, from);
    for (size_t at = HEADER_BYTES; at + ENTRY_BYTES <= size; at += ENTRY_BYTES) {
        struct agreement_key *key = find_key(agreement, load_u64(bytes + at));
        if (key != NULL) {
            key->digests[from] = load_u64(bytes + at + 8);
            key->reporters |= UINT32_C(1) << from;
        }
    }
    agreement->heard_ns[from] = clock_monotonic_ns(clock_system());
    if ((bytes[1] & NOTE_ASKS) != 0) {
        agreement->due_ns[from] = 0;
    }
    pthread_mutex_unlock(&agreement->lock);
    return true;
}

/* The note is sent without the lock, which the thread of the peers takes too. */
static void send_if_due(struct dispatch *dispatch, int to, uint64_t now_ns)
{
    struct agreement *agreement = agreement_of(dispatch);
    uint8_t note[NOTE_BYTES_MAX];
    size_t size = HEADER_BYTES;
    pthread_mutex_lock(&agreement->lock);
    const bool is_due = now_ns >= agreement->due_ns[to];
    note[0] = NOTE_KIND;
    note[1] = agreement->heard_ns[to] == 0 ? NOTE_ASKS : 0;
    for (size_t i = 0; is_due && i < agreement->key_count; i++, size += ENTRY_BYTES) {
        store_u64(note + size, agreement->keys[i].name_hash);
        store_u64(note + size + 8, agreement->keys[i].own);
    }
    agreement->due_ns[to] = is_due ? now_ns + REPEAT_NS : agreement->due_ns[to];
    pthread_mutex_unlock(&agreement->lock);
    if (is_due && dispatch_send_note(dispatch, to, (struct bytes){note, size}) != 0) {
        pthread_mutex_lock(&agreement->lock);
        agreement->due_ns[to] = 0;
        pthread_mutex_unlock(&agreement->lock);
    }
}

static void forget_absent(struct agreement *agreement, const struct view *view, uint64_t now_ns)
{
    uint32_t present = 0;
    for (size_t i = 0; i < view->count; i++) {
        present |= UINT32_C(1) << view->members[i].number;
    }
    for (int i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        const bool is_absent = !raft_has(present, i);
        const uint64_t heard_ns = agreement->heard_ns[i];
        if (heard_ns != 0 && (is_absent || now_ns > heard_ns + EXPIRY_NS)) {
            forget(agreement, i);
        }
        agreement->due_ns[i] = is_absent ? 0 : agreement->due_ns[i];
    }
}

static void log_news(struct agreement *agreement, const struct view *view)
{
    SCOPED(buf) names = {};
    const uint64_t count = count_differences(agreement, view, &names);
    if (count > 0 && count != agreement->logged_count) {
        log_warn("cluster", "settings differ between nodes; raftogramctl status says where",
                 LOG_STR("event", "config_differs"), LOG_STR("keys", buf_text(&names)));
    }
    agreement->logged_count = count;
    agreement->has_news = false;
}

void agreement_exchange(struct dispatch *dispatch, uint64_t now_ns)
{
    struct agreement *agreement = agreement_of(dispatch);
    struct view view;
    take_view(dispatch, &view);
    pthread_mutex_lock(&agreement->lock);
    forget_absent(agreement, &view, now_ns);
    if (agreement->has_news) {
        log_news(agreement, &view);
    }
    pthread_mutex_unlock(&agreement->lock);
    for (size_t i = 0; i < view.count; i++) {
        if (view.members[i].number != view.self) {
            send_if_due(dispatch, view.members[i].number, now_ns);
        }
    }
}

/* ---- lifetime ---- */

static int start(struct dispatch *dispatch, void *state)
{
    struct agreement *agreement = state;
    pthread_mutex_init(&agreement->lock, NULL);
    agreement->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct agreement_figures),
        .read = read_figures,
        .context = dispatch,
    };
    dispatch_add_metrics(dispatch, &agreement->metrics);
    return 0;
}

static void finish(void *state)
{
    struct agreement *agreement = state;
    dispatch_remove_metrics(agreement->metrics.context, &agreement->metrics);
    pthread_mutex_destroy(&agreement->lock);
}

const struct service agreement_service = {
    .state_size = sizeof(struct agreement),
    .start = start,
    .finish = finish,
};
