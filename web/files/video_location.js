// Erases what can tell where a video was taken. It is overwritten, because the file's index has the offsets of the
// frames. The rotation is a property of the track, and stays.
import { open, Reader } from './boxes.js';
import { ascii, textAt } from './exif.js';

/** @typedef {import('./photo_location.js').Bytes} Bytes */
/** @typedef {import('./boxes.js').Box} Box */
/** @typedef {{place: Bytes, start?: Bytes}} Patch `place` is a view of the file, which gets `start` and then zeros */

const PATCHES_MAX = 100000;
const TRACK_CHUNKS_MAX = 1000000;

/** @type {(patches: Patch[], ...more: Patch[]) => void} */
function add(patches, ...more) {
  if (patches.push(...more) > PATCHES_MAX) throw new RangeError('too many patches');
}

/** @type {(file: Bytes, patches: Patch[]) => Bytes[]} */
function patched(file, patches) {
  const parts = [];
  let at = 0;
  for (const { place, start = [] } of patches.sort((a, b) => a.place.byteOffset - b.place.byteOffset)) {
    const begin = place.byteOffset - file.byteOffset;
    if (begin < at) throw new RangeError('parts overlap');
    const replacement = new Uint8Array(place.length);
    replacement.set(start);
    parts.push(file.subarray(at, begin), replacement);
    at = begin + place.length;
  }
  return [...parts, file.subarray(at)];
}

// ---- MP4 and QuickTime ----

const FREE = ascii('free');
const NEEDED_AT_TOP = /^(?:ftyp|styp|moov|moof|mdat|mfra|sidx|wide)$/;
const METADATA = /^(?:udta|meta|uuid|free|skip|XMP_)$/;
const CONTAINERS = /^(?:moov|trak|mdia|minf|moof|traf)$/;
const KNOWN_IN_MOVIE = /^(?:mvhd|trak|mvex|iods)$/; // a dashcam has an index of positions there, which lie among the frames
const PLAYED_TRACKS = /^(?:vide|soun|auxv|tmcd)$/;
const SENSOR_TRACKS = /^(?:meta|camm)$/;

/** @param {Box} box */
const childrenOf = ({ body }) => new Reader(body).boxes();

/** @type {(box: Box, ...path: string[]) => Box[]} */
const below = (box, ...path) =>
  path.reduce((boxes, type) => boxes.filter((other) => other.type === type).flatMap(childrenOf), childrenOf(box));

/** @param {Box} track */
const handlerOf = (track) => textAt(open(below(track, 'mdia'), 'hdlr').reader.take(8), 4, 4);

/** @type {(patches: Patch[], box: Box) => void} */
function eraseBox(patches, { header, body }) {
  add(patches, { place: header.subarray(4), start: FREE }, { place: body });
}

/** @type {(patches: Patch[], file: Bytes, track: Box) => void} */
function eraseSamples(patches, file, track) {
  const table = below(track, 'mdia', 'minf', 'stbl');
  const isLarge = table.some(({ type }) => type === 'co64');
  const [offsets, sizes, runs] = [isLarge ? 'co64' : 'stco', 'stsz', 'stsc'].map((type) => open(table, type).reader);
  const chunkCount = offsets.number(4);
  const commonSize = sizes.number(4);
  let samplesLeft = sizes.number(4);
  let runsLeft = runs.number(4);
  const nextRun = () => ((runsLeft -= 1) >= 0 ? runs.number(4) : Infinity);
  if (chunkCount > TRACK_CHUNKS_MAX) throw new RangeError('too many chunks');
  for (let chunk = 1, runBegin = nextRun(), sampleCount = 0; chunk <= chunkCount; chunk += 1) {
    if (chunk === runBegin) {
      sampleCount = runs.number(4);
      runs.take(4);
      runBegin = nextRun();
    }
    let size = commonSize * sampleCount;
    for (let i = 0; commonSize === 0 && i < sampleCount; i += 1) size += sizes.number(4);
    samplesLeft -= sampleCount;
    const content = new Reader(file);
    content.take(offsets.number(isLarge ? 8 : 4));
    add(patches, { place: content.take(size) });
  }
  if (samplesLeft !== 0) throw new RangeError('samples have no place');
}

