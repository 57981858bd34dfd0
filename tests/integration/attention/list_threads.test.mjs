// ListThreads on a new cluster, and what a removal from a private channel does to follows and the inbox.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

let ann;
const { team } = sharedTeam(
  {
    size: 1,
    auth: `    host: {channels: {"*": [read, send]}, conversations: [create, manage]}
    outsider: {channels: {"elsewhere": [read]}}`,
  },
  async () => {
    ann = await team.join('ann', ['host']);
  },
);

const say = async (who, channelId, text, root) =>
  (
    await team.call(who, 'SendMessage', {
      channelId,
      payload: base64(text),
      ...(root && { targetSequence: root, inThread: true }),
    })
  ).sequence;
const list = (who, request) => team.call(who, 'ListThreads', request ?? {});
const textsOf = async (who, request) => (await list(who, request)).threads.map(({ text }) => text);

test('a new cluster lists followed threads, latest reply first, by pages or only the unread ones', async () => {
  const bob = await team.join('bob');
  assert.deepEqual(await list(bob), { threads: [], nextPageToken: '', isPartial: false });
  const roots = {};
  for (const text of ['asked', 'replied', 'named', 'ignored']) roots[text] = await say(ann, 'a', text);
  await team.call(bob, 'FollowThread', { channelId: 'a', rootSequence: roots.asked, isFollowed: true });
  await say(bob, 'a', 'mine', roots.replied);
  await say(ann, 'a', 'other', roots.ignored);
  const last = await say(ann, 'a', '@bob', roots.named);
  await until('the index of follows', async () => !(await list(bob)).isPartial);
  assert.deepEqual(await textsOf(bob), ['named', 'replied', 'asked']);
  const [{ channelId, root, thread }] = (await list(bob)).threads;
  assert.deepEqual([channelId, root.sequence, root.authorId], ['a', roots.named, 'ann']);
  assert.deepEqual([thread], (await team.call(bob, 'GetThreads', { channelId, rootSequences: [roots.named] })).threads);

  const pages = [];
  do pages.push(await list(bob, { limit: 1, pageToken: pages.at(-1)?.nextPageToken }));
  while (pages.at(-1).nextPageToken);
  assert.deepEqual(
    pages.map(({ threads }) => threads.map(({ text }) => text)),
    [['named'], ['replied'], ['asked']],
  );
  assert.equal(await outcomeOf(list(bob, { pageToken: 'x' })), 'INVALID_ARGUMENT INVALID_FIELD');

  assert.deepEqual(await textsOf(bob, { unreadOnly: true }), ['named']);
  await team.call(bob, 'MarkRead', { channelId, rootSequence: roots.named, sequence: last });
  assert.deepEqual(await textsOf(bob, { unreadOnly: true }), []);

  await team.call(ann, 'SendMessage', {
    channelId,
    kind: 'EDIT',
    targetSequence: roots.asked,
    payload: base64('edited'),
  });
  await team.call(ann, 'SendMessage', { channelId, kind: 'DELETE', targetSequence: roots.named });
  await team.call(bob, 'FollowThread', { channelId, rootSequence: roots.replied, isFollowed: false });
  const { threads } = await list(bob);
  assert.deepEqual(
    threads.map((each) => [each.text, Boolean(each.root), each.thread.rootSequence]),
    [
      ['', false, roots.named],
      ['edited', true, roots.asked],
    ],
  );
});

test('a thread is not listed to somebody whose roles do not allow its channel', async () => {
  const cy = await team.join('cy', ['outsider']);
  await say(ann, 'a', '@cy', await say(ann, 'a', 'secret'));
  assert.deepEqual(await textsOf(cy), []);
});

test('a removal hides threads at once, and then ends the follows and empties the inbox', async () => {
  const dee = await team.join('dee');
  const { channelId } = (await team.call(ann, 'CreatePrivateChannel', { memberIds: ['dee'] })).channel;
  const root = await say(ann, channelId, 'plans');
  await say(ann, channelId, '@dee', root);
  assert.deepEqual(await textsOf(dee), ['plans']);
  await team.call(ann, 'RemoveChannelMember', { channelId, userId: 'dee' });
  assert.deepEqual(await textsOf(dee), []);

  // Only a member could see what the inbox holds.
  await until('the sweep', async () => {
    await team.call(ann, 'AddChannelMembers', { channelId, userIds: ['dee'] });
    const { items } = await team.call(dee, 'ListInbox', {});
    if (items.length > 0) await team.call(ann, 'RemoveChannelMember', { channelId, userId: 'dee' });
    return items.length === 0;
  });
  await say(ann, channelId, 'more', root);
  assert.deepEqual([await textsOf(dee), (await team.call(dee, 'ListInbox', {})).items], [[], []]);
});
