/* -salvage: starts on a copy of the data_dir as a node would, applies the rest of the log, and
 * backs the copy up. So a torn last write, an interrupted installation of a snapshot and an older
 * format are handled by the start-up code. Damage is refused, where a start would repair it;
 * with -skip-damaged the copy's store is rescued before it is opened. */
#include "daemon/salvage.h"

#include "auth/account.h"
#include "auth/secret_file.h"
#include "base/clock.h"
#include "base/container.h"
#include "base/errors.h"
#include "base/text_file.h"
#include "chat/channels/conversation.h"
#include "chat/files/file.h"
#include "chat/records/checker.h"
#include "chat/records/log_screen.h"
#include "chat/records/record_type.h"
#include "daemon/work_copy.h"
#include "driver/boot.h"
#include "driver/replay.h"
#include "driver/snapshots/backup_source.h"
#include "store/file.h"
#include "store/lmdb.h"
#include "store/rescue.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The copy's map has room for the whole log, whatever limits.store_size is: the store may be full.
 * Small messages take several times their size in the store. */
#define MAP_BYTES_PER_LOG_BYTE 16
#define MAP_SPARE_BYTES (UINT64_C(1) << 30)
#define REASON_BYTES_MAX 2048
#define PROGRESS_INTERVAL_NS (10 * NS_PER_S)

struct salvage {
    const struct config_cluster *cluster;
    const struct auth_accounts *accounts;
    uint8_t setup_code_hash[AUTH_DIGEST_BYTES];
    const char *path; /* of the backup */
    struct work_copy copy;
    struct store_lmdb_kind lmdb; /* opens with open_checked() */
    struct store_kind plain;     /* its own functions */
    bool is_store_damaged;
    struct salvage_damage *damage; /* NULL: it is refused */
    struct buf damaged_records;    /* checker_note_damage() */
    struct checker_options repair;
    struct log_screen screen;
    uint64_t progress_due_ns; /* 0: no repair has begun */
    bool is_store_rescued;
    struct wal_report log;
    bool is_log_whole; /* undamaged, and from entry 1 on */
    struct boot boot;
    struct backup_place place;
    struct backup_source source;
    char *error;
    size_t error_size;
};

static int look_for_signal(void *context)
{
    sigset_t pending;
    bool is_ended = sigpending(&pending) == 0 &&
                    (sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1);
    return is_ended ? ERR_CLOSED : 0;
}

static const struct backup_watch watch = {.look = look_for_signal};

/* ---- errors ---- */

static int fail_write(const struct salvage *salvage, const char *reason)
{
    snprintf(salvage->error, salvage->error_size,
             "%s: cannot be written: %s; choose a writable directory with room for twice the "
             "data_dir",
             salvage->path, reason);
    return ERR_IO;
}

static int fail_exists(const struct salvage *salvage)
{
    snprintf(salvage->error, salvage->error_size, "%s: exists already; choose another name",
             salvage->path);
    return ERR_EXISTS;
}

static const char *remedy_for_damage(const struct salvage *salvage)
{
    bool is_alone = salvage->cluster->peer_count == 1;
    if (salvage->damage == NULL) {
        return is_alone ? "the data is damaged: add -skip-damaged to leave out the damaged part"
                        : "the data is damaged: salvage another node, or add -skip-damaged to "
                          "leave out the damaged part";
    }
    if (!is_alone) {
        return "the damage cannot be skipped: salvage another node, or start this one on a copy of "
               "its data_dir, which repairs or quarantines the damaged part, and salvage that copy";
    }
    return salvage->is_store_damaged && salvage->is_log_whole
               ? "the damage cannot be skipped, but the log is complete: start the node, which "
                 "rebuilds the store from it"
               : "the damage cannot be skipped, and a cluster of one has no other copy: keep this "
                 "data_dir, and restore the latest backup into an empty one";
}

/* Reports an error of the copy as one of the data_dir. A remedy in `reason` is replaced, because it
 * is meant for a start. */
