// The admin's view of mail: a test, and why the latest mails have failed.
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { emailInput } from './email_forms.js';
import { CALL_OPTIONS, describe, field, form } from '../lib/forms.js';
import { MAIL_OPTIONS } from './mailing.js';
import { section } from '../lib/tabbed_dialog.js';
import { timeText } from '../lib/times.js';
import { whenConnected } from '../lib/connection.js';
import { sentences, t } from '../languages/translate.js';

/** @param {{client: import('../raftogram.js').Client, ownUserId: string}} admin */
export function mailTab({ client, ownUserId }) {
  const list = make('ul', { class: 'rows', id: 'mail-failures' });
  const status = make('p', { class: 'part-note', id: 'mail-status', role: 'status' }, t('Loading…'));
  const load = async () => {
    try {
      const { failures, lastSentUnixMs } = await whenConnected(status, () =>
        client.call('GetMailStatus', {}, CALL_OPTIONS),
      );
      list.replaceChildren(
        ...failures.map(({ unixMs, purpose, userId, error }) =>
          make(
            'li',
            {},
            make(
              'div',
              { class: 'row-text' },
              make('bdi', {}, error),
              make(
                'small',
                {},
                [timeText(unixMs), purpose, userId && t('to {username}', { username: `@${userId}` })]
                  .filter(Boolean)
                  .join(' · '),
              ),
            ),
          ),
        ),
      );
      const last =
        Number(lastSentUnixMs) > 0 && t('The last mail was accepted {date}.', { date: timeText(lastSentUnixMs) });
      setText(status, sentences(failures.length === 0 ? t('None.|no failures') : t('Newest first.'), last));
    } catch (error) {
      setText(status, sentences(t('The list could not be loaded.'), describe(error)));
    }
  };
  const address = emailInput('test-mail-address');
  address.value = directory.account(ownUserId)?.email ?? '';
  const action = async () => {
    await client.call('TestMail', { email: address.value.trim() }, MAIL_OPTIONS).finally(load);
    return t('The mail server has accepted it. If it does not arrive, look in the spam folder.');
  };
  load();
  return [
    section(
      t('Send a test mail'),
      t('This server mails invites, password resets and missed messages.'),
      form({ id: 'test-mail-form', submit: t('Send test mail'), action }, field(t('To|recipient'), address)),
    ),
    section(t('Recent failures'), '', status, make('div', { class: 'token-list' }, list)),
  ];
}
