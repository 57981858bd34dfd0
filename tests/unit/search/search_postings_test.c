/* Posting lists with many terms: their chunks, segments and merges. */
#include "search_fixture.h"

#include "base/random.h"
#include "base/unconst.h"
#include "search/inverter.h"
#include "search/merge.h"
#include "search/words.h"

/* Sends the messages from `first` to before `end`, and has them indexed. */
static void send_range(struct searching *s, size_t first, size_t end,
                       void (*write_text)(size_t number, struct buf *out))
{
    struct buf text = {0};
    uint64_t index = next_index(&s->chat);
    chat_apply_begin(s->chat.chat);
    for (size_t i = first; i < end; i++) {
        buf_reset(&text);
        write_text(i, &text);
        struct command command = send_command("a", "", buf_text(&text));
        struct command_result result;
        command.timestamp_ms = (int64_t)i + 1;
        assert_int_equal(try_apply_at(&s->chat, index++, &command, &result), 0);
    }
    chat_apply_end(s->chat.chat);
    buf_finish(&text);
    assert_int_equal(count_hits(s, "absent"), 0);
}

static void open_with_channel(struct searching *s, uint32_t shard_documents)
{
    searching_open(s, shard_documents);
    struct command command = create_command("a", "");
    command.timestamp_ms = 1;
    apply(&s->chat, command);
}

/* Lists of every density, and terms that differ only after their first 8 bytes. */
static void write_residues(size_t number, struct buf *out)
{
    buf_printf(out, "all half%zu seventh%zu samebeginning%zu only%zux", number % 2, number % 7,
               number % 101, number);
}

static void check_residues(struct searching *s, size_t count, size_t number)
{
    char query[100];
    const size_t cycle = (size_t)2 * 7 * 101;
    snprintf(query, sizeof(query), "all half%zu seventh%zu samebeginning%zu", number % 2,
             number % 7, number % 101);
    assert_int_equal(count_hits(s, query), (count - 1 - number % cycle) / cycle + 1);
    snprintf(query, sizeof(query), "only%zux same* only*", number);
    assert_int_equal(count_hits(s, query), 1);
}

static void test_commits_of_any_size_lose_no_posting(void **state)
{
    struct searching s;
    struct random random;
    random_seed(&random, 1);
    open_with_channel(&s, 20000);
    size_t count = 0;
    while (count < 30000) {
        const size_t end = count + 1 + random_below(&random, 1u << random_below(&random, 12));
        send_range(&s, count, end, write_residues);
        check_residues(&s, end, count);
        check_residues(&s, end, end - 1);
        check_residues(&s, end, random_below(&random, end));
        count = end;
    }
    for (size_t number = 0; number < count; number += 97) {
        check_residues(&s, count, number);
    }
    assert_int_equal(count_hits(&s, "only123*"), 111);
    assert_int_equal(
        select_number(&s, "SELECT count(DISTINCT segment) FROM postings WHERE segment >> 38 = 1"),
        1);
    assert_int_equal(metric_of(&s, "rebuilds_total"), 0);
    searching_close(&s);
}

static void test_single_messages_leave_few_segments(void **state)
{
    struct searching s;
    open_with_channel(&s, 0);
    for (size_t i = 0; i < 511; i++) {
        send_range(&s, i, i + 1, write_residues);
    }
    assert_int_equal(select_number(&s, "SELECT count(DISTINCT segment) FROM postings"), 3 * 7);
    assert_int_equal(count_hits(&s, "all"), 511);
    searching_close(&s);
}

static void write_one_word(size_t number, struct buf *out)
{
    buf_printf(out, "w%zu", number % 5000);
}

/* Each large segment shields the small ones before it, but only while the shard has few. */
static void test_large_commits_among_small_ones_leave_few_segments(void **state)
{
    struct searching s;
    const char *segments = "SELECT count(DISTINCT segment) FROM postings";
    open_with_channel(&s, 0);
    size_t count = 0;
    for (int round = 0; round < 16; round++) {
        for (int i = 0; i < 7; i++) {
            const size_t end = count + (i < 6 ? 1 : MERGE_LARGE_DOCUMENTS);
            send_range(&s, count, end, write_one_word);
            count = end;
            assert_in_range(select_number(&s, segments), 1, MERGE_LAZY_SEGMENTS);
        }
        assert_true(round != 3 || select_number(&s, segments) == 28);
        assert_int_equal(count_hits(&s, "w0"), (count + 4999) / 5000);
    }
    searching_close(&s);
}

