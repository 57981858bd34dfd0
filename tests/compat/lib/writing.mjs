// The part of the workload that has scheduled messages, custom emoji, languages, and edits that name what they replace.
import { DAY_MS } from '../../integration/lib/clock.mjs';
import { until } from '../../integration/lib/cluster.mjs';

export const WRITING = 'team-writing';
export const REPEATS = 'team-repeats';
export const WAITING_TEXT = 'in a month';

/**
 * Leaves Ben with a message and a reminder that wait.
 * @param {import('./team.mjs').TeamWorkload} team
 */
async function writeScheduled(team) {
  const message = (text) => ({ channelId: WRITING, payload: Buffer.from(text) });
  const sendUnixMs = Date.now() + 30 * DAY_MS;
  const schedule = async (request) => (await team.call('ben', 'ScheduleMessage', { sendUnixMs, ...request })).scheduled;
  const first = await schedule({ message: message('replaced') });
  await schedule({ message: message(WAITING_TEXT), replacesScheduledId: first.scheduledId });
  await schedule({ message: { payload: Buffer.from('a reminder') }, isReminder: true });
  await team.call('ben', 'CancelScheduled', await schedule({ message: message('cancelled') }));
  // A busy machine may deliver the call after its date.
  await until('a date in the future', () =>
    team.people.cat.call('ScheduleMessage', { message: message('soon'), sendUnixMs: Date.now() + 500 }),
  );
  await until('the message', async () => (await team.people.cat.call('ListScheduled')).scheduled.length === 0);
}

/**
 * @param {import('./team.mjs').TeamWorkload} team
 * @param {Buffer} image
 */
export async function writeWriting(team, image) {
  team.channels.writing = WRITING;
  await team.call('root', 'CreateChannel', { channelId: WRITING });
  const { sequence } = await team.say('ben', WRITING, 'a draft');
  const edit = { channelId: WRITING, kind: 'EDIT', targetSequence: sequence, replacedSequence: sequence };
  for (const text of ['the first edit', 'too late'])
    await team.attempt('ben', 'SendMessage', { ...edit, payload: Buffer.from(text) });
  await writeScheduled(team);

  for (const name of ['party', 'deleted']) await team.call('ben', 'SetEmoji', { name, image });
  await team.call('cat', 'SetEmoji', { name: 'feast', aliasOf: 'party' });
  await team.call('cat', 'SetEmoji', { name: 'agreed', aliasOf: 'thumbsup' });
  await team.call('root', 'DeleteEmoji', { name: 'deleted' });
  await team.say('cat', WRITING, ':party:', { kind: 'REACTION', targetSequence: sequence });
  await team.call('ben', 'SetNotifications', { settings: { language: 'de' } });
}

/**
 * Leaves Cat with a weekly message that has been sent once, and a monthly reminder.
 * @param {import('./team.mjs').TeamWorkload} team
 */
export async function writeRepeats(team) {
  const channelId = (team.channels.repeats = REPEATS);
  const timeZone = 'Europe/Berlin';
  await team.call('root', 'CreateChannel', { channelId });
  await team.call('cat', 'ScheduleMessage', {
    message: { payload: Buffer.from('monthly') },
    isReminder: true,
    sendUnixMs: Date.now() + 60 * DAY_MS,
    repeat: { dayOfMonth: 31, timeZone },
  });
  const weekly = { message: { channelId, payload: Buffer.from('weekly') }, repeat: { weekdays: [1, 4], timeZone } };
  await until('a date in the future', () =>
    team.people.cat.call('ScheduleMessage', { ...weekly, sendUnixMs: Date.now() + 500 }),
  );
  await until('the first message', async () => (await team.client.history(channelId)).length === 1);
}

/** @param {import('./client.mjs').ReleaseClient} reader */
export async function readWriting(reader) {
  const { scheduled } = await reader.call('ListScheduled');
  return {
    scheduled: scheduled.map((each) => ({ ...each, failure: 'any' })), // a restore fails them
    emoji: await reader.call('ListEmoji'),
    image: await reader.call('GetEmoji', { name: 'feast' }),
  };
}
