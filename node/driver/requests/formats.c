/* A member announces its newest format at the beginning of each stream, and this holds until it
 * announces another, across restarts too. A member that was rolled back unnoticed, while it was
 * down, loses nothing: it refuses the newer entries, and stays behind until it is upgraded again.
 */
#include "base/checksum.h"
#include "base/errors.h"
#include "base/log.h"
#include "chat/command_type.h"
#include "driver/node_internal.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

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

void node_note_member_format(struct node *node, const struct peer_event *hello)
{
    struct node_formats *formats = &node->formats;
    const raft_member member = hello->peer;
    const uint32_t format = hello->hello.command_format;
    const uint64_t incarnation = hello->hello.incarnation;
    formats->readable[member] = MAX(hello->hello.readable_format, format);
    struct member_format *slot = &formats->file.members[choose_slot(node, member)];
    const struct member_format heard = {name_of(node, member), incarnation,
                                        raft_newest_config(node->raft)->incarnations[member],
                                        format};
    if (slot->name != heard.name || slot->incarnation != incarnation || slot->format != format) {
        *slot = heard;
        save_file(node);
    }
}

void node_forget_member_format(struct node *node, raft_member member)
{
    node->formats.readable[member] = 0;
}

/* A limit cannot take back a format that is in use. */
static unsigned own_format(const struct node *node)
{
    const unsigned limit = node->options.max_format;
    return limit == 0 ? COMMAND_FORMAT_VERSION
                      : MIN(MAX(limit, node->formats.used), COMMAND_FORMAT_VERSION);
}

/* Returns what the member has last announced, also before a restart; 0: nothing. */
static uint32_t announced_format(const struct node *node, raft_member member)
{
    if (member == node->self) {
        return own_format(node);
    }
    size_t slot = find_slot(&node->formats.file, name_of(node, member));
    if (slot == CLUSTER_MEMBERS_MAX) {
        return 0;
    }
    /* Another data_dir under the same id may be on another machine, with another release. */
    const struct member_format *heard = &node->formats.file.members[slot];
    const uint64_t admitted = raft_newest_config(node->raft)->incarnations[member];
    const bool is_current = node->formats.readable[member] != 0 || admitted == heard->incarnation ||
                            admitted == heard->admitted;
    return is_current ? (uint32_t)heard->format : 0;
}

raft_member node_find_lagging(const struct node *node)
{
    const struct raft_config *config = raft_newest_config(node->raft);
    RAFT_FOR_EACH (i, config->voters | config->learners) {
        if (announced_format(node, i) < COMMAND_FORMAT_VERSION) {
            return i;
        }
    }
    return RAFT_NO_MEMBER;
}

bool node_is_member_too_old(const struct node *node, raft_member member)
{
    const uint32_t format = node->formats.readable[member];
    return format != 0 && format < node->formats.used;
}

/* ---- what the data_dir holds ---- */

static int fence(struct node *node, unsigned format)
{
    struct data_dir *dir = node->options.data_dir;
    if (dir == NULL || format < COMMAND_FORMAT_FLOOR || format <= dir->fence) {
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
    if (format <= node->formats.used) {
        return 0;
    }
    int rc = fence(node, format);
    if (rc == 0) {
        node->formats.used = format;
    }
    return rc;
}

int node_note_format(struct node *node, struct bytes command)
{
    return command_is_of_newer_version(command) ? 0 : note_used(node, command_format(command));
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
                                                        : note_used(node, meta.command_format);
}

int node_formats_init(struct node *node, char *error, size_t error_size)
{
    const unsigned stored = chat_command_format(node->chat);
    int rc = note_used(node, stored);
    if (rc != 0) {
        snprintf(error, error_size, "the identity cannot be written: %s", error_text(rc));
        return rc;
    }
    if (node->options.max_format != 0 && node->options.max_format < stored) {
        log_warn("node", "the data already has a newer format than cluster.max_format",
                 LOG_STR("event", "max_format_exceeded"), LOG_U64("format", stored));
    }
    struct data_dir *dir = node->options.data_dir;
    rc = dir != NULL ? format_file_read(dir, &node->formats.file) : 0;
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        log_warn("node", "the members' formats cannot be read: they are learned again",
                 LOG_STR("event", "formats_damaged"), LOG_STR("reason", error_text(rc)));
        save_file(node);
    }
    return 0;
}

void node_report_formats(const struct node *node, struct node_status *status)
{
    const struct raft_config *config = raft_newest_config(node->raft);
    RAFT_FOR_EACH (i, config->voters | config->learners) {
        status->member_formats[i] = i != node->self ? announced_format(node, i) : 0;
    }
    const struct data_dir *dir = node->options.data_dir;
    const unsigned used = node->formats.used;
    status->announced_format = own_format(node);
    status->used_format = used;
    /* The fence may be ahead of the log, whose newest entries can be replaced. */
    const unsigned fenced = dir != NULL ? dir->fence : 0;
    status->required_format = MAX(MAX(fenced, used), COMMAND_FORMAT_FLOOR);
    status->is_upgrade_unfinished = chat_command_format(node->chat) == COMMAND_FORMAT_FLOOR &&
                                    node_find_lagging(node) == RAFT_NO_MEMBER;
}

/* ---- what may be proposed ---- */

static unsigned format_of(const struct node_request *request)
{
    return command_format((struct bytes){request->command, request->command_size});
}

bool node_is_too_new(const struct node *node, struct node_request *request)
{
    const unsigned format = format_of(request);
    if (format <= COMMAND_FORMAT_FLOOR || format <= chat_command_format(node->chat)) {
        return false;
    }
    request->lagging = node_find_lagging(node);
    return !request->raises_format || request->lagging != RAFT_NO_MEMBER;
}

bool node_is_too_new_to_forward(const struct node *node, struct node_request *request)
{
    const unsigned format = format_of(request);
    request->lagging = node->leadership.leader;
    const unsigned readable = node->formats.readable[request->lagging];
    /* A leader of the previous release may leave its cluster below the floor. */
    const struct command_type *type =
        readable == COMMAND_FORMAT_FLOOR && node->formats.used < COMMAND_FORMAT_FLOOR
            ? command_type_of((struct bytes){request->command, request->command_size})
            : NULL;
    const bool may_destroy = type != NULL && type->destroys_below_floor;
    return may_destroy || (format > COMMAND_FORMAT_FLOOR && format > readable);
}
