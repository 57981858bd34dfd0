// Mounts the features of files and search.
import { forgetHiddenFiles, retryImages } from './attachments.js';
import { onPage, page } from './page.js';

export function mountFiles() {
  page.client.on('hello', retryImages);
  // After the other listeners, which take the messages away.
  onPage('lock', () => queueMicrotask(forgetHiddenFiles));
  onPage('forget', () => queueMicrotask(forgetHiddenFiles));
}
