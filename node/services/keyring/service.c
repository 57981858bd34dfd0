/* Keeps the keys in the file `keyring`, and sends them to all members in a note: when they connect,
 * after a change, and again every few seconds, because notes may be lost. Without accounts
 * only the credentials of calls are sealed, which need no file. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/random.h"
#include "dispatch/handler.h"
#include "driver/snapshots/backup_source.h"
#include "services/keyring/keyring.h"
#include "services/presence/presence.h"

#define FILE_NAME "keyring"
#define REPEAT_NS (10 * NS_PER_S)

struct keyring_state {
    bool has_save_failed; /* of the thread that exchanges */
    pthread_mutex_t lock; /* guards the rest */
    struct keyring ring;
    bool is_unsaved;
    uint64_t due_ns;
};

static struct keyring_state *lock_state(const struct dispatch *dispatch)
{
    struct keyring_state *state = dispatch_state_of(dispatch, &keyring_service);
    pthread_mutex_lock(&state->lock);
    return state;
}

void keyring_get(struct dispatch *dispatch, struct keyring *out)
{
    struct keyring_state *state = lock_state(dispatch);
    *out = state->ring;
    pthread_mutex_unlock(&state->lock);
}

static uint32_t other_members(const struct dispatch *dispatch)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    return (node.raft.voters | node.raft.learners) & ~(UINT32_C(1) << dispatch->options.self);
}

/* ---- exchanging ---- */

static bool is_used(const struct dispatch *dispatch)
{
    return dispatch_has_accounts(dispatch) || dispatch->options.calls.is_enabled;
}

void keyring_greet(struct dispatch *dispatch, int member)
{
    if (is_used(dispatch)) {
        struct keyring ring;
        uint8_t memory[KEYRING_BYTES_MAX];
        keyring_get(dispatch, &ring);
        (void)dispatch_send_note(dispatch, member, keyring_encode(&ring, memory));
    }
}

bool keyring_take_note(struct dispatch *dispatch, struct bytes note)
{
    if (note.size == 0 || *(const uint8_t *)note.data != KEYRING_KIND) {
        return false;
    }
    struct keyring_state *state = lock_state(dispatch);
    bool has_changed;
    if (keyring_merge(&state->ring, note, &has_changed) == 0 && has_changed) {
        state->is_unsaved = true;
        state->due_ns = 0;
    }
    pthread_mutex_unlock(&state->lock);
    return true;
}

static void save(struct dispatch *dispatch, struct keyring_state *state)
{
    struct keyring ring;
    uint8_t memory[KEYRING_BYTES_MAX];
    keyring_get(dispatch, &ring);
    const int rc = data_dir_write_file(dispatch->options.backups->dir, FILE_NAME,
                                       keyring_encode(&ring, memory));
    if (rc != 0 && !state->has_save_failed) {
        log_warn("keyring", "the file keyring in the data_dir cannot be written; retrying",
                 LOG_STR("event", "keyring_not_saved"), LOG_STR("error", error_text(rc)));
    }
    state->has_save_failed = rc != 0;
}

void keyring_exchange(struct dispatch *dispatch, uint64_t now_ns)
{
    if (!is_used(dispatch)) {
        return;
    }
    const bool has_file = dispatch_has_accounts(dispatch);
    struct keyring_state *state = lock_state(dispatch);
    if (now_ns < state->due_ns) {
        pthread_mutex_unlock(&state->lock);
        return;
    }
    const bool needs_save = has_file && (state->is_unsaved || state->has_save_failed);
    state->is_unsaved &= !has_file;
    state->due_ns = now_ns + REPEAT_NS;
    pthread_mutex_unlock(&state->lock);
    const uint32_t members = other_members(dispatch);
    RAFT_FOR_EACH (i, members) {
        keyring_greet(dispatch, i);
    }
    if (needs_save) {
        save(dispatch, state);
    }
}

/* ---- lifetime ---- */

static int load(struct dispatch *dispatch, struct keyring *out)
{
    char data[KEYRING_BYTES_MAX + 1];
    size_t size;
    bool has_changed;
    const int rc =
        data_dir_read_file(dispatch->options.backups->dir, FILE_NAME, data, sizeof(data), &size);
    return rc != 0 ? rc : keyring_merge(out, (struct bytes){data, size}, &has_changed);
}

static int start(struct dispatch *dispatch, void *memory)
{
    struct keyring_state *state = memory;
    pthread_mutex_init(&state->lock, NULL);
    const int rc = dispatch->options.backups != NULL ? load(dispatch, &state->ring) : ERR_NOT_FOUND;
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        log_warn("keyring",
                 "the file keyring in the data_dir cannot be read, and is replaced; earlier "
                 "unsubscribe links and Slack URLs work only if another node has their key",
                 LOG_STR("event", "keyring_damaged"), LOG_STR("error", error_text(rc)));
    }
    if (rc != 0) {
        struct keyring_key *key = &state->ring.keys[state->ring.count++];
        store_u64(key->created_ms, (uint64_t)cluster_time_ms());
        random_bytes(key->secret, sizeof(key->secret));
        state->is_unsaved = true;
    }
    return 0;
}

static void finish(void *memory)
{
    struct keyring_state *state = memory;
    pthread_mutex_destroy(&state->lock);
}

const struct service keyring_service = {
    .state_size = sizeof(struct keyring_state),
    .start = start,
    .finish = finish,
};
