/* Clients that upload files, attach them and delete their messages. They propose the commands that
 * dispatch would, but worse: chunks in any order, any command once more at a later time, and some
 * uploads cut off or finished too early. Several clients may continue an open upload at once. */
#include "node_sim_files.h"

#include "base/check.h"
#include "base/sha256.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS 3
#define TRIES_MAX 30
#define ATTACHED_MAX 3 /* by one command */
#define RECENT_UPLOADS 8
#define OPEN_SEED_MIN 10000000000 /* lower seeds have no open uploads, and keep their course */

/* One command, repeated until it is answered. */
struct call {
    struct node_request request;
    struct sim_node *node;
    struct buf command;
    bool is_lost; /* the node died first */
    bool is_echo; /* a late copy: nothing follows from it */
    unsigned tries;

    unsigned number;     /* of the upload */
    unsigned step;       /* enum file_operation; 0: a message */
    unsigned missing;    /* a bit for each chunk that is still to be sent */
    uint64_t resumption; /* these two: for an open upload */
    uint64_t offset;
    sim_operation operation;
    unsigned attached[ATTACHED_MAX];
    size_t attached_count;
    uint64_t sequence; /* of the response's first message */
};

struct call_event {
    struct sim_event event;
    struct call *call;
};

static void schedule_next(struct sim *sim);
static void run_submit(struct sim *sim, struct sim_event *event);

static void submit_after(struct sim *sim, struct call *call, uint64_t delay_ns)
{
    struct call_event *event = sim_after(sim, delay_ns, NULL, sizeof(*event), run_submit);
    event->call = call;
}

/* Sends the command that was just encoded. */
static void start(struct sim *sim, struct call *call)
{
    CHECK(!buf_failed(&call->command));
    call->tries = 0;
    submit_after(sim, call, sim_between(sim, 1 * US, 5 * MS));
    if (sim_one_in(sim, 6)) {
        struct call *echo = malloc(sizeof(*echo));
        CHECK(echo != NULL);
        *echo = *call;
        echo->is_echo = true;
        echo->command = (struct buf){0};
        buf_append(&echo->command, call->command.data, call->command.size);
        sim->files->open_count++;
        submit_after(sim, echo, sim_between(sim, 1 * US, 800 * MS));
    }
}

static void end_call(struct sim *sim, struct call *call)
{
    if (!call->is_echo) {
        schedule_next(sim);
    }
    sim->files->open_count--;
    buf_finish(&call->command);
    free(call);
}

/* ---- uploads ---- */

struct channel_name {
    char text[3];
};

static struct channel_name name_of(unsigned channel)
{
    return (struct channel_name){{'c', (char)('0' + channel)}};
}

/* Takes one of the missing chunks. Sometimes it only says that the upload is alive. */
static struct bytes take_chunk(struct sim *sim, struct call *call, struct bytes contents,
                               uint64_t *number)
{
    unsigned chunk = (unsigned)sim_below(sim, SIM_FILE_CHUNKS_MAX);
    if (sim_one_in(sim, 10)) {
        return (struct bytes){0};
    }
    while ((call->missing & 1u << chunk) == 0) {
        chunk = (chunk + 1) % SIM_FILE_CHUNKS_MAX;
    }
    call->missing &= ~(1u << chunk);
    *number = chunk;
    size_t left = contents.size - chunk * FILE_CHUNK_BYTES;
    return (struct bytes){(const uint8_t *)contents.data + chunk * FILE_CHUNK_BYTES,
                          left < FILE_CHUNK_BYTES ? left : FILE_CHUNK_BYTES};
}

/* The next bytes of an open upload, up to the end of a chunk. Sometimes none, or later ones. */
static struct bytes take_piece(struct sim *sim, struct call *call, struct bytes contents,
                               uint64_t *offset)
{
    *offset = call->offset + (sim_one_in(sim, 20) && call->offset < contents.size);
    const size_t to_chunk = FILE_CHUNK_BYTES - *offset % FILE_CHUNK_BYTES;
    size_t size = contents.size - *offset < to_chunk ? contents.size - *offset : to_chunk;
    size = sim_one_in(sim, 3) ? sim_below(sim, size + 1) : size;
    call->offset = *offset + size;
    return (struct bytes){(const uint8_t *)contents.data + *offset, size};
}

