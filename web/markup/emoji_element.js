// Draws short codes. One that may be a custom emoji is a <short-code>, which emoji/custom_emoji.js defines.
import { make } from '../lib/dom.js';
import { slices } from '../store/state.js';
import { catalog, shortCodeAt } from './emoji.js';

/** @typedef {typeof import('../emoji/custom_emoji.js')} CustomEmoji */

/** So long an unknown name takes the space of an image. */
export const PENDING_MS = 3000;

/** app.js sets it. */
export const customEmoji = {
  use: /** @type {((use: (module: CustomEmoji) => unknown) => unknown) | undefined} */ (undefined),
};

let isLoading = false;

/** @param {string} name Returns what a message shows if there is no such emoji. ":_word_:" is in italics. */
const markedCode = (name) =>
  /^_(?!_).*[^_]_$/.test(name) ? [':', make('em', {}, name.slice(1, -1)), ':'] : [`:${name}:`];

/** @type {(name: string, text?: (HTMLElement | string)[]) => HTMLElement} */
function customElement(name, text = [`:${name}:`]) {
  if (customEmoji.use && !isLoading) {
    isLoading = true;
    customEmoji.use(() => {});
    setTimeout(() => document.body.classList.add('is-emoji-late'), PENDING_MS);
  }
  return make('short-code', { 'data-emoji': name }, ...text);
}

/** @type {(code: string) => HTMLElement} Programs send the codes of standard emoji too. */
export function emojiElement(code) {
  const standard = catalog.get(code);
  const element = standard ? make('span', {}, standard.text) : customElement(code, markedCode(code));
  element.setAttribute('title', `:${code}:`);
  if (catalog.groups.size === 0 && !slices.emoji.get(code)) {
    catalog.load().then(() => {
      if (catalog.get(code)) element.replaceWith(emojiElement(code));
    });
  }
  return element;
}

/** @param {string} text without markup, such as a reaction */
export function withCustomEmoji(text) {
  const nodes = [];
  let end = 0;
  for (let index = text.indexOf(':'); index >= 0; index = text.indexOf(':', index + 1)) {
    const name = index >= end && shortCodeAt(text, index);
    if (!name) continue;
    nodes.push(text.slice(end, index), customElement(name));
    end = index + name.length + 2;
  }
  return [...nodes, text.slice(end)];
}
