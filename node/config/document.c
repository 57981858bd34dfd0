/* Turns YAML text into a document. A pass over the tokens enforces the limits first. */
#include "config/document.h"

#include "base/errors.h"
#include "base/text_file.h"
#include "config/unquoted.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NOT_VALID "not valid YAML"
#define OVER_LIMIT "too complex"
#define SHOWN_BYTES_MAX 64 /* of a value in an error */

__attribute__((format(printf, 4, 5))) static int
refuse(struct config_syntax_error *error, size_t line, const char *subject, const char *format, ...)
{
    error->line = (int)line + 1;
    error->subject = subject;
    va_list args;
    va_start(args, format);
    vsnprintf(error->reason, sizeof(error->reason), format, args);
    va_end(args);
    return ERR_INVALID;
}

static bool parser_init(yaml_parser_t *parser, struct bytes text)
{
    if (yaml_parser_initialize(parser) == 0) {
        return false;
    }
    yaml_parser_set_input_string(parser, text.data, text.size);
    return true;
}

static struct bytes whole_line_at(struct bytes text, size_t index)
{
    const char *data = text.data;
    size_t start = 0;
    for (; start < text.size && index > 0; start++) {
        index -= data[start] == '\n';
    }
    size_t end = start;
    while (end < text.size && data[end] != '\n') {
        end++;
    }
    return (struct bytes){data + start, end - start};
}

/* Returns the line with this index, without its comment. */
static struct bytes line_at(struct bytes text, size_t index)
{
    struct bytes line = whole_line_at(text, index);
    const char *data = line.data;
    size_t end = 0;
    while (end < line.size && !(data[end] == '#' && (end == 0 || data[end - 1] == ' '))) {
        end++;
    }
    return (struct bytes){data, end};
}

static size_t lines_before(struct bytes text, size_t offset)
{
    const char *data = text.data;
    size_t lines = 0;
    for (size_t i = 0; i < offset && i < text.size; i++) {
        lines += data[i] == '\n';
    }
    return lines;
}

static bool is_indented_with_tab(struct bytes line)
{
    const char *data = line.data;
    size_t at = 0;
    while (at < line.size && (data[at] == ' ' || data[at] == '-')) {
        at++;
    }
    return at < line.size && data[at] == '\t';
}

static int refuse_lookalike(struct config_syntax_error *error, size_t line, const char *lookalike)
{
    return refuse(error, line, NOT_VALID,
                  "has %s; retype it, or put the value in straight quotes if it is meant",
                  lookalike);
}

/* Returns how many brackets are open at the start of a line. */
static size_t flow_depth_at(struct bytes text, struct bytes line)
{
    yaml_parser_t parser;
    text.size = (size_t)((const char *)line.data - (const char *)text.data);
    if (!parser_init(&parser, text)) {
        return 0;
    }
    yaml_token_t token;
    bool is_over = false;
    while (!is_over && yaml_parser_scan(&parser, &token) != 0) {
        is_over = token.type == YAML_STREAM_END_TOKEN;
        yaml_token_delete(&token);
    }
    size_t depth = (size_t)parser.flow_level;
    yaml_parser_delete(&parser);
    return depth;
}

/* Returns 0 if the line has no value that needs quotes. */
static int refuse_unquoted(struct bytes text, size_t index, size_t column,
                           struct config_syntax_error *error)
{
    struct bytes line = whole_line_at(text, index);
    struct config_unquoted found;
    if (!config_find_unquoted(line, flow_depth_at(text, line), column, &found)) {
        return 0;
    }
    const char *value = found.text.data;
    int size = (int)found.text.size;
    if (size > SHOWN_BYTES_MAX || memchr(value, '"', found.text.size) != NULL ||
        memchr(value, '\\', found.text.size) != NULL) {
        return refuse(error, index, NOT_VALID, "a value %s; put it in single quotes", found.cause);
    }
    if (size > 2 && memcmp(value, "*:", 2) == 0 && isdigit((unsigned char)value[2])) {
        return refuse(error, index, NOT_VALID,
                      "%.*s is not an address, even in quotes; write 0.0.0.0%.*s to bind every "
                      "interface",
                      size, value, size - 1, value + 1);
    }
    return refuse(error, index, NOT_VALID, "%.*s %s; put it in quotes: \"%.*s\"", size, value,
                  found.cause, size, value);
}

