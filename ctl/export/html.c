/* Writes a folder of pages: an index, and for each conversation an overview and its months. */
#include "base/percent.h"
#include "base/utc.h"
#include "cli/plural.h"
#include "export/formats.h"
#include "export/html_file.h"
#include "export/html_message.h"
#include "export/manifest.h"
#include "export/names.h"
#include "export/sums.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#define DAY_US (UINT64_C(86400) * 1000000)
#define CONVERSATIONS_FOLDER "conversations"
#define INDEX_NAME "index.html"
#define PARTIAL_INDEX_NAME "index.partial"

static const struct {
    const char *heading;
    const char *noun;
} kinds[] = {
    [EXPORT_PUBLIC] = {"Public channels", "Public channel"},
    [EXPORT_PRIVATE] = {"Private channels", "Private channel"},
    [EXPORT_DIRECT] = {"Direct conversations", "Direct conversation"},
};

/* A line of the index. */
struct listing {
    char *title;
    char *folder;
    const struct export_conversation *conversation;
    uint64_t message_count;
};

struct html {
    struct export_source *source;
    struct timeline *timeline;
    struct html_page page;
    struct listing *listings;
    json_t *folders;   /* the names that are taken */
    struct buf months; /* the list items of the current conversation's overview */
};

static void make_folder(struct html *html, const char *path)
{
    (void)html_page_check(&html->page, mkdirat(html->page.target->fd, path, S_IRWXU) == 0);
}

static void open_page(struct html *html, const struct listing *listing, const char *name,
                      const char *subtitle)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), CONVERSATIONS_FOLDER "/%s/%s.html", listing->folder, name);
    html_page_open(&html->page, path);
    html_page_head(&html->page, 2, listing->title, subtitle);
    buf_append_text(&html->page.text, "<h1>");
    html_page_name(&html->page, listing->title);
    buf_printf(&html->page.text, "%s%s</h1>\n", subtitle[0] != '\0' ? ", " : "", subtitle);
}

/* ---- months ---- */

/* The names may be empty. */
static void append_navigation(struct buf *out, const char *earlier, const char *later)
{
    buf_append_text(out, "<nav><a href=\"../../" INDEX_NAME "\">All conversations</a> "
                         "<a href=\"" INDEX_NAME "\">All months</a>");
    if (earlier[0] != '\0') {
        buf_printf(out, " <a href=\"%s.html\">Earlier: %s</a>", earlier, earlier);
    }
    if (later[0] != '\0') {
        buf_printf(out, " <a href=\"%s.html\">Later: %s</a>", later, later);
    }
    buf_append_text(out, "</nav>\n");
}

/* Writes the page that begins with `entry`. Returns the first entry of the next one, or NULL. */
static const struct timeline_entry *write_month(struct html *html, const struct listing *listing,
                                                const struct timeline_entry *entry,
                                                const char *earlier)
{
    const struct html_month month = html_month_of(entry);
    struct buf *out = &html->page.text;
    uint64_t day = UINT64_MAX;
    uint64_t count = 0;
    open_page(html, listing, month.name, month.name);
    append_navigation(out, earlier, "");
    for (; entry != NULL && entry->unix_us < month.end_us;
         entry = timeline_next(html->timeline, entry)) {
        count += entry->kind == MESSAGE_PLAIN && !entry->is_stand_in;
        if (html_message_is_nested(html->timeline, &month, entry)) {
            continue;
        }
        if (entry->unix_us / DAY_US != day && !entry->is_gone) {
            day = entry->unix_us / DAY_US;
            buf_printf(out, "<h2>%.10s</h2>\n",
                       utc_format((int64_t)(entry->unix_us / 1000), UTC_SECONDS).text);
        }
        html_message_append(&html->page, html->timeline, &month, entry);
    }
    const struct html_month later = entry != NULL ? html_month_of(entry) : (struct html_month){0};
    append_navigation(out, earlier, later.name);
    html_page_close(&html->page);
    buf_printf(&html->months,
               "<li><a href=\"%s.html\">%s</a> <small>%" PRIu64 " message%s</small></li>\n",
               month.name, month.name, count, plural(count));
    return entry;
}

/* ---- conversations ---- */

static void append_fact(struct html_page *page, const char *term, const char *text)
{
    if (text[0] != '\0') {
        buf_printf(&page->text, "<dt>%s</dt><dd>", term);
        html_page_name(page, text);
        buf_append_text(&page->text, "</dd>\n");
    }
}

static const char *state_of(const struct export_conversation *conversation)
{
    return conversation->is_trashed    ? ", in the trash"
           : conversation->is_archived ? ", archived"
                                       : "";
}

