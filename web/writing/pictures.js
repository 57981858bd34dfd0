// The pictures that a clipboard has only within its HTML, as data: addresses. Documents and mail programs copy them so.

const HTML_MAX = 100000000; // UTF-16 units
const PICTURES_MAX = 100;
const ICON_BYTES_MAX = 4096; // within a text, smaller ones are its emoji and bullets
const IMAGE = /<img\b[^<>]*>/gi;
const SOURCE = /\ssrc\s*=\s*["']?data:(image\/(\w+)[\w+.-]*)([^,"']*),([^"']*)/i;
const NOT_TEXT = /<(style|title)\b[^<]*|<[^<>]*>|&nbsp;|\s/gi;

/** @param {string} tag */
function pictureOf(tag) {
  const [, type, extension, parameters, data] = SOURCE.exec(tag) ?? [];
  if (!data) return [];
  try {
    const text = decodeURIComponent(data);
    const content = /;base64/i.test(parameters) ? Uint8Array.from(atob(text), (byte) => byte.charCodeAt(0)) : text;
    return [new File([content], `image.${extension}`, { type })];
  } catch {
    return []; // a browser would not show it either
  }
}

/** @param {string} html `isAll` if it has nothing else. */
export function picturesIn(html) {
  if (html.length > HTML_MAX || !html.includes('data:image/')) return { pictures: [], isAll: false };
  const hasText = html.replace(NOT_TEXT, '') !== '';
  const pictures = (html.match(IMAGE) ?? [])
    .slice(0, PICTURES_MAX)
    .flatMap(pictureOf)
    .filter(({ size }) => !hasText || size > ICON_BYTES_MAX);
  return { pictures, isAll: !hasText && pictures.length > 0 };
}