/* Terms that end before, with and after their first 8 bytes, each twice in its message. */
static void write_beginnings(size_t number, struct buf *out)
{
    const int size = 6 + (int)(number % 5);
    buf_printf(out, "%.*s %.*s", size, "beginnings", size, "beginnings");
}

static void test_a_term_is_not_taken_for_a_longer_one(void **state)
{
    struct searching s;
    open_with_channel(&s, 0);
    for (size_t i = 0; i < 64; i++) {
        send_range(&s, 3 * i, 3 * i + 3, write_beginnings);
    }
    assert_int_equal(select_number(&s, "SELECT count(DISTINCT segment) FROM postings"), 1);
    assert_int_equal(count_hits(&s, "beginni"), 39);
    assert_int_equal(count_hits(&s, "beginnin"), 38);
    assert_int_equal(count_hits(&s, "beginning"), 38);
    assert_int_equal(count_hits(&s, "beginnings"), 38);
    assert_int_equal(count_hits(&s, "beginnin*"), 3 * 38);
    searching_close(&s);
}

enum { NEW_WORDS = 500 };

static void write_new_words(size_t number, struct buf *out)
{
    buf_append_text(out, "walking");
    for (size_t i = 0; i < NEW_WORDS; i++) {
        buf_printf(out, " %zx", number * NEW_WORDS + i + 0x10000);
    }
}

static void test_more_terms_than_the_inverter_holds_are_all_found(void **state)
{
    struct searching s;
    const size_t count = INVERTER_TERMS_MAX / NEW_WORDS + 50;
    open_with_channel(&s, 0);
    send_range(&s, 0, count, write_new_words);
    for (size_t word = 0; word < count * NEW_WORDS; word += NEW_WORDS - 1) {
        char query[20];
        snprintf(query, sizeof(query), "%zx", word + 0x10000);
        assert_int_equal(count_hits(&s, query), 1);
    }
    s.matches_forms = true;
    assert_int_equal(count_hits(&s, "walks 100*"), 1);
    char at_limit[20];
    snprintf(at_limit, sizeof(at_limit), "walks %x*", (0x10000 + INVERTER_TERMS_MAX) / 16);
    assert_int_equal(count_hits(&s, at_limit), 1);
    searching_close(&s);
}

static void test_long_words_fill_the_inverter_by_their_bytes(void **state)
{
    enum { WORD_BYTES = 63 };
    struct inverter *inverter;
    struct message *message = calloc(1, sizeof(*message) + WORD_BYTES + 1);
    uint64_t text_bytes = 0;
    message->payload_size = WORD_BYTES;
    assert_int_equal(inverter_create((struct bytes){0}, &inverter), 0);
    for (size_t i = 0; !inverter_is_full(inverter); i++) {
        snprintf(unconst(message_payload(message).data), WORD_BYTES + 1, "%0*zu", WORD_BYTES, i);
        assert_int_equal(
            inverter_add(inverter, 1, &(struct content){.original = message}, &text_bytes), 0);
    }
    assert_in_range(inverter_count(inverter), 1000, INVERTER_TEXT_BYTES_MAX / WORD_BYTES);
    inverter_destroy(inverter);
    free(message);
}

static uint32_t count_documents_until_full(struct bytes languages)
{
    struct inverter *inverter;
    struct message *message = calloc(1, sizeof(*message) + sizeof("cats"));
    uint64_t text_bytes = 0;
    message->payload_size = strlen("cats");
    memcpy(unconst(message_payload(message).data), "cats", sizeof("cats"));
    assert_int_equal(inverter_create(languages, &inverter), 0);
    while (!inverter_is_full(inverter)) {
        assert_int_equal(
            inverter_add(inverter, 1, &(struct content){.original = message}, &text_bytes), 0);
    }
    const uint32_t count = inverter_count(inverter);
    inverter_destroy(inverter);
    free(message);
    return count;
}

static void test_a_stem_of_two_languages_is_posted_once(void **state)
{
    assert_int_equal(count_documents_until_full(LIST("english\0porter")),
                     count_documents_until_full(LIST("english")));
}

