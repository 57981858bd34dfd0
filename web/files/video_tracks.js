// Tells a video from sound in a video's container. A browser that cannot decode the frames reports both alike.
import { Reader } from './boxes.js';
import { textAt } from './exif.js';

const HEAD_BYTES = 16384;
const VIDEO_CODEC = /\x86[\x81-\xbf]V_|\x80theora/; // Matroska, Ogg

/** @type {(bytes: import('./photo_location.js').Bytes, type: string) => import('./photo_location.js').Bytes[]} */
const bodiesOf = (bytes, type) =>
  new Reader(bytes)
    .boxes()
    .filter((box) => box.type === type)
    .map(({ body }) => body);

/** @param {Blob} blob */
export async function hasVideoTrack(blob) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  const head = textAt(bytes, 0, HEAD_BYTES);
  if (/^(?:.E\xdf\xa3|OggS)/.test(head)) return VIDEO_CODEC.test(head);
  try {
    return ['moov', 'trak', 'mdia', 'hdlr']
      .reduce((bodies, type) => bodies.flatMap((body) => bodiesOf(body, type)), [bytes])
      .some((handler) => textAt(handler, 8, 4) === 'vide');
  } catch {
    return false; // an MP3 under a video's type, for example
  }
}
