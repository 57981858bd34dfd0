/* Reads and writes the note of the schedule. */
#include "services/backups/lease.h"

#include "base/errors.h"
#include "base/random.h"

#define LENGTH_MS_MAX 3600000 /* of another node's lease */

int lease_read(struct lease *lease, struct backups *notes)
{
    const uint64_t read_ns = board_now_ns();
    struct schedule_note note;
    const int rc = notes_read_schedule(notes, lease->is_unowned, &note);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    if (note.beat != lease->note.beat) {
        lease->changed_ns = board_now_ns();
    }
    lease->is_held &= note.holder == lease->self;
    lease->note = note;
    lease->read_ns = read_ns;
    return 0;
}

bool lease_is_free(const struct lease *lease)
{
    const struct schedule_note *note = &lease->note;
    const uint64_t length_ms = note->lease_ms < LENGTH_MS_MAX ? note->lease_ms : LENGTH_MS_MAX;
    return note->holder == 0 || note->holder == lease->self ||
           lease->read_ns >= lease->changed_ns + length_ms * NS_PER_MS;
}

static int write_note(struct lease *lease, struct backups *notes, struct schedule_note note)
{
    random_bytes(&note.beat, sizeof(note.beat));
    const int rc = notes_write_schedule(notes, lease->is_unowned, &note);
    lease->is_held = rc == 0 && note.holder != 0;
    if (rc == 0) {
        lease->note = note;
        lease->changed_ns = board_now_ns();
    }
    return rc;
}

int lease_write(struct lease *lease, struct backups *notes, uint64_t extra_ms)
{
    return write_note(lease, notes,
                      (struct schedule_note){.holder = lease->self,
                                             .lease_ms = lease->length_ms + extra_ms,
                                             .success = lease->note.success,
                                             .verification = lease->note.verification});
}

int lease_release(struct lease *lease, struct backups *notes, const struct backup_memory *memory)
{
    return write_note(
        lease, notes,
        (struct schedule_note){.success = memory->success, .verification = memory->verification});
}