static void start_step(struct sim *sim, struct call *call, enum file_operation step)
{
    const struct sim_upload *upload = &sim->files->uploads[call->number];
    const struct sim_file_id id = sim_file_id(call->number);
    const struct channel_name channel = name_of(upload->channel);
    uint8_t data[SIM_FILE_BYTES_MAX];
    uint8_t hash[FILE_HASH_BYTES];
    const struct bytes contents = {data, upload->size_bytes};
    struct command command = {.kind = COMMAND_FILE, .channel_id = bytes_of_text(channel.text)};
    struct file_change change = {.operation = step, .ids = {id.data, sizeof(id.data)}};
    sim_file_contents(call->number, data);
    sim_uploader_key(upload->owner, command.guard.subject);
    command.resumption = step != FILE_ABORT ? call->resumption : 0;
    if (step == FILE_BEGIN) {
        change.number = upload->is_announced || call->resumption != 0 ? upload->size_bytes : 0;
        change.uploader = (struct bytes){command.guard.subject, ACCOUNT_KEY_BYTES};
        change.name = bytes_of_text("a.txt");
        change.content_type = bytes_of_text("text/plain");
    } else if (step == FILE_WRITE && call->resumption != 0) {
        command.payload = take_piece(sim, call, contents, &change.number);
        sha256((struct bytes){data, call->offset}, hash);
        change.sha256 = (struct bytes){hash, sizeof(hash)};
    } else if (step == FILE_WRITE) {
        command.payload = take_chunk(sim, call, contents, &change.number);
    } else if (step == FILE_FINISH) {
        sha256(contents, hash);
        change.number = upload->size_bytes;
        change.sha256 = (struct bytes){hash, sizeof(hash)};
    }
    struct buf value = {0};
    file_change_encode(&change, &value);
    command.value = buf_bytes(&value);
    buf_reset(&call->command);
    command_encode(&command, &call->command);
    buf_finish(&value);
    call->step = step;
    start(sim, call);
}

static void start_upload(struct sim *sim, struct call *call)
{
    call->number = ++sim->files->upload_count;
    struct sim_upload *upload = &sim->files->uploads[call->number];
    upload->channel = (unsigned)sim_below(sim, sim->levels.channel_count);
    upload->owner = sim_one_in(sim, 4);
    upload->is_announced = sim_one_in(sim, 2);
    upload->size_bytes = (uint32_t)sim_between(sim, 0, SIM_FILE_BYTES_MAX);
    if (sim_one_in(sim, 5)) {
        upload->size_bytes -= upload->size_bytes % FILE_CHUNK_BYTES;
    }
    call->missing = (1u << (upload->size_bytes + FILE_CHUNK_BYTES - 1) / FILE_CHUNK_BYTES) - 1;
    call->resumption = upload->resumption = sim->seed >= OPEN_SEED_MIN &&
                                            sim_upgrade_format(sim) >= COMMAND_SAFE_FORMAT &&
                                            upload->size_bytes > 0 && sim_one_in(sim, 2);
    start_step(sim, call, FILE_BEGIN);
}

static void resume_upload(struct sim *sim, struct call *call)
{
    call->resumption = ++sim->files->uploads[call->number].resumption;
    call->offset = sim_file_at(sim->files, call->number, UINT64_MAX).size_bytes;
    start_step(sim, call, FILE_WRITE);
}

/* ---- messages; clients know what is committed ---- */

static unsigned choose_upload(struct sim *sim)
{
    unsigned count = sim->files->upload_count;
    return count - (unsigned)sim_below(sim, count < RECENT_UPLOADS ? count : RECENT_UPLOADS);
}

/* Mostly uploads that can go with the call's own. */
static void choose_attached(struct sim *sim, struct call *call)
{
    const struct sim_upload *own = &sim->files->uploads[call->number];
    call->attached[0] = call->number;
    call->attached_count = 1;
    for (int i = 0; i < RECENT_UPLOADS && call->attached_count < ATTACHED_MAX; i++) {
        unsigned number = choose_upload(sim);
        const struct sim_upload *other = &sim->files->uploads[number];
        bool fits = number != call->number && number != call->attached[call->attached_count - 1] &&
                    other->channel == own->channel && other->owner == own->owner &&
                    sim_file_at(sim->files, number, UINT64_MAX).state == FILE_UNATTACHED;
        if (fits || sim_one_in(sim, 40)) {
            call->attached[call->attached_count++] = number;
        }
    }
}

/* The memory behind a message's views. */
struct draft {
    struct channel_name channel;
    char client_id[24];
    uint8_t payload[8];
    struct sim_file_id ids[ATTACHED_MAX];
    struct command message;
};

