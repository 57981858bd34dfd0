/* A message of the export may become several. Their keys do not depend on which files could be had,
 * so that a later run finds them:
 *
 * key          content
 * K            the text and the first 10 files, or a line for each that is missing
 * K/files2     the next 10 files, and so on
 * .../lines    those lines, if they do not fit after the text
 * .../2        the rest of a long text, and so on
 * K/file7      the seventh file alone: a reply if only a later run could get it
 *
 * Another release, or another limit of the cluster, may split the same text differently, so a part
 * is never added to those of an earlier run. Instead, all parts are stored in one batch. Only a
 * huge text needs several, and can be interrupted. Its second key ends with the number of its
 * parts, as in K/2of17, and a later run goes on only if it finds that key.
 */
#include "import/history.h"

#include "base/progress.h"
#include "base/proto_builder.h"
#include "chat/metadata/metadata_map.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/agenda.h"
#include "import/batches.h"
#include "import/channels.h"
#include "import/links.h"
#include "import/parts.h"
#include "import/preview.h"
#include "link_previews/card_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define GROUP_FILES_MAX ARGUMENTS_FILES_MAX
/* An upload expires after an hour, so it must not wait for a batch to fill. */
#define WAITING_UPLOADS_MAX 10
#define MESSAGE_REACTIONS_MAX 4000 /* see ImportResult in import.proto */
/* With their keys, mentions and reactions, each of these is within the 1 MiB of a batch: */
#define WHOLE_PARTS_MAX 100 /* all parts of a text that is not huge, */
#define WHOLE_BYTES_MAX (640 << 10)
#define HUGE_PART_BYTES_MAX (448 << 10) /* and two of one that is */
#define PART_KEY_BYTES (IMPORT_KEY_BYTES + 48)
#define ROUND_BATCHES_MAX 12 /* about as many full ones as are in flight at once */
#define PLAUSIBLE_MS_MIN UINT64_C(631152000000) /* 1990 */

/* How far a conversation has been read. Its turn ends after a batch, or when a message waits for
 * the target of a link. */
struct cursor {
    struct source_position position;
    uint64_t until_ms;                        /* of this turn; 0: it has none */
    const struct source_conversation *waiter; /* goes on after this turn */
};

struct history {
    struct importer *importer;
    struct carrier *carrier;
    struct batches *batches;
    const struct source_conversation *conversation;
    const struct source_message *message;
    struct cursor *cursors; /* these two: one for each conversation */
    uint64_t *reached_ms;   /* the time of its next message; UINT64_MAX after the last */
    struct agenda agenda;
    uint64_t long_messages;    /* of the scheduled conversations that have several batches, */
    uint64_t longest_messages; /* and of the longest one */
    size_t turn_messages_left;
    struct buf linked; /* the message's text with new links */
    struct buf text;
    struct buf lines;
    struct buf part;
};

/* What goes under one key. */
struct piece {
    const char *key;
    struct bytes text;
    struct bytes lines; /* if they do not fit after the text */
    char *file_ids[GROUP_FILES_MAX];
    size_t file_count;
    bool is_first;     /* of its message: it has the reactions and the pin */
    bool is_late_file; /* it goes into the message's thread */
};

static char *id_of(const struct history *history, const struct source_person *person)
{
    char *id = history->importer->accounts[person->index].id;
    return id[0] != '\0' ? id : field_of_text(person->name);
}

static const char *name_user(void *context, const struct source_person *person)
{
    return id_of(context, person);
}

static const char *name_channel(void *context, const struct source_conversation *conversation)
{
    const struct history *history = context;
    const struct import_channel *channel = &history->importer->channels[conversation->index];
    return channel->is_public && !channel->is_refused ? channel->id : NULL;
}

static void tally(struct history *history, struct tallies *tallies, const char *reason)
{
    import_channel_tally(history->importer, tallies, reason, 1, history->conversation,
                         history->message->unix_ms);
}

/* ---- texts ---- */