static int fail(const struct salvage *salvage, int rc, const char *reason)
{
    if (rc == ERR_NO_SPACE) {
        return fail_write(salvage, error_text(rc));
    }
    const char *remedy = rc == ERR_CORRUPT   ? remedy_for_damage(salvage)
                         : rc == ERR_VERSION ? "use a newer raftogram"
                         : rc == ERR_FOREIGN ? "use that node's configuration"
                         : rc == ERR_NOMEM   ? "free some memory"
                                             : "check the disk of the backup file";
    SCOPED(buf) text = {};
    const char *end = strstr(reason, "; ");
    end = end != NULL ? end : reason + strlen(reason);
    for (const char *at; (at = strstr(reason, salvage->copy.path)) != NULL && at < end;
         reason = at + strlen(salvage->copy.path)) {
        buf_printf(&text, "%.*s%s", (int)(at - reason), reason, salvage->cluster->data_dir);
    }
    snprintf(salvage->error, salvage->error_size, "%s%.*s; %s", buf_text(&text),
             end > reason ? (int)(end - reason) : 0, reason, remedy);
    return rc;
}

/* ---- skipping damage ---- */

/* Keys and names are users' text, and may be damaged too: controls must not reach a terminal. */
static void report(void *context, struct bytes line)
{
    struct salvage *salvage = context;
    SCOPED(buf) text = {};
    while (line.size > 0) {
        const uint8_t *at = line.data;
        size_t size = bytes_utf8_character(line);
        if (size == 0 || at[0] < ' ' || at[0] == 0x7f || (at[0] == 0xc2 && at[1] < 0xa0)) {
            size = 1;
            buf_printf(&text, "\\x%02x", at[0]);
        } else {
            buf_append(&text, at, size);
        }
        line = (struct bytes){at + size, line.size - size};
    }
    salvage->damage->findings++;
    salvage->damage->report(buf_text(&text));
}

static int report_record(void *context, struct bytes key, bool is_corrected)
{
    struct salvage *salvage = context;
    const int rc = checker_note_damage(&salvage->damaged_records, key, is_corrected);
    return rc != 0 || is_corrected ? rc : log_screen_note_loss(&salvage->screen, key);
}

static void report_finding(void *context, const struct finding *finding)
{
    report(context, finding->text);
}

static int look_during_repair(void *context, const struct record_type *type)
{
    struct salvage *salvage = context;
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns >= salvage->progress_due_ns) {
        if (salvage->progress_due_ns != 0) {
            char line[128];
            snprintf(line, sizeof(line), "still repairing the records: %s",
                     type != NULL ? type->name : "reading each one");
            salvage->damage->show_progress(line);
        }
        salvage->progress_due_ns = now_ns + PROGRESS_INTERVAL_NS;
    }
    return look_for_signal(NULL);
}

/* Returns NULL if there is none that can be read. */
static const uint8_t *hash_setup_code(struct salvage *salvage)
{
    char error[REASON_BYTES_MAX];
    SCOPED(buf) text = {};
    const int rc = secret_file_read(salvage->accounts->setup_code_file, AUTH_SETUP_CODE_BYTES_MAX,
                                    &text, error, sizeof(error));
    if (rc == 0) {
        auth_digest(text_trim(buf_bytes(&text)), salvage->setup_code_hash);
    }
    return rc == 0 ? salvage->setup_code_hash : NULL;
}

/* Nothing says which records are outdated, and doubting them all would lock everybody out. So the
 * operator decides whether to restore the result. */
static void report_outdated(struct salvage *salvage, enum rescue_freshness freshness)
{
    if (freshness == RESCUE_CURRENT) {
        return;
    }
    /* The checksum follows the key, so after a malformed key it proves nothing. */
    if (freshness == RESCUE_UNCHECKED ||
        (freshness == RESCUE_SUSPECT && salvage->screen.has_unnamed_losses)) {
        report(salvage, bytes_of_text("records: the rest cannot be checked for outdated pages; if "
                                      "the disk has lost writes, repeat the latest revocations"));
        return;
    }
    report(salvage,
           bytes_of_text("records: their checksums do not add up, as after a lost write; disabled "
                         "users, old passwords, revoked tokens and removed members may be back: "
                         "prefer another node or a recent backup"));
}

