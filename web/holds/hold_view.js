// One legal hold: the form that creates or changes it, what it keeps, the command that exports it, and its release.
import { isPrivateId } from '../people/channel_names.js';
import { findChannel } from '../people/channel_pages.js';
import { ChannelPicker } from '../people/channel_picker.js';
import { confirmed } from '../lib/confirm.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, copyButton, describe, field, form, input } from '../lib/forms.js';
import { countHold, createHold, replaceHold } from './hold_calls.js';
import { PeoplePicker } from '../people/people_picker.js';
import { section } from '../lib/tabbed_dialog.js';
import { numberText, sentences, t, tParts } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('./hold_calls.js').Hold} Hold */

// The limits of SetHold.
const NAMED_MAX = 1000;
const NAME_BYTES_MAX = 256;

const LOOKUPS_AT_ONCE = 10;
const WARNING = t(
  'What only this hold has kept will be destroyed: deleted messages and files, messages past their retention, expired channels in the trash, and the data of erased accounts. This cannot be undone, so export first.',
);

/**
 * One that is not found keeps its place, or saving the form would take it out of the hold.
 * @type {(client: Client, channelIds: string[]) => Promise<Channel[]>}
 */
export async function channelsOf(client, channelIds) {
  /** @type {(Channel | undefined)[]} */
  const found = [];
  while (found.length < channelIds.length) {
    const next = channelIds.slice(found.length, found.length + LOOKUPS_AT_ONCE);
    found.push(...(await Promise.all(next.map((channelId) => findChannel(client, channelId)))));
  }
  const trash = found.includes(undefined)
    ? (await client.call('ListTrash', { limit: 1000 }, CALL_OPTIONS)).channels
    : [];
  return channelIds.map(
    (channelId, i) =>
      found[i] ??
      trash.find(({ channel }) => channel.channelId === channelId)?.channel ??
      /** @type {Channel} */ ({ channelId, name: '', isPrivate: isPrivateId(channelId) }),
  );
}

/**
 * Resolves to the counts, or to why there are none. A hold can be changed and released without them.
 * @type {(client: Client, hold: Hold) => Promise<HTMLElement>}
 */
async function countsOf(client, { holdId }) {
  try {
    const { isComplete, conversationCount, keptMessageCount, keptFileCount } = await countHold(client, holdId);
    const rows = [
      [t('Conversations covered'), conversationCount],
      [t('Messages that only this hold keeps'), keptMessageCount],
      [t('Files that only this hold keeps'), keptFileCount],
    ].flatMap(([label, count]) => [make('dt', {}, label), make('dd', {}, numberText(Number(count)))]);
    const searching = t(
      'It is still finding its people’s conversations. Until then it covers all, and these numbers may grow.',
    );
    return make('div', {}, make('dl', { class: 'hold-counts' }, ...rows), isComplete ? null : make('p', {}, searching));
  } catch (error) {
    return make('p', {}, sentences(t('What this hold keeps could not be counted.'), describe(error)));
  }
}

/** @type {(client: Client, hold: Hold) => HTMLElement} */
function countsSection(client, hold) {
  const box = make('div', { id: 'hold-counts', role: 'status' }, make('p', { class: 'part-note' }, t('Loading…')));
  countsOf(client, hold).then((counts) => box.replaceChildren(counts));
  return make('section', { class: 'part' }, box);
}

/** @type {(client: Client, hold: Hold) => Promise<boolean>} */
const confirmNarrowing = async (client, hold) =>
  confirmed({
    title: t('Narrow this hold?'),
    quote: await countsOf(client, hold),
    text: sentences(
      t('It ends for the people and channels that you have removed.'),
      t('The numbers are for the whole hold, so you may lose less.'),
      WARNING,
    ),
    action: t('Narrow the hold'),
  });