/* A part of a long text mentions those whom it names. */
static size_t list_mentions(const struct history *history, struct bytes part, char **out)
{
    const struct source_message *message = history->message;
    size_t count = 0;
    for (size_t i = 0; i < message->mention_count && part.size > 0; i++) {
        char *id = id_of(history, message->mentions[i]);
        char word[IMPORT_USER_ID_BYTES_MAX + 2];
        char *end = stpcpy(stpcpy(word, "@"), id);
        bool is_wanted = memmem(part.data, part.size, word, (size_t)(end - word)) != NULL;
        for (size_t j = 0; j < count; j++) {
            is_wanted = is_wanted && strcmp(out[j], id) != 0;
        }
        if (is_wanted) {
            out[count++] = id;
        }
    }
    return count;
}

/* Walks the parts of a piece: those of its text, and then those of its lines. */
struct walk {
    const struct piece *piece;
    struct parts parts;
    unsigned count;  /* of all parts; 0: not counted yet */
    unsigned done;   /* the parts so far, */
    unsigned number; /* and those of the text or of the lines */
    bool is_in_lines;
    bool is_huge;
    char key[PART_KEY_BYTES]; /* these two: of the current part */
    struct bytes text;
};

static bool next_part(struct history *history, struct walk *walk)
{
    if (walk->done > 0 && walk->parts.rest.size == 0) {
        if (walk->is_in_lines || walk->piece->lines.size == 0) {
            return false;
        }
        walk->parts = (struct parts){.rest = walk->piece->lines, .size_max = walk->parts.size_max};
        walk->is_in_lines = true;
        walk->number = 0;
    }
    walk->text = parts_next(&walk->parts, &history->part);
    walk->done++;
    walk->number++;
    char *end = stpcpy(stpcpy(walk->key, walk->piece->key), walk->is_in_lines ? "/lines" : "");
    if (walk->number > 1) {
        end += snprintf(end, (size_t)(walk->key + PART_KEY_BYTES - end), "/%u", walk->number);
    }
    if (walk->done == 2 && walk->is_huge) {
        (void)snprintf(end, (size_t)(walk->key + PART_KEY_BYTES - end), "of%u", walk->count);
    }
    return !buf_failed(&history->part);
}

/* Returns a walk that is before the first part. */
static struct walk begin_walk(struct history *history, const struct piece *piece)
{
    const bool is_large = piece->text.size + piece->lines.size > WHOLE_BYTES_MAX;
    const size_t size_max = history->importer->payload_bytes_max;
    struct walk walk = {.piece = piece, .parts = {.rest = piece->text, .size_max = size_max}};
    if (is_large && size_max > HUGE_PART_BYTES_MAX) {
        walk.parts.size_max = HUGE_PART_BYTES_MAX;
    }
    for (struct walk counter = walk; next_part(history, &counter);) {
        walk.count++;
    }
    walk.is_huge = is_large || walk.count > WHOLE_PARTS_MAX;
    return walk;
}

/* Finds whether the parts after the first are to be sent. */
static int find_tail_needed(struct history *history, struct walk walk, bool *out)
{
    char second[PART_KEY_BYTES];
    while (next_part(history, &walk)) {
        if (walk.done == 2) {
            memcpy(second, walk.key, sizeof(second));
        }
    }
    if (buf_failed(&history->part)) {
        return importer_fail_without_memory();
    }
    enum { FIRST, SECOND, LAST };
    char *keys[] = {[FIRST] = field_of_text(walk.piece->key), [SECOND] = second, [LAST] = walk.key};
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.source_keys = keys;
    request.n_source_keys = sizeof(keys) / sizeof(keys[0]);
    SCOPED_PROTO Raftogram__V1__FindImportedResponse *found = NULL;
    int code = preview_find(history->importer, history->conversation, &request, &found);
    *out = found == NULL || !found->exists[FIRST] || (walk.is_huge && found->exists[SECOND]);
    if (!*out && !found->exists[LAST]) {
        tally(history, &history->importer->report.altered,
              "long texts that stay as an earlier run stored them, in fewer parts");
    }
    return code;
}

/* How many of the message's reactions were looked at, and how many of those were sent. */
struct reacted {
    size_t done;
    size_t accepted;
};

