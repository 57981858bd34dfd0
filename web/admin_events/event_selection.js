// What the detail of a hold's change or of an export names: people, channels, a period.
import { make } from '../lib/dom.js';
import { timeText } from '../lib/times.js';
import { numberText, t, tParts } from '../languages/translate.js';
import { splitDetail } from './event_words.js';

/** @typedef {{method: string, detail?: string}} AdminEvent */
/** @typedef {string | Node} Piece */
/** @typedef {{person: (userId: string) => Piece, channel: (channelId: string) => Piece}} Names */

const METHODS = ['SetHold', 'ReleaseHold', 'Export']; // not translated: methods
const HIDDEN = '(private)'; // in place of a channel that the caller may not know of

/** @param {AdminEvent} event Its detail is like "addedUsers=ann,bob private", with percent-encoded ids. */
function fieldsOf({ method, detail }) {
  const words = METHODS.includes(method) ? splitDetail(detail).own.split(' ') : [];
  return new Map(
    words.map((word) => {
      const [name, ...rest] = word.split('=');
      return [name, rest.join('=').split(',').map(decodeURIComponent)];
    }),
  );
}

/** @param {AdminEvent} event */
export function selectedChannelIds(event) {
  const fields = fieldsOf(event);
  return ['addedChannels', 'removedChannels', 'channels']
    .flatMap((name) => fields.get(name) ?? [])
    .filter((channelId) => channelId !== HIDDEN);
}

/** @type {(event: AdminEvent, names: Names) => Piece[][]} */
export function selectionLines(event, names) {
  const fields = fieldsOf(event);
  const valueOf = (/** @type {string} */ name) => fields.get(name)?.[0] ?? '';
  /** @type {(users: string, channels: string) => Piece[]} */
  const listOf = (users, channels) =>
    [
      ...(fields.get(users) ?? []).map(names.person),
      ...(fields.get(channels) ?? []).map((channelId) => names.channel(channelId === HIDDEN ? '' : channelId)),
    ].flatMap((name, i) => (i > 0 ? [t(', |between the items of a list'), name] : name));
  const [added, removed] = [listOf('addedUsers', 'addedChannels'), listOf('removedUsers', 'removedChannels')];
  const chosen = listOf('users', 'channels');
  const unnamed = Number(valueOf('moreUsers')) + Number(valueOf('moreChannels'));
  const timeOf = (/** @type {string} */ name) => timeText(String(Date.parse(valueOf(name))));
  const facts = [
    fields.has('hold') && t('Hold: {hold}', { hold: valueOf('hold') }),
    fields.has('since') && t('From {time}', { time: timeOf('since') }),
    fields.has('before') && t('Before {time}', { time: timeOf('before') }),
    fields.has('private') && t('With private conversations'),
    fields.has('deleted') && t('With deleted messages'),
    fields.has('format') && t('Format: {format}', { format: valueOf('format') }),
  ].filter(Boolean);
  return [
    added.length > 0 ? tParts('Added: {names}', { names: make('span', {}, ...added) }) : [],
    removed.length > 0 ? tParts('Removed: {names}', { names: make('span', {}, ...removed) }) : [],
    chosen.length > 0 ? tParts('Selected: {names}', { names: make('span', {}, ...chosen) }) : [],
    unnamed > 0 ? [t('Further people and channels: {count}', { count: numberText(unnamed) })] : [],
    facts.length > 0 ? [facts.join(' · ')] : [],
  ].filter((line) => line.length > 0);
}
