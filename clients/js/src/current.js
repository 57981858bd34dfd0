// The current text of messages.
import { encoded } from './encoding.js';

/** @typedef {import('./index.js').CurrentMessage} CurrentMessage */

/** @param {CurrentMessage} message */
export const stands = ({ kind, isDeleted }) => kind === 'MESSAGE' && !isDeleted;

/**
 * Returns the messages of one page with the content of their latest edits.
 * @param {(method: string, params: object) => Promise<any>} call
 * @param {string} channelId
 * @param {CurrentMessage[]} messages with `payload`
 * @param {string} encoding
 * @returns {Promise<CurrentMessage[]>}
 */
export async function withEdits(call, channelId, messages, encoding) {
  const targetSequences = messages
    .filter((message) => stands(message) && !message.interaction)
    .map(({ sequence }) => sequence);
  /** @type {Map<string, CurrentMessage>} */
  const edits = new Map();
  for (
    let page = { hasMore: targetSequences.length > 0, nextPageToken: '', messages: messages.slice(0, 0) };
    page.hasMore;
  ) {
    page = await call('ReadRelated', { channelId, targetSequences, pageToken: page.nextPageToken });
    for (const edit of page.messages.filter(({ kind }) => kind === 'EDIT')) {
      const metadata = edit.metadata ?? edits.get(edit.targetSequence)?.metadata;
      edits.set(edit.targetSequence, { ...edit, metadata });
    }
  }
  return messages.map((message) => encoded(edited(message, edits.get(message.sequence)), encoding));
}

/** @type {(message: CurrentMessage, edit: CurrentMessage | undefined) => CurrentMessage} */
function edited(message, edit) {
  if (!edit) return message;
  const current = { ...message, payload: edit.payload, mentioned: edit.mentioned };
  if (edit.buttons) current.buttons = edit.buttons;
  else delete current.buttons;
  if (edit.layout) current.layout = edit.layout;
  else delete current.layout;
  if (edit.linkPreviews) current.linkPreviews = edit.linkPreviews;
  else delete current.linkPreviews;
  if (edit.metadata) current.metadata = edit.metadata;
  if (edit.isDeleted) delete current.metadata;
  delete current.isStreaming;
  const editorId = edit.senderId ?? edit.authorId;
  if (editorId !== message.authorId || message.isFromHook) current.editorId = editorId;
  // The message may have been deleted after its page was read.
  return edit.isDeleted ? { ...current, isDeleted: true, files: [] } : current;
}
