// Crops and scales an image to the square of an avatar.
import { bytesFromBase64 } from '../client/base64.js';

/** @typedef {{zoom: number, x: number, y: number}} Crop `x` and `y` go from 0 to 1, from one edge to the other */

export const SIDE_PIXELS = 256;
const BYTES_MAX = 64 * 1024; // the limit of SetAvatar and SetOrganization
/** @type {Readonly<Crop>} */
export const MIDDLE = { zoom: 1, x: 0.5, y: 0.5 };

/**
 * Reads the dimensions, and decodes nothing. Resolves to null if the browser cannot show it.
 * @param {string} url
 * @returns {Promise<HTMLImageElement | null>}
 */
export function loadImage(url) {
  return new Promise((done) => {
    const image = new Image();
    image.onload = () => done(image.naturalWidth * image.naturalHeight > 0 ? image : null);
    image.onerror = () => done(null);
    image.src = url;
  });
}

/**
 * The side of the cropped square, in pixels of the image.
 * @param {HTMLImageElement} image
 * @param {Crop} crop
 */
export const sideOf = ({ naturalWidth, naturalHeight }, { zoom }) => Math.min(naturalWidth, naturalHeight) / zoom;

/**
 * Transparent parts become white, so that a picture looks the same in both themes and as a JPEG.
 * @param {HTMLImageElement} image
 * @param {Crop} crop
 */
export function drawSquare(image, crop, canvas = document.createElement('canvas')) {
  const side = sideOf(image, crop);
  Object.assign(canvas, { width: SIDE_PIXELS, height: SIDE_PIXELS });
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  context.fillStyle = '#fff';
  context.fillRect(0, 0, SIDE_PIXELS, SIDE_PIXELS);
  context.imageSmoothingQuality = 'high';
  context.drawImage(
    image,
    (image.naturalWidth - side) * crop.x,
    (image.naturalHeight - side) * crop.y,
    side,
    side,
    0,
    0,
    SIDE_PIXELS,
    SIDE_PIXELS,
  );
  return canvas;
}

/**
 * Returns the image in base64, in the first encoding that makes it small enough, or else ''.
 * @param {HTMLCanvasElement} canvas
 * @param {[type: string, quality?: number][]} encodings
 */
export function encodeSquare(canvas, encodings) {
  for (const [type, quality] of encodings) {
    const [, image] = canvas.toDataURL(type, quality).split(',');
    if (bytesFromBase64(image).length <= BYTES_MAX) return image;
  }
  return '';
}
