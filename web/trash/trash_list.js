// The channels in the trash that the user can restore. It needs lib/dialogs.css.
import { openDialog } from '../lib/dialog.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, moreButton } from '../lib/forms.js';
import { labelOf, signOf, titleOf } from '../people/channel_names.js';
import { nameElement } from '../people/names.js';
import { deleteForGood, restoreChannel } from './trash.js';
import { whenConnected } from '../lib/connection.js';
import { locale, t, tParts } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/**
 * @typedef {object} Options
 * @property {import('../raftogram.js').Client} client
 * @property {(channel: Channel) => void} [onRestored]
 * @property {(channel: Channel) => boolean} [mayDelete] whether to offer "Delete now"
 */

const PAGE = 100;
const deadline = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });

/**
 * @param {Options} options
 * @returns {HTMLElement} loads its own rows
 */
export function trashList({ client, onRestored, mayDelete }) {
  const list = make('ul', {
    class: 'rows token-list',
    id: 'trash-list',
    tabindex: '-1',
    'aria-label': t('Channels in the trash'),
  });
  const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  const more = moreButton(t('Show more'), () => attempt(load));
  let afterChannelId = '';

  /** @param {() => Promise<unknown>} action */
  async function attempt(action) {
    problem.hidden = true;
    setText(status, list.childElementCount === 0 ? t('Loading…') : '');
    try {
      await action();
    } catch (error) {
      setText(status, '');
      setText(problem, describe(error));
      problem.hidden = false;
      problem.scrollIntoView({ block: 'nearest' });
    }
  }

  /** @param {import('../raftogram.js').Methods['ListTrash'][1]['channels'][number]} trashed */
  function rowOf({ channel, trashedBy, deleteUnixMs }) {
    const { channelId, isPrivate } = channel;
    const name = titleOf(channel, '') || channelId;
    const label = labelOf({ name, isPrivate });
    /** @param {string} outcome */
    const done = (outcome) => {
      list.focus(); // the button goes
      row.remove();
      setText(status, outcome);
    };
    /** @type {(text: string, look: string, run: () => Promise<unknown>) => HTMLElement} */
    const action = (text, look, run) => {
      const element = button(text, () => attempt(run), look);
      element.setAttribute('aria-label', t('{action}: {name}', { action: text, name: label }));
      return element;
    };
    const restore = async () => {
      const restored = await restoreChannel(client, channelId);
      done(t('{channel} was restored.', { channel: label }));
      onRestored?.(restored);
    };
    const erase = async () => {
      // Somebody may have restored the channel since this list was loaded.
      const outcome = await deleteForGood(client, { channelId, label }, { onlyFromTrash: true });
      if (outcome)
        done(
          outcome === 'deleted'
            ? t('{channel} was deleted permanently.', { channel: label })
            : t('{channel} was restored or deleted meanwhile.', { channel: label }),
        );
    };
    const row = make(
      'li',
      {},
      signOf(channel, ''),
      make(
        'span',
        { class: 'row-text' },
        make('b', { dir: 'auto' }, name),
        ' ',
        trashedBy ? make('small', {}, ...tParts('Deleted by {name}', { name: nameElement(trashedBy) })) : null,
        ' ',
        make('small', {}, t('Kept until {date}', { date: deadline.format(Number(deleteUnixMs)) })),
      ),
      mayDelete?.(channel) ? action(t('Delete now'), 'text-button', erase) : null,
      action(t('Restore'), 'button', restore),
    );
    return row;
  }

  async function load() {
    if (document.activeElement === more) list.focus();
    more.hidden = true;
    const { channels, hasMore } = await whenConnected(status, () =>
      client.call('ListTrash', { afterChannelId, limit: PAGE }, CALL_OPTIONS),
    );
    list.append(...channels.map(rowOf));
    afterChannelId = channels.at(-1)?.channel.channelId ?? afterChannelId;
    more.hidden = !hasMore;
    setText(status, list.childElementCount === 0 && !hasMore ? t('The trash has nothing that you can restore.') : '');
  }

  attempt(load);
  return make('div', {}, list, problem, status, more);
}

/** @param {Options} options */
export function openTrash({ onRestored, ...options }) {
  /** @param {Channel} channel */
  const restored = (channel) => {
    dialog.close();
    onRestored?.(channel);
  };
  const dialog = openDialog(
    'trash-dialog',
    t('Trash'),
    make(
      'p',
      { class: 'part-note' },
      t('Deleted channels that you manage. Restoring one brings back its messages, files, members and webhooks.'),
    ),
    trashList({ ...options, onRestored: restored }),
  );
}
