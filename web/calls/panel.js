// The call's panel. It is a row of its own above the app, so it covers nothing and stays on every page.
import { t } from '../languages/translate.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { loadSheet } from '../lib/on_demand.js';
import { isPrivateId, labelOf, titleOf } from '../people/channel_names.js';
import { nameText } from '../people/names.js';
import { follow, scope, watch } from '../store/effects.js';
import { slices, tab } from '../store/state.js';
import { openDevices } from './device_dialog.js';
import { canShareScreen } from './devices.js';
import { callIcon, labelled } from './icons.js';
import { makeTiles } from './tiles.js';

/** @typedef {import('./participation.js').Participation} Participation */

const SHEETS = [new URL('./call_panel.css', import.meta.url), new URL('../lib/dialogs.css', import.meta.url)];

/** @param {Participation} participation */
function titleText({ channelId, userId }) {
  const channel = slices.channels.get(channelId) ?? slices.otherChannels.get(channelId);
  const isPrivate = isPrivateId(channelId);
  if (!channel && isPrivate) return t('Call|noun');
  return labelOf({ name: (channel && titleOf(channel, userId)) || channelId, isPrivate });
}

/** @param {Participation} participation */
function statusText({ call: { value: call }, hasEnded, devices }) {
  if (hasEnded.value) return '';
  if (!call) return t('Joining…');
  if (call.ringingIds.length > 0) return t('Ringing…');
  if (devices.tracks.value.screen) return t('You are sharing your screen');
  return call.participants.length === 1 ? t('Nobody else is here') : t('In the call');
}

/** @param {Participation} participation Each participant reports whom they cannot hear, so everybody knows all pairs. */
function unheardPairs({ call, pairs, participantId: ownId }) {
  /** @type {(listener: string, speaker: string) => boolean | undefined} */
  const misses = (listener, speaker) =>
    listener === ownId
      ? pairs.value.get(speaker)?.view.value.link === 'broken'
      : pairs.value.get(listener)?.view.value.unheard.includes(speaker);
  const all = call.value?.participants ?? [];
  return all.flatMap((first, index) =>
    all
      .slice(index + 1)
      .filter(({ participantId: id }) => misses(first.participantId, id) || misses(id, first.participantId))
      .map((second) => (second.participantId === ownId ? [second, first] : [first, second])),
  );
}

/** @param {Participation} participation Returns what is wrong now. */
function problems(participation) {
  const { hasEnded, isCutOff, devices, participantId } = participation;
  if (hasEnded.value) return [];
  if (isCutOff.value) return [t('The servers cannot be reached, so nobody hears or sees you until they are back.')];
  const pairs = unheardPairs(participation).map(([first, second]) =>
    first.participantId === participantId
      ? t('You and {name} cannot hear each other.', { name: nameText(second.userId) })
      : t('{first} and {second} cannot hear each other.', {
          first: nameText(first.userId),
          second: nameText(second.userId),
        }),
  );
  return [devices.microphoneProblem.value, ...pairs].filter(Boolean);
}

/** @param {Participation} participation */
function makeControls(participation) {
  const { devices } = participation;
  /** @param {'camera' | 'screen'} source */
  const toggle = (source) => () =>
    devices.tracks.value[source] ? devices.stop(source) : participation.startVideo(source);
  /** @type {HTMLDialogElement | undefined} */
  let dialog;
  const choose = () => {
    dialog = openDevices(devices);
  };
  const microphone = button('', () => devices.mute(!devices.isMuted.value), 'icon-button');
  const camera = button('', toggle('camera'), 'icon-button');
  const screen = button('', toggle('screen'), 'icon-button');
  const settings = labelled(button('', choose, 'icon-button'), t('Devices|of a call'), icon('settings'));
  const leave = button('', () => participation.leave(), 'icon-button call-leave');
  labelled(leave, t('Leave call'), callIcon('hangUp'));
  screen.hidden = !canShareScreen();
  settings.hidden = !navigator.mediaDevices;
  const controls = make('div', { class: 'call-controls' }, microphone, camera, screen, settings, leave);
  follow(() => {
    const [isMuted, tracks] = [devices.isMuted.value, devices.tracks.value];
    if (isMuted) labelled(microphone, t('Unmute microphone'), callIcon('muted'));
    else labelled(microphone, t('Mute microphone'), callIcon('microphone'));
    if (tracks.camera) labelled(camera, t('Stop camera'), callIcon('camera'));
    else labelled(camera, t('Start camera'), callIcon('cameraOff'));
    labelled(screen, tracks.screen ? t('Stop sharing') : t('Share screen'), callIcon('screen'));
    microphone.classList.toggle('is-off', isMuted);
    camera.classList.toggle('is-on', tracks.camera !== null);
    screen.classList.toggle('is-on', tracks.screen !== null);
    controls.hidden = participation.hasEnded.value;
    if (controls.hidden) dialog?.close();
  });
  return controls;
}

/** @param {Participation} participation */
function makeNotes(participation) {
  const lasting = make('div', { class: 'call-problems', role: 'status' });
  watch(
    () => problems(participation),
    (texts) => lasting.replaceChildren(...texts.map((text) => make('p', { class: 'banner' }, text))),
  );
  const text = make('span');
  const close = button('', () => participation.tell(''), 'icon-button');
  const note = make(
    'div',
    { class: 'banner call-note', role: 'alert' },
    text,
    labelled(close, t('Close'), icon('close')),
  );
  follow(() => {
    setText(text, participation.note.value);
    note.hidden = participation.note.value === '';
  });
  return [lasting, note];
}

/**
 * Shows the panel until the call has ended, and the user has closed what it says about that.
 * @param {Participation} participation
 */
export function showPanel(participation) {
  const element = make('section', { id: 'call-panel', tabindex: '-1', 'aria-label': t('Call|noun'), hidden: '' });
  const opener = document.activeElement;
  const focus = () => element.focus();
  const remove = () => {
    if (!element.isConnected) return;
    const hadFocus = element.contains(document.activeElement) || document.activeElement === document.body;
    views.stop();
    views.clear();
    element.remove();
    if (hadFocus && opener instanceof HTMLElement) opener.focus();
  };
  const views = scope(() => {
    const { people, stage, clear } = makeTiles(participation);
    const title = make('a', { href: `#${participation.channelId}`, dir: 'auto' });
    const status = make('p', { role: 'status' });
    const head = make('div', { class: 'call-title' }, title, status);
    const bar = make('div', { class: 'call-bar' }, head, makeControls(participation), people);
    element.append(bar, ...makeNotes(participation), stage);
    follow(() => {
      setText(title, titleText(participation));
      setText(status, statusText(participation));
      bar.hidden = participation.hasEnded.value;
      if (tab.isLocked || (participation.hasEnded.value && participation.note.value === '')) remove();
    });
    return { clear };
  });
  part('app').before(element);
  Promise.allSettled(SHEETS.map(({ href }) => loadSheet(href))).then(() => {
    element.hidden = false;
    if (!document.activeElement?.matches('input, textarea')) focus();
  });
  return { remove, focus };
}
