// The ways to apps' blocks, modals, Homes and shortcuts. The rest loads once one of them is needed.
import { part } from '../lib/dom.js';
import { onDemand } from '../lib/on_demand.js';
import { botButtons } from '../messages/message_view.js';
import { directory } from '../people/directory.js';
import { afterChange, follow, watch } from '../store/effects.js';
import { place as openPlace, session, tab } from '../store/state.js';

const sheet = ['../lib/dialogs.css', './views.css', '../assistants/assistants.css'].map(
  (path) => new URL(path, import.meta.url),
);
const [withPart, withPartQuietly] = [false, true].map((isOptional) =>
  onDemand(() => import('./views.js'), { sheet, isOptional }),
);

/** @type {import('../app.js').Parts} */
let parts;
/** @type {import('./views.js').Views | undefined} */
let views;

/** The open conversation, and the one before it. */
const visited = { openId: '', previousId: '' };

/** @type {(use: (views: import('./views.js').Views) => unknown, isQuiet?: boolean) => unknown} */
export const withViews = (use, isQuiet = false) =>
  (isQuiet ? withPartQuietly : withPart)(({ Views }) => use((views ??= new Views(parts, visited))));

/** @param {import('../app.js').Parts} all */
export function startViews(all) {
  parts = all;
  const {
    apps: { commands, interactions },
    channels,
    timeline,
  } = parts;
  watch(
    () => openPlace.channelId,
    (openId) => {
      if (openId && openId !== visited.openId) Object.assign(visited, { openId, previousId: visited.openId });
    },
  );
  let listedAt = 0;
  const list = () => {
    if (listedAt !== tab.accountPolls) commands.loadApps();
    listedAt = tab.accountPolls;
  };
  // Only for a user who does something, so that neither a warm start nor an idle tab makes the call.
  for (const type of ['pointermove', 'pointerdown', 'keydown'])
    document.addEventListener(type, list, { capture: true });
  afterChange(
    () => tab.accountPolls,
    () => session.apps || list(),
  );
  follow(() => {
    part('apps-button').hidden = !session.apps?.length;
  });
  part('apps-button').addEventListener('click', () => withViews((loaded) => loaded.browse()));
  watch(
    () => Boolean(session.apps?.some(({ features }) => features.shortcuts.some(({ isForMessage }) => isForMessage))),
    (hasShortcuts) => {
      timeline.rows.hasShortcuts = hasShortcuts;
      timeline.redraw();
    },
    false,
  );
  watch(
    () => {
      const { isDirect, memberIds } = channels.open ?? {};
      return (
        (!tab.isLocked &&
          isDirect &&
          memberIds.length === 2 &&
          memberIds.find((/** @type {string} */ id) => id !== tab.name && directory.appearance(id).isBot)) ||
        ''
      );
    },
    (botId) => (views ? views.enter(botId) : withViews((loaded) => loaded.enter(botId), true)),
    '',
  );
  timeline.addEventListener('botthread', (event) =>
    withViews(({ assistants }) => assistants.enterThread(/** @type {CustomEvent} */ (event).detail), true),
  );
  botButtons.showStream = (...box) => withViews(({ streams }) => streams.show(...box), true);
  botButtons.showBlocks = (box, place, message, plain) => {
    if (views) return views.layouts.show(box, place, message, plain);
    box.replaceChildren(plain() ?? '');
    return withViews(({ layouts }) => layouts.showLate(() => layouts.show(box, place, message, plain)), true);
  };
  commands.runShortcut = (botId, shortcut) => withViews(({ shortcuts }) => shortcuts.run(botId, shortcut));
  interactions.onStored = (trigger, channelId) =>
    withViews(({ triggers }) => triggers.expect(trigger, channelId), true);
}
