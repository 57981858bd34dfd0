// Recognizes a sideways swipe of one finger. Pinching stays the browser's.

const SWIPE_PX_MIN = 48;

/**
 * Works while `element` has the class is-swipeable. Its property --drag follows the finger.
 * @param {HTMLElement} element
 * @param {(step: number) => void} onStep 1 for a swipe to the left, -1 to the right
 */
export function onSwipe(element, onStep) {
  /** @type {PointerEvent | null} */
  let start = null;
  const cancel = () => {
    start = null;
    element.style.removeProperty('--drag');
  };
  element.addEventListener('pointerdown', (event) => {
    cancel();
    if (event.isPrimary && event.pointerType !== 'mouse' && element.classList.contains('is-swipeable')) start = event;
  });
  element.addEventListener('pointermove', ({ pointerId, clientX }) => {
    if (pointerId === start?.pointerId) element.style.setProperty('--drag', `${clientX - start.clientX}px`);
  });
  element.addEventListener('pointercancel', cancel);
  element.addEventListener('pointerup', ({ pointerId, clientX, clientY }) => {
    if (pointerId !== start?.pointerId) return;
    const [x, y] = [clientX - start.clientX, clientY - start.clientY];
    cancel();
    if (Math.abs(x) > Math.max(SWIPE_PX_MIN, Math.abs(y))) onStep(-Math.sign(x));
  });
}
