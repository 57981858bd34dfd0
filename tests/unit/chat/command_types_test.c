/* Tests of all rows of commands and options (chat/command_type.h, chat/command_options.h). */
#include "chat/command_type.h"

#include "base/errors.h"
#include "chat/command_fields.h"
#include "chat/command_options.h"
#include "store/message_extras.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define LAST_FORMAT_WITH_FIELDS 10

/* Returns the text between two marks in a file of the repository. Valid until the next call. */
static const char *read_part(const char *path, const char *begin, const char *end)
{
    static char text[1 << 16];
    FILE *file = fopen(path, "r");
    CHECK(file != NULL);
    size_t size = fread(text, 1, sizeof(text) - 1, file);
    assert_true(feof(file));
    assert_int_equal(fclose(file), 0);
    text[size] = '\0';
    char *part = strstr(text, begin);
    assert_non_null(part);
    char *rest = strstr(part + strlen(begin), end);
    assert_non_null(rest);
    *rest = '\0';
    return part;
}

static size_t count_of(const char *text, const char *part)
{
    size_t count = 0;
    for (const char *at = strstr(text, part); at != NULL; at = strstr(at + 1, part)) {
        count++;
    }
    return count;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("missing: %s", part);
    }
}

static void test_numbers_and_names_are_unique(void **state)
{
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        assert_in_range(type->number, 1, UINT8_MAX);
        assert_ptr_equal(command_type_find(type->number), type);
        for (size_t j = 0; j < i; j++) {
            assert_string_not_equal(command_type_at(j)->name, type->name);
        }
    }
    assert_null(command_type_find(0));
    assert_null(command_type_find(UINT8_MAX));
}

static void test_every_kind_has_a_row_of_its_name(void **state)
{
    const char *kinds = read_part(TESTS_DIR "/../node/chat/command.h", "enum command_kind {", "};");
    const struct command_type *type;
    size_t count = 0;
    for (; (type = command_type_at(count)) != NULL; count++) {
        char line[96];
        (void)snprintf(line, sizeof(line), "COMMAND_%s = %u,", type->name, type->number);
        for (char *at = line; *at != '\0'; at++) {
            *at = (char)toupper((unsigned char)*at);
        }
        assert_has(kinds, line);
    }
    assert_int_equal(count_of(kinds, "\n    COMMAND_"), count);
}

static void test_every_row_is_complete(void **state)
{
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        assert_in_range(type->format, COMMAND_FORMAT_OLDEST, COMMAND_FORMAT_VERSION);
        assert_true(type->check != NULL);
        assert_true(type->apply != NULL);
        assert_true(type->footprint != NULL);
        /* The first field's size also marks the options. */
        assert_true(command_field_count(type) > 0 || type->number == COMMAND_SEND_MESSAGES);
        for (size_t j = 0; j < command_field_count(type); j++) {
            assert_in_range(type->fields[j].size_max, 1, COMMAND_PAYLOAD_BYTES_MAX);
        }
    }
}

/* Without `describe`, `-dump-log` would print the raw value, with any secret in it. */
static void test_a_later_kind_has_one_value_and_describes_it(void **state)
{
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        if (type->format > LAST_FORMAT_WITH_FIELDS || type->number == COMMAND_PUSH) {
            assert_int_equal(command_field_count(type), 1);
            assert_string_equal(type->fields[0].name, "value");
            assert_int_equal(type->head, COMMAND_HEAD_NONE);
            assert_true(type->describe != NULL);
        }
    }
}

/* A forwarded command reaches these functions before any check. */
static void test_every_row_takes_a_command_with_empty_fields(void **state)
{
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        if (type->number == COMMAND_SEND_MESSAGES) {
            continue; /* an empty one does not decode */
        }
        struct buf encoded = {0};
        struct buf text = {0};
        struct command command;
        command_encode(&(struct command){.kind = type->number}, &encoded);
        assert_int_equal(command_format(buf_bytes(&encoded)), type->format);
        assert_ptr_equal(command_type_of(buf_bytes(&encoded)), type);
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        assert_true(type->footprint(&command).rows > 0);
        command_describe(buf_bytes(&encoded), &text);
        assert_true(text.size > strlen(type->name));
        assert_memory_equal(text.data, type->name, strlen(type->name));
        buf_finish(&encoded);
        buf_finish(&text);
    }
}

