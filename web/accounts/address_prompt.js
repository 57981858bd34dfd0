// Asks a person whose address is missing or unconfirmed to confirm one, until they do or decline for this login.
import { part, setText } from '../lib/dom.js';
import { mail } from '../mail/mail.js';
import { loadSession, saveSession } from './session.js';
import { t } from '../languages/translate.js';

export class AddressPrompt {
  #namedAddress = '';

  /** @param {() => void} openForm */
  constructor(openForm) {
    part('address-prompt-button').addEventListener('click', openForm);
    part('address-prompt-close').addEventListener('click', () => {
      const session = loadSession();
      if (session) saveSession({ ...session, dismissedAddress: this.#namedAddress });
      part('address-prompt').hidden = true;
    });
  }

  get isShown() {
    return !part('address-prompt').hidden;
  }

  /** @param {import('../raftogram.js').User} user who is logged in */
  show({ email, isEmailConfirmed, isExternal }) {
    const { offeredEmail, dismissedAddress } = loadSession() ?? {};
    const canConfirm = !isExternal || offeredEmail !== undefined;
    // No password guards the address of single sign-on, so its owner is told of one that the provider does not name.
    const isOther = isExternal && isEmailConfirmed && email?.toLowerCase() !== offeredEmail?.toLowerCase();
    this.#namedAddress = isOther ? (email ?? '') : '';
    const isDismissed = dismissedAddress === this.#namedAddress;
    const [request, label] =
      email || offeredEmail
        ? [
            isExternal
              ? t('Confirm your email address, so that you hear of missed messages.')
              : t('Confirm your email address, so that you can reset a forgotten password.'),
            t('Confirm…'),
          ]
        : [
            isExternal
              ? t('Add your email address, so that you hear of missed messages.')
              : t('Add your email address, so that you can reset a forgotten password.'),
            t('Add…'),
          ];
    part('address-prompt').hidden =
      !mail.isOn || !canConfirm || isDismissed || !(isOther || isEmailConfirmed === false);
    setText(
      part('address-prompt-text'),
      isOther ? t('Your missed messages are mailed to {email}.', { email }) : request,
    );
    setText(part('address-prompt-button'), isOther ? t('Change…') : label);
  }
}