/* Fills `out` with the next BATCH_REACTIONS_MAX at most, and returns their number. */
static size_t take_reactions(struct history *history, struct reacted *reacted,
                             Raftogram__V1__ImportedReaction *memory,
                             Raftogram__V1__ImportedReaction **out)
{
    const struct source_message *message = history->message;
    size_t count = 0;
    while (reacted->done < message->reaction_count && count < BATCH_REACTIONS_MAX) {
        const struct source_reaction *reaction = &message->reactions[reacted->done++];
        if (history->importer->accounts[reaction->person->index].is_erased ||
            reacted->accepted == MESSAGE_REACTIONS_MAX) {
            tally(history, &history->importer->report.skipped, BATCH_REFUSED_REACTIONS);
            continue;
        }
        out[count] = &memory[count];
        raftogram__v1__imported_reaction__init(out[count]);
        out[count]->author_id = id_of(history, reaction->person);
        out[count]->emoji = field_of_text(reaction->emoji);
        count++;
        reacted->accepted++;
    }
    return count;
}

/* Adds the walk's current part. `reacted` is NULL unless that is the first of its message. */
static int add_part(struct history *history, struct walk *walk, struct reacted *reacted)
{
    const struct source_message *message = history->message;
    const struct piece *piece = walk->piece;
    const bool is_reply = message->parent_key[0] != '\0';
    const bool is_repeat = reacted != NULL && reacted->done > 0;
    char *mentions[SOURCE_MENTIONS_MAX];
    Raftogram__V1__Mentioned mentioned = RAFTOGRAM__V1__MENTIONED__INIT;
    mentioned.user_ids = mentions;
    mentioned.n_user_ids = list_mentions(history, walk->text, mentions);
    Raftogram__V1__ImportedMessage part = RAFTOGRAM__V1__IMPORTED_MESSAGE__INIT;
    part.source_key = walk->key;
    part.author_id = id_of(history, message->author);
    part.timestamp_unix_ms = (int64_t)message->unix_ms;
    part.parent_key = field_of_text(piece->is_late_file ? message->key : message->parent_key);
    part.also_in_channel = message->is_broadcast && is_reply && !piece->is_late_file;
    part.payload = field_of_bytes(walk->text);
    part.mentioned = mentioned.n_user_ids > 0 ? &mentioned : NULL;
    part.file_ids = unconst(piece->file_ids);
    part.n_file_ids = walk->done == 1 && !is_repeat ? piece->file_count : 0;
    Raftogram__V1__ImportedReaction reactions[BATCH_REACTIONS_MAX];
    Raftogram__V1__ImportedReaction *pointers[BATCH_REACTIONS_MAX];
    part.reactions = pointers;
    part.n_reactions = reacted != NULL ? take_reactions(history, reacted, reactions, pointers) : 0;
    enum part_kind kind =
        walk->done == 2 || (walk->done > 2 && !walk->is_huge) ? PART_TAIL : PART_FURTHER;
    SCOPED(arena) arena = {};
    if (reacted != NULL && !is_repeat) {
        part.is_pinned = message->is_pinned;
        metadata_map_set(&arena, &part.base, message->metadata);
        if (walk->count == 1) { /* a part of a text may lack their URLs */
            card_rows_set(&arena, &part.base, message->link_previews);
        }
        kind = is_reply ? PART_REPLY : PART_MESSAGE;
    }
    return batches_add(history->batches, history->conversation, &part, kind);
}

static int add_piece(struct history *history, const struct piece *piece)
{
    const struct walk start = begin_walk(history, piece);
    bool is_tail_needed = false;
    int code = 0;
    if (start.count > 1) {
        code = find_tail_needed(history, start, &is_tail_needed);
        code = code == 0 && is_tail_needed ? batches_close(history->batches) : code;
    }
    struct reacted reacted = {0};
    struct walk walk = start;
    while (code == 0 && (walk.done == 0 || is_tail_needed) && next_part(history, &walk)) {
        code = add_part(history, &walk, piece->is_first && walk.done == 1 ? &reacted : NULL);
    }
    /* The first part is repeated until all reactions are sent. */
    while (code == 0 && piece->is_first && reacted.done < history->message->reaction_count) {
        walk = start;
        code = next_part(history, &walk) ? add_part(history, &walk, &reacted)
                                         : importer_fail_without_memory();
    }
    return code == 0 && buf_failed(&history->part) ? importer_fail_without_memory() : code;
}

/* ---- files ---- */

/* Up to GROUP_FILES_MAX files of a message. The first key is the group's, and the others are those
 * of its files as late ones. */
