// Tells whether a pointer or a finger is over some parts of the page, so that their content can stay in place.

const TAP_MS = 350; // a tap's click, or the next tap, comes after the finger has left
const HOLD_MS = 4000;

/**
 * @param {string} selector of the parts
 * @param {() => void} onLeft
 * @returns {() => boolean}
 */
export function watchPointer(selector, onLeft) {
  let isHovered = false;
  let touches = 0;
  /** @param {EventTarget | null} target */
  const isInside = (target) => target instanceof Element && target.closest(selector) !== null;
  const isOver = () => isHovered || touches > 0;
  /** @param {EventTarget | null} target */
  const hover = (target) => {
    const wasHovered = isHovered;
    isHovered = isInside(target);
    if (wasHovered && !isOver()) onLeft();
  };
  document.addEventListener('pointerover', (event) => {
    if (event.pointerType !== 'touch') hover(event.target);
  });
  document.addEventListener('pointerout', (event) => {
    if (event.pointerType !== 'touch') hover(event.relatedTarget);
  });
  // A finger's pointer events end when it scrolls. Its touch ends at the first target, even if that has been removed.
  document.addEventListener(
    'touchstart',
    ({ target }) => {
      if (!isInside(target)) return;
      touches += 1;
      const ended = new AbortController();
      const end = () => {
        ended.abort();
        setTimeout(() => {
          touches -= 1;
          if (!isOver()) onLeft();
        }, TAP_MS);
      };
      for (const type of ['touchend', 'touchcancel']) target?.addEventListener(type, end, { signal: ended.signal });
    },
    { passive: true },
  );
  return isOver;
}

/**
 * Makes a function that each drawing of a list asks whether a change must wait, because it would shift the rows under the
 * pointer. After HOLD_MS, `redraw` is called and the change passes.
 * @type {(isPointedAt: () => boolean, redraw: () => void) => (wouldShift: boolean) => boolean}
 */
export function holdShifts(isPointedAt, redraw) {
  let timer = 0;
  let isDue = false;
  return (wouldShift) => {
    if (wouldShift && isPointedAt() && !isDue) {
      timer ||= window.setTimeout(() => {
        isDue = true;
        redraw();
      }, HOLD_MS);
      return true;
    }
    clearTimeout(timer);
    [timer, isDue] = [0, false];
    return false;
  };
}

/** @type {<Row>(rows: Row[], before: Row[], keyOf: (row: Row) => string) => Row[]} In their earlier order, with the new ones last. */
export function inPlace(rows, before, keyOf) {
  const places = new Map(before.map((row, i) => [keyOf(row), i]));
  return [...rows].sort((a, b) => (places.get(keyOf(a)) ?? places.size) - (places.get(keyOf(b)) ?? places.size));
}
