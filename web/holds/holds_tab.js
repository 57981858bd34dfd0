// The admin's list of legal holds, and of the erasures that wait for one.
import { backHead } from '../lib/back_head.js';
import { withVisibleControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { listHolds } from './hold_calls.js';
import { channelsOf, holdView } from './hold_view.js';
import { Outcome } from '../lib/outcome.js';
import { PagedList } from '../lib/paged_list.js';
import { section } from '../lib/tabbed_dialog.js';
import { isolate, t, tn } from '../languages/translate.js';

/** @typedef {import('./hold_calls.js').Hold} Hold */

/** @param {Hold} hold */
const nameOf = ({ name, holdId }) => withVisibleControls(name) || holdId;

/** @type {(hold: Hold, open: (hold: Hold) => unknown) => HTMLElement} */
function rowOf(hold, open) {
  const { holdId, userIds, channelIds } = hold;
  const facts = [
    userIds.length > 0 && tn('{count} person', '{count} people', userIds.length),
    channelIds.length > 0 && tn('{count} channel', '{count} channels', channelIds.length),
    isolate(holdId),
  ];
  const choice = button('', () => open(hold), 'row-button');
  choice.append(
    make(
      'span',
      { class: 'row-text' },
      make('b', { dir: 'auto' }, nameOf(hold)),
      ' ',
      make('small', {}, facts.filter(Boolean).join(' · ')),
    ),
  );
  return make('li', { 'data-key': holdId }, choice);
}

/** @param {string[]} userIds */
const waitingSection = (userIds) =>
  section(
    t('Erasures that wait'),
    t('These accounts are erased, except in conversations on hold. The rest follows when those holds end.'),
    make('ul', { id: 'waiting-erasures' }, ...userIds.map((userId) => make('li', {}, make('bdi', {}, `@${userId}`)))),
  );

/**
 * @param {{client: import('../raftogram.js').Client}} admin
 * @param {import('../admin/admin_account.js').Show} show
 */
export function holdsTab({ client }, show) {
  const outcome = new Outcome();
  const waiting = make('div');
  const list = new PagedList({
    id: 'hold-list',
    load: async () => {
      const { holds, waitingIds } = await listHolds(client);
      waiting.replaceChildren(waitingIds.length > 0 ? waitingSection(waitingIds) : '');
      return { items: holds, next: '' };
    },
    rowOf: (hold) => rowOf(hold, () => outcome.attempt(() => open(hold))),
    countText: () => '',
    emptyText: () => t('No holds yet.'),
  });
  /** @param {Hold} [hold] */
  async function open(hold) {
    const channels = await channelsOf(client, hold?.channelIds ?? []);
    const back = async () => {
      await list.reload();
      show([overview]);
    };
    const head = backHead(
      () => back().then(() => list.focus(hold?.holdId ?? '')),
      null,
      hold ? make('bdi', {}, nameOf(hold)) : t('New hold'),
      hold?.holdId,
    );
    show([head.element, ...holdView(client, hold, channels, (news) => back().then(() => outcome.tell(news)))]);
    head.focus();
  }
  const overview = make(
    'div',
    {},
    make(
      'div',
      { class: 'list-head' },
      section(
        '',
        t(
          'In a conversation on legal hold, whatever people or retention delete disappears as usual, but is kept for exports. Only admins see holds.',
        ),
      ),
      button(t('New hold'), () => open(), 'button primary'),
    ),
    outcome.element,
    list.element,
    waiting,
  );
  return [overview];
}