struct group {
    const struct source_file *files;
    size_t count;
    char keys[1 + GROUP_FILES_MAX][IMPORT_KEY_BYTES];
    bool exists;
    bool is_there[GROUP_FILES_MAX];
    bool is_alone[GROUP_FILES_MAX]; /* it was uploaded, and goes under its own key */
    struct carried carried[GROUP_FILES_MAX];
};

/* Writes the name that the first release of the importer has given to a file of a record in
 * Windows-1252: it has U+FFFD for each character beyond ASCII. Returns `out`. */
static char *garble_name(const struct source_file *file, char out[UPLOAD_NAME_BYTES_MAX + 1])
{
    char name[UPLOAD_NAME_BYTES_MAX + 2 * sizeof("\uFFFD")];
    char *end = name;
    for (const char *at = file->name; *at != '\0' && end - name <= UPLOAD_NAME_BYTES_MAX; at++) {
        if ((uint8_t)*at < 0x80) {
            *end++ = *at;
        } else if ((uint8_t)*at >= 0xc0) {
            end = stpcpy(end, "\uFFFD");
        }
    }
    *end = '\0';
    return importer_fit(name, out, UPLOAD_NAME_BYTES_MAX + 1);
}

/* Marks the files that the cluster has under the names that `write_name` gives. */
static int find_files(struct history *history, struct group *group,
                      char *(*write_name)(const struct source_file *file, char *out))
{
    struct importer *importer = history->importer;
    char *keys[1 + GROUP_FILES_MAX];
    for (size_t i = 0; i <= group->count; i++) {
        keys[i] = group->keys[i];
    }
    char names[GROUP_FILES_MAX][UPLOAD_NAME_BYTES_MAX + 1];
    char *file_names[GROUP_FILES_MAX];
    for (size_t i = 0; i < group->count; i++) {
        file_names[i] = write_name(&group->files[i], names[i]);
    }
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.source_keys = keys;
    request.n_source_keys = 1 + group->count;
    request.file_names = file_names;
    request.n_file_names = group->count;
    SCOPED_PROTO Raftogram__V1__FindImportedResponse *found = NULL;
    int code = preview_find(importer, history->conversation, &request, &found);
    group->exists = found != NULL && found->n_is_file_missing == group->count && found->exists[0];
    for (size_t i = 0; i < group->count && group->exists; i++) {
        group->is_there[i] |= !found->is_file_missing[i] || found->exists[1 + i];
    }
    return code;
}

static int find_group(struct history *history, struct group *group)
{
    int code = find_files(history, group, carrier_name);
    for (size_t i = 0; i < group->count && group->exists && code == 0; i++) {
        char name[UPLOAD_NAME_BYTES_MAX + 1];
        if (!group->is_there[i] &&
            strcmp(garble_name(&group->files[i], name), group->files[i].name) != 0) {
            return find_files(history, group, garble_name);
        }
    }
    return code;
}

/* The name is in a code span, so that it is neither a link nor a mention. */
static void add_line(struct history *history, const struct source_file *file)
{
    char name[UPLOAD_NAME_BYTES_MAX + 1];
    for (char *at = carrier_name(file, name); (at = strchr(at, '`')) != NULL;) {
        *at = '\'';
    }
    buf_printf(&history->lines, "%sFile not imported: `%s`", history->lines.size > 0 ? "\n" : "",
               name);
}

/* Of files with the same name, such as "image.png", FindImported takes the first ones for those
 * that the message has. So none is attached after one that is missing, or is a link. */
static bool follows_missing_namesake(const struct group *group, size_t index)
{
    char name[UPLOAD_NAME_BYTES_MAX + 1];
    char other[UPLOAD_NAME_BYTES_MAX + 1];
    carrier_name(&group->files[index], name);
    for (size_t i = 0; i < index; i++) {
        if ((group->carried[i].reason[0] != '\0' || group->files[i].link[0] != '\0') &&
            strcmp(carrier_name(&group->files[i], other), name) == 0) {
            return true;
        }
    }
    return false;
}

/* FindImported knows a message's files by their names. An earlier import may have read this one's
 * invalid bytes as letters, so the file may be there although it is not found. */
