/* The verb token. Its parts new and inspect make and read JWTs, and ask no cluster. */
#include "accounts/account_tokens.h"
#include "auth/pem_file.h"
#include "auth/token.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/text_file.h"
#include "base/utc.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "client/credentials.h"
#include "verbs.h"

#include <inttypes.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define AUDIENCE_DEFAULT "raftogram"
#define TTL_MS_DEFAULT (60 * 60 * 1000)
#define SUBJECT_BYTES_MAX 256

/* What only `new` has a use for. */
#define OPTIONS_OF_NEW (OPTION(ROLES) | OPTION(AUD) | OPTION(ISS) | OPTION(KID) | OPTION(TTL))

/* ---- new ---- */

static int read_private_key(const char *path, struct token_key **out)
{
    char error[PATH_MAX + 512];
    SCOPED(buf) pem = {};
    if (pem_file_read_private_key(path, &pem, error, sizeof(error)) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    const char *reason = "out of memory";
    if (token_key_read_private(buf_bytes(&pem), out, &reason) != 0) {
        complain("%s: %s", path, reason);
        return EXIT_REFUSED;
    }
    return 0;
}

/* The name of the file without its folder and without .pem: as the nodes name the public key. */
static char *kid_of_path(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *kid = strdup(slash != NULL ? slash + 1 : path);
    size_t size = kid == NULL ? 0 : strlen(kid);
    if (size > 4 && strcmp(kid + size - 4, ".pem") == 0) {
        kid[size - 4] = '\0';
    }
    return kid;
}

/* NULL without memory. */
static json_t *list_roles(const char *roles)
{
    json_t *list = json_array();
    while (list != NULL && roles != NULL && *roles != '\0') {
        size_t size = strcspn(roles, ",");
        struct bytes role = text_trim((struct bytes){roles, size});
        if (role.size > 0 && json_array_append_new(list, json_stringn(role.data, role.size)) != 0) {
            json_decref(list);
            return NULL;
        }
        roles += size + (roles[size] == ',');
    }
    return list;
}

/* NULL without memory, or for what is not UTF-8. */
static char *make_claims(const struct arguments *arguments, int64_t now_s, int64_t expiry_s)
{
    const char *audience = arguments->audience != NULL ? arguments->audience : AUDIENCE_DEFAULT;
    json_auto_t *claims =
        json_pack("{ss ss* ss* sI sI so}", "sub", arguments->operands[1], "iss", arguments->issuer,
                  "aud", *audience == '\0' ? NULL : audience, "iat", (json_int_t)now_s, "exp",
                  (json_int_t)expiry_s, "roles", list_roles(arguments->roles));
    return claims == NULL ? NULL : json_dumps(claims, JSON_COMPACT);
}

/* Accepts NULL. */
static void print_value(const json_t *json)
{
    char *text = json == NULL ? NULL : json_dumps(json, JSON_COMPACT);
    if (text != NULL) {
        output_json_text(text);
        putchar('\n');
    }
    free(text);
}

static void print_token(const struct arguments *arguments, struct buf *token, const char *kid,
                        int64_t expiry_s)
{
    output_make_private();
    if (!arguments->is_json) {
        puts(buf_text(token));
        return;
    }
    char number[32];
    snprintf(number, sizeof(number), "%" PRId64, expiry_s * 1000);
    json_auto_t *json =
        json_pack("{ss ss ss}", "token", buf_text(token), "kid", kid, "expiresUnixMs", number);
    print_value(json);
}

static int make_token(const struct arguments *arguments, const struct token_key *key,
                      const char *kid)
{
    uint64_t ttl_ms = arguments->ttl_ms != 0 ? arguments->ttl_ms : TTL_MS_DEFAULT;
    int64_t now_s = clock_wall_ms(clock_system()) / 1000;
    int64_t expiry_s = now_s + (int64_t)((ttl_ms + 999) / 1000);
    char *claims = make_claims(arguments, now_s, expiry_s);
    if (claims == NULL) {
        complain("the token's values are not UTF-8");
        return EXIT_USAGE;
    }
    SCOPED(buf) token = {};
    int rc = token_sign(key, kid, claims, &token);
    free(claims);
    if (rc == 0 && token.size > TOKEN_BYTES_MAX) {
        complain("the token would be larger than %d bytes, which nodes refuse", TOKEN_BYTES_MAX);
        rc = ERR_FULL;
    } else if (rc != 0) {
        complain("cannot sign: %s", error_text(rc));
    } else {
        print_token(arguments, &token, kid, expiry_s);
    }
    return rc == 0 ? EXIT_DONE : EXIT_REFUSED;
}

static int run_new(const struct arguments *arguments)
{
    const char *subject = arguments->operand_count > 1 ? arguments->operands[1] : "";
    if (*subject == '\0' || arguments->key == NULL) {
        complain("token new wants %s; see raftogramctl token -h",
                 *subject == '\0' ? "a subject" : "-key FILE, a private key");
        return EXIT_USAGE;
    }
    if (strlen(subject) > SUBJECT_BYTES_MAX) {
        complain("the subject is longer than %d bytes", SUBJECT_BYTES_MAX);
        return EXIT_USAGE;
    }
    struct token_key *key;
    int code = read_private_key(arguments->key, &key);
    if (code != 0) {
        return code;
    }
    char *kid = arguments->kid != NULL ? strdup(arguments->kid) : kid_of_path(arguments->key);
    require_memory(kid != NULL);
    code = make_token(arguments, key, kid);
    free(kid);
    token_key_destroy(key);
    return code;
}

/* ---- inspect ---- */

static int read_token(const struct arguments *arguments, struct token **out)
{
    char path[PATH_MAX];
    int code =
        arguments_expand_path(arguments->operand_count > 1 ? arguments->operands[1] : "-", path);
    if (code != 0) {
        return code;
    }
    char error[PATH_MAX + 512];
    SCOPED(buf) text = {};
    int rc =
        strcmp(path, "-") == 0
            ? text_file_read_fd(STDIN_FILENO, "stdin", CREDENTIALS_TOKEN_FILE_BYTES_MAX, &text,
                                error, sizeof(error))
            : text_file_read(path, CREDENTIALS_TOKEN_FILE_BYTES_MAX, &text, error, sizeof(error));
    if (rc != 0) {
        complain("%s", error);
    } else {
        const char *reason = "out of memory";
        rc = token_read(credentials_find_token(buf_bytes(&text)), out, &reason);
        if (rc != 0) {
            complain("the token %s", reason);
        }
    }
    return rc == 0 ? 0 : EXIT_REFUSED;
}

/* `*result` becomes what is to be printed. */
static int check_signature(const struct arguments *arguments, const struct token *token,
                           const char **result)
{
    *result = "not checked (no -key)";
    if (arguments->key == NULL) {
        return 0;
    }
    SCOPED(buf) pem = {};
    struct token_key *key = NULL;
    const char *reason = "out of memory";
    char error[PATH_MAX + 512];
    if (text_file_read(arguments->key, TOKEN_KEY_BYTES_MAX, &pem, error, sizeof(error)) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    if (token_key_read_public(buf_bytes(&pem), &key, &reason) != 0) {
        complain("%s: %s", arguments->key, reason);
        return EXIT_REFUSED;
    }
    *result = token_verify(token, key, &reason) == 0 ? "valid" : reason;
    token_key_destroy(key);
    return 0;
}

static void add_row(struct table *table, const char *name, const char *text)
{
    table_add_text(table, name);
    table_add_text(table, text);
}

static void add_time(struct table *table, const json_t *claims, const char *name, int64_t now_s)
{
    const json_t *value = json_object_get(claims, name);
    double seconds = json_number_value(value);
    if (!json_is_number(value) || seconds < 0 || seconds > 253402300799.0) {
        return;
    }
    const int64_t at = (int64_t)seconds;
    const int64_t left = at - now_s;
    char text[96];
    snprintf(text, sizeof(text), left < 0 ? "%s, %" PRId64 " s ago" : "%s, in %" PRId64 " s",
             utc_format(at * 1000, UTC_SECONDS).text, left < 0 ? -left : left);
    add_row(table, name, text);
}

static void print_table(const struct token *token, const char *signature)
{
    SCOPED(table) table = TABLE("FIELD", "VALUE");
    int64_t now_s = clock_wall_ms(clock_system()) / 1000;
    add_row(&table, "alg", token->algorithm);
    add_row(&table, "kid", token->kid == NULL ? "" : token->kid);
    const char *name;
    json_t *value;
    json_object_foreach(token->claims, name, value)
    {
        if (strcmp(name, "exp") == 0 || strcmp(name, "iat") == 0 || strcmp(name, "nbf") == 0) {
            add_time(&table, token->claims, name, now_s);
        } else if (json_is_string(value)) {
            add_row(&table, name, json_string_value(value));
        } else {
            char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
            add_row(&table, name, text == NULL ? "" : text);
            free(text);
        }
    }
    add_row(&table, "signature", signature);
    table_print(&table);
}

static void print_json(const struct token *token, const char *signature)
{
    json_auto_t *json = json_pack("{sO sO ss}", "header", token->header, "claims", token->claims,
                                  "signature", signature);
    print_value(json);
}

static int run_inspect(const struct arguments *arguments)
{
    option_set excess = arguments->options & OPTIONS_OF_NEW;
    if (excess != 0) {
        complain("token inspect does not take -%s; see raftogramctl token -h",
                 flag_of_options(excess)->name);
        return EXIT_USAGE;
    }
    struct token *token = NULL;
    const char *signature;
    int code = read_token(arguments, &token);
    if (code == 0) {
        code = check_signature(arguments, token, &signature);
    }
    if (code == 0) {
        (arguments->is_json ? print_json : print_table)(token, signature);
        bool is_wrong = arguments->key != NULL && strcmp(signature, "valid") != 0;
        code = is_wrong ? EXIT_REFUSED : EXIT_DONE;
    }
    token_destroy(token);
    return code;
}

static int run_token(struct cluster *cluster, const struct arguments *arguments)
{
    const char *what = arguments->operands[0];
    if (account_tokens_are_meant(arguments)) {
        return account_tokens_run(cluster, arguments);
    }
    if (arguments->operand_count > 2) {
        complain("unexpected argument %s; see raftogramctl token -h", arguments->operands[2]);
        return EXIT_USAGE;
    }
    if (strcmp(what, "new") == 0) {
        return run_new(arguments);
    }
    if (strcmp(what, "inspect") == 0) {
        return run_inspect(arguments);
    }
    complain("token is followed by new or inspect, or by list, create or revoke, not by \"%s\"; "
             "see raftogramctl token -h",
             what);
    return EXIT_USAGE;
}

const struct verb verb_token = {
    .name = "token",
    .synopsis = "list|create|revoke|adopt|new|inspect [ARGUMENT]...",
    .summary = "Manages API tokens and sessions; signs or reads JWTs",
    .help =
        "  list [USER]                  sessions, API tokens and invites: yours, or a user's\n"
        "  create NAME [BOT] [-ttl D]   prints a new API token, for you or for a bot; it is shown\n"
        "                               only once, and never expires without -ttl\n"
        "  revoke ID                    ends a session, an API token or an invite\n"
        "  adopt BOT ID                 takes over a bot's token whose creator is disabled\n"
        "  new SUBJECT -key FILE        prints a JWT; asks no cluster\n"
        "  inspect FILE|-               shows a JWT; asks no cluster\n"
        "\n"
        "new signs with the private key in the PEM file of -key.\n"
        "  -key FILE    P-256 (ES256), RSA (RS256) or Ed25519 (EdDSA); others must not read it\n"
        "  -roles R     roles with commas between them\n"
        "  -aud A       audience (default raftogram)\n"
        "  -iss I       issuer (default none)\n"
        "  -kid K       id of the key (default: the file's name without .pem)\n"
        "  -ttl D       lifetime: 15m, 8h, 7d (default 1h)\n"
        "inspect reads a token from a file or from stdin and shows it. With the public key in\n"
        "-key it also checks the signature: exit code 1 when it is wrong.\n"
        "A token is a password: no verb takes one as an argument.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl token create deploys ci-bot -ttl 90d\n"
        "  raftogramctl token new alice -key dev.pem -roles member,admin > alice.jwt\n"
        "  raftogramctl token inspect alice.jwt -key /etc/raftogram/jwt.d/dev.pem\n",
    .operands_min = 1,
    .operands_max = 3,
    .options = OPTIONS_OF_NEW,
    .is_local = true,
    .needs_cluster = account_tokens_are_meant,
    .first_operand = "list|create|revoke|adopt|new|inspect",
    .run = run_token,
};
