/* Stored link previews as the field `link_previews` of any message. */
#ifndef RAFTOGRAM_CTL_LINK_PREVIEWS_CARD_ROWS_H
#define RAFTOGRAM_CTL_LINK_PREVIEWS_CARD_ROWS_H

#include "base/proto_builder.h"

/* `list` is as in chat/link_previews/cards.h. The texts and images stay views of it. */
void card_rows_set(struct arena *arena, ProtobufCMessage *message, struct bytes list);

#endif
