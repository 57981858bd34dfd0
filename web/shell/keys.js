// The keyboard shortcuts that work everywhere, and the skip link.
import { part } from '../lib/dom.js';
import { onDemand } from '../lib/on_demand.js';
import { isShortcut } from '../lib/shortcuts.js';
import { t } from '../languages/translate.js';

const withKeys = onDemand(() => import('../lib/keys_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});
const showKeys = () => withKeys(({ openKeys }) => openKeys());

/** @param {import('../app.js').Parts} parts */
export function startKeys({ sidebar, timeline, composer, goTo, openSearchBox }) {
  document.addEventListener('keydown', (event) => {
    if (event.isComposing || part('app').hidden) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.altKey && !event.ctrlKey && step && !document.querySelector('dialog[open]')) {
      const channelId = sidebar.neighbour(step, event.shiftKey);
      if (event.shiftKey && [null, timeline.channelId].includes(channelId))
        sidebar.tell(t('No other conversation is unread.'));
      else if (channelId !== null) goTo(channelId);
      event.preventDefault();
    } else if (isShortcut(event, 'K')) {
      openSearchBox();
      event.preventDefault();
    } else if (isShortcut(event, '/') && !event.defaultPrevented && !document.querySelector('dialog[open]')) {
      showKeys();
      event.preventDefault();
    }
  });
  part('keys-button').addEventListener('click', showKeys);
  // The address names the channel, so that a plain link to a part of the page would open another one.
  part('skip-link').addEventListener('click', (event) => {
    event.preventDefault();
    if (timeline.channelId === null) part('channels').focus();
    else composer.focus();
  });
}
