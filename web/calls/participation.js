// This tab's part in one call, from JoinCall to its end. It follows the call's list of participants, and keeps a pair with
// each of the others. Its requests go straight to the client, and never wait in the queue of offline actions.
import { isPassing } from '../client/errors.js';
import { now, sleep } from '../client/timing.js';
import { listText, sentences, t } from '../languages/translate.js';
import { explain } from '../lib/errors.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { Status } from '../raftogram.js';
import { follow, scope, signal } from '../store/effects.js';
import { session, tab } from '../store/state.js';
import { Devices } from './devices.js';
import { Pair } from './pair.js';
import { iceServersOf } from './relays.js';

/**
 * @typedef {import('../raftogram.js').Client} Client
 * @typedef {import('../raftogram.js').Methods['GetCall'][1]['call']} Call
 */

const CHECK_MS = 300;
const WAIT_TIMEOUT_MS = 13000; // a node responds within 10 s
const SIGNAL_TIMEOUT_MS = 2000;
const RETRY_MS = 250;
const CUT_OFF_MS = 30000; // as long as the cluster keeps a participant that it does not hear from
const CAMERAS_MAX = 4;
const FINAL_CODES = [Status.NOT_FOUND, Status.PERMISSION_DENIED, Status.FAILED_PRECONDITION, Status.INVALID_ARGUMENT];

/** @type {Record<string, string>} */
const REFUSALS = {
  CALL_FULL: t('The call is full. At most 8 people can take part.'),
  CALL_ENDED: t('The call has ended.'),
  CALLS_DISABLED: t('Calls are turned off on this server.'),
  TOO_MANY_CAMERAS: t('Four cameras are on already, which is the limit.'),
  SCREEN_IN_USE: t('Somebody else is sharing a screen.'),
};

/** @param {any} error */
const describe = (error) => REFUSALS[error.reason] ?? explain(error);

export class Participation {
  /** @type {{value: Call | null}} */
  call = signal(null);
  /** @type {{value: Map<string, Pair>}} by participant id */
  pairs = signal(new Map());
  /** Something that has happened, or why it has ended. */
  note = signal('');
  hasEnded = signal(false);
  /** The list of participants is too old to trust, so nothing is sent. */
  isCutOff = signal(false);
  participantId = '';
  userId = tab.name;
  devices = new Devices((text) => this.tell(text));
  #client;
  #ended = new AbortController();
  /** @type {import('./relays.js').Relay[]} */
  #relays = [];
  #confirmedAt = 0;
  #isAnnouncing = false;

  /** @param {Client} client @param {string} channelId */
  constructor(client, channelId) {
    this.#client = client;
    this.channelId = channelId;
  }

  /**
   * Resolves once the cluster has responded, and never fails.
   * @param {string} callId empty: join any call, or start one
   * @param {Promise<void>} earlier the previous join of this tab, which must not overtake this one
   */
  async join(callId, earlier) {
    if (!window.RTCPeerConnection) return this.#end(t('This browser cannot make calls.'));
    this.devices.start('microphone');
    await earlier;
    if (this.hasEnded.value) return;
    const requestId = crypto.getRandomValues(new Uint32Array(4)).join('-');
    try {
      const joined = await this.#client.call('JoinCall', { ...this.#caller, callId, requestId }, CALL_OPTIONS);
      this.participantId = joined.participantId;
      if (this.hasEnded.value) this.#sendLeave();
      else this.#begin(joined);
    } catch (error) {
      this.leave(sentences(t('You could not join the call.'), describe(error)));
    }
  }

  /** Releases the devices and connections at once, whether or not a node can be told. */
  leave(why = '') {
    if (this.hasEnded.value) return;
    this.#end(why);
    if (this.participantId) this.#sendLeave();
  }

  /** @param {string} text */
  tell(text) {
    this.note.value = text;
  }

  /** @param {'camera' | 'screen'} source The cluster decides, but this spares the user a prompt that leads nowhere. */
  startVideo(source) {
    const others = this.call.value?.participants.filter(({ participantId }) => participantId !== this.participantId);
    const cameraCount = others?.filter(({ hasCamera }) => hasCamera).length ?? 0;
    if (source === 'camera' && cameraCount >= CAMERAS_MAX) return this.tell(REFUSALS.TOO_MANY_CAMERAS);
    if (source === 'screen' && others?.some(({ hasScreen }) => hasScreen)) return this.tell(REFUSALS.SCREEN_IN_USE);
    this.tell('');
    this.devices.start(source);
  }

