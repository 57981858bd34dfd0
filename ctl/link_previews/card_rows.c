/* Adds stored link previews to a protobuf-c message. */
#include "link_previews/card_rows.h"

#include "base/unconst.h"
#include "chat/link_previews/cards.h"
#include "raftogram/v1/messaging.pb-c.h"

void card_rows_set(struct arena *arena, ProtobufCMessage *message, struct bytes list)
{
    for (struct link_card card; link_cards_next(&list, &card);) {
        Raftogram__V1__LinkPreview *row = proto_add_message(arena, message, "link_previews");
        row->url = unconst(card.url);
        row->title = unconst(card.title);
        row->description = unconst(card.description);
        row->site_name = unconst(card.site_name);
        row->image = (ProtobufCBinaryData){card.image.size, unconst(card.image.data)};
    }
}
