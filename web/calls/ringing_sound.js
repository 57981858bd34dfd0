// The sound of a call that rings. Of a browser's tabs, only one makes it.
import { STORAGE_NAME } from '../lib/storage_name.js';

const NOTES_HZ = [659, 523, 659, 523];
const NOTE_S = 0.22;
const PERIOD_S = 2.5;
const VOLUME = 0.2;

/**
 * It is a loop, and needs no timer, which a hidden tab would run late.
 * @param {AudioContext} context
 */
function play(context) {
  const { sampleRate } = context;
  const buffer = context.createBuffer(1, PERIOD_S * sampleRate, sampleRate);
  const samples = buffer.getChannelData(0);
  const noteLength = Math.floor(NOTE_S * sampleRate);
  for (const [note, hz] of NOTES_HZ.entries()) {
    for (let i = 0; i < noteLength; i += 1) {
      const envelope = Math.sin((Math.PI * i) / noteLength);
      samples[note * noteLength + i] = VOLUME * envelope * Math.sin((2 * Math.PI * hz * i) / sampleRate);
    }
  }
  const source = new AudioBufferSourceNode(context, { buffer, loop: true });
  source.connect(context.destination);
  source.start();
}

/**
 * A browser lets only a tab that has been used make a sound, so only such a tab asks for the lock. If the one that has
 * it is closed, the next takes over.
 * @param {AbortSignal} signal ends the sound
 */
export async function soundUntil(signal) {
  if (signal.aborted) return;
  const context = new AudioContext();
  const ended = new Promise((done) => {
    signal.addEventListener('abort', () => done(context.close()));
  });
  for (const type of ['pointerup', 'keydown']) document.addEventListener(type, () => context.resume(), { signal });
  await context.resume();
  const hold = () => {
    if (!signal.aborted) play(context);
    return ended;
  };
  await (navigator.locks ? navigator.locks.request(`${STORAGE_NAME}.ringing`, { signal }, hold) : hold());
}
