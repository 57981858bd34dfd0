/* The subcommand emoji. */
#include "chat/emoji/emoji.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "emoji/emoji_calls.h"
#include "emoji/emoji_files.h"
#include "verbs.h"
#include "json/json.h"

#define PAGE_EMOJI_MAX 1000
#define NAME_BYTES 128 /* a name that is cut to this is still invalid */

/* People copy a name from a message, with its colons. Returns `out`. */
static char *without_colons(const char *name, char out[NAME_BYTES])
{
    const size_t size = strlen(name);
    const size_t colon = size > 2 && name[0] == ':' && name[size - 1] == ':';
    (void)snprintf(out, NAME_BYTES, "%.*s", (int)(size - 2 * colon), name + colon);
    return out;
}

/* Frees the response. */
static int print(ProtobufCMessage *response, bool is_json, const char *name, const char *outcome)
{
    if (is_json) {
        output_json(response, NULL);
    } else {
        printf(":%s: %s\n", name, outcome);
    }
    protobuf_c_message_free_unpacked(response, NULL);
    return EXIT_DONE;
}

static int set(struct cluster *cluster, const struct arguments *arguments, struct emoji_item item)
{
    char name[NAME_BYTES];
    item.name = without_colons(arguments->operands[1], name);
    Raftogram__V1__SetEmojiResponse *response;
    const int code = emoji_call_set(cluster, &item, NULL, &response);
    return code != 0 ? code : print(&response->base, arguments->is_json, name, "added");
}

static int run_add(struct cluster *cluster, const struct arguments *arguments)
{
    char path[PATH_MAX];
    int code = arguments_expand_path(arguments->operands[2], path);
    if (code != 0) {
        return code;
    }
    SCOPED(buf) image = {};
    const int error = emoji_read_file(path, &image);
    const char *problem =
        error != 0 ? strerror(error) : emoji_find_image_problem(buf_bytes(&image));
    if (problem != NULL) {
        complain("%s: %s", path, problem);
        code = EXIT_REFUSED;
    } else {
        code = set(cluster, arguments, (struct emoji_item){.image = buf_bytes(&image)});
    }
    return code;
}

static int run_alias(struct cluster *cluster, const struct arguments *arguments)
{
    char target[NAME_BYTES];
    return set(cluster, arguments,
               (struct emoji_item){.alias_of = without_colons(arguments->operands[2], target)});
}

static int run_delete(struct cluster *cluster, const struct arguments *arguments)
{
    char name[NAME_BYTES];
    Raftogram__V1__DeleteEmojiRequest request = RAFTOGRAM__V1__DELETE_EMOJI_REQUEST__INIT;
    request.name = without_colons(arguments->operands[1], name);
    const struct cluster_call call = {
        .kind = CALL_ONCE,
        .path = EMOJI_METHOD("DeleteEmoji"),
        .what = "emoji",
        .name = name,
        .request = &request.base,
        .response = &raftogram__v1__delete_emoji_response__descriptor,
    };
    ProtobufCMessage *response;
    const int code = cluster_call(cluster, &call, &response);
    return code != 0 ? code : print(response, arguments->is_json, name, "deleted");
}

static void add_row(struct table *table, const Raftogram__V1__Emoji *emoji)
{
    table_add_text(table, emoji->name);
    table_add_text(table, emoji->alias_of[0] != '\0' ? emoji->alias_of : "-");
    table_add_text(table, emoji->creator_id[0] != '\0' ? emoji->creator_id : "-");
}

/* With -o json, all pages together are one object. */
static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    static const char *const headers[] = {"NAME", "ALIAS OF", "CREATOR"};
    struct table table = {.headers = headers, .columns = 3};
    SCOPED(buf) json = {};
    char after[NAME_BYTES] = "";
    Raftogram__V1__ListEmojiRequest request = RAFTOGRAM__V1__LIST_EMOJI_REQUEST__INIT;
    request.after_name = after;
    request.limit = PAGE_EMOJI_MAX;
    int code = 0;
    for (bool has_more = true; has_more;) {
        Raftogram__V1__ListEmojiResponse *page;
        code = emoji_call_list(cluster, &request, NULL, &page);
        if (code != 0) {
            break;
        }
        for (size_t i = 0; i < page->n_emoji; i++) {
            if (arguments->is_json) {
                buf_append_text(&json, json.size > 0 ? "," : "");
                json_encode(&page->emoji[i]->base, JSON_NAMES_CAMEL, &json);
            } else {
                add_row(&table, page->emoji[i]);
            }
            (void)snprintf(after, sizeof(after), "%s", page->emoji[i]->name);
        }
        has_more = page->has_more && page->n_emoji > 0;
        raftogram__v1__list_emoji_response__free_unpacked(page, NULL);
    }
    if (code == 0 && arguments->is_json) {
        fputs("{\"emoji\":[", stdout);
        output_json_text(buf_text(&json));
        puts("],\"hasMore\":false}");
    } else if (code == 0) {
        table_print(&table);
    }
    table_finish(&table);
    return code;
}

static const struct action actions[] = {
    {"list", "", 0, 0, 0, run_list},
    {"add", "NAME FILE", 2, 2, 0, run_add},
    {"alias", "NAME TARGET", 2, 2, 0, run_alias},
    {"delete", "NAME", 1, 1, 0, run_delete},
    {"import", "DIR", 1, 1, 0, emoji_import_folder},
};

static int run_emoji(struct cluster *cluster, const struct arguments *arguments)
{
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("emoji is followed by list, add, alias, delete or import, not by \"%s\"; see "
                 "raftogramctl emoji -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_emoji = {
    .name = "emoji",
    .synopsis = "list|add|alias|delete|import ...",
    .summary = "Manages custom emoji",
    .help = "  list               shows them\n"
            "  add NAME FILE      adds a PNG, GIF, JPEG or WebP of up to 256 KiB and 512 pixels\n"
            "  alias NAME TARGET  adds another name for a custom or standard emoji\n"
            "  delete NAME        deletes one with its aliases; only an admin can reuse the names\n"
            "  import DIR         adds the images in a folder and below, named after their files\n"
            "\n"
            "A name is 1 to 62 bytes of a-z, 0-9, _, +, - and letters beyond ASCII.\n"
            "import reports each file that it skips,\n"
            "and fails only if it skips all. It can be repeated.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl emoji add partyparrot parrot.gif\n"
            "  raftogramctl emoji import ~/Downloads/emoji\n",
    .operands_min = 1,
    .operands_max = 3,
    .first_operand = "list|add|alias|delete|import",
    .run = run_emoji,
};