static bool has_word(const char *text, const char *word)
{
    return text != NULL && strstr(text, word) != NULL;
}

/* Adds a remedy to libyaml's description. libyaml has no error codes, so its words decide. */
static int refuse_with_remedy(const yaml_parser_t *parser, const char *problem,
                              struct config_syntax_error *error)
{
    size_t line = parser->problem_mark.line;
    size_t start = parser->context_mark.line;
    if (has_word(problem, "escape") || has_word(problem, "hexdecimal")) {
        return refuse(error, line, NOT_VALID,
                      "a backslash in double quotes begins an escape; use single quotes");
    }
    if (has_word(parser->context, "quoted scalar")) {
        return refuse(error, start, NOT_VALID, "a quote is not closed; close it");
    }
    if (has_word(parser->context, "simple key")) {
        return refuse(error, start, NOT_VALID,
                      "has no colon with a space after it; write KEY: VALUE, or begin a comment "
                      "with #");
    }
    if (has_word(parser->context, "flow sequence") || has_word(parser->context, "flow mapping")) {
        return refuse(error, line, NOT_VALID,
                      "%s; check the commas, quotes and closing bracket of the %s that begins on "
                      "line %zu",
                      problem, has_word(parser->context, "sequence") ? "list" : "mapping",
                      start + 1);
    }
    return refuse(error, line, NOT_VALID,
                  "%s at column %zu; check this line and the one before it for their indentation, "
                  "their quotes, and a space after each key's colon",
                  problem, parser->problem_mark.column + 1);
}

/* Prefers a cause that is hard to see in an editor to libyaml's description of its effect. */
static int refuse_syntax(const yaml_parser_t *parser, struct bytes text,
                         struct config_syntax_error *error)
{
    if (parser->error == YAML_MEMORY_ERROR) {
        return ERR_NOMEM;
    }
    const char *problem = parser->problem != NULL ? parser->problem : "cannot be read";
    if (parser->error == YAML_READER_ERROR) {
        return refuse(error, lines_before(text, parser->problem_offset), NOT_VALID,
                      "%s; save it as UTF-8 text", problem);
    }
    size_t line = parser->problem_mark.line;
    if (is_indented_with_tab(line_at(text, line))) {
        return refuse(error, line, NOT_VALID, "is indented with a tab; indent with spaces");
    }
    if (bytes_has_prefix(line_at(text, line), bytes_of_text("```"))) {
        return refuse(error, line, NOT_VALID, "is a Markdown code fence; remove this line");
    }
    const size_t suspects[] = {parser->context != NULL ? parser->context_mark.line : line, line};
    for (size_t i = 0; i < sizeof(suspects) / sizeof(suspects[0]); i++) {
        const char *lookalike = text_find_lookalike(line_at(text, suspects[i]));
        if (lookalike != NULL) {
            return refuse_lookalike(error, suspects[i], lookalike);
        }
    }
    if (has_word(problem, "undefined alias")) {
        return refuse(error, line, NOT_VALID,
                      "%s; put a value that begins with * in quotes, or define its anchor first",
                      problem);
    }
    int rc = refuse_unquoted(text, line, parser->problem_mark.column, error);
    if (rc == 0 && has_word(parser->context, "flow")) {
        /* Without a node, libyaml reports where it looked for one, and not the open bracket. */
        size_t start = parser->context_mark.line;
        start -= start > 0 && has_word(parser->context, "flow node");
        rc = refuse_unquoted(text, start, CONFIG_UNCLOSED, error);
    }
    return rc != 0 ? rc : refuse_with_remedy(parser, problem, error);
}

/* A plain scalar takes in the quotes and spaces that a word processor has replaced. */
static int check_scalar(const yaml_token_t *token, struct bytes text,
                        struct config_syntax_error *error)
{
    if (token->data.scalar.style != YAML_PLAIN_SCALAR_STYLE) {
        return 0;
    }
    const char *lookalike = text_find_stray_lookalike(
        (struct bytes){token->data.scalar.value, token->data.scalar.length});
    if (lookalike == NULL) {
        return 0;
    }
    /* A line that is indented with no-break spaces continues the scalar above it. */
    bool is_in_first = text_find_lookalike(line_at(text, token->start_mark.line)) != NULL;
    return refuse_lookalike(error, is_in_first ? token->start_mark.line : token->end_mark.line,
                            lookalike);
}

