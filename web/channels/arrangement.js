// How an account has arranged its sidebar, as preferences: stars, sections of its own, and what is folded.
// A change is a function from the preferences to what must be written. It can be applied to the newest ones, so that it
// keeps what another device has changed meanwhile, and applying it twice does no harm.
import { byteLength } from '../lib/text.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {Map<string, string>} Preferences */
/** @typedef {(preferences: Preferences) => [key: string, value: string][]} Change */
/** @typedef {{id: string, name: string, channelIds: string[]}} OwnSection */
/** @typedef {{starred: Set<string>, folded: Set<string>, sections: OwnSection[]}} Arrangement */

export const PREFIX = 'web.sidebar/';
export const NAME_MAX = 60; // characters
const STARRED = `${PREFIX}starred`;
const FOLDED = `${PREFIX}folded`;
const SECTION = `${PREFIX}section/`;
const SECTIONS_MAX = 20; // of an account's 256 preferences
const VALUE_BYTES_MAX = 4096;
const BUILT_IN = ['starred', 'channels', 'directs'];

/** Any client can write a preference, so a value that is not ours counts as none. */
function parse(text = '') {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/** @type {(value: unknown) => string[]} */
const strings = (value) => (Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []);

/** @type {(ids: Iterable<string>, id: string, isIn: boolean) => string[]} */
const withId = (ids, id, isIn) => [...[...ids].filter((other) => other !== id), ...(isIn ? [id] : [])];

/** @param {string[]} ids */
const listText = (ids) => (ids.length > 0 ? JSON.stringify(ids) : '');

/**
 * @param {Preferences} preferences
 * @returns {Arrangement} with the sections by name
 */
export function arrangementOf(preferences) {
  const sections = [...preferences]
    .filter(([key]) => key.startsWith(SECTION))
    .flatMap(([key, value]) => {
      const [id, section] = [key.slice(SECTION.length), parse(value)];
      const isValid = typeof section?.name === 'string' && section.name.trim() !== '' && !BUILT_IN.includes(id);
      return isValid ? [{ id, name: section.name.slice(0, NAME_MAX), channelIds: strings(section.channelIds) }] : [];
    })
    .sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }) || (a.id < b.id ? -1 : 1));
  return {
    starred: new Set(strings(parse(preferences.get(STARRED)))),
    folded: new Set(strings(parse(preferences.get(FOLDED)))),
    sections,
  };
}

/**
 * Each conversation stands once: a star comes first, then a section of one's own.
 * @template {{channelId: string, isDirect: boolean}} Channel
 * @param {Channel[]} channels
 * @param {Arrangement} arrangement
 * @returns {Map<string, Channel[]>} by the id of the section, in the sidebar's order
 */
export function group(channels, { starred, sections }) {
  /** @type {Map<string, Channel[]>} */
  const groups = new Map(['starred', ...sections.map(({ id }) => id), 'channels', 'directs'].map((id) => [id, []]));
  const homes = new Map(sections.flatMap(({ id, channelIds }) => channelIds.map((channelId) => [channelId, id])));
  for (const channel of channels) {
    const { channelId, isDirect } = channel;
    groups
      .get(starred.has(channelId) ? 'starred' : (homes.get(channelId) ?? (isDirect ? 'directs' : 'channels')))
      ?.push(channel);
  }
  return groups;
}

/**
 * A list that has become too long first loses the conversations that the user is no longer in.
 * @param {string[]} channelIds
 * @param {(channelIds: string[]) => string} toText
 * @param {(channelId: string) => boolean} isListed
 */
function fitted(channelIds, toText, isListed) {
  const text = [toText(channelIds), toText(channelIds.filter(isListed))].find(
    (each) => byteLength(each) <= VALUE_BYTES_MAX,
  );
  if (text === undefined) throw new Error(t('This section is full. Take a conversation out of it first.'));
  return text;
}

