/* Reads the command line. Flags come before or after the verb and its operands, with one or two
 * dashes. A value follows after a space or an equals sign. */
#include "cli/arguments.h"

#include "base/address.h"
#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/decimal.h"
#include "base/home.h"
#include "base/size.h"
#include "base/text_file.h"
#include "base/unconst.h"
#include "cli/age.h"
#include "cli/complain.h"
#include "cli/flags.h"
#include "cli/moment.h"
#include "cli/suggest.h"
#include "cli/text.h"
#include "cli/verb.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDRESS_DEFAULT "127.0.0.1:9000"
#define ADDRESS_VARIABLE "RAFTOGRAM_ADDR"
#define CA_VARIABLE "RAFTOGRAM_CA"
#define TOKEN_FILE_VARIABLE "RAFTOGRAM_TOKEN_FILE"
#define TIMEOUT_MS_MAX ((uint64_t)24 * 60 * 60 * 1000)
#define TTL_MS_MAX (366 * TIMEOUT_MS_MAX)

/* What getopt_long_only() returns: its own for what is no flag, else FLAG_FIRST + enum flag_id. */
enum {
    FLAG_OPERAND = 1,
    FLAG_FIRST = 256,
};
#define FLAG_NAMES_MAX (2 * FLAGS_COUNT)

static int usage_error(const struct arguments *arguments, const char *text, const char *value)
{
    const char *verb = arguments->verb == NULL ? "" : arguments->verb->name;
    complain("%s%s; see raftogramctl %s%s-h", text, value, verb, verb[0] == '\0' ? "" : " ");
    return EXIT_USAGE;
}

/* ---- values ---- */

/* Reads a duration of 1 to `max` ms. */
static bool read_duration_ms(const char *text, uint64_t max, uint64_t *out)
{
    return age_parse_short(text, out) && *out > 0 && *out <= max;
}

static int read_age(const char *flag, const char *value, uint64_t *out_ms)
{
    return age_parse(value, out_ms)
               ? 0
               : age_complain(flag, "like 30min, 12h, 7d or 1y (100y at most)", value);
}

static int read_output(struct arguments *arguments, const char *value)
{
    arguments->is_json = strcmp(value, "json") == 0;
    if (!arguments->is_json && strcmp(value, "table") != 0) {
        return usage_error(arguments, "-o is table or json, not ", value);
    }
    return 0;
}

static int read_count(struct arguments *arguments, const char *value, const char *error,
                      uint32_t *out)
{
    uint64_t count;
    if (!decimal_parse(bytes_of_text(value), UINT32_MAX, &count) || count == 0) {
        return usage_error(arguments, error, value);
    }
    *out = (uint32_t)count;
    return 0;
}

int arguments_read_sequence(const struct arguments *arguments, const char *text, uint64_t *out)
{
    if (!decimal_parse(bytes_of_text(text), INT64_MAX, out) || *out == 0) {
        return usage_error(arguments, "a message is named by its sequence, from 1, not by ", text);
    }
    return 0;
}

static int read_past_time(const char *flag, const char *value, int64_t *out_unix_ms)
{
    char memory[TEXT_TIME_BYTES];
    const char *time = text_simplify_time(value, memory);
    uint64_t age_ms;
    if (age_parse(time, &age_ms) && strcmp(time, "0") != 0) {
        *out_unix_ms = clock_wall_ms(clock_system()) - (int64_t)age_ms;
        return 0;
    }
    return moment_parse(time, out_unix_ms)
               ? 0
               : age_complain(flag, "like 2026-03-01, 2026-03-01T14:30+01:00 or 7d", value);
}

static int add_value(struct mappings *out, const char *value)
{
    require_memory(ARRAY_RESERVE(&out->values, out->count, &out->capacity) == 0);
    out->values[out->count++] = value;
    return 0;
}

static bool is_mapping(const char *value)
{
    const char *equals = strrchr(value, '=');
    return equals != NULL && equals != value && equals[1] != '\0';
}

