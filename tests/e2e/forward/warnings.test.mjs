// Long: types and sends about 30 messages.
// The warnings of the message box, compared with what the cluster delivers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { RETRY, office, see } from '../lib/office.mjs';
import { join } from '../lib/team.mjs';

const scene = office();
const CROWD = Array.from({ length: 1000 }, (_, i) => `u${1000 + i}`);
const SIXTY_FOUR = CROWD.slice(0, 64)
  .map((userId) => `@${userId},`)
  .join(' ');

// The writer, the channel, the text, whom it is meant for, and the warnings. LINK:x links the first message of x.
// gus and gia are guests: he is in `shared`, she in `other`, and both are in `guests`. bob has joined `late` late.
const CASES = [
  ['ann', 'general', '@bob, hello', 'bob', ''],
  ['ann', 'general', '@gus, hello', 'gus', 'outsider'],
  ['ann', 'general', '@off, hello', 'off', 'disabled'],
  ['ann', 'general', '@erased, hello', 'erased', 'unknown'],
  ['ann', 'general', 'hello @bbo', 'bob', 'unknown'],
  ['ann', 'general', '`@bob` and `@media`', 'bob', 'quoted'],
  ['ann', 'general', '> @crew said', 'bob', 'quoted'],
  ['ann', 'general', '`@bob` means @bob, not \\@root or a@root.example', 'bob', ''],
  ['ann', 'general', `${SIXTY_FOUR} @bob, hello`, 'bob', 'limit'],
  ['ann', 'general', '@crew, hello', 'bob root', ''],
  ['ann', 'general', '@nobody, hello', 'bob', 'emptyGroup'],
  ['ann', 'general', '@crowd, @crew, hello', 'bob', 'groupLimit'],
  ['ann', 'general', '@channel, hello', 'bob root', ''],
  ['ann', 'general', 'LINK:secret', 'bob root', 'linkPrivate'],
  ['ann', 'general', 'LINK:missing', 'bob', 'linkGone'],
  ['ann', 'general', 'LINK:shared', 'bob root', ''],
  ['ann', 'shared', '@gus, hello', 'gus', ''],
  ['ann', 'shared', '@channel, hello', 'bob', 'restricted'],
  ['ann', 'shared', 'LINK:general', 'bob gus', 'linkOutsider'],
  ['ann', 'secret', '@bob, @root, hello', 'bob root', 'outsider'],
  ['ann', 'secret', '@crew, hello', 'bob root', 'group'],
  ['ann', 'direct', '@bob, @root, hello', 'bob root', 'outsider'],
  ['ann', 'direct', 'LINK:secret', 'bob', 'linkOutsider'],
  ['ann', 'direct', 'LINK:late', 'bob', 'linkEarlier'],
  ['ann', 'late', 'EDIT @bob, hello', 'bob', 'joinedLater'],
  ['ann', 'other', 'EDIT @bob, hello', 'bob', 'edit'],
  ['gus', 'shared', '@bob, hello', 'bob', ''],
  ['gus', 'shared', '@gia, hello', 'gia', 'notJoined'],
  ['gus', 'shared', '@cy, hello', 'cy', 'hidden'],
  ['gus', 'shared', '@zz, hello', 'cy', 'hidden'],
  ['gus', 'shared', '@crew, `@cy`', 'bob cy', 'hidden'],
  ['gus', 'shared', 'LINK:secret', 'bob', 'linkGone'],
  ['gus', 'guests', 'LINK:shared', 'bob gia', 'linkNotJoined'],
];
const NAMING = [
  'outsider',
  'disabled',
  'group',
  'joinedLater',
  'linkOutsider',
  'linkEarlier',
  'notJoined',
  'linkNotJoined',
];

