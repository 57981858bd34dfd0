// Mounts the features of the messages and threads.
import { byId, icon, make } from './dom.js';
import { askWhereToJump } from './jump_dialog.js';
import { onPage, page } from './page.js';
import { ThreadPanel, panelsCover } from './thread_panel.js';

export function mountTimeline() {
  const { timeline, composer } = page;
  const panels = /** @type {HTMLElement} */ (byId('side-panels'));
  new ThreadPanel();
  timeline.isCovered = () => panelsCover.matches && panels.querySelector(':scope > :not([hidden])') !== null;
  new MutationObserver(timeline.scheduleSettle).observe(panels, { subtree: true, attributeFilter: ['hidden'] });
  timeline.addEventListener('change', () => composer.refresh());
  onPage('change', timeline.scheduleSettle);

  const label = 'Jump to a date';
  const jump = make('button',
    { type: 'button', class: 'icon-button', id: 'jump-date-button', 'aria-haspopup': 'dialog', 'aria-label': label, title: label }, icon('calendar'));
  jump.addEventListener('click', () => askWhereToJump(timeline));
  byId('head-tools')?.append(jump);
}
