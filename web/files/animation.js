// Tells from its first bytes whether an image may move. A preview has only the first frame.

export const HEAD_BYTES = 8192;

/** @param {Blob} blob an image, or its first HEAD_BYTES */
export async function isAnimated(blob) {
  const bytes = new Uint8Array(await blob.slice(0, HEAD_BYTES).arrayBuffer());
  const tag = (/** @type {number} */ at) => String.fromCharCode(...bytes.subarray(at, at + 4));
  if (tag(8) === 'WEBP') return tag(12) === 'VP8X' && (bytes[20] & 2) !== 0;
  if (tag(4) === 'ftyp') return tag(8) === 'avis';
  if (tag(0) !== '\x89PNG') return tag(0) === 'GIF8';
  for (
    let at = 8;
    at + 8 <= bytes.length && tag(at + 4) !== 'IDAT';
    at += 12 + new DataView(bytes.buffer).getUint32(at)
  ) {
    if (tag(at + 4) === 'acTL') return true;
  }
  return false;
}
