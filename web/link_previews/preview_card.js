// The card of a link to an outside page. Its sender provides the words and the picture, so it always shows the host that
// it opens. The picture's box has a fixed size, and history is read without pictures: each is read when it nears the screen.
import { withoutControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';
import { targetOf } from '../markup/links.js';
import { linkTo } from '../markup/markdown.js';
import { directory } from '../people/directory.js';

/** @typedef {import('../raftogram.js').LinkPreview} LinkPreview */
/** @typedef {{channelId: string, sequence: number | string}} Source the message or edit that has the pictures */

const FIXED_HOST_MAX = 40; // a longer host might not fit beside the picture, so its card may grow
const PICTURES_MAX = 100; // kept for a channel that is opened again

/** @type {Map<string, string>} in base64, by source and URL */
const pictures = new Map();

/** @type {(box: HTMLElement, picture: string) => void} A browser finds the real type of a raster image by itself. */
const showPicture = (box, picture) => box.append(make('img', { alt: '', src: `data:image/png;base64,${picture}` }));

/** @type {(box: HTMLElement, url: string, source: Source) => void} */
function loadPicture(box, url, { channelId, sequence }) {
  const key = `${sequence} ${url} ${channelId}`;
  const known = pictures.get(key);
  if (known) return showPicture(box, known);
  const observer = new IntersectionObserver(async (entries) => {
    if (!entries.at(-1)?.isIntersecting) return;
    observer.disconnect();
    const request = { channelId, beforeSequence: String(Number(sequence) + 1), limit: 1 };
    const page = await directory.client?.call('ReadHistory', request, { retry: true }).catch(() => {});
    const picture = page?.messages[0]?.linkPreviews?.find((preview) => preview.url === url)?.image;
    if (!picture) return;
    if (pictures.size >= PICTURES_MAX) pictures.clear();
    pictures.set(key, picture);
    showPicture(box, picture);
  });
  return observer.observe(box);
}

/**
 * @param {LinkPreview} preview
 * @param {Source | null} [source]
 * @param {Element | null} [button] removes it
 */
export function previewCard({ url, title, description, siteName, image, hasImage }, source, button) {
  const target = targetOf(url);
  if (!target) return null;
  const line = (/** @type {string} */ name, text = '') =>
    text && make('span', { class: name, dir: 'auto' }, `${withoutControls(text)} `);
  const box = image || hasImage ? make('span', { class: 'page-picture' }) : '';
  if (box && image) showPicture(box, image);
  else if (box && source) loadPicture(box, url, source);
  const site = make(
    'span',
    { class: 'page-site' },
    make('span', { class: 'link-host' }, target.host),
    ' ',
    line('page-name', siteName),
  );
  const words = make('span', { class: 'page-words' }, site, line('page-title', title), line('page-about', description));
  words.classList.toggle('is-fixed', box !== '' && target.host.length <= FIXED_HOST_MAX);
  return make('div', { class: 'page-card' }, linkTo(target, words, box), button);
}

/** @type {(previews: LinkPreview[], source?: Source | null, buttonOf?: (url: string) => Element | null) => HTMLElement | null} */
export const previewCards = (previews, source, buttonOf) =>
  previews.length > 0
    ? make('div', {}, ...previews.map((preview) => previewCard(preview, source, buttonOf?.(preview.url))))
    : null;
