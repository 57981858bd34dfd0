/* Compares the node's note with its tokens, and replaces it. */
#include "services/backups/ownership.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "base/random.h"
#include "driver/snapshots/backup_source.h"

#include <stdlib.h>
#include <string.h>

#define TRIAL_POLLS 2
#define TRIAL_POLL_MS_MAX 60000

static uint64_t hash_of(const char *text)
{
    return text == NULL || text[0] == '\0' ? 0 : checksum64(text, strlen(text)) | 1;
}

void ownership_init(struct ownership *ownership, const struct board *board,
                    struct backup_memory *memory, uint64_t poll_ms)
{
    const struct dispatch_options *options = &board->dispatch->options;
    const char *path = options->backups->dir->path;
    char real[PATH_MAX];
    *ownership = (struct ownership){
        .dispatch = board->dispatch,
        .memory = memory,
        .node = hash_of(board->options.node_id),
        .own = {.path = hash_of(realpath(path, real) != NULL ? real : path),
                .address = hash_of(options->raft_addr),
                .poll_ms = poll_ms},
    };
}

static bool knows(const struct ownership *ownership, uint64_t token)
{
    const uint64_t *tokens = ownership->memory->tokens;
    return token != 0 && (token == tokens[0] || token == tokens[1]);
}

/* A node with cluster.join has no address in its configuration. */
static bool is_here(const struct ownership *ownership, const struct owner_note *note)
{
    const struct owner_note *own = &ownership->own;
    return note->path == own->path &&
           (note->address == own->address || note->address == 0 || own->address == 0);
}

/* The token is saved before it is written, so a crash between the two leaves a known one. `kept`
 * stays known beside it. */
static int replace(struct ownership *ownership, struct backups *notes, uint64_t kept,
                   uint64_t parent)
{
    struct owner_note note = ownership->own;
    struct backup_memory memory = *ownership->memory;
    random_bytes(&note.token, sizeof(note.token));
    note.token |= 1;
    note.parent = parent;
    memory.tokens[0] = note.token;
    memory.tokens[1] = kept;
    memory.is_confirmed = parent == 0;
    if (notes_save_memory(ownership->dispatch, &memory) != 0) {
        return ERR_BUSY;
    }
    *ownership->memory = memory;
    const int rc = notes_write_owner(notes, ownership->node, &note);
    if (rc == 0) {
        ownership->own = note;
        ownership->state = parent == 0 ? OWNERSHIP_HELD : OWNERSHIP_ON_TRIAL;
    }
    return rc;
}

int ownership_take(struct ownership *ownership, struct backups *notes)
{
    const int rc = replace(ownership, notes, ownership->own.token, 0);
    return rc == 0 ? notes_remove_unowned_schedule(notes) : rc;
}

static int require_backups(struct backups *notes)
{
    struct backups_entry *entries = NULL;
    size_t count = 0;
    const int rc = backups_list(notes, &entries, &count);
    free(entries);
    return rc == 0 && count == 0 ? ERR_NOT_FOUND : rc;
}

static int require_series(struct backups *notes)
{
    struct backups_series *series = NULL;
    size_t count = 0;
    const int rc = backups_list_series(notes, &series, &count);
    free(series);
    return rc == 0 && count == 0 ? ERR_NOT_FOUND : rc;
}

/* Once a copy has used a bucket, a new node cannot tell to which of the two clusters it belongs. */
static int judge_without_note(struct ownership *ownership, struct backups *notes)
{
    const bool is_shared = board_of(ownership->dispatch)->is_shared;
    const bool has_backups = ownership->memory->success.unix_ms != 0;
    if (!is_shared && (has_backups || ownership->memory->has_former_series)) {
        const int rc = has_backups ? require_backups(notes) : require_series(notes);
        if (rc != 0) {
            return rc;
        }
    }
    if (is_shared && ownership->memory->tokens[0] == 0) {
        struct schedule_note note;
        const int rc =
            ownership->state == OWNERSHIP_DENIED ? 0 : notes_read_schedule(notes, true, &note);
        if (rc == 0) {
            ownership->state = OWNERSHIP_DENIED;
        }
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
    }
    return replace(ownership, notes, ownership->own.token, 0);
}

static int judge(struct ownership *ownership, struct backups *notes, const struct owner_note *note,
                 uint64_t read_ns)
{
    const bool has_written = ownership->own.token != 0;
    if (has_written && note->token == ownership->own.token) {
        if (ownership->state == OWNERSHIP_HELD || read_ns < ownership->trial_end_ns) {
            return 0;
        }
        ownership->state = OWNERSHIP_HELD;
        ownership->memory->is_confirmed = true;
        (void)notes_save_memory(ownership->dispatch, ownership->memory);
        return 0;
    }
    if (has_written && ownership->state != OWNERSHIP_DENIED &&
        (knows(ownership, note->parent) || knows(ownership, note->token))) {
        ownership->was_contested = true;
        return replace(ownership, notes, ownership->own.token, 0);
    }
    /* A node whose data_dir was emptied has no tokens. */
    const bool is_heir = knows(ownership, note->token) || ownership->memory->tokens[0] == 0;
    if (has_written || !is_heir || !is_here(ownership, note)) {
        ownership->state = OWNERSHIP_DENIED;
        return 0;
    }
    const int rc = replace(ownership, notes, note->token, note->token);
    const uint64_t poll_ms = note->poll_ms < TRIAL_POLL_MS_MAX ? note->poll_ms : TRIAL_POLL_MS_MAX;
    ownership->trial_end_ns = board_now_ns() + TRIAL_POLLS * poll_ms * NS_PER_MS;
    return rc;
}

int ownership_check(struct ownership *ownership, struct backups *notes)
{
    const uint64_t read_ns = board_now_ns();
    struct owner_note note;
    int rc = notes_read_owner(notes, ownership->node, &note);
    if (rc == 0) {
        rc = judge(ownership, notes, &note, read_ns);
    } else if (rc == ERR_NOT_FOUND) {
        rc = judge_without_note(ownership, notes);
    }
    if (rc == ERR_BUSY) {
        /* A full data_dir stops the pruning, and no more. */
        ownership->state = OWNERSHIP_UNKNOWN;
        return 0;
    }
    return rc;
}
