// Connects the message box to the events of the frame.
import { directory } from './directory.js';
import { onPage, page } from './page.js';

export function mountCompose() {
  const { composer } = page;
  onPage('change', () => composer.refresh());
  onPage('lock', () => composer.forgetFiles(() => true));
  onPage('forget', (isLost) => composer.forgetFiles(isLost));
  directory.onChange(() => composer.refresh());
}
