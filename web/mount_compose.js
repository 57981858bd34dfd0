// Connects the message box to the events of the frame.
import { directory } from './directory.js';
import { part } from './dom.js';
import { onDemand } from './on_demand.js';
import { onPage, page } from './page.js';

const withSuggestions = onDemand(() => import('./suggestions.js'), { isOptional: true });

/** @type {import('./suggestions.js').Suggestions | undefined} */
let suggestions;

export function mountCompose() {
  const { composer } = page;
  onPage('change', () => composer.refresh());
  onPage('lock', () => composer.forgetFiles(() => true));
  onPage('forget', (isLost) => composer.forgetFiles(isLost));
  part('composer-text').addEventListener('input', () => withSuggestions(({ Suggestions }) => { suggestions ??= new Suggestions(page); }));
  directory.onChange(() => composer.refresh());
}
