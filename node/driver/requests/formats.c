/* What commands the members understand. A member says its newest format at the beginning of each
 * stream, and this holds until it says another, across restarts too. A command in the log proves
 * that all members understand its format, and that none will be without it again: a node that does
 * not know the format refuses the log. So a member that was rolled back unnoticed, while it was
 * down, loses nothing: it stays behind until it is upgraded again. */
#include "base/checksum.h"
#include "base/errors.h"
#include "base/log.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/files/file_queries.h"
#include "chat/hooks/hook_queries.h"
#include "driver/node_internal.h"

#include <stdio.h>
#include <string.h>

static unsigned format_of(const struct node_request *request)
{
    return request->kind == NODE_REQUEST_READ
               ? request->needed_format
               : command_format((struct bytes){request->command, request->command_size});
}

/* ---- what the members have announced ---- */

static uint64_t name_of(const struct node *node, raft_member member)
{
    const char *node_id = node_name(node, member);
    return checksum64(node_id, strlen(node_id));
}

/* Returns CLUSTER_MEMBERS_MAX if no slot has the name. */
static size_t find_slot(const struct format_file *file, uint64_t name)
{
    size_t slot = 0;
    while (slot < CLUSTER_MEMBERS_MAX &&
           (file->members[slot].format == 0 || file->members[slot].name != name)) {
        slot++;
    }
    return slot;
}

/* Finds the member's slot, or else one that no other member has. */
static size_t choose_slot(const struct node *node, raft_member member)
{
    size_t slot = find_slot(&node->formats.file, name_of(node, member));
    uint64_t taken = 0;
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        if (node->members.who[i] != NULL) {
            taken |= UINT64_C(1) << find_slot(&node->formats.file, name_of(node, i));
        }
    }
    return slot < CLUSTER_MEMBERS_MAX ? slot : (size_t)__builtin_ctzll(~taken);
}

static void save_file(struct node *node)
{
    struct data_dir *dir = node->options.data_dir;
    int rc = dir != NULL ? format_file_write(dir, &node->formats.file) : 0;
    bool was_saved = node->formats.retry_ns == 0;
    node->formats.retry_ns = rc != 0 ? node->now_ns + NS_PER_S : 0;
    if (rc != 0 && was_saved) {
        log_warn("node", "the members' formats cannot be saved; trying again",
                 LOG_STR("event", "formats_not_saved"), LOG_STR("reason", error_text(rc)));
    }
}

void node_formats_turn(struct node *node)
{
    if (node->formats.retry_ns != 0 && node->now_ns >= node->formats.retry_ns) {
        save_file(node);
    }
}

static bool is_of_unfenced_release(unsigned format)
{
    return format >= DATA_DIR_FENCE_MIN && format <= NODE_UNFENCED_FORMAT;
}

static void limit_native_format(struct format_file *file, unsigned format)
{
    if (format < file->native_format) {
        file->native_format = format >= FORMAT_FILE_NATIVE_MIN ? format : 0;
    }
}

void node_note_member_format(struct node *node, const struct peer_event *hello)
{
    struct node_formats *formats = &node->formats;
    const raft_member member = hello->peer;
    const uint32_t format = hello->hello.command_format;
    const uint64_t incarnation = hello->hello.incarnation;
    formats->announced[member] = format;
    formats->members[member] =
        hello->hello.readable_format > format ? hello->hello.readable_format : format;
    struct member_format *slot = &formats->file.members[choose_slot(node, member)];
    const struct member_format heard = {name_of(node, member), incarnation,
                                        raft_newest_config(node->raft)->incarnations[member],
                                        format};
    if (slot->name != heard.name || slot->incarnation != incarnation || slot->format != format) {
        *slot = heard;
        formats->file.has_way_back |=
            is_of_unfenced_release(format) && format < COMMAND_FORMAT_VERSION;
        bool is_joining = !hello->hello.is_fresh && wal_last_index(node->wal) == 0;
        limit_native_format(&formats->file, is_joining ? 0 : format);
        save_file(node);
    }
}

void node_forget_member_format(struct node *node, raft_member member)
{
    node->formats.members[member] = 0;
    node->formats.announced[member] = 0;
}

uint32_t node_member_format(const struct node *node, raft_member member)
{
    if (node->formats.announced[member] != 0) {
        return node->formats.announced[member];
    }
    size_t slot = find_slot(&node->formats.file, name_of(node, member));
    if (slot == CLUSTER_MEMBERS_MAX) {
        return 0;
    }
    /* Another data_dir under the same id may be on another machine, with another release. */
    const struct member_format *heard = &node->formats.file.members[slot];
    uint64_t admitted = raft_newest_config(node->raft)->incarnations[member];
    bool is_same = admitted == heard->incarnation || admitted == heard->admitted;
    return is_same ? (uint32_t)heard->format : 0;
}

/* ---- what the data_dir holds ---- */