static int rescue_store(struct salvage *salvage, const char *dir)
{
    const struct record_key chunks = file_key_of_chunks();
    enum rescue_freshness freshness = RESCUE_CURRENT;
    const struct store_rescue rescue = {.map_bytes_max = salvage->lmdb.map_bytes_max,
                                        .chunk_prefix = record_key_bytes(&chunks),
                                        .id_mark = {PRIVATE_MARK, 1},
                                        .report = report,
                                        .report_record = report_record,
                                        .lacks_records = &salvage->screen.has_unnamed_losses,
                                        .record_gaps = &salvage->screen.gaps,
                                        .freshness = &freshness,
                                        .look = look_for_signal,
                                        .context = salvage};
    salvage->repair = (struct checker_options){.report = report_finding,
                                               .look = look_during_repair,
                                               .context = salvage,
                                               .has_log = true,
                                               .to_archive = &salvage->screen.to_archive};
    salvage->screen.report = report;
    salvage->screen.context = salvage;
    int rc = store_rescue(dir, &rescue);
    if (rc == 0) {
        rc = log_screen_narrow_gaps(&salvage->screen);
    }
    if (rc == 0) {
        report_outdated(salvage, freshness);
    }
    if (rc == 0 && salvage->screen.has_gaps_to_close) {
        salvage->repair.gaps = &salvage->screen.gaps;
        salvage->repair.setup_code_hash = hash_setup_code(salvage);
        salvage->repair.has_no_accounts = !salvage->accounts->is_enabled;
        checker_report_gaps(&salvage->repair);
    }
    salvage->is_store_rescued = salvage->damage->findings > 0 || salvage->damaged_records.size > 0;
    return rc;
}

/* Says what the damage means for the log. An entry may revoke access, so none is skipped: the
 * entries after a damaged one are left out too. */
static void report_log(struct salvage *salvage)
{
    const struct boot *boot = &salvage->boot;
    const struct wal_report *log = &salvage->log;
    uint64_t stored = chat_durable_applied(boot->chat);
    SCOPED(buf) line = {};
    if (log->condition == WAL_DAMAGED) {
        buf_printf(&line, "log: %s: ", log->description);
        if (log->has_hard_state && log->damage_last <= stored) {
            buf_append_text(&line, "the store has that part; nothing is lost");
        } else {
            buf_printf(&line,
                       "all entries after %" PRIu64 " are left out; repeat the last changes, "
                       "revocations above all",
                       stored);
        }
    } else if (salvage->is_store_rescued && wal_first_index(boot->wal) == 1) {
        buf_append_text(&line, "log: it is complete, so a start of the node can rebuild the store "
                               "without any loss; prefer that to this backup");
    } else if (salvage->is_store_rescued && wal_last_index(boot->wal) > stored) {
        buf_printf(&line,
                   "log: entries %" PRIu64 " to %" PRIu64 " are applied to the rescued store; one "
                   "that needs a lost row has no effect",
                   stored + 1, wal_last_index(boot->wal));
    }
    if (line.size > 0) {
        report(salvage, buf_bytes(&line));
    }
}

/* ---- opening the copy ---- */

static int check_log(struct salvage *salvage)
{
    char dir[PATH_MAX + 8];
    snprintf(dir, sizeof(dir), "%s/log", salvage->copy.path);
    struct wal *wal;
    struct wal_report *log = &salvage->log;
    int rc = wal_open(&(struct wal_options){.fs = fs_posix(), .dir = dir}, &wal, log);
    if (rc == 0) {
        salvage->is_log_whole =
            log->condition != WAL_DAMAGED && log->condition != WAL_NEW && wal_first_index(wal) == 1;
        wal_close(wal);
        rc = log->condition == WAL_DAMAGED && salvage->damage == NULL ? ERR_CORRUPT : 0;
    }
    char reason[sizeof(dir) + sizeof(log->description) + 8];
    snprintf(reason, sizeof(reason), "%s: %s", dir,
             log->description[0] != '\0' ? log->description : error_text(rc));
    return rc == 0 ? 0 : fail(salvage, rc, reason);
}

/* Leaves a file with a damaged page to open_checked(): even reading its format may crash LMDB. */
static int prepare_checked(struct store_kind *kind, const char *dir,
                           const struct store_conversion_hooks *hooks, char *error,
                           size_t error_size)
{
    /* NOLINTNEXTLINE(bugprone-casting-through-void): CONTAINER_OF does so for the alignment */
    const struct salvage *salvage = CONTAINER_OF(kind, struct salvage, lmdb.kind);
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    enum store_file_kind file;
    return store_file_check(path, true, &file, error, error_size) == ERR_CORRUPT
               ? 0
               : salvage->plain.prepare(kind, dir, hooks, error, error_size);
}

/* Checks every page before LMDB follows it, and hides damage from boot_open(), which would replace
 * the store. */