static int read_mapping(struct arguments *arguments, const char *value, const char *error,
                        struct mappings *out)
{
    return is_mapping(value) ? add_value(out, value) : usage_error(arguments, error, value);
}

/* ---- flags ---- */

/* Takes a flag that not every verb takes. */
static int take_option(struct arguments *arguments, enum flag_id id, const char *value)
{
    arguments->options |= OPTION_OF(id);
    switch (id) {
    case FLAG_HISTORY:
        arguments->is_since_join = strcmp(value, "since-join") == 0;
        return arguments->is_since_join || strcmp(value, "all") == 0
                   ? 0
                   : usage_error(arguments, "-history is all or since-join, not ", value);
    case FLAG_FILE:
        if (arguments->file_count == ARGUMENTS_FILES_MAX) {
            return usage_error(arguments, "a message has at most 10 files: no place for ", value);
        }
        arguments->files[arguments->file_count++] = value;
        return value[0] != '\0' ? 0 : usage_error(arguments, "the path of -file is empty", "");
    case FLAG_FILES:
        return value[0] != '\0' ? 0 : usage_error(arguments, "the path of -files is empty", "");
    case FLAG_CHANNEL:
        return value[0] != '\0' ? add_value(&arguments->channel_ids, value)
                                : usage_error(arguments, "the channel's id is empty", "");
    case FLAG_CREATOR:
        return value[0] != '\0' ? 0 : usage_error(arguments, "the creator's id is empty", "");
    case FLAG_SINCE:
        return read_past_time("-since", value, &arguments->since_unix_ms);
    case FLAG_BEFORE:
        return read_past_time("-before", value, &arguments->before_unix_ms);
    case FLAG_TTL:
        return read_duration_ms(value, TTL_MS_MAX, &arguments->ttl_ms)
                   ? 0
                   : usage_error(arguments,
                                 "-ttl is like 15m, 1h30m, 7d or 2w (366 days at most), not ",
                                 value);
    case FLAG_MAX_MESSAGES:
        return decimal_parse(bytes_of_text(value), UINT64_MAX, &arguments->max_messages)
                   ? 0
                   : usage_error(arguments, "-max-messages is a number, not ", value);
    case FLAG_MAX_BYTES:
        return size_parse(value, &arguments->max_bytes) == 0
                   ? 0
                   : usage_error(arguments, "-max-bytes is like 1000000, 64KiB or 1GiB, not ",
                                 value);
    case FLAG_MAX_AGE:
        return read_age("-max-age", value, &arguments->max_age_ms);
    case FLAG_DEDUPE_WINDOW:
        return read_age("-dedupe-window", value, &arguments->dedupe_window_ms);
    case FLAG_EXPIRE_NEWEST:
        arguments->expire_newest = value == NULL || strcmp(value, "true") == 0;
        return arguments->expire_newest || strcmp(value, "false") == 0
                   ? 0
                   : usage_error(arguments, "-expire-newest is true or false, not ", value);
    case FLAG_AFTER:
        return decimal_parse(bytes_of_text(value), UINT64_MAX, &arguments->after)
                   ? 0
                   : usage_error(arguments, "-after is a sequence number, not ", value);
    case FLAG_THREAD:
        return arguments_read_sequence(arguments, value, &arguments->thread);
    case FLAG_LIMIT:
        return read_count(arguments, value, "-limit is a number from 1, not ", &arguments->limit);
    case FLAG_LAST:
        return read_count(arguments, value, "-last is a number from 1, not ", &arguments->last);
    case FLAG_USES:
        return read_count(arguments, value, "-uses is a number from 1, not ", &arguments->uses);
    case FLAG_RENAME:
        return read_mapping(arguments, value, "-rename is OLD=NEW, not ", &arguments->renames);
    case FLAG_METADATA:
        return value[0] != '=' && strchr(value, '=') != NULL
                   ? add_value(&arguments->metadata, value)
                   : usage_error(arguments, "-metadata is KEY=VALUE, not ", value);
    case FLAG_USER:
        return add_value(&arguments->users, value);
    case FLAG_ALL:
        arguments->is_all = true;
        return 0;
    case FLAG_LIVE:
        arguments->is_live = true;
        return 0;
    default:
        /* A flag without a value is only a bit of `options`. */
        CHECK(flags[id].value == NULL || flags[id].text_offset != 0);
        return 0;
    }
}

