// The user's edits, deletions and reactions that wait in the outbox, laid over the messages that they are about.
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('./transcript.js').View} View */
/**
 * @typedef {object} Change
 * @property {string} clientMessageId
 * @property {string} channelId
 * @property {string} authorId
 * @property {'EDIT' | 'DELETE' | 'REACTION'} kind
 * @property {string} text
 * @property {import('../raftogram.js').LinkPreview[]} [linkPreviews]
 * @property {number} targetSequence
 * @property {string} [undoes] it takes back a reaction that has no sequence yet
 * @property {string} note why it waits; empty while it is too new to be shown
 * @property {() => void} discard
 */
/** @typedef {{note: string, editId?: string, isDeletion: boolean, discard?: () => void}} Pending */

const LEADS = { EDIT: t('Edit pending.'), DELETE: t('Deletion pending.'), REACTION: t('Reaction pending.') };

/** Of the open channel, in the order of sending. compose/outbox_view.js sets them. */
export const pending = { changes: /** @type {Change[]} */ ([]) };

/**
 * A reaction that is not stored has the sequence 0.
 * @param {View['reactions']} reactions
 * @param {Change} change
 */
function withReaction(reactions, { kind, text, authorId, targetSequence, undoes }) {
  if (kind === 'DELETE')
    return reactions.map((reaction) => ({
      ...reaction,
      people: reaction.people.filter(({ sequence }) => sequence !== targetSequence),
    }));
  const all = reactions.some((reaction) => reaction.text === text) ? reactions : [...reactions, { text, people: [] }];
  return all.map((reaction) =>
    reaction.text !== text
      ? reaction
      : {
          text,
          people: [
            ...reaction.people.filter((one) => one.authorId !== authorId),
            ...(undoes ? [] : [{ authorId, sequence: 0 }]),
          ],
        },
  );
}

/**
 * @param {View} view
 * @param {string} channelId
 * @returns {View}
 */
export function withPending(view, channelId, { withNewest = false } = {}) {
  const changes = pending.changes.filter((change) => change.channelId === channelId && (withNewest || change.note));
  if (changes.length === 0 || view.isDeleted) return view;
  const isDirect = (/** @type {Change} */ { targetSequence }) => targetSequence === Number(view.message.sequence);
  const ofReactions = changes.filter((change) =>
    change.kind === 'REACTION'
      ? isDirect(change)
      : view.reactions.some(({ people }) => people.some(({ sequence }) => sequence === change.targetSequence)),
  );
  const [edit, deletion] = ['EDIT', 'DELETE'].map((kind) =>
    changes.findLast((change) => change.kind === kind && isDirect(change)),
  );
  const reactions = ofReactions.reduce(withReaction, view.reactions).filter(({ people }) => people.length > 0);
  const counts = (/** @type {View['reactions']} */ all) =>
    all.map(({ text, people }) => `${text} ${people.length}`).join();
  const main = deletion ?? edit;
  const { note } = main ?? (counts(reactions) === counts(view.reactions) ? { note: '' } : ofReactions[0]);
  return {
    ...view,
    message: edit
      ? { ...view.message, text: edit.text, mentioned: undefined, linkPreviews: edit.linkPreviews }
      : view.message,
    reactions,
    pending: note
      ? {
          note: sentences(LEADS[main?.kind ?? 'REACTION'], note),
          editId: edit?.clientMessageId,
          isDeletion: Boolean(deletion),
          discard: main?.discard,
        }
      : undefined,
  };
}
