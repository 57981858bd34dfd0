/* A client that publishes: messages of one channel in order, several under way at a time, linked by
 * a node_chain. When one fails, it begins again behind the last one that is acknowledged, at any
 * node, as a client of Publish does. No message may be stored before the one in front of it. */
#include "base/check.h"
#include "chat/command.h"
#include "node_sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_MAX 6

struct frame {
    struct node_request request; /* first */
    struct sim_stream *stream;
    struct buf command;
    unsigned number; /* of the message, from 0 */
    bool is_lost;    /* the node died first */
};

struct sim_stream {
    struct sim *sim;
    unsigned channel;
    unsigned total;
    sim_operation *operations; /* by message */
    unsigned acknowledged;
    unsigned sent; /* on this connection, or acknowledged */
    unsigned under_way;
    unsigned window;
    bool may_forward;
    bool has_failed;   /* this connection */
    bool is_waiting;   /* for the next one */
    bool is_sending;   /* an event sends the next message */
    uint64_t heard_ns; /* when the last answer comes */
    struct sim_node *node;
    uint64_t life;
    struct node_chain chain;
};

struct frame_event {
    struct sim_event event;
    struct frame *frame;
};

struct stream_event {
    struct sim_event event;
    struct sim_stream *stream;
};

static void connect_soon(struct sim_stream *stream);

/* The message is stored, and the one before it earlier. */
static void check_acknowledged(struct sim_stream *stream, const struct frame *frame)
{
    struct sim *sim = stream->sim;
    raft_index index;
    uint64_t sequence = 0;
    uint64_t before = 0;
    sim_operation operation = stream->operations[frame->number];
    if (!sim_check_find(sim, operation, &index, &sequence) ||
        sequence != frame->request.result.sequence) {
        sim_violation(sim, "published op %llu was told that it is message %llu, it is %llu",
                      (unsigned long long)operation,
                      (unsigned long long)frame->request.result.sequence,
                      (unsigned long long)sequence);
    }
    if (frame->number > 0 &&
        (!sim_check_find(sim, stream->operations[frame->number - 1], &index, &before) ||
         before >= sequence)) {
        sim_violation(sim, "published op %llu is message %llu, the one in front of it is %llu",
                      (unsigned long long)operation, (unsigned long long)sequence,
                      (unsigned long long)before);
    }
}

static void send_more(struct sim_stream *stream);

/* What the client hears, at the time that it hears it. */
static void run_answer(struct sim *sim, struct sim_event *event)
{
    struct frame *frame = ((struct frame_event *)(void *)event)->frame;
    struct sim_stream *stream = frame->stream;
    bool is_done = !frame->is_lost && frame->request.outcome == NODE_OK &&
                   frame->request.result.outcome == COMMAND_OK;
    sim_trace(sim, "stream: message %u on %s: outcome %d%s", frame->number, stream->node->name,
              (int)frame->request.outcome, frame->is_lost ? ", lost" : "");
    if (is_done) {
        check_acknowledged(stream, frame);
    }
    if (is_done && frame->number == stream->acknowledged) {
        stream->acknowledged++;
    } else {
        stream->has_failed = true;
    }
    stream->under_way--;
    buf_finish(&frame->command);
    free(frame);
    send_more(stream);
}

static void frame_done(struct node_request *request)
{
    struct frame *frame = (struct frame *)(void *)request;
    struct sim_node *node = frame->stream->node;
    frame->is_lost = !node->is_up || node->is_dying;
    /* Answers come in order, and while more is sent. */
    struct sim *sim = node->sim;
    struct sim_stream *stream = frame->stream;
    uint64_t at_ns = sim->now_ns + node->spent_ns + sim_between(sim, 10 * US, 20 * MS);
    stream->heard_ns = at_ns > stream->heard_ns ? at_ns : stream->heard_ns;
    struct frame_event *event =
        sim_after(sim, stream->heard_ns - sim->now_ns, NULL, sizeof(*event), run_answer);
    event->frame = frame;
}

