// Gives avatars their pictures and the signs for being online and for "do not disturb", and messages the sign of their
// author's status. Only the avatars on the screen cost a request, so the size of the team does not matter.
import { directory } from './directory.js';
import { make, perFrame } from '../lib/dom.js';
import { onRestDue } from '../lib/rest.js';
import { askOnline, isOnline } from './online.js';
import { loadPictures, pictureOf } from './pictures.js';
import { statusOf } from './status.js';
import { t } from '../languages/translate.js';

const POLL_MS = 30000;
const ASK_PAUSE_MS = 250; // between two calls, however fast a list is scrolled
const TITLES = { online: t('Online'), quiet: t('Do not disturb') };
const LEADING_EMOJI = /^\p{RI}{2}|^\p{ExtPict}(?:[\p{EMod}\ufe0f]|\u200d\p{ExtPict}){0,6}/u;

/** @type {Set<HTMLElement>} */
const onScreen = new Set();
let askTimer = 0;

/** @param {HTMLElement} element */
const userIdOf = (element) => element.dataset.avatar ?? '';

/**
 * The sign is about now, and so not for the authors of messages.
 * @param {HTMLElement} element
 */
const mayHaveSign = (element) =>
  directory.account(userIdOf(element))?.isDisabled === false && !element.closest('.message');

/** @param {HTMLElement} element */
function drawPicture(element) {
  const url = pictureOf(userIdOf(element));
  if (url === (element.dataset.picture ?? '')) return;
  element.style.backgroundImage = url && `url("${url}")`;
  if (url) element.dataset.picture = url;
  else delete element.dataset.picture;
}

/** @param {HTMLElement} element */
function drawSign(element) {
  const userId = userIdOf(element);
  const sign = !mayHaveSign(element)
    ? undefined
    : statusOf(userId)?.isQuiet
      ? 'quiet'
      : isOnline(userId) && userId !== directory.ownUserId
        ? 'online'
        : undefined;
  if (sign === element.dataset.sign) return;
  element.title = sign ? TITLES[sign] : '';
  if (sign) element.dataset.sign = sign;
  else delete element.dataset.sign;
}

/** @param {HTMLElement} element The sign is the emoji with which the status begins, if it has one. */
function drawStatus(element) {
  const name = element.parentElement?.querySelector(':scope > .message-body > .message-head > .name');
  const status = name && statusOf(userIdOf(element));
  const label = status ? [status.isQuiet && TITLES.quiet, status.text].filter(Boolean).join(' · ') : '';
  const shown = name?.parentElement?.querySelector('.name-status');
  if (label === (shown?.getAttribute('title') ?? '')) return;
  shown?.remove();
  if (!status) return;
  const sign = status.isQuiet ? '🔕' : (LEADING_EMOJI.exec(status.text)?.[0] ?? '💬');
  const attributes = { title: label, 'aria-label': t('Status: {text}', { text: label }), 'data-sign': sign };
  name.after(make('span', { class: 'name-status', role: 'img', ...attributes }));
}

export const redraw = perFrame(() => {
  for (const element of onScreen) {
    drawPicture(element);
    drawSign(element);
    drawStatus(element);
  }
  loadPictures([...onScreen].map(userIdOf), redraw);
  askTimer ||= window.setTimeout(() => ask(2 * POLL_MS), ASK_PAUSE_MS);
});

/** @param {number} freshMs */
async function ask(freshMs) {
  askTimer = 0;
  const userIds = document.hidden
    ? []
    : [...onScreen]
        .filter(mayHaveSign)
        .map(userIdOf)
        .filter((userId) => userId !== directory.ownUserId);
  if (await askOnline(userIds, freshMs)) redraw();
}

// It also reports an element that has left the document.
const observer = new IntersectionObserver((changes) => {
  for (const { target, isIntersecting } of changes) {
    if (target instanceof HTMLElement) onScreen[isIntersecting ? 'add' : 'delete'](target);
  }
  redraw();
});

function poll() {
  ask(0);
  redraw(); // a status may have ended
}

setInterval(poll, POLL_MS);
document.addEventListener('visibilitychange', poll);
onRestDue(poll);

/** @param {HTMLElement} element from avatar(), which is new or whose account may have changed */
export function decorate(element) {
  observer.observe(element);
  drawPicture(element);
  if (onScreen.has(element)) redraw();
}
