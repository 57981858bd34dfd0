// The dialog that makes a public channel private, for the people chosen in it. It needs lib/dialogs.css.
import { lossIfPrivateText } from '../retention/ages.js';
import { openDialog } from '../lib/dialog.js';
import { make, setText } from '../lib/dom.js';
import { throwForManager } from '../lib/manager_errors.js';
import { CALL_OPTIONS, form } from '../lib/forms.js';
import { labelOf, titleOf } from '../people/channel_names.js';
import { directory } from '../people/directory.js';
import { PeoplePicker } from '../people/people_picker.js';
import { IRREVERSIBLE_WARNING, held } from '../lib/held_calls.js';
import { commaList, isolate, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../groups/known_groups.js').Group} Group */

const MEMBERS_MAX = 1000; // beside the caller

const CONSEQUENCES = [
  t(
    'You become its owner. The people below can read the whole history, even those who cannot read it now. Everybody else loses it.',
  ),
  t('Incoming webhooks that members made become yours. All other webhooks end.'),
  t('Links keep working for members. Programs need its new id.'),
];

/**
 * Those who have joined and can log in; null if they are too many.
 * @param {Client} client
 * @param {string} channelId
 */
async function joinedIn(client, channelId) {
  const { members, hasMore } = await held('MakeChannelPrivate', () =>
    client.call('ListChannelMembers', { channelId, limit: MEMBERS_MAX }, CALL_OPTIONS),
  );
  if (hasMore) return null;
  const userIds = members.map(({ userId }) => userId).filter((userId) => userId !== directory.ownUserId);
  if (userIds.length > 0 && client.hello?.hasAccounts)
    directory.learn((await client.call('GetUsers', { userIds }, CALL_OPTIONS)).users);
  return userIds.filter((userId) => !directory.account(userId)?.isDisabled);
}

/**
 * Says which messages the retention policy would delete.
 * @param {Client} client
 * @param {Channel} channel
 * @param {string} [warning] why to ask again after a long wait
 */
async function readLoss(client, channel, warning) {
  if (!client.hello?.hasAccounts) return '';
  const read = () => client.call('GetRetentionPolicy', {}, CALL_OPTIONS);
  return lossIfPrivateText(channel, await held('MakeChannelPrivate', read, warning));
}

/**
 * @param {Client} client
 * @param {string} channelId
 * @returns {Promise<Group[]>} those that have the channel
 */
async function groupsWith(client, channelId) {
  /** @type {Group[]} */
  const found = [];
  for (let afterGroupId = '', hasMore = Boolean(client.hello?.hasAccounts); hasMore;) {
    const page = await client.call('ListGroups', { afterGroupId }, CALL_OPTIONS);
    found.push(...page.groups.filter(({ channelIds }) => channelIds?.includes(channelId)));
    afterGroupId = page.groups.at(-1)?.groupId ?? '';
    ({ hasMore } = page);
  }
  return found;
}

/**
 * @param {Group[]} groups
 * @param {Set<string>} stayers
 */
function groupsText(groups, stayers) {
  /** @param {Group} group A large one comes without its members. */
  const keeps = ({ memberIds, memberCount }) => memberIds.filter((id) => stayers.has(id)).length === memberCount;
  /** @param {Group[]} some */
  const named = (some) => ({ groups: commaList(some.map(({ groupId }) => isolate(`@${groupId}`))) });
  const [keeping, losing] = [groups.filter(keeps), groups.filter((group) => !keeps(group))];
  return sentences(
    keeping.length > 0 &&
      t('Groups that keep the channel, so that their later members join it too: {groups}.', named(keeping)),
    losing.length > 0 && t('Groups that lose it, because not all their members stay: {groups}.', named(losing)),
  );
}

/**
 * Rejects if the members, the groups or the retention policy cannot be loaded.
 * @param {{client: Client, channel: Channel, onDone?: (channel: Channel) => void}} options `onDone` gets it with its new id
 */
export async function openMakePrivate({ client, channel, onDone }) {
  const { channelId } = channel;
  const me = directory.ownUserId;
  const joined = await joinedIn(client, channelId);
  const loss = make('p', { id: 'make-private-loss' }, await readLoss(client, channel));
  const picker = new PeoplePicker({ max: MEMBERS_MAX, chosen: joined ?? [], present: new Map([[me, t('You')]]) });
  const count = make('h3', { 'aria-live': 'polite' });
  const groups = await groupsWith(client, channelId);
  const groupNote = make('p', { id: 'make-private-groups', class: 'part-note', 'aria-live': 'polite' });
  const showCount = () => {
    setText(groupNote, groupsText(groups, new Set([me, ...picker.userIds])));
    groupNote.hidden = groups.length === 0;
    setText(
      count,
      picker.userIds.length === 0
        ? t('Only you will be in it')
        : tn('You and {count} other will be in it', 'You and {count} others will be in it', picker.userIds.length),
    );
  };
  new MutationObserver(showCount).observe(picker.element, { childList: true, subtree: true });

  async function action() {
    const shownLoss = loss.textContent;
    setText(loss, await readLoss(client, channel, IRREVERSIBLE_WARNING));
    if (loss.textContent && loss.textContent !== shownLoss)
      throw new Error(t('The retention policy has just changed. Read the warning above first.'));
    // An empty list would mean everybody who has joined.
    const memberIds = picker.userIds.length > 0 ? picker.userIds : [me];
    const response = await client
      .call('MakeChannelPrivate', { channelId, memberIds }, CALL_OPTIONS)
      .catch(throwForManager);
    dialog.close();
    onDone?.(response.channel);
  }

  const warning = make(
    'div',
    { class: 'part-news', id: 'make-private-warning' },
    loss,
    make('b', {}, t('This cannot be undone.')),
    make('ul', { class: 'bullets' }, ...CONSEQUENCES.map((text) => make('li', {}, text))),
  );
  const tooMany = joined
    ? null
    : make(
        'p',
        { class: 'part-note' },
        tn(
          'More than {count} person has joined. Choose up to that many now, and add the others afterwards.',
          'More than {count} people have joined. Choose up to that many now, and add the others afterwards.',
          MEMBERS_MAX,
        ),
      );
  const element = form(
    { id: 'make-private-form', submit: t('Make private'), look: 'danger', action },
    count,
    tooMany,
    groupNote,
    picker.element,
  );
  // Enter in the search box must not do what cannot be undone.
  element.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault();
  });
  document.getElementById('make-private-dialog')?.remove(); // of a second click
  const dialog = openDialog(
    'make-private-dialog',
    t('Make {channel} private?', { channel: labelOf({ name: titleOf(channel, '') || channelId, isPrivate: false }) }),
    warning,
    element,
  );
  dialog.setAttribute('aria-describedby', warning.id);
  showCount();
}