static int take_flag(struct arguments *arguments, enum flag_id id, char *value)
{
    if (flags[id].text_offset != 0) {
        *(const char **)(void *)((char *)arguments + flags[id].text_offset) = value;
    }
    switch (id) {
    case FLAG_ADDR:
        arguments->address_text = value;
        return 0;
    case FLAG_FORWARD:
        arguments->is_forwarding = true;
        return 0;
    case FLAG_OUTPUT:
        return read_output(arguments, value);
    case FLAG_TIMEOUT:
        arguments->has_timeout = true;
        return read_duration_ms(value, TIMEOUT_MS_MAX, &arguments->timeout_ms)
                   ? 0
                   : usage_error(arguments, "-timeout is like 500ms, 5s or 2m (24h at most), not ",
                                 value);
    case FLAG_TOKEN_FILE:
        arguments->has_token_flag = true;
        return 0;
    case FLAG_HELP:
        arguments->is_help = true;
        return 0;
    case FLAG_VERSION:
        arguments->is_version = true;
        return 0;
    default:
        return id >= FLAGS_FIRST_OPTION ? take_option(arguments, id, value) : 0;
    }
}

/* Returns how many flags, from the first on, `word` may stand for: see FLAGS_FIRST_LATE. */
static size_t count_candidates(const char *word)
{
    const char *name = word + strspn(word, "-");
    size_t size = strcspn(name, "=");
    size_t first_fit = FLAGS_COUNT;
    for (size_t i = 0; i < FLAGS_COUNT; i++) {
        const struct flag *flag = &flags[i];
        bool fits = strncmp(flag->name, name, size) == 0;
        if (fits && flag->name[size] == '\0') {
            return FLAGS_COUNT;
        }
        fits = fits || (flag->alias != NULL && strncmp(flag->alias, name, size) == 0);
        first_fit = fits && i < first_fit ? i : first_fit;
    }
    static const size_t ends[] = {FLAGS_FIRST_LATE};
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        if (first_fit < ends[i]) {
            return ends[i];
        }
    }
    return FLAGS_COUNT;
}

/* Lists the first flags for getopt, with their aliases, ended by a row without a name. */
static void list_names(size_t flag_count, struct option out[FLAG_NAMES_MAX + 1])
{
    size_t count = 0;
    for (size_t i = 0; i < flag_count; i++) {
        const struct flag *flag = &flags[i];
        int without_value = i == FLAG_EXPIRE_NEWEST ? optional_argument : no_argument;
        struct option option = {
            .name = flag->name,
            .has_arg = flag->value != NULL ? required_argument : without_value,
            .val = FLAG_FIRST + (int)i,
        };
        out[count++] = option;
        if (flag->alias != NULL) {
            option.name = flag->alias;
            out[count++] = option;
        }
    }
    out[count] = (struct option){0};
}

/* `suggestion` may be NULL. */
static void complain_of_flag(const struct arguments *arguments, const char *word,
                             const char *reason, const char *suggestion)
{
    const char *verb = arguments->verb == NULL ? "" : arguments->verb->name;
    complain("%s%s%s%s%s; see raftogramctl %s%s-h", reason, word,
             suggestion == NULL ? "" : "; did you mean -", suggestion == NULL ? "" : suggestion,
             suggestion == NULL ? "" : "?", verb, verb[0] == '\0' ? "" : " ");
}