static void write_draft(struct sim *sim, const struct call *call, sim_operation operation,
                        struct draft *draft)
{
    const struct sim_upload *upload = &sim->files->uploads[call->number];
    draft->channel = name_of(upload->channel);
    (void)snprintf(draft->client_id, sizeof(draft->client_id), "m%llu",
                   (unsigned long long)operation);
    store_u64(draft->payload, operation);
    for (size_t i = 0; i < call->attached_count; i++) {
        draft->ids[i] = sim_file_id(call->attached[i]);
    }
    draft->message = (struct command){
        .kind = COMMAND_SEND_MESSAGE,
        .channel_id = bytes_of_text(draft->channel.text),
        .author_id = bytes_of_text("a"),
        .client_message_id = bytes_of_text(draft->client_id),
        .payload = {draft->payload, sizeof(draft->payload)},
        .file_ids = {draft->ids, call->attached_count * FILE_ID_BYTES},
    };
    sim_uploader_key(upload->owner, draft->message.guard.subject);
}

/* One message with the first file, perhaps twice, and one with the others. */
static void encode_batch(struct sim *sim, struct call *call, struct command *first)
{
    struct command_batch batch;
    struct draft second;
    write_draft(sim, call, sim_clients_new_operation(sim), &second);
    second.message.file_ids = (struct bytes){second.ids + 1, first->file_ids.size - FILE_ID_BYTES};
    first->file_ids.size = FILE_ID_BYTES;
    command_batch_begin(&batch, &call->command);
    command_batch_add(&batch, first);
    if (sim_one_in(sim, 2)) {
        command_batch_add(&batch, first);
    }
    command_batch_add(&batch, &second.message);
    command_batch_end(&batch, &first->guard);
}

/* Deletes the message of the call's upload if it has one, and else attaches it. */
static void start_message(struct sim *sim, struct call *call)
{
    const struct sim_file_state file = sim_file_at(sim->files, call->number, UINT64_MAX);
    struct draft draft;
    call->step = 0;
    call->operation = sim_clients_new_operation(sim);
    if (file.state != FILE_ATTACHED) {
        choose_attached(sim, call);
    }
    write_draft(sim, call, call->operation, &draft);
    if (file.state == FILE_ATTACHED) {
        draft.message.message_kind = MESSAGE_DELETE;
        draft.message.target_sequence = file.sequence;
    }
    buf_reset(&call->command);
    if (file.state != FILE_ATTACHED && sim_one_in(sim, 3)) {
        encode_batch(sim, call, &draft.message);
    } else {
        command_encode(&draft.message, &call->command);
    }
    start(sim, call);
}

/* ---- responses ---- */

static bool is_possible(const struct sim *sim, const struct call *call,
                        enum command_outcome outcome)
{
    raft_index index;
    bool was_missed = false;
    if (call->step != 0) {
        return sim->files->uploads[call->number].outcomes[call->step][outcome];
    }
    switch (outcome) {
    case COMMAND_OK:
        return sim_check_find_message(sim, call->operation, call->sequence, &index);
    case COMMAND_FILE_NOT_FOUND:
        for (size_t i = 0; i < call->attached_count; i++) {
            was_missed |= sim->files->uploads[call->attached[i]].was_missed;
        }
        return was_missed;
    case COMMAND_CHANNEL_NOT_FOUND:
        return sim_check_refused(sim, call->operation) != 0;
    default:
        return outcome == COMMAND_TARGET_NOT_FOUND && call->attached_count == 0;
    }
}

static void go_on(struct sim *sim, struct call *call, bool is_ok)
{
    bool is_over = call->is_echo || call->step == 0 || call->step == FILE_ABORT;
    bool is_cut_off = sim_one_in(sim, call->step == FILE_FINISH ? 3 : 30);
    const bool is_resumed = call->resumption != 0;
    if (is_over || is_cut_off || (is_resumed && (!is_ok || sim_one_in(sim, 6)))) {
        end_call(sim, call);
    } else if (!is_ok || sim_one_in(sim, 40)) {
        start_step(sim, call, FILE_ABORT);
    } else if (call->step == FILE_FINISH ||
               (is_resumed && call->offset == sim->files->uploads[call->number].size_bytes)) {
        start_message(sim, call);
    } else if (is_resumed) {
        start_step(sim, call, FILE_WRITE);
    } else {
        start_step(sim, call, call->missing == 0 || sim_one_in(sim, 40) ? FILE_FINISH : FILE_WRITE);
    }
}

static void retry(struct sim *sim, struct call *call)
{
    if (++call->tries < TRIES_MAX) {
        submit_after(sim, call, sim_between(sim, 1 * MS, 50 * MS));
    } else {
        end_call(sim, call);
    }
}

