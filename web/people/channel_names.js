// How a channel is named and marked. The id of a private channel is random, and is never shown.
import { withVisibleControls, withoutControls } from '../lib/bidi.js';
import { icon, make } from '../lib/dom.js';
import { avatar, nameElement, nameText } from './names.js';
import { commaList, t } from '../languages/translate.js';

/** @typedef {Pick<import('../raftogram.js').Channel, 'name' | 'isPrivate' | 'isDirect' | 'memberIds'>} Named */

/** @param {string} channelId */
export const isPrivateId = (channelId) => /^pv[0-9a-f]{32}$/.test(channelId);

/**
 * A direct channel is named after the other people in it. A public one may have no name.
 * @param {Named} channel
 * @param {string} me
 */
export function titleOf({ name, isPrivate, isDirect, memberIds }, me) {
  if (!isDirect) return withoutControls(name ?? '') || (isPrivate ? t('Unnamed channel') : '');
  const others = memberIds.filter((userId) => userId !== me);
  return others.length === 0 ? t('Notes to self') : commaList(others.map(nameText));
}

/**
 * Shows a channel's name. If the other person's name has to be shortened, an id beside it stays whole.
 * @param {HTMLElement} element
 * @param {Pick<Named, 'isDirect' | 'memberIds'> | undefined} channel
 * @param {string} name
 * @param {string} me
 */
export function showTitle(element, channel, name, me) {
  const others = channel?.isDirect ? channel.memberIds.filter((userId) => userId !== me) : [];
  const shown = element.firstElementChild?.getAttribute('data-user');
  if (others.length === 1 && shown !== others[0]) element.replaceChildren(nameElement(others[0]));
  else if (others.length !== 1 && (shown || element.textContent !== name)) element.replaceChildren(name);
  return element;
}

/**
 * The name as it stands in a sentence.
 * @param {{name: string, isPrivate: boolean}} channel
 */
export const labelOf = ({ name, isPrivate }) => (isPrivate ? name : `#${withVisibleControls(name)}`);

/**
 * What precedes the name in a list: #, a lock, the other person's avatar, or the number of other people.
 * @param {Named} channel
 * @param {string} me
 * @returns {HTMLElement}
 */
export function signOf({ isPrivate, isDirect, memberIds }, me) {
  if (!isPrivate) return make('span', { class: 'channel-sign', 'aria-hidden': 'true' }, '#');
  if (!isDirect) return make('span', { class: 'channel-sign' }, icon('lock', t('Private|channel')));
  const others = memberIds.filter((userId) => userId !== me);
  if (others.length <= 1) return avatar(others[0] ?? me);
  return make('span', { class: 'avatar is-group', 'aria-hidden': 'true' }, String(others.length));
}
