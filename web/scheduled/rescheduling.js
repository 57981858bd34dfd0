// Edits a scheduled message, moves it to another time, or schedules a cancelled one again.
import { MentionWarnings, isEveryoneAgreed } from '../attention/mention_warnings.js';
import { addressed } from '../compose/typed_mentions.js';
import { plainName } from '../files/file_words.js';
import { t } from '../languages/translate.js';
import { confirmed } from '../lib/confirm.js';
import { make } from '../lib/dom.js';
import { held } from '../lib/held_calls.js';
import { excerptNodes } from '../markup/excerpt.js';
import { toTyped, withEmoji } from '../markup/typed.js';
import { excerptOf } from '../messages/excerpts.js';
import { newClientMessageId } from '../raftogram.js';
import { outgoing } from '../writing/marks.js';
import { askTime, checkFiles, textBox } from './schedule_dialog.js';
import { fullText } from './zoned_time.js';

/** @typedef {import('./scheduled_list.js').Item} Item */
/** @typedef {import('./time_picker.js').When} When */
/** @typedef {import('./scheduler.js').Scheduler} Scheduler */

const QUOTE = { length: 300, isUnsent: true };
const LINK_AT_END = /(?:^|\n\n)(\[[^\]\n]+\]\(\S+\?forward=\S+\))$/; // of a reminder about a message

let last = { change: '', id: '' };

/** @type {(item: Item, change: string) => string} The same after a lost response. A cancelled one comes back only once. */
function clientIdOf({ id, copies }, change) {
  if (copies) return `again-${id}`;
  if (last.change !== id + change) last = { change: id + change, id: newClientMessageId() };
  return last.id;
}

/** @type {(scheduler: Scheduler, item: Item, when: When, changes?: {content?: object, files?: Item['files']}) => Promise<true>} */
export async function reschedule(
  { parts: { client }, list },
  item,
  { unixMs, repeat },
  { content, files = item.files } = {},
) {
  const { id, isReminder, copies } = item;
  const fileIds = await Promise.all(
    files.map(async (file) => {
      if (!copies) return file.fileId;
      const channelId = item.message.channelId || (await client.call('OpenDirect', { userIds: [] })).channel.channelId;
      const upload = {
        channelId,
        name: file.name,
        contentType: file.contentType,
        durationMs: file.durationMs,
        data: copies[item.files.indexOf(file)],
        retryKey: file.fileId,
      };
      return (await client.upload(upload)).fileId;
    }),
  );
  const message = {
    ...item.message,
    ...content,
    fileIds,
    clientMessageId: clientIdOf(item, JSON.stringify([unixMs, repeat, content, fileIds])),
  };
  if (message.text !== undefined) delete message.payload;
  await list.store({ message, isReminder, repeat, replacesScheduledId: copies ? '' : id }, unixMs);
  return true;
}

/** @type {(a: Item, b: Item) => boolean} */
const hasSamePlace = (a, b) =>
  a.isReminder === b.isReminder &&
  a.message.channelId === b.message.channelId &&
  a.message.targetSequence === b.message.targetSequence;

/** @param {When} when */
const daysOf = ({ repeat }) => String([repeat?.weekdays, repeat?.dayOfMonth || 0, repeat?.timeZone]);

/** @param {Item} item Returns the text that the user has written, and the link that "Remind me" has added. */
export function partsOf({ text, isReminder }) {
  const found = isReminder ? LINK_AT_END.exec(text) : null;
  return { stored: text.slice(0, found?.index), link: found?.[1] ?? '' };
}

/**
 * Saves an edit. If another device has replaced the item, it asks, and then applies only what this edit has changed.
 * @param {Scheduler} scheduler
 * @param {Item} item
 * @param {Set<string>} knownIds of the items when the edit began. A replacement has a new id.
 * @param {{when: When, content?: object, files: Item['files']}} edited
 */
async function saveEdit(scheduler, item, knownIds, { when, content, files }) {
  try {
    return await reschedule(scheduler, item, when, { content, files });
  } catch (/** @type {any} */ error) {
    if (error.reason !== 'SCHEDULED_NOT_FOUND') throw error;
    await scheduler.list.load();
    const added = scheduler.list.items.filter((other) => !knownIds.has(other.id) && hasSamePlace(other, item));
    if (added.length !== 1) throw error;
    const [newer] = added;
    const question = {
      title: t('It was changed on another device'),
      quote: make('span', {}, ...excerptNodes(excerptOf(partsOf(newer).stored, QUOTE))),
      text: t('It is now scheduled for {time}. Save your changes over that version?', { time: fullText(newer.unixMs) }),
      action: t('Save'),
    };
    if (!(await confirmed(question))) return false;
    const removedIds = item.files.filter((file) => !files.includes(file)).map(({ fileId }) => fileId);
    const isAsBefore = when.unixMs === item.unixMs && daysOf(when) === daysOf(item);
    return reschedule(scheduler, newer, isAsBefore ? newer : when, {
      content,
      files: newer.files.filter(({ fileId }) => !removedIds.includes(fileId)),
    });
  }
}

/** @type {(scheduler: Scheduler, item: Item) => Promise<boolean>} Resolves to whether it was stored. */
export function edit(scheduler, item) {
  const { client, attention, channels } = scheduler.parts;
  const {
    isReminder,
    message: { channelId },
  } = item;
  const { stored, link } = partsOf(item);
  const knownIds = new Set(scheduler.list.items.map(({ id }) => id));
  const channel = isReminder ? undefined : channels.get(channelId);
  const box = textBox(toTyped(stored));
  const warnings = new MentionWarnings(attention, box, 'schedule');
  const check = () => warnings.check({ text: box.value, channel });
  box.addEventListener('input', check);
  check();
  const keeps = item.files.map(() => make('input', { type: 'checkbox', checked: '' }));
  const notes = [
    ...warnings.elements,
    ...item.files.map(({ name }, i) => make('label', { class: 'check' }, keeps[i], make('bdi', {}, plainName(name)))),
  ];
  const title = isReminder ? t('Edit the reminder') : t('Edit the scheduled message');
  return askTime(
    client,
    { title, submit: t('Save'), unixMs: item.unixMs, repeat: item.repeat, label: t('Text'), box, notes },
    async (when) => {
      const files = item.files.filter((_, i) => keeps[i].checked);
      checkFiles(when, files.length > 0);
      if (box.value.trim() === '' && !link && files.length === 0) throw new Error(t('Enter a text.'));
      if (box.value === toTyped(stored)) return saveEdit(scheduler, item, knownIds, { when, files });
      const text = outgoing(withEmoji(box.value.trimEnd()), stored);
      if (attention.asksAboutEveryone(channel) && !(await isEveryoneAgreed(text, channel?.joinedCount ?? 0, stored)))
        return false;
      const { content } = isReminder
        ? { content: { text: [text, link].filter(Boolean).join('\n\n') } }
        : await held('ScheduleMessage', () => addressed(text));
      return saveEdit(scheduler, item, knownIds, { when, content: { mentioned: undefined, ...content }, files });
    },
  ).finally(() => warnings.clear());
}
