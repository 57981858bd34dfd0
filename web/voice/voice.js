// What the first screen has of voice messages. The player and the recorder load on demand.
import { lengthOf } from './clock.js';
import { icon, make } from '../lib/dom.js';
import { onDemand } from '../lib/on_demand.js';
import { t } from '../languages/translate.js';

/**
 * @typedef {object} Recording
 * @property {string} id
 * @property {number} durationMs
 * @property {(signal: AbortSignal) => Promise<Blob>} load resolves to its bytes, with a type of audio
 * @property {(error: unknown) => string} explain an error of `load`
 */

const withPlayer = onDemand(() => import('./voice_player.js'), { isOptional: true });
const withRecorder = onDemand(() => import('./recorder.js'), { sheet: new URL('./recorder.css', import.meta.url) });

/** @param {Recording} recording */
export function voicePlayer(recording) {
  withPlayer(() => {});
  const element = make(
    'voice-player',
    { class: 'voice-player', role: 'group', 'aria-label': t('Voice message') },
    make('button', { type: 'button', class: 'file-icon', 'aria-label': t('Play|verb') }, icon('play')),
    make('span', {}, t('Voice message')),
    make('span', { class: 'file-facts' }, lengthOf(recording)),
  );
  return Object.assign(element, { recording });
}

/** @param {(recorder: typeof import('./recorder.js')) => void} begin */
export function recordButton(begin) {
  const label = t('Record voice message');
  const button = make(
    'button',
    { type: 'button', class: 'icon-button', id: 'record-button', 'aria-label': label, title: label },
    icon('microphone'),
  );
  button.addEventListener('click', () => withRecorder(begin));
  return button;
}
