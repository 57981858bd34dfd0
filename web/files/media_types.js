// What a file is shown or played as. A blob's URL gets only the types that are named here.

/** @typedef {{contentType: string, name?: string, fileId?: string}} Typed */

// A browser runs no script in these, even if their URL is opened and the bytes are something else.
const IMAGES = /^image\/(?:png|jpeg|gif|webp|avif|bmp)$/;
// Never XML, as in video/x+xml, or a playlist: a browser would run or fetch what they name if their URL were opened.
const MEDIA =
  /^(video|audio)\/(?:x-)?(?:mp4|m4[av]|quicktime|3gpp|webm|matroska|ogg|opus|mpeg|mp3|aac|flac|wave?|vnd\.wave)$/;
// What programs send when they were given no type; the form's is curl's.
const UNTYPED = /^$|\/(?:octet-stream|x-www-form-urlencoded|\*)$/;
const BY_EXTENSION = /^(?:(png|jpeg|gif|webp|avif|bmp)|(mp4|m4v|quicktime|webm)|mp3|m4a|ogg|opus|aac|flac|wav)$/;
const ALIASES = new Map(Object.entries({ jpg: 'jpeg', pjpeg: 'jpeg', apng: 'png', mov: 'quicktime' }));
/* eslint-disable-next-line no-control-regex -- signatures are binary */
const SIGNATURES = /^(?:\x89(PNG)\r\n\x1a|(GIF)8[79]a|RIFF....(WEBP)|....ftyp(avif)|\xff\xd8\xff)/s;
export const SIGNATURE_BYTES = 12;
const RECOGNIZED_MAX = 1000;

/** @type {Map<string | undefined, string>} by file id */
const recognized = new Map();

/** @param {string} extension */
function typeOf(extension) {
  const [subtype, image, video] = BY_EXTENSION.exec(ALIASES.get(extension) ?? extension) ?? [];
  return subtype && `${image ? 'image' : video ? 'video' : 'audio'}/${subtype}`;
}

/**
 * The declared type; without one, that of the file's first bytes or its name.
 * @param {Typed} file
 */
export function essenceOf({ contentType, name = '', fileId }) {
  const type = contentType.split(';')[0].trim().toLowerCase();
  const hint = UNTYPED.test(type) ? /\.(\w+)$/.exec(name) : /^image\/(?:x-)?(\w+)$/.exec(type);
  return recognized.get(fileId) || typeOf(hint?.[1].toLowerCase() ?? '') || type;
}

/** @param {Typed} file */
export const isImage = (file) => IMAGES.test(essenceOf(file));

/**
 * The element that plays a file: 'video', 'audio' or none.
 * @param {Typed} file
 */
export const playerOf = (file) => MEDIA.exec(essenceOf(file))?.[1];

/** @type {(file: Typed, blob: Blob) => Blob} Its bytes for a player; the file must have one. */
export const playable = (file, blob) => blob.slice(0, blob.size, essenceOf(file));

/** @param {Typed & {durationMs?: number}} file */
export const isRecording = (file) => Boolean(file.durationMs) && playerOf(file) === 'audio';

/**
 * True if neither its type nor its name says what it is, and its bytes have not been read.
 * @param {Typed} file
 */
export const isUnknown = (file) =>
  UNTYPED.test(essenceOf(file)) && !/\.[a-z]\w*$/i.test(file.name ?? '') && !recognized.has(file.fileId);

/**
 * Remembers whether an unknown file is an image.
 * @param {string} fileId
 * @param {Blob} start at least its first SIGNATURE_BYTES
 */
export async function recognize(fileId, start) {
  const found = SIGNATURES.exec(
    String.fromCharCode(...new Uint8Array(await start.slice(0, SIGNATURE_BYTES).arrayBuffer())),
  );
  if (recognized.size === RECOGNIZED_MAX) recognized.delete(recognized.keys().next().value);
  recognized.set(fileId, found ? `image/${(found.slice(1).join('') || 'jpeg').toLowerCase()}` : '');
}
