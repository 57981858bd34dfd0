/* Reads and writes the cursors of event streams. */
#include "cursor.h"

#include "base/decimal.h"
#include "base/errors.h"
#include "base/percent.h"
#include "http1/http_head.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SEQUENCE_DIGITS_MAX 20

static int refuse(const char *text, const char **fault)
{
    *fault = text;
    return ERR_INVALID;
}

/* Takes the text up to the next separator. */
static struct bytes take_part(struct bytes *rest, char separator)
{
    const char *data = rest->data;
    const char *end = rest->size > 0 ? memchr(data, separator, rest->size) : NULL;
    size_t size = end != NULL ? (size_t)(end - data) : rest->size;
    size_t taken = end != NULL ? size + 1 : size;
    *rest = (struct bytes){taken > 0 ? data + taken : data, rest->size - taken};
    return (struct bytes){data, size};
}

/* ---- channels ---- */

static struct cursor_channel *find(struct cursor *cursor, const char *channel_id)
{
    for (size_t i = 0; i < cursor->count; i++) {
        if (strcmp(cursor->channels[i].channel_id, channel_id) == 0) {
            return &cursor->channels[i];
        }
    }
    return NULL;
}

static int add_channel(struct cursor *cursor, struct bytes value, const char **fault)
{
    SCOPED(buf) id = {}, encoded = {};
    if (!http_decode_value(value, &id) || (id.size > 0 && memchr(id.data, 0, id.size) != NULL) ||
        !bytes_is_utf8(buf_bytes(&id))) {
        return refuse("channel: not UTF-8, or a faulty percent sign", fault);
    }
    if (id.size == 0 && !buf_failed(&id)) {
        return refuse("channel: empty", fault);
    }
    if (find(cursor, buf_text(&id)) != NULL) {
        return refuse("channel: one is given twice", fault);
    }
    if (cursor->count == CURSOR_CHANNELS_MAX) {
        return refuse("channel: at most 32 in one stream", fault);
    }
    percent_append(&encoded, bytes_of_text(buf_text(&id)));
    if (buf_failed(&id) || buf_failed(&encoded)) {
        return ERR_NOMEM;
    }
    struct cursor_channel *channel = &cursor->channels[cursor->count++];
    channel->channel_id = strdup(buf_text(&id));
    channel->encoded = strdup(buf_text(&encoded));
    return channel->channel_id != NULL && channel->encoded != NULL ? 0 : ERR_NOMEM;
}

/* The largest text that the cursor can become. */
static size_t size_max(const struct cursor *cursor)
{
    size_t size = CLUSTER_ID_HEX_BYTES;
    for (size_t i = 0; i < cursor->count; i++) {
        size += strlen(cursor->channels[i].encoded) + SEQUENCE_DIGITS_MAX + strlen(";=");
    }
    return size;
}

int cursor_parse(struct bytes query, struct cursor *out, const char **fault)
{
    bool may_have_after = false;
    *out = (struct cursor){0};
    while (query.size > 0) {
        struct bytes value = take_part(&query, '&');
        struct bytes name = take_part(&value, '=');
        if (bytes_equal(name, bytes_of_text("channel"))) {
            int rc = add_channel(out, value, fault);
            if (rc != 0) {
                return rc;
            }
            may_have_after = true;
        } else if (bytes_equal(name, bytes_of_text("after"))) {
            if (!may_have_after) {
                return refuse("after: must follow its channel, once", fault);
            }
            if (!decimal_parse(value, UINT64_MAX, &out->channels[out->count - 1].sequence)) {
                return refuse("after: not a sequence", fault);
            }
            may_have_after = false;
        }
    }
    if (out->count == 0) {
        return refuse("channel: name at least one", fault);
    }
    return size_max(out) <= CURSOR_BYTES_MAX
               ? 0
               : refuse("channel: the names are too long together: 4 KiB is the limit", fault);
}

/* ---- texts ---- */

static int resume_channel(struct cursor *cursor, struct bytes part, const char **fault)
{
    struct bytes name = take_part(&part, '=');
    uint64_t sequence;
    SCOPED(buf) id = {};
    if (!decimal_parse(part, UINT64_MAX, &sequence) || !http_decode(name, &id)) {
        return refuse("Last-Event-ID: not one of this node's", fault);
    }
    struct cursor_channel *channel = find(cursor, buf_text(&id));
    if (channel != NULL) {
        channel->sequence = sequence;
    }
    return buf_failed(&id) ? ERR_NOMEM : 0;
}

static bool is_cluster_id(struct bytes text)
{
    const unsigned char *data = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (!isxdigit(data[i])) {
            return false;
        }
    }
    return text.size == CLUSTER_ID_HEX_BYTES;
}

int cursor_resume(struct cursor *cursor, struct bytes text, const char **fault)
{
    struct bytes cluster_id = take_part(&text, ';');
    if (!is_cluster_id(cluster_id)) {
        return refuse("Last-Event-ID: not one of this node's", fault);
    }
    memcpy(cursor->cluster_id, cluster_id.data, cluster_id.size);
    cursor->cluster_id[cluster_id.size] = '\0';
    int rc = 0;
    while (rc == 0 && text.size > 0) {
        rc = resume_channel(cursor, take_part(&text, ';'), fault);
    }
    return rc;
}

void cursor_append(const struct cursor *cursor, struct buf *out)
{
    buf_append_text(out, cursor->cluster_id);
    for (size_t i = 0; i < cursor->count; i++) {
        buf_printf(out, ";%s=%" PRIu64, cursor->channels[i].encoded, cursor->channels[i].sequence);
    }
}

void cursor_finish(struct cursor *cursor)
{
    for (size_t i = 0; i < cursor->count; i++) {
        free(cursor->channels[i].channel_id);
        free(cursor->channels[i].encoded);
    }
    *cursor = (struct cursor){0};
}