static void write_overview(struct html *html, const struct listing *listing)
{
    const struct export_conversation *conversation = listing->conversation;
    const struct export_source *source = html->source;
    struct html_page *page = &html->page;
    open_page(html, listing, "index", "");
    buf_printf(&page->text,
               "<nav><a href=\"../../" INDEX_NAME "\">All conversations</a></nav>\n"
               "<dl><dt>Kind</dt><dd>%s%s</dd>\n",
               kinds[conversation->kind].noun, state_of(conversation));
    append_fact(page, "Id", conversation->id);
    append_fact(page, "Topic", conversation->topic);
    if (conversation->gone_sequence > 0) {
        buf_printf(&page->text,
                   "<dt>History</dt><dd>Messages up to no. %" PRIu64
                   " had already expired or been purged.</dd>\n",
                   conversation->gone_sequence);
    }
    buf_append_text(&page->text, "</dl>\n");
    html_message_append_metadata(page, conversation->metadata);
    buf_append_text(&page->text, "<h2>Months</h2>\n<ul>\n");
    buf_append_text(&page->text,
                    html->months.size > 0 ? buf_text(&html->months) : "<li>No messages</li>\n");
    buf_append_text(&page->text, "</ul>\n");
    for (size_t i = 0; i < source->member_count; i++) {
        buf_append_text(&page->text,
                        i == 0 ? "<h2>Members at the time of the export</h2>\n<ul>\n<li>" : "<li>");
        html_page_person(page, source->members[i].person);
        buf_append_text(&page->text, source->members[i].is_limited
                                         ? ", who cannot read the oldest messages</li>\n"
                                         : "</li>\n");
        buf_append_text(&page->text, i + 1 == source->member_count ? "</ul>\n" : "");
        html_page_drain(page);
    }
    html_page_close(page);
}

/* The members are read. To macOS and Windows, a folder with an extension may be a program. */
static void name_listing(struct html *html, struct listing *listing)
{
    const struct export_conversation *conversation = listing->conversation;
    struct export_source *source = html->source;
    SCOPED(buf) title = {}, wanted = {}, folder = {};
    if (conversation->kind == EXPORT_DIRECT) {
        for (size_t i = 0; i < source->member_count; i++) {
            buf_printf(&title, "%s%s", i > 0 ? ", " : "", source->members[i].person->name);
            buf_printf(&wanted, "%s%s", i > 0 ? "+" : "", source->members[i].person->id);
        }
    } else {
        const char *name = conversation->name[0] != '\0' ? conversation->name : conversation->id;
        buf_append_text(&title, name);
        buf_append_text(&wanted, conversation->kind == EXPORT_PUBLIC ? conversation->id : name);
    }
    for (size_t i = 0; i < wanted.size; i++) {
        wanted.data[i] = wanted.data[i] == '.' ? '_' : wanted.data[i];
    }
    export_name_claim(html->folders, buf_bytes(&wanted), conversation->key, &folder);
    (void)export_source_has_memory(source, !buf_failed(&title) && !buf_failed(&folder));
    listing->title = export_keep_text(source, buf_bytes(&title));
    listing->folder = export_keep_text(source, buf_bytes(&folder));
}

static void write_conversation(struct html *html, struct listing *listing)
{
    struct export_source *source = html->source;
    const uint64_t count_before = source->counts.messages;
    export_source_read_members(source, listing->conversation);
    name_listing(html, listing);
    timeline_load(html->timeline, listing->conversation);
    if (source->has_failed) {
        return;
    }
    listing->message_count = source->counts.messages - count_before;
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), CONVERSATIONS_FOLDER "/%s", listing->folder);
    make_folder(html, path);
    buf_reset(&html->months);
    struct html_month earlier = {0};
    for (const struct timeline_entry *entry = timeline_next(html->timeline, NULL); entry != NULL;) {
        const struct html_month month = html_month_of(entry);
        entry = write_month(html, listing, entry, earlier.name);
        earlier = month;
    }
    (void)export_source_has_memory(source, !buf_failed(&html->months));
    write_overview(html, listing);
}

/* ---- the index ---- */

static void append_time_fact(struct html_page *page, const char *term, int64_t unix_ms)
{
    if (unix_ms != INT64_MIN && unix_ms != INT64_MAX) {
        buf_printf(&page->text, "<dt>%s</dt><dd>", term);
        html_page_time(page, unix_ms);
        buf_append_text(&page->text, "</dd>\n");
    }
}

