// Sets up a second factor in three steps: the password, the QR code, and the recovery codes.
import { codeInput, withCause } from './code_step.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, button, copyButton, field, form, passwordField, usernameHint } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { imported } from '../lib/download.js';
import { commaList, t } from '../languages/translate.js';

/**
 * @typedef {object} Setup
 * @property {import('../raftogram.js').Client} client
 * @property {string} userId
 * @property {() => void} onDone
 * @property {(...content: (Node | null)[]) => void} show
 */

const WHAT_ENDS = t(
  'Turning it on logs you out on your other devices, and ends your API tokens and reset links. IRC apps and scripts then need a new API token in place of your password.',
);
const NO_RESPONSE = t(
  'No response came, so your second factor may be on already. Enter the next code that the app shows, to get your recovery codes.',
);
const TOO_LATE = t(
  'Your second factor is already on. To get recovery codes, reload the page, remove it in your account’s settings and set it up again.',
);

/** @param {string} text */
const instruction = (text) => make('p', { class: 'part-note', tabindex: '-1' }, text);

/**
 * @param {Setup} setup
 * @param {string[]} codes
 */
function showRecoveryCodes({ userId, onDone, show }, codes) {
  const place = commaList([memory.organization?.name, window.location.host].filter(Boolean));
  const text = `${t('Recovery codes of {username} at {organization}. Each works once.', { username: userId, organization: place })}\n\n${codes.join('\n')}\n`;
  const list = make(
    'ul',
    { id: 'recovery-codes', dir: 'ltr', 'aria-label': t('Recovery codes') },
    ...codes.map((code) => make('li', {}, code)),
  );
  const download = button(t('Download|verb'), () => {
    const href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
    make('a', { href, download: `recovery-codes-${userId}-${window.location.hostname}.txt` }).click();
    URL.revokeObjectURL(href);
  });
  const saved = make(
    'label',
    { class: 'check' },
    make('input', { id: 'recovery-saved', type: 'checkbox', required: '' }),
    t('I have saved these codes'),
  );
  show(
    instruction(
      t(
        'Your second factor is on. If you lose your phone, each of these codes logs you in once. Save them now: they are not shown again.',
      ),
    ),
    make(
      'div',
      { class: 'secret' },
      list,
      make(
        'div',
        { class: 'field-row' },
        copyButton(text, () => window.getSelection()?.selectAllChildren(list)),
        download,
      ),
    ),
    form({ id: 'recovery-form', submit: t('Done'), action: async () => onDone() }, saved),
  );
}

/**
 * @param {Setup} setup
 * @param {{secret: string, uri: string}} begun
 */
async function showSecret(setup, begun) {
  const picture = await imported(() => import('./qr_code.js')).then(
    ({ drawQrCode }) => drawQrCode(begun.uri),
    () => null,
  );
  const key = make(
    'span',
    { id: 'factor-secret', translate: 'no', dir: 'ltr' },
    begun.secret.replace(/.{4}(?=.)/g, '$& '),
  );
  const code = codeInput('factor-code');
  const action = async () => {
    const { recoveryCodes } = await setup.client
      .call('ConfirmTotp', { code: code.value.replace(/\s/g, '') }, CALL_OPTIONS)
      .catch((error) => {
        code.select();
        if (error.outcomeUnknown) throw new Error(NO_RESPONSE);
        if (error.reason === 'SECOND_FACTOR_EXISTS') throw new Error(TOO_LATE);
        throw withCause(error);
      });
    showRecoveryCodes(setup, recoveryCodes);
  };
  setup.show(
    instruction(
      picture
        ? t('Scan this with an authenticator app or a password manager, and enter the code that it shows.')
        : t('Enter this key in an authenticator app or a password manager.'),
    ),
    picture && make('div', { id: 'factor-qr', role: 'img', 'aria-label': t('QR code of the key below') }, picture),
    make('a', { id: 'factor-link', class: 'text-button', href: begun.uri }, t('Open in an app on this device')),
    make(
      'div',
      { class: 'secret factor-key' },
      make('div', { class: 'row-text' }, make('b', {}, t('Key|second factor')), key),
      copyButton(begun.secret, () => window.getSelection()?.selectAllChildren(key)),
    ),
    form(
      { id: 'factor-confirm-form', submit: t('Turn on'), action },
      field(t('Code|second factor'), code, t('six digits')),
    ),
  );
}

/**
 * @param {Omit<Setup, 'show'>} options
 * @returns {HTMLElement}
 */
export function factorSetup(options) {
  const { client, userId } = options;
  const element = make('div', { class: 'factor-setup' });
  /** @type {Setup['show']} */
  const show = (...content) => {
    element.replaceChildren(...content.filter(Boolean));
    element.firstElementChild.focus();
  };
  const password = passwordField('factor-password', t('Your password'), 'current-password');
  const action = async () => {
    await showSecret(
      { ...options, show },
      await client.call('BeginTotp', { password: password.control.value }, CALL_OPTIONS).catch((error) => {
        if (error.reason === 'SECOND_FACTOR_EXISTS') options.onDone(); // in another tab
        throw error.reason === 'LOGIN_FAILED' ? new Error(t('The password is wrong.')) : error;
      }),
    );
  };
  element.append(
    make('p', { class: 'part-news', id: 'factor-warning' }, WHAT_ENDS),
    form({ id: 'factor-begin-form', submit: t('Continue'), action }, usernameHint(userId), password.element),
  );
  return element;
}
