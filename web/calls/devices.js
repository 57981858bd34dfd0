// The microphone, camera and screen that a call captures, and the speaker that it plays on.
import { t } from '../languages/translate.js';
import { STORAGE_NAME } from '../lib/storage_name.js';
import { signal } from '../store/effects.js';

/**
 * @typedef {import('./pair.js').Source} Source
 * @typedef {'microphone' | 'camera' | 'speaker'} Choosable
 */

const CHOICES_KEY = `${STORAGE_NAME}.callDevices`;
const CAMERA = { width: { ideal: 640 }, height: { ideal: 360 }, frameRate: { ideal: 24 } };
const SCREEN = { width: { max: 1920 }, height: { max: 1200 }, frameRate: { max: 10 } };
const MISSING = ['NotFoundError', 'OverconstrainedError']; // not translated: names of exceptions

const INSECURE = t('Browsers allow the microphone and camera only over HTTPS. You can still listen.');
const PROBLEMS = {
  microphone: {
    refused: t('The microphone is blocked. Allow it in your browser’s settings for this site. You can still listen.'),
    missing: t('No microphone was found. You can still listen.'),
    failed: t('The microphone could not be started. Another app may be using it. You can still listen.'),
  },
  camera: {
    refused: t('The camera is blocked. Allow it in your browser’s settings for this site.'),
    missing: t('No camera was found.'),
    failed: t('The camera could not be started. Another app may be using it.'),
  },
};

export const canShareScreen = () => Boolean(navigator.mediaDevices?.getDisplayMedia);

/** @param {Source} source @param {Error} error */
function explainFailure(source, { name, message }) {
  if (!navigator.mediaDevices) return INSECURE;
  const isRefused = name === 'NotAllowedError';
  if (source !== 'screen') {
    const { refused, missing, failed } = PROBLEMS[source];
    if (isRefused) return refused;
    return MISSING.includes(name) ? missing : failed;
  }
  const isCancelled = isRefused && !message.includes('system'); // only the message tells it from a refusal by the OS
  return isCancelled
    ? ''
    : t('The screen could not be shared. Check that your system allows the browser to record it.');
}

/** @returns {Partial<Record<Choosable, string>>} */
function storedChoices() {
  try {
    return { ...JSON.parse(localStorage.getItem(CHOICES_KEY) ?? '{}') };
  } catch {
    return {};
  }
}

export class Devices {
  /** @type {{value: import('./pair.js').Tracks}} */
  tracks = signal({ microphone: null, camera: null, screen: null });
  /** Device ids. Without one, the system's default is used. */
  choices = signal(storedChoices());
  /** The id of the speaker to use: the chosen one while it is plugged in. */
  speaker = signal('');
  isMuted = signal(false);
  /** The system has taken the microphone away for now, as for a phone call. */
  isInterrupted = signal(false);
  /** Why there is no microphone. */
  microphoneProblem = signal('');
  #requests = { microphone: 0, camera: 0, screen: 0 };
  #closed = new AbortController();
  #tell;

  /** @param {(text: string) => void} tell */
  constructor(tell) {
    this.#tell = tell;
    navigator.mediaDevices?.addEventListener('devicechange', () => this.#findSpeaker(), {
      signal: this.#closed.signal,
    });
  }

  /** @param {Source} source */
  async start(source) {
    if (this.#closed.signal.aborted) return;
    this.#requests[source] += 1;
    const request = this.#requests[source];
    const isWanted = () => request === this.#requests[source];
    this.tracks.value[source]?.stop(); // a phone opens one camera at a time
    try {
      const [track] = (await this.#capture(source, isWanted)).getTracks();
      if (isWanted()) this.#use(source, track);
      else track.stop(); // the permission prompt has outlasted the wish
    } catch (/** @type {any} */ error) {
      if (!isWanted()) return;
      this.stop(source);
      if (source !== 'microphone') return this.#tell(explainFailure(source, error));
      this.microphoneProblem.value = explainFailure(source, error);
      this.isMuted.value = true;
    }
  }

  /** @param {Source} source */
  stop(source) {
    this.#requests[source] += 1;
    this.tracks.value[source]?.stop();
    this.tracks.value = { ...this.tracks.value, [source]: null };
  }

  /** @param {boolean} isMuted Unmuting asks again for a microphone that was refused or missing. */
  mute(isMuted) {
    this.isMuted.value = isMuted;
    const { microphone } = this.tracks.value;
    if (microphone) microphone.enabled = !isMuted;
    else if (!isMuted) this.start('microphone');
  }

  /** @param {Choosable} kind @param {string} deviceId */
  choose(kind, deviceId) {
    this.choices.value = { ...this.choices.value, [kind]: deviceId };
    try {
      localStorage.setItem(CHOICES_KEY, JSON.stringify(this.choices.value));
    } catch {
      // The choice then lasts for this call.
    }
    if (kind === 'speaker') this.#findSpeaker();
    if (kind === 'microphone' || (kind === 'camera' && this.tracks.value.camera)) this.start(kind);
  }

  close() {
    this.#closed.abort();
    for (const source of /** @type {Source[]} */ (Object.keys(this.#requests))) this.stop(source);
  }

  async #findSpeaker() {
    const all = await navigator.mediaDevices.enumerateDevices();
    const outputs = all.filter(({ kind }) => kind === 'audiooutput');
    this.speaker.value = outputs.find(({ deviceId }) => deviceId === this.choices.value.speaker)?.deviceId ?? '';
  }

  /** @param {Source} source @param {() => boolean} isWanted */
  async #capture(source, isWanted) {
    const { mediaDevices } = navigator;
    if (source === 'screen') return mediaDevices.getDisplayMedia({ video: SCREEN });
    const open = (/** @type {MediaTrackConstraints} */ which) =>
      mediaDevices.getUserMedia(source === 'camera' ? { video: { ...CAMERA, ...which } } : { audio: which });
    const exact = this.choices.value[source];
    try {
      return await open(exact ? { deviceId: { exact } } : {});
    } catch (/** @type {any} */ error) {
      if (!exact || !MISSING.includes(error.name) || !isWanted()) throw error;
      return open({}); // the chosen one is unplugged
    }
  }

  /** @param {Source} source @param {MediaStreamTrack} track */
  #use(source, track) {
    track.addEventListener('ended', () => this.tracks.value[source] === track && this.#lost(source));
    if (source === 'screen') track.contentHint = 'detail';
    if (source === 'microphone') {
      track.enabled = !this.isMuted.value;
      this.microphoneProblem.value = '';
      const noteInterruption = () => {
        this.isInterrupted.value = track.muted;
      };
      for (const event of ['mute', 'unmute']) track.addEventListener(event, noteInterruption);
      noteInterruption();
      this.#findSpeaker(); // browsers list speakers only once a microphone is allowed
    }
    this.tracks.value = { ...this.tracks.value, [source]: track };
  }

  /** @param {Source} source Another microphone takes over, but no other camera: it may show what the user does not expect. */
  #lost(source) {
    this.stop(source);
    if (source === 'microphone') this.start(source);
    if (source === 'camera') this.#tell(t('The camera was disconnected.'));
  }
}
