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

static struct command resumed(uint64_t resumption, struct command command)
{
    command.resumption = resumption;
    return from("bob", command);
}

static struct bytes open_upload(enum file_operation operation, const char *name)
{
    const struct file_change change = {.operation = operation,
                                       .ids = id("bob", name),
                                       .number = 4,
                                       .uploader = named("bob", "", ACCOUNT_KEY_BYTES),
                                       .name = TEXT(name),
                                       .content_type = TEXT("text/plain")};
    DO(resumed(1, file("general", none, change)));
    return change.ids;
}

static struct command piece(struct bytes ids, uint64_t offset, const char *text)
{
    return UPLOAD(WRITE, "", TEXT(text), .ids = ids, .number = offset, .sha256 = hash("", text));
}

void record_resumed_uploads(void)
{
    const struct bytes ids = open_upload(FILE_BEGIN, "resumed");
    DO(resumed(1, piece(ids, 0, "da")));
    EXPECT(WRONG_OFFSET, resumed(2, piece(ids, 1, "ata")));
    DO(resumed(2, piece(ids, 2, "t")));
    EXPECT(UPLOAD_TAKEN_OVER, resumed(1, piece(ids, 3, "a")));
    DO(resumed(2, piece(ids, 3, "a")));
    DO(attachment("general", "bob", ids));
    DO(resumed(1, piece(open_upload(FILE_BEGIN, "left open"), 0, "da")));

    const struct bytes spooled = open_upload(FILE_BEGIN_OBJECT, "spooled");
    const struct bytes object = tag("spooled");
    DO(resumed(1, UPLOAD(WRITE, "", none, .ids = spooled, .number = 2)));
    DO(resumed(2, UPLOAD(NAME_OBJECT, "", none, .ids = spooled, .number = 4, .tag = object)));
    DO(resumed(2, UPLOAD(FINISH_OBJECT, "", sums(), .ids = spooled, .number = 4, .tag = object,
                         .sha256 = hash("", "data"))));
}

void record_recordings(void)
{
    struct command begun = beginning(FILE_BEGIN, "general", "bob", "voice");
    begun.duration_ms = 1500;
    DO(begun);
    DO(attachment("general", "bob", finish_upload("bob", "voice")));
}
