/* Files, in the store and in a bucket. */
#include "commands.h"
#include "scenes.h"

void record_files(void)
{
    const struct bytes moved = upload("general", "bob", "moved");
    const struct command attached = attachment("general", "bob", moved);
    DO(attached);
    EXPECT(FILE_NOT_FOUND, attached);
    DO(beginning(FILE_BEGIN, ROOM, "bob", "aborted"));
    DO(from("bob", UPLOAD(ABORT, ROOM, none, .ids = id("bob", "aborted"))));
    EXPECT(UPLOAD_LOST, from("bob", UPLOAD(WRITE, "", none, .ids = id("bob", "aborted"))));
    DO(beginning(FILE_BEGIN, "general", "bob", "silent"));
    log_time_ms += FILE_SILENT_MS;
    DO(UPLOAD(SWEEP, "", none, .ids = join(id("bob", "silent"), moved)));

    DO(UPLOAD(COPY_OUT, "", none, .ids = moved, .tag = tag("out")));
    DO(UPLOAD(MOVE_OUT, "", sums(), .ids = moved, .tag = tag("out")));
    DO(UPLOAD(COPY_IN, "", TEXT("data"), .ids = moved, .tag = tag("out")));
    DO(UPLOAD(MOVE_IN, "", none, .ids = moved, .tag = tag("out")));
    DO(UPLOAD(OBJECTS_DELETED, "", none, .ids = join(moved, tag("out"))));
    DO(UPLOAD(CHECK_MARKER, "", none, .ids = tag("foreign")));
    DO(UPLOAD(OWN_BUCKET, "", none, .ids = tag("foreign"), .tag = tag("1"), .number = 60000));
    DO(UPLOAD(CHECK_MARKER, "", none, .ids = tag("1"), .tag = tag("2"), .number = 60000));
    EXPECT(OTHER_BUCKET, UPLOAD(CHECK_MARKER, "", none, .bucket = TEXT("other/")));
    const struct bytes removed = upload_object("general", "ann", "removed");
    const struct command batch = attachment("general", "ann", removed);
    send_batch(COMMAND_OK, &batch, &batch, 1);
}

/* Slack's API uploads a file before it names the channel. */
void record_unbound_files(void)
{
    const char *const names[] = {"bound later", "given up"};
    for (size_t i = 0; i < 2; i++) {
        const struct bytes ids = id("bob", names[i]);
        struct command steps[] = {
            beginning(FILE_BEGIN, "", "bob", names[i]),
            from("bob", UPLOAD(WRITE, "", TEXT("data"), .ids = ids)),
            from("bob",
                 UPLOAD(FINISH, "", none, .ids = ids, .number = 4, .sha256 = hash("", "data"))),
        };
        if (i == 1) {
            steps[2] = from("bob", UPLOAD(ABORT, "", none, .ids = ids));
        }
        for (size_t j = 0; j < 3; j++) {
            steps[j].attempt = 7;
            DO(steps[j]);
        }
    }
    struct command rival = beginning(FILE_BEGIN, "", "bob", names[0]);
    rival.attempt = 8;
    EXPECT(UPLOAD_LOST, rival);
    DO(attachment("general", "bob", id("bob", names[0])));
}
