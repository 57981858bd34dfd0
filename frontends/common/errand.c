/* The way of an errand to the parser's thread and back. */
#include "common/errand.h"

static void run_done(struct net_task *task)
{
    struct errand *errand = CONTAINER_OF(task, struct errand, task);
    errand->done(errand);
}

void errand_yield(struct errand *errand, struct net_loop *loop, uint32_t owner)
{
    errand->task.run = run_done;
    (void)net_post_in_turn(loop, owner, &errand->task);
}

static void run_returned(struct net_task *task)
{
    struct errand *errand = CONTAINER_OF(task, struct errand, task);
    errand_yield(errand, errand->loop, errand->job.owner);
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
    errand->task.run = run_returned;
    errand->loop = loop;
    dispatch_post_parsing(dispatch, &errand->job);
}