/* Returns the error that ends a walk over all lists. */
static int read_all(sqlite3 *database, struct segment segment)
{
    struct postings_cursor cursor = {.database = database};
    uint32_t *documents = calloc(segment.count, sizeof(*documents));
    uint8_t *bitmap = calloc((segment.count + 7) / 8, 1);
    int rc = postings_seek(&cursor, segment, bytes_of_text(""));
    while (rc == 0) {
        size_t count = 0;
        rc = postings_read(&cursor, 0, documents, &count);
        rc = rc == 0 ? postings_mark(&cursor, bitmap) : rc;
        rc = rc == 0 ? postings_next(&cursor) : rc;
    }
    postings_cursor_finish(&cursor);
    free(documents);
    free(bitmap);
    return rc;
}

/* Checksums keep these away, but a forged file must not make the node write out of bounds. */
static void test_a_malformed_chunk_is_an_error(void **state)
{
    static const char *const chunks[] = {
        "",                   /* no entry */
        "01016101",           /* shares a byte with no term */
        "0005610100",         /* the term ends early */
        "0001610200",         /* the list ends early */
        "0001610103",         /* a document has no high bits */
        "00016180",           /* a number ends early */
        "00016100",           /* no document */
        "0001610124",         /* a document after the last */
        "00016103000013",     /* the same in a bitmap */
        "00016103000003",     /* fewer documents than it says */
        "00016115ffffff",     /* more than the segment has */
        "000161011000016201", /* the second entry ends early */
    };
    const struct segment segment = {1, 0, 20};
    sqlite3 *database;
    assert_int_equal(sqlite3_open(":memory:", &database), SQLITE_OK);
    assert_int_equal(database_run(database,
                                  "CREATE TABLE postings(segment, last_term, chunk);"
                                  "INSERT INTO postings VALUES (%lld, x'61', x'0001610123')",
                                  (long long)segment_id(segment)),
                     0);
    assert_int_equal(read_all(database, segment), ERR_NOT_FOUND);
    for (size_t i = 0; i < sizeof(chunks) / sizeof(*chunks); i++) {
        assert_int_equal(database_run(database, "UPDATE postings SET chunk = x'%s'", chunks[i]), 0);
        assert_int_equal(read_all(database, segment), ERR_CORRUPT);
    }
    /* A key that is not the last term must not repeat the chunk forever. */
    assert_int_equal(
        database_run(database, "UPDATE postings SET last_term = x'62', chunk = x'0001610123'"), 0);
    assert_int_equal(read_all(database, segment), ERR_CORRUPT);
    sqlite3_close(database);
}

/* Counts through all terms of up to five letters from "abc", in their order. */
static bool next_short_term(struct postings_term *term)
{
    if (term->size < 5) {
        term->data[term->size++] = 'a';
        return true;
    }
    while (term->size > 0 && term->data[term->size - 1] == 'c') {
        term->size--;
    }
    if (term->size > 0) {
        term->data[term->size - 1]++;
    }
    return term->size > 0;
}

static void test_a_seek_ends_at_the_first_term_that_is_not_less(void **state)
{
    static struct postings_writer writer;
    static struct postings_term stored[400];
    sqlite3 *database;
    struct random random;
    random_seed(&random, 1);
    assert_int_equal(sqlite3_open(":memory:", &database), SQLITE_OK);
    assert_int_equal(database_run(database, "CREATE TABLE postings(segment, last_term, chunk)"), 0);
    writer = (struct postings_writer){.database = database};
    struct postings_cursor cursor = {.database = database};
    for (uint32_t rarity = 1; rarity <= 20; rarity++) {
        const struct segment segment = {rarity, 0, 1000};
        size_t count = 0;
        postings_begin(&writer, segment);
        for (struct postings_term term = {}; next_short_term(&term);) {
            if (random_below(&random, rarity) == 0) {
                assert_int_equal(postings_add(&writer, &term, &(uint32_t){count}, 1), 0);
                stored[count++] = term;
            }
        }
        assert_int_equal(postings_end(&writer), 0);
        size_t at = 0;
        for (struct postings_term term = {}; next_short_term(&term);) {
            const struct bytes wanted = postings_term_bytes(&term);
            at += at < count && bytes_compare(postings_term_bytes(&stored[at]), wanted) < 0;
            assert_int_equal(postings_seek(&cursor, segment, wanted),
                             at < count ? 0 : ERR_NOT_FOUND);
            assert_true(at == count || bytes_equal(postings_term_bytes(&cursor.term),
                                                   postings_term_bytes(&stored[at])));
        }
    }
    postings_cursor_finish(&cursor);
    postings_writer_finish(&writer);
    sqlite3_close(database);
}