/* Returns NULL, or a flag that the subcommand takes. Before the subcommand, any may be meant. */
static const char *suggest_flag(const struct verb *verb, const char *start, size_t size)
{
    static const struct habit habits[] = {{"json", "o json"}, {"server", "addr"}, {0}};
    const char *names[FLAG_NAMES_MAX] = {0};
    char name[SUGGEST_BYTES_MAX + 1] = "";
    if (size > SUGGEST_BYTES_MAX) {
        return NULL;
    }
    memcpy(name, start, size);
    for (size_t id = 0; id < FLAGS_COUNT; id++) {
        if (verb == NULL || id < FLAGS_FIRST_OPTION || (verb->options & OPTION_OF(id)) != 0) {
            names[2 * id] = flags[id].name;
            names[2 * id + 1] = flags[id].alias;
        }
    }
    return suggest(name, names, sizeof(names) / sizeof(names[0]), habits);
}

/* getopt reports an unknown flag, an ambiguous one, and a value too many in the same way. */
static int refuse_flag(const struct arguments *arguments, const struct option *options,
                       const char *word)
{
    const char *start = word + strspn(word, "-");
    size_t size = strcspn(start, "=");
    bool is_known = false;
    size_t beginnings = 0;
    for (; options->name != NULL; options++) {
        bool is_beginning = size > 0 && strncmp(options->name, start, size) == 0;
        beginnings += is_beginning;
        is_known = is_known || (is_beginning && options->name[size] == '\0');
    }
    if (is_known) {
        complain_of_flag(arguments, word, "that flag takes no value: ", NULL);
    } else if (beginnings > 1) {
        complain_of_flag(arguments, word, "ambiguous flag ", NULL);
    } else {
        complain_of_flag(arguments, word, "unknown flag ",
                         suggest_flag(arguments->verb, start, size));
    }
    return EXIT_USAGE;
}

/* ---- operands and addresses ---- */

static int take_operand(struct arguments *arguments, char *word)
{
    if (arguments->verb == NULL) {
        arguments->verb = verb_find(arguments->verbs, word);
        return arguments->verb != NULL ? 0 : EXIT_USAGE;
    }
    if (arguments->operand_count == ARGUMENTS_OPERANDS_MAX) {
        return usage_error(arguments, "unexpected argument ", word);
    }
    arguments->has_operand_after_file = arguments->operand_count == 1 && arguments->file_count > 0;
    arguments->operands[arguments->operand_count++] = word;
    return 0;
}

/* `source` names where the address came from. */
static int refuse_address(const char *source, const char *address, const char *reason)
{
    if (strstr(address, "://") != NULL) {
        complain("%s: \"%s\" is a URL; raftogramctl speaks gRPC: give HOST:PORT without a scheme "
                 "(leave out http://), with the gRPC port (grpc_bind_addr), such as %s, not the "
                 "HTTP port",
                 source, address, ADDRESS_DEFAULT);
    } else if (strstr(reason, ":7000") != NULL) { /* its example has the Raft port */
        complain("%s: \"%s\" %.*s; write HOST:PORT with the gRPC port (grpc_bind_addr), such as "
                 "%s or [::1]:9000",
                 source, address, (int)strcspn(reason, ";:"), reason, ADDRESS_DEFAULT);
    } else {
        complain("%s: \"%s\" %s", source, address, reason);
    }
    return EXIT_USAGE;
}

/* Cuts the first address off `*rest`, which becomes NULL after the last one. */
static char *next_address(char **rest)
{
    struct bytes list = text_trim(bytes_of_text(*rest));
    char *address = unconst(list.data);
    address[list.size] = '\0';
    char *end = address + strcspn(address, ", \t\r\n");
    char *next = end + strspn(end, " \t\r\n");
    *rest = *end == '\0' ? NULL : next + (*next == ',');
    *end = '\0';
    return address;
}