/* The release of NODE_UNFENCED_FORMAT and its predecessor make the same checks at their start, so a
 * fence that stops one stops both. Where a rollback to that release is possible, it comes first. */
static int fence(struct node *node, unsigned format)
{
    struct data_dir *dir = node->options.data_dir;
    if (dir == NULL || format < DATA_DIR_FENCE_MIN || format <= dir->fence ||
        (format <= NODE_UNFENCED_FORMAT && node->formats.file.has_way_back)) {
        return 0;
    }
    int rc = data_dir_set_fence(dir, node_name(node, node->self), format);
    if (rc == 0) {
        log_info("node", "older releases refuse the data_dir from now on",
                 LOG_STR("event", "data_dir_fenced"), LOG_U64("format", format));
    }
    return rc;
}

static int note_used(struct node *node, unsigned format)
{
    int rc = format > node->formats.log ? fence(node, format) : 0;
    if (rc == 0 && format > node->formats.log) {
        node->formats.log = format;
    }
    return rc;
}

int node_note_format(struct node *node, struct bytes command)
{
    return command_is_of_newer_version(command) ? 0 : note_used(node, command_format(command));
}

int node_note_change_format(struct node *node, struct bytes change)
{
    return node_config_has_replicas(change) ? note_used(node, NODE_REPLICAS_FORMAT) : 0;
}

static unsigned stored_format(const struct store_meta *meta)
{
    bool has_replicas = node_config_has_replicas((struct bytes){meta->config, meta->config_size});
    return has_replicas && meta->command_format < NODE_REPLICAS_FORMAT ? NODE_REPLICAS_FORMAT
                                                                       : meta->command_format;
}

int node_note_snapshot_format(struct node *node, struct store *snapshot)
{
    struct store_meta meta;
    struct store_read *read;
    int rc = snapshot->ops->read_begin(snapshot, &read);
    if (rc != 0) {
        return rc;
    }
    rc = snapshot->ops->read_meta(read, &meta);
    snapshot->ops->read_end(read);
    if (rc != 0) {
        return rc;
    }
    return meta.command_format > COMMAND_FORMAT_VERSION ? ERR_VERSION
                                                        : note_used(node, stored_format(&meta));
}

/* A limit cannot take back a format that is in use. */
static unsigned announced_format(const struct node *node)
{
    const unsigned limit = node->options.max_format;
    const unsigned used = node_used_format(node);
    if (limit == 0 || limit >= COMMAND_FORMAT_VERSION) {
        return COMMAND_FORMAT_VERSION;
    }
    return limit > used ? limit : used;
}

int node_formats_init(struct node *node, char *error, size_t error_size)
{
    struct store_meta meta;
    chat_get_durable_meta(node->chat, &meta);
    node->formats.log = stored_format(&meta);
    struct data_dir *dir = node->options.data_dir;
    if (dir == NULL) {
        return 0;
    }
    struct format_file *file = &node->formats.file;
    int rc = format_file_read(dir, file);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        log_warn("node", "the members' formats cannot be read: they are learned again",
                 LOG_STR("event", "formats_damaged"), LOG_STR("reason", error_text(rc)));
    }
    /* The release without fences leaves such data, and was the first to keep a reserve. */
    bool has_run_here =
        dir->fence == 0 &&
        ((is_of_unfenced_release(node_used_format(node)) && dir->identity_mended[0] == '\0') ||
         (rc != 0 && data_dir_has_file(dir, DATA_DIR_RESERVE_NAME)));
    /* Until a member says that it has data already, or runs an older release. */
    if (rc == ERR_NOT_FOUND && !has_run_here && meta.applied_index == 0 &&
        wal_last_index(node->wal) == 0) {
        file->native_format = COMMAND_FORMAT_VERSION;
    }
    const bool is_limited = announced_format(node) < file->native_format;
    limit_native_format(file, announced_format(node));
    if (rc != 0 || is_limited || (has_run_here && !file->has_way_back)) {
        file->has_way_back |= has_run_here;
        save_file(node);
    }
    if (node->options.max_format != 0 && node->options.max_format < node_used_format(node)) {
        log_warn("node", "the data already has a newer format than cluster.max_format",
                 LOG_STR("event", "max_format_exceeded"),
                 LOG_U64("format", node_used_format(node)));
    }
    rc = fence(node, node_used_format(node));
    if (rc != 0) {
        snprintf(error, error_size, "the identity cannot be written: %s", error_text(rc));
    }
    return rc;
}

/* ---- what may be proposed ---- */

/* Looks at the end of the log, once: after a restart it may know more than the streams, since a
 * member may be down. */
