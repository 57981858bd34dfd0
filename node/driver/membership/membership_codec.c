/* Membership on disk: config changes in the log, and the config that the store keeps. */
#include "base/bytes_reader.h"
#include "base/errors.h"
#include "driver/node_internal.h"

#include <assert.h>
#include <string.h>

/* Format 1: u8 version, u8 kind, 16 bytes of cluster id, u8 count, then for each member a u16
 * length, its node id, and a u64 incarnation. An ADMIT has one member.
 * Format 2 has for each member in addition u8 role, u64 joined, and three addresses and the node id
 * that it replaces, each with a u16 length. It is used once members have changed: so a cluster
 * whose members never did can be read by older versions. Members are sorted by node id.
 * Format 3 is format 2 with a third role, and is used while there is a replica. Releases without
 * replicas refuse it, so none of them can take a replica for a learner and promote it. */
#define FORMAT_PLAIN 1
#define FORMAT_ADDRESSES 2
#define FORMAT_REPLICAS 3
#define KIND_GENESIS 1
#define KIND_ADMIT 2
#define KIND_CONFIG 3
#define KIND_MEMBERS 4
#define ROLE_LEARNER 0
#define ROLE_VOTER 1
#define ROLE_REPLICA 2

static_assert(RAFT_ENTRY_BYTES_MAX == WAL_ENTRY_BYTES_MAX, "what peers may send, the log takes");
static_assert(NODE_CONFIG_BYTES_MAX <= STORE_CONFIG_BYTES_MAX, "the store keeps any membership");
static_assert(NODE_CONFIG_BYTES_MAX <= SNAPSHOT_CONFIG_BYTES_MAX, "a snapshot holds it");

/* ---- encoding ---- */

static void append_text(struct buf *out, const char *text)
{
    buf_append_u16(out, (uint16_t)strlen(text));
    buf_append_text(out, text);
}

static void append_head(struct buf *out, uint8_t version, uint8_t kind, const uint8_t *cluster_id,
                        int count)
{
    buf_append_byte(out, version);
    buf_append_byte(out, kind);
    buf_append(out, cluster_id, CLUSTER_ID_BYTES);
    buf_append_byte(out, (uint8_t)count);
}

static void append_plain(const struct node *node, raft_member member, uint64_t incarnation,
                         struct buf *out)
{
    append_text(out, node_name(node, member));
    buf_append_u64(out, incarnation);
}

static void append_with_addresses(const struct node *node, const struct raft_config *config,
                                  raft_member member, struct buf *out)
{
    const struct cluster_member *who = node_record(node, config, member);
    append_plain(node, member, config->incarnations[member], out);
    buf_append_byte(out, raft_has(config->voters, member)     ? ROLE_VOTER
                         : raft_has(config->replicas, member) ? ROLE_REPLICA
                                                              : ROLE_LEARNER);
    buf_append_u64(out, config->joined[member]);
    append_text(out, who->raft_addr);
    append_text(out, who->grpc_addr);
    append_text(out, who->http_addr);
    append_text(out, node_name(node, (raft_member)config->replaces[member] - 1));
}

/* All nodes encode the same, whatever numbers they have given. Returns how many there are. */
static int sort_members(const struct node *node, uint32_t members, raft_member *sorted)
{
    int count = 0;
    for (raft_member member = 0; member < CLUSTER_MEMBERS_MAX; member++) {
        if ((members >> member & 1u) == 0) {
            continue;
        }
        int at = count++;
        for (; at > 0 && strcmp(node_name(node, sorted[at - 1]), node_name(node, member)) > 0;
             at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = member;
    }
    return count;
}

static void append_config(const struct node *node, uint8_t kind, const struct raft_config *config,
                          struct buf *out)
{
    raft_member sorted[CLUSTER_MEMBERS_MAX];
    int count = sort_members(node, raft_config_members(config), sorted);
    bool has_addresses = kind == KIND_MEMBERS || config->has_addresses;
    uint8_t version = config->replicas != 0 ? FORMAT_REPLICAS
                      : has_addresses       ? FORMAT_ADDRESSES
                                            : FORMAT_PLAIN;
    append_head(out, version, kind, config->cluster_id, count);
    for (int i = 0; i < count; i++) {
        if (has_addresses) {
            append_with_addresses(node, config, sorted[i], out);
        } else {
            append_plain(node, sorted[i], config->incarnations[sorted[i]], out);
        }
    }
}

void node_change_encode(const struct node *node, const struct raft_change *change, struct buf *out)
{
    static const uint8_t no_cluster_id[CLUSTER_ID_BYTES];
    struct raft_config config = change->config;
    switch (change->kind) {
    case RAFT_CHANGE_GENESIS:
        for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
            config.voters |= (uint32_t)(config.incarnations[i] != 0) << i;
        }
        append_config(node, KIND_GENESIS, &config, out);
        return;
    case RAFT_CHANGE_MEMBERS:
        append_config(node, KIND_MEMBERS, &config, out);
        return;
    case RAFT_CHANGE_ADMIT:
        append_head(out, FORMAT_PLAIN, KIND_ADMIT, no_cluster_id, 1);
        append_plain(node, change->member, change->incarnation, out);
        return;
    }
}

void node_config_encode(const struct node *node, const struct raft_config *config, struct buf *out)
{
    append_config(node, KIND_CONFIG, config, out);
}

int node_config_of_genesis(struct bytes data, struct buf *out, uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    const uint8_t *head = data.data;
    if (data.size <= 2 + CLUSTER_ID_BYTES || head[1] != KIND_GENESIS) {
        return ERR_CORRUPT;
    }
    buf_append_byte(out, head[0]);
    buf_append_byte(out, KIND_CONFIG);
    buf_append(out, head + 2, data.size - 2);
    memcpy(cluster_id, head + 2, CLUSTER_ID_BYTES);
    return buf_failed(out) ? ERR_NOMEM : 0;
}

