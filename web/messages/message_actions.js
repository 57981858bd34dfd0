// What can be done with a message, in the timeline and in a thread: its buttons and its menu, a long press, and keys
// while the user has moved the focus to the message.
import { browsePhotosOf, exportPhoto, photoAt } from '../files/attachments.js';
import { isOfInputMethod } from '../lib/composition.js';
import { confirmed } from '../lib/confirm.js';
import { byId, make } from '../lib/dom.js';
import { asStored } from '../link_previews/carried.js';
import { pickEmoji } from '../markup/emoji_picker.js';
import { cannotHover, onLongPress } from '../lib/long_press.js';
import { actionsOn } from './action_list.js';
import { leadsHere } from './message_links.js';
import { placeOf, threadHash, threadInAddress } from './message_rows.js';
import { excerptNodes, excerptText } from '../markup/excerpt.js';
import { codeToCopy } from '../markup/markdown.js';
import { messageExcerpt } from './excerpts.js';
import { nameText } from '../people/names.js';
import { onDemand } from '../lib/on_demand.js';
import { contentIn } from './content.js';
import { withPending } from './pending_changes.js';
import { authorOf, threads } from '../lib/story.js';
import { isInField, isShortcutAllowed, placeFocus } from '../lib/typing_focus.js';
import { isSingleKey } from '../lib/shortcuts.js';
import { sentences, t } from '../languages/translate.js';

const COPIED_MS = 1500;
const KEYS = { e: 'edit', r: 'reply', q: 'quote', t: 'thread', u: 'unread', '+': 'react', c: 'copy', f: 'forward', p: 'pin', s: 'save', Delete: 'delete' };

const sheet = ['../lib/dialogs.css', './action_sheet.css'].map((path) => new URL(path, import.meta.url));
const withSheet = onDemand(() => import('./action_sheet.js'), { sheet });
const withReactors = onDemand(() => import('./reactors_dialog.js'), { sheet });
const withJumpDialog = onDemand(() => import('./jump_dialog.js'));
const withVersionsDialog = onDemand(() => import('./versions_dialog.js'));

const askWhereToJump = (timeline) => withJumpDialog(({ showJumpDialog }) => showJumpDialog(timeline));

async function copyText(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Not over plain http, except from this machine.
    const field = make('textarea', { class: 'visually-hidden', 'aria-hidden': 'true' });
    field.value = text;
    const focused = document.activeElement;
    (focused?.closest('dialog') ?? document.body).append(field); // what is behind a dialog cannot be selected
    field.focus({ preventScroll: true });
    field.select();
    const isCopied = document.activeElement === field && document.execCommand('copy');
    field.remove();
    focused?.focus({ preventScroll: true });
    return isCopied;
  }
}

// The button says for a moment how it went.
export async function copyBy(button, text) {
  const isCopied = text !== undefined && await copyText(text);
  const outcome = isCopied ? t('Copied') : t('Not copied');
  if (button.dataset.says) return button.replaceChildren(outcome);
  const [label, ...children] = [button.getAttribute('aria-label'), ...button.childNodes];
  button.dataset.says = 'true';
  button.removeAttribute('aria-label');
  button.replaceChildren(outcome);
  setTimeout(() => {
    delete button.dataset.says;
    if (label !== null) button.setAttribute('aria-label', label);
    button.replaceChildren(...children);
  }, COPIED_MS);
}

// Code is also drawn in dialogs, previews and apps' views.
document.addEventListener('click', ({ target }) => {
  if (codeToCopy.has(target)) copyBy(target, codeToCopy.get(target)());
});

// The part of this page that a link names, as a pasted link to a message does; '' for any other.
const placeHere = (link) => (leadsHere(link) ? link.hash : '');

// With an account a reply goes to the thread. Without one it quotes.
function actionOfKey(key) {
  if (threads.areApart()) return key === 'r' ? 'thread' : KEYS[key];
  return key === 'q' ? 'reply' : KEYS[key];
}

const isPlainKey = (event) => !(isOfInputMethod(event) || event.ctrlKey || event.metaKey || event.altKey);
const viewOf = ({ transcript, message }) => withPending(transcript.viewOf(message), transcript.channelId, { withNewest: true });

function linkTo({ transcript, message }) {
  const { origin, pathname } = window.location;
  return `${origin}${pathname}${placeOf(transcript.channelId, message)}`;
}

export class MessageActions {
  #timeline;
  #rows;
  #composer;
  #change; // ({kind, targetSequence, text}) sends it
  #onFlag; // ('pin' or 'save', sequence) toggles it
  #onForward;
  #onRemind;
  #withViews;
  #versions;

