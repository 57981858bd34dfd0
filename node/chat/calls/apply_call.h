/* Loads, changes and stores a running call. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_CALLS_APPLY_CALL_H
#define RAFTOGRAM_CHAT_CALLS_APPLY_CALL_H

#include "chat/apply_record_access.h"
#include "chat/calls/call.h"

/* A call that a command changes. Without participants, there is none, or it is about to end. */
struct call_edit {
    struct record_access *records;
    uint64_t life;
    struct running_call call;
    struct call_participants participants;
    /* The memory of those lists of `call` that have changed. */
    struct buf attendees;
    struct buf ringing;
    struct buf unrung;
};

/* Returns false if the channel has no call. Finish the edit in both cases. */
bool call_edit_load(struct call_edit *edit, struct record_access *records, uint64_t life);
void call_edit_finish(struct call_edit *edit);
/* Writes the call, or ends it if nobody is left, and tells waiting reads and watchers. */
void call_edit_store(struct call_edit *edit);
void call_edit_remove(struct call_edit *edit, struct call_participant *participant);
void call_edit_remove_all(struct call_edit *edit);
/* True if the call has come from a backup. */
bool call_edit_is_restored(const struct call_edit *edit);

/* Rings the other people of a direct channel, as far as the caller's limits allow. */
void call_edit_ring(struct call_edit *edit, struct bytes caller, struct bytes people);
/* At most once for an edit. Returns false if the person's devices did not ring. */
bool call_edit_stop_ringing(struct call_edit *edit, struct bytes user_id);

bool calls_is_guest(struct record_access *records, struct bytes user_id);
/* Removes the records of the call, if any, that a deleted message has announced. */
void calls_note_deletion(struct record_access *records, uint64_t life,
                         const struct message *message);

#endif
