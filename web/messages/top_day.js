// Names the day of the topmost message in view, for when its own time has scrolled away or is not shown.
import { make, perFrame } from '../lib/dom.js';
import { dayName, dayNumber } from '../lib/format.js';

/** @param {HTMLElement} region the scrolled messages */
export function showTopDay(region) {
  const label = make('div', { class: 'top-day', 'aria-hidden': 'true' });
  const show = perFrame(() => {
    const { top, bottom } = region.getBoundingClientRect();
    const rows = [...region.getElementsByClassName('message')];
    let low = 0;
    for (let high = rows.length; low < high;) {
      const middle = (low + high) >> 1;
      if (rows[middle].getBoundingClientRect().bottom > top) high = middle;
      else low = middle + 1;
    }
    const dateOf = (/** @type {Element | undefined} */ row) =>
      new Date(row?.querySelector('time')?.dateTime ?? Date.now());
    const date = dateOf(rows[low]);
    const dated = rows
      .slice(low)
      .find((row) => !row.classList.contains('is-continued') && row.getBoundingClientRect().top >= top);
    const isSaid =
      dated &&
      Number(dated.querySelector('time')?.getBoundingClientRect().bottom) < bottom &&
      dayNumber(dateOf(dated)) === dayNumber(date);
    const day = isSaid || dayNumber(date) === dayNumber(new Date()) ? '' : dayName(date);
    if (day !== (label.dataset.day ?? '')) label.dataset.day = day;
  });
  region.before(label);
  region.addEventListener('scroll', show, { passive: true });
  const observer = new ResizeObserver(show);
  for (const element of [region, ...region.children]) observer.observe(element);
  document.addEventListener('newday', show);
}
