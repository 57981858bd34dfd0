// Erases the metadata of HEIC and AVIF photos (ISO/IEC 23008-12). It is overwritten, because the file's index has the
// offsets of all that follows. The rotation is a property of the picture, and stays.
import { open, Reader } from './boxes.js';
import { ascii, EMPTY_EXIF, orientationExif, textAt, viewOf } from './exif.js';

/** @typedef {import('./photo_location.js').Bytes} Bytes */
/** @typedef {import('./boxes.js').Box} Box */

const EMPTY_XMP = ascii('<x:xmpmeta xmlns:x="adobe:ns:meta/"/>');
const PICTURES = /^(?:hvc1|av01|grid|iden|iovl|tmap)$/; // a JPEG could have metadata of its own

/**
 * The types of the items that are not pictures, by their ids.
 * @param {Box[]} meta
 */
function metadataItems(meta) {
  const list = open(meta, 'iinf');
  list.reader.take(list.version === 0 ? 2 : 4);
  /** @type {Map<number, string>} */
  const types = new Map();
  for (const box of list.reader.boxes()) {
    const { reader, version } = open([box], 'infe');
    const id = reader.number(version === 3 ? 4 : 2);
    const type = textAt(reader.take(6), 2, 4);
    const isMetadata = ['Exif', 'mime', 'uri '].includes(type); // not translated: item types
    if (isMetadata) types.set(id, type);
    else if (!PICTURES.test(type)) throw new RangeError('an unknown item');
  }
  return types;
}

/** @type {(item: Bytes, type: string) => void} */
function erase(item, type) {
  if (type === 'Exif') {
    const begin = 4 + viewOf(item).getUint32(0);
    const exif = orientationExif(item.subarray(begin)) ?? EMPTY_EXIF;
    item.fill(0, begin).set(exif, begin);
  } else if (type === 'mime') {
    item.fill(0x20).set(EMPTY_XMP);
  } else {
    item.fill(0);
  }
}

/** @type {(file: Bytes, meta: Box[]) => void} */
function eraseItems(file, meta) {
  const types = metadataItems(meta);
  const { reader, version } = open(meta, 'iloc');
  const [offsetBytes, lengthBytes, baseBytes, indexBytes] = [...reader.take(2)].flatMap((byte) => [
    byte >> 4,
    byte & 15,
  ]);
  const idBytes = version === 2 ? 4 : 2;
  for (let count = reader.number(idBytes); count > 0; count -= 1) {
    const id = reader.number(idBytes);
    const method = version === 0 ? 0 : reader.number(2) & 15;
    reader.take(2);
    const base = reader.number(baseBytes);
    const extentCount = reader.number(2);
    const extent = new Reader(
      reader.take(extentCount * ((version === 0 ? 0 : indexBytes) + offsetBytes + lengthBytes)),
    );
    const type = types.get(id);
    if (!type) continue;
    const source = [file, meta.find((box) => box.type === 'idat')?.body][method];
    if (!source || extentCount !== 1) throw new RangeError('an item is scattered');
    extent.take(version === 0 ? 0 : indexBytes);
    const content = new Reader(source);
    content.take(base + extent.number(offsetBytes));
    erase(content.take(extent.number(lengthBytes) || -1), type);
    types.delete(id);
  }
  if (types.size > 0) throw new RangeError('an item has no place');
}

/** @type {import('./photo_location.js').Cleaner} */
export function cleanHeif(bytes) {
  const file = bytes.slice();
  const boxes = new Reader(file).boxes();
  if (boxes.some(({ type }) => type === 'moov')) throw new RangeError('a sequence has the metadata of a video');
  eraseItems(file, open(boxes, 'meta').reader.boxes());
  for (const { type, header, body } of boxes) {
    if (['ftyp', 'meta', 'mdat'].includes(type)) continue;
    header.set(ascii('free'), 4); // such as the video of a motion photo
    body.fill(0);
  }
  return [file];
}
