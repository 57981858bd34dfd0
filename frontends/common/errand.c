/* The way of an errand to the parser's thread and back. */
#include "common/errand.h"

static void run_done(struct net_task *task)
{
    struct errand *errand = CONTAINER_OF(task, struct errand, task);
    errand->done(errand);
}

static void run_job(struct reader_job *job, struct reader *reader)
{
    struct errand *errand = CONTAINER_OF(job, struct errand, job);
    errand->run(errand);
    net_post(errand->loop, &errand->task);
}

void errand_start(struct errand *errand, struct dispatch *dispatch, struct net_loop *loop,
                  uint32_t owner)
{
    errand->job.run = run_job;
    errand->job.owner = owner;
    errand->task.run = run_done;
    errand->loop = loop;
    dispatch_post_parsing(dispatch, &errand->job);
}
