/* Decodes and checks sends. They are the inner loop of apply, so no table describes a batch. */
#ifndef RAFTOGRAM_CHAT_SEND_H
#define RAFTOGRAM_CHAT_SEND_H

#include "base/bytes_reader.h"
#include "chat/command.h"

/* Takes all that is left of a SEND_MESSAGES, which must be whole messages. Raises `*format` to what
 * their options need. Errors: ERR_CORRUPT. */
[[nodiscard]] int command_take_messages(struct bytes_reader *reader, bool may_have_options,
                                        struct command *out, uint8_t *format);

enum command_fault command_check_message(const struct command *command, uint32_t payload_bytes_max);
enum command_fault command_check_messages(const struct command *command,
                                          uint32_t payload_bytes_max);

#endif
