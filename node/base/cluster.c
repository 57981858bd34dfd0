/* The text form of a cluster's id, and the records of its members. */
#include "base/cluster.h"

#include "base/buf.h"
#include "base/hex.h"

#include <pthread.h>
#include <stdlib.h>

/* Records are few and never freed: membership changes by an operator's hand. */
struct record {
    struct cluster_member member;
    struct record *next;
    char texts[];
};

static pthread_mutex_t records_lock = PTHREAD_MUTEX_INITIALIZER;
static struct record *records; /* newest first */
static unsigned record_count;

static bool is_same(const struct cluster_member *a, const struct cluster_member *b)
{
    return strcmp(a->node_id, b->node_id) == 0 && strcmp(a->raft_addr, b->raft_addr) == 0 &&
           strcmp(a->grpc_addr, b->grpc_addr) == 0 && strcmp(a->http_addr, b->http_addr) == 0;
}

static const char *put_text(char **at, const char *text)
{
    size_t size = strlen(text) + 1;
    char *copy = memcpy(*at, text, size);
    *at += size;
    return copy;
}

static const struct record *add_record(const struct cluster_member *member)
{
    size_t size = strlen(member->node_id) + strlen(member->raft_addr) + strlen(member->grpc_addr) +
                  strlen(member->http_addr) + 4;
    struct record *record =
        record_count < CLUSTER_RECORDS_MAX ? malloc(sizeof(*record) + size) : NULL;
    if (record == NULL) {
        return NULL;
    }
    char *at = record->texts;
    record->member.node_id = put_text(&at, member->node_id);
    record->member.raft_addr = put_text(&at, member->raft_addr);
    record->member.grpc_addr = put_text(&at, member->grpc_addr);
    record->member.http_addr = put_text(&at, member->http_addr);
    record->next = records;
    records = record;
    record_count++;
    return record;
}

const struct cluster_member *cluster_member_intern(const struct cluster_member *member)
{
    const struct cluster_member whole = {
        .node_id = member->node_id,
        .raft_addr = member->raft_addr == NULL ? "" : member->raft_addr,
        .grpc_addr = member->grpc_addr == NULL ? "" : member->grpc_addr,
        .http_addr = member->http_addr == NULL ? "" : member->http_addr,
    };
    pthread_mutex_lock(&records_lock);
    const struct record *record = records;
    while (record != NULL && !is_same(&record->member, &whole)) {
        record = record->next;
    }
    if (record == NULL) {
        record = add_record(&whole);
    }
    pthread_mutex_unlock(&records_lock);
    return record == NULL ? NULL : &record->member;
}

bool cluster_records_are_scarce(void)
{
    pthread_mutex_lock(&records_lock);
    bool are_scarce = record_count >= CLUSTER_RECORDS_MAX / 2;
    pthread_mutex_unlock(&records_lock);
    return are_scarce;
}

/* 64 bits: the time in ticks, and above it a mark that one random id in 16 million has too. */
enum { RESTORED_TICK_MS = 4, RESTORED_TIME_BITS = 40, RESTORED_MARK = 0xed579e };
#define RESTORED_TIME_MASK ((UINT64_C(1) << RESTORED_TIME_BITS) - 1)

void cluster_id_mark_restored(uint8_t cluster_id[CLUSTER_ID_BYTES], uint64_t unix_ms)
{
    const uint64_t ticks = (unix_ms / RESTORED_TICK_MS) & RESTORED_TIME_MASK;
    store_u64(cluster_id, (uint64_t)RESTORED_MARK << RESTORED_TIME_BITS | ticks);
}

uint64_t cluster_id_restored_ms(const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    const uint64_t half = load_u64(cluster_id);
    return half >> RESTORED_TIME_BITS == RESTORED_MARK
               ? (half & RESTORED_TIME_MASK) * RESTORED_TICK_MS
               : 0;
}

void cluster_id_to_hex(const uint8_t cluster_id[CLUSTER_ID_BYTES],
                       char out[CLUSTER_ID_HEX_BYTES + 1])
{
    hex_write(cluster_id, CLUSTER_ID_BYTES, out);
}