/** @type {(patches: Patch[], container: Box, sensors: Box[]) => void} */
function eraseWithin(patches, container, sensors) {
  for (const box of childrenOf(container)) {
    const isSensor = sensors.some(({ body }) => body.byteOffset === box.body.byteOffset);
    if (isSensor || METADATA.test(box.type)) eraseBox(patches, box);
    else if (container.type === 'moov' && !KNOWN_IN_MOVIE.test(box.type)) throw new RangeError('an unknown box');
    else if (CONTAINERS.test(box.type)) eraseWithin(patches, box, sensors);
  }
}

/**
 * Drones write their positions as subtitles, which cannot be told from others. So such a track is refused.
 * @type {import('./photo_location.js').Cleaner}
 */
export function cleanMp4(file) {
  const boxes = new Reader(file).boxes();
  if (boxes.length === 1 && boxes[0].type === 'ftyp') return [file];
  const tracks = boxes
    .filter(({ type }) => type === 'moov')
    .flatMap(childrenOf)
    .filter(({ type }) => type === 'trak');
  if (tracks.length === 0) throw new RangeError('no track');
  const sensors = tracks.filter((track) => !PLAYED_TRACKS.test(handlerOf(track)));
  const isFragmented = boxes.some(({ type }) => type === 'moof');
  /** @type {Patch[]} */
  const patches = [];
  for (const track of sensors) {
    if (isFragmented || !SENSOR_TRACKS.test(handlerOf(track))) throw new RangeError('a track cannot be erased');
    eraseSamples(patches, file, track);
  }
  for (const box of boxes) {
    if (!NEEDED_AT_TOP.test(box.type)) eraseBox(patches, box);
    else if (CONTAINERS.test(box.type)) eraseWithin(patches, box, sensors);
  }
  return patched(file, patches);
}

// ---- WebM and Matroska (RFC 9559) ----

const ID = {
  SEGMENT: 0x18538067,
  CLUSTER: 0x1f43b675,
  TRACKS: 0x1654ae6b,
  TRACK: 0xae,
  TRACK_TYPE: 0x83,
  ATTACHMENTS: 0x1941a469,
  TAGS: 0x1254c367,
  TAG: 0x7373,
  SIMPLE_TAG: 0x67c8,
  TAG_NAME: 0x45a3,
  VOID: 0xec,
};
const ENTERED = [ID.SEGMENT, ID.CLUSTER, ID.TRACKS, ID.TRACK, ID.TAGS, ID.TAG, ID.SIMPLE_TAG];
const AUDIO = 2; // the last type of track that is played
const TECHNICAL_TAG = /^(?:ENCODER|DURATION|ALPHA_MODE)$/i;

/** @param {Reader} reader */
const widthAt = ({ bytes, at }) => Math.clz32(bytes[at] ?? 0) - 23;

/** @param {Reader} reader */
function takeSize(reader) {
  const width = widthAt(reader);
  if (width > 8) throw new RangeError('no size');
  const [first, ...rest] = reader.take(width);
  return rest.reduce((size, byte) => size * 256 + byte, first & (0xff >> width));
}

/**
 * A single Void element in place of all that is there.
 * @param {Bytes} place
 */
function voidIn(place) {
  const start = Uint8Array.of(ID.VOID, 0x08, 0, 0, 0, 0); // its size has 5 bytes
  new DataView(start.buffer).setUint32(2, place.length - start.length);
  return { place, start };
}

/**
 * A recorder leaves the sizes of the segment and its clusters open, so this steps into elements and never out of them.
 * @type {import('./photo_location.js').Cleaner}
 */
export function cleanMatroska(file) {
  /** @type {Patch[]} */
  const patches = [];
  const reader = new Reader(file);
  let tags = null; // the contents of the last such element
  while (reader.at < file.length) {
    const id = reader.number(widthAt(reader));
    const size = takeSize(reader);
    if (id === ID.TAGS) tags = new Reader(file.subarray(reader.at)).take(size);
    if (ENTERED.includes(id)) continue;
    const body = reader.take(size);
    if (id === ID.ATTACHMENTS || (id === ID.TRACK_TYPE && body[0] > AUDIO)) throw new RangeError('more than a video');
    if (id === ID.TAG_NAME && tags && !TECHNICAL_TAG.test(textAt(body, 0, 16))) {
      add(patches, voidIn(tags));
      tags = null;
    }
  }
  return patched(file, patches);
}
