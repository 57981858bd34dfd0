// What can be done with a message: the buttons in it, the picker for reactions, and keys while the
// message has the focus.
import { isOfInputMethod } from './composition.js';
import { byId, make, setText } from './dom.js';
import { fullTime } from './format.js';
import { textNodes } from './message_view.js';

export const EMOJI = ['👍', '❤️', '😂', '🎉', '😮', '😢', '👀', '✅'];
const COPIED_MS = 1500;
const KEYS = { e: 'edit', r: 'reply', '+': 'react', c: 'copy', Delete: 'delete' };

async function copyText(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Not over plain http, except from this machine.
    const field = make('textarea', { class: 'visually-hidden', 'aria-hidden': 'true' });
    field.value = text;
    document.body.append(field);
    field.select();
    const isCopied = document.execCommand('copy');
    field.remove();
    return isCopied;
  }
}

// The button says for a moment how it went.
async function copyBy(button, text) {
  const isCopied = await copyText(text);
  if (button.dataset.says) return;
  const [label, ...children] = [button.getAttribute('aria-label'), ...button.childNodes];
  button.dataset.says = 'true';
  button.removeAttribute('aria-label');
  button.replaceChildren(isCopied ? 'Copied' : 'Not copied');
  setTimeout(() => {
    delete button.dataset.says;
    if (label !== null) button.setAttribute('aria-label', label);
    button.replaceChildren(...children);
  }, COPIED_MS);
}

// The part of this page that a link names, as a pasted link to a message does; '' for any other.
function placeHere(link) {
  const { origin, pathname, hash } = new URL(link.href);
  return origin === window.location.origin && pathname === window.location.pathname ? hash : '';
}

export class MessageActions {
  #list = byId('messages');
  #timeline;
  #composer;
  #change; // ({kind, targetSequence, text}) sends it
  #picker = null;

  constructor({ timeline, composer, change }) {
    this.#timeline = timeline;
    this.#composer = composer;
    this.#change = change;
    this.#list.addEventListener('click', (event) => this.#clicked(event));
    this.#list.addEventListener('keydown', (event) => this.#pressed(event));
    // Only the message with the focus has its buttons in the order of the Tab key.
    for (const [type, tabIndex] of [['focusin', 0], ['focusout', -1]]) {
      this.#list.addEventListener(type, ({ target }) => {
        const buttons = target.closest('#messages > li')?.querySelectorAll(':scope > .actions > button') ?? [];
        for (const button of buttons) button.tabIndex = tabIndex;
      });
    }
    byId('timeline').addEventListener('keydown', (event) => {
      if (event.target !== event.currentTarget || event.key !== 'ArrowUp' || event.altKey) return;
      event.preventDefault();
      this.#timeline.focusMessage();
    });
    document.addEventListener('click', (event) => {
      if (this.#picker && !this.#picker.contains(event.target) && !event.target.closest?.('[data-action="react"]')) this.#closePicker();
    });
  }

  #clicked(event) {
    const link = event.target.closest('a[target]');
    if (link && placeHere(link) && !event.ctrlKey && !event.metaKey) {
      event.preventDefault();
      window.location.hash = placeHere(link);
      return;
    }
    const button = event.target.closest('button');
    const element = event.target.closest('#messages > li');
    if (!button || !element) return;
    if (button.dataset.copies) copyBy(button, button.parentElement.querySelector('code').textContent);
    else if (button.dataset.reaction) this.#react(element, button.dataset.reaction);
    else if (button.dataset.action) this.run(button.dataset.action, element, button);
  }

  #pressed(event) {
    const element = event.target.closest('#messages > li');
    if (!element || isOfInputMethod(event) || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === 'Escape' && this.#picker) {
      this.#closePicker();
      element.focus();
      return;
    }
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && !this.#picker) {
      event.preventDefault();
      const next = step > 0 ? element.nextElementSibling : element.previousElementSibling;
      if (next) next.focus();
      else if (step > 0) this.#composer.focus();
    } else if (event.target === element && KEYS[event.key]) {
      event.preventDefault();
      const button = element.querySelector(`.actions [data-action="${KEYS[event.key]}"]`);
      if (button) this.run(KEYS[event.key], element, button);
    }
  }

  run(action, element, button) {
    const sequence = Number(element.dataset.sequence);
    const view = this.#timeline.viewOf(sequence);
    if (!view) return;
    if (action === 'edit') this.#composer.edit({ sequence, text: view.message.text ?? '' });
    else if (action === 'reply') this.#composer.reply({ sequence, authorId: view.message.authorId, text: view.message.text ?? '' });
    else if (action === 'react') this.#openPicker(element, button);
    else if (action === 'delete') this.#delete(element, sequence, view);
    else if (action === 'copy') copyBy(button, this.#timeline.linkTo(sequence));
    else if (action === 'versions') this.#showVersions(view);
    else if (action === 'restore') this.#composer.insert(this.#timeline.erasedText(sequence));
  }

  #delete(element, sequence, view) {
    this.#timeline.keepErased(sequence, view.message.text ?? '');
    element.focus();
    this.#change({ kind: 'DELETE', targetSequence: sequence, text: '' });
  }

  // Takes the own reaction back, or adds it.
  #react(element, text) {
    const sequence = Number(element.dataset.sequence);
    const mine = this.#timeline.ownReaction(sequence, text);
    this.#closePicker();
    if (mine) this.#change({ kind: 'DELETE', targetSequence: mine, text: '' });
    else this.#change({ kind: 'REACTION', targetSequence: sequence, text });
  }

  #openPicker(element, button) {
    const wasHere = this.#picker?.parentElement === element;
    this.#closePicker();
    if (wasHere) return;
    this.#picker = make('div', { class: 'picker', role: 'group', 'aria-label': 'Choose a sign' },
      ...EMOJI.map((sign) => make('button', { type: 'button', 'data-reaction': sign }, sign)));
    this.#picker.addEventListener('keydown', (event) => {
      const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
      if (!step) return;
      event.preventDefault();
      const signs = [...this.#picker.children];
      signs[(signs.indexOf(document.activeElement) + step + signs.length) % signs.length].focus();
    });
    element.append(this.#picker);
    button.setAttribute('aria-expanded', 'true');
    this.#picker.firstChild.focus();
    this.#picker.scrollIntoView({ block: 'nearest' });
  }

  #closePicker() {
    if (!this.#picker) return;
    const element = this.#picker.parentElement;
    const hadFocus = this.#picker.contains(document.activeElement);
    this.#picker.remove();
    this.#picker = null;
    const button = element?.querySelector('[data-action="react"]');
    button?.setAttribute('aria-expanded', 'false');
    if (hadFocus) element?.focus();
  }

  #showVersions({ versions }) {
    byId('versions-list').replaceChildren(...versions.map(({ timestampUnixMs, text }) => make('li', {},
      make('time', {}, fullTime(new Date(Number(timestampUnixMs)))),
      make('div', { class: 'text', dir: 'auto' }, ...textNodes(text ?? '', '')))));
    byId('versions-dialog').showModal();
  }
}
