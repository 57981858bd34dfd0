/* The subcommand emoji. */
#include "chat/emoji/emoji.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "client/pager.h"
#include "emoji/emoji_calls.h"
#include "emoji/emoji_files.h"
#include "verbs.h"

#define NAME_BYTES 128 /* a name that is cut to this is still invalid */

/* People copy a name from a message, with its colons. Returns `out`. */
static char *without_colons(const char *name, char out[NAME_BYTES])
{
    const size_t size = strlen(name);
    const size_t colon = size > 2 && name[0] == ':' && name[size - 1] == ':';
    (void)snprintf(out, NAME_BYTES, "%.*s", (int)(size - 2 * colon), name + colon);
    return out;
}

static int print(const ProtobufCMessage *response, bool is_json, const char *name,
                 const char *outcome)
{
    if (is_json) {
        output_json(response, NULL);
    } else {
        printf(":%s: %s\n", name, outcome);
    }
    return EXIT_DONE;
}

static int set(struct cluster *cluster, const struct arguments *arguments, struct emoji_item item)
{
    char name[NAME_BYTES];
    item.name = without_colons(arguments->operands[1], name);
    SCOPED_PROTO Raftogram__V1__SetEmojiResponse *response = NULL;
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
        return EXIT_REFUSED;
    }
    return set(cluster, arguments, (struct emoji_item){.image = buf_bytes(&image)});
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
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_ONCE, "DeleteEmoji", &request.base, &response,
                                  .what = "emoji", .name = name);
    return code != 0 ? code : print(response, arguments->is_json, name, "deleted");
}

static void add_row(struct table *table, const void *item)
{
    const Raftogram__V1__Emoji *emoji = item;
    table_add_text(table, emoji->name);
    table_add_text(table, emoji->alias_of[0] != '\0' ? emoji->alias_of : "-");
    table_add_text(table, emoji->creator_id[0] != '\0' ? emoji->creator_id : "-");
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListEmojiRequest request = RAFTOGRAM__V1__LIST_EMOJI_REQUEST__INIT;
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListEmoji", .request = &request.base},
        .is_json = arguments->is_json,
        .is_printed_at_end = true,
        .table = TABLE("NAME", "ALIAS OF", "CREATOR"),
        .add_row = add_row,
    };
    return pager_print(&pager);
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
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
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
