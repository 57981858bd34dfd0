// Makes a preview in the browser, of an image whose bytes are here anyway.
import { isAnimated } from './animation.js';
import { isShowable } from './image_cache.js';
import { TaskQueue } from '../lib/task_queue.js';

const UNSCALED_BYTES_MAX = 128 * 1024;
const QUALITY = 0.8;

const queue = new TaskQueue(1); // a decoded photo takes up to 256 MB

// Against fingerprinting, some browsers return noise for the contents of a canvas.
function isCanvasReadable() {
  const context = new OffscreenCanvas(4, 4).getContext('2d');
  return context?.getImageData(0, 0, 4, 4).data.every((value) => value < 4);
}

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
      if ((await isAnimated(blob)) || !isCanvasReadable() || !(await isShowable(blob))) return blob;
      const isJpeg = new DataView(await blob.slice(0, 2).arrayBuffer()).getUint16(0) === 0xffd8;
      const bitmap = await createImageBitmap(blob);
      const factor = Math.min(1, side / Math.max(bitmap.width, bitmap.height));
      const [width, height] = [bitmap.width, bitmap.height].map((length) => Math.max(1, Math.round(length * factor)));
      const context = /** @type {OffscreenCanvasRenderingContext2D} */ (
        new OffscreenCanvas(width, height).getContext('2d')
      );
      context.imageSmoothingQuality = 'high';
      context.drawImage(bitmap, 0, 0, width, height);
      bitmap.close();
      const preview = await context.canvas.convertToBlob({
        type: isJpeg ? 'image/jpeg' : 'image/webp',
        quality: QUALITY,
      });
      return preview.size < blob.size ? preview : blob;
    })
    .catch(() => blob);
}
