// The keyboard shortcuts that work everywhere, and the skip link.
import { isOfInputMethod } from '../lib/composition.js';
import { part } from '../lib/dom.js';
import { onDemand } from '../lib/on_demand.js';
import { t } from '../languages/translate.js';

const withKeys = onDemand(() => import('../lib/keys_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});
const showKeys = () => withKeys(({ openKeys }) => openKeys());

/** @param {KeyboardEvent} event On a layout without Latin letters, the key's position counts. */
const isKeyK = ({ key, code }) => (/^[a-z]$/i.test(key) ? key.toLowerCase() === 'k' : code === 'KeyK');

/** @param {import('../app.js').Parts} parts */
export function startKeys({ sidebar, timeline, composer, goTo, openSearchBox }) {
  document.addEventListener('keydown', (event) => {
    if (isOfInputMethod(event) || part('app').hidden) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.altKey && step && !document.querySelector('dialog[open]')) {
      const channelId = sidebar.neighbour(step, event.shiftKey);
      if (event.shiftKey && [null, timeline.channelId].includes(channelId))
        sidebar.tell(t('No other conversation is unread.'));
      else if (channelId !== null) goTo(channelId);
      event.preventDefault();
    } else if ((event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey && isKeyK(event)) {
      openSearchBox();
      event.preventDefault();
    } else if ((event.ctrlKey || event.metaKey) && event.key === '/' && !document.querySelector('dialog[open]')) {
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
