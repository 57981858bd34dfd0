/* A forecast gives the results of the real state machine, and leaves that one as it is. The
 * recorded logs have every kind of command. */
#include "chat/forecast.h"
#include "recorded_log.h"

#include <glob.h>

enum { FLUSH_ENTRIES = 37, FORECAST_ENTRIES = 23 };

struct scene {
    struct store *store;
    struct chat *chat;
    struct forecast *forecast;
    struct buf entries[FLUSH_ENTRIES]; /* since the last flush */
    size_t count;
};

/* Starts at the store, which lacks the entries since the last flush. */
static void renew_forecast(struct scene *scene)
{
    struct command_result result;
    forecast_destroy(scene->forecast);
    assert_int_equal(forecast_create(scene->chat, &scene->forecast), 0);
    assert_int_equal(forecast_applied(scene->forecast), chat_durable_applied(scene->chat));
    for (size_t i = 0; i < scene->count; i++) {
        const struct bytes entry = buf_bytes(&scene->entries[i]);
        assert_int_equal(forecast_applied(scene->forecast) == 0
                             ? forecast_apply_config(scene->forecast, 1)
                             : forecast_apply(scene->forecast, 1, entry, &result),
                         0);
    }
}

static void assert_same_result(const struct command_result *a, const struct command_result *b)
{
    struct buf encoded[2] = {0};
    command_result_encode(a, &encoded[0]);
    command_result_encode(b, &encoded[1]);
    assert_true(bytes_equal(buf_bytes(&encoded[0]), buf_bytes(&encoded[1])));
    buf_finish(&encoded[0]);
    buf_finish(&encoded[1]);
}

static void note_entry(struct scene *scene, struct bytes entry)
{
    buf_reset(&scene->entries[scene->count]);
    buf_append(&scene->entries[scene->count++], entry.data, entry.size);
    if (scene->count == FLUSH_ENTRIES) {
        (void)recorded_flush(scene->chat, scene->store);
        scene->count = 0;
    }
}

static void replay(const char *path)
{
    char dir[PATH_MAX];
    struct recorded_log log;
    struct scene scene = {0};
    struct buf lines = {0};
    size_t refusals = 0;
    scratch_make_dir(dir, sizeof(dir), "forecast");
    scene.store = recorded_open_store(dir);
    assert_int_equal(chat_create(scene.store, &scene.chat), 0);
    recorded_log_open(&log, path);
    while (recorded_log_next(&log)) {
        const struct bytes entry = buf_bytes(&log.entry);
        if (chat_applied(scene.chat) % FORECAST_ENTRIES == 1) {
            renew_forecast(&scene);
        }
        struct command_result predicted = {.kind = COMMAND_KV_SET};
        if (scene.forecast != NULL) {
            assert_int_equal(forecast_apply(scene.forecast, 1, entry, &predicted), 0);
        }
        const struct command_result result = recorded_apply(scene.chat, entry);
        if (scene.forecast != NULL) {
            assert_same_result(&predicted, &result);
        }
        refusals += predicted.outcome != COMMAND_OK;
        buf_reset(&lines);
        recorded_print(scene.chat, entry, &result, log.state_hash, &lines);
        assert_true(bytes_equal(buf_bytes(&lines), log.lines));
        note_entry(&scene, entry);
    }
    assert_true(refusals > 0);
    for (size_t i = 0; i < FLUSH_ENTRIES; i++) {
        buf_finish(&scene.entries[i]);
    }
    buf_finish(&lines);
    recorded_log_close(&log);
    forecast_destroy(scene.forecast);
    chat_destroy(scene.chat);
    scene.store->ops->close(scene.store);
    recorded_remove_dir(dir);
}

static void test_it_predicts_every_recorded_result_while_the_store_moves_on(void **state)
{
    glob_t logs;
    assert_int_equal(glob(TESTS_DIR "/compat/recorded/*.txt", 0, NULL, &logs), 0);
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        replay(logs.gl_pathv[i]);
    }
    globfree(&logs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_predicts_every_recorded_result_while_the_store_moves_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
