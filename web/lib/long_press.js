// Recognises a long press on a touch screen.

const PRESS_MS = 450;
const PRESS_SLACK_PX = 10; // a finger that moves further scrolls

export const cannotHover = window.matchMedia('(hover: none)');

/**
 * Links keep the browser's own menu.
 * @template Subject
 * @param {HTMLElement} root
 * @param {(target: Element) => Subject | undefined} subjectOf
 * @param {(subject: Subject, target: Element) => void} onPress
 */
export function onLongPress(root, subjectOf, onPress) {
  /** @type {{subject: Subject, target: Element, x: number, y: number, timer: number} | null} */
  let press = null;
  const cancel = () => {
    clearTimeout(press?.timer);
    press = null;
  };
  const complete = () => {
    const completed = press;
    cancel();
    if (completed) onPress(completed.subject, completed.target);
  };
  root.addEventListener('pointerdown', ({ target, pointerType, isPrimary, clientX: x, clientY: y }) => {
    cancel();
    if (!isPrimary || (pointerType === 'mouse' && !cannotHover.matches) || !(target instanceof Element)) return;
    const subject = target.closest('a[target]') ? undefined : subjectOf(target);
    if (subject) press = { subject, target, x, y, timer: setTimeout(complete, PRESS_MS) };
  });
  root.addEventListener('pointermove', ({ clientX, clientY }) => {
    if (press && Math.hypot(clientX - press.x, clientY - press.y) > PRESS_SLACK_PX) cancel();
  });
  for (const type of ['pointerup', 'pointercancel']) document.addEventListener(type, cancel);
  // Android recognises a long press by itself, and may do so earlier.
  root.addEventListener('contextmenu', (event) => {
    if (!press) return;
    event.preventDefault();
    complete();
  });
}
