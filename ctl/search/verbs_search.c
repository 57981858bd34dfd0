/* The subcommand search. */
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "client/pager.h"
#include "messages/message_output.h"
#include "verbs.h"

#include <stdio.h>

#define LIMIT_DEFAULT 20
/* A node waits up to 2 s for its index before it searches. */
#define ATTEMPT_MS_MIN 3500

static void add_row(struct table *table, const void *item)
{
    const Raftogram__V1__SearchHit *hit = item;
    if (hit->message != NULL) {
        table_add_text(table, hit->channel_id);
        bool is_edited = hit->editor_case == RAFTOGRAM__V1__SEARCH_HIT__EDITOR_EDITOR_ID;
        message_add_cells(table, hit->message, bytes_of_text(hit->text),
                          is_edited ? hit->editor_id : NULL);
    }
}

static int print_hits(struct pager *pager)
{
    bool is_partial = false;
    while (pager_next(pager)) {
        const Raftogram__V1__SearchMessagesResponse *page = pager->page;
        is_partial = is_partial || page->is_partial;
        pager_print_page(pager);
    }
    const int code =
        pager_print_end(pager, is_partial ? ",\"isPartial\":true" : ",\"isPartial\":false");
    if (code != 0 || pager->is_json) {
        return code;
    }
    (void)fflush(stdout);
    if (pager->has_more) {
        complain("there may be more: -page %s, or -all", pager->cursor);
    } else if (pager->count == 0) {
        complain("no messages found");
    }
    if (is_partial) {
        complain(
            "the results may be partial: the node's index is behind, or the search hit its limit "
            "of work; try again later, or narrow it with -channel or -since");
    }
    return EXIT_DONE;
}

/* An operand with spaces does not become a phrase, so that "$query" means what it does elsewhere.
 */
static void join_query(const struct arguments *arguments, struct buf *out)
{
    for (size_t i = 0; i < arguments->operand_count; i++) {
        buf_printf(out, "%s%s", i == 0 ? "" : " ", arguments->operands[i]);
    }
}

/* The request's bounds are exclusive, and 0 is none. */
static void set_times(const struct arguments *arguments,
                      Raftogram__V1__SearchMessagesRequest *request)
{
    if (arguments->since_unix_ms > 0) {
        request->after_unix_ms = arguments->since_unix_ms - 1;
    }
    if ((arguments->options & OPTION(BEFORE)) != 0) {
        request->before_unix_ms = arguments->before_unix_ms > 0 ? arguments->before_unix_ms : 1;
    }
}

static int run_search(struct cluster *cluster, const struct arguments *arguments)
{
    if ((arguments->options & OPTION(SINCE)) != 0 && (arguments->options & OPTION(BEFORE)) != 0 &&
        arguments->since_unix_ms >= arguments->before_unix_ms) {
        complain("-since must be earlier than -before; for one day, give the next one in -before");
        return EXIT_USAGE;
    }
    const bool has_file = (arguments->options & OPTION(HAS_FILE)) != 0;
    const bool has_link = (arguments->options & OPTION(HAS_LINK)) != 0;
    const bool in_thread = (arguments->options & OPTION(IN_THREAD)) != 0;
    const bool has_filter = has_file || has_link || in_thread ||
                            field_of_text(arguments->with_user)[0] != '\0' ||
                            field_of_text(arguments->author)[0] != '\0' ||
                            field_of_text(arguments->file_type)[0] != '\0';
    if (arguments->operand_count == 0 && !has_filter) {
        complain("search needs a word, -author, -has-file, -has-link or -file-type, or else "
                 "-in-thread or -with-user");
        return EXIT_USAGE;
    }
    SCOPED(buf) query = {};
    join_query(arguments, &query);
    Raftogram__V1__SearchMessagesRequest request = RAFTOGRAM__V1__SEARCH_MESSAGES_REQUEST__INIT;
    request.query = field_of_text(buf_text(&query));
    request.channel_id = field_of_text(arguments->channel);
    request.author_id = field_of_text(arguments->author);
    request.match_forms = (arguments->options & OPTION(MATCH_FORMS)) != 0;
    request.excluded = field_of_text(arguments->without);
    request.has_file = has_file;
    request.has_link = has_link;
    request.file_type = field_of_text(arguments->file_type);
    request.in_thread = in_thread;
    request.with_user_id = field_of_text(arguments->with_user);
    set_times(arguments, &request);
    request.page_token = field_of_text(arguments->page);
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "SearchMessages",
                 .request = &request.base,
                 .what = request.channel_id[0] == '\0' ? NULL : "channel",
                 .name = request.channel_id,
                 .attempt_ms_min = ATTEMPT_MS_MIN},
        .limit = pager_limit(arguments, LIMIT_DEFAULT),
        .is_json = arguments->is_json,
        .omits_empty_table = true,
        .table = TABLE("CHANNEL", "SEQUENCE", "TIME", "AUTHOR", "MESSAGE"),
        .add_row = add_row,
    };
    return print_hits(&pager);
}

const struct verb verb_search = {
    .name = "search",
    .synopsis = "[WORD...] [-without WORDS] [-match-forms] [-has-file] [-has-link] "
                "[-file-type TYPE] [-channel C] [-author A] [-since T] [-before T] [-limit N|-all] "
                "[-page P]",
    .summary = "Finds messages, newest first",
    .help =
        "  WORD...     all must occur, in the text or in a file's name, in any case and with any\n"
        "              accents. 'word*' is a prefix, and '\"two words\"' a phrase.\n"
        "              a OR b, in capitals, finds either.\n"
        "  -without WORDS\n"
        "              none of these words, prefixes or phrases may occur: -without 'draft old*'\n"
        "  -has-file   only messages with a file; without a word, all of them\n"
        "  -has-link   only messages with an http or https URL\n"
        "  -file-type TYPE\n"
        "              only messages with such a file: an extension, or image, video or audio\n"
        "  -in-thread  only replies in threads, and the messages that have such replies\n"
        "  -with-user USER\n"
        "              only your direct channels with this person, and threads that they wrote in\n"
        "  -match-forms\n"
        "              a word without quotes also matches its inflections: invoice finds invoices\n"
        "  -channel C  only in this channel (default: all that you may read)\n"
        "  -author A   only by this author; without a word, all of their messages\n"
        "  -since T    only from this time on: 2026-03-01, 2026-03-01T14:30, or 7d for a week\n"
        "              ago. Times are UTC, unless they end with an offset such as +01:00.\n"
        "  -before T   only before this time\n"
        "  -limit N    at most N (default 20)\n"
        "  -all        all of them\n"
        "  -page P     continues an earlier search, which has printed this token\n"
        "\n"
        "It says on stderr when hits may be missing; with -o json, isPartial is true. The exit\n"
        "code is 0 also without a hit.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl search invoice march -since 30d\n"
        "  raftogramctl search '\"disk full\"' 'node*' -channel alerts\n"
        "  raftogramctl search release -all -o json | jq -r '.hits[].text'\n",
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(CHANNEL) | OPTION(AUTHOR) | OPTION(SINCE) | OPTION(BEFORE) | OPTION(LIMIT) |
               OPTION(ALL) | OPTION(PAGE) | OPTION(MATCH_FORMS) | OPTION(WITHOUT) |
               OPTION(HAS_FILE) | OPTION(HAS_LINK) | OPTION(FILE_TYPE) | OPTION(IN_THREAD) |
               OPTION(WITH_USER),
    .single_options = OPTION(AUTHOR),
    .exclusive = {OPTION(LIMIT) | OPTION(ALL)},
    .run = run_search,
};