static bool may_have_other_name(const struct history *history, const struct group *group,
                                size_t index)
{
    return group->exists && history->importer->contents->invalid_file_count > 0 &&
           strstr(group->files[index].name, "\uFFFD") != NULL;
}

/* Uploads the files that the cluster lacks, and writes a line for each that cannot be had. */
static int carry_group(struct history *history, struct group *group, struct piece *piece)
{
    struct importer *importer = history->importer;
    int code = 0;
    if (batches_count_uploads(history->batches) > 0 &&
        batches_count_uploads(history->batches) + group->count > WAITING_UPLOADS_MAX) {
        code = batches_drain(history->batches);
    }
    buf_reset(&history->lines);
    for (size_t i = 0; i < group->count && code == 0; i++) {
        struct carried *carried = &group->carried[i];
        if (group->files[i].link[0] != '\0') {
            buf_printf(&history->lines, "%s%s", history->lines.size > 0 ? "\n" : "",
                       group->files[i].link);
            continue;
        }
        if (group->is_there[i]) {
            importer->report.files++;
            continue;
        }
        if (may_have_other_name(history, group, i)) {
            char name[UPLOAD_NAME_BYTES_MAX + 1];
            report_tally(&importer->report, &importer->report.skipped,
                         "files of imported messages whose names are not UTF-8; convert the export",
                         1, carrier_name(&group->files[i], name));
            continue;
        }
        code = carrier_carry(history->carrier, importer->channels[history->conversation->index].id,
                             &group->files[i], carried);
        if (carried->reason[0] != '\0') {
            char name[UPLOAD_NAME_BYTES_MAX + 1];
            report_tally(&importer->report, &importer->report.skipped, carried->reason, 1,
                         carrier_name(&group->files[i], name));
            add_line(history, &group->files[i]);
        } else if (group->exists || follows_missing_namesake(group, i)) {
            group->is_alone[i] = true;
        } else {
            piece->file_ids[piece->file_count++] = carried->file_id;
        }
    }
    return code;
}

static int add_with_lines(struct history *history, struct piece *piece)
{
    struct bytes lines = buf_bytes(&history->lines);
    if (lines.size == 0) {
        return add_piece(history, piece);
    }
    if (piece->text.size > 0 &&
        piece->text.size + 1 + lines.size > history->importer->payload_bytes_max) {
        piece->lines = lines;
        return add_piece(history, piece);
    }
    buf_reset(&history->text);
    buf_append(&history->text, piece->text.data, piece->text.size);
    buf_append_text(&history->text, piece->text.size > 0 ? "\n" : "");
    buf_append(&history->text, lines.data, lines.size);
    piece->text = buf_bytes(&history->text);
    return buf_failed(&history->text) ? importer_fail_without_memory() : add_piece(history, piece);
}

static int add_single_files(struct history *history, struct group *group)
{
    int code = 0;
    for (size_t i = 0; i < group->count && code == 0; i++) {
        if (!group->is_alone[i]) {
            continue;
        }
        struct piece piece = {.key = group->keys[1 + i],
                              .file_ids = {group->carried[i].file_id},
                              .file_count = 1,
                              .is_late_file = group->exists};
        if (piece.is_late_file) {
            tally(history, &history->importer->report.altered,
                  "files that an earlier run could not get, now in their message's thread");
        }
        code = add_piece(history, &piece);
    }
    return code;
}

static int add_group(struct history *history, struct bytes text, size_t first)
{
    const struct source_message *message = history->message;
    size_t left = message->file_count - first;
    struct group group = {.files = message->files + first,
                          .count = left < GROUP_FILES_MAX ? left : GROUP_FILES_MAX};
    struct piece piece = {.key = group.keys[0], .is_first = first == 0};
    if (piece.is_first) {
        piece.text = text;
        (void)snprintf(group.keys[0], IMPORT_KEY_BYTES, "%s", message->key);
    } else {
        (void)snprintf(group.keys[0], IMPORT_KEY_BYTES, "%s/files%zu", message->key,
                       first / GROUP_FILES_MAX + 1);
    }
    for (size_t i = 0; i < group.count; i++) {
        (void)snprintf(group.keys[1 + i], IMPORT_KEY_BYTES, "%s/file%zu", message->key,
                       first + i + 1);
    }
    int code = find_group(history, &group);
    code = code != 0 ? code : carry_group(history, &group, &piece);
    code = code != 0 ? code : add_with_lines(history, &piece);
    return code != 0 ? code : add_single_files(history, &group);
}

