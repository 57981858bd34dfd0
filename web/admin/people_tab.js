// The admin's list of accounts, with its filters.
import { showAccount } from './admin_account.js';
import { openClaimLinks } from './claim_links.js';
import { openClaimMails } from '../mail/claim_mails.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { mail } from '../mail/mail.js';
import { filterChoice } from '../lib/paged_list.js';
import { PeopleSearch } from '../people/people_search.js';
import { dateText } from '../lib/times.js';
import { t } from '../languages/translate.js';

/** @type {Record<string, import('../people/people_search.js').Filter>} */
const FILTERS = { Everybody: 'EVERYBODY', Guests: 'GUESTS', Unclaimed: 'UNCLAIMED', Disabled: 'DISABLED' };

/**
 * @param {import('../raftogram.js').User} user
 * @param {boolean} isOfUnclaimed the list has only such accounts
 */
function tagsOf({ roles, isDisabled, isGuest, isUnclaimed, hasSecondFactor, guestUntilUnixMs = '0' }, isOfUnclaimed) {
  if (isDisabled) return [];
  const end = Number(guestUntilUnixMs) > 0 ? [t('until {date}', { date: dateText(guestUntilUnixMs) })] : [];
  const waiting =
    isUnclaimed && !isOfUnclaimed ? [make('span', { class: 'tag is-waiting' }, t('unclaimed|account'))] : [];
  const factor = hasSecondFactor ? [make('span', { class: 'tag is-good' }, t('second factor'))] : [];
  return [...waiting, ...factor, ...(isGuest ? end : roles).map((tag) => make('span', { class: 'tag' }, tag))];
}

/**
 * @param {import('./admin_account.js').Admin} admin
 * @param {import('./admin_account.js').Show} show
 */
export function peopleTab(admin, show) {
  const choice = filterChoice('people-filter', {
    Everybody: t('Everybody'),
    Guests: t('Guests'),
    Unclaimed: t('Unclaimed|accounts'),
    Disabled: t('Disabled|accounts'),
  });
  const read = () => FILTERS[choice.read()];
  const claiming = make(
    'div',
    { class: 'list-note', hidden: '' },
    make('p', {}, t('These people have never logged in. Each needs a link of their own.')),
    mail.isOn ? button(t('Mail links to all…'), () => openClaimMails(admin.client, search.text)) : null,
    button(t('Create links for all…'), () => openClaimLinks(admin.client, search.text)),
  );
  choice.element.addEventListener('change', () => {
    claiming.hidden = read() !== 'UNCLAIMED';
  });
  /** @type {PeopleSearch} */
  const search = new PeopleSearch({
    tagsOf: (user) => tagsOf(user, read() === 'UNCLAIMED'),
    filter: { element: make('div', {}, choice.element, claiming), read },
    onChoose: (user) =>
      showAccount(admin, user, show, () => {
        show([search.element]);
        search.focus(user.userId);
      }),
  });
  return [search.element];
}
