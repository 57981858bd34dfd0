// Records a voice message, with a bar in the message box. Whatever ends it, the microphone is released, and the sound
// becomes a file of the draft unless the user has discarded it.
import { clock } from './clock.js';
import { icon, make, setText } from '../lib/dom.js';
import { t } from '../languages/translate.js';

/** @typedef {'discard' | 'keep' | 'send'} Ending */
/**
 * @typedef {object} Host
 * @property {(file: File, ending: Ending) => unknown} onRecorded the file has `durationMs`
 * @property {(words: string) => void} tell
 */

const DURATION_MS_MAX = 5 * 60 * 1000;
const DURATION_MS_MIN = 300; // a shorter one is a slip of the finger, and may have no sound at all
const TICK_MS = 200;
const BITS_PER_SECOND = 48000;
// Every browser plays AAC. Chromium on Linux puts Opus into MP4, and Firefox records no MP4.
const TYPES = ['audio/mp4;codecs=mp4a.40.2', 'audio/mp4', 'audio/webm;codecs=opus'];
const FAILED = t('The microphone could not be started. Another app may be using it.');
/** @type {Record<string, string>} */
const PROBLEMS = {
  NotAllowedError: t('The microphone is blocked. Allow it in your browser’s settings for this site.'),
  NotFoundError: t('No microphone was found.'),
};

const isTouch = window.matchMedia('(pointer: coarse)'); // there the focus would open a keyboard

/** @param {Event} event */
const askBeforeLeaving = (event) => event.preventDefault();

