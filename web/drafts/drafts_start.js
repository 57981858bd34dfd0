// Loads the list of drafts once there is one.
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { watch } from '../store/effects.js';
import { slices, tab } from '../store/state.js';

const sheet = ['../search/search_panel.css', './drafts.css'].map((path) => new URL(path, import.meta.url));
const withList = onDemand(() => import('./draft_list.js'), { sheet, isOptional: true });

/** @param {import('../app.js').Parts} parts */
export function startDrafts(parts) {
  const { files } = parts.outbox;
  /** @type {import('./draft_list.js').DraftList | undefined} */
  let list;
  const load = () => {
    if (!list && memory.unfinishedChannelIds.length + files.drafts.length > 0)
      withList(({ DraftList }) => {
        list ??= new DraftList(parts);
      });
  };
  watch(() => [slices.revisions.version, tab.isLocked, tab.isConnected], load);
  files.addEventListener('change', load);
}
