/* Seeded histories: every search must give what a plain scan of the chat gives. */
#include "search_fixture.h"

#include "base/array.h"
#include "base/random.h"

#define SEEDS 8
#define STEPS 500
#define BURST_MESSAGES 1500
#define TEXT_BYTES_MAX 64
#define TWO_DAYS_MS (2 * 24 * 3600 * 1000)
#define PICK(world, array) (array)[below(world, sizeof(array) / sizeof((array)[0]))]

static const char *const channel_ids[] = {"a", "b", "c", "x", ROOM};
static const char *const people[] = {"ann", "bob", "cat"};
static const char *const words[] = {"tea", "tea", "tea",   "team", "teams",
                                    "red", "red", "ready", "go"};

struct world {
    struct searching s;
    struct random random;
    struct buf *log; /* the encoded commands */
    size_t count;
    size_t capacity;
    int64_t now_ms;
    bool has_import; /* the times of channel "c" are two days behind */
    size_t hits;     /* that were compared */
};

static uint64_t below(struct world *w, uint64_t bound)
{
    return random_below(&w->random, bound);
}

static struct bytes stored_id(const char *id)
{
    return bytes_of_text(strcmp(id, ROOM) == 0 ? PRIVATE_MARK ROOM : id);
}

/* ---- the history ---- */

static void append(struct world *w, struct command command)
{
    /* Equal times are common, and the clock of a new leader may be behind. */
    w->now_ms += below(w, 50) == 0 ? -20 : (int64_t)below(w, 3);
    const bool is_late = w->has_import && bytes_equal(command.channel_id, bytes_of_text("c"));
    command.timestamp_ms = w->now_ms - (is_late ? TWO_DAYS_MS : 0);
    CHECK(ARRAY_RESERVE(&w->log, w->count, &w->capacity) == 0);
    w->log[w->count] = (struct buf){0};
    command_encode(&command, &w->log[w->count++]);
}

static void apply_up_to(struct world *w, struct chat *chat, size_t count)
{
    struct command_result result;
    uint64_t applied = chat_applied(chat);
    chat_apply_begin(chat);
    for (; applied < count; applied++) {
        assert_int_equal(chat_apply(chat, applied + 1, 1, buf_bytes(&w->log[applied]), &result), 0);
    }
    chat_apply_end(chat);
}

static void make_text(struct world *w, char text[TEXT_BYTES_MAX])
{
    int size = sprintf(text, " ");
    for (uint64_t left = 1 + below(w, 4); left > 0; left--) {
        size += sprintf(text + size, "%s ", PICK(w, words));
    }
    if (below(w, 4) == 0) {
        sprintf(text + size, "http://x ");
    }
}

static struct command command_in(const char *id, const char *sender, enum command_kind kind)
{
    struct command command = plain(sender, kind);
    command.channel_id = bytes_of_text(id);
    command.reach = strcmp(id, ROOM) == 0 ? REACH_PRIVATE : 0;
    return command;
}

static uint64_t some_sequence(struct world *w, const char *id)
{
    struct channel_info info;
    return chat_find_channel(w->s.chat.chat, stored_id(id), &info) == 0
               ? info.first_sequence + below(w, info.last_sequence + 2 - info.first_sequence)
               : 1;
}

static void append_message(struct world *w, enum message_kind kind)
{
    const char *id = PICK(w, channel_ids);
    char text[TEXT_BYTES_MAX];
    make_text(w, text);
    struct command command = command_in(id, PICK(w, people), COMMAND_SEND_MESSAGE);
    command.payload = bytes_of_text(kind == MESSAGE_DELETE ? "" : text);
    command.message_kind = (uint8_t)kind;
    command.is_moderator = true;
    command.target_sequence = kind != MESSAGE_PLAIN || below(w, 9) == 0 ? some_sequence(w, id) : 0;
    append(w, command);
}

/* Apply refuses many of these, which does no harm. */
static void append_change(struct world *w)
{
    const char *id = PICK(w, channel_ids);
    uint64_t choice = below(w, 100);
    struct command command = command_in(id, "ann", COMMAND_PURGE_CHANNEL);
    if (choice < 86) {
        append_message(w, choice < 55   ? MESSAGE_PLAIN
                          : choice < 72 ? MESSAGE_EDIT
                          : choice < 82 ? MESSAGE_DELETE
                                        : MESSAGE_REACTION);
    } else if (choice < 88) {
        command.sequence = some_sequence(w, id);
        append(w, command);
    } else if (choice < 89) {
        append(w, command_in(channel_ids[below(w, 4)], "ann", COMMAND_DELETE_CHANNEL));
    } else if (choice < 96) {
        command = create_command(channel_ids[below(w, 4)], "");
        command.resets_time = true;
        command.has_retention = below(w, 3) == 0;
        command.retention.max_messages = command.has_retention ? 10 : 0;
        append(w, command);
    } else {
        append(w, choice < 98 ? removal("ann", "bob") : adding("ann", LIST("bob\0cat")));
    }
}

