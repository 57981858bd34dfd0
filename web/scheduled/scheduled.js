// The ways to scheduled messages and reminders. The rest loads once it is used, or once the account has any.
import { part } from '../lib/dom.js';
import { onDemand } from '../lib/on_demand.js';
import { actions } from '../store/actions.js';
import { afterChange, follow } from '../store/effects.js';
import { session, tab } from '../store/state.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('./scheduler.js').Scheduler} Scheduler */

const sheet = ['../lib/dialogs.css', '../search/search_panel.css', '../drafts/drafts.css', './scheduled.css'].map(
  (path) => new URL(path, import.meta.url),
);
const [withPart, withPartQuietly] = [false, true].map((isOptional) =>
  onDemand(() => import('./scheduler.js'), { sheet, isOptional }),
);

export const withRemindWords = onDemand(() => import('./remind_words.js'), { isOptional: true });

/** @type {Parts} */
let parts;
/** @type {Scheduler | undefined} */
let scheduler;

/** @type {<Result>(use: (scheduler: Scheduler) => Result, isQuiet?: boolean) => Promise<Awaited<Result> | false>} */
export async function withScheduler(use, isQuiet = false) {
  /** @type {any} */
  let result = false;
  await (isQuiet ? withPartQuietly : withPart)((module) => {
    result = use((scheduler ??= new module.Scheduler(parts)));
  });
  return result;
}

export const scheduledChanged = () => withScheduler(({ list }) => list.changed(), true);

/** @param {Parts} all */
export function startScheduled(all) {
  parts = all;
  const { client, attention, composer } = parts;
  client.on('hello', ({ unixMs }) => {
    if (!unixMs) return;
    session.clockOffsetMs = Number(unixMs) - Date.now();
    tab.timeOriginMs = Number(unixMs) - performance.now();
  });
  part('later-button').addEventListener('click', () =>
    composer.submit((/** @type {number} */ unixMs, /** @type {boolean} */ hasFiles) =>
      withScheduler((loaded) => loaded.askSendTime(unixMs, hasFiles)),
    ),
  );
  follow(() => {
    part('later-button').hidden = !attention.isOn;
    if (!tab.isLocked && (session.hasScheduled || actions.all('remind').length > 0)) withScheduler(() => {}, true);
  });
  afterChange(
    () => tab.accountPolls,
    () => {
      if (session.hasScheduled || scheduler || !client.hello?.unixMs) return;
      client.call('ListScheduled', { limit: 1 }).then(
        ({ scheduled }) => {
          session.hasScheduled ||= scheduled.length > 0;
        },
        () => {},
      );
    },
  );
}
