/* ListFileUsage and DeleteUserFiles: who holds the file quota, and how an admin gets it back.
 * Neither shows a channel or a file's name. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/share_queries.h"
#include "chat/files/file_queries.h"
#include "chat/holds/coverage.h"
#include "chat/make_private/move_queries.h"
#include "dispatch/handler.h"
#include "dispatch/shares.h"

#include <stdlib.h>
#include <string.h>

#define ACCOUNTS_STEP 1000

/* ---- ListFileUsage ---- */

/* The response's users, and their holders in the same order, which is ascending. */
struct usage_rows {
    struct arena *arena;
    const struct held_files *held;
    Raftogram__V1__FileUsage **users;
    size_t count;
};

static int compare_holders(const void *a, const void *b)
{
    const struct share *left = a, *right = b;
    return memcmp(left->holder, right->holder, ACCOUNT_KEY_BYTES);
}

static int compare_largest_first(const void *a, const void *b)
{
    const struct held_files *left = a, *right = b;
    if (left->holding.bytes == right->holding.bytes) {
        return compare_holders(&left->share, &right->share);
    }
    return left->holding.bytes > right->holding.bytes ? -1 : 1;
}

/* The store has only a hash of each holder, so names are tried against the rows. */
static void try_name(const struct usage_rows *usage, struct bytes subject)
{
    struct share wanted = {.kind = SHARE_FILES};
    account_subject_key(subject, wanted.holder);
    const struct held_files *held =
        bsearch(&wanted, usage->held, usage->count, sizeof(*held), compare_holders);
    Raftogram__V1__FileUsage *user = held != NULL ? usage->users[held - usage->held] : NULL;
    if (user != NULL && user->user_id[0] == '\0') {
        user->user_id = arena_text(usage->arena, subject);
    }
}

static int try_accounts(struct chat *chat, const struct usage_rows *usage)
{
    SCOPED(buf) after = {}, ids = {};
    int rc;
    do {
        buf_reset(&ids);
        rc = chat_list_accounts(chat, (struct bytes){0}, buf_bytes(&after), ACCOUNTS_STEP, &ids);
        struct bytes list = buf_bytes(&ids);
        struct bytes id;
        while (account_list_next(&list, &id)) {
            try_name(usage, id);
            buf_reset(&after);
            buf_append(&after, id.data, id.size);
        }
        rc = buf_failed(&after) ? ERR_NOMEM : rc;
    } while (rc == 0 && ids.size > 0);
    return rc;
}

static void try_author(struct chat *chat, const struct usage_rows *usage, const uint8_t *file_id)
{
    SCOPED(buf) memory = {};
    struct file file;
    struct channel_info channel;
    if (chat_find_file(chat, file_id, &memory, &file) != 0 || file.state != FILE_ATTACHED ||
        chat_find_recorded_channel(chat, file.channel_id, &channel) != 0) {
        return;
    }
    const struct channel_key key = channel_kept_key_of(&channel);
    struct message_page *page = NULL;
    if (chat_read_page(chat, &key, file.sequence - 1, 1, &page) == 0 && page->count == 1) {
        try_name(usage, message_author_id(page->messages[0]));
    }
    page_unref(page);
}

/* A subject without an account is found as the author of one of its files' messages. */
static int find_names(struct chat *chat, const struct usage_rows *usage)
{
    int rc = try_accounts(chat, usage);
    for (size_t i = 0; rc == 0 && i < usage->count; i++) {
        const struct share *share = &usage->held[i].share;
        const Raftogram__V1__FileUsage *user = usage->users[i];
        struct id_page page = {0};
        if (user->user_id[0] == '\0') {
            rc = chat_turn_id_page(
                chat, RECORD_PREFIX(held_item_record, share->kind, share->holder), &page);
        }
        for (size_t j = 0; rc == 0 && j < page.count && user->user_id[0] == '\0'; j++) {
            try_author(chat, usage, page.ids[j]);
        }
    }
    return rc;
}

static int compare_messages(const void *a, const void *b)
{
    const Raftogram__V1__FileUsage *left = *(Raftogram__V1__FileUsage *const *)a;
    const Raftogram__V1__FileUsage *right = *(Raftogram__V1__FileUsage *const *)b;
    if (left->bytes == right->bytes) {
        return strcmp(left->user_id, right->user_id);
    }
    return left->bytes > right->bytes ? -1 : 1;
}

/* Adds the `count` largest of `held`. */
static int add_users(struct work *work, struct held_files *held, size_t held_count, size_t count,
                     Raftogram__V1__ListFileUsageResponse *out)
{
    qsort(held, held_count, sizeof(*held), compare_largest_first);
    qsort(held, count, sizeof(*held), compare_holders);
    for (size_t i = 0; i < count; i++) {
        Raftogram__V1__FileUsage *user = PROTO_ADD(&work->arena, out, users);
        user->file_count = held[i].holding.count;
        user->bytes = held[i].holding.bytes;
    }
    CHECK(out->users != NULL);
    const struct usage_rows usage = {&work->arena, held, out->users, out->n_users};
    const int rc = find_names(work->dispatch->chat, &usage);
    qsort((void *)out->users, out->n_users, sizeof(Raftogram__V1__FileUsage *), compare_messages);
    return rc;
}

