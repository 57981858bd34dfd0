// Keeps the messages where they are on the screen when an alert above the chat comes or goes.
import { part } from '../lib/dom.js';

export function startNoticeRows() {
  let before = 0;
  new ResizeObserver(([{ contentRect }]) => {
    const shift = contentRect.height - before;
    before = contentRect.height;
    for (const region of document.querySelectorAll('.timeline, .thread-scroller')) {
      const isAtEnd = region.scrollHeight - region.clientHeight - region.scrollTop < 1; // the browser has moved those
      if (!isAtEnd) region.scrollTop += shift;
    }
  }).observe(part('notice-rows'));
}
