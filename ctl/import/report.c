/* Collects and prints the report. */
#include "import/report.h"

#include "base/array.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>

/* Does not cut a character. */
static void copy_text(char *out, size_t out_size, const char *text)
{
    struct bytes rest = bytes_of_text(text);
    size_t used = 0;
    for (;;) {
        size_t size = bytes_utf8_character((struct bytes){text + used, rest.size - used});
        if (size == 0 || used + size >= out_size) {
            break;
        }
        used += size;
    }
    memcpy(out, text, used);
    out[used] = '\0';
}

void report_tally(struct report *report, struct tallies *tallies, const char *reason,
                  uint64_t count, const char *example)
{
    if (count == 0) {
        return;
    }
    struct tally row = {.count = count};
    copy_text(row.reason, sizeof(row.reason), reason);
    for (size_t i = 0; i < tallies->count; i++) {
        if (strcmp(tallies->rows[i].reason, row.reason) == 0) {
            tallies->rows[i].count += count;
            return;
        }
    }
    if (ARRAY_RESERVE(&tallies->rows, tallies->count, &tallies->capacity) != 0) {
        report->is_incomplete = true;
        return;
    }
    copy_text(row.example, sizeof(row.example), example);
    tallies->rows[tallies->count++] = row;
}

void report_plan(struct report *report, const char *kind, const char *source, const char *target,
                 const char *outcome)
{
    static const char *const headers[] = {"KIND", "IN THE EXPORT", "HERE", "OUTCOME"};
    report->plan.headers = headers;
    report->plan.columns = sizeof(headers) / sizeof(headers[0]);
    table_add_text(&report->plan, kind);
    table_add_text(&report->plan, source);
    table_add_text(&report->plan, target != NULL ? target : "-");
    table_add_text(&report->plan, outcome);
}

void report_add_member(struct report *report, const char *id)
{
    buf_append_text(&report->members, report->members.size > 0 ? "," : "");
    json_append_string(&report->members, bytes_of_text(id));
    report->is_incomplete |= buf_failed(&report->members);
}

void report_add_removal(struct report *report, const char *user_id, const char *channel_id,
                        const char *label)
{
    char example[REPORT_EXAMPLE_BYTES];
    (void)snprintf(example, sizeof(example), "%s, from %s", user_id, label);
    report_tally(report, &report->altered,
                 "members removed from a private channel, whom the export no longer lists", 1,
                 example);
    report_plan(report, "member", label, user_id, "removed; the export no longer lists them");
    struct buf *out = &report->removals;
    buf_printf(out, "%s{\"channelId\":", out->size > 0 ? "," : "");
    json_append_string(out, bytes_of_text(channel_id));
    buf_append_text(out, ",\"userId\":");
    json_append_string(out, bytes_of_text(user_id));
    buf_append_byte(out, '}');
    report->is_incomplete |= buf_failed(out);
}

static void print_tallies(const struct tallies *tallies, const char *heading)
{
    if (tallies->count == 0) {
        return;
    }
    SCOPED(table) table = TABLE(heading, "WHAT", "FOR EXAMPLE");
    for (size_t i = 0; i < tallies->count; i++) {
        table_add_number(&table, tallies->rows[i].count);
        table_add_text(&table, tallies->rows[i].reason);
        table_add_text(&table, tallies->rows[i].example);
    }
    putchar('\n');
    table_print(&table);
}

static void print_count(uint64_t count, const char *one, const char *many, const char *after)
{
    printf("%" PRIu64 " %s%s", count, count == 1 ? one : many, after);
}

