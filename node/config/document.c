/* Turns YAML text into a document. A pass over the tokens enforces the limits first. */
#include "config/document.h"

#include "base/errors.h"
#include "base/text_file.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NOT_VALID "not valid YAML"
#define OVER_LIMIT "too complex"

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

/* Returns the line with this index, without its comment. */
static struct bytes line_at(struct bytes text, size_t index)
{
    const char *data = text.data;
    size_t start = 0;
    for (; start < text.size && index > 0; start++) {
        index -= data[start] == '\n';
    }
    size_t end = start;
    while (end < text.size && data[end] != '\n' &&
           !(data[end] == '#' && (end == start || data[end - 1] == ' '))) {
        end++;
    }
    return (struct bytes){data + start, end - start};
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
    const size_t suspects[] = {parser->context != NULL ? parser->context_mark.line : line, line};
    for (size_t i = 0; i < sizeof(suspects) / sizeof(suspects[0]); i++) {
        const char *lookalike = text_find_lookalike(line_at(text, suspects[i]));
        if (lookalike != NULL) {
            return refuse_lookalike(error, suspects[i], lookalike);
        }
    }
    return refuse(error, line, NOT_VALID, "%s%s%s", problem, parser->context != NULL ? ", " : "",
                  parser->context != NULL ? parser->context : "");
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

static bool parser_init(yaml_parser_t *parser, struct bytes text)
{
    if (yaml_parser_initialize(parser) == 0) {
        return false;
    }
    yaml_parser_set_input_string(parser, text.data, text.size);
    return true;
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
