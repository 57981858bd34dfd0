// The pictures that a clipboard has only within its HTML, as data: addresses. Documents and mail programs copy them so.
import { parsed } from './clipboard_html.js';

const HTML_MAX = 100000000; // UTF-16 units
const PICTURES_MAX = 100;
const ICON_BYTES_MAX = 4096; // within a text, smaller ones are its emoji and bullets

/** @param {HTMLImageElement} image */
function pictureOf({ src }) {
  const [, type, extension] = /^data:(image\/(\w+)[\w+.-]*)/i.exec(src) ?? [];
  const comma = src.indexOf(',');
  if (!type || comma < 0 || comma === src.length - 1) return [];
  try {
    const text = decodeURIComponent(src.slice(comma + 1).replace(/%(?![\da-f]{2})/gi, '%25'));
    const isBase64 = /;base64/i.test(src.slice(0, comma));
    const content = isBase64 ? Uint8Array.from(atob(text), (byte) => byte.charCodeAt(0)) : text;
    return [new File([content], `image.${extension}`, { type })];
  } catch {
    return []; // a browser would not show it either
  }
}

/** @param {import('./paste.js').Clipboard} clipboard `isAll` if it has nothing else. */
export function picturesIn({ html, plain }) {
  const body = html.length <= HTML_MAX && html.includes('data:image/') && parsed(html)?.body;
  if (!body) return { pictures: [], isAll: false };
  for (const unseen of body.querySelectorAll('style, noframes, title')) unseen.remove();
  const hasText = `${body.textContent}${plain.startsWith('data:image/') ? '' : plain}`.trim() !== '';
  const pictures = [...body.querySelectorAll('img')]
    .slice(0, PICTURES_MAX)
    .flatMap(pictureOf)
    .filter(({ size }) => !hasText || size > ICON_BYTES_MAX);
  return { pictures, isAll: !hasText && pictures.length > 0 };
}

/** @param {File} picture Pages put a single pixel where a picture has not loaded yet. */
async function isPlaceholder(picture) {
  if (picture.size > ICON_BYTES_MAX) return false;
  const image = Object.assign(new Image(), { src: URL.createObjectURL(picture) });
  await image.decode().catch(() => {});
  URL.revokeObjectURL(image.src);
  return image.naturalWidth * image.naturalHeight === 1;
}

/** @param {File[]} pictures */
export async function withoutPlaceholders(pictures) {
  const areLeftOut = await Promise.all(pictures.map(isPlaceholder));
  return pictures.filter((_, i) => !areLeftOut[i]);
}