/* Splits a list such as "a:1,b:2" or "a:1 b:2" into a copy that `arguments` owns. */
static int take_addresses(struct arguments *arguments, const char *source, const char *text)
{
    arguments->address_text = strdup(text);
    require_memory(arguments->address_text != NULL);
    char *rest = arguments->address_text;
    while (rest != NULL) {
        char *address = next_address(&rest);
        struct address parsed;
        const char *reason;
        if (address_split(address, &parsed, &reason) != 0) {
            return refuse_address(source, address, reason);
        }
        if (arguments->address_count == CLUSTER_ADDRESSES_MAX) {
            complain("%s: more than %d addresses", source, CLUSTER_ADDRESSES_MAX);
            return EXIT_USAGE;
        }
        arguments->addresses[arguments->address_count++] = address;
    }
    return 0;
}

static int check_exclusive(const struct arguments *arguments)
{
    const struct verb *verb = arguments->verb;
    for (const option_set *pair = verb->exclusive; *pair != 0; pair++) {
        option_set given = arguments->options & *pair;
        if (given == *pair) {
            const struct flag *first = flag_of_options(given);
            complain("-%s and -%s exclude each other; see raftogramctl %s -h", first->name,
                     flag_of_options(given & ~OPTION_OF(first - flags))->name, verb->name);
            return EXIT_USAGE;
        }
    }
    return 0;
}

/* No value is lost in silence. The values are not shown, because some are secrets. */
static int check_repeats(const struct arguments *arguments)
{
    for (size_t id = 0; id < FLAGS_COUNT; id++) {
        if (!arguments->repeats.is_replaced[id] ||
            (arguments->verb->repeated_options & OPTION_OF(id)) != 0) {
            continue;
        }
        bool is_single = (arguments->verb->single_options & OPTION_OF(id)) != 0;
        if (flags[id].repeat == REPEAT_FAILS || is_single) {
            complain("-%s is given more than once, but takes one value; see raftogramctl %s -h",
                     flags[id].name, arguments->verb->name);
            return EXIT_USAGE;
        }
        complain("-%s is given more than once; only the last value is used%s", flags[id].name,
                 id == FLAG_ADDR ? " (for several nodes, write -addr HOST:PORT,HOST:PORT)" : "");
    }
    return 0;
}

/* A flag may precede the verb that gives its value a meaning. */
static int check_values(const struct arguments *arguments)
{
    const struct verb *verb = arguments->verb;
    const char *format = arguments->format;
    if (format != NULL && strcmp(format, verb->formats[0]) != 0 &&
        strcmp(format, verb->formats[1]) != 0) {
        char error[64];
        (void)snprintf(error, sizeof(error), "-format is %s or %s, not ", verb->formats[0],
                       verb->formats[1]);
        return usage_error(arguments, error, format);
    }
    for (size_t i = 0; i < arguments->users.count && !verb->is_user_an_id; i++) {
        if (!is_mapping(arguments->users.values[i])) {
            return usage_error(arguments, "-user is SOURCE=ID, not ", arguments->users.values[i]);
        }
    }
    return 0;
}

/* An abbreviation is named as it was typed, since the flag that it fits was not meant. */
static int refuse_option(const struct arguments *arguments, const struct flag *flag)
{
    const struct verb *verb = arguments->verb;
    const char *typed = arguments->typed_flags[flag - flags];
    const char *name = typed + strspn(typed, "-");
    const size_t size = strcspn(name, "=");
    const bool is_count = size == 1 && name[0] == 'n'; /* as for head and tail */
    const char *meant = is_count && (verb->options & OPTION(LAST)) != 0    ? "last"
                        : is_count && (verb->options & OPTION(LIMIT)) != 0 ? "limit"
                                                                           : NULL;
    for (size_t id = FLAGS_FIRST_OPTION; meant == NULL && id < FLAGS_COUNT; id++) {
        const bool is_taken = (verb->options & OPTION_OF(id)) != 0;
        const bool is_abbreviation = size < strlen(flag->name);
        meant = is_taken && is_abbreviation && strncmp(flags[id].name, name, size) == 0
                    ? flags[id].name
                    : NULL;
    }
    complain("%s does not take -%.*s%s%s%s; see raftogramctl %s -h", verb->name, (int)size, name,
             meant != NULL ? "; did you mean -" : "", meant != NULL ? meant : "",
             meant != NULL ? "?" : "", verb->name);
    return EXIT_USAGE;
}

