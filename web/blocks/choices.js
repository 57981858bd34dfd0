// What the selects of people and channels offer: the first page of what the user may list, or of a search in it.
import { CALL_OPTIONS } from '../lib/forms.js';
import { knownAccounts } from '../people/candidates.js';
import { isPrivateId, titleOf } from '../people/channel_names.js';
import { directory } from '../people/directory.js';
import { nameText } from '../people/names.js';
import { slices, tab } from '../store/state.js';
import { lineOf } from './inline.js';
import { listOf } from './json.js';

/** @typedef {{value: string, label: string, group?: string}} Choice */
/**
 * @typedef {object} Source
 * @property {string} placeholder
 * @property {(query: string) => Choice[]} known what the tab has without a call
 * @property {(query: string) => Promise<{choices: Choice[], hasMore: boolean}>} [load]
 * @property {(value: string) => string | undefined} labelOf of a value that is not listed; undefined: it cannot be chosen
 * @property {string} [searchLabel]
 */

const PAGE = 100;
const FRESH_MS = 5000;

/** @type {<Page>(read: (query: string) => Promise<Page>) => (query: string) => Promise<Page>} The selects of a screen share a call. */
function shared(read) {
  /** @type {{query: string, atMs: number, page: ReturnType<typeof read>} | undefined} */
  let last;
  return (query) => {
    if (last?.query !== query || performance.now() - last.atMs > FRESH_MS) last = { query, atMs: performance.now(), page: read(query) };
    return last.page;
  };
}

const readPeople = shared((prefix) => directory.search({ prefix, limit: PAGE }));
const readChannels = shared(async (query) => directory.client?.call('ListChannels', { query, limit: PAGE }, CALL_OPTIONS));

/** @param {import('../raftogram.js').User[]} users */
const peopleChoices = (users) => users.filter(({ isDisabled, isErased }) => !isDisabled && !isErased).slice(0, PAGE)
  .map(({ userId }) => ({ value: userId, label: nameText(userId) }));

/** @type {Source} */
export const people = {
  placeholder: 'Choose a person',
  searchLabel: 'Search people',
  known: (query) => peopleChoices(knownAccounts(query)),
  load: (query) => readPeople(query).then(({ users, hasMore }) => ({ choices: peopleChoices(users), hasMore })),
  labelOf: nameText,
};

/** @param {import('../raftogram.js').Channel} channel */
const kindOf = ({ isPrivate, isDirect, memberIds }) => (isDirect ? (memberIds.length > 2 ? 'mpim' : 'im') : isPrivate ? 'private' : 'public');

/** @type {(channel: import('../raftogram.js').Channel) => Choice} Names are not unique, so a public one has its id unless that repeats it. */
function channelChoice(channel) {
  const { channelId: value, isPrivate, isDirect } = channel;
  const name = titleOf(channel, tab.name) || value;
  if (isPrivate) return { value, label: name, group: isDirect ? 'Direct messages' : 'Private channels' };
  return { value, label: lineOf(name.toLowerCase().replaceAll(' ', '-') === value ? `#${name}` : `${name} (#${value})`) };
}

/** @type {(filter?: import('./json.js').Json) => Source & {offers: (channel: any) => boolean}} */
export function conversations(filter) {
  const kinds = listOf(filter?.include);
  /** @param {import('../raftogram.js').Channel} channel */
  const offers = (channel) => !channel.isArchived && (kinds.length === 0 || kinds.includes(kindOf(channel))) &&
    !(filter?.exclude_bot_users && kindOf(channel) === 'im' && channel.memberIds.some((userId) => directory.account(userId)?.isBot));
  const known = (/** @type {string} */ query) => [...slices.channels].map(([, channel]) => channel).filter(offers).map(channelChoice)
    .filter(({ label }) => label.toLowerCase().includes(query.toLowerCase())).slice(0, PAGE);
  return {
    placeholder: 'Choose a conversation',
    searchLabel: 'Search conversations',
    offers,
    known,
    async load(query) {
      const page = await readChannels(query.match(/[\p{L}\p{M}\p{N}]+/u)?.[0] ?? '');
      return { choices: [...known(query), ...page?.channels.filter(offers).map(channelChoice) ?? []], hasMore: Boolean(page?.hasMore) };
    },
    labelOf(id) {
      const channel = slices.channels.get(id) ?? slices.otherChannels.get(id);
      return channel ? channelChoice(channel).label : isPrivateId(id) ? 'Private conversation' : lineOf(id);
    },
  };
}
