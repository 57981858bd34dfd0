// How each kind of store/actions.js is sent, and how a late refusal is reported.
//
// A kind must be idempotent. A deferred action must spare what the user has not seen: a closed conversation stays if it
// has a new message, for example.
import { textBefore } from '../channels/read_marks.js';
import { explain, explainRefusal } from '../lib/errors.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { movedTo } from '../make_private/moves.js';
import { directory } from '../people/directory.js';
import { readInbox } from '../attention/inbox_marks.js';
import { actions } from '../store/actions.js';
import { watch } from '../store/effects.js';
import { place, session, slices, tab } from '../store/state.js';
import { changeMembers, leaveForGood, setTopic } from './shared_changes.js';
import { UNHELD } from '../lib/held_calls.js';
import { directIdOf, isProvisional, realChannel } from '../people/new_directs.js';
import { loadSettings, withChange } from '../notifications/hours.js';
import { SenderLease } from '../compose/sender_lease.js';
import { Status } from '../raftogram.js';
import { nameText } from '../people/names.js';
import { itemOf } from '../store/overrides.js';
import { storeOverrides } from '../unread/override_writes.js';
import { withScheduler } from '../scheduled/scheduled.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('../store/actions.js').Action} Action */
/** @typedef {(parts: Parts, args: any, action: Action) => Promise<unknown>} Send also puts the result into the store */

/** @type {Send} Joins, leaves, or closes a direct conversation. */
async function setListed(
  { client, channels, attention },
  { channelId, isListed, isDirect, lastSequence },
  { isDeferred },
) {
  if (isListed) return channels.add((await client.call('JoinChannel', { channelId }, CALL_OPTIONS)).channel, true);
  if (!isDirect) {
    await client.call('LeaveChannel', { channelId }, CALL_OPTIONS);
  } else if (isDeferred) {
    const {
      rows: [row],
    } = await client.call('ListUnread', { afterChannelId: textBefore(channelId), limit: 1 }, CALL_OPTIONS);
    const isReopened = Number(row?.lastSequence) > lastSequence && Number(row?.unread) > 0; // as a later message would have done
    if (row?.channelId !== channelId || isReopened) return undefined;
    await attention.keepSettings(channelId, { level: row.notify, isHidden: true });
  } else {
    await attention.keepSettings(channelId, { isHidden: true });
  }
  return channels.unlist([channelId]);
}

/** @type {Send} It may become deferred, or be undone, while its first call waits. `newestMs`: of the newest item that was asked about. */
function readKnownInbox({ client, attention }, { untilMs, ends, newestMs }, { id }) {
  const lastSequences = new Map(ends);
  /** @param {import('../store/overrides.js').Item} item */
  function isMeant({ channelId, sequence, unixMs }) {
    const action = actions.get('readInbox', '');
    if (action?.id !== id) return false;
    if (newestMs !== undefined) return unixMs <= newestMs;
    return (
      !action.isDeferred ||
      (lastSequences.has(channelId) ? sequence <= lastSequences.get(channelId) : unixMs <= untilMs)
    );
  }
  return readInbox(
    client,
    CALL_OPTIONS,
    (mark) => {
      if (mark.rootSequence) attention.threadChanged(mark.channelId, mark.rootSequence);
    },
    (items) => {
      const meant = items.filter((item) => isMeant(itemOf(item)));
      meant.map(itemOf).forEach(attention.onCleared);
      return meant;
    },
  );
}

/** @type {(method: 'SetProfile' | 'SetAvatar') => Send} */
const changeProfile =
  (method) =>
  async ({ client, people }, params) => {
    directory.learn([(await client.call(method, params, UNHELD)).user]);
    people.renamed();
  };

