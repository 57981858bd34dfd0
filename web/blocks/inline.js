// The pieces of an app's texts: words with emoji, links, mentions and dates.
import { locale, t } from '../languages/translate.js';
import { withVisibleControls } from '../lib/bidi.js';
import { icon, make } from '../lib/dom.js';
import { clockTime, dayName } from '../lib/format.js';
import { wellFormed } from '../lib/text.js';
import { shortCodeAt } from '../markup/emoji.js';
import { withEmoji } from '../markup/typed.js';
import { emojiElement } from '../markup/emoji_element.js';
import { bracketedAt, labelledAt } from '../markup/links.js';
import { labelledLink, linkTo, withoutOverrides } from '../markup/markdown.js';
import { withFewMarks } from '../markup/parser.js';
import { reference } from '../messages/message_view.js';
import { isPrivateId } from '../people/channel_names.js';
import { slices, tab } from '../store/state.js';
import { ownId, rowOf, stringOf, textOf } from './json.js';

/** @typedef {HTMLElement | string} Piece */
/** @typedef {{left: number}} Budget how many more elements may be drawn */

const ACCOUNT_ID = /^[a-z][a-z0-9_-]{0,31}$/;

/** @param {string} text */
export const unescaped = (text) => text.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&');

/** @param {unknown} value */
export const literal = (value) => withFewMarks(withoutOverrides(stringOf(value)));

/** @param {unknown} text For where no elements fit, as in an option or an attribute. */
export const lineOf = (text) => withEmoji(withVisibleControls(literal(unescaped(textOf(text))).replace(/\s+/g, ' ')));

/** @type {<Item>(items: Item[], budget: Budget, draw: (item: Item) => Piece | Piece[]) => Piece[]} */
export const drawEach = (items, budget, draw) => items.flatMap((item) => ((budget.left -= 1) < 0 ? [] : draw(item)));

/** @type {(source: string, budget: Budget) => Piece[]} */
export function wordNodes(source, budget) {
  const text = literal(unescaped(source));
  const nodes = [];
  let end = 0;
  for (let at = text.indexOf(':'); at >= 0 && budget.left > 0; at = text.indexOf(':', Math.max(at + 1, end))) {
    const code = shortCodeAt(text, at);
    if (!code) continue;
    budget.left -= 1;
    nodes.push(
      text.slice(end, at),
      /^skin-tone-[2-6]$/.test(code) ? String.fromCodePoint(0x1f3f9 + Number(code.at(-1))) : emojiElement(code),
    );
    end = at + code.length + 2;
  }
  return [...nodes, text.slice(end)];
}

/** @type {(url: unknown) => {href: string, shown: string} | null} null: it must not be a link */
export function targetOf(url) {
  const found = bracketedAt(`<${stringOf(url).trim().replace(/[ <>]/g, encodeURIComponent)}>`, 0);
  return found?.href ? { href: found.href, shown: found.shown ?? found.href } : null;
}

/** @type {(url: unknown, label: string, draw?: (label: string) => Piece[]) => Piece[]} By the rules of a person's links. */
export function linkNodes(url, label, draw = (/** @type {string} */ text) => [literal(text)]) {
  const target = targetOf(url);
  if (!target) {
    const address = /^(?:mailto|tel):(.*)/.exec(stringOf(url))?.[1];
    return draw(address && label && label !== address ? `${label} (${address})` : label || (address ?? stringOf(url)));
  }
  const bare = linkTo({ ...target, needsGap: true }, target.shown);
  if (label === '' || label === url) return [bare];
  const labelled = labelledAt(`[${label.replace(/[[\]]/g, '\\$&').replaceAll('\n', ' ')}](<${target.href}>)`, 0);
  return labelled?.href === target.href ? [labelledLink(labelled, draw(labelled.label))] : [...draw(label), ' ', bare];
}

/** @type {(kind: 'userId' | 'groupId', id: unknown, label?: string) => Piece} */
export function mention(kind, id, label = '') {
  const own = ownId(id);
  return ACCOUNT_ID.test(own)
    ? reference({ text: `@${own}`, [kind]: own }, tab.name)
    : `@${lineOf(label.replace(/^@/, '') || own)}`;
}

/** @param {unknown} range */
export const broadcast = (range) =>
  reference({ text: range === 'here' || range === 'everyone' ? `@${range}` : '@channel', isEveryone: true }, tab.name);

/** @type {(id: unknown) => Piece} The app's label is not shown, because it could name another channel. */
export function channelLink(id) {
  const channelId = wellFormed(ownId(id));
  const name = (slices.channels.get(channelId) ?? slices.otherChannels.get(channelId))?.name;
  return reference(
    { text: !name && isPrivateId(channelId) ? t('Private conversation') : `#${lineOf(name || channelId)}`, channelId },
    tab.name,
  );
}

/** @type {(date: Date) => string} As a date input has it, with the time. */
export const localIso = (date) =>
  new Date(date.getTime() - date.getTimezoneOffset() * 60000).toISOString().slice(0, 16);

/** @type {(seconds: unknown) => Date | null} */
export const dateOf = (seconds) =>
  /^\d{1,11}(\.\d*)?$/.test(stringOf(seconds)) ? new Date(Number(seconds) * 1000) : null;

const formatter = (/** @type {Intl.DateTimeFormatOptions} */ options) => {
  /** @type {Intl.DateTimeFormat} */
  let format;
  return (/** @type {Date} */ date) => (format ??= new Intl.DateTimeFormat(locale, options)).format(date);
};

/** @type {Record<string, (date: Date) => string>} */
const DATE_TOKENS = {
  date_num: (date) => localIso(date).slice(0, 10),
  date_slash: formatter({ dateStyle: 'short' }),
  date_short: formatter({ dateStyle: 'medium' }),
  date: formatter({ dateStyle: 'long' }),
  date_long: formatter({ dateStyle: 'full' }),
  date_long_full: formatter({ dateStyle: 'long' }),
  day_divider: dayName,
  time: clockTime,
  time_secs: formatter({ timeStyle: 'medium' }),
  ago: formatter({ dateStyle: 'medium', timeStyle: 'short' }), // a relative time would go stale
};

/** @type {(date: import('./json.js').Json) => Piece[]} In the reader's time zone. */
export function dateNodes({ timestamp, format, url, fallback }) {
  const date = dateOf(timestamp);
  const text =
    date &&
    stringOf(format).replace(/\{(\w+?)(?:_pretty)?\}/g, (token, name) => rowOf(DATE_TOKENS, name)?.(date) ?? token);
  return linkNodes(url, text || stringOf(fallback));
}

/** @type {(url: unknown, label: unknown) => HTMLElement} Loading it would tell its host who reads the message. */
export const imageLink = (url, label) =>
  make(
    'div',
    { class: 'text block-image' },
    icon('image'),
    ...linkNodes(targetOf(url)?.href, lineOf(label) || t('Image')),
  );
