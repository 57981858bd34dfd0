/* Imports custom emoji. Whoever runs the import becomes their creator. */
#include "import/emoji.h"

#include "chat/emoji/emoji.h"
#include "cli/complain.h"
#include "emoji/emoji_calls.h"
#include "markup/markup.h"
#include "json/json.h"

#include <ctype.h>
#include <stdio.h>

#define LIST_BYTES_MAX (32u << 20)
#define ALIAS "alias:"
#define ALIAS_STEPS_MAX 8

/* The report has one example for each reason, so every name goes to stderr too. */
static void skip(struct importer *importer, const char *name, const char *problem)
{
    char reason[REPORT_REASON_BYTES];
    (void)snprintf(reason, sizeof(reason), "custom emoji: %.140s", problem);
    report_tally(&importer->report, &importer->report.skipped, reason, 1, name);
    complain("warning: the emoji :%s: is skipped: %s", name, problem);
}

static int ensure(struct importer *importer, struct emoji_item item)
{
    struct emoji_outcome outcome;
    item.stays_deleted = true;
    item.is_dry_run = importer->is_dry_run;
    const int code = emoji_ensure(importer->cluster, &item, &outcome);
    if (outcome.problem[0] != '\0') {
        skip(importer, item.name, outcome.problem);
    } else if (code == 0) {
        importer->report.emoji++;
    }
    return code;
}

/* ---- from the export ---- */

/* Stops once it is too large. */
static bool unpack(struct export_archive *archive, const char *path, struct buf *out)
{
    struct export_error error;
    struct export_file *file;
    if (export_file_open(archive, path, &file, &error) != 0) {
        return false;
    }
    char chunk[16 << 10];
    int rc = 0;
    for (size_t size = 1; rc == 0 && size > 0 && out->size <= EMOJI_IMAGE_BYTES_MAX;) {
        rc = export_file_read(file, chunk, sizeof(chunk), &size, &error);
        buf_append(out, chunk, rc == 0 ? size : 0);
    }
    export_file_close(file);
    return rc == 0 && !buf_failed(out);
}

static int import_packed(struct importer *importer, const struct source_emoji *emoji)
{
    /* Mattermost's names may have capitals, which it ignores in a message. */
    char name[REPORT_EXAMPLE_BYTES];
    for (char *at = importer_fit(emoji->name, name, sizeof(name)); *at != '\0'; at++) {
        *at = (char)tolower((uint8_t)*at);
    }
    SCOPED(buf) image = {};
    if (!unpack(importer->contents->archive, emoji->path, &image)) {
        skip(importer, name, "the image is missing or damaged in the export");
        return 0;
    }
    return ensure(importer, (struct emoji_item){.name = name, .image = buf_bytes(&image)});
}

/* ---- from Slack's emoji.list, which maps each name to an address or to "alias:NAME" ---- */

static const char *target_of(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && strncmp(text, ALIAS, strlen(ALIAS)) == 0 ? text + strlen(ALIAS) : NULL;
}

static int import_hosted(struct importer *importer, struct carrier *carrier, const char *name,
                         const char *url)
{
    struct fetched image = {0};
    int code = 0;
    const char *problem = emoji_find_name_problem(name);
    if (problem == NULL) {
        code = carrier_fetch(carrier, url != NULL ? url : "", EMOJI_IMAGE_BYTES_MAX, &image);
        problem = image.is_too_large ? "the image must be at most 256 KiB" : image.problem;
    }
    if (problem[0] != '\0') {
        skip(importer, name, problem);
    } else if (code == 0) {
        code = ensure(importer, (struct emoji_item){.name = name, .image = buf_bytes(&image.body)});
    }
    buf_finish(&image.body);
    return code;
}

/* In `list`, the images that have arrived are `true`. */
static int import_alias(struct importer *importer, struct carrier *carrier, const json_t *list,
                        const char *name)
{
    const char *target = name;
    for (int i = 0; i < ALIAS_STEPS_MAX && target_of(json_object_get(list, target)) != NULL; i++) {
        target = target_of(json_object_get(list, target));
    }
    const json_t *image = json_object_get(list, target);
    if (json_is_true(image) ||
        (image == NULL && markup_find_emoji(bytes_of_text(target)).size > 0)) {
        return ensure(importer, (struct emoji_item){.name = name, .alias_of = target});
    }
    if (image != NULL && emoji_find_name_problem(target) != NULL) { /* the alias takes its place */
        return import_hosted(importer, carrier, name, json_string_value(image));
    }
    skip(importer, name, "it is an alias of an emoji that was not imported");
    return 0;
}

static int import_listed(struct importer *importer, struct carrier *carrier, json_t *list)
{
    int code = 0;
    for (void *at = json_object_iter(list); at != NULL && code == 0;
         at = json_object_iter_next(list, at)) {
        const json_t *value = json_object_iter_value(at);
        const uint64_t before = importer->report.emoji;
        if (target_of(value) == NULL) {
            code = import_hosted(importer, carrier, json_object_iter_key(at),
                                 json_string_value(value));
        }
        if (importer->report.emoji > before) {
            (void)json_object_iter_set_new(list, at, json_true());
        }
    }
    for (void *at = json_object_iter(list); at != NULL && code == 0;
         at = json_object_iter_next(list, at)) {
        if (target_of(json_object_iter_value(at)) != NULL) {
            code = import_alias(importer, carrier, list, json_object_iter_key(at));
        }
    }
    return code;
}

static int import_from_slack(struct importer *importer, struct carrier *carrier)
{
    const bool has_token = importer->arguments->files_token_file != NULL;
    if (!has_token || importer->is_dry_run) {
        importer->report.emoji_note =
            has_token ? "Only the real run asks Slack for its custom emoji."
                      : "Custom emoji are not in a Slack export. They need -files-token-file.";
        return 0;
    }
    struct fetched response;
    struct json_error error;
    json_auto_t *root = NULL;
    int code = carrier_fetch_emoji_list(carrier, LIST_BYTES_MAX, &response);
    const char *problem = response.problem;
    if (code == 0 && problem[0] == '\0') {
        (void)json_parse(buf_bytes(&response.body), &root, &error);
        problem = json_string_value(json_object_get(root, "error"));
    }
    problem = problem != NULL ? problem : "the response is not that of emoji.list";
    const bool is_refused = json_is_false(json_object_get(root, "ok"));
    if (json_is_object(json_object_get(root, "emoji"))) {
        code = import_listed(importer, carrier, json_object_get(root, "emoji"));
    } else if (response.may_lack_api && !is_refused) {
        complain("warning: no custom emoji came from /api/emoji.list at -files-origin: %.160s",
                 problem);
    } else {
        report_tally(&importer->report, &importer->report.skipped,
                     is_refused ? "the list of custom emoji; the token needs the scope emoji:read"
                                : "the list of custom emoji; run the import again",
                     1, problem);
    }
    buf_finish(&response.body);
    return code;
}

int import_emoji(struct importer *importer, struct carrier *carrier)
{
    if (strcmp(importer->format, "slack") == 0) {
        return import_from_slack(importer, carrier);
    }
    int code = 0;
    for (size_t i = 0; i < importer->contents->emoji_count && code == 0; i++) {
        code = import_packed(importer, &importer->contents->emoji[i]);
    }
    return code;
}
