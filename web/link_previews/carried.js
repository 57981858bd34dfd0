// The previews that a message carries.
import { isPassing } from '../raftogram.js';

/** @typedef {import('../raftogram.js').LinkPreview & {isStored?: boolean}} LinkPreview */
/** @typedef {{text?: string, linkPreviews?: LinkPreview[]}} Carrier */

/** @type {(message: Carrier) => LinkPreview[]} Those whose links are in its text. */
export const previewsIn = ({ text = '', linkPreviews = [] }) => linkPreviews.filter(({ url }) => text.includes(url));

/** @type {(previews: LinkPreview[]) => LinkPreview[]} Of a stored message: without their pictures, for an edit to keep. */
export const asStored = (previews) =>
  previews.map((one) => ({ ...one, image: '', hasImage: Boolean(one.image || one.hasImage), isStored: true }));

/**
 * Previews may have been turned off since the message was written. If it is refused, it is sent again without the new ones.
 * @type {<Result>(message: Carrier, send: (message: any) => Promise<Result>) => Promise<Result>}
 */
export async function sendWithPreviews(message, send) {
  // A scheduled message that only gets another time has its payload, and no text.
  const all = message.text === undefined ? (message.linkPreviews ?? []) : previewsIn(message);
  /** @param {LinkPreview[]} previews `hasImage` asks the cluster to keep what it has. */
  const sendWith = (previews) => {
    const linkPreviews = previews.map((one) => (one.isStored ? { url: one.url, hasImage: true } : one));
    return send({ ...message, linkPreviews: previews.length > 0 ? linkPreviews : undefined });
  };
  const stored = all.filter(({ isStored }) => isStored);
  try {
    return await sendWith(all);
  } catch (/** @type {any} */ error) {
    if (isPassing(error) || stored.length === all.length) throw error;
    return sendWith(stored);
  }
}
