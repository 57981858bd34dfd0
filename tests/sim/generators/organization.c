/* Sets the organization's name, logo and links. Every node must have what was set last. */
#include "chat/organization/organization.h"
#include "chat/organization/links.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

static const char *const texts[] = {"", "a", "b"};
enum { TEXTS = 3 };

/* Positions in `texts`. */
struct model {
    size_t name;
    size_t logo;
    size_t call_url;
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
    const size_t choice = sim_below(draft->sim, (TEXTS + 1) * TEXTS);
    if (choice / TEXTS < TEXTS) {
        encode((struct model){choice / TEXTS, choice % TEXTS, 0}, &draft->value, &draft->command);
        return true;
    }
    links_encode_command(&(struct links){.call_url = bytes_of_text(texts[choice % TEXTS])},
                         &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    for (size_t i = 0; entry->command.kind == COMMAND_LINKS && i < TEXTS; i++) {
        struct links links;
        CHECK(RECORD_DECODE(links_record, entry->command.value, &links) == 0);
        if (bytes_equal(links.call_url, bytes_of_text(texts[i]))) {
            team_expect(entry, COMMAND_OK);
            model->call_url = i;
        }
    }
    for (size_t i = 0; entry->command.kind == COMMAND_ORGANIZATION && i < TEXTS * TEXTS; i++) {
        const struct model choice = {i / TEXTS, i % TEXTS, model->call_url};
        struct buf memory = {0};
        struct command command;
        encode(choice, &memory, &command);
        if (bytes_equal(command.value, entry->command.value)) {
            team_expect(entry, COMMAND_OK);
            *model = choice;
        }
        buf_finish(&memory);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory[3] = {0};
    struct links links;
    struct organization organization;
    struct organization_logo logo;
    CHECK(CHAT_READ(replica->chat, &memory[0], &organization, organization_record) == 0);
    CHECK(CHAT_READ(replica->chat, &memory[1], &logo, logo_record) == 0);
    CHECK(CHAT_READ(replica->chat, &memory[2], &links, links_record) == 0);
    if (!bytes_equal(links.call_url, bytes_of_text(texts[model->call_url])) ||
        !bytes_equal(organization.name, bytes_of_text(texts[model->name])) ||
        !bytes_equal(logo.image, bytes_of_text(texts[model->logo])) ||
        !bytes_equal(organization.logo_version, logo.version)) {
        sim_violation(replica->sim, "%s has the wrong name, logo or links", replica->name);
    }
    buf_finish(&memory[0]);
    buf_finish(&memory[1]);
    buf_finish(&memory[2]);
}

const struct generator organization_generator = {
    .weight = 1,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