/* ---- decoding ---- */

static struct bytes take_text(struct bytes_reader *reader)
{
    const uint8_t *size = bytes_reader_take(reader, 2);
    const uint8_t *text = size == NULL ? NULL : bytes_reader_take(reader, load_u16(size));
    return (struct bytes){text, text == NULL ? 0 : load_u16(size)};
}

/* Copies the text with a NUL. Returns false if it has one inside, or is too long. */
static bool copy_text(struct bytes text, char out[CLUSTER_ADDRESS_BYTES_MAX + 1])
{
    if (text.data == NULL || text.size > CLUSTER_ADDRESS_BYTES_MAX) {
        return false;
    }
    memcpy(out, text.data, text.size);
    out[text.size] = '\0';
    return strlen(out) == text.size;
}

/* What a member of format 2 has behind its incarnation. */
static int parse_addresses(struct node *node, struct bytes_reader *reader, raft_member member,
                           struct raft_config *config)
{
    const uint8_t *role = bytes_reader_take(reader, 1);
    const uint8_t *joined = bytes_reader_take(reader, 8);
    char texts[3][CLUSTER_ADDRESS_BYTES_MAX + 1];
    for (int i = 0; i < 3; i++) {
        if (!copy_text(take_text(reader), texts[i])) {
            return ERR_CORRUPT;
        }
    }
    struct bytes replaced = take_text(reader);
    if (replaced.data == NULL || *role > ROLE_REPLICA) {
        return ERR_CORRUPT;
    }
    raft_member old = replaced.size == 0 ? RAFT_NO_MEMBER : node_seat_member(node, replaced);
    config->who[member] = cluster_member_intern(&(struct cluster_member){
        .node_id = node_name(node, member),
        .raft_addr = texts[0],
        .grpc_addr = texts[1],
        .http_addr = texts[2],
    });
    if (config->who[member] == NULL || (replaced.size > 0 && old == RAFT_NO_MEMBER)) {
        return ERR_FULL;
    }
    uint32_t *set = *role == ROLE_VOTER ? &config->voters : &config->learners;
    *set |= 1u << member;
    config->replicas |= (uint32_t)(*role == ROLE_REPLICA) << member;
    config->joined[member] = load_u64(joined);
    config->replaces[member] = (uint8_t)(old + 1);
    return 0;
}

/* `*last` is the last member that was named. */
static int parse(struct node *node, struct bytes data, uint8_t *kind, struct raft_config *config,
                 raft_member *last)
{
    struct bytes_reader reader = bytes_reader_of(data);
    const uint8_t *head = bytes_reader_take(&reader, 2);
    if (head == NULL) {
        return ERR_CORRUPT;
    }
    if (head[0] > FORMAT_REPLICAS) {
        return ERR_VERSION;
    }
    config->has_addresses = head[0] >= FORMAT_ADDRESSES;
    const uint8_t *id = bytes_reader_take(&reader, CLUSTER_ID_BYTES);
    const uint8_t *count = bytes_reader_take(&reader, 1);
    if (count == NULL) {
        return ERR_CORRUPT;
    }
    *kind = head[1];
    memcpy(config->cluster_id, id, CLUSTER_ID_BYTES);
    for (int i = 0; i < *count; i++) {
        struct bytes name = take_text(&reader);
        const uint8_t *incarnation = bytes_reader_take(&reader, 8);
        if (incarnation == NULL || name.size == 0) {
            return ERR_CORRUPT;
        }
        raft_member member = node_seat_member(node, name);
        if (member == RAFT_NO_MEMBER) {
            return ERR_FULL;
        }
        if ((raft_config_members(config) >> member & 1u) != 0) {
            return ERR_CORRUPT;
        }
        config->incarnations[member] = load_u64(incarnation);
        *last = member;
        int rc = 0;
        if (config->has_addresses) {
            rc = parse_addresses(node, &reader, member, config);
        } else {
            config->voters |= 1u << member;
            config->joined[member] = 1;
        }
        if (rc != 0) {
            return rc;
        }
    }
    bool is_format_right = (config->replicas != 0) == (head[0] == FORMAT_REPLICAS);
    return bytes_reader_left(&reader) == 0 && is_format_right ? 0 : ERR_CORRUPT;
}

int node_change_decode(struct node *node, struct bytes data, struct raft_change *out)
{
    struct raft_change change = {.member = RAFT_NO_MEMBER};
    uint8_t kind = 0;
    raft_member last = RAFT_NO_MEMBER;
    int rc = parse(node, data, &kind, &change.config, &last);
    if (rc != 0) {
        return rc;
    }
    if (kind == KIND_GENESIS) {
        change.kind = RAFT_CHANGE_GENESIS;
    } else if (kind == KIND_ADMIT && last != RAFT_NO_MEMBER) {
        change.kind = RAFT_CHANGE_ADMIT;
        change.member = last;
        change.incarnation = change.config.incarnations[last];
    } else if (kind == KIND_MEMBERS && change.config.has_addresses) {
        change.kind = RAFT_CHANGE_MEMBERS;
        change.config.is_founded = true;
    } else {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}

int node_config_decode(struct node *node, struct bytes data, struct raft_config *out)
{
    struct raft_config config = {.is_founded = true};
    uint8_t kind = 0;
    raft_member last = RAFT_NO_MEMBER;
    int rc = parse(node, data, &kind, &config, &last);
    if (rc != 0) {
        return rc;
    }
    if (kind != KIND_CONFIG) {
        return ERR_CORRUPT;
    }
    *out = config;
    return 0;
}