static void test_the_manual_lists_every_kind_with_its_format(void **state)
{
    const char *table = read_part(TESTS_DIR "/../docs/design/formats.md", "## Kinds", "\n## ");
    const struct command_type *type;
    size_t count = 0;
    for (; (type = command_type_at(count)) != NULL; count++) {
        char row[96];
        (void)snprintf(row, sizeof(row), "\n| `%s` | %u | %u |", type->name, type->number,
                       type->format);
        assert_has(table, row);
    }
    assert_int_equal(count_of(table, "\n| `"), count);
}

static void test_options_are_in_order_and_fit_their_members(void **state)
{
    for (size_t i = 0; i < COMMAND_OPTIONS_MAX; i++) {
        const struct command_option *option = &command_options[i];
        assert_true(option->number > (i == 0 ? 0 : option[-1].number));
        assert_non_null(option->name);
        assert_in_range(option->format, COMMAND_OPTIONS_FORMAT, COMMAND_FORMAT_VERSION);
        assert_true(option->size == 1 || option->size == 4 || option->size == 8);
        uint64_t unit = option->unit != 0 ? option->unit : 1;
        assert_in_range(option->max, 1, (UINT64_MAX >> (64 - 8 * option->size)) / unit);
        for (size_t j = 0; j < i; j++) {
            assert_int_not_equal(command_options[j].offset, option->offset);
            assert_string_not_equal(command_options[j].name, option->name);
        }
    }
}

static bool has_bit(uint64_t bits, unsigned position)
{
    return position < 64 && (bits >> position & 1) != 0;
}

/* Decodes one option, which is followed by enough bytes for file ids and extras. */
static int take_option(enum command_kind kind, uint64_t number, uint64_t value, struct command *out,
                       uint8_t *format)
{
    static uint8_t data[1024 + MESSAGE_EXTRAS_BYTES_MAX];
    store_u32(data, (uint32_t)fields_put(data + sizeof(uint32_t), number, value));
    struct bytes_reader reader = bytes_reader_of((struct bytes){data, sizeof(data)});
    *out = (struct command){.kind = kind};
    *format = 0;
    return command_options_take(&reader, false, out, format);
}

static void test_an_option_decodes_up_to_its_maximum_and_only_for_its_kinds(void **state)
{
    struct command command;
    uint8_t format;
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        for (size_t j = 0; j < COMMAND_OPTIONS_MAX; j++) {
            const struct command_option *option = &command_options[j];
            int rc = take_option(type->number, option->number, option->max, &command, &format);
            if (option->kinds != 0 && !has_bit(option->kinds, command.kind)) {
                assert_int_equal(rc, ERR_CORRUPT);
                continue;
            }
            assert_int_equal(rc, 0);
            assert_int_equal(command_option_get(&command, option), option->max);
            assert_int_equal(format, option->format);
            if (option->max < UINT64_MAX) {
                rc = take_option(type->number, option->number, option->max + 1, &command, &format);
                assert_int_equal(rc, ERR_CORRUPT);
            }
        }
    }
    assert_int_equal(take_option(COMMAND_KV_SET, 31, 1, &command, &format), ERR_CORRUPT);
    assert_int_equal(take_option(COMMAND_KV_SET, 257, 1, &command, &format), ERR_CORRUPT);
}

static void test_every_byte_of_an_id_is_checked(void **state)
{
    uint8_t id[27];
    for (size_t at = 0; at < sizeof(id); at++) {
        for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
            memset(id, 'a', sizeof(id));
            id[at] = (uint8_t)byte;
            assert_int_equal(command_is_text((struct bytes){id, sizeof(id)}, sizeof(id)),
                             byte != 0 && byte < 0x80);
        }
    }
    assert_true(command_is_text(bytes_of_text("channel-of-Søren-and-张伟"), COMMAND_ID_BYTES_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_numbers_and_names_are_unique),
        cmocka_unit_test(test_every_kind_has_a_row_of_its_name),
        cmocka_unit_test(test_every_row_is_complete),
        cmocka_unit_test(test_a_later_kind_has_one_value_and_describes_it),
        cmocka_unit_test(test_every_row_takes_a_command_with_empty_fields),
        cmocka_unit_test(test_the_manual_lists_every_kind_with_its_format),
        cmocka_unit_test(test_options_are_in_order_and_fit_their_members),
        cmocka_unit_test(test_an_option_decodes_up_to_its_maximum_and_only_for_its_kinds),
        cmocka_unit_test(test_every_byte_of_an_id_is_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
