// The name and emoji that a bot has chosen for one message. They stand below its own name, never in its place.
import { withoutControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';
import { markedNodes } from '../markup/markdown.js';
import { tParts } from '../languages/translate.js';

const NAME_MAX = 80; // code points

/** @type {(message: {layout?: string}) => boolean} A first sieve: metadata may match too. */
export const mayHaveAlias = ({ layout = '' }) => /"(username|icon_emoji)":"/.test(layout);

/** @param {{layout?: string}} message Returns null if it has none. */
export function aliasElement({ layout = '' }) {
  if (!mayHaveAlias({ layout })) return null;
  const { username, icon_emoji: emoji } = JSON.parse(layout);
  const name = typeof username === 'string' ? [...withoutControls(username)].slice(0, NAME_MAX).join('').trim() : '';
  const code = typeof emoji === 'string' && /^:?([a-z0-9_+-]{1,62}):?$/.exec(emoji)?.[1];
  if (!name && !code) return null;
  return make(
    'div',
    { class: 'alias line' },
    ...(code ? markedNodes(`:${code}:`, {}) : []),
    ...(name ? [' ', ...tParts('as {name}|the alias under which a bot writes', { name: make('bdi', {}, name) })] : []),
  );
}
