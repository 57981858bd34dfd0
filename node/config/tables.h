/* Inside config: how tables of keys are written, and the tables that have files of their own. */
#ifndef RAFTOGRAM_CONFIG_TABLES_H
#define RAFTOGRAM_CONFIG_TABLES_H

#include "base/clock.h"
#include "config/config.h"
#include "config/reader.h"

#define KIB (UINT64_C(1) << 10)
#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)
#define DAY_NS (86400 * NS_PER_S)

#define ARRAY_SIZE(array) (sizeof(array) / sizeof((array)[0]))
#define SIZE_OF(type, field) sizeof(((type *)0)->field)
#define SECTION_OF(array) {.keys = (array), .key_count = ARRAY_SIZE(array)}
#define TEXT(type, field, value_kind, required, when, where) \
    {.name = #field,                                         \
     .kind = (value_kind),                                   \
     .is_required = (required),                              \
     .offset = offsetof(type, field),                        \
     .text_size = SIZE_OF(type, field),                      \
     .min = 1,                                               \
     .reload = (when),                                       \
     .scope = (where)}
#define PATH_AT(key, type, field, required, when, where) \
    {.name = (key),                                      \
     .kind = CONFIG_STRING,                              \
     .is_required = (required),                          \
     .is_path = true,                                    \
     .offset = offsetof(type, field),                    \
     .text_size = SIZE_OF(type, field),                  \
     .min = (required),                                  \
     .reload = (when),                                   \
     .scope = (where)}
#define LISTENER(key, type, field, required) \
    {.name = (key),                          \
     .kind = CONFIG_ADDRESS,                 \
     .is_required = (required),              \
     .is_listener = true,                    \
     .offset = offsetof(type, field),        \
     .text_size = SIZE_OF(type, field),      \
     .min = (required),                      \
     .reload = CONFIG_RESTART,               \
     .scope = CONFIG_OWN}
#define NUMBER(key, type, field, value_kind, least, most, when, where) \
    {.name = (key),                                                    \
     .kind = (value_kind),                                             \
     .offset = offsetof(type, field),                                  \
     .min = (least),                                                   \
     .max = (most),                                                    \
     .reload = (when),                                                 \
     .scope = (where)}

/* ---- config.c ---- */

extern const struct config_section config_root_section;

/* As config_parse(), with a reader that has read nothing yet. */
int config_parse_by(struct config_reader *reader, struct bytes text, struct config **out);

/* ---- walk.c ---- */

/* A key that is no section. Its name is whole, such as "files.s3.bucket", and its offsets start at
 * `base` in struct config. */
struct config_leaf {
    const char *name;
    const struct config_key *key;
    size_t base;
};

static inline bool config_must_agree(const struct config_key *key)
{
    return key->scope == CONFIG_VOTERS || key->scope == CONFIG_ALL || key->scope == CONFIG_CONTENTS;
}

void config_walk_keys(const struct config_section *root,
                      void (*visit)(void *context, const struct config_leaf *leaf), void *context);

/* ---- listeners.c ---- */

struct config_listeners;

void config_find_listeners(const struct config_section *root, const struct config *config,
                           struct config_listeners *out);

/* ---- security.c: the sections tls, peer_tls, auth and audit ---- */

extern const struct config_section config_tls_section;
extern const struct config_section config_peer_tls_section;
extern const struct config_section config_auth_section;
extern const struct config_section config_audit_section;

void config_set_security_defaults(struct config *config);
/* Checks what the tables cannot say. Errors: ERR_INVALID, with the error written. */
int config_check_security(struct config_reader *reader, struct config *config);

/* ---- choices.c ---- */

/* Fills has_auth_mode and missing_choice. */
void config_note_choices(const struct config_reader *reader, struct config *config);

/* ---- login.c ---- */

/* Fails unless `name`, a field of `auth`, is a role. */
int config_check_role(struct config_reader *reader, const struct auth_settings *auth,
                      const char *key, const char *name);
/* Checks the keys of accounts, OpenID Connect, fetched keys and role mapping.
 * Errors: ERR_INVALID, with the error written. */
int config_check_login(struct config_reader *reader, const struct config *config);

/* ---- acme.c ---- */

extern const struct config_section config_acme_section;

/* Checks tls.acme and http.redirect_bind_addr, after config_check_public_url().
 * Errors: ERR_INVALID, with the error written. */
int config_check_acme(struct config_reader *reader, struct config *config);

/* ---- webhooks.c ---- */

/* Parses the allowed_hosts of a section. Errors: ERR_INVALID, with the error written. */
int config_check_hosts(struct config_reader *reader, const char *section,
                       char hosts[][ADDRESS_BYTES_MAX + 1], size_t count, struct address *out);
/* Parses HOST or HOST:PORT, which is not empty. Without a port, that of `out` is 0. */
bool config_parse_host(const char *text, struct address *out);

/* ---- s3.c ---- */

#define CONFIG_S3_REGION_DEFAULT "us-east-1"

extern const struct config_section config_files_s3_section;
extern const struct config_section config_backups_s3_section;

/* `section` is its name, such as "files.s3". Errors: ERR_INVALID, with the error written. */
int config_check_s3(struct config_reader *reader, const char *section, struct config_s3 *s3);

/* ---- backups.c ---- */

extern const struct config_section config_backups_section;

void config_set_backups_defaults(struct config_backups *backups);
/* Errors: ERR_INVALID, with the error written. */
int config_check_backups(struct config_reader *reader, struct config *config);

/* ---- files.c ---- */

extern const struct config_section config_files_section;

void config_set_files_defaults(struct config_files *files);
/* Errors: ERR_INVALID, with the error written. */
int config_check_files(struct config_reader *reader, struct config_files *files);

/* ---- push.c ---- */

extern const struct config_section config_push_section;

void config_set_push_defaults(struct config_push *push);
/* Errors: ERR_INVALID, with the error written. */
int config_check_push(struct config_reader *reader, struct config_push *push);

/* ---- mail.c ---- */

extern const struct config_section config_mail_section;

void config_set_mail_defaults(struct config_mail *mail);
/* Errors: ERR_INVALID, with the error written. */
int config_check_mail(struct config_reader *reader, struct config *config);

/* ---- calls.c ---- */

extern const struct config_section config_calls_section;

/* Errors: ERR_INVALID, with the error written. */
int config_check_calls(struct config_reader *reader, struct config_calls *calls);

/* ---- public_url.c ---- */

/* Returns what is wrong with the host[:port] of a URL, or NULL. */
const char *config_check_authority(const char *text, size_t size);

/* Validates http.public_url and appends a missing final slash.
 * Errors: ERR_INVALID, with the error written. */
int config_check_public_url(struct config_reader *reader, struct config *config);

#endif
