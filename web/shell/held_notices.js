// Shows that a call of lib/held_calls.js waits, and reports those whose tab has ended meanwhile.
import { newClientMessageId } from '../raftogram.js';
import { alertWith } from '../compose/send_alerts.js';
import { confirmed } from '../lib/confirm.js';
import { WAITING } from '../lib/connection.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { askForRecentLogin } from '../accounts/recent_login.js';
import { EXPECTED_MS, holdCalls } from '../lib/held_calls.js';
import { LABELS } from '../lib/held_methods.js';
import { memory } from '../lib/memory.js';
import { reportObstacle } from '../lib/obstacle.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { sentences, t } from '../languages/translate.js';
import { explainWrite } from '../lib/errors.js';
import { sleep } from '../client/timing.js';

/** @typedef {{id: string, method?: string, label: string, isSent?: boolean}} Note all that is stored of a call; `label` is for other releases */

const NOTES_MAX = 50;
const REPLY_MS = 1500; // for other tabs to name their calls

/** @type {Set<string>} the notes that are known to have a tab */
const claimed = new Set();
/** @type {Map<string, () => void>} cancels each call of this tab */
const own = new Map();
const tabs = new BroadcastChannel('raftogram.held');
/** @type {() => Note[]} */
const notes = () => memory.heldCalls;
/** @type {(label: string, sentence: string) => string} */
const about = (label, sentence) => `${label} – ${sentence}`;

/**
 * Modal, so that the form below is still there for the result. The calls of one form share it.
 * @type {(label: string, cancel: () => void) => HTMLDialogElement}
 */
function showDialog(label, cancel) {
  /** @type {HTMLDialogElement} */
  const dialog =
    document.querySelector('#held-dialog[open]') ??
    make(
      'dialog',
      { id: 'held-dialog', 'aria-labelledby': 'held-title', 'aria-describedby': 'held-text' },
      make('h2', { id: 'held-title' }, WAITING),
      make('p', { id: 'held-text' }, about(label, t('This continues once the connection is back. Keep the app open.'))),
      make(
        'menu',
        {},
        make(
          'li',
          {},
          button(t('Cancel'), () => dialog.close()),
        ),
      ),
    );
  dialog.addEventListener('close', () => {
    dialog.remove();
    if (!dialog.returnValue) cancel();
  });
  dialog.addEventListener('keydown', (event) => event.stopPropagation()); // shortcuts would close the form
  if (!dialog.open) document.body.appendChild(dialog).showModal();
  return dialog;
}

/** @type {import('../lib/held_calls.js').Notify} */
function notify({ method, label, isOfBot, isAnonymous, cancel }) {
  const id = newClientMessageId();
  /** @type {HTMLElement | undefined} */
  let element;
  /** @param {Note[]} note */
  const store = (...note) => {
    if (!isAnonymous) memory.heldCalls = [...notes().filter((other) => other.id !== id), ...note].slice(-NOTES_MAX);
  };
  const hide = () => {
    if (element instanceof HTMLDialogElement) element.close('begun');
    element?.remove();
  };
  let agreed = { atMs: Date.now(), dialogs: [...document.querySelectorAll('dialog:modal:not(#held-dialog)')] };
  own.set(id, cancel);
  store({ id, method, label });
  return {
    show() {
      if (element?.isConnected) return;
      if (isAnonymous) reportObstacle(); // the page's own connection waits for this login, and dials no more
      element = isOfBot ? alertWith(about(label, WAITING), t('Cancel'), cancel) : showDialog(label, cancel);
      if (isOfBot) element.lastChild?.remove(); // “Dismiss” would be taken for cancelling
    },
    async reconfirm(warning) {
      if (Date.now() - agreed.atMs < EXPECTED_MS && agreed.dialogs.every((dialog) => dialog.matches(':modal')))
        return false;
      hide();
      if (
        !(await confirmed({
          title: t('Do you still want this?'),
          text: sentences(about(label, t('It had to wait for the connection.')), warning),
          action: t('Continue'),
        }))
      )
        cancel();
      agreed = { atMs: Date.now(), dialogs: [] };
      return true;
    },
    begin() {
      if (element && !isAnonymous && !notes().some((note) => note.id === id)) cancel(); // it was reported while this tab was suspended
      store({ id, method, label, isSent: true });
      hide();
    },
    end(error) {
      own.delete(id);
      store();
      if (isOfBot && element && error && error.reason !== 'CANCELLED')
        alertWith(about(label, explainWrite(t('That did not work.'), error))); // the user may be elsewhere by now
    },
  };
}

async function reportEnded() {
  const suspects = new Set(
    notes()
      .map(({ id }) => id)
      .filter((id) => !own.has(id)),
  );
  if (suspects.size === 0) return;
  claimed.clear();
  tabs.postMessage(null);
  await sleep(REPLY_MS);
  if (tab.isLocked) return;
  const isEnded = (/** @type {Note} */ { id }) => suspects.has(id) && !claimed.has(id);
  const texts = notes()
    .filter(isEnded)
    .map(({ method = '', label, isSent }) =>
      about(
        LABELS.get(method) ?? label,
        isSent
          ? t('This may not have happened: the app was closed before a server responded.')
          : t('This did not happen: the app was closed before a server responded.'),
      ),
    );
  memory.heldCalls = notes().filter((note) => !isEnded(note));
  for (const text of new Set(texts)) alertWith(text);
}

/** @param {import('../app.js').Parts} parts */
export function startHeldCalls({ client }) {
  holdCalls(client, notify);
  askForRecentLogin(client);
  tabs.onmessage = ({ data }) => {
    if (data) claimed.add(data);
    else for (const id of own.keys()) tabs.postMessage(id);
  };
  watch(
    () => tab.isLocked,
    (isLocked) => {
      if (isLocked) own.forEach((cancel) => cancel());
    },
  );
  watch(() => [memory.subject, tab.isLocked, tab.isConnected], reportEnded);
}
