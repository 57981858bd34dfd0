/* Reads -backup-s3, by the rules of node/config/s3.c, so that the nodes accept what it writes. */
#include "init/init_backups.h"

#include "auth/secret_file.h"
#include "backups/age.h"
#include "cli/complain.h"
#include "fetch/fetch.h"
#include "init/init_config.h"

#include <limits.h>
#include <string.h>

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define NAME_BYTES_MAX 63 /* of a bucket or a region */
#define PREFIX_BYTES_MAX 254
#define HOST_BYTES_MAX 255
#define CREDENTIALS_BYTES_MAX (64 << 10)
#define REGION_DEFAULT "us-east-1"
#define AWS_SCHEME "s3://"

static bool is_name(const char *text, size_t size, const char *characters)
{
    return size > 0 && size <= NAME_BYTES_MAX && strspn(text, characters) >= size && text[0] != '.';
}

/* `path` is BUCKET or BUCKET/PREFIX. Returns NULL, or what is wrong. */
static const char *append_path(const char *path, struct buf *out)
{
    const size_t size = strcspn(path, "/");
    const char *prefix = path + size + (path[size] == '/');
    const size_t prefix_size = strlen(prefix);
    if (!is_name(path, size, NAME_CHARACTERS ".")) {
        return "must name a bucket, of letters, digits and - _ .";
    }
    if (strspn(prefix, NAME_CHARACTERS "./") < prefix_size || prefix_size > PREFIX_BYTES_MAX ||
        strstr(path, "//") != NULL || strstr(path, "/.") != NULL) {
        return "may have a folder only of letters, digits and - _ . /, with no part that is empty "
               "or begins with a dot";
    }
    buf_printf(out, "    bucket: \"%.*s\"\n", (int)size, path);
    if (prefix_size > 0) {
        buf_printf(out, "    prefix: \"%s%s\"\n", prefix,
                   prefix[prefix_size - 1] == '/' ? "" : "/");
    }
    return NULL;
}

static const char *append_url(const char *url, const char *region, struct buf *out)
{
    if (strncmp(url, AWS_SCHEME, strlen(AWS_SCHEME)) == 0) {
        buf_printf(out, "    endpoint: \"https://s3.%s.amazonaws.com\"\n", region);
        return append_path(url + strlen(AWS_SCHEME), out);
    }
    if (strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0) {
        return "must begin with https://, http:// or s3://";
    }
    const char *host = strchr(url, '/') + 2;
    const size_t size = strcspn(host, "/");
    struct fetch_origin origin;
    if (size > HOST_BYTES_MAX || strspn(host, NAME_CHARACTERS ".:[]") < size ||
        fetch_find_origin(url, &origin) != NULL) {
        return "must have a valid host and port, and no credentials";
    }
    buf_printf(out, "    endpoint: \"%.*s\"\n", (int)(host + size - url), url);
    return append_path(host + size + (host[size] == '/'), out);
}

static int read_credentials(const char *path, struct buf *out)
{
    char error[2 * PATH_MAX];
    if (secret_file_read(path, CREDENTIALS_BYTES_MAX, out, error, sizeof(error)) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    if (strstr(buf_text(out), "aws_secret_access_key") == NULL) {
        complain("%s has no secret key; write it like ~/.aws/credentials, with [default], "
                 "aws_access_key_id and aws_secret_access_key",
                 path);
        return EXIT_REFUSED;
    }
    return 0;
}

/* The URL is never quoted: it may hold a secret. */
static int take_flags(struct init_backups *backups, const struct arguments *arguments)
{
    const char *region =
        arguments->backup_region != NULL ? arguments->backup_region : REGION_DEFAULT;
    if (!is_name(region, strlen(region), NAME_CHARACTERS)) {
        complain("-backup-region must be the code of a region, such as eu-west-1");
        return EXIT_USAGE;
    }
    const char *problem = append_url(arguments->backup_s3, region, &backups->bucket);
    if (problem != NULL) {
        complain("-backup-s3 %s; write it like https://s3.example.com/BUCKET/FOLDER", problem);
        return EXIT_USAGE;
    }
    buf_printf(&backups->bucket, "    region: \"%s\"\n", region);
    if (buf_failed(&backups->bucket)) {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    char path[PATH_MAX];
    if (arguments->backup_credentials == NULL) {
        return 0;
    }
    int code = arguments_expand_path(arguments->backup_credentials, path);
    return code != 0 ? code : read_credentials(path, &backups->credentials);
}

static int make_key(struct init_backups *backups, const struct init_cluster *cluster)
{
    if (cluster->old_count > 0) {
        complain("-backup-key is for a new cluster, and added nodes get its key by themselves; to "
                 "begin encrypting, set backups.key_file on every node to a key from age-keygen");
        return EXIT_USAGE;
    }
    if (age_generate_identity(&backups->key) != 0) {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    return 0;
}

int init_backups_take(struct init_backups *backups, const struct arguments *arguments,
                      const struct init_cluster *cluster)
{
    if (arguments->backup_s3 == NULL &&
        (arguments->backup_region != NULL || arguments->backup_credentials != NULL)) {
        complain("-backup-region and -backup-credentials need -backup-s3");
        return EXIT_USAGE;
    }
    if (arguments->backup_s3 != NULL && cluster->old_count > 0) {
        complain("-backup-s3 is for a new cluster; for an existing one, set backups.s3 in the "
                 "configuration of each node");
        return EXIT_USAGE;
    }
    const bool needs_key =
        arguments->backup_s3 != NULL || (arguments->options & OPTION(BACKUP_KEY)) != 0;
    const int code = needs_key ? make_key(backups, cluster) : 0;
    return code == 0 && arguments->backup_s3 != NULL ? take_flags(backups, arguments) : code;
}

void init_backups_finish(struct init_backups *backups)
{
    buf_finish(&backups->bucket);
    buf_finish(&backups->credentials);
    buf_finish(&backups->key);
}

bool init_backups_use_s3(const struct init_backups *backups)
{
    return backups->bucket.size > 0;
}

void init_backups_append(const struct init_backups *backups, const struct init_node *node,
                         struct buf *out)
{
    if (backups->bucket.size > 0) {
        buf_append_text(out, "backups:\n  s3:\n");
        buf_append(out, backups->bucket.data, backups->bucket.size);
        buf_printf(out, "    credentials_file: %s/" INIT_BACKUP_CREDENTIALS_FILE "\n",
                   node->is_in_place ? "." : INIT_SERVICE_DIRECTORY);
    } else {
        buf_printf(out, "backups:\n  dir: %s # lost with the data, unless it is on another disk\n",
                   node->is_in_place ? "./" INIT_BACKUPS_FOLDER : INIT_BACKUPS_DIRECTORY);
    }
    if (backups->key.size > 0) {
        buf_printf(out, "  key_file: %s/" INIT_BACKUP_KEY_FILE " # keep a copy elsewhere\n",
                   node->is_in_place ? "." : INIT_SERVICE_DIRECTORY);
    }
}
