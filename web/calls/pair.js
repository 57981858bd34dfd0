// The connection to one other participant. Whoever joined later makes every offer, so offers never collide. Microphone,
// camera and screen each have a fixed transceiver, so only an ICE restart needs another round of offer and answer.
import { now } from '../client/timing.js';
import { isEqual, signal } from '../store/effects.js';
import { isRelayed, relayedOnly, withoutOrigin } from './candidates.js';
import { CANDIDATES_MAX, Signals, parseSignal } from './signals.js';

const SOURCES = /** @type {const} */ (['microphone', 'camera', 'screen']);

const SILENCE_MS = 1200; // a muted microphone sends packets too, so this long without any is a dead path
const FIRST_PATIENCE_MS = 6000; // for a round to connect; it doubles with each round that does not
const PATIENCE_MIN_MS = 2500;
const PATIENCE_MAX_MS = 20000;
const BROKEN_AFTER_MS = 6000;
const SPEECH_LEVEL = 0.02;
const SPEECH_HOLD_MS = 900;

// In bit/s. Each peer gets a copy of the video, so they share the total.
const BITRATES = { camera: { each: 800e3, total: 1600e3 }, screen: { each: 1200e3, total: 2400e3 } };

/**
 * @typedef {typeof SOURCES[number]} Source
 * @typedef {Record<Source, MediaStreamTrack | null>} Tracks
 *
 * @typedef {object} PairView
 * @property {'connecting' | 'connected' | 'broken'} link
 * @property {boolean} isSpeaking
 * @property {boolean} isSpokenTo this participant's own microphone picks up speech
 * @property {boolean} isMuted
 * @property {string[]} unheard
 */

/** @param {Source} source */
const kindOf = (source) => (source === 'microphone' ? 'audio' : 'video');

export class Pair {
  /** @type {{value: PairView}} */
  view = signal({ link: 'connecting', isSpeaking: false, isSpokenTo: false, isMuted: false, unheard: [] });
  /** @type {{value: Partial<Tracks>}} */
  received = signal({});
  #connection;
  #isOfferer;
  #isRelayOnly;
  #remote = parseSignal('{}');
  #settledRound = 0; // the last one that has both offer and answer
  /** @type {Set<string>} */
  #added = new Set();
  /** @type {{tracks: Partial<Tracks>, peerCount: number}} */
  #outgoing = { tracks: {}, peerCount: 1 };
  #steps = Promise.resolve();
  #patienceMs = FIRST_PATIENCE_MS;
  #packets = 0;
  #times = { packet: now(), well: now(), restart: 0, speech: -Infinity, ownSpeech: -Infinity };

  /**
   * @param {object} options
   * @param {boolean} options.isOfferer
   * @param {boolean} options.isRelayOnly
   * @param {RTCIceServer[]} options.iceServers
   * @param {(version: number, data: string) => Promise<void>} options.send
   */
  constructor({ isOfferer, isRelayOnly, iceServers, send }) {
    this.#isOfferer = isOfferer;
    this.#isRelayOnly = isRelayOnly;
    this.signals = new Signals(send);
    const iceTransportPolicy = isRelayOnly ? 'relay' : 'all';
    this.#connection = new RTCPeerConnection({ iceServers, iceTransportPolicy, bundlePolicy: 'max-bundle' });
    this.#connection.addEventListener('icecandidate', ({ candidate }) => candidate && this.#gathered(candidate));
    this.#connection.addEventListener('connectionstatechange', () => this.check());
    if (!isOfferer) return;
    // No setCodecPreferences(): Chromium cannot parse the offer that Firefox makes after it.
    for (const source of SOURCES) this.#connection.addTransceiver(kindOf(source));
    this.#enqueue(() => this.#offer());
  }

