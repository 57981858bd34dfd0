/* Collects the losses, since an attempt that fails later must report none. */
#include "backups/fetch_losses.h"

#include "auth/secret_file.h"
#include "base/text_file.h"
#include "cli/complain.h"
#include "cli/text.h"
#include "json/json.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#define SETUP_FILE_BYTES_MAX 4096

void fetch_append_member(struct buf *json, const char *name, struct bytes text)
{
    if (text.size > 0) {
        buf_printf(json, ",\"%s\":", name);
        json_append_string(json, text);
    }
}

static void note_loss(void *context, const struct backups_loss *loss)
{
    struct fetch_losses *losses = context;
    struct buf *json = &losses->json;
    buf_printf(json, "%s{\"kind\":\"%s\"", losses->lines.size > 0 ? "," : "", loss->kind);
    fetch_append_member(json, "channelId", loss->channel_id);
    fetch_append_member(json, "fileId", loss->file_id);
    fetch_append_member(json, "name", loss->name);
    if (loss->first_sequence != 0) {
        buf_printf(json, ",\"firstSequence\":\"%" PRIu64 "\",\"lastSequence\":\"%" PRIu64 "\"",
                   loss->first_sequence, loss->last_sequence);
    }
    fetch_append_member(json, "text", loss->text);
    buf_append_byte(json, '}');
    buf_append_text(&losses->lines, "damaged: ");
    text_append_printable(&losses->lines, loss->text);
    buf_append_byte(&losses->lines, '\n');
}

/* Its permissions are for the node to judge: they depend on who asks. */
static bool hash_file(const char *path, uint8_t hash[SHA256_DIGEST_LENGTH])
{
    char error[BACKUPS_ERROR_BYTES];
    SCOPED(buf) text = {};
    int fd;
    if (secret_file_open(path, &fd, error, sizeof(error)) != 0) {
        return false;
    }
    const int rc = text_file_read_fd(fd, path, SETUP_FILE_BYTES_MAX, &text, error, sizeof(error));
    close(fd);
    sha256(text_trim(buf_bytes(&text)), hash);
    return rc == 0;
}

/* A node that runs in place names the file relative to its configuration. */
static bool hash_setup_code(const struct series_session *session,
                            uint8_t hash[SHA256_DIGEST_LENGTH])
{
    const char *path = session->config->auth.accounts.setup_code_file;
    char config[PATH_MAX], beside[3 * PATH_MAX];
    if (path[0] == '\0' || arguments_expand_path(session->arguments->config, config) != 0) {
        return false;
    }
    (void)snprintf(beside, sizeof(beside), "%s/%s", dirname(config), path);
    return (path[0] != '/' && hash_file(beside, hash)) || hash_file(path, hash);
}

const struct backups_skipping *fetch_losses_begin(struct fetch_losses *losses,
                                                  const struct series_session *session)
{
    uint8_t *hash = losses->setup_code_hash;
    losses->skipping = (struct backups_skipping){
        .report = note_loss,
        .context = losses,
        .setup_code_hash = hash_setup_code(session, hash) ? hash : NULL,
        .has_no_accounts = !session->config->auth.accounts.is_enabled,
    };
    buf_reset(&losses->lines);
    buf_reset(&losses->json);
    return &losses->skipping;
}

int fetch_losses_print(struct fetch_losses *losses)
{
    if (buf_failed(&losses->lines) || buf_failed(&losses->json)) {
        complain("out of memory for the list of what is lost; do not rely on the file");
        return EXIT_REFUSED;
    }
    if (losses->lines.size == 0) {
        return EXIT_DONE;
    }
    (void)fputs(buf_text(&losses->lines), stderr);
    complain("the backup is damaged, and the file has all the rest; read the lines above before "
             "you restore it");
    return EXIT_INCOMPLETE;
}

void fetch_losses_finish(struct fetch_losses *losses)
{
    buf_finish(&losses->lines);
    buf_finish(&losses->json);
}
