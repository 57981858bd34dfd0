// What the panel shows and plays of the participants: their names, their sound, and the videos that the call lists.
import { t } from '../languages/translate.js';
import { make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { avatar, nameElement, nameText } from '../people/names.js';
import { follow, scope, signal } from '../store/effects.js';
import { callIcon, labelled } from './icons.js';

/**
 * @typedef {import('./participation.js').Participation} Participation
 * @typedef {import('./participation.js').Call['participants'][number]} Participant
 */

/**
 * Keeps one child for each key. A child that stays is never moved, since that would pause its media.
 * @param {HTMLElement} parent
 * @param {() => [string, () => HTMLElement][]} wanted each key, and what makes its child and the views of that
 * @returns {() => void} removes all children
 */
function followChildren(parent, wanted) {
  /** @type {Map<string, {element: HTMLElement, stop: () => void}>} */
  const children = new Map();
  /** @param {Map<string, () => HTMLElement>} makers */
  const draw = (makers) => {
    for (const [key, { element, stop }] of children) {
      if (makers.has(key)) continue;
      stop();
      for (const media of element.querySelectorAll('audio, video')) Object.assign(media, { srcObject: null });
      element.remove();
      children.delete(key);
    }
    for (const [key, makeChild] of makers) {
      if (children.has(key)) continue;
      const child = scope(() => ({ element: makeChild() }));
      children.set(key, child);
      parent.append(child.element);
    }
    parent.hidden = children.size === 0;
  };
  follow(() => draw(new Map(wanted())));
  return () => draw(new Map());
}

/** @param {HTMLMediaElement} element @param {MediaStreamTrack | null | undefined} track */
function play(element, track) {
  const [present] = /** @type {MediaStream | null} */ (element.srcObject)?.getTracks() ?? [];
  if (present === (track ?? undefined)) return Promise.resolve();
  element.srcObject = track ? new MediaStream([track]) : null;
  return track ? element.play() : Promise.resolve();
}

/** @param {Participation} participation @param {string} participantId */
function viewOf({ participantId: ownId, pairs, devices }, participantId) {
  const view = pairs.value.get(participantId)?.view.value;
  if (participantId !== ownId) return view ?? { link: 'connecting', isMuted: false, isSpeaking: false };
  const isMuted = devices.isMuted.value || devices.isInterrupted.value;
  const isSpeaking = [...pairs.value.values()].some((pair) => pair.view.value.isSpokenTo);
  return { link: 'connected', isMuted, isSpeaking };
}

/** @param {Participation} participation @param {string} participantId */
function soundOf(participation, participantId) {
  /** @type {HTMLAudioElement} */
  const audio = make('audio');
  const blocked = t('Your browser has blocked the sound. Click anywhere on the page to hear the call.');
  /** @param {Error} error */
  const awaitClick = ({ name }) => {
    if (name !== 'NotAllowedError') return;
    participation.tell(blocked);
    const resume = () => {
      if (participation.note.value === blocked) participation.tell('');
      audio.play().catch(awaitClick);
    };
    document.addEventListener('click', resume, { once: true });
  };
  follow(() => play(audio, participation.pairs.value.get(participantId)?.received.value.microphone).catch(awaitClick));
  follow(() => audio.setSinkId?.(participation.devices.speaker.value).catch(() => {})); // the previous one stays
  return audio;
}

/** @param {Participation} participation @param {Participant} participant */
function personRow(participation, { userId, participantId }) {
  const muted = make(
    'span',
    { class: 'call-muted', role: 'img', 'aria-label': t('Microphone off') },
    callIcon('muted'),
  );
  const speaking = make('span', { class: 'visually-hidden' }, t('Speaking'));
  const link = make('small');
  const row = make('li', { class: 'call-person' }, avatar(userId), nameElement(userId), muted, speaking, link);
  if (participantId !== participation.participantId) row.append(soundOf(participation, participantId));
  follow(() => {
    const view = viewOf(participation, participantId);
    const isSpeaking = view.isSpeaking && !view.isMuted;
    row.classList.toggle('is-speaking', isSpeaking);
    row.dataset.link = view.link;
    muted.hidden = !view.isMuted;
    speaking.hidden = !isSpeaking;
    setText(link, { connecting: t('Connecting…'), broken: t('No sound') }[view.link] ?? '');
  });
  return row;
}

/** @param {HTMLElement} tile */
function screenButtons(tile) {
  const isEnlarged = signal(false);
  const toggle = () => {
    isEnlarged.value = !isEnlarged.value;
  };
  const enlarge = button('', toggle, 'icon-button call-enlarge');
  follow(() => {
    tile.classList.toggle('is-enlarged', isEnlarged.value);
    if (isEnlarged.value) labelled(enlarge, t('Shrink screen'), callIcon('shrink'));
    else labelled(enlarge, t('Enlarge screen'), callIcon('enlarge'));
  });
  const toggleFull = () => (document.fullscreenElement ? document.exitFullscreen() : tile.requestFullscreen());
  const full = labelled(button('', toggleFull, 'icon-button'), t('Full screen'), callIcon('fullScreen'));
  return make('div', { class: 'call-tile-buttons' }, enlarge, document.fullscreenEnabled ? full : null);
}

/** @param {Participation} participation @param {Participant} participant @param {'camera' | 'screen'} source */
function videoTile(participation, { userId, participantId }, source) {
  const isOwn = participantId === participation.participantId;
  /** @type {HTMLVideoElement} */
  const video = Object.assign(make('video', { playsinline: '', autoplay: '' }), { muted: true });
  const caption = make('figcaption', { dir: 'auto' });
  const tile = make('figure', { class: `call-tile is-${source}${isOwn ? ' is-own' : ''}` }, video, caption);
  if (source === 'screen' && !isOwn) tile.append(screenButtons(tile));
  follow(() => {
    const tracks = isOwn ? participation.devices.tracks : participation.pairs.value.get(participantId)?.received;
    play(video, tracks?.value[source]).catch(() => {}); // interrupted by the next track
  });
  follow(() => {
    const name = nameText(userId);
    const { isSpeaking, isMuted } = viewOf(participation, participantId);
    setText(caption, source === 'screen' ? t('Screen of {name}', { name }) : name);
    tile.classList.toggle('is-speaking', source === 'camera' && isSpeaking && !isMuted);
  });
  return tile;
}

/**
 * Returns the list of people and the videos, which follow the call, and what empties them.
 * @param {Participation} participation
 */
export function makeTiles(participation) {
  const people = make('ul', { class: 'call-people', 'aria-label': t('People in the call') });
  const stage = make('div', { class: 'call-stage' });
  const participants = () => (participation.hasEnded.value ? [] : (participation.call.value?.participants ?? []));
  /** @type {(participant: Participant, source: 'camera' | 'screen') => [string, () => HTMLElement]} */
  const video = (participant, source) => [
    `${participant.participantId} ${source}`,
    () => videoTile(participation, participant, source),
  ];
  const clears = [
    followChildren(people, () =>
      participants().map((participant) => [participant.participantId, () => personRow(participation, participant)]),
    ),
    followChildren(stage, () =>
      participants().flatMap((participant) => [
        ...(participant.hasScreen ? [video(participant, 'screen')] : []),
        ...(participant.hasCamera ? [video(participant, 'camera')] : []),
      ]),
    ),
  ];
  return { people, stage, clear: () => clears.forEach((clear) => clear()) };
}