static void encode(const struct sim_stream *stream, struct frame *frame)
{
    char channel[16];
    char client_id[32];
    uint8_t payload[8];
    sim_operation operation = stream->operations[frame->number];
    snprintf(channel, sizeof(channel), "c%u", stream->channel);
    snprintf(client_id, sizeof(client_id), "m%llu", (unsigned long long)operation);
    store_u64(payload, operation);
    const struct command command = {
        .kind = COMMAND_SEND_MESSAGE,
        .channel_id = bytes_of_text(channel),
        .author_id = bytes_of_text("a"),
        .client_message_id = bytes_of_text(client_id),
        .payload = {payload, sizeof(payload)},
    };
    command_encode(&command, &frame->command);
    CHECK(!buf_failed(&frame->command));
}

static void send_one(struct sim_stream *stream)
{
    struct frame *frame = calloc(1, sizeof(*frame));
    CHECK(frame != NULL);
    frame->stream = stream;
    frame->number = stream->sent++;
    encode(stream, frame);
    frame->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX,
        .may_forward = stream->may_forward,
        .may_repeat = true,
        .command = frame->command.data,
        .command_size = (uint32_t)frame->command.size,
        .chain = &stream->chain,
        .done = frame_done,
    };
    stream->under_way++;
    if (node_submit(stream->node->node, &frame->request) != 0) {
        frame->request.outcome = NODE_OVERLOADED;
        stream->has_failed = true;
        frame_done(&frame->request);
    }
    sim_node_wake(stream->node);
}

static void run_send(struct sim *sim, struct sim_event *event)
{
    (void)sim;
    struct sim_stream *stream = ((struct stream_event *)(void *)event)->stream;
    const struct sim_node *node = stream->node;
    stream->is_sending = false;
    stream->has_failed |= !node->is_up || node->is_dying || node->life != stream->life;
    if (!stream->has_failed) {
        send_one(stream);
    }
    send_more(stream);
}

static void send_more(struct sim_stream *stream)
{
    struct sim *sim = stream->sim;
    if (stream->is_sending || stream->is_waiting) {
        return;
    }
    if (stream->has_failed) {
        if (stream->under_way == 0) {
            connect_soon(stream);
        }
    } else if (stream->sent < stream->total && stream->under_way < stream->window) {
        stream->is_sending = true;
        struct stream_event *event =
            sim_after(sim, sim_between(sim, 1 * US, 10 * MS), NULL, sizeof(*event), run_send);
        event->stream = stream;
    }
}

static void run_connect(struct sim *sim, struct sim_event *event)
{
    struct sim_stream *stream = ((struct stream_event *)(void *)event)->stream;
    stream->is_waiting = false;
    if (sim_check_channel_created(sim, stream->channel) == 0) {
        connect_soon(stream); /* a client may make it yet */
        return;
    }
    stream->node = sim_any_node(sim);
    stream->life = stream->node->life;
    stream->window = 1 + (unsigned)sim_below(sim, WINDOW_MAX);
    stream->may_forward = sim_below(sim, 2) == 0;
    stream->has_failed = false;
    stream->sent = stream->acknowledged;
    stream->chain = (struct node_chain){0};
    send_more(stream);
}

static void connect_soon(struct sim_stream *stream)
{
    struct sim *sim = stream->sim;
    if (stream->acknowledged == stream->total) {
        return;
    }
    stream->is_waiting = true;
    struct stream_event *event =
        sim_after(sim, sim_between(sim, 1 * MS, 100 * MS), NULL, sizeof(*event), run_connect);
    event->stream = stream;
}

void sim_stream_start(struct sim *sim)
{
    if (sim->levels.published == 0) {
        return;
    }
    struct sim_stream *stream = calloc(1, sizeof(*stream));
    CHECK(stream != NULL);
    stream->sim = sim;
    stream->total = sim->levels.published;
    stream->operations = calloc(stream->total, sizeof(*stream->operations));
    CHECK(stream->operations != NULL);
    for (unsigned i = 0; i < stream->total; i++) {
        stream->operations[i] = sim_clients_new_operation(sim);
    }
    sim->stream = stream;
    connect_soon(stream);
}

const char *sim_stream_open(const struct sim *sim)
{
    static char text[64];
    const struct sim_stream *stream = sim->stream;
    if (stream == NULL || stream->acknowledged == stream->total ||
        sim_check_channel_created(sim, stream->channel) == 0) {
        return NULL;
    }
    snprintf(text, sizeof(text), "%u of %u published messages are acknowledged",
             stream->acknowledged, stream->total);
    return text;
}

void sim_stream_destroy(struct sim *sim)
{
    if (sim->stream != NULL) {
        free(sim->stream->operations);
        free(sim->stream);
    }
}