static int check(const struct arguments *arguments)
{
    const struct verb *verb = arguments->verb;
    if (verb == NULL) {
        return usage_error(arguments, "a verb is missing", "");
    }
    option_set excess = arguments->options & ~verb->options;
    if (excess != 0) {
        return refuse_option(arguments, flag_of_options(excess));
    }
    if (arguments->operand_count < verb->operands_min) {
        complain("%s wants %s; see raftogramctl %s -h", verb->name, verb->synopsis, verb->name);
        return EXIT_USAGE;
    }
    if (arguments->operand_count > verb->operands_max) {
        return usage_error(arguments, "unexpected argument ",
                           arguments->operands[verb->operands_max]);
    }
    if (verb->is_of_channel && arguments->operand_count > 0 && arguments->operands[0][0] == '\0') {
        return usage_error(arguments, "the channel's id is empty", "");
    }
    int code = check_values(arguments);
    code = code != 0 ? code : check_exclusive(arguments);
    return code != 0 ? code : check_repeats(arguments);
}

/* With one of these, a command may leave work undone and still succeed. They are never guessed:
 * whoever types -f or -qui may mean -file or -quiet. None of them has a value. */
static bool is_guessed_shortcut(enum flag_id id, const char *word)
{
    const option_set shortcuts = OPTION(HELP) | OPTION(FORWARD) | OPTION(DRY_RUN) | OPTION(QUICK) |
                                 OPTION(SKIP_DAMAGED) | OPTION(WITHOUT_S3_FILES) |
                                 OPTION(AS_IT_WAS);
    const char *name = word + strspn(word, "-");
    const bool is_whole = strcmp(name, flags[id].name) == 0 ||
                          (flags[id].alias != NULL && strcmp(name, flags[id].alias) == 0);
    return (shortcuts & OPTION_OF(id)) != 0 && !is_whole;
}

/* Whoever types -token or -pass gives the secret itself, which an error would print as a path. */
static bool is_guessed_secret(enum flag_id id, const char *word)
{
    const option_set files = OPTION(TOKEN_FILE) | OPTION(PASSWORD_FILE) |
                             OPTION(ACME_EAB_KEY_FILE) | OPTION(FILES_TOKEN_FILE);
    const size_t typed = strcspn(word + strspn(word, "-"), "=");
    return (files & OPTION_OF(id)) != 0 && typed + strlen("-file") <= strlen(flags[id].name);
}

/* Takes what getopt found in `word`. */
static int take_word(struct arguments *arguments, int flag, const struct option *options,
                     const char *word)
{
    const char *idle_flag = arguments->verb == NULL ? NULL : arguments->verb->idle_flag;
    if (idle_flag != NULL && strcmp(word, idle_flag) == 0) {
        return 0;
    }
    switch (flag) {
    case FLAG_OPERAND:
        return take_operand(arguments, optarg);
    case ':':
        return usage_error(arguments, "a value is missing after ", word);
    case '?':
        return refuse_flag(arguments, options, word);
    default:
        break;
    }
    enum flag_id id = (enum flag_id)(flag - FLAG_FIRST);
    if (is_guessed_shortcut(id, word)) {
        return usage_error(arguments, "write the flag in full, not as ", word);
    }
    if (is_guessed_secret(id, word)) {
        return usage_error(arguments, "put the secret into a file, and name it with -",
                           flags[id].name);
    }
    arguments->typed_flags[id] = word;
    char *value = optarg;
    repeats_note(&arguments->repeats, id, &value);
    return take_flag(arguments, id, value);
}

