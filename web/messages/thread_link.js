// The link below a message to its thread.
import { make } from '../lib/dom.js';
import { avatar } from '../people/names.js';
import { t, tn } from '../languages/translate.js';

/**
 * @param {{count: number, hasMore: boolean, authorIds: string[], unread: number}} replies
 * @param {string} href
 * @param {string} time of the last reply
 */
export function threadLinkOf({ count, hasMore, authorIds, unread }, href, time) {
  return make(
    'a',
    { class: 'thread-link', href },
    ...authorIds.map((authorId) => avatar(authorId)),
    make(
      'span',
      { class: 'thread-count' },
      hasMore ? tn('{count}+ replies', '{count}+ replies', count) : tn('{count} reply', '{count} replies', count),
    ),
    unread > 0 ? make('span', { class: 'count' }, tn('{count} new|replies', '{count} new|replies', unread)) : null,
    hasMore ? null : make('span', { class: 'thread-last' }, ` ${t('Last reply {time}', { time })}`),
  );
}
