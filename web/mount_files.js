// Mounts the features of files and search.
import { forgetHiddenFiles, retryImages } from './attachments.js';
import { byId, icon, make } from './dom.js';
import { onDemand } from './on_demand.js';
import { onPage, page } from './page.js';

/** @type {import('./search_panel.js').SearchPanel | undefined} */
let panel;

const withPanel = onDemand(() => import('./search_panel.js'), { sheet: './search_panel.css' });

/** @param {string} [words] */
function openSearch(words) {
  return withPanel(({ SearchPanel }) => {
    panel ??= new SearchPanel();
    panel.open(words);
  });
}

function mountSearch() {
  const button = make('button',
    { type: 'button', class: 'icon-button', id: 'search-button', 'aria-label': 'Search messages', title: 'Search messages (Ctrl+Shift+F)' }, icon('search'));
  button.addEventListener('click', () => openSearch());
  byId('head-tools')?.append(button);
  document.addEventListener('keydown', (event) => {
    const isShortcut = (event.ctrlKey || event.metaKey) && event.shiftKey && event.key.toLowerCase() === 'f';
    if (!isShortcut || document.querySelector('dialog:modal')) return;
    event.preventDefault();
    openSearch();
  });
  Object.assign(page, { search: { open: openSearch } });
}

export function mountFiles() {
  page.client.on('hello', retryImages);
  // After the other listeners, which take the messages away.
  onPage('lock', () => queueMicrotask(forgetHiddenFiles));
  onPage('forget', () => queueMicrotask(forgetHiddenFiles));
  mountSearch();
}
