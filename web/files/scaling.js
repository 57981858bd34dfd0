// Makes a preview in the browser, of an image whose bytes are here anyway.
import { isAnimated } from './animation.js';
import { draw, isJpeg, upright } from './canvas.js';
import { isShowable } from './image_cache.js';
import { TaskQueue } from '../lib/task_queue.js';

const UNSCALED_BYTES_MAX = 128 * 1024;
const QUALITY = 0.8;

const queue = new TaskQueue(1); // a decoded photo takes up to 256 MB

/**
 * Resolves to the image itself if it is small or animated, or cannot be scaled.
 * @param {Blob} blob
 * @param {number} side the longer one, in pixels
 * @param {AbortSignal} signal
 * @returns {Promise<Blob>}
 */
export async function scaled(blob, side, signal) {
  if (blob.size <= UNSCALED_BYTES_MAX) return blob;
  return queue
    .run(signal, async () => {
      if ((await isAnimated(blob)) || !(await isShowable(blob))) return blob;
      const { canvas } = await draw(await upright(blob), ({ width, height }) => {
        const factor = Math.min(1, side / Math.max(width, height));
        return [width, height].map((length) => Math.max(1, Math.round(length * factor)));
      });
      const preview = await canvas.convertToBlob({
        type: (await isJpeg(blob)) ? 'image/jpeg' : 'image/webp',
        quality: QUALITY,
      });
      return preview.size < blob.size ? preview : blob;
    })
    .catch(() => blob);
}