  get #caller() {
    return { channelId: this.channelId, userId: session.identity?.subject ? '' : this.userId };
  }

  get #participant() {
    return { ...this.#caller, participantId: this.participantId };
  }

  get #listed() {
    return this.call.value?.participants.find(({ participantId }) => participantId === this.participantId);
  }

  #sendLeave() {
    this.#client.call('LeaveCall', this.#participant, { retry: true, timeoutMs: CUT_OFF_MS }).catch(() => {});
  }

  /** @param {string} why */
  #end(why) {
    this.#ended.abort();
    this.devices.close();
    for (const pair of this.pairs.value.values()) pair.close();
    this.pairs.value = new Map();
    this.hasEnded.value = true;
    this.tell(why);
  }

  /** @param {import('../raftogram.js').Methods['JoinCall'][1]} joined */
  #begin({ call, relays, unrungIds }) {
    this.#relays = relays;
    this.#confirmedAt = now();
    this.#learn(call);
    if (unrungIds.length > 0) {
      const names = listText(unrungIds.map(nameText));
      this.tell(t('It does not ring for {names}, because you have called three times in ten minutes.', { names }));
    }
    const views = scope(() => {
      follow(() => this.#sendTracks());
      follow(() => this.#sendState());
      follow(() => this.#announceVideo());
      return {};
    });
    const timer = setInterval(() => this.#check(), CHECK_MS);
    this.#ended.signal.addEventListener('abort', () => {
      views.stop();
      clearInterval(timer);
    });
    this.#follow();
  }

  #check() {
    this.isCutOff.value = now() - this.#confirmedAt > CUT_OFF_MS;
    for (const pair of this.pairs.value.values()) pair.check();
  }

  // The client repeats a waiting WaitForCall on the next node as soon as its connection is lost.
  async #follow() {
    const options = { timeoutMs: WAIT_TIMEOUT_MS, signal: this.#ended.signal };
    while (!this.hasEnded.value) {
      const seen = [...this.pairs.value].map(([participantId, { signals }]) => ({
        participantId,
        version: signals.seen,
      }));
      const request = { ...this.#participant, callVersion: this.call.value?.version, seen };
      try {
        const { call, signals } = await this.#client.call('WaitForCall', request, options);
        if (this.hasEnded.value) return;
        // A node without a quorum may not know of a removal.
        if (this.#client.leader?.hasQuorum) this.#confirmedAt = now();
        if (call) this.#learn(call);
        const known = signals.filter(({ participantId }) => this.pairs.value.has(participantId));
        for (const each of known) this.pairs.value.get(each.participantId)?.receive(each);
        if (known.length < signals.length) await sleep(RETRY_MS); // it comes again, once its sender is listed
      } catch (/** @type {any} */ error) {
        if (this.hasEnded.value) return;
        if (FINAL_CODES.includes(error.code)) await this.#dropped(error);
        else await sleep(RETRY_MS);
      }
    }
  }

  /** @param {import('../raftogram.js').RaftogramError} error Ends the call first, and then finds out why. */
  async #dropped(error) {
    const wasAway = now() - this.#confirmedAt > CUT_OFF_MS;
    const dropped = t('You are no longer in the call.');
    if (error.reason !== 'NOT_IN_CALL') return this.leave(sentences(dropped, describe(error)));
    this.#end(dropped);
    const request = { channelId: this.channelId, sequences: [this.call.value?.sequence ?? 0] };
    const found = (await this.#client.call('ReadCalls', request, CALL_OPTIONS).catch(() => null))?.calls[0];
    const isElsewhere = found?.participants.some(({ userId }) => userId === this.userId);
    if (this.note.value !== dropped) return; // the user has closed it
    if (isElsewhere) this.tell(t('You have joined this call on another device or in another tab.'));
    else if (wasAway) this.tell(sentences(dropped, t('Your connection was lost for too long.')));
    else if (found?.isMissed) this.tell(t('No answer'));
    else this.tell(sentences(dropped, t('You were removed, or may no longer post in this conversation.')));
  }

  /** @param {Call} call */
  #learn(call) {
    if (this.hasEnded.value || Number(call.version) <= Number(this.call.value?.version ?? -1)) return;
    this.call.value = call;
    const { participants } = call;
    const ownIndex = participants.findIndex(({ participantId }) => participantId === this.participantId);
    const others = ownIndex < 0 ? [] : participants.filter((_, index) => index !== ownIndex);
    const pairs = new Map();
    for (const other of others) {
      const { participantId, isGuest } = other;
      const pair =
        this.pairs.value.get(participantId) ??
        new Pair({
          isOfferer: participants.indexOf(other) < ownIndex,
          isRelayOnly: isGuest || participants[ownIndex].isGuest,
          iceServers: iceServersOf(this.#relays),
          send: (version, data) => this.#signal({ participantId, version, data }),
        });
      pairs.set(participantId, pair);
    }
    for (const [participantId, pair] of this.pairs.value) if (!pairs.has(participantId)) pair.close();
    this.pairs.value = pairs;
  }

  /** @param {{participantId: string, version: number, data: string}} outgoing */
  async #signal(outgoing) {
    const client = this.#client;
    const sentAt = now();
    const options = { timeoutMs: SIGNAL_TIMEOUT_MS, signal: this.#ended.signal };
    try {
      await client.call('SendCallSignal', { ...this.#participant, signal: outgoing }, options);
    } catch (/** @type {any} */ error) {
      // A node that has lost power closes no connection, and the client would wait for its heartbeats much longer.
      const link = /** @type {any} */ (client)[Symbol.for('raftogram.link')]();
      const isMute = error.reason === 'TIMEOUT' && client.state === 'open' && link.lastHeard() < sentAt;
      if (isMute && client.nodes.length > 1) link.leave();
    }
  }

  // Video is sent only once the call lists it.
  #sendTracks() {
    const { microphone, camera, screen } = this.devices.tracks.value;
    const maySend = !this.isCutOff.value;
    const tracks = {
      microphone: maySend ? microphone : null,
      camera: maySend && this.#listed?.hasCamera ? camera : null,
      screen: maySend && this.#listed?.hasScreen ? screen : null,
    };
    for (const pair of this.pairs.value.values()) pair.send(tracks, this.pairs.value.size);
  }

  #sendState() {
    const { tracks, isMuted, isInterrupted } = this.devices;
    const isSending = tracks.value.microphone && !isInterrupted.value && !this.isCutOff.value;
    const whileSending = isMuted.value ? 'muted' : 'on';
    const microphone = isSending ? whileSending : 'none';
    const pairs = [...this.pairs.value];
    const unheard = pairs.filter(([, pair]) => pair.view.value.link === 'broken').map(([id]) => id);
    for (const [, pair] of pairs) pair.signals.update({ microphone, unheard });
  }

  /** Returns what SetCallMedia has to say, unless the call lists that already. */
  #videoChange() {
    const { camera, screen } = this.devices.tracks.value;
    const [listed, hasCamera, hasScreen] = [this.#listed, camera !== null, screen !== null];
    const isListed = listed?.hasCamera === hasCamera && listed.hasScreen === hasScreen;
    return !listed || isListed || this.hasEnded.value ? null : { hasCamera, hasScreen };
  }

  async #announceVideo() {
    let change = this.#videoChange();
    if (this.#isAnnouncing) return;
    this.#isAnnouncing = true;
    for (; change; change = this.#videoChange()) {
      try {
        const options = { signal: this.#ended.signal };
        this.#learn((await this.#client.call('SetCallMedia', { ...this.#participant, ...change }, options)).call);
      } catch (/** @type {any} */ error) {
        if (!isPassing(error) || error.reason in REFUSALS) this.#videoRefused(error);
        await sleep(4 * RETRY_MS);
      }
    }
    this.#isAnnouncing = false;
  }

  /** @param {import('../raftogram.js').RaftogramError} error */
  #videoRefused(error) {
    if (this.hasEnded.value || error.reason === 'NOT_IN_CALL') return;
    if (!this.#listed?.hasCamera && error.reason !== 'SCREEN_IN_USE') this.devices.stop('camera');
    if (!this.#listed?.hasScreen && error.reason !== 'TOO_MANY_CAMERAS') this.devices.stop('screen');
    this.tell(describe(error));
  }
}