export class Recorder {
  #host;
  #closing = new AbortController();
  /** @type {MediaStream | undefined} */
  #stream;
  /** @type {MediaRecorder | undefined} */
  #recorder;
  /** @type {Ending} */
  #ending = 'keep';
  #startedAtMs = 0;
  #durationMs = 0;
  #timer = 0;
  #time = make('span', { class: 'recorder-time', role: 'timer' }, t('Waiting for the microphone…'));
  #stop = this.#button(icon('stop'), t('Stop and listen'), 'keep');
  /** @type {HTMLElement} */
  #element = make(
    'div',
    { class: 'recorder', role: 'group', 'aria-label': t('Record voice message') },
    this.#button(icon('delete'), t('Discard recording'), 'discard'),
    this.#time,
    this.#stop,
    this.#button(icon('send'), t('Send voice message'), 'send'),
  );

  /** @param {Host} host */
  constructor(host) {
    this.#host = host;
  }

  get isOpen() {
    return !this.#closing.signal.aborted;
  }

  /** @param {HTMLElement} field of the message box, below which the bar is shown */
  async start(field) {
    field.after(this.#element);
    this.#closing.signal.addEventListener('abort', () => {
      const hasFocus = this.#element.contains(document.activeElement);
      this.#element.remove();
      if (hasFocus && !isTouch.matches) field.focus();
    });
    const mimeType = TYPES.find((type) => window.MediaRecorder?.isTypeSupported(type));
    if (!window.isSecureContext) return this.#fail(t('Browsers allow the microphone only over HTTPS.'));
    if (!mimeType) return this.#fail(t('This browser cannot record sound.'));
    this.#stop.focus();
    this.#element.addEventListener('keydown', (event) => {
      if (event.key !== 'Escape') return;
      event.stopPropagation();
      this.end();
    });
    try {
      this.#stream = await navigator.mediaDevices.getUserMedia({ audio: { channelCount: 1 } });
      if (this.#closing.signal.aborted)
        this.#releaseMicrophone(); // the user has left before allowing it
      else this.#record(this.#stream, mimeType);
    } catch (/** @type {any} */ error) {
      if (!this.#closing.signal.aborted) this.#fail(PROBLEMS[error.name] ?? FAILED);
    }
    return undefined;
  }

  /** @param {Ending} ending */
  end(ending = 'keep') {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    this.#ending = ending;
    this.#durationMs = Math.round(performance.now() - this.#startedAtMs);
    clearInterval(this.#timer);
    if (this.#recorder?.state === 'recording') this.#recorder.stop();
    this.#releaseMicrophone();
  }

  #releaseMicrophone() {
    for (const track of this.#stream?.getTracks() ?? []) track.stop();
  }

  /** @param {string} words */
  #fail(words) {
    if (this.#closing.signal.aborted) return;
    this.end();
    this.#host.tell(words);
  }

  /** @type {(stream: MediaStream, mimeType: string) => void} */
  #record(stream, mimeType) {
    const { signal } = this.#closing;
    const recorder = new MediaRecorder(stream, { mimeType, audioBitsPerSecond: BITS_PER_SECOND });
    const interrupted = () => this.#fail(t('The microphone has stopped, which ended the recording.'));
    /** @type {Blob[]} */
    const pieces = [];
    recorder.addEventListener('dataavailable', ({ data }) => pieces.push(data));
    recorder.addEventListener('stop', () => {
      interrupted(); // unless the user has ended it
      this.#deliver(pieces, mimeType.split(';')[0]);
    });
    // A phone takes the microphone away for a call, or when its screen sleeps.
    stream.getTracks()[0].addEventListener('mute', interrupted, { signal });
    window.addEventListener('beforeunload', askBeforeLeaving, { signal });
    window.addEventListener('pagehide', () => this.end(), { signal });
    recorder.start();
    this.#recorder = recorder;
    this.#startedAtMs = performance.now();
    this.#element.classList.add('is-recording');
    this.#timer = setInterval(() => this.#tick(), TICK_MS);
    this.#tick();
  }

  #tick() {
    const elapsedMs = performance.now() - this.#startedAtMs;
    setText(this.#time, `${clock(elapsedMs - (elapsedMs % 1000))} / ${clock(DURATION_MS_MAX)}`);
    if (elapsedMs + TICK_MS >= DURATION_MS_MAX)
      this.#fail(t('The recording has reached its limit of 5 minutes. You can send it now.'));
    else if (this.#element.closest('[inert]')) this.end(); // a panel covers the bar, so nothing shows that it records
  }

  /** @type {(pieces: Blob[], type: string) => void} */
  #deliver(pieces, type) {
    if (this.#ending === 'discard') return;
    const now = new Date();
    const local = new Date(now.getTime() - now.getTimezoneOffset() * 60000).toISOString();
    const stem = `voice-${local.slice(0, 19).replaceAll(':', '').replace('T', '-')}`; // not translated: a file's name
    const file = new File(pieces, `${stem}.${type === 'audio/mp4' ? 'm4a' : 'webm'}`, { type });
    const durationMs = Math.min(this.#durationMs, DURATION_MS_MAX);
    if (file.size === 0 || durationMs < DURATION_MS_MIN) this.#host.tell(t('Nothing was recorded.'));
    else this.#host.onRecorded(Object.assign(file, { durationMs }), this.#ending);
  }

  /**
   * @param {Element} picture
   * @param {string} label
   * @param {Ending} ending
   */
  #button(picture, label, ending) {
    const attributes = { type: 'button', class: `icon-button recorder-${ending}`, 'aria-label': label, title: label };
    const button = make('button', attributes, picture);
    button.addEventListener('click', () => this.end(ending));
    return button;
  }
}

/**
 * Starts a recording for a draft. It is added even if the draft has too many files, so that it is never lost.
 * @param {import('../compose/unsent_files.js').UnsentFiles} files
 * @param {import('../files/upload_tray.js').Place} place
 * @param {HTMLElement} field of the message box
 * @param {{isHere: () => boolean, tell: Host['tell']}} box `isHere`: it still shows that draft
 */
export function recordInto(files, place, field, { isHere, tell }) {
  const { subject } = files;
  const recorder = new Recorder({
    tell,
    onRecorded(file, ending) {
      if (subject !== files.subject) return; // the user has logged out
      files.add(place, file);
      if (ending === 'send') queueMicrotask(() => isHere() && field.closest('form')?.requestSubmit());
    },
  });
  recorder.start(field);
  return recorder;
}