  constructor({ timeline, composer, change, onFlag, onForward, onRemind, withViews }) {
    this.#withViews = withViews;
    this.#onRemind = onRemind;
    this.#onForward = onForward;
    this.#onFlag = onFlag;
    this.#timeline = timeline;
    this.#rows = timeline.rows;
    this.#composer = composer;
    this.#change = change;
    const app = byId('app');
    app.addEventListener('click', (event) => this.#clicked(event));
    app.addEventListener('keydown', (event) => this.#pressed(event));
    onLongPress(app, (target) => !isInField(target) && this.#rows.rowOf(target), (row, target) => this.#held(row, target));
    app.addEventListener('contextmenu', (event) => {
      const row = !event.defaultPrevented && event.target.closest('.reaction') && this.#rows.rowOf(event.target);
      if (!row) return;
      event.preventDefault();
      this.#held(row, event.target);
    });
    browsePhotosOf(timeline);
    // Only the message with the focus has its buttons in the order of the Tab key.
    for (const [type, tabIndex] of [['focusin', 0], ['focusout', -1]]) {
      app.addEventListener(type, ({ target }) => {
        const buttons = target.closest('.message')?.querySelectorAll(':scope > .actions > button') ?? [];
        for (const button of buttons) button.tabIndex = tabIndex;
      });
    }
    byId('timeline').addEventListener('keydown', (event) => {
      if (!isPlainKey(event)) return;
      if (isSingleKey(event, 'j') && isShortcutAllowed(event)) askWhereToJump(timeline);
      else if (event.key === 'ArrowUp' && event.target === event.currentTarget) timeline.focusMessage();
      else return;
      event.preventDefault();
    });
  }

  #clicked(event) {
    if (!event.target.closest('.message')) return;
    const link = event.target.closest('a[href]');
    if (link && placeHere(link) && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
      event.preventDefault();
      // The address may still name the message after the user has scrolled away from it.
      if (window.location.hash === placeHere(link)) window.dispatchEvent(new HashChangeEvent('hashchange'));
      else window.location.hash = placeHere(link);
      return;
    }
    const button = event.target.closest('button');
    const row = this.#rows.rowOf(button);
    if (row && button.dataset.reaction) this.#react(row, button.dataset.reaction);
    else if (row && button.dataset.action) this.#run(button.dataset.action, row, button);
  }

  #pressed(event) {
    const row = this.#rows.rowOf(event.target);
    const element = row?.element ?? event.target.closest('.message.is-private');
    if (!element || !isPlainKey(event) || isInField(event.target)) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const key = Object.keys(KEYS).find((name) => isSingleKey(event, name));
    if (step) {
      event.preventDefault();
      const next = step > 0 ? element.nextElementSibling : element.previousElementSibling;
      if (next) next.focus();
      else if (step > 0 && row?.thread) this.#timeline.dispatchEvent(new Event('reply'));
      else if (step > 0) this.#composer.focus();
    } else if (row && event.target === element && key && isShortcutAllowed(event)) {
      event.preventDefault();
      const action = actionOfKey(key);
      const button = element.querySelector(`.actions [data-action="${action}"]`) ?? element.querySelector('.actions [data-action="more"]');
      if (actionsOn(element).some((offered) => offered.action === action)) this.#run(action, row, button);
      else if (row.thread && key === 'r') this.#composer.focus();
    }
  }

  // `button`: the one that was used, or that of the menu; none if the action was chosen after a long press.
  #run(action, row, button) {
    const { sequence } = row;
    const { message, version } = viewOf(row);
    const { text = '' } = message;
    if (action === 'edit') this.#composer.edit({ sequence, text, hasFiles: message.files?.length > 0, version, linkPreviews: message.linkPreviews });
    else if (action === 'remove-preview') this.#removePreview(row, button.value);
    else if (action === 'reply' || action === 'quote') this.#composer.reply({ sequence, authorId: authorOf(message), text });
    else if (action === 'thread') this.#openThread(row);
    else if (action === 'react') this.#pick(row, button ?? row.element);
    else if (action === 'delete') this.#delete(row);
    else if (action === 'copy') copyBy(button, linkTo(row));
    else if (action === 'copy-text') copyBy(button, text);
    else if (action === 'more') withSheet((module) => this.#offer(row, module, { opener: button }));
    else if (action === 'reactors') this.#showReactors(row);
    else if (action === 'forward') this.#onForward({ channelId: row.transcript.channelId, view: viewOf(row), isCurrent: () => this.#isCurrent(row) });
    else if (action === 'remind') this.#onRemind(placeOf(row.transcript.channelId, row.message));
    else if (action === 'shortcut') this.#withViews(({ shortcuts }) => this.#asking(row, 'shortcuts-dialog', shortcuts.offer({ channelId: row.transcript.channelId, sequence }, excerptText(messageExcerpt(viewOf(row))))));
    else if (action === 'unread') this.#timeline.markUnread(row);
    else if (action === 'pin' || action === 'save') this.#onFlag(action, sequence);
    else if (action === 'jump') askWhereToJump(this.#timeline);
    else if (action === 'versions') this.#showVersions(row);
    else if (action === 'restore') this.#composer.insert(this.#rows.erasedText(row));
  }

  // Without an account, a reply belongs to the thread of what it quotes, unless it has replies of its own.
  #openThread(row) {
    const { threadSequence, targetSequence } = row.message;
    const root = Number(threadSequence ?? (!threads.areApart() && viewOf(row).replies.count === 0 && targetSequence)) || row.sequence;
    if (root === threadInAddress()) this.#timeline.dispatchEvent(new Event('reply'));
    else window.location.hash = threadHash(row.transcript.channelId, root);
  }

  // While a dialog is open, the channel may change and the message may go.
  #isCurrent({ transcript, message, sequence }) {
    return transcript.channelId === this.#timeline.channelId && sequence >= transcript.firstKept && !transcript.isDeleted(message);
  }

