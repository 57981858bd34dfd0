/* The encoding of an origin. Integers are little-endian. */
#include "backups/origin.h"

#include "base/errors.h"

void origin_encode(const struct origin *origin, struct buf *out)
{
    buf_append_u64(out, origin->parent);
    buf_append_u64(out, origin->node);
    buf_append_u64(out, origin->tag);
    buf_append(out, origin->host, sizeof(origin->host) - 1);
    buf_append_byte(out, origin->witness_count);
    for (size_t i = 0; i < origin->witness_count; i++) {
        const struct witness *witness = &origin->witnesses[i];
        buf_append_u64(out, witness->channel_number);
        buf_append_u64(out, witness->sequence);
        buf_append_u64(out, (uint64_t)witness->timestamp_ms);
        buf_append_u16(out, witness->id_size);
        buf_append(out, witness->id, witness->id_size);
    }
}

int origin_decode(struct bytes_reader *reader, struct origin *out)
{
    struct origin origin = {.is_known = true};
    part_take(reader, &origin.parent, sizeof(origin.parent));
    part_take(reader, &origin.node, sizeof(origin.node));
    part_take(reader, &origin.tag, sizeof(origin.tag));
    part_take(reader, origin.host, sizeof(origin.host) - 1);
    part_take(reader, &origin.witness_count, sizeof(origin.witness_count));
    reader->failed |= origin.witness_count > ORIGIN_WITNESSES_MAX;
    for (size_t i = 0; i < origin.witness_count && !reader->failed; i++) {
        struct witness *witness = &origin.witnesses[i];
        part_take(reader, &witness->channel_number, sizeof(witness->channel_number));
        part_take(reader, &witness->sequence, sizeof(witness->sequence));
        part_take(reader, &witness->timestamp_ms, sizeof(witness->timestamp_ms));
        part_take(reader, &witness->id_size, sizeof(witness->id_size));
        reader->failed |= witness->id_size == 0 || witness->id_size > sizeof(witness->id);
        part_take(reader, witness->id, witness->id_size);
    }
    if (reader->failed) {
        return ERR_CORRUPT;
    }
    for (char *at = origin.host; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~' || *at == '"' || *at == '\\') {
            *at = '?';
        }
    }
    *out = origin;
    return 0;
}

int origin_read(struct backups *backups, const struct run *run, struct origin *out)
{
    SCOPED(buf) data = {};
    *out = (struct origin){0};
    int rc = part_read(backups, run, RUN_ORIGIN, &data);
    if (rc == 0) {
        struct bytes_reader reader = bytes_reader_of(buf_bytes(&data));
        rc = origin_decode(&reader, out);
    }
    return rc == ERR_CORRUPT ? 0 : rc;
}
