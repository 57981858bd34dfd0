// Plays voice messages in their place, one at a time. The sound goes on while its message is redrawn, and ends when the
// page no longer shows it. Times come from the stored duration, because a browser's recording does not state its own.
import { clock, lengthOf } from './clock.js';
import { icon, make, setText } from '../lib/dom.js';
import { t } from '../languages/translate.js';

/** @typedef {import('./voice.js').Recording} Recording */

const UNPLAYABLE = t('This browser cannot play the file. Download it instead.');

const audio = new Audio();
/** @type {Set<VoicePlayer>} */
const players = new Set();
/** @type {{id: string, loading: AbortController, isLoading: boolean, problem: string} | null} */
let current = null;

function drawAll() {
  for (const player of players) player.draw();
}

function release() {
  current?.loading.abort();
  current = null;
  URL.revokeObjectURL(audio.src);
  audio.removeAttribute('src');
  audio.load(); // in a click, this also lets Safari play after the download
  drawAll();
}

// A refusal leaves it paused, and the next click plays.
const resume = () => audio.play().catch(drawAll);

/** @param {Recording} recording */
async function start({ id, load, explain }) {
  release();
  const started = { id, loading: new AbortController(), isLoading: true, problem: '' };
  current = started;
  drawAll();
  try {
    const blob = await load(started.loading.signal);
    if (current !== started) return;
    audio.src = URL.createObjectURL(blob);
    resume();
  } catch (error) {
    started.problem = explain(error);
  }
  started.isLoading = false;
  drawAll();
}

for (const event of ['play', 'pause', 'timeupdate']) audio.addEventListener(event, drawAll);
audio.addEventListener('ended', release);
audio.addEventListener('error', () => {
  if (current) current.problem = UNPLAYABLE;
  drawAll();
});

// voice.js creates these elements, each with its `recording`, also before this class is loaded.
class VoicePlayer extends HTMLElement {
  #slider = make('input', { type: 'range', step: 'any', 'aria-label': t('Position|in a recording') });

  connectedCallback() {
    const [button, title] = this.#parts;
    button.onclick = () => this.#toggle();
    this.#slider.max = this.#recording.durationMs / 1000;
    this.#slider.oninput = () => {
      audio.currentTime = this.#slider.valueAsNumber;
    };
    title.after(this.#slider);
    players.add(this);
    this.draw();
  }

  disconnectedCallback() {
    players.delete(this);
    queueMicrotask(() => {
      if (current && ![...players].some((player) => player.#state)) release();
    });
  }

  get #recording() {
    return /** @type {Recording} */ (Reflect.get(this, 'recording'));
  }

  get #parts() {
    return /** @type {HTMLElement[]} */ ([...this.querySelectorAll(':scope > :not(input)')]);
  }

  get #state() {
    return current?.id === this.#recording.id ? current : null;
  }

  #toggle() {
    const state = this.#state;
    if (!state || state.problem) start(this.#recording);
    else if (state.isLoading) release();
    else if (audio.paused) resume();
    else audio.pause();
  }

  draw() {
    const [button, title, facts] = this.#parts;
    const { isLoading = false, problem = '' } = this.#state ?? {};
    const isLoaded = this.#state !== null && !isLoading && !problem;
    const isPlaying = isLoading || (isLoaded && !audio.paused);
    const label = isPlaying ? t('Pause|verb') : t('Play|verb');
    if (button.getAttribute('aria-label') !== label) button.replaceChildren(icon(isPlaying ? 'pause' : 'play'));
    button.setAttribute('aria-label', label);
    title.hidden = isLoaded || problem !== '';
    setText(title, isLoading ? t('Loading…') : t('Voice message'));
    this.#slider.hidden = !isLoaded;
    const total = lengthOf(this.#recording);
    const time = isLoaded ? `${clock(audio.currentTime * 1000)} / ${total}` : total;
    this.#slider.value = isLoaded ? audio.currentTime : 0;
    this.#slider.setAttribute('aria-valuetext', time);
    if (problem) facts.setAttribute('role', 'alert');
    else facts.removeAttribute('role');
    setText(facts, problem || time);
  }
}
customElements.define('voice-player', VoicePlayer);
