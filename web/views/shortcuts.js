// Runs apps' shortcuts, and offers those for a message.
import { isPending, progressOf } from '../apps/buttons.js';
import { lineOf } from '../blocks/inline.js';
import { t } from '../languages/translate.js';
import { openDialog } from '../lib/dialog.js';
import { closeOnBackdrop, make, part } from '../lib/dom.js';
import { CALL_OPTIONS, button } from '../lib/forms.js';
import { avatar, nameElement } from '../people/names.js';
import { place, session } from '../store/state.js';

/** @typedef {import('../apps/bot_commands.js').Shortcut} Shortcut */

const KEY = 'shortcut';

/** @type {(sign: Node, title: Node | string, notes: (Node | string)[], action: () => unknown) => HTMLElement} It closes its dialog first. */
export function choiceRow(sign, title, notes, action) {
  const row = button(
    '',
    () => {
      row.closest('dialog')?.close();
      action();
    },
    'row-button',
  );
  row.append(
    sign,
    make(
      'span',
      { class: 'row-text' },
      make('b', { dir: 'auto' }, title),
      ...notes.flatMap((note) => (note ? [' ', make('small', { dir: 'auto' }, note)] : [])),
    ),
  );
  return make('li', {}, row);
}

export class Shortcuts {
  #parts;
  #told = '';

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** @type {(botId: string, shortcut: Shortcut, message?: {channelId: string, sequence: number}) => void} */
  run(botId, { callbackId }, message) {
    const {
      apps: { interactions },
      client,
    } = this.#parts;
    const request = { botId, callbackId, ...message };
    const key = KEY + JSON.stringify(request);
    if (isPending(interactions.lastOf(key))) return;
    interactions.act({ key, botId, channelId: place.channelId ?? '' }, (clientMessageId) =>
      client.call('RunShortcut', { ...request, clientMessageId }, CALL_OPTIONS),
    );
  }

  /** @type {(message: {channelId: string, sequence: number}, excerpt: string) => Promise<unknown>} Resolves when its dialog has closed. */
  offer(message, excerpt) {
    const rows = (session.apps ?? []).flatMap(({ botId, features }) =>
      features.shortcuts
        .filter(({ isForMessage }) => isForMessage)
        .map((shortcut) =>
          choiceRow(avatar(botId), lineOf(shortcut.name), [lineOf(shortcut.description), nameElement(botId)], () =>
            this.run(botId, shortcut, message),
          ),
        ),
    );
    const dialog = openDialog(
      'shortcuts-dialog',
      t('App shortcuts'),
      make('blockquote', { class: 'confirm-quote', dir: 'auto' }, excerpt),
      make(
        'p',
        { class: 'part-news', id: 'shortcuts-note' },
        t('The app will see this message, even if it is not in this conversation.'),
      ),
      make('ul', { class: 'app-rows' }, ...rows),
    );
    dialog.setAttribute('aria-describedby', 'shortcuts-note');
    closeOnBackdrop(dialog);
    return new Promise((done) => {
      dialog.addEventListener('close', done);
    });
  }

  /** A shortcut has no row of its own, and may be run from a phone's list of conversations. */
  refresh() {
    const { apps, sidebar } = this.#parts;
    const last = apps.interactions.lastOf(KEY);
    const text = last ? progressOf(last) : '';
    if (text !== this.#told && (text || part('sidebar-note-text').textContent === this.#told)) sidebar.tell(text);
    this.#told = text;
  }
}
