/* Schedules surveys, and reports their results. */
#include "services/files/survey.h"

#include "base/errors.h"
#include "base/log.h"
#include "chat/files/file_queries.h"
#include "driver/snapshots/backup_source.h"
#include "services/files/marker.h"

#include <string.h>

#define FILE_NAME "surveyed" /* has the bucket's name while no survey is needed */

static struct data_dir *dir_of(const struct survey *survey)
{
    return survey->bucket->dispatch->options.backups->dir;
}

/* An empty file can be written to a full disk. If the name cannot, a start surveys once more. */
static void set_needed(struct survey *survey, bool is_needed)
{
    if (survey->is_needed != is_needed) {
        survey->is_needed = is_needed;
        (void)data_dir_write_file(dir_of(survey), FILE_NAME,
                                  bytes_of_text(is_needed ? "" : survey->bucket->name));
    }
}

void survey_init(struct survey *survey, struct bucket *bucket)
{
    char name[sizeof(bucket->name)] = "";
    size_t size;
    SCOPED(buf) memory = {};
    struct file_bucket record;
    *survey = (struct survey){.bucket = bucket, .check.is_quick = true};
    const int rc = data_dir_read_file(dir_of(survey), FILE_NAME, name, sizeof(name), &size);
    survey->is_needed = strcmp(name, bucket->name) != 0;
    if (rc == ERR_NOT_FOUND &&
        chat_get_file_bucket(bucket->dispatch->chat, &memory, &record) == 0) {
        set_needed(survey, record.file_count > 0);
    }
}

static void pause_for(struct survey *survey, uint64_t file_count)
{
    const uint64_t ms = marker_interval_ms(survey->bucket) + file_count * SURVEY_PAUSE_MS_PER_FILE;
    survey->next_ns = clock_monotonic_ns(clock_system()) +
                      (ms < SURVEY_PAUSE_MS_MAX ? ms : SURVEY_PAUSE_MS_MAX) * NS_PER_MS;
}

static void conclude(struct survey *survey, bool is_unowned)
{
    atomic_store(&survey->bucket->missing_count, survey->missing_count);
    if (survey->missing_count > 0) {
        log_error(
            "files",
            "files are missing from S3: raftogramctl file verify lists the objects to restore",
            LOG_STR("event", "objects_missing"), LOG_STR("bucket", survey->bucket->name),
            LOG_U64("missing", survey->missing_count), LOG_U64("files", survey->file_count));
    }
    set_needed(survey, is_unowned || survey->missing_count > 0);
    if (survey->is_needed) {
        pause_for(survey, survey->file_count);
    }
    survey->file_count = survey->missing_count = 0;
}

void survey_step(struct survey *survey, bool is_unowned)
{
    struct bucket *bucket = survey->bucket;
    const bool is_wanted = !survey->check.has_more && atomic_exchange(&bucket->wants_survey, false);
    set_needed(survey, survey->is_needed || is_wanted || is_unowned);
    survey->next_ns = is_wanted ? 0 : survey->next_ns;
    if (!survey->is_needed || clock_monotonic_ns(clock_system()) < survey->next_ns) {
        return;
    }
    struct dispatch_status status = {0};
    const bool is_good = object_check_step(&survey->check, bucket, &status);
    survey->file_count += survey->check.file_count;
    survey->missing_count += survey->check.missing_count;
    if (survey->missing_count > atomic_load(&bucket->missing_count)) {
        atomic_store(&bucket->missing_count, survey->missing_count);
    }
    if (!is_good) {
        survey->next_ns = clock_monotonic_ns(clock_system()) + SURVEY_RETRY_NS;
    } else if (!survey->check.has_more) {
        conclude(survey, is_unowned);
    }
}