/* ---- messages ---- */

static int add_message(struct history *history)
{
    struct importer *importer = history->importer;
    const struct source_message *message = history->message;
    if (importer->accounts[message->author->index].is_erased) {
        tally(history, &importer->report.skipped, "messages of people who were erased here");
        return 0;
    }
    struct bytes text = message->text;
    int code = 0;
    if (message->link_count > 0 && !importer->is_partial) {
        code = links_replace(importer, history->batches, history->reached_ms, history->conversation,
                             message, &history->linked);
        text = buf_bytes(&history->linked);
    }
    if (text.size > importer->payload_bytes_max || message->file_count > GROUP_FILES_MAX) {
        tally(history, &importer->report.altered,
              "messages with a long text or many files, which go on in further ones");
    }
    if (message->unix_ms < PLAUSIBLE_MS_MIN) {
        tally(history, &importer->report.altered,
              "messages dated before 1990, which keep that time; check the export");
    }
    if (code == 0 && (message->file_count == 0 || importer->is_partial)) {
        return add_piece(history,
                         &(struct piece){.key = message->key, .text = text, .is_first = true});
    }
    for (size_t first = 0; first < message->file_count && code == 0; first += GROUP_FILES_MAX) {
        code = add_group(history, text, first);
    }
    return code;
}

/* ---- conversations ---- */

/* Gives the turn to a conversation with a message that this one links to, if that is still to be
 * added. One that waits already cannot get it: only an edit links to a later message. */
static bool yield_to_target(struct history *history)
{
    struct importer *importer = history->importer;
    const struct source_message *message = history->message;
    for (size_t i = 0; i < message->link_count && !importer->is_partial; i++) {
        const struct source_link *link = &message->links[i];
        if (!links_can_follow(importer, link)) {
            continue;
        }
        struct cursor *cursor = &history->cursors[link->conversation->index];
        const struct source_match match =
            source_find(importer->source, link->conversation, link->key);
        if (cursor->until_ms == 0 && match.author != NULL &&
            match.unix_ms >= history->reached_ms[link->conversation->index]) {
            cursor->until_ms = match.unix_ms;
            cursor->waiter = history->conversation;
            history->conversation = link->conversation;
            return true;
        }
    }
    return false;
}

/* Adds messages of history->conversation, and leaves there the one that is next; NULL: none. */
static int take_turn(struct history *history, struct progress *progress)
{
    struct importer *importer = history->importer;
    const size_t index = history->conversation->index;
    struct cursor *cursor = &history->cursors[index];
    const struct source_names names = {name_user, name_channel, history};
    source_seek_to(importer->source, history->conversation, cursor->position, &names);
    while (history->reached_ms[index] != UINT64_MAX && !importer->channels[index].is_refused) {
        struct export_error error;
        if (source_next(importer->source, &history->message, &error) != 0) {
            complain("%s", error.text);
            return EXIT_REFUSED;
        }
        const struct source_message *message = history->message;
        history->reached_ms[index] = message != NULL ? message->unix_ms : UINT64_MAX;
        if (message == NULL) {
            break;
        }
        cursor->position = message->position;
        const bool is_own_turn = cursor->waiter == NULL;
        if (message->unix_ms > cursor->until_ms ||
            (is_own_turn && history->turn_messages_left == 0)) {
            break;
        }
        if (yield_to_target(history)) {
            return 0;
        }
        int code = add_message(history);
        if (code != 0) {
            return code;
        }
        history->turn_messages_left -= is_own_turn;
        progress_advance(progress, 1);
    }
    history->conversation = cursor->waiter;
    cursor->until_ms = 0;
    cursor->waiter = NULL;
    return 0;
}

static int add_batch(struct history *history, size_t index, struct progress *progress)
{
    history->conversation = history->importer->contents->conversations[index];
    history->cursors[index].until_ms = UINT64_MAX;
    history->turn_messages_left = BATCH_MESSAGES_MAX;
    int code = 0;
    while (code == 0 && history->conversation != NULL) {
        code = take_turn(history, progress);
    }
    return code != 0 ? code : batches_close(history->batches);
}

