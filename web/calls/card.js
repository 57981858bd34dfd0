// Draws a call's message as <call-card>. Anybody can write a message that looks like one, so the card stays empty, and
// the text shown, until the cluster has confirmed the call. A card follows its call while it is in the document.
import { numberText, t } from '../languages/translate.js';
import { icon, make } from '../lib/dom.js';
import { duration } from '../lib/format.js';
import { CALL_OPTIONS, button } from '../lib/forms.js';
import { placeFocus } from '../lib/typing_focus.js';
import { avatar, nameElement } from '../people/names.js';
import { signal, watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { currentCall } from './current.js';
import { enterCall, mayCall } from './entry.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('../raftogram.js').Methods['GetCall'][1]['call']} Call */

const NAMED_MAX = 8;
const SEQUENCES_MAX = 100; // as in ReadCalls
const KNOWN_MAX = 500;

/** @type {Map<string, Call>} The last that was read, by message. A row that is built again has its height at once. */
const known = new Map();
/** @type {Map<string, {sequences: string[], calls: Promise<Call[]>}>} by channel, until the request is sent */
const batches = new Map();

/** @type {(parts: Parts, channelId: string, sequence: string) => Promise<Call | undefined>} */
async function readCall({ client }, channelId, sequence) {
  let batch = batches.get(channelId);
  if (!batch || batch.sequences.length === SEQUENCES_MAX) {
    /** @type {string[]} */
    const sequences = [];
    const send = async () => {
      batches.delete(channelId);
      return (await client.call('ReadCalls', { channelId, sequences }, CALL_OPTIONS)).calls;
    };
    batch = { sequences, calls: Promise.resolve().then(send) };
    batches.set(channelId, batch);
  }
  batch.sequences.push(sequence);
  return (await batch.calls).find((call) => call.sequence === sequence);
}

/** @param {Call | undefined} call */
const hasEnded = (call) => Number(call?.endedUnixMs) > 0;

/** @param {Call} call */
function titleOf(call) {
  if (!hasEnded(call))
    return call.ringingIds.length > 0 && call.attendeeIds.length < 2 ? t('Ringing…') : t('Call in progress');
  if (call.isMissed) return call.starterId === tab.name ? t('No answer') : t('Missed call');
  const seconds = Math.max(1, Math.round((Number(call.endedUnixMs) - Number(call.startedUnixMs)) / 1000));
  return t('Call ended after {duration}', { duration: duration(seconds) });
}

/** @param {string[]} userIds */
function peopleElement(userIds) {
  const more = userIds.length - NAMED_MAX;
  return make(
    'div',
    { class: 'call-card-people' },
    ...userIds.slice(0, NAMED_MAX).map((userId) => make('span', {}, avatar(userId), nameElement(userId))),
    more > 0 ? make('span', {}, `+${numberText(more)}`) : null,
  );
}

/** @type {(parts: Parts, channelId: string, call: Call) => {title: string, userIds: string[], state: string, joinId: string}} */
function lookOf(parts, channelId, call) {
  const isOver = hasEnded(call);
  const mayJoin = !isOver && mayCall(parts, channelId) && currentCall.value?.channelId !== channelId;
  return {
    title: titleOf(call),
    userIds: !isOver ? call.participants.map(({ userId }) => userId) : call.isMissed ? [] : call.attendeeIds,
    state: !isOver ? 'running' : call.isMissed ? 'missed' : 'ended',
    joinId: mayJoin ? call.callId : '',
  };
}

/** @type {(parts: Parts, card: HTMLElement) => (() => void)[]} Returns the functions that stop it. */
function followCall(parts, card) {
  const [channelId, sequence, time] = ['channel', 'sequence', 'time'].map((name) => card.getAttribute(name) ?? '');
  const key = JSON.stringify([tab.name, channelId, sequence, time]); // a channel's id can be used again
  /** @type {{value: Call | undefined}} */
  const shown = signal(known.get(key));
  const failures = signal(0);
  async function load() {
    const call = await readCall(parts, channelId, sequence);
    failures.value = 0;
    if (!call || hasEnded(shown.value) || Number(call.version) < Number(shown.value?.version)) return;
    shown.value = call;
    known.set(key, call);
    if (known.size > KNOWN_MAX) known.delete([...known.keys()][0]);
  }
  const join = button(t('Join call'), () => enterCall(parts, channelId, shown.value?.callId), 'button primary');
  const text = make('div', { class: 'call-card-text' });
  /** @param {ReturnType<typeof lookOf> | undefined} look */
  function draw(look) {
    if (!look) return;
    if (!card.contains(text)) card.replaceChildren(icon('phone'), text, join);
    card.dataset.state = look.state;
    text.replaceChildren(make('b', {}, look.title), look.userIds.length > 0 ? peopleElement(look.userIds) : '');
    if (!look.joinId && document.activeElement === join) placeFocus(card.closest('li'));
    join.hidden = !look.joinId;
  }
  // The polls are for a read that has failed, and for a channel that is not watched.
  const dueOf = () => {
    if (hasEnded(shown.value)) return null;
    const isPolled = failures.value > 0 || !parts.channels.isListed(channelId);
    return [parts.channels.about(channelId)?.callVersion, tab.confirmations, isPolled && tab.polls];
  };
  return [
    watch(dueOf, (isDue) => isDue && load().catch(() => (failures.value += 1))),
    watch(() => shown.value && lookOf(parts, channelId, shown.value), draw),
  ];
}

/** @param {Parts} parts */
export function defineCards(parts) {
  if (customElements.get('call-card')) return;
  customElements.define(
    'call-card',
    class extends HTMLElement {
      /** @type {(() => void)[]} */
      #stops = [];

      connectedCallback() {
        this.#stops = followCall(parts, this);
      }

      disconnectedCallback() {
        for (const stop of this.#stops) stop();
      }
    },
  );
}
