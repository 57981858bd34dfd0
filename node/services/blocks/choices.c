/* A chooser sees whom GetUsers shows them, and the channels that they may read. */
#include "services/blocks/choices.h"

#include "auth/guest.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/accounts/account_queries.h"
#include "services/guests/guests.h"

#define CONTACT_SLICES_MAX 8 /* about 3,000 channels of a guest who chooses one person */
#define NO_SUCH_PERSON "there is no such person to choose"

struct chooser {
    struct work *work;
    json_t *values;
    struct blocks_error error;
    struct buf memory;
    size_t count;
    size_t user_count;
    char *user_ids[CHOICES_MAX];
};

static int find_account(struct chooser *chooser, const char *user_id)
{
    const struct bytes id = bytes_of_text(user_id);
    struct account account;
    buf_reset(&chooser->memory);
    return account_is_id(id)
               ? chat_find_account(chooser->work->dispatch->chat, id, &chooser->memory, &account)
               : ERR_NOT_FOUND;
}

/* A guest must not learn which accounts exist, so only check_contacts() decides for them. */
static int check_user(struct chooser *chooser, const struct blocks_choice *choice)
{
    chooser->user_ids[chooser->user_count++] = unconst(choice->id);
    if (principal_is_guest(chooser->work->call->caller.principal)) {
        return 0;
    }
    chooser->error = (struct blocks_error){NO_SUCH_PERSON, choice->element->block_id};
    return find_account(chooser, choice->id);
}

static int check_contacts(struct chooser *chooser)
{
    struct contact_cursor cursor = {0};
    size_t found_count = 0;
    int rc = ERR_BUSY;
    for (size_t i = 0; rc == ERR_BUSY && i < CONTACT_SLICES_MAX; i++) {
        rc = contacts_find(chooser->work, &cursor, chooser->user_ids, chooser->user_count,
                           &found_count);
    }
    chooser->error = (struct blocks_error){NO_SUCH_PERSON, NULL};
    return (rc == 0 || rc == ERR_BUSY) && found_count < chooser->user_count ? ERR_NOT_FOUND : rc;
}

static int find_kind(struct chooser *chooser, const struct channel_info *channel,
                     enum blocks_channel_kind *out)
{
    if (!channel_is_private(channel)) {
        *out = BLOCKS_PUBLIC;
        return 0;
    }
    struct conversation conversation = {0};
    int rc = chat_find_conversation(chooser->work->dispatch->chat, channel, &chooser->memory);
    if (rc == 0) {
        rc = RECORD_DECODE(conversation_record, buf_bytes(&chooser->memory), &conversation);
    }
    *out = (conversation.flags & CONVERSATION_IS_DIRECT) == 0 ? BLOCKS_PRIVATE
           : conversation.member_count <= 2                   ? BLOCKS_PAIR
                                                              : BLOCKS_GROUP;
    return rc;
}

static int check_channel(struct chooser *chooser, const struct blocks_choice *choice)
{
    struct work *work = chooser->work;
    struct channel_info channel;
    enum blocks_channel_kind kind;
    chooser->error =
        (struct blocks_error){"there is no such channel to choose", choice->element->block_id};
    int rc = channel_access_find_named(work->dispatch, &work->call->caller,
                                       bytes_of_text(choice->id), CHANNEL_READ, &channel);
    if (rc != 0) {
        return rc;
    }
    rc = find_kind(chooser, &channel, &kind);
    return rc != 0 ? rc : blocks_accept_channel(chooser->values, choice, kind);
}

/* A channel's id may begin with "@" too. The person comes first, or else anybody could create a
 * channel that gets what is meant for them. */
static int check_conversation(struct chooser *chooser, const struct blocks_choice *choice)
{
    int rc = check_channel(chooser, choice);
    if (choice->id[0] != '@') {
        return rc;
    }
    const struct blocks_choice person = {choice->element, choice->id + 1, true};
    const bool is_channel = rc == 0;
    if (is_channel) {
        rc = find_account(chooser, person.id);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
    } else if (rc != ERR_NOT_FOUND && rc != ERR_ACCESS && rc != ERR_INVALID) {
        return rc;
    }
    rc = blocks_accept_person(chooser->values, choice);
    if (rc == 0) {
        return check_user(chooser, &person);
    }
    return is_channel && rc == ERR_INVALID ? 0 : rc;
}

static int check_choice(void *context, const struct blocks_choice *choice)
{
    struct chooser *chooser = context;
    if (++chooser->count > CHOICES_MAX) {
        chooser->error =
            (struct blocks_error){"at most 200 people and channels can be chosen", NULL};
        return ERR_INVALID;
    }
    buf_reset(&chooser->memory);
    return choice->is_user ? check_user(chooser, choice) : check_conversation(chooser, choice);
}

static int check(struct chooser *chooser, const json_t *root, struct bytes text,
                 const struct blocks_element *used, bool is_submission)
{
    json_auto_t *given = NULL;
    chooser->error.text = "it must be a JSON object of at most 64 KiB";
    int rc = text.size <= BLOCKS_VALUES_BYTES_MAX ? blocks_parse(text, &given) : ERR_INVALID;
    if (rc != 0) {
        return rc;
    }
    rc = blocks_check_values(root, given, used, is_submission, &chooser->values, &chooser->error);
    if (rc != 0) {
        return rc;
    }
    rc = blocks_walk_choices(root, chooser->values, check_choice, chooser);
    return rc == 0 && principal_is_guest(chooser->work->call->caller.principal)
               ? check_contacts(chooser)
               : rc;
}

bool choices_read_values(struct work *work, const json_t *root, const char *given,
                         const struct blocks_element *used, bool is_submission, json_t **out,
                         struct dispatch_status *status)
{
    struct chooser chooser = {.work = work};
    const int rc = check(&chooser, root, bytes_of_text(given), used, is_submission);
    buf_finish(&chooser.memory);
    if (rc == 0) {
        *out = chooser.values;
        return true;
    }
    json_decref(chooser.values);
    if (rc != ERR_INVALID && rc != ERR_NOT_FOUND && rc != ERR_ACCESS) {
        dispatch_status_of_error(rc, status);
        return false;
    }
    /* A longer id could be cut inside a character. */
    enum { SHOWN_ID_BYTES_MAX = 100 };
    const char *id = chooser.error.block_id;
    const bool has_id = id != NULL && strlen(id) <= SHOWN_ID_BYTES_MAX;
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "values%s%s: %s",
                        has_id ? "." : "", has_id ? id : "", chooser.error.text);
    return false;
}

bool choices_check_values(struct work *work, const json_t *root, const char *given,
                          const struct blocks_element *used, bool is_submission, json_t **out)
{
    if (!choices_read_values(work, root, given, used, is_submission, out, &work->call->status)) {
        dispatch_finish_work(work, NULL);
        return false;
    }
    return true;
}