  // Resolves to the result of a dialog about a message. The dialog is closed if the message goes meanwhile.
  async #asking(row, dialogId, answer) {
    const check = () => { if (!this.#isCurrent(row)) byId(dialogId)?.close(); };
    this.#timeline.addEventListener('change', check);
    const result = await answer;
    this.#timeline.removeEventListener('change', check);
    return this.#isCurrent(row) ? result : null;
  }

  #showVersions(row) {
    withVersionsDialog(({ VersionsDialog }) => {
      this.#versions ??= new VersionsDialog(this.#timeline);
      if (this.#isCurrent(row)) this.#versions.show(row.sequence);
    });
  }

  #showReactors(row, first) {
    withReactors(({ showReactors }) => {
      if (this.#isCurrent(row) && !byId('reactors-dialog')) this.#asking(row, 'reactors-dialog', showReactors(viewOf(row).reactions, first));
    });
  }

  #held(row, target) {
    const reaction = target.closest('.reaction')?.dataset.reaction;
    if (reaction) this.#showReactors(row, reaction);
    else withSheet((module) => this.#offer(row, module, { photo: photoAt(target) }));
  }

  // A mouse gets a menu beside `opener`, and a finger a sheet.
  async #offer(row, { chooseInMenu, chooseInSheet, toast }, { photo, opener }) {
    if (!this.#isCurrent(row) || actionsOn(row.element).length === 0 || byId('action-sheet')?.open) return;
    const { message } = viewOf(row);
    const isMenu = opener?.isConnected && !cannotHover.matches;
    const choice = await this.#asking(row, 'action-sheet', isMenu ? chooseInMenu(row, viewOf(row), opener) : chooseInSheet(row, viewOf(row), photo));
    const copied = !isMenu && { copy: linkTo(row), 'copy-text': message.text }[choice?.action];
    if (copied) toast(await copyText(copied) ? t('Copied') : t('Not copied'));
    else if (choice?.verb) exportPhoto(photo, choice.verb);
    else if (choice?.reaction) this.#react(row, choice.reaction);
    else if (choice?.action) this.#run(choice.action, row, opener);
  }

  async #delete(row) {
    const { message } = viewOf(row);
    const isOwn = this.#rows.isByUser(row);
    placeFocus(row.element); // the dialog returns the focus here
    const isConfirmed = await this.#asking(row, 'confirm-dialog', confirmed({
      title: isOwn ? t('Delete your message?') : t('Delete the message of {name}?', { name: nameText(authorOf(message)) }),
      text: sentences(
        message.files?.length > 0 ? t('It is deleted for everybody, with its files. This cannot be undone.') : t('It is deleted for everybody. This cannot be undone.'),
        t('Forwards of it will be empty.'),
      ),
      quote: make('span', {}, ...excerptNodes(messageExcerpt(viewOf(row)))),
      action: t('Delete'),
    }));
    if (!isConfirmed) return;
    if (isOwn) this.#rows.keepErased(row, viewOf(row).message.text ?? '');
    this.#change({ kind: 'DELETE', targetSequence: row.sequence, text: '' });
  }

  // An edit that changes no text. A poll keeps its earlier text, which shows that the votes still hold.
  async #removePreview(row, url) {
    placeFocus(row.element);
    const question = { title: t('Remove the preview?'), text: t('It is removed for everybody. The link stays, and the message is marked as edited.'), action: t('Remove') };
    if (!await this.#asking(row, 'confirm-dialog', confirmed(question))) return;
    const { message, version } = viewOf(row);
    const { poll, linkPreviews } = contentIn(message);
    const kept = asStored(linkPreviews.filter((preview) => preview.url !== url));
    this.#change({ kind: 'EDIT', targetSequence: row.sequence, text: message.text, linkPreviews: kept, replaces: version, keepsEarlier: Boolean(poll) });
  }

  async #pick(row, anchor) {
    const emoji = await this.#asking(row, 'emoji-dialog', pickEmoji(anchor));
    if (!emoji) return;
    placeFocus(row.element);
    this.#react(row, emoji);
  }

  // Takes the own reaction back, or adds it. The outbox takes back one that is not stored yet.
  #react(row, text) {
    const mine = viewOf(row).reactions.find((other) => other.text === text)?.people.find((one) => this.#rows.isByUser({ message: one }));
    if (mine?.sequence) this.#change({ kind: 'DELETE', targetSequence: mine.sequence, text: '' });
    else this.#change({ kind: 'REACTION', targetSequence: row.sequence, text });
  }
}
