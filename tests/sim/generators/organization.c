/* Sets the organization's name and logo. Every node must have what was set last. */
#include "chat/organization/organization.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

static const char *const texts[] = {"", "a", "b"};
enum { TEXTS = 3 };

/* Positions in `texts`. */
struct model {
    size_t name;
    size_t logo;
};

static void encode(struct model choice, struct buf *memory, struct command *out)
{
    organization_encode_command(&(struct organization_change){bytes_of_text(texts[choice.name]),
                                                              bytes_of_text(texts[choice.logo])},
                                memory);
    CHECK(command_decode(buf_bytes(memory), out) == 0);
}

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    const size_t choice = sim_below(draft->sim, TEXTS * TEXTS);
    encode((struct model){choice / TEXTS, choice % TEXTS}, &draft->value, &draft->command);
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    for (size_t i = 0; entry->command.kind == COMMAND_ORGANIZATION && i < TEXTS * TEXTS; i++) {
        const struct model choice = {i / TEXTS, i % TEXTS};
        struct buf memory = {0};
        struct command command;
        encode(choice, &memory, &command);
        if (bytes_equal(command.value, entry->command.value)) {
            team_expect(entry, COMMAND_OK);
            *(struct model *)context = choice;
        }
        buf_finish(&memory);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory[2] = {0};
    struct organization organization;
    struct organization_logo logo;
    CHECK(CHAT_READ(replica->chat, &memory[0], &organization, organization_record) == 0);
    CHECK(CHAT_READ(replica->chat, &memory[1], &logo, logo_record) == 0);
    if (!bytes_equal(organization.name, bytes_of_text(texts[model->name])) ||
        !bytes_equal(logo.image, bytes_of_text(texts[model->logo])) ||
        !bytes_equal(organization.logo_version, logo.version)) {
        sim_violation(replica->sim, "%s has the wrong name or logo", replica->name);
    }
    buf_finish(&memory[0]);
    buf_finish(&memory[1]);
}

const struct generator organization_generator = {
    .weight = 1,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
