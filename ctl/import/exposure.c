/* Every member reads every public channel. So a second team opens the channels of both. */
#include "import/exposure.h"

#include "cli/complain.h"
#include "import/channels.h"

static void explain_meeting(struct importer *importer,
                            const struct source_conversation *conversation, const char *id)
{
    char label[IMPORT_LABEL_BYTES];
    SCOPED(buf) apart = {}, merged = {};
    if (!import_channel_suggest_rename(importer, conversation, NULL, &apart)) {
        buf_append_text(&apart, "OLD=NEW");
    }
    (void)import_channel_suggest_rename(importer, conversation, id, &merged);
    complain("channel \"%s\" would be merged into %s, which has the history of another team, "
             "server or channel. To keep them apart, add -rename %s; to merge them, -rename %s",
             import_channel_label(conversation, label), id, buf_text(&apart), buf_text(&merged));
}

static void explain_closing(const struct source_conversation *conversation, const char *id)
{
    char label[IMPORT_LABEL_BYTES];
    SCOPED(buf) word = {};
    import_channel_append_word(id, "", &word);
    complain("channel \"%s\" is private now, but everybody can read its earlier import, %s. To "
             "replace that with a private one, first run: raftogramctl channel trash %s. To leave "
             "it open beside the private one, add -keep-access",
             import_channel_label(conversation, label), id, buf_text(&word));
}

/* The cluster does not record -private. But a run with it has imported no channel as public. */
static bool explain_opening(const struct importer *importer)
{
    const struct source_conversation *opened = NULL;
    char label[IMPORT_LABEL_BYTES];
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        if (importer->channels[i].was_public) {
            return false;
        }
        opened = importer->channels[i].was_private ? importer->contents->conversations[i] : opened;
    }
    if (opened != NULL) {
        complain("channel \"%s\" is public in this export, but was imported as a private one. To "
                 "keep this export's channels private, add -private; to import new ones as public, "
                 "add -keep-access",
                 import_channel_label(opened, label));
    }
    return opened != NULL;
}

/* Returns a public channel of a workspace that no earlier run has imported as public, or NULL. */
static const struct source_conversation *find_new_workspace(const struct importer *importer)
{
    const struct source_conversation *first = NULL; /* of the workspace that is being checked */
    bool is_open = true;
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        const struct source_conversation *channel = importer->contents->conversations[i];
        if (channel->kind != SOURCE_PUBLIC || channel->workspace_number == 0) {
            continue;
        }
        if (first == NULL || first->workspace_number != channel->workspace_number) {
            if (!is_open) {
                return first;
            }
            first = channel;
            is_open = false;
        }
        is_open |= importer->channels[i].was_public;
    }
    return is_open ? NULL : first;
}

static bool explain_workspaces(const struct importer *importer)
{
    const bool keeps_access = (importer->arguments->options & OPTION(KEEP_ACCESS)) != 0;
    /* The real run does not look for earlier imports: its rehearsal has. */
    const struct source_conversation *opened =
        importer->is_dry_run && !keeps_access ? find_new_workspace(importer) : NULL;
    char label[IMPORT_LABEL_BYTES];
    if (opened != NULL) {
        complain("this is the export of an Enterprise Grid organization, and the people of all its "
                 "workspaces could read each other's public channels, such as \"%s\". To import "
                 "them as private ones, add -private; to open them to all, add -keep-access",
                 import_channel_label(opened, label));
    }
    return opened != NULL;
}

bool exposure_explain(struct importer *importer)
{
    if (explain_opening(importer) || explain_workspaces(importer)) {
        return true;
    }
    bool has_meeting = false;
    bool has_closing = false;
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        const struct source_conversation *conversation = importer->contents->conversations[i];
        struct buf *id = &importer->channels[i].exposing_id;
        if (id->size > 0 && conversation->kind == SOURCE_PUBLIC) {
            explain_meeting(importer, conversation, buf_text(id));
            has_meeting = true;
        } else if (id->size > 0) {
            explain_closing(conversation, buf_text(id));
            has_closing = true;
        }
    }
    if (has_meeting) {
        complain("with any -rename, the people of both imports can read each other's public "
                 "channels. To prevent that, add -private, which imports this export's channels as "
                 "private ones, and -roles '', which gives its people no other channel");
    }
    return has_meeting || has_closing;
}
