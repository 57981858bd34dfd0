// Rings for direct calls. The cluster says whose devices ring, so an answer on one device stops all, and each change of
// a call is a reason to ask. The row never takes the focus: a key that is meant for the message box must not accept.
import { areNoticesOn } from '../channels/notice_settings.js';
import { showSystemNotice } from '../channels/system_notice.js';
import { sleep } from '../client/timing.js';
import { t } from '../languages/translate.js';
import { isAttended } from '../lib/attendance.js';
import { make, setText } from '../lib/dom.js';
import { explainWrite } from '../lib/errors.js';
import { CALL_OPTIONS, button } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { isShortcut } from '../lib/shortcuts.js';
import { ownRegistration } from '../lib/worker_registration.js';
import { isOutsideHours } from '../notifications/hours.js';
import { directory } from '../people/directory.js';
import { avatar, nameText } from '../people/names.js';
import { isQuiet } from '../people/status.js';
import '../push/shown.js';
import '../push/sounded.js';
import { isPassing } from '../raftogram.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { currentCall } from './current.js';
import { enterCall, loadEngine } from './entry.js';
import { showRow } from './ringing_rows.js';
import { soundUntil } from './ringing_sound.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('../raftogram.js').Methods['GetCall'][1]['call']} Call */

const RETRY_MS = 2000;
const FOCUS_KEYS = 'Shift+H'; // not translated: with Ctrl or Command

const { claimSound, closeNotices } = /** @type {any} */ (globalThis);

/** @type {Map<string, string>} of the direct conversations with a call */
let versions = new Map();
/** @type {Map<string, Ring>} By channel. One that has stopped stays, so that a late response does not start it again. */
const rings = new Map();

class Ring {
  #parts;
  #channelId;
  #end = new AbortController();
  #row = make('div', { class: 'banner ring', role: 'group', 'aria-label': t('Incoming call') });
  /** @type {Element | null} */
  #focusBefore = null;
  /** @type {Notification | null} */
  #notice = null;
  #owesNotice = false; // one has announced the call, and says so if it is missed

  /**
   * @param {Parts} parts
   * @param {string} channelId
   * @param {Call} call
   */
  constructor(parts, channelId, call) {
    this.#parts = parts;
    this.#channelId = channelId;
    this.call = call;
    const { signal } = this.#end;
    const timer = setTimeout(() => this.stop(), call.ringingMs); // also without a connection
    const stopWatching = watch(
      () => currentCall.value?.channelId === channelId,
      (isJoined) => isJoined && this.#answered(),
    );
    signal.addEventListener('abort', () => {
      clearTimeout(timer);
      stopWatching();
    });
    loadEngine().catch(() => {}); // accepting reports it
    this.#draw();
    this.#announce().catch(() => {});
  }