async function prepare() {
  const { root, ann, bob, team } = scene;
  const call = (method, params) => root.call(method, params, RETRY);
  await call('FinalizeUpgrade', {});
  for (const userId of ['gus', 'gia', 'cy', 'off', 'erased']) {
    scene[userId] = await team.register(
      (await call('CreateInvite', userId[0] === 'g' ? { isGuest: true } : { roles: ['member'] })).code,
      userId,
    );
  }
  for (let at = 0; at < CROWD.length; at += 50)
    await Promise.all(CROWD.slice(at, at + 50).map((userId) => call('CreateUser', { userId, roles: ['member'] })));
  for (const userId of ['off', 'erased']) await call('SetDisabled', { userId, isDisabled: true });
  await call('EraseUser', { userId: 'erased' });
  for (const [groupId, memberIds] of Object.entries({ crew: ['bob', 'root'], crowd: CROWD, nobody: [] }))
    await call('SetGroup', { groupId, memberIds });
  const ids = { general: 'general' };
  for (const [channelId, userIds] of Object.entries({ shared: ['gus'], other: ['gia'], guests: ['gia', 'gus'] })) {
    await call('CreateChannel', { channelId });
    await join([ann, bob], channelId);
    await call('AddChannelMembers', { channelId, userIds });
    ids[channelId] = channelId;
  }
  await call('SetChannelPolicy', { channelId: 'shared', policy: { mentioningEveryone: 'RESTRICTED' } });
  ids.secret = (
    await ann.call('CreatePrivateChannel', { name: 'secret', memberIds: ['root', ...CROWD.slice(0, 900)] }, RETRY)
  ).channel.channelId;
  ids.late = (await ann.call('CreatePrivateChannel', { name: 'late', history: 'SINCE_JOIN' }, RETRY)).channel.channelId;
  ids.direct = (await ann.call('OpenDirect', { userIds: ['bob'] }, RETRY)).channel.channelId;
  const firsts = { missing: { channelId: 'missing', sequence: '1' } };
  for (const [name, channelId] of Object.entries(ids))
    firsts[name] = { channelId, sequence: (await ann.send({ channelId, text: `first of ${name}` })).sequence };
  await ann.call('AddChannelMembers', { channelId: ids.late, userIds: ['bob'] }, RETRY);
  await bob.call('MarkRead', firsts.other, RETRY);
  return firsts;
}

// A refusal is an empty response.
async function callAs(userId, method, params) {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${scene[userId].session.token}` };
  return (
    await fetch(`${scene.team.url}raftogram.v1.Messenger/${method}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(params),
    })
  ).json();
}

const canRead = async (userId, { channelId, sequence }) =>
  (await callAs(userId, 'ReadHistory', { channelId, beforeSequence: String(Number(sequence) + 1), limit: 1 }))
    .messages?.[0]?.sequence === sequence;
const isNewFor = async (userId, { channelId, sequence }) =>
  (await callAs(userId, 'ListInbox', { unreadOnly: true })).items?.some(
    (item) => item.channelId === channelId && item.message.sequence === sequence,
  );
const lastIn = async (channelId) =>
  (await scene.ann.call('ListChannels', { prefix: channelId, limit: 1 })).channels[0].lastSequence;

test('the box warns exactly if the cluster does not deliver, and names the same people', async () => {
  const firsts = await prepare();
  const pages = { ann: await scene.open(scene.ann, '#general'), gus: await scene.open(scene.gus, '#shared') };
  const wrong = [];
  for (const [writer, name, pattern, meant, cause] of CASES) {
    const [page, { channelId }, linked, isEdit] = [
      pages[writer],
      firsts[name],
      firsts[pattern.split('LINK:')[1]],
      pattern.startsWith('EDIT'),
    ];
    await page.evaluate((hash) => {
      window.location.hash = hash;
    }, channelId);
    await see(page, '#messages', `first of ${name}`);
    await page.fill('#composer-text', '');
    if (isEdit) await page.press('#composer-text', 'ArrowUp');
    await page.fill(
      '#composer-text',
      linked ? `${scene.team.url}#${linked.channelId}/${linked.sequence}` : pattern.replace('EDIT ', ''),
    );
    await page.locator('#mention-warning:not([aria-busy])').waitFor({ state: 'attached' });
    const lines = await page
      .locator('.mention-warning p')
      .evaluateAll((all) => all.map((line) => [line.dataset.cause, line.textContent]));
    const before = await lastIn(channelId);
    await page.click('#send-button');
    await until('it is stored', async () => (await lastIn(channelId)) !== before);
    const sent = isEdit ? firsts[name] : { channelId, sequence: await lastIn(channelId) };
    const missed = [];
    for (const userId of meant.split(' '))
      if (!(await (linked ? canRead(userId, linked) : isNewFor(userId, sent)))) missed.push(userId);
    const named = NAMING.includes(cause) ? meant.split(' ').filter((userId) => lines[0]?.[1].includes(userId)) : missed;
    const isRight =
      lines.map(([shown]) => shown).join() === cause &&
      missed.length > 0 === (cause !== '') &&
      named.join() === missed.join();
    if (!isRight) wrong.push(JSON.stringify({ writer, name, pattern, lines, missed }));
  }
  assert.deepEqual(wrong, []);
});
