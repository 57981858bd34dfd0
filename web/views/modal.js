// One stack of an app's modals, as one dialog. The views below the top keep what was entered into them.
import { newClientMessageId } from '../raftogram.js';
import { progressOf } from '../apps/buttons.js';
import { SILENCE_MS } from '../apps/interactions.js';
import { openAppDialog } from '../blocks/app_dialog.js';
import { wordNodes } from '../blocks/inline.js';
import { parseObject, textOf } from '../blocks/json.js';
import { Surface } from '../blocks/surface.js';
import { t } from '../languages/translate.js';
import { isOfInputMethod } from '../lib/composition.js';
import { confirmed } from '../lib/confirm.js';
import { whenConnected } from '../lib/connection.js';
import { icon, make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { UNHELD } from '../lib/held_calls.js';
import { memory } from '../lib/memory.js';
import { afterChange } from '../store/effects.js';
import { slices, tab } from '../store/state.js';

/** @typedef {import('./view_feed.js').View} View */
/** @typedef {import('../apps/interactions.js').Trigger} Trigger */
/**
 * @typedef {object} Page
 * @property {View} view
 * @property {import('../blocks/json.js').Json} content
 * @property {Surface} surface
 * @property {AbortController} closing keeps a call that waits for the connection from being sent
 */
/**
 * @typedef {object} Attempt
 * @property {string} key
 * @property {string} clientMessageId
 * @property {import('../apps/interactions.js').Interaction['state']} state
 * @property {boolean} isSubmission
 * @property {unknown} [error]
 */

const LABEL_EMOJI_MAX = 24;
const KEEP_MS = 5 * 60000; // a stack closes after 55 minutes without a use
const KEEP_CHECK_MS = 30000;
const ACKNOWLEDGED_MS = 1000;
const STILL_SENT = t('The form is sent: the app may still act on it after you close it.');

/** @type {(element: HTMLElement, text: string) => void} */
const setWords = (element, text) => element.replaceChildren(...wordNodes(text, { left: LABEL_EMOJI_MAX }));

const newCallId = () => `${memory.browserId}-${newClientMessageId()}`;

/** The next keys may be those of a password or a message, which the app must not get. */
function isBusyElsewhere() {
  const field = /** @type {HTMLInputElement | null} */ (
    document.querySelector(':is(input, textarea):focus:not(.blocks *)')
  );
  return Boolean(field?.value || document.querySelector('dialog:modal:not(.app-dialog)'));
}

export class Modal {
  #options;
  /** @type {Page[]} */
  #pages = [];
  /** @type {Set<string>} closed here, which the cluster may not know yet */
  #closedIds = new Set();
  /** @type {View[]} as the cluster has them */
  #views = [];
  #version = 0;
  #keptAtMs = Date.now();
  #isEnded = false;
  #isSent = false; // the app has all that was entered
  /** @type {Attempt | undefined} the latest */
  #attempt;
  #title = make('h2', { dir: 'auto' });
  #body = make('div', { class: 'app-body', tabindex: '-1' });
  #status = make('p', { class: 'bot-progress', role: 'status' });
  #problem = make('p', { class: 'block-error', role: 'alert', dir: 'auto', hidden: '' });
  #cancel = button('', () => this.#back());
  #submit = make('button', { type: 'submit', class: 'button primary', dir: 'auto' });
  #dialog;
  #isInterrupting = isBusyElsewhere();

  /** @param {{client: import('../raftogram.js').Client, trigger: Trigger, botId: string, channelId: string, controller: AbortController, onStored: (trigger: Trigger) => void}} options */
  constructor(options) {
    this.#options = options;
    const corner = Object.assign(
      button('', () => this.#dialog.close(), 'icon-button'),
      { ariaLabel: t('Close') },
    );
    corner.append(icon('close'));
    const form = make(
      'form',
      { class: 'app-form', novalidate: '' },
      this.#body,
      make('div', { class: 'app-foot' }, this.#problem, this.#status, this.#cancel, this.#submit),
    );
    form.addEventListener('submit', (/** @type {Event} */ event) => {
      event.preventDefault();
      const page = this.#top;
      if (this.#submit.hidden || this.#submit.ariaDisabled || !page.surface.validate()) return;
      this.#send(page, { operation: 'SUBMIT', values: page.surface.values() });
    });
    form.addEventListener('input', () => {
      this.#isSent = false;
    });
    this.#dialog = openAppDialog(options.botId, this.#title, form, corner);
    // A browser lets a page refuse only every other `cancel`.
    this.#dialog.addEventListener('keydown', (event) => {
      if (event.key === 'Escape' && !isOfInputMethod(event)) this.#escape(event);
    });
    this.#dialog.addEventListener('cancel', (event) => {
      if (event.cancelable) this.#escape(event);
    });
    const timer = setInterval(() => this.#keep().catch(() => {}), KEEP_CHECK_MS);
    const stopWatching = afterChange(
      () => slices.channels.has(options.channelId),
      () => this.#closeIfLost().catch(() => {}),
    );
    this.#dialog.addEventListener('close', () => {
      clearInterval(timer);
      stopWatching();
      options.controller.abort();
      if (this.#pages.length > 0) this.#close('CLEAR');
    });
  }

  get #top() {
    return this.#pages[this.#pages.length - 1];
  }

  /** @type {(views: View[], version: number) => void} */
  show(views, version) {
    if (version !== this.#version) this.#update(views, version);
  }

  /** @type {(views: View[], version: number) => void} */
  #update(views, version) {
    if (version < this.#version || this.#isEnded || this.#closedIds.has(views[0].viewId)) return;
    this.#version = version;
    this.#views = views;
    const before = this.#top?.view;
    this.#pages = views.filter(({ viewId }) => !this.#closedIds.has(viewId)).map((view) => this.#pageOf(view));
    const { view, surface } = this.#top;
    const { isSubmission, state } = this.#attempt ?? {};
    // A change that has crossed a submission is no response to it.
    const isUnstored = isSubmission && (state === 'sending' || state === 'failed');
    const isAnswer = isSubmission && !isUnstored && !view.isSubmitted;
    if (isAnswer || view.viewId !== before?.viewId || (view.hash !== before.hash && !view.isSubmitted && !isUnstored))
      this.#attempt = undefined;
    if (isAnswer && view.errors) this.#isSent = false;
    this.#draw();
    if (isAnswer || view.errors !== (before?.errors ?? ''))
      this.#complain(surface.reject(view.isSubmitted ? {} : parseObject(view.errors)).join(' '));
  }

  /** @param {boolean} isByApp The stack is gone. What was typed and not sent stays, so that it can be copied. */
  end(isByApp) {
    this.#isEnded = true;
    if ((isByApp && this.#isSent) || !this.#pages.some(({ surface }) => surface.isDirty)) {
      this.#dialog.close();
      return;
    }
    this.#attempt = undefined;
    this.#draw();
    this.#complain(t('This form can no longer be sent. Copy what you want to keep.'));
  }

  /** Leaving a channel that stays readable does not end a form, so the cluster decides. */
  async #closeIfLost() {
    const { client, trigger, channelId } = this.#options;
    if (slices.channels.has(channelId)) return;
    const { views } = await whenConnected(null, () => client.call('GetViews', { trigger }, UNHELD));
    if (views.length === 0) this.#dialog.close();
  }

  /** @param {View} view */
  #pageOf(view) {
    const { botId, channelId } = this.#options;
    const known = this.#pages.find((other) => other.view.viewId === view.viewId);
    /** @type {Page} */
    const page = known ?? {
      view,
      content: {},
      closing: new AbortController(),
      surface: new Surface({ botId, channelId, send: (use) => this.#send(page, use) }),
    };
    if (known?.view.content !== view.content) {
      page.content = parseObject(view.content);
      page.surface.show({ blocks: page.content.blocks });
    }
    return Object.assign(page, { view });
  }

  #draw() {
    const {
      content: { title, submit, close },
      surface,
    } = this.#top;
    const isStacked = this.#pages.length > 1;
    setWords(this.#title, textOf(title) || t('Form'));
    setWords(this.#submit, textOf(submit));
    setWords(this.#cancel, textOf(close) || (isStacked ? t('Back') : t('Cancel')));
    this.#submit.hidden = !textOf(submit) || this.#isEnded;
    this.#cancel.hidden = !submit && !close && !isStacked;
    this.#showProgress();
    const isOther = !surface.element.isConnected;
    if (isOther) {
      this.#body.replaceChildren(this.#title, surface.element);
      this.#body.scrollTop = 0;
      this.#complain('');
    }
    const isAdrift = document.activeElement === this.#body || document.activeElement?.matches('body, [hidden]');
    if ((isOther || isAdrift) && (this.#isInterrupting || !surface.focus())) this.#body.focus();
  }

  /** @param {string} text */
  #complain(text) {
    setText(this.#problem, text);
    this.#problem.hidden = text === '';
  }

  #showProgress() {
    const { state = 'answered', error, isSubmission } = this.#attempt ?? {};
    this.#status.dataset.state = state;
    setText(
      this.#status,
      progressOf({ state, error, botId: this.#options.botId }) +
        (isSubmission && state === 'silent' ? ` ${STILL_SENT}` : ''),
    );
    this.#submit.ariaDisabled = isSubmission && (state === 'sending' || state === 'waiting') ? 'true' : null;
  }

  /** @type {(page: Page, use: {operation?: 'SUBMIT', values: string}) => Promise<boolean>} A held call's alert would be behind the dialog. */
  async #send({ view: { viewId }, closing: { signal } }, use) {
    const { client, onStored } = this.#options;
    const [key, last] = [JSON.stringify([viewId, use]), this.#attempt];
    if (last?.key === key && (last.state === 'sending' || last.state === 'waiting')) return true; // a double click
    const clientMessageId = last?.key === key && last.state === 'failed' ? last.clientMessageId : newCallId();
    /** @type {Attempt} */
    const attempt = { key, clientMessageId, state: 'sending', isSubmission: use.operation === 'SUBMIT' };
    if (!this.#submit.ariaDisabled) this.#attempt = attempt;
    this.#isSent = true;
    this.#showProgress();
    try {
      const trigger = await whenConnected(this.#status, async () => {
        await this.#repeatCloses();
        return client.call('UseView', { viewId, ...use, clientMessageId }, { ...UNHELD, signal });
      });
      attempt.state = 'waiting';
      if (attempt.isSubmission) this.#reread(attempt).catch(() => {});
      onStored(trigger);
      for (const ms of [ACKNOWLEDGED_MS, SILENCE_MS]) setTimeout(() => this.#check(attempt, trigger, ms), ms);
    } catch (error) {
      Object.assign(attempt, { state: 'failed', error });
      this.#isSent = false;
    }
    this.#showProgress();
    return attempt.state === 'waiting';
  }

  /** @param {Attempt} attempt The app's response may have been shown before the call returned. */
  async #reread(attempt) {
    if (attempt !== this.#attempt || this.#top.view.isSubmitted) return;
    const { client, trigger } = this.#options;
    const { views, version } = await client.call('GetViews', { trigger }, UNHELD);
    if (attempt === this.#attempt && views.length > 0) this.#update(views, Number(version));
  }

  /** @type {(attempt: Attempt, trigger: Trigger, ms: number) => Promise<void>} An app may acknowledge an element, and change nothing. */
  async #check(attempt, trigger, ms) {
    if (attempt !== this.#attempt || attempt.state !== 'waiting' || !this.#dialog.open) return;
    const asked = attempt.isSubmission
      ? null
      : await this.#options.client.call('GetInteraction', trigger, { timeoutMs: SILENCE_MS }).catch(() => null);
    if (asked?.isAcknowledged) attempt.state = 'answered';
    else if (ms === SILENCE_MS) attempt.state = 'silent';
    this.#showProgress();
  }

  /** @param {Event} event */
  async #escape(event) {
    event.preventDefault();
    const page = this.#top;
    const isAgreed =
      !page.surface.isDirty ||
      (await confirmed({
        title: t('Leave this form?'),
        text: t('What you have entered will be lost.'),
        action: t('Leave|a form'),
      }));
    if (isAgreed && page === this.#top) this.#back();
  }

  #back() {
    this.#close(this.#top.content.clear_on_close === true ? 'CLEAR' : 'CLOSE');
    if (this.#pages.length > 0) this.#draw();
    else this.#dialog.close();
  }

  /** @param {'CLOSE' | 'CLEAR'} operation It takes effect here at once. If the call fails, the views expire. */
  #close(operation) {
    const { viewId } = this.#top.view;
    if (!this.#isEnded) whenConnected(null, () => this.#report(viewId, operation)).catch(() => {});
    for (const { view, closing } of this.#pages.splice(operation === 'CLEAR' ? 0 : -1)) {
      this.#closedIds.add(view.viewId);
      closing.abort();
    }
    this.#attempt = undefined;
  }

  /** The cluster takes a submission only from the top of its stack, and keeps the whole stack. */
  async #repeatCloses() {
    for (const { viewId } of this.#views) if (this.#closedIds.has(viewId)) await this.#report(viewId, 'CLOSE');
  }

  /** By the wall clock, because timers stand still while the device sleeps. */
  async #keep() {
    if (this.#isEnded || !tab.isConnected) return;
    await this.#repeatCloses();
    if (Math.abs(Date.now() - this.#keptAtMs) < KEEP_MS) return;
    await this.#report(this.#top.view.viewId, 'KEEP');
    this.#keptAtMs = Date.now();
  }

  /** @type {(viewId: string, operation: 'CLOSE' | 'CLEAR' | 'KEEP') => Promise<unknown>} */
  #report(viewId, operation) {
    return this.#options.client.call('UseView', { viewId, operation, clientMessageId: newCallId() }, UNHELD);
  }
}
