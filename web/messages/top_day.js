// A line above the messages, which names the day of the topmost one once its divider has scrolled away.
import { make, perFrame } from '../lib/dom.js';
import { dayName } from '../lib/format.js';

/**
 * @param {HTMLElement} region the scrolled messages
 * @param {HTMLElement | null} [mark] shares the line
 */
export function showTopDay(region, mark) {
  const label = make('div', { class: 'top-day', 'aria-hidden': 'true' });
  const show = perFrame(() => {
    const { top } = region.getBoundingClientRect();
    const rows = [...region.getElementsByClassName('message')];
    let low = 0;
    for (let high = rows.length; low < high;) {
      const middle = (low + high) >> 1;
      if (rows[middle].getBoundingClientRect().bottom > top) high = middle;
      else low = middle + 1;
    }
    const isNamed = (rows[low]?.querySelector('.divider.day')?.getBoundingClientRect().bottom ?? top) > top;
    const time = region.scrollTop > 0 && !isNamed && rows[low]?.querySelector('time')?.dateTime;
    const day = time ? dayName(new Date(time)) : '';
    if (day !== (label.dataset.day ?? '')) label.dataset.day = day;
  });
  region.before(make('div', { class: 'top-line' }, label, mark));
  region.addEventListener('scroll', show, { passive: true });
  const observer = new ResizeObserver(show);
  for (const element of [region, ...region.children]) observer.observe(element);
  document.addEventListener('newday', show);
}