/** @type {(section: OwnSection, isListed?: (channelId: string) => boolean) => [string, string]} */
const stored = ({ id, name, channelIds }, isListed = () => true) => [
  SECTION + id,
  fitted(channelIds, (ids) => JSON.stringify({ name, channelIds: ids }), isListed),
];

/**
 * @param {OwnSection[]} sections
 * @param {string} id
 */
function existing(sections, id) {
  const section = sections.find((other) => other.id === id);
  if (!section) throw new Error(t('This section was deleted on another device.'));
  return section;
}

/** @type {(channelId: string, isStarred: boolean, isListed: (channelId: string) => boolean) => Change} */
export const star = (channelId, isStarred, isListed) => (preferences) => [
  [STARRED, fitted(withId(arrangementOf(preferences).starred, channelId, isStarred), listText, isListed)],
];

/** @type {(id: string, isFolded: boolean) => Change} */
export const fold = (id, isFolded) => (preferences) => {
  const { folded, sections } = arrangementOf(preferences);
  const known = [...BUILT_IN, ...sections.map((section) => section.id)];
  return [[FOLDED, listText(withId(folded, id, isFolded).filter((other) => known.includes(other)))]];
};

/**
 * Moves a conversation to a section, or with the id '' back to where it began. It loses its star, which would keep it
 * from showing there. The target is written first, so that a failure leaves the conversation in one of the two.
 * @type {(channelId: string, id: string, isListed: (channelId: string) => boolean) => Change}
 */
export const move = (channelId, id, isListed) => (preferences) => {
  const { sections } = arrangementOf(preferences);
  const changed = [
    ...(id ? [existing(sections, id)] : []),
    ...sections.filter((other) => other.id !== id && other.channelIds.includes(channelId)),
  ];
  return [
    ...changed.map((section) =>
      stored({ ...section, channelIds: withId(section.channelIds, channelId, section.id === id) }, isListed),
    ),
    ...star(channelId, false, isListed)(preferences),
  ];
};

/**
 * Adds a new section, or brings a deleted one back without the conversations that have been moved to another since.
 * @type {(section: OwnSection) => Change}
 */
export const addSection = (section) => (preferences) => {
  const { sections } = arrangementOf(preferences);
  if (sections.some(({ id }) => id === section.id)) return [];
  if (sections.length >= SECTIONS_MAX)
    throw new Error(
      tn(
        'You can have {count} section. Delete one first.',
        'You can have {count} sections. Delete one first.',
        SECTIONS_MAX,
      ),
    );
  const taken = new Set(sections.flatMap(({ channelIds }) => channelIds));
  return [stored({ ...section, channelIds: section.channelIds.filter((channelId) => !taken.has(channelId)) })];
};

/** @type {(id: string, name: string, isListed: (channelId: string) => boolean) => Change} */
export const renameSection = (id, name, isListed) => (preferences) => [
  stored({ ...existing(arrangementOf(preferences).sections, id), name }, isListed),
];

/** @type {(oldId: string, newId: string, isListed: (channelId: string) => boolean) => Change} */
export const replaceChannel = (oldId, newId, isListed) => (preferences) => {
  const { starred, sections } = arrangementOf(preferences);
  /** @param {Iterable<string>} ids */
  const replaced = (ids) => withId(withId(ids, oldId, false), newId, true);
  const changes = sections
    .filter(({ channelIds }) => channelIds.includes(oldId))
    .map((section) => stored({ ...section, channelIds: replaced(section.channelIds) }, isListed));
  return starred.has(oldId) ? [...changes, [STARRED, fitted(replaced(starred), listText, isListed)]] : changes;
};

/** @type {(id: string) => Change} */
export const deleteSection = (id) => () => [[SECTION + id, '']];

/**
 * @param {Preferences} preferences
 * @param {Change[]} changes
 * @returns {Preferences} a copy with the changes, in which a removed preference is empty
 */
export const applied = (preferences, ...changes) =>
  changes.reduce((before, change) => new Map([...before, ...change(before)]), preferences);
