// The dialog that lists the apps, each with its global shortcuts.
import { lineOf } from '../blocks/inline.js';
import { t } from '../languages/translate.js';
import { openDialog } from '../lib/dialog.js';
import { closeOnBackdrop, icon, make } from '../lib/dom.js';
import { avatar, nameElement } from '../people/names.js';
import { follow, untracked } from '../store/effects.js';
import { session } from '../store/state.js';
import { choiceRow } from './shortcuts.js';

/** @type {(parts: import('../app.js').Parts, views: import('./views.js').Views) => void} */
export function openAppList({ apps }, { home, shortcuts }) {
  /** @param {import('../apps/bot_commands.js').App} app */
  const rowsOf = ({ botId, features }) => [
    choiceRow(avatar(botId), nameElement(botId), [lineOf(features.description)], () => home.open(botId)),
    ...features.shortcuts
      .filter(({ isForMessage }) => !isForMessage)
      .map((shortcut) =>
        choiceRow(icon('shortcut'), lineOf(shortcut.name), [lineOf(shortcut.description)], () =>
          shortcuts.run(botId, shortcut),
        ),
      ),
  ];
  const list = make('ul', { class: 'app-rows' });
  const dialog = openDialog(
    'apps-dialog',
    t('Apps'),
    make('p', { class: 'part-note' }, t('Open an app, or run one of its shortcuts.')),
    list,
  );
  closeOnBackdrop(dialog);
  dialog.addEventListener(
    'close',
    follow(() => {
      const listed = session.apps ?? [];
      list.replaceChildren(...untracked(() => listed.flatMap(rowsOf)));
    }),
  );
  apps.commands.loadApps();
}