static int open_checked(struct store_kind *kind, const struct store_place *place,
                        struct store **out, char *error, size_t error_size)
{
    /* NOLINTNEXTLINE(bugprone-casting-through-void): CONTAINER_OF does so for the alignment */
    struct salvage *salvage = CONTAINER_OF(kind, struct salvage, lmdb.kind);
    struct store_place checked = *place;
    checked.is_untrusted = salvage->copy.store_bytes > 0;
    int rc = salvage->damage != NULL ? rescue_store(salvage, place->dir) : 0;
    snprintf(error, error_size, "%s: the store cannot be rescued: %s", place->dir, error_text(rc));
    if (rc == 0) {
        rc = salvage->plain.open(kind, &checked, out, error, error_size);
    }
    if (rc == 0 && salvage->is_store_rescued) {
        rc = log_screen_read_links(&salvage->screen, *out);
        if (rc == 0) {
            rc = log_screen_read_members(&salvage->screen, *out);
        }
        if (rc == 0) {
            rc = checker_repair(*out, buf_bytes(&salvage->damaged_records), &salvage->repair);
        }
        if (rc != 0) {
            snprintf(error, error_size, "%s: the records cannot be repaired: %s", place->dir,
                     error_text(rc));
            (*out)->ops->close(*out);
            *out = NULL;
        }
    }
    salvage->is_store_damaged = rc == ERR_CORRUPT;
    return rc == ERR_CORRUPT ? ERR_INVALID : rc;
}

static int open_copy(struct salvage *salvage)
{
    salvage->plain = salvage->lmdb.kind;
    salvage->lmdb.kind.prepare = prepare_checked;
    salvage->lmdb.kind.open = open_checked;
    const struct boot_options options = {
        .data_dir = salvage->copy.path,
        .node_id = salvage->cluster->node_id,
        /* No other node fills in what is missing, but a damaged log may be set aside. */
        .is_alone = salvage->log.condition != WAL_DAMAGED,
        .store_kind = &salvage->lmdb.kind,
    };
    char reason[REASON_BYTES_MAX];
    int rc = boot_open(&options, &salvage->boot, reason, sizeof(reason));
    return rc == 0 ? 0 : fail(salvage, salvage->is_store_damaged ? ERR_CORRUPT : rc, reason);
}

/* ---- the backup ---- */

static int back_up_copy(struct salvage *salvage)
{
    struct boot *boot = &salvage->boot;
    const char *data_dir = salvage->cluster->data_dir;
    if (wal_last_index(boot->wal) == 0) {
        snprintf(salvage->error, salvage->error_size,
                 "%s: holds no data; check cluster.data_dir, or salvage another node", data_dir);
        return ERR_NOT_FOUND;
    }
    char reason[PATH_MAX + 128];
    if (salvage->damage != NULL) {
        report_log(salvage);
    }
    struct log_screen *screen = log_screen_is_needed(&salvage->screen) ? &salvage->screen : NULL;
    int rc = replay_whole_log(boot->wal, boot->chat, screen, &watch);
    if (rc == 0 && screen != NULL) {
        rc = log_screen_revoke(screen, boot->store);
    }
    if (rc == 0 && salvage->is_store_rescued) {
        rc = checker_repair_after_log(boot->store, &salvage->repair);
    }
    if (rc != 0) {
        snprintf(reason, sizeof(reason),
                 "%s: the log cannot be applied after entry %" PRIu64 ": %s", data_dir,
                 chat_applied(boot->chat), error_text(rc));
        return fail(salvage, rc, reason);
    }
    salvage->place = (struct backup_place){.dir = &boot->dir,
                                           .chat = boot->chat,
                                           .store_kind = &salvage->lmdb.kind,
                                           .is_offline = true};
    rc = backup_source_open(&salvage->source, &salvage->place, chat_applied(boot->chat), &watch);
    snprintf(reason, sizeof(reason), "%s: the store cannot be copied: %s", data_dir,
             error_text(rc));
    return rc == 0 ? 0 : fail(salvage, rc, reason);
}