struct counts {
    size_t block_depth;
    size_t flow_depth;
    size_t anchors;
    size_t values;
};

static int check_token(const yaml_token_t *token, struct bytes text, struct counts *counts,
                       struct config_syntax_error *error)
{
    size_t line = token->start_mark.line;
    switch (token->type) {
    case YAML_BLOCK_SEQUENCE_START_TOKEN:
    case YAML_BLOCK_MAPPING_START_TOKEN:
        counts->block_depth++;
        break;
    case YAML_BLOCK_END_TOKEN:
        counts->block_depth--;
        break;
    case YAML_FLOW_SEQUENCE_START_TOKEN:
    case YAML_FLOW_MAPPING_START_TOKEN:
        counts->flow_depth++;
        break;
    case YAML_FLOW_SEQUENCE_END_TOKEN:
    case YAML_FLOW_MAPPING_END_TOKEN:
        counts->flow_depth -= counts->flow_depth > 0;
        break;
    case YAML_ANCHOR_TOKEN:
        counts->anchors++;
        break;
    case YAML_KEY_TOKEN:
    case YAML_BLOCK_ENTRY_TOKEN:
    case YAML_FLOW_ENTRY_TOKEN:
        counts->values++;
        break;
    case YAML_TAG_DIRECTIVE_TOKEN: /* its prefix would be copied into every tagged node */
        return refuse(error, line, OVER_LIMIT, "has a %%TAG directive; remove it");
    case YAML_SCALAR_TOKEN:
        return check_scalar(token, text, error);
    default:
        break;
    }
    if (counts->block_depth + counts->flow_depth > CONFIG_DEPTH_MAX) {
        return refuse(error, line, OVER_LIMIT,
                      "is nested too deeply; the limit is %d levels, so check the brackets and the "
                      "indentation",
                      CONFIG_DEPTH_MAX);
    }
    if (counts->anchors > CONFIG_ANCHORS_MAX) {
        return refuse(error, line, OVER_LIMIT, "has too many anchors; the limit is %d",
                      CONFIG_ANCHORS_MAX);
    }
    if (counts->values > CONFIG_VALUES_MAX) {
        return refuse(error, line, OVER_LIMIT, "has too many values; the limit is %d",
                      CONFIG_VALUES_MAX);
    }
    return 0;
}

/* Stops at a syntax error without reporting it: loading fails there too, or earlier. */
static int check_tokens(struct bytes text, struct config_syntax_error *error)
{
    yaml_parser_t parser;
    if (!parser_init(&parser, text)) {
        return ERR_NOMEM;
    }
    struct counts counts = {0};
    yaml_token_t token;
    int rc = 0;
    bool is_over = false;
    while (rc == 0 && !is_over && yaml_parser_scan(&parser, &token) != 0) {
        is_over = token.type == YAML_STREAM_END_TOKEN;
        rc = check_token(&token, text, &counts, error);
        yaml_token_delete(&token);
    }
    rc = parser.error == YAML_MEMORY_ERROR ? ERR_NOMEM : rc;
    yaml_parser_delete(&parser);
    return rc;
}

/* Refuses a second document: it would be unclear which one applies. */
static int check_is_last(yaml_parser_t *parser, struct bytes text,
                         struct config_syntax_error *error)
{
    yaml_document_t document;
    if (yaml_parser_load(parser, &document) == 0) {
        return refuse_syntax(parser, text, error);
    }
    int rc = 0;
    if (yaml_document_get_root_node(&document) != NULL) {
        rc =
            refuse(error, document.start_mark.line, "---", "a second YAML document; keep one only");
    }
    yaml_document_delete(&document);
    return rc;
}

int config_document_load(struct bytes text, yaml_document_t *out, struct config_syntax_error *error)
{
    /* libyaml asserts that the text is not NULL, even if it is empty. */
    text.data = text.size > 0 ? text.data : "";
    int rc = check_tokens(text, error);
    if (rc != 0) {
        return rc;
    }
    yaml_parser_t parser;
    if (!parser_init(&parser, text)) {
        return ERR_NOMEM;
    }
    if (yaml_parser_load(&parser, out) == 0) {
        rc = refuse_syntax(&parser, text, error);
    } else if (yaml_document_get_root_node(out) != NULL) {
        rc = check_is_last(&parser, text, error);
        if (rc != 0) {
            yaml_document_delete(out);
        }
    }
    yaml_parser_delete(&parser);
    return rc;
}
