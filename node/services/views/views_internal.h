/* What the handlers of views share. All of it runs on a reader's thread, unless it says otherwise.
 */
#ifndef RAFTOGRAM_SERVICES_VIEWS_INTERNAL_H
#define RAFTOGRAM_SERVICES_VIEWS_INTERNAL_H

#include "chat/apps/extras.h"
#include "chat/apps/interaction.h"
#include "chat/views/ledger.h"
#include "dispatch/handler.h"
#include "raftogram/v1/apps.pb-c.h"

enum view_side { VIEW_FOR_APP, VIEW_FOR_PERSON };

static inline struct bytes views_caller_id(const struct work *work)
{
    return bytes_of_text(work->call->caller.principal->subject);
}

/* ---- rows.c; any thread ---- */

/* "V", the two keys of the pair combined, and the view's number. Each side completes the pair with
 * its own key, so nobody can name a view of others. */
struct view_id {
    char text[1 + 2 * (ACCOUNT_KEY_BYTES + sizeof(uint64_t)) + 1];
};
struct view_id view_id_of(const struct view_pair *pair, uint64_t id);
[[nodiscard]] bool view_id_read(const char *text, struct bytes caller_id, enum view_side side,
                                struct view_pair *pair, uint64_t *id);
/* Returns 0 for an empty text, and for a malformed one a hash that no view has. */
uint64_t view_hash_read(const char *text);

void view_row_fill(struct arena *arena, const struct view *view, enum view_side side,
                   Raftogram__V1__View *out);

/* ---- lookups.c. Errors: ERR_NOT_FOUND, those of the store ---- */

struct trigger {
    struct message *message; /* a reference; drop it also after an error */
    struct message_interaction interaction;
    enum interaction_type type;
    uint64_t id;
    struct view_pair pair;
};
/* Finds an interaction that the caller has received or sent. */
[[nodiscard]] int views_find_trigger(const struct work *work, const char *channel_id,
                                     uint64_t sequence, enum view_side side, struct trigger *out);
/* An absent one is empty. */
[[nodiscard]] int views_read_ledger(struct chat *chat, const struct view_pair *pair,
                                    struct ledger *out);
/* `out` has views of `memory`. */
[[nodiscard]] int views_find(struct chat *chat, const struct view_pair *pair, uint64_t id,
                             struct buf *memory, struct view *out);
/* Ends the call, with `missing` for ERR_NOT_FOUND. Returns false. */
bool views_fail(struct work *work, int rc, enum command_outcome missing);

/* ---- access.c. Errors: ERR_NOT_FOUND (the caller may not), those of the store ---- */

/* A guest may use only the apps that are in one of their channels. */
[[nodiscard]] int views_check_app(const struct work *work, char *bot_id);
/* Checks that the caller could still do what has opened this stack of theirs. */
[[nodiscard]] int views_check_stack(const struct work *work, struct ledger *ledger, uint64_t stack);

/* ---- writes.c ---- */

/* It lasts as work->kept. */
struct view_write {
    struct work *work;
    bool (*plan)(struct view_write *write);
    struct view_change change;
    struct view_pair pair;
    struct ledger ledger;
    /* The memory of the change. */
    struct trigger trigger;
    struct buf record;
    struct buf texts;
    struct buf values;
    struct buf interaction;
};
/* For work->start, on any thread. Once the node has caught up, `plan` fills in the change, which is
 * then submitted. It returns false if it has ended the call, which frees the write. */
void views_start_write(struct work *work, bool (*plan)(struct view_write *write));

/* ---- content.c. Errors: ERR_INVALID (`status` says why), ERR_NOMEM ---- */

/* Checks an app's JSON, and sets the view's flags and texts, as views of `memory`. */
[[nodiscard]] int view_read_content(const char *text, bool is_home, struct buf *memory,
                                    struct view *view, struct dispatch_status *status);
[[nodiscard]] int view_read_errors(const char *text, struct buf *memory, struct view *view,
                                   struct dispatch_status *status);

#endif
