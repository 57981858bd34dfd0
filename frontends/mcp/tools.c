/* The table of the tools. */
#include "call.h"

/* clang-format off */
#define OPTIONAL(argument) {(argument), false}
#define REQUIRED(argument) {(argument), true}
/* clang-format on */

const struct mcp_tool mcp_tools[] = {
    {
        .name = "list_channels",
        .description = "Lists the channels and direct conversations that you can read.",
        .parameters = {OPTIONAL(MCP_QUERY), OPTIONAL(MCP_JOINED_ONLY),
                       OPTIONAL(MCP_AFTER_CHANNEL_ID), OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_CHANNELS,
        .caller = MCP_READER_ID,
        .list = "channels",
        .start = mcp_list_channels,
    },
    {
        .name = "read_messages",
        .description =
            "Reads a channel, oldest first. Without afterSequence, it returns the latest messages, "
            "and hasMore means older ones. A reply in a thread has threadSequence. To get more of "
            "message N, or the one of a link that ends in #channelId/N, pass beforeSequence N+1 "
            "and limit 1.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), OPTIONAL(MCP_AFTER_SEQUENCE),
                       OPTIONAL(MCP_BEFORE_SEQUENCE), OPTIONAL(MCP_FROM_TIME), OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_READ_HISTORY,
        .checks_channel = true,
        .list = "messages",
        .start = mcp_read_messages,
    },
    {
        .name = "read_thread",
        .description = "Reads a thread, oldest first: its first message, then the replies.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), REQUIRED(MCP_ROOT_SEQUENCE),
                       OPTIONAL(MCP_AFTER_SEQUENCE), OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_READ_THREAD,
        .checks_channel = true,
        .list = "messages",
        .start = mcp_read_thread,
    },
    {
        .name = "read_versions",
        .description = "Reads an edited message as it was sent, and then each edit.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), REQUIRED(MCP_TARGET_SEQUENCE),
                       OPTIONAL(MCP_AFTER_SEQUENCE), OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_READ_RELATED,
        .checks_channel = true,
        .list = "versions",
        .start = mcp_read_versions,
    },
    {
        .name = "read_file",
        .description =
            "Reads an attached file: 64 KiB of a text at a time, or a PNG, JPEG, GIF or "
            "WebP image, scaled down if it is large. A file is as private as its message.",
        .parameters = {REQUIRED(MCP_FILE_ID), OPTIONAL(MCP_OFFSET)},
        .effect = MCP_READS,
        .method = DISPATCH_DOWNLOAD_FILE,
        .start = mcp_read_file,
    },
    {
        .name = "search_messages",
        .description = "Finds messages by their text and file names, newest first. All words of "
                       "the query must occur, \"a phrase\" in its order, and word* is a prefix. "
                       "a OR b finds either. "
                       "Set matchForms unless you need the exact words. The query has no operators "
                       "such as -word or from:, so use excluded, authorId (see find_people), "
                       "channelId, hasFile, fromTime and beforeTime.",
        .parameters = {OPTIONAL(MCP_QUERY), OPTIONAL(MCP_MATCH_FORMS), OPTIONAL(MCP_EXCLUDED),
                       OPTIONAL(MCP_CHANNEL_ID), OPTIONAL(MCP_AUTHOR_ID), OPTIONAL(MCP_HAS_FILE),
                       OPTIONAL(MCP_FROM_TIME), OPTIONAL(MCP_BEFORE_TIME), OPTIONAL(MCP_PAGE_TOKEN),
                       OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_SEARCH_MESSAGES,
        .needs_search = true,
        .checks_channel = true,
        .list = "messages",
        .start = mcp_search_messages,
    },
    {
        .name = "list_inbox",
        .description = "Lists mentions of you and replies to you, newest first.",
        .parameters = {OPTIONAL(MCP_UNREAD_ONLY), OPTIONAL(MCP_PAGE_TOKEN), OPTIONAL(MCP_LIMIT),
                       OPTIONAL(MCP_READER_ID)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_INBOX,
        .caller = MCP_READER_ID,
        .list = "messages",
        .start = mcp_list_inbox,
    },
    {
        .name = "list_unread",
        .description = "Lists the channels and direct conversations that have unread messages.",
        .parameters = {OPTIONAL(MCP_JOINED_ONLY), OPTIONAL(MCP_AFTER_CHANNEL_ID),
                       OPTIONAL(MCP_LIMIT), OPTIONAL(MCP_READER_ID)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_UNREAD,
        .caller = MCP_READER_ID,
        .list = "channels",
        .start = mcp_list_unread,
    },
    {
        .name = "list_threads",
        .description =
            "Lists the first messages of the threads that you follow, latest reply first.",
        .parameters = {OPTIONAL(MCP_UNREAD_ONLY), OPTIONAL(MCP_PAGE_TOKEN), OPTIONAL(MCP_LIMIT),
                       OPTIONAL(MCP_READER_ID)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_THREADS,
        .caller = MCP_READER_ID,
        .list = "messages",
        .start = mcp_list_threads,
    },
    {
        .name = "list_pins",
        .description = "Lists all pinned messages of a channel, latest pin first.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_PINS,
        .checks_channel = true,
        .list = "messages",
        .start = mcp_list_pins,
    },
    {
        .name = "list_members",
        .description = "Lists the members of a channel.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), OPTIONAL(MCP_AFTER_USER_ID), OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_CHANNEL_MEMBERS,
        .checks_channel = true,
        .list = "people",
        .start = mcp_list_members,
    },
    {
        .name = "find_people",
        .description = "Finds people and bots by name or id.",
        .parameters = {OPTIONAL(MCP_QUERY), OPTIONAL(MCP_AFTER_USER_ID), OPTIONAL(MCP_LIMIT)},
        .effect = MCP_READS,
        .method = DISPATCH_LIST_USERS,
        .list = "people",
        .start = mcp_find_people,
    },
    {
        .name = "wait_for_messages",
        .description = "With channelId, waits for messages after afterSequence, or else from now "
                       "on, including your own, but not for edits or imports. Pass on "
                       "nextAfterSequence to miss nothing. Without channelId, waits for unread "
                       "mentions and replies, oldest first, and direct conversations. They come "
                       "again until you call mark_read, so handle and mark them in order.",
        .parameters = {OPTIONAL(MCP_CHANNEL_ID), OPTIONAL(MCP_AFTER_SEQUENCE),
                       OPTIONAL(MCP_TIMEOUT_MS), OPTIONAL(MCP_LIMIT), OPTIONAL(MCP_READER_ID)},
        .effect = MCP_READS,
        .method = DISPATCH_SUBSCRIBE,
        .caller = MCP_READER_ID,
        .checks_channel = true,
        .list = "messages",
        .start = mcp_wait,
    },
    {
        .name = "send_message",
        .description = "Sends Markdown to a channel (channelId) or to one person (userId). @userId "
                       "mentions someone. To answer in a thread, set targetSequence and inThread.",
        .parameters = {OPTIONAL(MCP_CHANNEL_ID), OPTIONAL(MCP_USER_ID), REQUIRED(MCP_TEXT),
                       OPTIONAL(MCP_TARGET_SEQUENCE), OPTIONAL(MCP_IN_THREAD),
                       OPTIONAL(MCP_ALSO_IN_CHANNEL), OPTIONAL(MCP_CLIENT_MESSAGE_ID),
                       OPTIONAL(MCP_AUTHOR_ID)},
        .effect = MCP_ADDS,
        .method = DISPATCH_SEND_MESSAGE,
        .caller = MCP_AUTHOR_ID,
        .start = mcp_send_message,
    },
    {
        .name = "react",
        .description =
            "Adds a reaction to a message. The text is an emoji, or its code such as thumbsup.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), REQUIRED(MCP_TARGET_SEQUENCE), REQUIRED(MCP_TEXT),
                       OPTIONAL(MCP_AUTHOR_ID)},
        .effect = MCP_SETS,
        .method = DISPATCH_SEND_MESSAGE,
        .caller = MCP_AUTHOR_ID,
        .start = mcp_react,
    },
    {
        .name = "remove_reaction",
        .description = "Takes back a reaction of yours. The text is as for react.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), REQUIRED(MCP_TARGET_SEQUENCE), REQUIRED(MCP_TEXT),
                       OPTIONAL(MCP_AUTHOR_ID)},
        .effect = MCP_REMOVES,
        .method = DISPATCH_SEND_MESSAGE,
        .caller = MCP_AUTHOR_ID,
        .start = mcp_remove_reaction,
    },
    {
        .name = "mark_read",
        .description = "Marks a message as read, and all before it in its channel, or in its "
                       "thread if it is only there. A mark never moves back.",
        .parameters = {REQUIRED(MCP_CHANNEL_ID), REQUIRED(MCP_SEQUENCE), OPTIONAL(MCP_READER_ID)},
        .effect = MCP_SETS,
        .method = DISPATCH_MARK_READ,
        .caller = MCP_READER_ID,
        .checks_channel = true,
        .start = mcp_mark_read,
    },
    {0},
};
