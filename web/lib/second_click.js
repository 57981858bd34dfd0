// Makes a double click on a control one action. The second click would undo the first, or land on whatever has taken the
// control's place: the next row of a list, the button of a confirmation, or the backdrop of a dialog.

const FIELDS = 'label, input, textarea, select'; // not translated: a selector
const CONTROLS = `a, button, summary, [role=option], ${FIELDS}`; // not translated: a selector
const TAP_MS = 350;
const TAP_SLACK_PX = 20;

/**
 * A field, or a control within `[data-repeats]` such as "next", takes every click while it stays under the pointer. A value
 * is the version of what a bot shows: a button of the same `name` takes the next click once the bot has changed that.
 */
export function dropSecondClicks() {
  const countsNoTaps = 'GestureEvent' in window && window.matchMedia('(hover: none)').matches; // Safari on iOS
  /** @type {{control: Element, event: MouseEvent, name?: string | null, repeats?: string | null} | null} */
  let first = null;
  /** @type {(event: MouseEvent, before: MouseEvent) => boolean} */
  const isDoubleTap = ({ timeStamp, x, y }, before) =>
    timeStamp - before.timeStamp < TAP_MS && Math.hypot(x - before.x, y - before.y) < TAP_SLACK_PX;
  /** @param {MouseEvent} event */
  const check = (event) => {
    const { target, detail, type } = event;
    // A key or a script has no `detail`. A label passes its click on, with the same time.
    if (detail === 0 || !(target instanceof Element) || event.timeStamp === first?.event.timeStamp) return;
    const control = target.matches('dialog') ? target : target.closest(CONTROLS);
    const isSecond = first !== null && (detail > 1 || (countsNoTaps && isDoubleTap(event, first.event)));
    const name = control?.getAttribute('name');
    const repeats = control?.closest('[data-repeats]')?.getAttribute('data-repeats');
    const isPaged = repeats && name === first?.name && repeats !== first?.repeats;
    const isWanted = isPaged || (control === first?.control && (repeats === '' || control?.closest(FIELDS)));
    if (isSecond && !isWanted) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (type === 'click') {
      first = control && { control, event, name, repeats };
    }
  };
  for (const type of /** @type {const} */ (['mousedown', 'click']))
    window.addEventListener(type, check, { capture: true });
  // Once what the first click has opened is dismissed, the next click is a new one.
  const forget = () => {
    if (!first?.control.closest('dialog')) first = null;
  };
  window.addEventListener('close', forget, { capture: true });
}