static void build_chat(struct world *w, size_t count, struct fixture *out)
{
    fixture_open(out);
    apply_up_to(w, out->chat, count);
    flush(out);
}

/* The store loses the newest entries, which the index may have. */
static void crash(struct world *w)
{
    stop_search(&w->s);
    close_chat(&w->s.chat);
    build_chat(w, w->count - below(w, w->count < 30 ? w->count : 30), &w->s.chat);
    start_search(&w->s);
}

static void install_snapshot(struct world *w)
{
    struct fixture snapshot;
    for (int i = 0; i < 30; i++) {
        append_change(w);
    }
    build_chat(w, w->count, &snapshot);
    chat_destroy(snapshot.chat);
    assert_int_equal(chat_replace_store(w->s.chat.chat, snapshot.store), 0);
}

/* ---- the plain scan ---- */

struct row {
    struct search_place place;
    bool is_wanted; /* apart from its text */
    char text[TEXT_BYTES_MAX];
};

struct rows {
    struct row *list;
    size_t count;
    size_t capacity;
};

static void set_text(struct row *row, const struct message *message)
{
    snprintf(row->text, sizeof(row->text), "%.*s", (int)message->payload_size,
             (const char *)message_payload(message).data);
}

static bool is_wanted(const struct search_request *request, const struct message *message)
{
    return message->kind == MESSAGE_PLAIN && !message->is_deleted &&
           (request->author_id.size == 0 ||
            bytes_equal(request->author_id, message_author_id(message))) &&
           (request->before_ms == 0 || message->timestamp_ms < request->before_ms) &&
           message->timestamp_ms > request->after_ms;
}

static void scan_channel(struct world *w, const struct search_request *request,
                         const struct channel_info *info, struct rows *rows)
{
    const struct channel_key key = channel_key_of(info);
    const size_t first = rows->count;
    for (uint64_t after = info->first_sequence - 1; after < info->last_sequence;) {
        struct message_page *page;
        assert_int_equal(chat_read_page(w->s.chat.chat, &key, after, 1000, &page), 0);
        for (size_t i = 0; i < page->count; i++) {
            const struct message *message = page->messages[i];
            CHECK(ARRAY_RESERVE(&rows->list, rows->count, &rows->capacity) == 0);
            struct row *row = &rows->list[rows->count++];
            *row = (struct row){{message->timestamp_ms, info->number, message->sequence},
                                is_wanted(request, message),
                                ""};
            bool is_edit =
                message->kind == MESSAGE_EDIT && message->target_sequence >= info->first_sequence;
            set_text(is_edit ? &rows->list[first + message->target_sequence - info->first_sequence]
                             : row,
                     message);
        }
        after = page->last_sequence;
        page_unref(page);
    }
}

static int newest_first(const void *left, const void *right)
{
    const struct search_place *a = left;
    const struct search_place *b = right;
    int64_t difference = b->timestamp_ms - a->timestamp_ms;
    difference = difference != 0 ? difference : (int64_t)(b->channel_number - a->channel_number);
    return (int)(difference != 0 ? difference : (int64_t)(b->sequence - a->sequence));
}

static void scan(struct world *w, const struct search_request *request, char needles[2][32],
                 struct rows *rows)
{
    for (size_t i = 0; i < sizeof(channel_ids) / sizeof(channel_ids[0]); i++) {
        const struct bytes id = stored_id(channel_ids[i]);
        struct channel_info info;
        if ((request->channel_id.size == 0 || bytes_equal(request->channel_id, id)) &&
            find_readable(&w->s, id, &info) == 0) {
            scan_channel(w, request, &info, rows);
        }
    }
    size_t kept = 0;
    for (size_t i = 0; i < rows->count; i++) {
        const struct row row = rows->list[i];
        if (row.is_wanted && (!request->has_link || strstr(row.text, "http")) &&
            strstr(row.text, needles[0]) && strstr(row.text, needles[1])) {
            rows->list[kept++] = row;
        }
    }
    rows->count = kept;
    if (kept > 0) {
        qsort(rows->list, kept, sizeof(struct row), newest_first);
    }
}

/* ---- the comparison ---- */

