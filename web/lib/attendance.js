// Whether somebody is looking at this tab. Behind a lock screen, or at an empty desk, a tab stays visible and keeps the
// focus. What it marked as read there would reach neither the phone nor the mailbox.

const UNATTENDED_MS = 60000;
const INPUTS = ['pointermove', 'pointerdown', 'click', 'wheel', 'keydown', 'input', 'hashchange']; // not scroll, which new messages cause

/** @type {(() => void)[]} */
const listeners = [];
let inputAtMs = Date.now(); // performance.now() may stand still while the computer sleeps

const isInputRecent = () => Date.now() - inputAtMs < UNATTENDED_MS;

export const isAttended = () => !document.hidden && document.hasFocus() && isInputRecent();

/** @param {() => void} listener runs when the person may have come back */
export function onReturn(listener) {
  listeners.push(listener);
}

function noteReturn() {
  inputAtMs = Date.now();
  for (const listener of listeners) listener();
}

function noteInput() {
  if (isInputRecent()) inputAtMs = Date.now();
  else noteReturn();
}

for (const type of INPUTS) window.addEventListener(type, noteInput, { capture: true, passive: true });
// A screen reader keeps its keys to itself, but moves the focus. So does a list that changes: from nowhere, or outwards.
window.addEventListener('focusin', ({ target, relatedTarget: from }) => {
  if (from instanceof Node && target instanceof Node && !target.contains(from)) noteInput();
});
window.addEventListener('focus', noteReturn);
document.addEventListener('visibilitychange', () => {
  if (!document.hidden) noteReturn();
});