static void run_response(struct sim *sim, struct sim_event *event)
{
    struct call *call = CONTAINER_OF(event, struct call_event, event)->call;
    enum command_outcome outcome = call->request.result.outcome;
    sim_trace(sim, "upload %u step %u on %s: outcome %d, result %d%s", call->number, call->step,
              call->node->name, (int)call->request.outcome, (int)outcome,
              call->is_lost ? ", lost" : "");
    if (call->is_lost || call->request.outcome != NODE_OK) {
        retry(sim, call);
        return;
    }
    if (!is_possible(sim, call, outcome)) {
        sim_violation(sim, "step %u of upload %u has outcome %d, which the model has not",
                      call->step, call->number, (int)outcome);
    }
    go_on(sim, call, outcome == COMMAND_OK);
}

static void on_done(struct node_request *request)
{
    struct call *call = CONTAINER_OF(request, struct call, request);
    struct sim_node *node = call->node;
    const struct command_result *result = &request->result;
    uint64_t delay_ns = node->spent_ns + sim_between(node->sim, 1 * US, 1 * MS);
    struct call_event *event = sim_after(node->sim, delay_ns, NULL, sizeof(*event), run_response);
    event->call = call;
    call->is_lost = !node->is_up || node->is_dying;
    if (request->outcome == NODE_OK && result->outcome == COMMAND_OK) {
        call->sequence = result->kind == COMMAND_SEND_MESSAGES
                             ? command_result_item(result, 0).sequence
                             : result->sequence;
    }
}

/* ---- clients ---- */

static void run_submit(struct sim *sim, struct sim_event *event)
{
    struct call *call = CONTAINER_OF(event, struct call_event, event)->call;
    call->node = sim_any_node(sim);
    call->request = (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                          .deadline_ns = UINT64_MAX,
                                          .may_forward = true,
                                          .may_repeat = true,
                                          .command = call->command.data,
                                          .command_size = (uint32_t)call->command.size,
                                          .done = on_done};
    if (call->node->is_up && node_submit(call->node->node, &call->request) == 0) {
        sim_node_wake(call->node);
    } else {
        retry(sim, call);
    }
}

static void run_next(struct sim *sim, struct sim_event *event)
{
    (void)event;
    if (sim->is_healing || sim->files->upload_count == SIM_UPLOADS) {
        return;
    }
    struct call *call = calloc(1, sizeof(*call));
    CHECK(call != NULL);
    sim->files->open_count++;
    if (sim->seed >= OPEN_SEED_MIN && sim->files->upload_count > 0) {
        call->number = choose_upload(sim);
    }
    if (sim_file_at(sim->files, call->number, UINT64_MAX).opened_index != 0) {
        resume_upload(sim, call);
    } else if (sim->files->upload_count > 0 && sim_one_in(sim, 4)) {
        call->number = choose_upload(sim);
        start_message(sim, call);
    } else {
        start_upload(sim, call);
    }
}

static void schedule_next(struct sim *sim)
{
    (void)sim_after(sim, sim_between(sim, 1 * MS, 150 * MS), NULL, sizeof(struct sim_event),
                    run_next);
}

static void run_comparison(struct sim *sim, struct sim_event *event)
{
    struct sim_node *node = sim_any_node(sim);
    if (node->is_up) {
        sim_files_compare(node);
    }
    sim_requeue(sim, event, sim_between(sim, 1 * MS, 200 * MS));
    event->is_kept = true;
}

void sim_files_start(struct sim *sim)
{
    static const struct sim_file_state no_record;
    if (!sim_levels_has_files(sim->seed)) {
        return;
    }
    sim->files = calloc(1, sizeof(*sim->files));
    CHECK(sim->files != NULL);
    buf_append(&sim->files->states, &no_record, sizeof(no_record));
    for (int i = 0; i < CLIENTS; i++) {
        schedule_next(sim);
    }
    (void)sim_after(sim, 1 * MS, NULL, sizeof(struct sim_event), run_comparison);
}

const char *sim_files_open(const struct sim *sim)
{
    if (sim->files == NULL) {
        return NULL;
    }
    if (sim->files->open_count > 0) {
        return "an upload waits for its response";
    }
    return sim_files_have_leftovers(sim) ? "an obsolete file is left" : NULL;
}

void sim_files_destroy(struct sim *sim)
{
    if (sim->files != NULL) {
        buf_finish(&sim->files->states);
        buf_finish(&sim->files->chunk_entries);
        free(sim->files);
    }
}
