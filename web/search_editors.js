// Finds out who wrote the current text of edited hits. A hit does not say it, and a moderator's edit must not read as
// the author's words.
import { History } from './history.js';
import { authorOf } from './story.js';

/** @typedef {import('./raftogram.js').SearchHit & {editorId: string}} Hit `editorId` is empty if it was the author */

/**
 * An edited message comes without its payload, and so does one that has only files.
 * @param {import('./raftogram.js').SearchHit} hit
 */
const isEdited = ({ message, text }) => text !== '' && !message.payload && !message.text;

/**
 * @param {import('./raftogram.js').Client} client
 * @param {import('./raftogram.js').SearchHit[]} hits
 * @returns {Promise<Hit[]>}
 */
export async function withEditors(client, hits) {
  const edited = hits.filter(isEdited);
  /** @type {Map<string, string>} the author of the last edit, by sequence and channel */
  const writers = new Map();
  for (const channelId of new Set(edited.map((hit) => hit.channelId))) {
    const targets = edited.filter((hit) => hit.channelId === channelId).map(({ message }) => message.sequence);
    for await (const related of new History(client, channelId).related(targets.sort((a, b) => Number(a) - Number(b)))) {
      for (const { kind, targetSequence, authorId } of related) if (kind === 'EDIT') writers.set(`${targetSequence} ${channelId}`, authorId);
    }
  }
  return hits.map((hit) => {
    const writer = writers.get(`${hit.message.sequence} ${hit.channelId}`) ?? '';
    return { ...hit, editorId: writer === authorOf(hit.message) ? '' : writer };
  });
}
