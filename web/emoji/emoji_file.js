// Makes an emoji's name and image of a file that somebody has chosen.
import { isAnimated } from '../files/animation.js';
import { loadImage } from '../people/square.js';
import { stillOf } from './emoji_images.js';
import { base64FromBytes } from '../client/base64.js';
import { t } from '../languages/translate.js';

const BYTES_MAX = 256 << 10; // these two: the limits of SetEmoji
const PIXELS_MAX = 512;
const SCALED_PIXELS = 128;
const UNSUITABLE = t('This browser cannot read that file as a picture. Choose a PNG, GIF, JPEG or WebP.');

/** @param {string} fileName */
export const nameOf = (fileName) =>
  fileName
    .replace(/(\.[a-z]{3,4})+$/i, '')
    .normalize('NFKD')
    .toLowerCase()
    .trim()
    .replace(/[\s.]+/g, '_')
    .replace(/[^a-z0-9_+-]/g, '')
    .slice(0, 62);

/** @param {Uint8Array} bytes of a GIF */
function hasSecondFrame(bytes) {
  const paletteBytes = (/** @type {number} */ flags) => (flags & 0x80 ? 6 << (flags & 7) : 0);
  let frames = 0;
  for (let at = 13 + paletteBytes(bytes[10]); frames < 2 && (bytes[at] === 0x2c || bytes[at] === 0x21); at += 1) {
    frames += Number(bytes[at] === 0x2c);
    at += bytes[at] === 0x2c ? 11 + paletteBytes(bytes[at + 9]) : 2;
    while (bytes[at] > 0) at += 1 + bytes[at];
  }
  return frames === 2;
}

/** @param {Blob} file */
const moves = async (file) =>
  (await file.slice(0, 3).text()) === 'GIF'
    ? hasSecondFrame(new Uint8Array(await file.arrayBuffer()))
    : isAnimated(file);

/** @type {(blob: Blob) => Promise<string>} */
const base64Of = async (blob) => base64FromBytes(new Uint8Array(await blob.arrayBuffer()));

/**
 * A still picture is always drawn again, which also removes a photo's location.
 * @param {Blob} file
 * @returns {Promise<{image: string, still: string}>} both in base64; `still` is a PNG
 */
export async function imageOf(file) {
  const url = URL.createObjectURL(file);
  try {
    const picture = await loadImage(url);
    if (!picture) throw new Error(UNSUITABLE);
    const still = await base64Of(await stillOf(picture, SCALED_PIXELS));
    if (!(await moves(file))) return { image: still, still };
    if (file.size > BYTES_MAX || Math.max(picture.naturalWidth, picture.naturalHeight) > PIXELS_MAX) {
      throw new Error(t('This animation is too large. Choose one of at most 256 KiB and 512 by 512 pixels.'));
    }
    return { image: await base64Of(file), still };
  } finally {
    URL.revokeObjectURL(url);
  }
}
