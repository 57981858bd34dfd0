/* Encodes, decodes and checks values by their rows. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/records/record_type.h"

#include <string.h>

static bool is_zero(const struct record_field *field, const void *object)
{
    const void *member = (const char *)object + field->offset;
    return field->size_max == 0 ? *(const uint64_t *)member == 0
                                : ((const struct bytes *)member)->size == 0;
}

enum { LENGTHS = 5 };

/* Returns how many fields each of the value's encodings has, the shortest first. */
static size_t length_of(const struct record_value *row, size_t position)
{
    const size_t omitted[LENGTHS] = {row->optional_count, row->later_count, row->latest_counts[0],
                                     row->latest_counts[1]};
    return row->field_count - omitted[position];
}

void record_value_encode(const struct record_type *type, const void *value, struct buf *out)
{
    const struct record_value *row = &type->value;
    size_t position = 0;
    CHECK(row->fields != NULL);
    for (size_t i = length_of(row, 0); i < row->field_count; i++) {
        while (length_of(row, position) <= i && !is_zero(&row->fields[i], value)) {
            position++;
        }
    }
    record_encode(row->fields, length_of(row, position), value, out);
}

int record_value_decode(const struct record_type *type, struct bytes data, void *out)
{
    const struct record_value *row = &type->value;
    CHECK(row->fields != NULL);
    memset(out, 0, row->struct_size);
    int rc = data.size == 0 ? 0 : record_decode(row->fields, length_of(row, 0), data, out);
    for (size_t i = 1; rc != 0 && length_of(row, i - 1) < row->field_count; i++) {
        rc = record_decode(row->fields, length_of(row, i), data, out);
    }
    if (rc != 0 || (row->is_valid != NULL && !row->is_valid(out))) {
        memset(out, 0, row->struct_size);
        return ERR_CORRUPT;
    }
    return 0;
}

bool record_value_is_valid(const struct record_type *type, struct bytes data)
{
    const struct record_value *row = &type->value;
    if (row->fields == NULL) {
        return data.size > 0 && data.size <= row->size_max && data.size % row->unit == 0 &&
               (row->meaning != MEANS_MARK || bytes_equal(data, bytes_of_text("1")));
    }
    _Alignas(max_align_t) unsigned char memory[RECORD_STRUCT_BYTES_MAX];
    CHECK(row->struct_size <= sizeof(memory));
    return data.size > 0 && record_value_decode(type, data, memory) == 0;
}

bool record_value_find(const struct record_type *type, struct bytes data,
                       enum record_meaning meaning, size_t index, void *out)
{
    const struct record_value *row = &type->value;
    if (row->fields == NULL && row->meaning == meaning && meaning != MEANS_LIFE && index == 0) {
        memcpy(out, &data, sizeof(data));
        return true;
    }
    for (size_t i = 0; row->fields != NULL && i < row->field_count; i++) {
        _Alignas(max_align_t) unsigned char memory[RECORD_STRUCT_BYTES_MAX];
        if (row->fields[i].meaning == meaning && index-- == 0 &&
            record_value_decode(type, data, memory) == 0) {
            memcpy(out, memory + row->fields[i].offset,
                   meaning == MEANS_LIFE ? sizeof(uint64_t) : sizeof(data));
            return true;
        }
    }
    return false;
}
