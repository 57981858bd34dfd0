// Reads the boxes of HEIF, MP4 and QuickTime files (ISO/IEC 14496-12).
import { textAt, viewOf } from './exif.js';

/** @typedef {import('./photo_location.js').Bytes} Bytes */
/** @typedef {{type: string, header: Bytes, body: Bytes}} Box */

const BOXES_MAX = 10000;

export class Reader {
  at = 0;

  /** @param {Bytes} bytes */
  constructor(bytes) {
    this.bytes = bytes;
  }

  /** @param {number} length */
  take(length) {
    if (length < 0 || this.at + length > this.bytes.length) throw new RangeError('a box is cut off');
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  /** @param {number} length in bytes */
  number(length) {
    return this.take(length).reduce((value, byte) => value * 256 + byte, 0);
  }

  /** Reads the rest. */
  boxes() {
    /** @type {Box[]} */
    const boxes = [];
    while (this.at < this.bytes.length) {
      if (boxes.length === BOXES_MAX) throw new RangeError('too many boxes');
      const begin = this.at;
      const header = this.take(8);
      const written = viewOf(header).getUint32(0);
      const size = written === 1 ? this.number(8) : written || this.bytes.length - begin;
      boxes.push({ type: textAt(header, 4, 4), header, body: this.take(begin + size - this.at) });
    }
    return boxes;
  }
}

/** @type {(boxes: Box[], type: string) => {reader: Reader, version: number}} */
export function open(boxes, type) {
  const [box, ...others] = boxes.filter((other) => other.type === type);
  if (!box || others.length > 0) throw new RangeError(`not one ${type} box`);
  const reader = new Reader(box.body);
  return { reader, version: reader.take(4)[0] };
}
