/* What may be typed into each kind of input. */
#include "blocks/blocks_internal.h"

#include "base/utf8.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <strings.h>

#define DIGITS "0123456789"
#define SPACES " \t\r\n"
#define MOMENT_DIGITS_MAX 11

/* A "0" in the pattern stands for any digit. */
static bool has_pattern(const char *text, const char *pattern)
{
    for (; *pattern != '\0'; text++, pattern++) {
        if (*pattern == '0' ? !isdigit((unsigned char)*text) : *text != *pattern) {
            return false;
        }
    }
    return *text == '\0';
}

static bool is_date(const char *text)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    if (!has_pattern(text, "0000-00-00")) {
        return false;
    }
    const long year = strtol(text, NULL, 10);
    const long month = strtol(text + 5, NULL, 10);
    const long day = strtol(text + 8, NULL, 10);
    const bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return year >= 1 && month >= 1 && month <= 12 && day >= 1 &&
           day <= days[month - 1] + (month == 2 && is_leap);
}

static bool is_time(const char *text)
{
    return has_pattern(text, "00:00") && strtol(text, NULL, 10) < 24 && text[3] < '6';
}

static bool is_email(const char *text)
{
    const char *sign = strchr(text, '@');
    return sign != NULL && sign > text && sign[1] != '\0' && strchr(sign + 1, '@') == NULL &&
           strpbrk(text, SPACES "<>,") == NULL;
}

static bool is_url(const char *text)
{
    const size_t scheme = strncasecmp(text, "https://", 8) == 0  ? 8
                          : strncasecmp(text, "http://", 7) == 0 ? 7
                                                                 : 0;
    return scheme > 0 && strcspn(text + scheme, "/?#") > 0 && strpbrk(text, SPACES) == NULL;
}

/* Returns NAN if there is no such limit. Every comparison with that is false. */
static double limit_of(const json_t *element, const char *key)
{
    const json_t *limit = json_object_get(element, key);
    if (json_is_number(limit)) {
        return json_number_value(limit);
    }
    const char *text = blocks_string(limit);
    char *end;
    const double number = strtod(text, &end);
    return end != text ? number : (double)NAN;
}

static const char *find_number_error(const json_t *element, const char *text)
{
    const bool is_decimal = json_is_true(json_object_get(element, "is_decimal_allowed"));
    char *end;
    const double number = strtod(text, &end);
    if (*end != '\0' || !isfinite(number) ||
        text[strspn(text, is_decimal ? "-." DIGITS : "-" DIGITS)] != '\0') {
        return is_decimal ? "the value must be a number" : "the value must be a whole number";
    }
    return number < limit_of(element, "min_value")   ? "the number is too small"
           : number > limit_of(element, "max_value") ? "the number is too large"
                                                     : NULL;
}

/* An app may give a longer rich text than a person may type. */
static bool is_initial_rich_text(const struct blocks_element *element, const char *text)
{
    if (element->type->kind != VALUE_RICH_TEXT) {
        return false;
    }
    json_auto_t *initial = rich_input_text(json_object_get(element->json, "initial_value"));
    return strcmp(blocks_string(initial), text) == 0;
}

const char *element_find_format_error(const struct blocks_element *element, const char *text)
{
    const size_t length = utf8_count(bytes_of_text(text));
    const double length_max = limit_of(element->json, "max_length");
    if (length > BLOCKS_TEXT_CHARACTERS_MAX || (length_max > 0 && (double)length > length_max)) {
        return is_initial_rich_text(element, text) ? NULL : "the text is too long";
    }
    const enum value_kind kind = element->type->kind;
    if (kind == VALUE_DATE && !is_date(text)) {
        return "the value must be a date, as in 2030-12-31";
    }
    if (kind == VALUE_TIME && !is_time(text)) {
        return "the value must be a time, as in 23:59";
    }
    if (kind == VALUE_MOMENT &&
        (length > MOMENT_DIGITS_MAX || text[strspn(text, DIGITS)] != '\0')) {
        return "the value must be a Unix time in seconds";
    }
    if (kind == VALUE_EMAIL && !is_email(text)) {
        return "the value must be an email address";
    }
    if (kind == VALUE_URL && !is_url(text)) {
        return "the value must be an http or https URL";
    }
    if (kind == VALUE_NUMBER) {
        return find_number_error(element->json, text);
    }
    return (double)length < limit_of(element->json, "min_length") ? "the text is too short" : NULL;
}