/* Documents at random, with the last of the segment, and some of them twice. */
static void check_list(sqlite3 *database, struct segment segment, uint32_t count)
{
    static uint32_t wanted[SHARD_DOCUMENTS_MAX];
    static uint32_t documents[2 * SHARD_DOCUMENTS_MAX];
    static struct postings_writer writer;
    struct random random;
    random_seed(&random, count);
    size_t size = 0;
    for (uint32_t document = segment.count, left = count; left > 0; document--) {
        if (left == count || random_below(&random, document) < left) {
            wanted[--left] = document - 1;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        documents[size] = documents[size + 1] = wanted[i];
        size += 1 + random_below(&random, 2);
    }
    assert_int_equal(database_run(database, "DELETE FROM postings"), 0);
    writer = (struct postings_writer){.database = database};
    postings_begin(&writer, segment);
    assert_int_equal(postings_add(&writer, &(struct postings_term){1, "a"}, documents, size), 0);
    assert_int_equal(postings_end(&writer), 0);
    postings_writer_finish(&writer);

    struct postings_cursor cursor = {.database = database};
    uint8_t *bitmap = calloc((segment.count + 7) / 8, 1);
    size = 0;
    assert_int_equal(postings_seek(&cursor, segment, bytes_of_text("a")), 0);
    assert_int_equal(postings_read(&cursor, 0, documents, &size), 0);
    assert_int_equal(size, count);
    assert_memory_equal(documents, wanted, count * sizeof(*wanted));
    assert_int_equal(postings_mark(&cursor, bitmap), 0);
    for (uint32_t document = 0, i = 0; document < segment.count; document++) {
        assert_int_equal(bitmap[document / 8] >> document % 8 & 1, wanted[i] == document);
        i += wanted[i] == document;
    }
    const size_t gap_bits = 32 - (size_t)__builtin_clz(segment.count / count);
    const size_t bits_max = 8 * count > segment.count ? segment.count : count * (gap_bits + 2);
    assert_in_range(cursor.layout.bytes, 1, (bits_max + 7) / 8);
    postings_cursor_finish(&cursor);
    free(bitmap);
}

static void test_lists_of_every_density_are_small_and_read_back(void **state)
{
    static const uint32_t sizes[] = {1, 7, 8, 9, 64, 65, 1000, 4097, SHARD_DOCUMENTS_MAX};
    sqlite3 *database;
    assert_int_equal(sqlite3_open(":memory:", &database), SQLITE_OK);
    assert_int_equal(database_run(database, "CREATE TABLE postings(segment, last_term, chunk)"), 0);
    for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++) {
        const struct segment segment = {1, 0, sizes[i]};
        for (uint32_t count = sizes[i]; count > 0; count /= 2) {
            check_list(database, segment, count);
            check_list(database, segment, count / 2 + 1);
        }
    }
    sqlite3_close(database);
}

static void test_lists_of_over_half_a_page_leave_little_space_unused(void **state)
{
    enum { TERMS = 200, COUNT = 2048, LIST_BYTES = COUNT * (7 + 2) / 8 };
    static struct postings_writer writer;
    static uint32_t documents[COUNT];
    sqlite3_stmt *pages = NULL;
    assert_int_equal(sqlite3_open(":memory:", &writer.database), SQLITE_OK);
    assert_int_equal(database_run(writer.database,
                                  "PRAGMA page_size = 4096;"
                                  "CREATE TABLE postings(segment, last_term, chunk)"),
                     0);
    for (uint32_t i = 0; i < COUNT; i++) {
        documents[i] = i << 7;
    }
    postings_begin(&writer, (struct segment){1, 0, COUNT << 7});
    for (int i = 1; i <= TERMS; i++) {
        const struct postings_term term = {1, {(uint8_t)i}};
        assert_int_equal(postings_add(&writer, &term, documents, COUNT), 0);
    }
    assert_int_equal(postings_end(&writer), 0);
    assert_int_equal(database_prepare(writer.database, &pages, "PRAGMA page_count"), 0);
    assert_int_equal(database_step(pages), 0);
    assert_in_range(4096 * sqlite3_column_int(pages, 0), TERMS * LIST_BYTES,
                    TERMS * LIST_BYTES * 5 / 4);
    sqlite3_finalize(pages);
    postings_writer_finish(&writer);
    sqlite3_close(writer.database);
}