static void list_usage(struct work *work)
{
    const Raftogram__V1__ListFileUsageRequest *request = (const void *)work->call->request;
    Raftogram__V1__ListFileUsageResponse response = RAFTOGRAM__V1__LIST_FILE_USAGE_RESPONSE__INIT;
    const size_t limit = work_clamp_limit(request->limit);
    SCOPED(buf) held = {};
    int rc = chat_list_file_holders(work->dispatch->chat, &held);
    const size_t count = held.size / sizeof(struct held_files);
    response.has_more = count > limit;
    if (rc == 0 && count > 0) {
        rc = add_users(work, (void *)held.data, count, count < limit ? count : limit, &response);
    }
    work_respond(work, rc, &response.base);
}

static void usage_read(struct work *work)
{
    shares_run(work, list_usage);
}

/* ---- DeleteUserFiles ---- */

/* Adds the files of the page that are new enough to `chosen` and to the response. */
static int choose_files(struct work *work, const struct id_page *page, struct id_page *chosen,
                        Raftogram__V1__DeleteUserFilesResponse *response)
{
    const Raftogram__V1__DeleteUserFilesRequest *request = (const void *)work->call->request;
    for (size_t i = 0; i < page->count; i++) {
        struct file file;
        int rc = chat_find_file(work->dispatch->chat, page->ids[i], &work->command, &file);
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        if (rc != 0 || !file_is_in_share(&file) ||
            (int64_t)file.changed_ms <= request->after_unix_ms) {
            continue;
        }
        bool is_covered = false;
        if (file.state == FILE_ATTACHED) {
            rc = chat_is_covered(work->dispatch->chat, file.life, &is_covered);
        }
        if (rc != 0) {
            return rc;
        }
        memcpy(chosen->ids[chosen->count++], page->ids[i], SHARE_ID_BYTES);
        response->held_file_count += is_covered;
        response->file_count += !is_covered;
        response->bytes += is_covered ? 0 : file.size_bytes;
    }
    return 0;
}

static void delete_files(struct work *work)
{
    struct dispatch_call *call = work->call;
    const Raftogram__V1__DeleteUserFilesRequest *request = (const void *)call->request;
    Raftogram__V1__DeleteUserFilesResponse response =
        RAFTOGRAM__V1__DELETE_USER_FILES_RESPONSE__INIT;
    struct share share = {.kind = SHARE_FILES};
    struct id_page page = {0};
    account_subject_key(bytes_of_text(request->user_id), share.holder);
    bool owes_event = true;
    do {
        struct id_page chosen = {0};
        int rc = chat_turn_id_page(
            work->dispatch->chat, RECORD_PREFIX(held_item_record, share.kind, share.holder), &page);
        rc = rc == 0 ? choose_files(work, &page, &chosen, &response) : rc;
        if (rc != 0) {
            work_finish_with_error(work, rc);
            return;
        }
        const struct share_change change = {SHARE_DELETE_FILES,
                                            {chosen.ids, chosen.count * SHARE_ID_BYTES},
                                            bytes_of_text(owes_event ? request->user_id : "")};
        const bool is_due = chosen.count > 0 || (owes_event && page.count == 0);
        owes_event = owes_event && !is_due;
        if (is_due && !shares_propose(work->dispatch, call, &change, &call->status)) {
            dispatch_finish_work(work, NULL);
            return;
        }
    } while (page.count > 0);
    dispatch_finish_work(work, &response.base);
}

static bool delete_prepare(struct work *work)
{
    const Raftogram__V1__DeleteUserFilesRequest *request = (const void *)work->call->request;
    size_t size = strlen(request->user_id);
    work->request.kind = NODE_REQUEST_READ;
    work->is_privileged = true;
    return (size > 0 && size <= ACCOUNT_SUBJECT_BYTES_MAX) ||
           work_refuse_field(work, "INVALID_FIELD", "user_id must be 1 to 256 bytes");
}

static void delete_read(struct work *work)
{
    shares_run(work, delete_files);
}

static bool delete_event(const struct command *command, struct admin_event *out)
{
    struct share_change change;
    if (command->kind != COMMAND_SHARES || share_change_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.user_id;
    return change.user_id.size > 0 && admin_event_defer(out);
}

const struct method_row file_usage_methods[] = {
    METHOD(LIST_FILE_USAGE, "ListFileUsage", AUTH_USERS, 0, work_prepare_read,
           work_finish_with_outcome, usage_read),
    METHOD(DELETE_USER_FILES, "DeleteUserFiles", AUTH_USERS, METHOD_WRITES | METHOD_NAMES_OTHERS,
           delete_prepare, work_finish_with_outcome, delete_read, .event = delete_event),
    {0},
};
