// Shows an application's metadata, of a customer or a channel, as text.
import { withVisibleControls } from './bidi.js';
import { make } from './dom.js';

/** @type {(metadata?: Record<string, string>) => [string, string][]} Sorted by key. */
export const entriesOf = (metadata = {}) => Object.entries(metadata).sort(([a], [b]) => (a < b ? -1 : 1));

/** @type {(entries: [string, string][]) => HTMLElement | null} */
export const metadataList = (entries) =>
  entries.length === 0
    ? null
    : make(
        'dl',
        { class: 'metadata' },
        ...entries.flatMap(([key, value]) => [
          make('dt', {}, make('bdi', {}, withVisibleControls(key))),
          make('dd', {}, make('bdi', {}, withVisibleControls(value))),
        ]),
      );
