/* The flag -metadata, metadata in tables, and `channel metadata`. */
#ifndef RAFTOGRAM_CTL_METADATA_H
#define RAFTOGRAM_CTL_METADATA_H

#include "base/arena.h"
#include "cli/arguments.h"
#include "cli/output.h"

/* Adds each -metadata KEY=VALUE to the request's map `metadata`, which then needs the arena. */
void metadata_take_flags(struct arena *arena, ProtobufCMessage *request,
                         const struct arguments *arguments);
/* Adds the message's map `metadata` as one cell; "-" if it is empty. */
void metadata_add_cell(struct table *table, const ProtobufCMessage *message);

/* The operands are the action's name, the channel's id, and KEY=VALUE pairs. Returns an exit code.
 */
[[nodiscard]] int metadata_set_on_channel(struct cluster *cluster,
                                          const struct arguments *arguments);

#endif