/* Leaves the source open on success. */
static int open_source(struct salvage *salvage)
{
    const struct work_copy *copy = &salvage->copy;
    store_lmdb_kind_init(&salvage->lmdb, 2 * copy->store_bytes + MAP_SPARE_BYTES +
                                             MAP_BYTES_PER_LOG_BYTE * copy->log_bytes);
    store_lmdb_install_fault_handler();
    int rc = check_log(salvage);
    if (rc == 0) {
        rc = open_copy(salvage);
    }
    if (rc == 0) {
        rc = back_up_copy(salvage);
        boot_close(&salvage->boot);
    }
    buf_finish(&salvage->damaged_records);
    log_screen_finish(&salvage->screen);
    store_lmdb_kind_finish(&salvage->lmdb);
    return rc;
}

static int write_file(struct salvage *salvage, const char *path)
{
    struct fs *fs = fs_posix();
    struct fs_file *file;
    int rc = fs->ops->open(fs, path, FS_OPEN_CREATE, &file);
    if (rc != 0) {
        return fail_write(salvage, error_text(rc));
    }
    SCOPED(buf) piece = {};
    for (uint64_t at = 0; rc == 0 && at < salvage->source.bytes; at += piece.size) {
        buf_reset(&piece);
        rc = backup_source_read(&salvage->source, &piece);
        if (rc == 0) {
            rc = fs->ops->write_at(fs, file, at, piece.data, piece.size);
        }
        if (rc == 0) {
            rc = look_for_signal(NULL);
        }
    }
    if (rc == 0) {
        rc = fs->ops->sync(fs, file);
    }
    fs->ops->close(fs, file);
    return rc == 0 || rc == ERR_CLOSED ? rc : fail_write(salvage, error_text(rc));
}

/* Names the complete file, durably, and never replaces another one. */
static int publish(const struct salvage *salvage, const char *from, const char *directory)
{
    /* NFS lacks RENAME_NOREPLACE, and FAT lacks links. */
    if (renameat2(AT_FDCWD, from, AT_FDCWD, salvage->path, RENAME_NOREPLACE) != 0 &&
        (errno == EEXIST || link(from, salvage->path) != 0)) {
        return errno == EEXIST ? fail_exists(salvage) : fail_write(salvage, strerror(errno));
    }
    int rc = fs_posix()->ops->sync_dir(fs_posix(), directory);
    if (rc != 0) {
        (void)unlink(salvage->path);
        return fail_write(salvage, error_text(rc));
    }
    return 0;
}

static int salvage_copy(struct salvage *salvage, const char *directory)
{
    int rc = open_source(salvage);
    if (rc != 0) {
        return rc;
    }
    work_copy_clear(&salvage->copy); /* makes room; the source's file is open */
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/backup.partial", salvage->copy.path);
    rc = write_file(salvage, path);
    backup_source_close(&salvage->source);
    return rc == 0 ? publish(salvage, path, directory) : rc;
}

/* Checks the backup's name, and resolves its directory. */
static int check_destination(const struct salvage *salvage, char directory[PATH_MAX])
{
    struct stat status;
    if (lstat(salvage->path, &status) == 0) {
        return fail_exists(salvage);
    }
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s", salvage->path);
    if (realpath(dirname(path), directory) == NULL) {
        return fail_write(salvage, strerror(errno));
    }
    size_t size = realpath(salvage->cluster->data_dir, path) != NULL ? strlen(path) : 0;
    if (size > 0 && strncmp(directory, path, size) == 0 &&
        (directory[size] == '/' || directory[size] == '\0')) {
        snprintf(salvage->error, salvage->error_size,
                 "%s: is inside the data_dir, which must stay unchanged; choose another directory",
                 salvage->path);
        return ERR_INVALID;
    }
    return 0;
}

int daemon_salvage(const struct config *config, const char *path, struct salvage_damage *damage,
                   struct backup_info *out, char *error, size_t error_size)
{
    struct salvage salvage = {.cluster = &config->cluster,
                              .accounts = &config->auth.accounts,
                              .path = path,
                              .damage = damage,
                              .error = error,
                              .error_size = error_size};
    char directory[PATH_MAX];
    int rc = check_destination(&salvage, directory);
    if (rc == 0) {
        rc = work_copy_create(&salvage.copy, config->cluster.data_dir, path, &watch, error,
                              error_size);
    }
    if (rc == 0) {
        rc = salvage_copy(&salvage, directory);
        work_copy_destroy(&salvage.copy);
    }
    if (rc == 0) {
        *out = salvage.source.info;
    } else if (rc == ERR_CLOSED) {
        snprintf(error, error_size, "%s: interrupted; nothing was written", path);
    }
    return rc;
}
