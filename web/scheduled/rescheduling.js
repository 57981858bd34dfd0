// Edits a scheduled message, moves it to another time, or schedules a cancelled one again.
import { MentionWarnings, isEveryoneAgreed } from '../attention/mention_warnings.js';
import { addressed } from '../compose/typed_mentions.js';
import { plainName } from '../files/file_words.js';
import { t } from '../languages/translate.js';
import { make } from '../lib/dom.js';
import { held } from '../lib/held_calls.js';
import { withEmoji } from '../markup/emoji.js';
import { toTyped } from '../markup/typed.js';
import { newClientMessageId } from '../raftogram.js';
import { outgoing } from '../writing/marks.js';
import { askTime, textBox } from './schedule_dialog.js';

/** @typedef {import('./scheduled_list.js').Item} Item */
/** @typedef {import('./scheduler.js').Scheduler} Scheduler */

let last = { change: '', id: '' };

/** @type {(item: Item, change: string) => string} The same after a lost response. A cancelled one comes back only once. */
function clientIdOf({ id, copies }, change) {
  if (copies) return `again-${id}`;
  if (last.change !== id + change) last = { change: id + change, id: newClientMessageId() };
  return last.id;
}

/** @type {(scheduler: Scheduler, item: Item, unixMs: number, changes?: {content?: object, files?: Item['files']}) => Promise<true>} */
export async function reschedule({ parts: { client }, list }, item, unixMs, { content, files = item.files } = {}) {
  const { id, isReminder, copies } = item;
  const fileIds = await Promise.all(
    files.map(async (file) => {
      if (!copies) return file.fileId;
      const channelId = item.message.channelId || (await client.call('OpenDirect', { userIds: [] })).channel.channelId;
      const upload = {
        channelId,
        name: file.name,
        contentType: file.contentType,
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
    clientMessageId: clientIdOf(item, JSON.stringify([unixMs, content, fileIds])),
  };
  if (message.text !== undefined) delete message.payload;
  await list.store({ message, isReminder, replacesScheduledId: copies ? '' : id }, unixMs);
  return true;
}

/** @type {(scheduler: Scheduler, item: Item) => Promise<boolean>} Resolves to whether it was stored. */
export function edit(scheduler, item) {
  const { client, attention, channels } = scheduler.parts;
  const {
    id,
    isReminder,
    text: stored,
    message: { channelId },
  } = item;
  const channel = isReminder ? undefined : channels.get(channelId);
  const box = textBox(id, toTyped(stored));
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
    { title, submit: t('Save'), unixMs: item.unixMs, label: t('Text'), box, notes },
    async (unixMs) => {
      const files = item.files.filter((_, i) => keeps[i].checked);
      if (box.value.trim() === '' && files.length === 0) throw new Error(t('Enter a text.'));
      if (box.value === toTyped(stored)) return reschedule(scheduler, item, unixMs, { files });
      const text = outgoing(withEmoji(box.value.trimEnd()), stored);
      if (attention.asksAboutEveryone(channel) && !(await isEveryoneAgreed(text, channel?.joinedCount ?? 0, stored)))
        return false;
      const { content } = isReminder ? { content: { text } } : await held('ScheduleMessage', () => addressed(text));
      return reschedule(scheduler, item, unixMs, { content: { mentioned: undefined, ...content }, files });
    },
  ).finally(() => warnings.clear());
}