  get #address() {
    return `#${encodeURIComponent(this.#channelId)}`;
  }

  get #title() {
    const name = nameText(this.call.starterId);
    const isGroup = this.#parts.channels.about(this.#channelId)?.memberCount > 2;
    return isGroup ? t('{name} is calling you and others', { name }) : t('{name} is calling you', { name });
  }

  #draw() {
    const { signal } = this.#end;
    const accept = button(t('Accept'), () => this.#accept(), 'button primary');
    const decline = button(t('Decline'), () => this.#decline(), 'button danger');
    const title = make('span', {});
    const hint = make('span', { class: 'visually-hidden' }, ' ', t('Control+Shift+H moves to the buttons.'));
    this.#row.append(
      avatar(this.call.starterId),
      make('span', { class: 'ring-text', role: 'alert' }, title, hint),
      make('div', { class: 'ring-buttons' }, accept, decline),
    );
    signal.addEventListener(
      'abort',
      watch(
        () => this.#title,
        (text) => setText(title, text),
      ),
    );
    this.#row.addEventListener('focusin', (/** @type {any} */ { relatedTarget }) => {
      if (!this.#row.contains(relatedTarget)) this.#focusBefore = relatedTarget;
    });
    /** @param {KeyboardEvent} event */
    const onKey = (event) => {
      if (!isShortcut(event, FOCUS_KEYS)) return;
      event.preventDefault();
      accept.focus();
    };
    document.addEventListener('keydown', onKey, { signal });
    showRow(this.#row, signal);
  }

  async #announce() {
    const [channelId, { starterId, sequence }, { signal }] = [this.#channelId, this.call, this.#end];
    const [isBusy, isOff] = await Promise.all([
      isQuiet(tab.name),
      isOutsideHours(this.#parts.client),
      directory.load(starterId),
    ]);
    if (isBusy || isOff || memory.isMuted(channelId) || signal.aborted) return;
    soundUntil(signal).catch(() => {});
    if (isAttended() || !areNoticesOn()) return;
    const isShown = await claimSound({ channelId, sequence: Number(sequence), tag: channelId }); // by a tab, or by push
    if (isShown || signal.aborted) return;
    this.#owesNotice = true;
    this.#notify(this.#title, { body: t('Open the chat to answer.'), requireInteraction: true, renotify: true });
  }

  /** @type {(title: string, options: object) => void} */
  #notify(title, options) {
    this.#notice = showSystemNotice(title, { ...options, tag: this.#channelId, data: this.#address });
  }

  #accept() {
    this.#answered();
    // An open dialog may be about the conversation behind it.
    if (!document.querySelector('dialog:modal')) this.#parts.goTo(this.#channelId);
    enterCall(this.#parts, this.#channelId, this.call.callId);
  }

  #decline() {
    const { client, sidebar } = this.#parts;
    this.#answered();
    const userId = memory.subject ? '' : tab.name;
    client
      .call('DeclineCall', { channelId: this.#channelId, callId: this.call.callId, userId }, CALL_OPTIONS)
      .catch((error) => sidebar.tell(explainWrite(t('Your other devices may still ring.'), error)));
  }

  #answered() {
    this.#owesNotice = false;
    this.stop();
  }

  async stop() {
    if (this.#end.signal.aborted) return;
    const hasFocus = this.#row.contains(document.activeElement);
    this.#end.abort();
    if (hasFocus && this.#focusBefore instanceof HTMLElement) this.#focusBefore.focus();
    this.#notice?.close();
    closeNotices(await ownRegistration(), (/** @type {Notification} */ { data }) => data?.place === this.#address);
  }

  /** The conversation no longer has this call. */
  async finish() {
    this.stop();
    if (!this.#owesNotice || tab.isLocked) return;
    const request = { channelId: this.#channelId, sequences: [this.call.sequence] };
    const { calls } = await this.#parts.client.call('ReadCalls', request, CALL_OPTIONS).catch(() => ({ calls: [] }));
    if (calls[0]?.isMissed && !isAttended() && !tab.isLocked)
      this.#notify(t('Missed call from {name}', { name: nameText(this.call.starterId) }), { silent: true });
  }
}

/** @type {(parts: Parts, channelId: string, call: Call | undefined) => void} */
function take(parts, channelId, call) {
  const ring = rings.get(channelId);
  const isRinging = call !== undefined && call.ringingMs > 0 && call.ringingIds.includes(tab.name);
  if (ring && ring.call.callId === call?.callId) {
    if (!isRinging) ring.stop();
    return;
  }
  ring?.finish();
  rings.delete(channelId);
  if (isRinging) rings.set(channelId, new Ring(parts, channelId, call));
}

/** @type {(parts: Parts, channelId: string, version: string) => Promise<void>} */
async function ask(parts, channelId, version) {
  while (versions.get(channelId) === version) {
    try {
      const { call } = await parts.client.call('GetCall', { channelId }, CALL_OPTIONS);
      if (versions.get(channelId) === version) take(parts, channelId, call);
      return;
    } catch (/** @type {any} */ error) {
      if (!isPassing(error)) return;
      await sleep(RETRY_MS);
    }
  }
}

/** @type {(parts: Parts, current: Map<string, string>) => void} A channel's text changes when its call may have. */
export function followCalls(parts, current) {
  const before = versions;
  versions = current;
  for (const channelId of rings.keys()) if (!current.has(channelId)) take(parts, channelId, undefined);
  for (const [channelId, version] of current) if (before.get(channelId) !== version) ask(parts, channelId, version);
}