/* Adds a word, a prefix or a phrase, and gives what a text must contain for it. */
static void add_to_query(struct world *w, struct buf *query, char needle[32])
{
    const char *one = PICK(w, words);
    const char *two = PICK(w, words);
    const char *three = PICK(w, words);
    switch (below(w, 6)) {
    case 3:
        buf_printf(query, "\"%s %s %.2s*\" ", one, two, three);
        sprintf(needle, " %s %s %.2s", one, two, three);
        break;
    case 0:
        buf_printf(query, "%.3s* ", one);
        sprintf(needle, " %.3s", one);
        break;
    case 1:
        buf_printf(query, "\"%s %s\" ", one, two);
        sprintf(needle, " %s %s ", one, two);
        break;
    default:
        buf_printf(query, "%s ", one);
        sprintf(needle, " %s ", one);
    }
}

static void compare_pages(struct world *w, struct search_request request, const struct rows *rows)
{
    struct search_place after;
    size_t at = 0;
    for (int pages = 0; pages == 0 || (at < rows->count && pages < 6); pages++) {
        struct search_result result;
        assert_int_equal(search_find(w->s.search, &request, &result), 0);
        assert_false(result.is_partial);
        assert_int_equal(result.has_more, rows->count - at > request.limit);
        assert_int_equal(result.count, result.has_more ? request.limit : rows->count - at);
        for (size_t i = 0; i < result.count; i++, at++) {
            const struct search_hit *hit = &result.hits[i];
            assert_int_equal(find_channel(&w->s.chat, hit->channel_id).number,
                             rows->list[at].place.channel_number);
            assert_int_equal(hit->content.original->sequence, rows->list[at].place.sequence);
            assert_bytes(content_text(&hit->content), rows->list[at].text);
        }
        after = result.end;
        request.after = &after;
        search_result_finish(&result);
    }
    w->hits += at;
}

static void compare(struct world *w)
{
    struct buf query = {0};
    char needles[2][32] = {"", ""};
    add_to_query(w, &query, needles[0]);
    if (below(w, 3) == 0) {
        add_to_query(w, &query, needles[1]);
    }
    w->s.reader = PICK(w, people);
    struct search_request request = request_for(&w->s, buf_text(&query));
    request.limit = 1 + below(w, below(w, 4) == 0 ? 300 : 8);
    request.channel_id = below(w, 4) == 0 ? stored_id(PICK(w, channel_ids)) : (struct bytes){0};
    request.author_id = below(w, 4) == 0 ? bytes_of_text(PICK(w, people)) : (struct bytes){0};
    request.before_ms = below(w, 3) == 0 ? w->now_ms - (int64_t)below(w, w->count / 2 + 1) : 0;
    request.after_ms = below(w, 4) == 0 ? w->now_ms - (int64_t)below(w, w->count) : 0;
    request.has_link = below(w, 6) == 0;
    struct rows rows = {0};
    scan(w, &request, needles, &rows);
    compare_pages(w, request, &rows);
    free(rows.list);
    buf_finish(&query);
}

static void take_step(struct world *w, bool has_bursts)
{
    uint64_t choice = below(w, 200);
    if (choice < 2) {
        crash(w);
    } else if (choice < 4) {
        install_snapshot(w);
    } else if (choice < 5) {
        assert_int_equal(search_erase(w->s.search), 0);
    } else if (choice < 7 && has_bursts) {
        for (int i = 0; i < BURST_MESSAGES; i++) {
            append_message(w, below(w, 50) == 0 ? MESSAGE_EDIT : MESSAGE_PLAIN);
        }
    } else if (choice < 15) {
        flush(&w->s.chat);
    } else {
        append_change(w);
    }
    apply_up_to(w, w->s.chat.chat, w->count);
    if (below(w, 4) == 0) {
        compare(w);
    }
}

static void test_a_search_equals_a_plain_scan(void **state)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        /* Small shards are reclaimed often. Large ones have several zones. */
        bool has_bursts = seed % 4 == 0;
        struct world w = {.now_ms = 1000000000, .has_import = seed > SEEDS / 2};
        print_message("seed %u\n", (unsigned)seed);
        random_seed(&w.random, seed);
        searching_open(&w.s, has_bursts ? 5000 : 20);
        for (size_t i = 0; i < 4; i++) {
            append(&w, create_command(channel_ids[i], ""));
        }
        append(&w, creation(ROOM, LIST("ann\0bob"), CONVERSATION_SINCE_JOIN));
        for (int step = 0; step < STEPS; step++) {
            take_step(&w, has_bursts);
        }
        assert_true(w.hits > 200);
        searching_close(&w.s);
        for (size_t i = 0; i < w.count; i++) {
            buf_finish(&w.log[i]);
        }
        free(w.log);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_search_equals_a_plain_scan)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
