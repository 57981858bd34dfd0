// What the browser draws itself, so that a picture looks the same wherever it is shown.
import { isAnimated } from './animation.js';
import { orientationIn, textAt, viewOf } from './exif.js';

const CHUNKS_MAX = 100000;
const SAMPLE_SIDE = 61; // a prime, so that hardly any edge falls between two of its pixels
// By Exif's orientation, from 2.
const TURNS = [
  [-1, 0, 0, 1],
  [-1, 0, 0, -1],
  [1, 0, 0, -1],
  [0, 1, 1, 0],
  [0, 1, -1, 0],
  [0, -1, -1, 0],
  [0, -1, 1, 0],
];

/**
 * Decodes an image, whose dimensions the caller has checked. Rejects if the browser cannot, or gives no true pixels.
 * @param {Blob} blob
 * @param {(bitmap: ImageBitmap) => number[]} sizeOf the width and the height, before the turn
 * @param {number[]} [turn] a matrix
 */
export async function draw(blob, sizeOf, [a, b, c, d] = [1, 0, 0, 1]) {
  /** @type {(width: number, height: number) => OffscreenCanvasRenderingContext2D} */
  const open = (width, height) =>
    /** @type {any} */ (new OffscreenCanvas(width, height).getContext('2d', { colorSpace: 'display-p3' }));
  // Against fingerprinting, some browsers return noise for the contents of a canvas.
  if (
    open(4, 4)
      .getImageData(0, 0, 4, 4)
      .data.some((value) => value > 3)
  )
    throw new RangeError('noise');
  const bitmap = await createImageBitmap(blob);
  const [width, height] = sizeOf(bitmap);
  const context = a ? open(width, height) : open(height, width);
  context.imageSmoothingQuality = 'high';
  context.setTransform(a, b, c, d, context.canvas.width / 2, context.canvas.height / 2);
  context.drawImage(bitmap, -width / 2, -height / 2, width, height);
  bitmap.close();
  return context;
}

/** @param {Blob} blob */
const bytesOf = async (blob) => new Uint8Array(await blob.arrayBuffer());

/** @param {Blob} blob */
export const isJpeg = async (blob) => textAt(await bytesOf(blob.slice(0, 2)), 0, 2) === '\xff\xd8';

/**
 * Applies the orientation of a PNG and removes that of a WebP, as a node's preview does: browsers disagree about them.
 * Resolves to any other image as it is.
 * @param {Blob} blob
 * @returns {Promise<Blob>}
 */
export async function upright(blob) {
  try {
    if ((await isJpeg(blob)) || (await isAnimated(blob))) return blob;
    const bytes = await bytesOf(blob);
    const isPng = textAt(bytes, 1, 3) === 'PNG';
    for (let i = 0, at = isPng ? 8 : 12; i < CHUNKS_MAX && at < bytes.length; i += 1) {
      const size = viewOf(bytes).getUint32(isPng ? at : at + 4, !isPng);
      const end = at + 8 + size + (isPng ? 4 : size % 2);
      const isExif = /^exif$/i.test(textAt(bytes, isPng ? at + 4 : at, 4));
      const turn = isExif && TURNS[orientationIn(bytes.subarray(at + 8, end)) - 2];
      if (turn && !isPng) return new Blob([bytes.fill(0, at + 8, end)], { type: 'image/webp' });
      if (turn) {
        const parts = [blob.slice(0, at), blob.slice(end)]; // the browser must not turn it as well
        const { canvas } = await draw(new Blob(parts), ({ width, height }) => [width, height], turn);
        return await canvas.convertToBlob();
      }
      at = end;
    }
  } catch {
    // it is malformed, or too large for a canvas
  }
  return blob;
}

/**
 * Pictures stand on white. True for one that would vanish there: all that borders on its transparent parts is light.
 * @param {Blob} blob
 */
export async function needsDarkGround(blob) {
  try {
    if (await isJpeg(blob)) return false;
    const { data } = (await draw(blob, () => [SAMPLE_SIDE, SAMPLE_SIDE])).getImageData(0, 0, SAMPLE_SIDE, SAMPLE_SIDE);
    let balance = 0;
    for (let at = 0; at < data.length; at += 4) {
      const lightness = (2 * data[at] + 7 * data[at + 1] + data[at + 2]) / 2550;
      const isEdge = data[at + 3] > 7 && data[at + 3] < 250;
      if (isEdge && lightness > 0.8) balance += 1;
      if (isEdge && lightness < 0.4) balance -= 20;
    }
    return balance > 0;
  } catch {
    return false;
  }
}