/* A reader must be able to tell what the export lacks. */
static void append_scope(struct html_page *page)
{
    const struct export_source *source = page->source;
    const struct export_selection *selection = &source->selection;
    const struct export_counts *counts = &source->counts;
    const uint64_t missing_count = export_count_missing_files(source);
    const uint64_t trashed_count = source->omitted[OMITTED_TRASHED_CHANNELS].count;
    buf_append_text(&page->text, "<dl>\n");
    append_time_fact(page, "State as of", source->backup.info.taken_ms);
    append_time_fact(page, "Messages from", selection->since_ms);
    append_time_fact(page, "Messages before", selection->before_ms);
    append_fact(page, "Conversations",
                selection->hold_id != NULL     ? "Those that the hold covers"
                : selection->channel_count > 0 ? "Only selected ones"
                : selection->has_private       ? "Public, private and direct ones"
                                               : "Only public channels");
    append_fact(page, "Hold", selection->hold_id != NULL ? selection->hold_id : "");
    for (size_t i = 0; i < selection->user_count; i++) {
        buf_append_text(&page->text, i == 0 ? "<dt>Only the conversations of</dt><dd>" : ", ");
        html_page_name(page, selection->user_ids[i]);
        buf_append_text(&page->text, i + 1 == selection->user_count ? "</dd>\n" : "");
    }
    append_fact(page, "Deleted messages",
                selection->has_deleted ? "Included and marked, if a hold has kept them"
                                       : "Not included");
    buf_printf(&page->text, "<dt>Contents</dt><dd>%" PRIu64 " message%s, %" PRIu64 " file%s</dd>\n",
               counts->messages, plural(counts->messages), counts->files, plural(counts->files));
    if (missing_count > 0) {
        buf_printf(&page->text, "<dt><strong>Missing files</strong></dt><dd>%" PRIu64 "</dd>\n",
                   missing_count);
    }
    if (trashed_count > 0) {
        buf_printf(&page->text,
                   "<dt><strong>Channels in the trash, not included</strong></dt><dd>%" PRIu64
                   "</dd>\n",
                   trashed_count);
    }
    buf_append_text(&page->text,
                    "<dt>What was left out, and why</dt><dd><a href=\"" EXPORT_MANIFEST_NAME
                    "\">" EXPORT_MANIFEST_NAME "</a></dd>\n</dl>\n");
}

static int compare_listings(const void *left, const void *right)
{
    const struct listing *a = left;
    const struct listing *b = right;
    const int by_kind = (int)a->conversation->kind - (int)b->conversation->kind;
    const int by_title = by_kind != 0 ? by_kind : strcasecmp(a->title, b->title);
    return by_title != 0 ? by_title : strcmp(a->folder, b->folder);
}

static void write_index(struct html *html)
{
    struct html_page *page = &html->page;
    const size_t count = html->source->conversation_count;
    qsort(html->listings, count, sizeof(*html->listings), compare_listings);
    html_page_open(page, PARTIAL_INDEX_NAME);
    (void)snprintf(page->path, sizeof(page->path), INDEX_NAME);
    html_page_head(page, 0, "Exported conversations", "");
    buf_append_text(&page->text, "<h1>Exported conversations</h1>\n");
    append_scope(page);
    for (size_t i = 0; i < count; i++) {
        const struct listing *listing = &html->listings[i];
        const enum export_kind kind = listing->conversation->kind;
        if (i == 0 || kind != listing[-1].conversation->kind) {
            buf_printf(&page->text, "%s<h2>%s</h2>\n<ul>\n", i > 0 ? "</ul>\n" : "",
                       kinds[kind].heading);
        }
        buf_append_text(&page->text, "<li><a href=\"" CONVERSATIONS_FOLDER "/");
        percent_append(&page->text, bytes_of_text(listing->folder));
        buf_append_text(&page->text, "/" INDEX_NAME "\">");
        html_page_name(page, listing->title);
        buf_printf(&page->text, "</a> <small>%" PRIu64 " message%s%s</small></li>\n",
                   listing->message_count, plural(listing->message_count),
                   state_of(listing->conversation));
        html_page_drain(page);
    }
    buf_append_text(&page->text, count > 0 ? "</ul>\n" : "<p>No conversations</p>\n");
    html_page_close(page);
}

static void write_summary(struct html *html)
{
    struct html_page *page = &html->page;
    write_index(html);
    html_page_open(page, EXPORT_MANIFEST_NAME);
    export_append_manifest(html->source, "html", &page->text);
    html_page_close(page);
    html_page_open(page, EXPORT_SUMS_NAME);
    while (export_sums_read(html->source, &page->text)) {
        html_page_drain(page);
    }
    html_page_close(page);
    const int root = page->target->fd;
    if (!html->source->has_failed) {
        (void)html_page_check(page, renameat(root, PARTIAL_INDEX_NAME, root, INDEX_NAME) == 0);
    }
}

/* The index gets its name last, so that what a killed export leaves behind has none. */
void export_write_html(struct timeline *timeline, const struct export_target *target)
{
    struct export_source *source = timeline->source;
    struct listing *listings =
        arena_array(&source->arena, source->conversation_count + 1, sizeof(*listings));
    if (listings == NULL) {
        (void)export_source_has_memory(source, false);
        return;
    }
    struct html html = {.source = source,
                        .timeline = timeline,
                        .page = {.source = source, .target = target},
                        .listings = listings,
                        .folders = json_object()};
    make_folder(&html, CONVERSATIONS_FOLDER);
    make_folder(&html, HTML_FILES_FOLDER);
    html_page_open(&html.page, HTML_STYLE_PATH);
    buf_append_text(&html.page.text, html_style);
    html_page_close(&html.page);
    for (size_t i = 0; i < source->conversation_count && !source->has_failed; i++) {
        listings[i].conversation = &source->conversations[i];
        write_conversation(&html, &listings[i]);
    }
    if (!source->has_failed) {
        write_summary(&html);
    }
    json_decref(html.folders);
    buf_finish(&html.months);
    html_page_finish(&html.page);
}
