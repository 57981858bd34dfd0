// One card of the inbox, the followed threads or the saved messages.
import { t } from '../languages/translate.js';
import { icon, make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { hitElement } from '../search/search_hit.js';
import { excerptNodes } from '../markup/excerpt.js';
import { currentOf } from '../messages/content.js';
import { messageExcerpt } from '../messages/excerpts.js';

export const GONE = t('This message is no longer available.');

/** @param {import('./lists.js').Item['root']} root */
function titleOf(root) {
  const runs = root ? messageExcerpt({ message: currentOf(root) }) : [{ text: GONE }];
  return make(
    'span',
    { class: 'item-title' },
    icon('thread', t('Thread:')),
    make('span', { dir: 'auto' }, ...excerptNodes(runs)),
  );
}

/**
 * @param {import('./lists.js').Item} item
 * @param {import('../channels/channels.js').Channels} channels
 * @param {(action: () => Promise<unknown>) => void} run
 */
export function rowOf({ hit, root, href, note, isUnread = false, action, onOpen }, channels, run) {
  const row = hit
    ? hitElement({ editorId: '', ...hit }, [], channels)
    : make('li', {}, make('p', { class: 'hit' }, GONE));
  if (href) row.querySelector('a')?.setAttribute('href', href);
  if (onOpen) row.querySelector('a')?.addEventListener('click', onOpen);
  if (root !== undefined) row.querySelector('.hit-place')?.after(' ', titleOf(root));
  if (hit && !hit.message.authorId) row.querySelector('.hit-author')?.remove();
  row.classList.toggle('is-unread', isUnread);
  row.append(
    make(
      'div',
      { class: 'item-foot' },
      make('span', {}, note),
      action && button(action[0], () => run(action[1]), 'text-button'),
    ),
  );
  return row;
}
