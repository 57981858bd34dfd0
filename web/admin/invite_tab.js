// Creates invite links for members and guests or mails them, and lists the open ones.
import { newRoleChoice } from '../accounts/account_fields.js';
import { ChannelPicker } from '../people/channel_picker.js';
import { make, setText } from '../lib/dom.js';
import { endDateField } from '../guests/end_date.js';
import { CALL_OPTIONS, field, form, secret, select } from '../lib/forms.js';
import { CHANNELS_AT_ONCE_MAX } from '../guests/guest_account.js';
import { InviteAddresses } from '../mail/invite_addresses.js';
import { inviteLink } from './invite_address.js';
import { mail } from '../mail/mail.js';
import { section } from '../lib/tabbed_dialog.js';
import { DAY_MS, timeText } from '../lib/times.js';
import { TokenList } from '../accounts/token_list.js';
import { commaList, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('./admin_account.js').Admin} Admin */

/**
 * @param {string} id
 * @param {string} label
 * @param {string} note
 */
function kindOf(id, label, note) {
  /** @type {HTMLInputElement} */
  const radio = make('input', {
    id,
    type: 'radio',
    name: 'invite-kind',
    'aria-labelledby': `${id}-label`,
    'aria-describedby': `${id}-note`,
  });
  return {
    radio,
    element: make(
      'label',
      {},
      radio,
      make(
        'span',
        { class: 'row-text' },
        make('b', { id: `${id}-label` }, label),
        make('small', { id: `${id}-note` }, note),
      ),
    ),
  };
}

/** @param {Admin} admin */
export function inviteTab(admin) {
  const { client, allRoles } = admin;
  const list = new TokenList(client, 'INVITE');
  const roles = newRoleChoice(allRoles, 'member');
  const uses = select(
    'invite-uses',
    [1, 5, 25, 100].map((count) => [tn('{count} person', '{count} people', count), count]),
  );
  const lifetime = select(
    'invite-lifetime',
    [7, 1, 30].map((days) => [tn('{count} day', '{count} days', days), days * DAY_MS]),
  );
  const colleagues = kindOf('invite-colleagues', t('Colleagues'), t('What their roles allow'));
  const guests = kindOf('invite-guests', t('Guests'), t('Only the channels that you choose'));
  const kinds = make(
    'fieldset',
    { class: 'choices' },
    make('legend', {}, t('Who')),
    make('div', { class: 'field-pair' }, colleagues.element, guests.element),
  );
  const end = endDateField('invite-last-day');
  const picker = new ChannelPicker({
    client,
    max: CHANNELS_AT_ONCE_MAX,
    isOffered: ({ channelId, isPrivate }) => !isPrivate || admin.isMemberOf(channelId),
  });
  const summary = make('summary');
  const channels = make('details', { id: 'invite-channels', class: 'disclosure' }, summary, picker.element);
  const followKind = () => {
    const isGuest = guests.radio.checked;
    setText(summary, isGuest ? t('Their channels') : t('Channels to start in, beside the defaults'));
    roles.element.hidden = isGuest;
    end.element.hidden = !isGuest;
    end.control.disabled = !isGuest; // a hidden field must not fail the form's validation
    channels.open ||= isGuest;
  };
  colleagues.radio.checked = true;
  kinds.addEventListener('change', followKind);
  followKind();
  let changes = 0;
  const action = async () => {
    const isGuest = guests.radio.checked;
    const { channelIds } = picker;
    if (isGuest && channelIds.length === 0) throw new Error(t('Choose a channel. A guest without one sees nothing.'));
    if (!isGuest && roles.read().length === 0)
      throw new Error(t('Choose a role. An account without one can do nothing.'));
    const kind = isGuest ? { isGuest, guestUntilUnixMs: end.read() } : { roles: roles.read() };
    const settings = { ...kind, ...(channelIds.length > 0 && { channelIds }), ttlMs: lifetime.value };
    if (addresses?.isUsed) return addresses.send(settings).finally(() => list.load());
    const gift = isGuest
      ? t('It gives access only to the chosen channels.')
      : t('It gives these roles: {roles}.', { roles: commaList(roles.read()) });
    const askedAt = changes;
    const { code, expiresUnixMs } = await client.call(
      'CreateInvite',
      { ...settings, maxUses: Number(uses.value) },
      CALL_OPTIONS,
    );
    list.load();
    if (askedAt !== changes) return null;
    return secret(
      'invite-link',
      isGuest ? t('Invite link for guests') : t('Invite link'),
      inviteLink({ code, userId: '' }, client.hello?.publicUrl),
      sentences(gift, t('Copy it now. It works until {time}.', { time: timeText(expiresUnixMs) })),
    );
  };
  const usesField = field(t('Valid for|a number of people'), uses);
  const followAddresses = () => {
    usesField.hidden = addresses?.isUsed === true;
    setText(
      asking.querySelector('[type=submit]'),
      !addresses?.isUsed
        ? t('Create invite link')
        : addresses.count > 0
          ? tn('Send {count} invite', 'Send {count} invites', addresses.count)
          : t('Send invites'),
    );
  };
  /** @type {InviteAddresses | null} */
  const addresses = mail.isOn ? new InviteAddresses(client, followAddresses) : null;
  kinds.addEventListener('change', () => addresses?.setKind(guests.radio.checked));
  /** @type {HTMLFormElement} */
  const asking = form(
    { id: 'new-invite-form', submit: t('Create invite link'), action },
    addresses?.element ?? null,
    kinds,
    make('div', { class: 'field-pair' }, usesField, addresses?.languageField, field(t('Expires after'), lifetime)),
    roles.element,
    end.element,
    channels,
  );
  // A link that stayed would seem to give what the form says now.
  asking.addEventListener('change', () => {
    changes += 1;
    asking.querySelector('#invite-link')?.closest('.secret')?.remove();
  });
  if (addresses?.restore()) {
    guests.radio.checked = true;
    kinds.dispatchEvent(new Event('change'));
  }
  return [
    section(
      t('Invite people'),
      addresses
        ? t('Whoever opens an invite can create an account.')
        : t('Whoever opens the link can create an account, so send it privately.'),
      asking,
    ),
    section(t('Your open invites'), '', list.element),
  ];
}
