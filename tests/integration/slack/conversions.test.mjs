// Long conversions run in slices, and in their reader's turn.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';

const READS = 24;
const TRIES = 5; // a busy machine may pause this process during one

/** @type {Record<string, string>} */
const tokens = {};

/** @type {(bot: string, method: string, args?: object) => Promise<any>} */
const slack = (bot, method, args) => callSlack(team.cluster.nodes[0], tokens[bot], method, args);
/** @type {(bot: string, channelId: string) => Promise<string[]>} Oldest first. */
const history = async (bot, channelId) =>
  (await slack(bot, 'conversations.history', { channel: slackId('C', channelId) })).messages
    .map((/** @type {{text: string}} */ { text }) => text)
    .reverse();

/** @type {(channelId: string, texts: string[]) => Promise<void>} */
async function fill(channelId, texts) {
  await team.call(team.root, 'CreateChannel', { channelId });
  await team.call(team.root, 'SendMessages', {
    messages: texts.map((text) => ({ channelId, payload: Buffer.from(text) })),
  });
}

const { team } = sharedTeam({ size: 1, extra: 'slack: {enabled: true}' }, async () => {
  for (const userId of ['app', 'other']) {
    await team.call(team.root, 'CreateBot', { userId, roles: ['admin'] });
    tokens[userId] = (await team.call(team.root, 'CreateToken', { userId, name: 'slack' })).token;
  }
});

test("another's read overtakes the conversions that wait", async () => {
  await fill('costly', ['_ [] _ []\n'.repeat(12) + '*\n'.repeat(8000)]);
  let finished = 0;
  let isFlooding = true;
  const read = () => history('app', 'costly').then(() => finished++);
  const first = Array.from({ length: READS }, read);
  const flood = first.map(async (pending) => {
    await pending;
    while (isFlooding) await read();
  });
  await Promise.race(first);
  // The same text, so that it joins the same queue. In order of arrival, it would wait for all READS each time.
  let waitedFor = READS;
  for (let i = 0; i < TRIES && waitedFor > READS / 4; i++) {
    const finishedBefore = finished;
    assert.equal((await history('other', 'costly')).length, 1);
    waitedFor = finished - finishedBefore;
  }
  isFlooding = false;
  await Promise.all(flood);
  assert.ok(waitedFor <= READS / 4, `it waited for ${waitedFor} conversions`);
});

test('a page of several slices is whole and in order', async () => {
  const texts = Array.from({ length: 12 }, (_, i) => `**${i}** ${'word '.repeat(1000)}${i === 0 ? '#a' : 'end'}`);
  await fill('long', texts);
  assert.deepEqual(
    await history('app', 'long'),
    texts.map((text) => text.replaceAll('**', '*').replace('#a', `<#${slackId('C', 'a')}|a>`)),
  );
});

test('a list of several slices is whole and in order', async () => {
  const topics = [...'0123456789'].map((digit) => digit.repeat(1000));
  for (const topic of topics) {
    await team.call(team.root, 'CreateChannel', { channelId: `t${topic[0]}` });
    await team.call(team.root, 'SetTopic', { channelId: `t${topic[0]}`, topic });
  }
  const { channels } = await slack('app', 'conversations.list');
  assert.deepEqual(
    channels.flatMap((/** @type {{topic: {value: string}}} */ { topic }) => topic.value || []),
    topics,
  );
});

test('a topic that is converted off the event loop is checked too', async () => {
  assert.equal(
    (await slack('app', 'conversations.setTopic', { channel: slackId('C', 'a'), topic: 'x'.repeat(9000) })).error,
    'too_long',
  );
});
