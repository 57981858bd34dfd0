/* The steps of a write that reads state and parses JSON first, in its caller's turn on a reader. */
#include "base/memory.h"
#include "services/views/views_internal.h"

#include <stdlib.h>

static void destroy_write(void *kept)
{
    struct view_write *write = kept;
    message_unref(write->trigger.message);
    buf_finish(&write->record);
    buf_finish(&write->texts);
    buf_finish(&write->values);
    buf_finish(&write->interaction);
    free(write);
}

static void plan_and_submit(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct view_write *write = work->kept;
    if (!work_confirm_caller(work) || !write->plan(write)) {
        return;
    }
    SCOPED(buf) value = {};
    view_change_encode(&write->change, &value);
    struct command command = {.kind = COMMAND_VIEW, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->command.failed |= buf_failed(&value) || buf_failed(&write->texts) ||
                            buf_failed(&write->values) || buf_failed(&write->interaction);
    if (work_prepare_command(work, &command)) {
        work_submit(work);
    }
}

static void on_caught_up(struct work *work)
{
    work_post(work, plan_and_submit);
}

void views_start_write(struct work *work, bool (*plan)(struct view_write *write))
{
    struct view_write *write = NEW(struct view_write);
    write->work = work;
    write->plan = plan;
    work_keep(work, write, destroy_write);
    work_catch_up(work, on_caught_up);
}
