// Lists an account's sessions, API tokens or invites, revokes them, and creates API tokens.
import { confirmed } from '../lib/confirm.js';
import { make, setText } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { CALL_OPTIONS, button, describe, field, form, input, secret, select } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { DAY_MS, timeText } from '../lib/times.js';
import { whenConnected } from '../lib/connection.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Token} Token */

const KINDS = {
  SESSION: { noun: 'session', began: 'Logged in', effect: 'The browser or program that uses it is logged out at once.' },
  API: { noun: 'API token', began: 'Created', effect: 'Programs that use it stop working at once.' },
  INVITE: { noun: 'invite', began: 'Created', effect: 'Its link stops working. Accounts that were created with it stay.' },
};

const NO_EXTERNAL_TOKENS = 'API tokens are turned off for people with single sign-on. Whoever runs your servers can allow them with auth.oidc.token_lifetime.';

export class TokenList {
  #client;
  #kind;
  #userId;
  #list = make('ul', { class: 'rows' });
  #status = make('p', { class: 'part-note', role: 'status' }, 'Loading…');
  /** @type {HTMLElement} */
  element = make('div', { class: 'token-list', tabindex: '-1' }, this.#list, this.#status);

  /**
   * @param {Client} client
   * @param {Token['kind']} kind
   * @param {string} [userId] the caller if absent
   */
  constructor(client, kind, userId = '') {
    this.#client = client;
    this.#kind = kind;
    this.#userId = userId;
    this.load();
  }

  async load() {
    try {
      const { tokens } = await whenConnected(this.#status, () => this.#client.call('ListTokens', { userId: this.#userId }, CALL_OPTIONS));
      const shown = tokens.filter(({ kind }) => kind === this.#kind).reverse().sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent));
      this.#list.replaceChildren(...shown.map((token) => this.#row(token)));
      setText(this.#status, shown.length === 0 ? `No ${KINDS[this.#kind].noun}s.` : '');
    } catch (error) {
      setText(this.#status, `The list could not be loaded. ${describe(error)}`);
    }
  }

  /** @param {Token} token */
  #row(token) {
    const began = `${KINDS[token.kind].began} ${timeText(token.createdUnixMs)}`;
    const ends = Number(token.expiresUnixMs) > 0 ? `expires ${timeText(token.expiresUnixMs)}` : 'never expires';
    const title = token.name || began;
    const uses = token.usesLeft ? ` · ${plural(token.usesLeft, 'use')} left` : '';
    const revoke = button('Revoke', () => this.#revoke(token), 'button is-warning');
    revoke.setAttribute('aria-label', `Revoke: ${title}`);
    return make('li', {},
      make('div', { class: 'row-text' }, make('bdi', {}, title),
        make('small', {}, token.name ? `${began} · ${ends}` : ends[0].toUpperCase() + ends.slice(1), uses)),
      token.isCurrent ? make('span', { class: 'tag is-good' }, 'This browser') : revoke);
  }

  /** @param {Token} token */
  async #revoke({ tokenId, kind }) {
    const { noun, effect } = KINDS[kind];
    if (!await confirmed({ title: `Revoke this ${noun}?`, text: effect, action: 'Revoke' })) return;
    try {
      await this.#client.call('RevokeToken', { tokenId }, CALL_OPTIONS);
    } catch (/** @type {any} */ error) {
      if (error.reason !== 'TOKEN_NOT_FOUND') {
        setText(this.#status, `It was not revoked. ${describe(error)}`);
        return;
      }
    }
    this.element.focus(); // the button is about to go
    await this.load();
  }
}

/**
 * A form for a new API token, and the list of the existing ones.
 * @param {Client} client
 * @param {string} note
 * @param {{userId?: string, isExternal?: boolean}} owner `userId` is a bot, or else it is the caller
 */
export function apiTokenSections(client, note, { userId = '', isExternal = false }) {
  const list = new TokenList(client, 'API', userId);
  const name = input('token-name', { required: '', autocomplete: 'off', placeholder: 'Deploy script', dir: 'auto' });
  const lifetime = select('token-lifetime', isExternal ? [['The longest time allowed', 0], ['1 day', DAY_MS]]
    : [['90 days', 90 * DAY_MS], ['30 days', 30 * DAY_MS], ['1 year', 365 * DAY_MS], ['Never', 0]]);
  const action = async () => {
    const { token, expiresUnixMs } = await client.call('CreateToken', { name: name.value.trim(), ttlMs: lifetime.value, userId }, CALL_OPTIONS).catch((error) => {
      throw error.reason === 'EXTERNAL_ACCOUNT' ? new Error(NO_EXTERNAL_TOKENS) : error;
    });
    name.value = '';
    list.load();
    return secret('token-secret', 'New token', token,
      `Copy it now. It is not shown again.${Number(expiresUnixMs) > 0 ? ` It works until ${timeText(expiresUnixMs)}.` : ''}`);
  };
  return [
    section('Create an API token', note, form({ id: 'token-form', submit: 'Create token', action },
      make('div', { class: 'field-pair' }, field('Token name', name), field('Expires after', lifetime)))),
    section('API tokens', '', list.element),
  ];
}
