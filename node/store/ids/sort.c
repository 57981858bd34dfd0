/* Sorts the client ids of a batch in linear time: they come by channel, and digests are spread
 * evenly. */
#include "store/ids/sort.h"

#include "base/errors.h"

#include <stdlib.h>
#include <string.h>

enum { INSERTED_MAX = 16, BUCKET_BITS_MAX = 16, PREFETCH_MESSAGES = 16 };

static int compare_entries(const void *a, const void *b)
{
    return (int)id_entry_is_before(b, a) - (int)id_entry_is_before(a, b);
}

static void sort_by_comparing(struct id_entry *entries, size_t count)
{
    if (count > INSERTED_MAX) {
        qsort(entries, count, sizeof(*entries), compare_entries);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        const struct id_entry entry = entries[i];
        size_t at = i;
        for (; at > 0 && id_entry_is_before(&entry, &entries[at - 1]); at--) {
            entries[at] = entries[at - 1];
        }
        entries[at] = entry;
    }
}

/* Distributes one channel's ids by the first bits of their digests. `ends` has a slot for each id.
 */
static void sort_channel(const struct id_entry *from, size_t count, size_t *ends,
                         struct id_entry *to)
{
    if (count == 1) {
        *to = *from;
        return;
    }
    unsigned bits = 63 - (unsigned)__builtin_clzll(count);
    bits = bits < BUCKET_BITS_MAX ? bits : BUCKET_BITS_MAX;
    size_t buckets = (size_t)1 << bits;
    memset(ends, 0, buckets * sizeof(*ends));
    for (size_t i = 0; i < count; i++) {
        ends[from[i].high >> (64 - bits)]++;
    }
    for (size_t i = 0, begin = 0; i < buckets; i++) {
        size_t size = ends[i];
        ends[i] = begin;
        begin += size;
    }
    for (size_t i = 0; i < count; i++) {
        to[ends[from[i].high >> (64 - bits)]++] = from[i];
    }
    for (size_t i = 0, begin = 0; i < buckets; begin = ends[i++]) {
        sort_by_comparing(to + begin, ends[i] - begin);
    }
}

/* Interleaves the ids of trimmed messages with the others, by channel. Returns the count. */
static size_t gather(const struct store_batch *batch, struct id_entry *out)
{
    size_t count = 0;
    size_t trimmed = 0;
    for (size_t i = 0; i <= batch->message_count; i++) {
        const struct store_message *row = i < batch->message_count ? &batch->messages[i] : NULL;
        if (i + PREFETCH_MESSAGES < batch->message_count) {
            message_prefetch(batch->messages[i + PREFETCH_MESSAGES].message);
        }
        while (trimmed < batch->client_id_count &&
               (row == NULL || batch->client_ids[trimmed].channel_number <= row->channel_number)) {
            const struct store_client_id *id = &batch->client_ids[trimmed++];
            out[count++] = id_entry_of(id->channel_number, &id->digest, id->sequence);
        }
        if (row != NULL && row->message->client_id_size > 0) {
            out[count++] =
                id_entry_of(row->channel_number, &row->client_id, row->message->sequence);
        }
    }
    return count;
}

static void sort_entries(const struct id_entry *from, size_t count, size_t *ends,
                         struct id_entry *to)
{
    bool is_by_channel = true;
    for (size_t begin = 0, end = 1; end <= count; end++) {
        if (end == count || from[end].channel_number != from[begin].channel_number) {
            is_by_channel &= end == count || from[end].channel_number > from[begin].channel_number;
            sort_channel(from + begin, end - begin, ends, to + begin);
            begin = end;
        }
    }
    if (!is_by_channel) {
        sort_by_comparing(to,
                          count); /* a batch may list the ids of trimmed messages in any order */
    }
}

int id_sort_batch(const struct store_batch *batch, struct id_entry **out, size_t *out_count)
{
    size_t count_max = batch->message_count + batch->client_id_count + 1;
    struct id_entry *gathered = malloc(count_max * sizeof(*gathered));
    struct id_entry *sorted = calloc(count_max, sizeof(*sorted));
    size_t *ends = malloc(count_max * sizeof(*ends));
    int rc = gathered != NULL && sorted != NULL && ends != NULL ? 0 : ERR_NOMEM;
    if (rc == 0) {
        *out_count = gather(batch, gathered);
        sort_entries(gathered, *out_count, ends, sorted);
        *out = sorted;
    } else {
        free(sorted);
    }
    free(ends);
    free(gathered);
    return rc;
}
