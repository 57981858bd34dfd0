// The private channels that a leaver owns and the bots' tokens that they have seen: lists them, and hands each over.
import { withoutControls } from '../lib/bidi.js';
import { confirmed } from '../lib/confirm.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, secret } from '../lib/forms.js';
import { nameElement } from '../people/names.js';
import { section } from '../lib/tabbed_dialog.js';
import { timeText } from '../lib/times.js';
import { whenConnected } from '../lib/connection.js';
import { chooseOwner } from './choose_owner.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Methods['ListHandovers'][1]} Listing */
/** @typedef {Listing['channels'][number]} OwnedChannel */
/** @typedef {Listing['botTokens'][number]} BotToken */

const MORE = t('There are more, which appear as you hand these over.');

/** @param {string} id */
function listPart(id) {
  const list = make('ul', { class: 'rows' });
  const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  return { list, status, element: make('div', { id, class: 'token-list', tabindex: '-1' }, list, status) };
}

/**
 * @param {string} label
 * @param {string} what
 * @param {() => unknown} action
 */
function rowButton(label, what, action, look = '') {
  const element = button(label, action, `button ${look}`);
  element.setAttribute('aria-label', t('{action}: {name}', { action: label, name: what }));
  return element;
}

/** @param {BotToken} botToken */
export const tokenLabel = ({ botId, token }) =>
  t('{token} of {bot}', { token: withoutControls(token.name) || t('Unnamed token'), bot: botId });

/**
 * @param {Client} client
 * @param {BotToken} botToken
 */
export const adoptToken = (client, { botId, token }) =>
  client.call('AdoptToken', { userId: botId, tokenId: token.tokenId }, CALL_OPTIONS);

export class Handovers {
  #client;
  #userId;
  #channels = listPart('leaver-channels');
  #tokens = listPart('leaver-tokens');
  #secrets = make('div'); // they outlast the rows
  tokenSection = section(
    t('Bots’ tokens that they created'),
    t(
      'They pause while the person is disabled. The person may have a copy, so a new token is safer than adopting one.',
    ),
    this.#tokens.element,
    this.#secrets,
  );

  /** @type {HTMLElement[]} */
  sections = [section(t('Private channels that they own'), '', this.#channels.element), this.tokenSection];

  /**
   * @param {Client} client
   * @param {string} userId
   */
  constructor(client, userId) {
    this.#client = client;
    this.#userId = userId;
    this.#load();
  }

  async #load() {
    try {
      const { channels, hiddenChannelCount, botTokens, hasMore } = await whenConnected(this.#channels.status, () =>
        this.#client.call('ListHandovers', { userId: this.#userId }, CALL_OPTIONS),
      );
      const hidden =
        hiddenChannelCount > 0
          ? tn(
              '{count} channel needs an admin with the permission to manage conversations.',
              '{count} channels need an admin with the permission to manage conversations.',
              hiddenChannelCount,
            )
          : '';
      this.#channels.list.replaceChildren(...channels.map((channel) => this.#channelRow(channel)));
      setText(this.#channels.status, hidden || (channels.length === 0 ? t('No channels.') : hasMore ? MORE : ''));
      this.#tokens.list.replaceChildren(...botTokens.map((token) => this.#tokenRow(token)));
      setText(this.#tokens.status, botTokens.length === 0 ? t('No tokens.') : hasMore ? MORE : '');
    } catch (error) {
      for (const { status } of [this.#channels, this.#tokens])
        setText(status, sentences(t('The list could not be loaded.'), describe(error)));
    }
  }

  /**
   * @param {ReturnType<typeof listPart>} part
   * @param {() => Promise<unknown>} change
   */
  async #attempt({ status, element }, change) {
    try {
      await change();
    } catch (error) {
      setText(status, describe(error));
      return;
    }
    element.focus(); // the button is about to go
    await this.#load();
  }

  /** @param {OwnedChannel} channel */
  #channelRow(channel) {
    const name = withoutControls(channel.name) || t('Unnamed channel');
    return make(
      'li',
      {},
      make(
        'div',
        { class: 'row-text' },
        make('bdi', {}, name),
        make('small', {}, tn('{count} member', '{count} members', channel.memberCount)),
      ),
      channel.successorId ? null : make('span', { class: 'tag' }, t('No member who can own it')),
      channel.memberCount > 1
        ? rowButton(t('Hand over'), name, () =>
            this.#attempt(this.#channels, () => chooseOwner(this.#client, channel, name)),
          )
        : null,
    );
  }

  /** @param {BotToken} botToken */
  #tokenRow(botToken) {
    const { botId, token, isCreatorKnown, isPaused } = botToken;
    const name = withoutControls(token.name) || t('Unnamed token');
    const what = tokenLabel(botToken);
    const time = timeText(token.createdUnixMs);
    return make(
      'li',
      {},
      make(
        'div',
        { class: 'row-text' },
        make('bdi', {}, name),
        nameElement(botId),
        make(
          'small',
          {},
          isCreatorKnown ? t('Created {time}', { time }) : t('Created {time}, perhaps by somebody else', { time }),
        ),
      ),
      isPaused ? make('span', { class: 'tag' }, t('Paused|webhook')) : null,
      isPaused ? rowButton(t('Adopt'), what, () => this.#attempt(this.#tokens, () => this.#adopt(botToken))) : null,
      rowButton(t('New token'), what, () => this.#renew(botToken)),
      rowButton(t('Revoke'), what, () => this.#attempt(this.#tokens, () => this.#revoke(botToken, what)), 'is-warning'),
    );
  }

  /** @param {BotToken} botToken */
  async #adopt(botToken) {
    const question = {
      title: t('Adopt {name}', { name: tokenLabel(botToken) }),
      text: t('The token works again, also for anybody who has a copy.'),
      action: t('Adopt'),
    };
    if (await confirmed(question)) await adoptToken(this.#client, botToken);
  }

  /**
   * Creates a token with the same name and lifetime.
   * @param {BotToken} botToken
   */
  async #renew({ botId, token: { name, createdUnixMs, expiresUnixMs } }) {
    const ttlMs = Math.max(0, Number(expiresUnixMs) - Number(createdUnixMs));
    try {
      const { token, tokenId } = await this.#client.call('CreateToken', { userId: botId, name, ttlMs }, CALL_OPTIONS);
      const shown = secret(
        `new-token-${tokenId}`,
        t('New token for {token} of {bot}', { token: withoutControls(name) || t('Unnamed token'), bot: botId }),
        token,
        t('Copy it now. It is not shown again.'),
      );
      this.#secrets.append(shown);
      shown.querySelector('input')?.focus();
    } catch (error) {
      setText(this.#tokens.status, describe(error));
    }
  }

  /**
   * @param {BotToken} botToken
   * @param {string} what
   */
  async #revoke({ token: { tokenId } }, what) {
    if (
      !(await confirmed({
        title: t('Revoke this token?'),
        quote: what,
        text: t('Programs that use it stop working at once.'),
        action: t('Revoke'),
      }))
    )
      return;
    await this.#client.call('RevokeToken', { tokenId }, CALL_OPTIONS).catch((error) => {
      if (error.reason !== 'TOKEN_NOT_FOUND') throw error;
    });
  }
}
