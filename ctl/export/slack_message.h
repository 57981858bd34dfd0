/* A message as Slack's export has it. Whatever is written here marks its people as named. */
#ifndef RAFTOGRAM_CTL_EXPORT_SLACK_MESSAGE_H
#define RAFTOGRAM_CTL_EXPORT_SLACK_MESSAGE_H

#include "export/timeline.h"
#include "export/zip_writer.h"

/* The author of stand-ins. Importers know this id as nobody's, and Rocket.Chat takes its own bot.
 */
#define SLACK_EXPORT_NOBODY "USLACKBOT"

struct slack_export {
    struct export_source *source;
    struct timeline *timeline;
    struct zip_writer zip;
    json_t *names; /* of each conversation, which are also those of their folders */
    struct buf markup;
    struct buf mrkdwn;
    bool is_nobody_named;
};

/* These append JSON to the zip's current entry. */
void slack_export_append_message(struct slack_export *slack, const struct timeline_entry *entry);
/* For a join or a departure. */
void slack_export_append_notice(struct slack_export *slack, const struct timeline_entry *entry);
/* NULL is SLACK_EXPORT_NOBODY. */
void slack_export_append_user(struct slack_export *slack, struct export_person *person);
/* `markup` is UTF-8. */
void slack_export_append_text(struct slack_export *slack, struct bytes markup);
/* Appends a member, after a comma, unless the metadata is empty. */
void slack_export_append_metadata(struct slack_export *slack, struct bytes metadata);

void slack_export_append_file_path(const struct message_file *file, struct buf *out);
/* Returns the letter that precedes the conversation's key in its id. */
char slack_export_id_letter(const struct export_conversation *conversation);

#endif