/** @type {Record<string, {failure: (args: any) => string, send: Send, rescue?: (parts: Parts, args: any) => unknown}>} An empty failure is not reported. */
const KINDS = {
  save: {
    failure: () => t('Your saved messages were not changed.'),
    send: ({ attention }, { value }, { key }) => attention.prefer(key, value),
  },
  theme: {
    failure: () => t('The theme was not stored.'),
    send: ({ attention }, { theme }) => attention.prefer('web.theme', theme),
  },
  marks: {
    failure: () => t('The setting for Slack’s marks was not stored.'),
    send: ({ attention }, { marks }) => attention.prefer('web.marks', marks),
  },
  arrange: {
    failure: () => t('Your sidebar was not changed.'),
    send: ({ sidebar }, steps) => sidebar.arranger.store(steps),
  },
  listed: {
    failure: ({ isListed }) =>
      isListed ? t('You have not joined the channel.') : t('You have not left the conversation.'),
    send: (parts, args, action) => (args.isForGood ? leaveForGood : setListed)(parts, args, action),
  },
  topic: {
    failure: ({ topic }) =>
      topic ? t('The topic “{topic}” was not set.', { topic }) : t('The topic was not removed.'),
    send: setTopic,
  },
  members: {
    failure: ({ userIds, isAdded }) =>
      isAdded ? t('Nobody was added to the channel.') : t('{name} was not removed.', { name: nameText(userIds[0]) }),
    send: changeMembers,
  },
  name: { failure: () => t('Your name was not changed.'), send: changeProfile('SetProfile') },
  profile: { failure: () => t('Your profile was not changed.'), send: changeProfile('SetProfile') },
  picture: { failure: () => t('Your picture was not changed.'), send: changeProfile('SetAvatar') },
  notifications: {
    failure: () => t('Your notification settings were not changed.'),
    async send({ client }, change) {
      const settings = withChange(await loadSettings(client, CALL_OPTIONS), change);
      await client.call('SetNotifications', { settings }, CALL_OPTIONS);
      session.notifications = settings;
    },
  },
  level: {
    failure: () => t('A conversation’s notifications were not changed.'),
    send: ({ attention }, { channelId, level }) =>
      attention.keepSettings(channelId, { level }).then(() => slices.levels.set(channelId, level)),
  },
  pin: {
    failure: ({ isPinned }) => (isPinned ? t('The message was not pinned.') : t('The message was not unpinned.')),
    async send({ client, attention }, pin) {
      await client.call('SetPinned', pin, CALL_OPTIONS);
      if (pin.channelId === place.channelId) await attention.listPins().catch(() => {});
    },
  },
  follow: {
    failure: ({ isFollowed }) =>
      isFollowed ? t('You are not following the thread.') : t('You are still following the thread.'),
    send: ({ client, attention }, args) =>
      client
        .call('FollowThread', args, CALL_OPTIONS)
        .then(() => attention.threadChanged(args.channelId, args.rootSequence)),
  },
  read: {
    failure: () => '', // what is gone is not unread either
    async send({ client, attention }, mark, { isDeferred }) {
      await client.call('MarkRead', mark, CALL_OPTIONS);
      if (isDeferred && mark.rootSequence) attention.threadChanged(mark.channelId, mark.rootSequence);
    },
  },
  overrides: { failure: () => t('What you marked as read or unread was not stored.'), send: storeOverrides },
  remind: {
    failure: () => t('A reminder was not set, and is now among your drafts.'),
    rescue: ({ composer, channels }, { text }) =>
      composer.receive({ channelId: directIdOf(channels, []), text: `/remind ${text}` }), // not translated: typed syntax
    async send(_, __, action) {
      if ((await withScheduler((scheduler) => scheduler.sendReminder(action), true)) === false)
        throw new Error(t('The app needs a reload.'));
    },
  },
  readInbox: { failure: () => t('The inbox was not marked as read.'), send: readKnownInbox },
  status: {
    failure: () => t('Your status was not changed.'),
    async send({ client, people }, status, { isDeferred }) {
      const hasEnded = isDeferred && Number(status.untilUnixMs) > 0 && Number(status.untilUnixMs) <= Date.now();
      directory.learn([(await client.call('SetStatus', hasEnded ? {} : status, CALL_OPTIONS)).user]);
      if (isDeferred) people.renamed();
    },
  },
};

/** @type {(parts: Parts, action: Action) => Promise<unknown>} A kind of a later release is dropped. */
async function send(parts, action) {
  const { kind, args } = action;
  const sendTo = (/** @type {string} */ channelId) => KINDS[kind]?.send(parts, { ...args, channelId }, action);
  if (isProvisional(args.channelId)) return sendTo((await realChannel(parts.client, args.channelId)).channelId);
  return KINDS[kind]?.send(parts, args, action).catch((error) => {
    if (!movedTo(error) || ['listed', 'members'].includes(kind)) throw error; // in a private channel these need a confirmation
    return sendTo(movedTo(error));
  });
}

const APPENDED = ['topic', 'members', 'notifications'];
const lease = new SenderLease();

/** @type {typeof send} A slower tab would repeat an appended action after its successor. */
async function sendInTurn(parts, action) {
  const leased = memory.ofSubject('/actions');
  const mustWait = APPENDED.includes(action.kind) && !lease.take(leased) && action.isDeferred;
  if (mustWait) throw Object.assign(new Error('another tab is sending'), { code: Status.UNAVAILABLE }); // not translated: never shown
  try {
    return await send(parts, action);
  } catch (/** @type {any} */ error) {
    throw error.message?.includes('channels_per_day')
      ? Object.assign(new Error(explain(error)), { outcomeUnknown: error.outcomeUnknown })
      : error; // waiting would hold up the queue
  } finally {
    lease.release(leased);
  }
}

/** @param {Parts} parts */
export function startActions(parts) {
  const { client, attention, sidebar } = parts;
  const refusals = new Set(); // since the last connection
  const canSend = () => tab.isConnected && tab.isIdentified && !tab.isLocked;
  tab.isConnected = false;
  client.on('hello', () => {
    tab.isConnected = true;
  });
  client.on('state', ({ state }) => {
    if (state === 'open') return;
    if (tab.isConnected) tab.disconnectedAtMs = Date.now();
    tab.isConnected = false;
    refusals.clear();
  });
  actions.start({
    storage: memory,
    canSend,
    send: (action) => sendInTurn(parts, action),
    onTaken: () => attention.refresh(),
    onRefused({ kind, args }, error) {
      KINDS[kind]?.rescue?.(parts, args);
      const failure = KINDS[kind]?.failure(args);
      if (failure)
        sidebar.tell(sentences(...refusals.add(explainRefusal(failure, explain(error), error.outcomeUnknown))));
    },
  });
  watch(
    () => [canSend(), memory.subject],
    () => actions.resume(),
  );
}