  /** @param {{version: number, data: string}} incoming */
  receive(incoming) {
    const state = this.signals.receive(incoming);
    if (!state) return;
    if (this.#remote.microphone === 'none') this.#times.packet = now();
    this.#remote = state;
    this.#show({ isMuted: state.microphone !== 'on', unheard: state.unheard });
    this.#enqueue(() => this.#negotiate());
  }

  /** @param {Tracks} tracks @param {number} peerCount */
  send(tracks, peerCount) {
    this.#outgoing = { tracks, peerCount };
    this.#enqueue(() => this.#attach());
  }

  /** Reads the statistics, and restarts ICE if the path is dead. The browser would take many seconds to notice that. */
  async check() {
    const report = await this.#connection.getStats().catch(() => null);
    if (!report || this.#connection.signalingState === 'closed') return;
    const [times, at] = [this.#times, now()];
    let packets = 0;
    report.forEach(({ type, kind, packetsReceived, audioLevel }) => {
      if (kind !== 'audio') return;
      if (type === 'inbound-rtp') packets += packetsReceived;
      if (type === 'inbound-rtp' && audioLevel > SPEECH_LEVEL) times.speech = at;
      if (type === 'media-source' && audioLevel > SPEECH_LEVEL) times.ownSpeech = at;
    });
    if (packets !== this.#packets) times.packet = at;
    this.#packets = packets;

    const isSilent = this.#remote.microphone !== 'none' && at - times.packet > SILENCE_MS;
    const isWell = this.#connection.connectionState === 'connected' && !isSilent;
    if (isWell) {
      times.well = at;
      times.restart = Math.min(times.restart, at + PATIENCE_MIN_MS);
      this.#patienceMs = PATIENCE_MIN_MS;
    }
    this.#askForRestart(!isWell && at >= times.restart);
    const trouble = at - times.well > BROKEN_AFTER_MS ? 'broken' : 'connecting';
    this.#show({
      link: isWell ? 'connected' : trouble,
      isSpeaking: isWell && at - times.speech < SPEECH_HOLD_MS,
      isSpokenTo: at - times.ownSpeech < SPEECH_HOLD_MS,
    });
  }

  close() {
    this.signals.close();
    this.#connection.close();
  }

  /** @param {Partial<PairView>} change */
  #show(change) {
    const next = { ...this.view.value, ...change };
    if (!isEqual(next, this.view.value)) this.view.value = next;
  }

  /** @param {() => Promise<void>} step If it fails, as on an invalid description, the pair is soon shown as broken. */
  #enqueue(step) {
    this.#steps = this.#steps.then(step).catch((error) => {
      if (this.#connection.signalingState !== 'closed') console.warn(error);
    });
  }

  /** @param {boolean} isNeeded */
  #askForRestart(isNeeded) {
    const { round } = this.signals.own;
    if (round === 0 || round !== this.#settledRound) return;
    if (!this.#isOfferer) this.signals.update({ wantsRestart: isNeeded });
    else if (isNeeded) this.#enqueue(async () => (this.signals.own.round === round ? this.#offer() : undefined));
  }

  async #offer() {
    const round = this.signals.own.round + 1;
    await this.#describe(round, await this.#connection.createOffer({ iceRestart: round > 1 }));
  }

  /**
   * Sends the description before any candidate is known, since gathering takes long if a relay is down.
   * @param {number} round
   * @param {RTCSessionDescriptionInit} description
   */
  async #describe(round, description) {
    const { sdp = '' } = description;
    this.signals.update({ round, sdp: this.#filtered(sdp), candidates: [], wantsRestart: false });
    await this.#connection.setLocalDescription(description);
  }

  /** @param {string} sdp */
  #filtered(sdp) {
    return this.#isRelayOnly ? relayedOnly(sdp) : sdp;
  }

  /** @param {RTCIceCandidate} gathered */
  #gathered({ candidate, usernameFragment }) {
    const { sdp, candidates } = this.signals.own;
    const isOfEarlierRound = usernameFragment && !sdp.includes(`a=ice-ufrag:${usernameFragment}`);
    if (!candidate || isOfEarlierRound || (this.#isRelayOnly && !isRelayed(candidate))) return;
    // Relayed candidates come last, and a device with many interfaces must leave room for them.
    if (candidates.length >= (isRelayed(candidate) ? CANDIDATES_MAX : CANDIDATES_MAX / 2)) return;
    this.signals.update({ candidates: [...candidates, this.#isRelayOnly ? withoutOrigin(candidate) : candidate] });
  }

  async #negotiate() {
    const { round, sdp, candidates, wantsRestart } = this.#remote;
    if (this.#isOfferer && round !== this.signals.own.round) return; // the answer is still to come
    if (sdp && round > this.#settledRound) await this.#settle(round, sdp);
    if (round === 0 || round !== this.#settledRound) return;
    for (const candidate of candidates) {
      const isAllowed = !this.#isRelayOnly || isRelayed(candidate);
      if (!isAllowed || this.#added.has(candidate) || this.#added.size >= CANDIDATES_MAX) continue;
      this.#added.add(candidate);
      this.#connection.addIceCandidate({ candidate, sdpMLineIndex: 0 }).catch(() => {}); // the others may do
    }
    if (this.#isOfferer && wantsRestart) await this.#offer();
  }

  /** @param {number} round @param {string} sdp the other's */
  async #settle(round, sdp) {
    const connection = this.#connection;
    await connection.setRemoteDescription({ type: this.#isOfferer ? 'answer' : 'offer', sdp: this.#filtered(sdp) });
    const transceivers = this.#transceivers();
    if (!this.#isOfferer) {
      for (const [, transceiver] of transceivers) transceiver.direction = 'sendrecv';
      await this.#describe(round, await connection.createAnswer());
    }
    this.#settledRound = round;
    this.#added.clear();
    this.#times.restart = now() + this.#patienceMs;
    this.#patienceMs = Math.min(PATIENCE_MAX_MS, 2 * this.#patienceMs);
    this.received.value = Object.fromEntries(transceivers.map(([source, { receiver }]) => [source, receiver.track]));
    await this.#attach();
  }

  /** @returns {[Source, RTCRtpTransceiver][]} A program may offer only the first, or the first two. */
  #transceivers() {
    const all = this.#connection.getTransceivers();
    return SOURCES.flatMap((source, i) => (all[i]?.receiver.track.kind === kindOf(source) ? [[source, all[i]]] : []));
  }

  async #attach() {
    const { tracks, peerCount } = this.#outgoing;
    for (const [source, { sender }] of this.#transceivers()) {
      const track = tracks[source] ?? null;
      if (sender.track !== track) await sender.replaceTrack(track);
      if (source === 'microphone' || !track) continue;
      const parameters = sender.getParameters();
      const [encoding] = parameters.encodings;
      const maxBitrate = Math.round(Math.min(BITRATES[source].each, BITRATES[source].total / peerCount));
      if (!encoding || encoding.maxBitrate === maxBitrate) continue;
      encoding.maxBitrate = maxBitrate;
      await sender.setParameters(parameters).catch(console.warn);
    }
  }
}
