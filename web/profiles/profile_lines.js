// A person's title, pronouns and phone number on their card.
import { withoutControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';

/** @typedef {import('../raftogram.js').User} User */

/** @param {string} text */
const usersText = (text) => make('bdi', {}, withoutControls(text).replace(/(\p{M}{4})\p{M}+/gu, '$1'));

/** @param {string} phone Only a plain number becomes a link, since "*" and "#" can command a phone. */
function phoneElement(phone) {
  const digits = phone.replace('(0)', '').replace(/[\s()./-]/g, '');
  return /^\+?\d{3,}$/.test(digits) ? make('a', { href: `tel:${digits}`, dir: 'ltr' }, phone) : usersText(phone);
}

/** @type {(user: User | null | undefined) => (HTMLElement | null)[]} */
export const profileLines = (user) => [
  user?.title ? make('p', { id: 'person-job' }, usersText(user.title)) : null,
  user?.pronouns ? make('p', { id: 'person-pronouns', class: 'person-note' }, usersText(user.pronouns)) : null,
  user?.phone ? make('p', { id: 'person-phone' }, phoneElement(user.phone)) : null,
];