static void search_log(struct node *node)
{
    raft_index index = wal_last_index(node->wal);
    uint64_t bytes = 0;
    node->formats.is_log_searched = true;
    for (uint32_t i = 0; i < NODE_SEARCH_ENTRIES_MAX && bytes < NODE_SEARCH_BYTES_MAX; i++) {
        struct wal_entry entry;
        if (index == 0 || index < wal_first_index(node->wal) ||
            wal_read(node->wal, index, &entry) != 0) {
            return;
        }
        if (entry.type == RAFT_ENTRY_COMMAND) {
            (void)node_note_format(node, entry.data);
        }
        bytes += entry.data.size;
        index--;
    }
}

unsigned node_used_format(const struct node *node)
{
    unsigned stored = chat_has_hooks(node->chat)           ? COMMAND_HOOK_FORMAT
                      : chat_has_files(node->chat)         ? COMMAND_FILE_FORMAT
                      : chat_has_conversations(node->chat) ? COMMAND_PRIVATE_FORMAT
                      : chat_has_accounts(node->chat)      ? COMMAND_ACCOUNT_FORMAT
                                                           : COMMAND_FORMAT_OLDEST;
    return stored > node->formats.log ? stored : node->formats.log;
}

static unsigned required_format(const struct node *node, unsigned used)
{
    const struct data_dir *dir = node->options.data_dir;
    /* The fence may be ahead of the log, whose newest entries can be replaced. */
    unsigned fenced = dir != NULL ? dir->fence : 0;
    unsigned stored = fenced > used ? fenced : used;
    /* The release of NODE_UNFENCED_FORMAT refuses every fence, and has left no note of the formats
     * that it used. */
    unsigned least = fenced != 0                       ? NODE_UNFENCED_FORMAT + 1
                     : node->formats.file.has_way_back ? NODE_UNFENCED_FORMAT
                                                       : NODE_CONVERTED_FORMAT;
    return stored > least ? stored : least;
}

void node_report_formats(const struct node *node, struct node_status *status)
{
    const struct raft_config *config = raft_newest_config(node->raft);
    unsigned used = node_used_format(node);
    status->announced_format = announced_format(node);
    unsigned usable =
        raft_has(config->voters, node->self) ? status->announced_format : COMMAND_FORMAT_VERSION;
    RAFT_FOR_EACH (i, config->voters | config->learners) {
        if (i == node->self) {
            continue;
        }
        uint32_t format = node_member_format(node, i);
        status->member_formats[i] = format;
        usable = format < usable && raft_has(config->voters, i) ? format : usable;
    }
    status->used_format = used;
    status->usable_format = usable > used ? usable : used;
    status->required_format = required_format(node, used);
    status->may_fence = node->formats.file.native_format >= COMMAND_TEAM_FORMAT &&
                        used < COMMAND_TEAM_FORMAT && status->usable_format >= COMMAND_TEAM_FORMAT;
}

bool node_may_use_team_format(const struct node *node)
{
    if (node_used_format(node) >= COMMAND_TEAM_FORMAT) {
        return true;
    }
    struct node_status status;
    node_report_formats(node, &status);
    return status.may_fence;
}

/* Sets `lagging` to a member that is not known to understand the format. A learner that does not
 * know it refuses the log and never votes, so it need not be asked. */
static bool members_understand(struct node *node, unsigned format, bool has_learners,
                               raft_member *lagging)
{
    const struct raft_config *config = raft_newest_config(node->raft);
    raft_member found = RAFT_NO_MEMBER;
    if (format <= node_used_format(node)) {
        return true;
    }
    RAFT_FOR_EACH (i, config->voters | (has_learners ? config->learners : 0)) {
        if (i != node->self && node_member_format(node, i) < format) {
            found = i;
        }
    }
    if (format > announced_format(node) && raft_has(config->voters, node->self)) {
        found = node->self;
    }
    if (found != RAFT_NO_MEMBER && !node->formats.is_log_searched) {
        search_log(node);
    }
    if (found == RAFT_NO_MEMBER || format <= node->formats.log) {
        return true;
    }
    *lagging = found;
    return false;
}

bool node_members_understand(struct node *node, unsigned format)
{
    raft_member lagging;
    return members_understand(node, format, false, &lagging);
}

raft_member node_find_lagging(struct node *node, unsigned format)
{
    raft_member lagging = RAFT_NO_MEMBER;
    (void)members_understand(node, format, false, &lagging);
    return lagging;
}

bool node_is_learner_too_old(const struct node *node, raft_member member)
{
    uint32_t format = node->formats.members[member];
    return format != 0 && format < node->formats.log &&
           !raft_has(raft_newest_config(node->raft)->voters, member);
}

bool node_refuse_too_new(struct node *node, struct node_request *request)
{
    if (members_understand(node, format_of(request), request->needs_learners, &request->lagging)) {
        return false;
    }
    node_finish_request(node, request, NODE_FORMAT_TOO_NEW);
    return true;
}

bool node_leader_understands(const struct node *node, const struct node_request *request)
{
    unsigned format = format_of(request);
    return format <= COMMAND_FORMAT_OLDEST ||
           format <= node->formats.members[node->leadership.leader];
}
