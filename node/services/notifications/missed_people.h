/* The people who may have missed something, from the scan's finding until the relay has their mail.
 * Each has one entry, however many messages wait. For the `missed` thread. People are served in
 * order, and rest after a mail, so a flood delays another's mail by at most one mail to each
 * account.
 *
 * A mail is *planned* in the log before it is sent: that fixes its span of time, and so its
 * Message-ID, for every later leader. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_PEOPLE_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_PEOPLE_H

#include "chat/attention/attention.h"
#include "services/notifications/missed_term.h"

struct missed_people;

/* Errors: ERR_NOMEM. */
[[nodiscard]] int missed_people_create(struct missed_term *term, struct missed_people **out);
/* Mails that the mailer has are still sent. Accepts NULL. */
void missed_people_destroy(struct missed_people *people);

/* A message of that span, whose delay is over, may notify the person.
 * Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int missed_people_add(struct missed_people *people, const struct reader_key *reader,
                                    const char *user_id, uint64_t after_ms, uint64_t until_ms);
/* Does a short part of what is due. Returns true if more is. */
bool missed_people_serve(struct missed_people *people, uint64_t now_ns);
/* Logs an error of the store or of memory. */
void missed_people_note_error(struct missed_people *people, int rc);

/* Returns the position, moved back to before every message that waits. */
uint64_t missed_people_hold_back(const struct missed_people *people, uint64_t position_ms);
/* True if there are records for the log. */
bool missed_people_have_changes(const struct missed_people *people);
/* Appends up to NOTIFICATIONS_REPORTED_MAX of them to a list. */
void missed_people_report(struct missed_people *people, struct buf *list);
/* The last report is in the log, or else has to be repeated. */
void missed_people_end_report(struct missed_people *people, bool is_written);

#endif