/* Adds one batch each of the conversations that are next, so that all can be in flight at once.
 * There are about as many rounds as the longest conversation has batches. With fewer, it would fall
 * behind the others in time, and save no round trip. */
static int add_round(struct history *history, struct progress *progress)
{
    const uint64_t pace = history->long_messages / MAX(history->longest_messages, 1);
    const uint64_t count_max = MIN(MAX(pace, 1), ROUND_BATCHES_MAX);
    size_t indexes[ROUND_BATCHES_MAX];
    size_t count = 0;
    int code = 0;
    while (code == 0 && history->agenda.count > 0 && count < count_max) {
        indexes[count] = agenda_take(&history->agenda);
        code = add_batch(history, indexes[count++], progress);
    }
    for (size_t i = 0; i < count; i++) {
        const size_t index = indexes[i];
        if (history->reached_ms[index] != UINT64_MAX &&
            !history->importer->channels[index].is_refused) {
            agenda_add(&history->agenda, (struct agenda_entry){history->reached_ms[index], index});
        }
    }
    return code;
}

/* The order decides how many pages a node's store rewrites. Conversations of one batch go first, in
 * the order in which their channels were created. The others advance together through time,
 * because each person's threads are indexed by time. */
static void schedule(struct history *history, const struct source_conversation *conversation)
{
    const bool is_long = conversation->message_count > BATCH_MESSAGES_MAX;
    if (is_long) {
        history->long_messages += conversation->message_count;
        history->longest_messages = MAX(history->longest_messages, conversation->message_count);
    }
    agenda_add(&history->agenda, (struct agenda_entry){is_long ? conversation->first_unix_ms : 0,
                                                       conversation->index});
}

static int add_scheduled(struct history *history, struct progress *progress)
{
    int code = 0;
    while (code == 0 && history->agenda.count > 0) {
        code = add_round(history, progress);
    }
    return code != 0 ? code : batches_drain(history->batches);
}

static int add_conversations(struct history *history, struct progress *progress)
{
    struct importer *importer = history->importer;
    const struct source_contents *contents = importer->contents;
    for (size_t i = 0; i < contents->conversation_count; i++) {
        const struct source_conversation *conversation = contents->conversations[i];
        const struct import_channel *channel = &importer->channels[i];
        if (channel->id == NULL || (importer->is_partial && channel->is_new)) {
            char label[IMPORT_LABEL_BYTES];
            report_tally(&importer->report, &importer->report.skipped,
                         "messages of channels that were skipped or refused",
                         conversation->message_count, import_channel_label(conversation, label));
            progress_advance(progress, conversation->message_count);
        } else if (!channel->is_merged) {
            schedule(history, conversation);
        }
    }
    int code = add_scheduled(history, progress);
    /* A merged one follows the other history of its channel, which may be in this export too. */
    for (size_t i = 0; i < contents->conversation_count && code == 0; i++) {
        if (importer->channels[i].is_merged) {
            schedule(history, contents->conversations[i]);
            code = add_scheduled(history, progress);
        }
    }
    return code;
}

static void history_finish(struct history *history)
{
    batches_destroy(history->batches);
    free(history->agenda.entries);
    free(history->cursors);
    free(history->reached_ms);
    buf_finish(&history->linked);
    buf_finish(&history->text);
    buf_finish(&history->lines);
    buf_finish(&history->part);
}

int import_history(struct importer *importer, struct carrier *carrier)
{
    const struct source_contents *contents = importer->contents;
    const size_t count = contents->conversation_count;
    struct history history = {
        .importer = importer,
        .carrier = carrier,
        .batches = batches_create(importer),
        .cursors = calloc(count + 1, sizeof(struct cursor)),
        .reached_ms = calloc(count + 1, sizeof(uint64_t)),
        .agenda.entries = calloc(count + 1, sizeof(struct agenda_entry)),
    };
    if (history.cursors == NULL || history.reached_ms == NULL || history.agenda.entries == NULL) {
        history_finish(&history);
        return importer_fail_without_memory();
    }
    struct progress progress;
    progress_begin_count(&progress, "messages", contents->message_count);
    const int code = add_conversations(&history, &progress);
    progress_end(&progress);
    history_finish(&history);
    return code;
}