/** @type {(client: Client, hold: Hold | undefined, chosen: Channel[], onDone: (news: string) => unknown) => HTMLElement} */
function holdForm(client, hold, chosen, onDone) {
  const name = input(
    'hold-name',
    { autocomplete: 'off', dir: 'auto', required: hold ? null : '', value: hold?.name ?? '' },
    { bytesMax: NAME_BYTES_MAX },
  );
  const people = new PeoplePicker({ max: NAMED_MAX, chosen: hold?.userIds });
  const channels = new ChannelPicker({ client, max: NAMED_MAX, chosen, withArchived: true, isOffered: () => true });
  const action = async () => {
    const changed = { name: name.value.trim(), userIds: people.userIds, channelIds: channels.channelIds };
    if (changed.userIds.length + changed.channelIds.length === 0)
      throw new Error(t('Choose at least one person or channel.'));
    const isNarrower =
      hold?.userIds.some((userId) => !changed.userIds.includes(userId)) ||
      hold?.channelIds.some((channelId) => !changed.channelIds.includes(channelId));
    if (hold && isNarrower && !(await confirmNarrowing(client, hold))) return;
    await (hold ? replaceHold(client, hold, changed) : createHold(client, changed));
    await onDone(t('The hold is saved.'));
  };
  return form(
    { id: 'hold-form', submit: hold ? t('Save') : t('Create hold'), action },
    field(t('Name'), name),
    make(
      'fieldset',
      { id: 'hold-people' },
      make('legend', {}, t('People')),
      make(
        'p',
        { class: 'part-note' },
        t('It covers every conversation that they are or ever were in, or have written or reacted in.'),
      ),
      people.element,
    ),
    make('fieldset', { id: 'hold-channels' }, make('legend', {}, t('Channels')), channels.element),
  );
}

/** @param {string} text */
const literal = (text) => make('code', { class: 'hold-literal', dir: 'ltr', translate: 'no' }, text);

/** @type {(hold: Hold) => HTMLElement} A hold's id needs no quotes in a shell. */
function exportSection({ holdId }) {
  const command = `raftogramctl export -format html OUT -hold ${holdId}`; // not translated: a command
  const code = make('code', { id: 'hold-command', dir: 'ltr', translate: 'no' });
  code.append(...command.split(/(-format|-hold)/).map((part, index) => (index % 2 ? literal(part) : part)));
  const note = tParts(
    'This command writes all that the hold covers as web pages, with deleted messages. Replace {folder} with a new folder. For a period, add {since} and {before}.',
    { folder: literal('OUT'), since: literal('-since'), before: literal('-before') }, // not translated: parts of the command
  );
  return section(
    t('Export for a lawyer'),
    '',
    make('p', { class: 'part-note' }, ...note),
    code,
    copyButton(command, () => getSelection()?.selectAllChildren(code)),
  );
}

/** @type {(client: Client, hold: Hold, onDone: (news: string) => unknown) => HTMLElement} */
function releaseSection(client, hold, onDone) {
  const action = async () => {
    const quote = make('div', {}, make('b', {}, hold.name || hold.holdId), await countsOf(client, hold));
    if (!(await confirmed({ title: t('Release this hold?'), quote, text: WARNING, action: t('Release the hold') })))
      return;
    await replaceHold(client, hold, null);
    await onDone(t('The hold is released.'));
  };
  return section(
    t('Release the hold'),
    WARNING,
    form({ id: 'release-hold-form', submit: t('Release…'), action, look: 'is-warning' }),
  );
}

/**
 * @param {Client} client
 * @param {Hold | undefined} hold none creates one
 * @param {Channel[]} channels those that it names
 * @param {(news: string) => unknown} onDone
 */
export const holdView = (client, hold, channels, onDone) => [
  hold ? countsSection(client, hold) : null,
  make('section', { class: 'part' }, holdForm(client, hold, channels, onDone)),
  hold ? exportSection(hold) : null,
  hold ? releaseSection(client, hold, onDone) : null,
];