/* Reads all words. Flags and operands come in any order, also with POSIXLY_CORRECT. */
static int read_words(int argc, char **argv, struct arguments *out)
{
    struct option options[FLAG_NAMES_MAX + 1];
    opterr = 0;
    for (;;) {
        const char *word = optind < argc ? argv[optind] : "";
        list_names(count_candidates(word), options);
        int flag = getopt_long_only(argc, argv, "-:", options, NULL);
        if (flag == -1) {
            break;
        }
        int code = take_word(out, flag, options, word);
        if (code != 0) {
            return code;
        }
    }
    /* After "--" every word is an operand. */
    for (; optind < argc; optind++) {
        int code = take_operand(out, argv[optind]);
        if (code != 0) {
            return code;
        }
    }
    return 0;
}

static void take_default(const char **value, const char *variable)
{
    const char *text = getenv(variable);
    if (*value == NULL && text != NULL && text[0] != '\0') {
        *value = text;
    }
}

int arguments_expand_path(const char *path, char out[static PATH_MAX])
{
    const char *problem = home_expand(path, out, PATH_MAX);
    if (problem != NULL) {
        complain("%s: %s", path, problem);
        return EXIT_USAGE;
    }
    return 0;
}

static int expand_paths(struct arguments *arguments)
{
    const char **const paths[] = {&arguments->ca,
                                  &arguments->cert,
                                  &arguments->key,
                                  &arguments->token_file,
                                  &arguments->invite_file,
                                  &arguments->password_file,
                                  &arguments->files_token_file,
                                  &arguments->manifest};
    int code = 0;
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]) && code == 0; i++) {
        if (*paths[i] != NULL) {
            code = arguments_expand_path(*paths[i], arguments->paths[i]);
            *paths[i] = arguments->paths[i];
        }
    }
    return code;
}

/* A command that was copied from a document may be invalid for a reason that is hard to see. */
static void point_out_lookalikes(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        bool has_long_dash =
            strncmp(argv[i], "\u2013", 3) == 0 || strncmp(argv[i], "\u2014", 3) == 0;
        const char *lookalike = has_long_dash ? "a typographic dash in place of -"
                                              : text_find_lookalike(bytes_of_text(argv[i]));
        if (lookalike != NULL) {
            complain("%s has %s; retype it", argv[i], lookalike);
            return;
        }
    }
}

static int parse(int argc, char **argv, struct arguments *out)
{
    int code = read_words(argc, argv, out);
    const char *text = out->address_text;
    out->address_text = NULL; /* take_addresses() puts its own copy here */
    if (code == 0 && out->is_version && out->verb != NULL &&
        strcmp(out->verb->name, "version") != 0) {
        return usage_error(out, "-version, or -v, only prints the version: leave it out to run ",
                           out->verb->name);
    }
    if (code != 0 || out->is_help || out->is_version) {
        return code;
    }
    code = check(out);
    if (code != 0) {
        return code;
    }
    take_default(&out->ca, CA_VARIABLE);
    take_default(&out->token_file, TOKEN_FILE_VARIABLE);
    code = expand_paths(out);
    if (code != 0) {
        return code;
    }
    const char *source = "-addr";
    if (text == NULL) {
        text = getenv(ADDRESS_VARIABLE);
        source = "$" ADDRESS_VARIABLE;
    }
    out->has_address = text != NULL && text[0] != '\0';
    return take_addresses(out, source, out->has_address ? text : ADDRESS_DEFAULT);
}

int arguments_parse(int argc, char **argv, const struct verb *const *verbs, struct arguments *out)
{
    *out = (struct arguments){.verbs = verbs, .timeout_ms = ARGUMENTS_TIMEOUT_MS_DEFAULT};
    int code = parse(argc, argv, out);
    if (code == EXIT_USAGE) {
        point_out_lookalikes(argc, argv);
    }
    return code;
}

bool arguments_have_login(const struct arguments *arguments)
{
    return arguments->token_file != NULL || arguments->cert != NULL || arguments->has_stored_token;
}

void arguments_finish(struct arguments *arguments)
{
    free(arguments->address_text);
    free(arguments->renames.values);
    free(arguments->users.values);
    free(arguments->metadata.values);
    free(arguments->channel_ids.values);
    repeats_finish(&arguments->repeats);
}
