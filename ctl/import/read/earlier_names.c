/* Spells the names in a record as earlier releases have read them. */
#include "import/read/earlier_names.h"

#include "base/errors.h"
#include "base/unconst.h"

#include <iconv.h>

static const char *const name_members[] = {"username", "user",    "name",           "team",
                                           "channel",  "members", "channel_members"};

static void append_converted(struct buf *out, iconv_t converter, const uint8_t *byte)
{
    char converted[4];
    char *from = unconst(byte);
    char *to = converted;
    size_t left = 1;
    size_t space = sizeof(converted);
    if (iconv(converter, &from, &left, &to, &space) == 0) {
        buf_append(out, converted, sizeof(converted) - space);
    } else {
        buf_append_text(out, "\uFFFD");
    }
}

void earlier_names_decode(struct buf *out, struct bytes text)
{
    iconv_t converter = iconv_open("UTF-8", "CP1252");
    if ((intptr_t)converter == -1) {
        out->failed = true;
        return;
    }
    const uint8_t *data = text.data;
    for (size_t at = 0; at < text.size;) {
        const size_t size = bytes_utf8_character((struct bytes){data + at, text.size - at});
        if (size > 0) {
            buf_append(out, data + at, size);
            at += size;
        } else {
            append_converted(out, converter, &data[at++]);
        }
    }
    iconv_close(converter);
}

/* The parser limits the depth. */
int earlier_names_restore(json_t *record, json_t *earlier)
{
    for (size_t i = 0; i < sizeof(name_members) / sizeof(name_members[0]); i++) {
        json_t *name = json_object_get(earlier, name_members[i]);
        const bool is_name = name != NULL && !json_is_object(name);
        if (is_name && json_object_set(record, name_members[i], name) != 0) {
            return ERR_NOMEM;
        }
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < json_array_size(record); i++) {
        rc = earlier_names_restore(json_array_get(record, i), json_array_get(earlier, i));
    }
    for (void *at = json_object_iter(record); rc == 0 && at != NULL;
         at = json_object_iter_next(record, at)) {
        rc = earlier_names_restore(json_object_iter_value(at),
                                   json_object_get(earlier, json_object_iter_key(at)));
    }
    return rc;
}