static void test_a_missing_segment_is_damage(void **state)
{
    struct searching s;
    sqlite3 *database;
    open_with_channel(&s, 0);
    for (size_t i = 0; i < 3; i++) {
        send_range(&s, i, i + 1, write_residues);
    }
    stop_search(&s);
    assert_int_equal(database_open_writer(s.dir, &database), 0);
    assert_int_equal(database_run(database, "DELETE FROM postings WHERE segment = %lld",
                                  (long long)segment_id((struct segment){1, 1, 1})),
                     0);
    database_close_writer(database);
    start_search(&s);
    assert_int_equal(count_hits(&s, "all"), 3);
    assert_int_equal(metric_of(&s, "rebuilds_total"), 1);
    searching_close(&s);
}

static void test_forms_are_found_beside_symbols_and_accents(void **state)
{
    struct searching s;
    open_with_channel(&s, 0);
    s.matches_forms = true;
    apply(&s.chat, send_command("a", "", "“walking” ❤️ — it’s fine"));
    apply(&s.chat, send_command("a", "", "cafe\u0301s, walked 東京"));
    apply(&s.chat, send_command("a", "", "resume\u0301s"));
    assert_int_equal(count_hits(&s, "resumé"), 1);
    assert_int_equal(count_hits(&s, "resuming"), 0);
    assert_int_equal(count_hits(&s, "walks"), 2);
    assert_int_equal(count_hits(&s, "café"), 1);
    searching_close(&s);
}

/* A character beyond ASCII makes the same text take the general path. */
static void test_plain_text_folds_as_any_other(void **state)
{
    struct random random;
    random_seed(&random, 1);
    for (int i = 0; i < 20000; i++) {
        struct buf text = {0};
        struct buf plain = {0};
        struct buf general = {0};
        for (uint64_t left = random_below(&random, 12); left > 0; left--) {
            if (i % 2 == 0 && random_below(&random, 3) == 0) { /* long enough for the vectors */
                buf_append(&text, "Over 90 lazy,Quick Zebras/Ants:gro\xc3\x9f",
                           random_below(&random, 37));
            }
            buf_append_byte(&text, random_below(&random, 2) == 0
                                       ? (uint8_t)"vV1 aZ."[random_below(&random, 7)]
                                       : (uint8_t)random_below(&random, 0x80));
        }
        (void)words_fold(buf_bytes(&text), &plain);
        buf_append_text(&plain, "e ");
        buf_append_text(&text, " é");
        (void)words_fold(buf_bytes(&text), &general);
        assert_string_equal(buf_text(&plain), buf_text(&general));
        buf_finish(&text);
        buf_finish(&plain);
        buf_finish(&general);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_commits_of_any_size_lose_no_posting),
        cmocka_unit_test(test_single_messages_leave_few_segments),
        cmocka_unit_test(test_large_commits_among_small_ones_leave_few_segments),
        cmocka_unit_test(test_a_term_is_not_taken_for_a_longer_one),
        cmocka_unit_test(test_more_terms_than_the_inverter_holds_are_all_found),
        cmocka_unit_test(test_long_words_fill_the_inverter_by_their_bytes),
        cmocka_unit_test(test_a_stem_of_two_languages_is_posted_once),
        cmocka_unit_test(test_a_malformed_chunk_is_an_error),
        cmocka_unit_test(test_a_seek_ends_at_the_first_term_that_is_not_less),
        cmocka_unit_test(test_lists_of_every_density_are_small_and_read_back),
        cmocka_unit_test(test_lists_of_over_half_a_page_leave_little_space_unused),
        cmocka_unit_test(test_a_missing_segment_is_damage),
        cmocka_unit_test(test_forms_are_found_beside_symbols_and_accents),
        cmocka_unit_test(test_plain_text_folds_as_any_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
