// Whether somebody can see a message. A page hides a chat in many ways: by size, position, opacity, or by covering it.

/** @type {(element: Element, region: Element) => boolean} `region` scrolls the element. */
export function isOnScreen(element, region) {
  if (document.hidden || !document.hasFocus()) return false;
  const [own, frame] = [element, region].map((box) => box.getBoundingClientRect());
  const [top, bottom] = [Math.max(own.top, frame.top, 0), Math.min(own.bottom, frame.bottom, innerHeight)];
  if (top >= bottom || !element.contains(document.elementFromPoint(own.x + own.width / 2, (top + bottom) / 2)))
    return false;
  /** @type {Node | null} */
  let node = element;
  for (; node; node = node instanceof ShadowRoot ? node.host : node.parentNode) {
    if (node instanceof Element && getComputedStyle(node).opacity === '0') return false;
  }
  return true;
}
