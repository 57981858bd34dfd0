// The columns and the filters of the table of people.
import { make } from '../lib/dom.js';
import { avatar, nameElement } from '../people/names.js';
import { loginOf } from './people_csv.js';
import { dateText, dayText } from '../lib/times.js';
import { commaList, locale, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').User} User */
/**
 * @typedef {object} Column
 * @property {string} id
 * @property {string} label
 * @property {(user: User) => string | number} key to sort by; an empty text comes last
 * @property {(user: User) => (Node | string)[]} [cell] the key by default. It must be clear without its heading.
 * @property {boolean} [needsLabel] where the heading is not above it
 */

const LOGINS = {
  none: '',
  token: t('Token'),
  sso: t('Single sign-on'),
  unclaimed: t('unclaimed|account'),
  password: t('Password'),
};

/** @type {(text: string, look?: string) => HTMLElement} */
const tag = (text, look = '') => make('span', { class: `tag ${look}` }, text);

/** @param {User} user */
function rolesText({ isGuest, roles, guestUntilUnixMs = '0' }) {
  if (!isGuest) return commaList(roles);
  return Number(guestUntilUnixMs) > 0 ? t('until {date}', { date: dateText(guestUntilUnixMs) }) : '';
}

/** @type {Column[]} */
export const COLUMNS = [
  {
    id: 'name',
    label: t('Name'),
    key: ({ displayName, userId }) => displayName || userId,
    cell: ({ userId }) => [
      make('a', { class: 'row-button', href: `#/admin/people/${userId}` }, avatar(userId), nameElement(userId)),
    ],
  },
  {
    id: 'email',
    label: t('Email address'),
    key: ({ email = '' }) => email,
    cell: ({ email }) => (email ? [make('bdi', { title: email }, email)] : []),
  },
  { id: 'roles', label: t('Roles'), key: rolesText },
  {
    id: 'login',
    label: t('Login|noun'),
    key: (user) => LOGINS[loginOf(user)],
    cell: (user) => [loginOf(user) === 'unclaimed' ? tag(LOGINS.unclaimed, 'is-waiting') : LOGINS[loginOf(user)]],
  },
  {
    id: 'factor',
    label: t('Second factor'),
    key: ({ hasSecondFactor }) => (hasSecondFactor ? 0 : 1),
    cell: ({ hasSecondFactor }) => (hasSecondFactor ? [tag(t('second factor'), 'is-good')] : []),
  },
  {
    id: 'active',
    label: t('Last active'),
    key: ({ lastActiveUnixMs }) => Number(lastActiveUnixMs ?? 0),
    cell: ({ lastActiveUnixMs }) => (lastActiveUnixMs ? [dayText(lastActiveUnixMs)] : []),
    needsLabel: true,
  },
  {
    id: 'provider',
    label: t('Managed by'),
    key: ({ isProvisioned }) => (isProvisioned ? 0 : 1),
    cell: ({ isProvisioned }) => (isProvisioned ? [tag(t('provider|of identities'))] : []),
    needsLabel: true,
  },
];

/** @type {Record<string, {label: string, holds: (user: User) => unknown}>} */
export const FILTERS = {
  everybody: { label: t('Everybody'), holds: () => true },
  guests: { label: t('Guests'), holds: ({ isGuest }) => isGuest },
  unclaimed: { label: t('Unclaimed|accounts'), holds: ({ isUnclaimed }) => isUnclaimed },
  disabled: { label: t('Disabled|accounts'), holds: ({ isDisabled }) => isDisabled },
  unprotected: {
    label: t('Password only'),
    holds: (user) => loginOf(user) === 'password' && !user.hasSecondFactor && !user.isDisabled,
  },
  provided: { label: t('From the provider'), holds: ({ isProvisioned }) => isProvisioned },
  local: { label: t('Not from the provider'), holds: ({ isProvisioned, isErased }) => !isProvisioned && !isErased },
};

const collator = new Intl.Collator(locale, { numeric: true });

/**
 * Equal keys keep their order.
 * @type {(users: User[], column: Column, direction: number) => User[]}
 */
export function sortedBy(users, { key }, direction) {
  /** @type {(a: string | number, b: string | number) => number} */
  const compare = (a, b) => {
    if (a === b) return 0;
    if (typeof a === 'number' || typeof b === 'number') return direction * (Number(a) - Number(b));
    return Number(a === '') - Number(b === '') || direction * collator.compare(a, b);
  };
  return users
    .map((user) => ({ user, value: key(user) }))
    .sort((a, b) => compare(a.value, b.value))
    .map(({ user }) => user);
}
