// Reads the orientation in a photo's Exif data, and writes Exif data with nothing else.

/** @typedef {import('./photo_location.js').Bytes} Bytes */

const ORIENTATION = 0x0112;
const ENTRY_BYTES = 12;
const LONG = 4;

/** @param {Bytes} bytes */
export const viewOf = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** @type {(bytes: Bytes, at: number, length: number) => string} */
export const textAt = (bytes, at, length) => String.fromCharCode(...bytes.subarray(at, at + length));

/** @param {string} text */
export const ascii = (text) => new TextEncoder().encode(text);

/**
 * 1, which is upright, also if the data is malformed: viewers ignore it then.
 * @param {Bytes} exif
 */
export function orientationIn(exif) {
  const tiff = exif.subarray(textAt(exif, 0, 4) === 'Exif' ? 6 : 0);
  const view = viewOf(tiff);
  const isLittleEndian = textAt(tiff, 0, 2) === 'II';
  try {
    const directory = view.getUint32(4, isLittleEndian);
    for (let i = 0; i < view.getUint16(directory, isLittleEndian); i += 1) {
      const at = directory + 2 + i * ENTRY_BYTES;
      if (view.getUint16(at, isLittleEndian) !== ORIENTATION) continue;
      return view[view.getUint16(at + 2, isLittleEndian) === LONG ? 'getUint32' : 'getUint16'](at + 8, isLittleEndian);
    }
  } catch {
    // an offset is outside the data
  }
  return 1;
}

/**
 * Exif data with only the orientation of `exif`; null if that is upright.
 * @param {Bytes} exif
 */
export function orientationExif(exif) {
  const orientation = orientationIn(exif);
  if (orientation < 2 || orientation > 8) return null;
  const entry = [ORIENTATION >> 8, ORIENTATION & 0xff, 0, 3, 0, 0, 0, 1, 0, orientation, 0, 0]; // one SHORT
  return Uint8Array.of(...ascii('MM\0*'), 0, 0, 0, 8, 0, 1, ...entry, 0, 0, 0, 0);
}

export const EMPTY_EXIF = ascii('MM\0*\0\0\0\b\0\0\0\0\0\0');