void report_print(struct report *report, bool is_dry_run, const char *web_url)
{
    if (report->plan.columns > 0) {
        table_print(&report->plan);
        putchar('\n');
    }
    printf("%s ", is_dry_run ? "Would import" : "Imported");
    print_count(report->users, "account", "accounts", ", ");
    print_count(report->channels, "channel", "channels", ", ");
    print_count(report->messages, "message", "messages", " (with ");
    print_count(report->replies, "reply", "replies", "), ");
    print_count(report->reactions, "reaction", "reactions", " and ");
    print_count(report->files, "file", "files", ".\n");
    if (report->emoji > 0) {
        printf("%s %" PRIu64 " custom emoji.\n", is_dry_run ? "Would import" : "Imported",
               report->emoji);
    }
    if (report->added.users < report->users) {
        print_count(report->users - report->added.users, "account was", "accounts were",
                    " there already.\n");
    }
    if (report->added.messages < report->messages) {
        print_count(report->messages - report->added.messages, "message was", "messages were",
                    " there already.\n");
        if (report->channel_id[0] != '\0') { /* of a backup */
            puts("This continued an earlier import, and what was deleted from its channel stays "
                 "deleted.\nFor a new copy, choose another name with -rename.");
        }
    }
    if (!is_dry_run && report->channel_id[0] != '\0') {
        printf("The channel's id is %s.\n", report->channel_id);
    }
    if (is_dry_run) {
        (void)fputs(buf_text(&report->space.text), stdout);
    }
    if (report->downloads > 0) {
        print_count(report->downloads, "file", "files",
                    " would be downloaded. Only the real run shows what the host delivers.\n");
    }
    if (is_dry_run && report->links > 0) {
        print_count(report->links, "link", "links", " would lead to ");
        printf("%s for good. If people open another address, set http.public_url first.\n",
               web_url);
    }
    if (report->emoji_note != NULL) {
        puts(report->emoji_note);
    }
    print_tallies(&report->altered, "ALTERED");
    print_tallies(&report->skipped, "SKIPPED");
    if (is_dry_run) {
        puts("\nThis was a dry run: nothing was changed.");
    } else if (!report->is_of_backup || report->added.users > 0) {
        puts("\nNew accounts have no password. To print a link for each person:\n"
             "  raftogramctl invite -unclaimed > invites.csv\n"
             "With single sign-on, auth.oidc.link_verified_email lets them in by their address.");
    }
}

void report_print_reminder(const struct report *report, FILE *file)
{
    if (report->has_used_link_token) {
        (void)fputs(
            "\nWhoever has this export can download its files, with the token in its links.\n"
            "Once you have all files, revoke that token at "
            "https://WORKSPACE.slack.com/services/export\n",
            file);
    }
}

static void append_tallies(struct buf *out, const char *name, const struct tallies *tallies)
{
    buf_printf(out, ",\"%s\":[", name);
    for (size_t i = 0; i < tallies->count; i++) {
        buf_printf(out, "%s{\"reason\":", i == 0 ? "" : ",");
        json_append_string(out, bytes_of_text(tallies->rows[i].reason));
        buf_printf(out, ",\"count\":%" PRIu64 ",\"example\":", tallies->rows[i].count);
        json_append_string(out, bytes_of_text(tallies->rows[i].example));
        buf_append_byte(out, '}');
    }
    buf_append_byte(out, ']');
}

void report_print_json(const struct report *report, bool is_dry_run)
{
    SCOPED(buf) text = {};
    buf_printf(&text,
               "{\"users\":%" PRIu64 ",\"channels\":%" PRIu64 ",\"messages\":%" PRIu64
               ",\"replies\":%" PRIu64 ",\"reactions\":%" PRIu64 ",\"files\":%" PRIu64,
               report->users, report->channels, report->messages, report->replies,
               report->reactions, report->files);
    if (report->emoji > 0) {
        buf_printf(&text, ",\"emoji\":%" PRIu64, report->emoji);
    }
    if (report->channel_id[0] != '\0') {
        buf_append_text(&text, ",\"channelId\":");
        json_append_string(&text, bytes_of_text(report->channel_id));
    }
    if (report->is_of_backup) {
        buf_printf(&text, ",\"memberIds\":[%.*s]", (int)report->members.size,
                   report->members.size > 0 ? (const char *)report->members.data : "");
    }
    if (report->removals.size > 0) {
        buf_printf(&text, ",\"removedMembers\":[%.*s]", (int)report->removals.size,
                   (const char *)report->removals.data);
    }
    append_tallies(&text, "skipped", &report->skipped);
    if (report->altered.count > 0) {
        append_tallies(&text, "altered", &report->altered);
    }
    if (is_dry_run) {
        buf_printf(&text, ",\"messageBytes\":%" PRIu64 ",\"fileBytes\":%" PRIu64,
                   report->space.message_bytes, report->added.file_bytes);
    }
    if (report->space.short_nodes.size > 0) {
        buf_printf(&text, ",\"nodesWithoutSpace\":[%.*s]", (int)report->space.short_nodes.size,
                   (const char *)report->space.short_nodes.data);
    }
    output_json_text(buf_text(&text));
    puts("}");
}

void report_finish(struct report *report)
{
    free(report->skipped.rows);
    free(report->altered.rows);
    table_finish(&report->plan);
    buf_finish(&report->members);
    buf_finish(&report->removals);
    buf_finish(&report->space.text);
    buf_finish(&report->space.short_nodes);
}
