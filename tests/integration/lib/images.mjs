// Builds images for the tests of previews.
import { crc32, deflateSync } from 'node:zlib';

export const u32 = (value) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');

export function chunk(type, ...parts) {
  const body = Buffer.concat([type, ...parts].map((part) => Buffer.from(part)));
  return Buffer.concat([u32(body.length - 4), body, u32(crc32(body))]);
}

/** `row(y)` gives a row's bytes. `before` and `after` are chunks around the pixels; `raw` replaces the rows. */
export function png(width, height, row, { depth = 8, type = 6, interlace = 0, before = [], after = [], raw } = {}) {
  const rows =
    raw ?? Buffer.concat(Array.from({ length: height }, (_, y) => [Buffer.of(0), Buffer.from(row(y))]).flat());
  return Buffer.concat([
    Buffer.from('89504e470d0a1a0a', 'hex'),
    chunk('IHDR', u32(width), u32(height), [depth, type, 0, 0, interlace]),
    ...before,
    chunk('IDAT', deflateSync(rows, { level: 1 })),
    ...after,
    chunk('IEND'),
  ]);
}

export const repeat = (count, pixel) => Buffer.alloc(count * pixel.length, Buffer.from(pixel));
/** A few kilobytes, however many pixels. */
export const blackPng = (width, height, options) =>
  png(width, height, null, { depth: 1, type: 0, raw: Buffer.alloc((Math.ceil(width / 8) + 8) * height), ...options });

/** Of a preview. */
export function sizeOf(bytes) {
  if (bytes[0] === 0x89) return [bytes.readUInt32BE(16), bytes.readUInt32BE(20)];
  let at = 2;
  while (bytes[at + 1] !== 0xc0) at += 2 + bytes.readUInt16BE(at + 2);
  return [bytes.readUInt16BE(at + 7), bytes.readUInt16BE(at + 5)];
}

/** One pixel that blinks in red and blue. The second frame can lie outside the canvas. */
export function blinkingGif(left = 0) {
  const frame = (x, code) =>
    `21f904000a000000 2c${Buffer.from(Uint16Array.of(x).buffer).toString('hex')}00000100010000 0202${code}0100`;
  const loop = `21ff0b${Buffer.from('NETSCAPE2.0').toString('hex')}0301000000`;
  return Buffer.from(
    `474946383961 01000100800000 ff00000000ff ${loop} ${frame(0, '44')} ${frame(left, '4c')} 3b`.replaceAll(' ', ''),
    'hex',
  );
}
