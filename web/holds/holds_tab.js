// The admin's list of legal holds, and of the erasures that wait for one.
import { backHead } from '../lib/back_head.js';
import { withVisibleControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { listHolds } from './hold_calls.js';
import { channelsOf, holdView } from './hold_view.js';
import { itemViews, openItem } from '../lib/item_views.js';
import { Outcome } from '../lib/outcome.js';
import { PagedList } from '../lib/paged_list.js';
import { section } from '../lib/tabbed_dialog.js';
import { isolate, t, tn } from '../languages/translate.js';

/** @typedef {import('./hold_calls.js').Hold} Hold */

const ADDRESS = '#/admin/holds';

/** @param {Hold} hold */
const nameOf = ({ name, holdId }) => withVisibleControls(name) || holdId;

/** @param {Hold} hold */
function rowOf(hold) {
  const { holdId, userIds, channelIds } = hold;
  const facts = [
    userIds.length > 0 && tn('{count} person', '{count} people', userIds.length),
    channelIds.length > 0 && tn('{count} channel', '{count} channels', channelIds.length),
    isolate(holdId),
  ];
  const choice = button('', () => openItem(ADDRESS, holdId), 'row-button');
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

/** @type {import('../admin/sections.js').Section['render']} */
export function holdsTab({ client }, show, onItem) {
  const outcome = new Outcome();
  const waiting = make('div');
  const list = new PagedList({
    id: 'hold-list',
    load: async () => {
      const { holds, waitingIds } = await listHolds(client);
      waiting.replaceChildren(waitingIds.length > 0 ? waitingSection(waitingIds) : '');
      return { items: holds, next: '' };
    },
    rowOf,
    countText: () => '',
    emptyText: () => t('No holds yet.'),
  });
  /** @param {string} holdId */
  const load = async (holdId) => {
    const hold = (await listHolds(client)).holds.find((other) => other.holdId === holdId);
    return hold && { hold, channels: await channelsOf(client, hold.channelIds) };
  };
  /** @type {(item: {hold?: Hold, channels: import('../raftogram.js').Channel[]}, view: import('../lib/item_views.js').View) => void} */
  const draw = ({ hold, channels }, view) => {
    const back = () => list.reload().then(view.back);
    const head = backHead(back, null, hold ? make('bdi', {}, nameOf(hold)) : t('New hold'), hold?.holdId);
    view.show([head.element, ...holdView(client, hold, channels, (news) => back().then(() => outcome.tell(news)))]);
    head.focus();
  };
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
      button(t('New hold'), () => openItem(ADDRESS), 'button primary'),
    ),
    outcome.element,
    list.element,
    waiting,
  );
  /** @param {string} [previousId] */
  const showList = (previousId) => {
    show([overview]);
    if (previousId !== undefined) list.focus(previousId);
  };
  onItem(
    itemViews({
      address: ADDRESS,
      show,
      showList,
      load,
      missing: t('There is no such hold.'),
      draw,
      drawNew: (view) => draw({ channels: [] }, view),
    }),
  );
  return [];
}
