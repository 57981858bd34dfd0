// What a download may return, given all that its file's client was told.

/**
 * @typedef {object} FileRecord
 * @property {string} fileId
 * @property {string} sha256 of the bytes that were sent
 * @property {number} size
 * @property {number} [sequence] of its message, once that is acknowledged
 * @property {boolean} [mayBeDeleted] a DELETE of the message was sent
 * @property {number} [deletedAt] when that was acknowledged
 */

/**
 * @param {FileRecord} file
 * @param {{ call: number, sha256?: string, firstSequence: number }} download `sha256` is absent if the file was not found.
 *   `firstSequence` is the highest one at which the channel may have begun.
 * @returns {[string, string] | undefined} the kind of violation, and its description
 */
export function judgeDownload(file, { call, sha256, firstSequence }) {
  if (sha256 === undefined) {
    const mayBeGone = file.mayBeDeleted || (file.sequence ?? Infinity) < firstSequence;
    return mayBeGone ? undefined : ['lost', `file ${file.fileId} is not found`];
  }
  if (sha256 !== file.sha256) return ['differs', `file ${file.fileId} has other bytes than were uploaded`];
  return (file.deletedAt ?? Infinity) < call ? ['not erased', `file ${file.fileId} outlives its message`] : undefined;
}
