/* A message's extras as the fields of a StoredMessage. */
#ifndef RAFTOGRAM_DISPATCH_EXTRAS_ROWS_H
#define RAFTOGRAM_DISPATCH_EXTRAS_ROWS_H

#include "chat/apps/extras.h"
#include "chat/command.h"
#include "raftogram/v1/messaging.pb-c.h"

size_t extras_rows_size(const struct message_extras *extras);
/* `space` has extras_rows_size() bytes. The texts stay views. */
void extras_rows_fill(const struct message_extras *extras, void *space,
                      Raftogram__V1__StoredMessage *row);
/* Gives its link previews has_image in place of their images. */
void extras_rows_omit_images(Raftogram__V1__StoredMessage *row);
/* Gives an original the mentions and the extras of its latest edit, as views. */
void extras_rows_take_edit(Raftogram__V1__StoredMessage *row,
                           const Raftogram__V1__StoredMessage *edit);

#endif
