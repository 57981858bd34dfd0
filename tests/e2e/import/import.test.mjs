// The first login after an import from Slack, and how the history reads in the web UI.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { idOf, said, ts, writeSlack } from '../../integration/lib/imports.mjs';
import { ctl } from '../../integration/lib/ctl.mjs';
import { saveSecret } from '../../integration/lib/logins.mjs';
import { assertNoComplaints, launch, shot, WITHOUT_WORKER } from '../lib/browser.mjs';
import { searchMessages } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const messages = [
  said(
    'bob',
    0,
    `*Release* today, <@${idOf('ann')}>? See <https://example.com/plan?a=1&amp;b=2|the plan>, and run \`make &amp;&amp; ship\``,
    { thread_ts: ts(0), reactions: [{ name: 'tada', users: [idOf('ann'), idOf('bob')], count: 2 }] },
  ),
  said('ann', 60, 'Only after the marmalade test', { thread_ts: ts(0) }),
  said('ann', 120, '```if (a &lt; b) {\n  *p = 1;\n}```', {
    files: [{ id: 'F1', name: 'my_old_notes.txt', mode: 'hidden_by_limit' }],
  }),
  {
    type: 'message',
    subtype: 'bot_message',
    bot_id: 'B1',
    username: 'Builds',
    ts: ts(90000),
    text: '',
    attachments: [
      {
        title: 'Build 7',
        title_link: 'https://example.com/7',
        text: 'All green',
        fields: [{ title: 'Branch', value: 'main' }],
      },
    ],
  },
];

let browser;
let team;
let root;

const run = (...args) =>
  ctl([
    ...args,
    '-addr',
    team.cluster.nodes[0].grpc,
    '-timeout',
    '40s',
    '-token-file',
    saveSecret(team.cluster.dir, 'token', root.session.token),
  ]);

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

test('an imported person finds the history as it was, and nothing unread', async () => {
  await run(
    'import',
    'slack',
    writeSlack(team.cluster.dir, {
      users: ['ann', 'bob'],
      channels: { alerts: { members: ['ann'] }, general: { members: ['ann', 'bob'], messages } },
    }),
  );
  await run('channel', 'default', 'general');
  const { code } = JSON.parse((await run('invite', '-unclaimed', '-prefix', 'ann', '-o', 'json')).stdout);
  const ann = await team.register(code, 'ann');
  const page = await team.open(browser, ann, '', { ...WITHOUT_WORKER, timezoneId: 'UTC', locale: 'en-US' });
  const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

  await see('#messages .text strong', 'Release');
  await see('#messages .reference.is-me', /ann/);
  await see('#messages a[href="https://example.com/plan?a=1&b=2"]', 'the plan');
  await see('#messages .text code', 'make && ship');
  await see('#messages pre', /^if \(a < b\) \{\n {2}\*p = 1;\n\}\n?$/);
  await see('#messages .text code', 'my_old_notes.txt');
  await see('#messages .reaction', /🎉\s*2/);
  await see('#messages .author', 'Builds');
  await see('#messages .text', /Build 7.*All green.*Branch.*main/s);
  await see('#messages', /Sep.* 13, 2020.*Sep.* 14, 2020/s);
  await see('#messages .thread-last', 'Sep 13, 2020');
  assert.equal(await page.locator('#inbox-count').isVisible(), false);

  await page.getByRole('link', { name: /^1 reply(?! 1 new)/ }).click();
  await see('#thread-messages .text', 'marmalade');
  await shot(page, 'imported');
  await searchMessages(page, 'marmalade');
  await see('#search-hits .hit', 'Only after the marmalade test');
  assertNoComplaints(page);
});

test('a tab that stays open during an import ends up right, without its polls', async () => {
  for (const channelId of ['notes', 'plans']) await root.call('CreateChannel', { channelId });
  await join([root], 'notes', 'plans');
  await root.send({ channelId: 'notes', authorId: 'cy', text: 'see #archive' });
  const page = await team.open(browser, root, '#notes', WITHOUT_WORKER);
  await page.addInitScript(() => {
    window.setInterval = () => 0;
  });
  await page.reload();
  const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
  const importing = (lists) =>
    run(
      'import',
      'slack',
      writeSlack(team.cluster.dir, { users: ['cy', 'di', 'root'], ...lists }),
      '-user',
      'root=root',
    );
  await see('#messages .name', 'No account');
  await importing({
    channels: { archive: { members: ['cy'] }, ours: { members: ['cy', 'root'], messages: [said('cy', 0, 'old')] } },
    groups: { secret: { members: ['di', 'root'], messages: [said('di', 0, 'old')] } },
    dms: { D1: { members: ['di', 'root'], messages: [said('di', 0, 'old')] } },
  });
  await see('#messages .name', /^cy Doe$/);
  await see('#messages a[href="#archive"]');
  for (const name of ['ours', 'secret', 'di Doe']) await see('#sections .channel:not(.has-unread)', name);

  await page.click('#sections a[href="#plans"]');
  await page.click('#people-button');
  await see('#timeline-edge', 'No message yet');
  const thread = [
    said('cy', 0, 'The plan', { thread_ts: ts(0), pinned_to: ['CPLANS'] }),
    said('di', 1, 'Agreed', { thread_ts: ts(0) }),
  ];
  await importing({ channels: { plans: { members: ['cy', 'di', 'root'], messages: thread } } });
  await see('#messages .message', /The plan.*Pinned.*1 reply/s);
  await see('#people-count', '3');
  await see('.members', 'di Doe');
  assert.equal(await page.title(), '#plans · raftogram');
  assertNoComplaints(page);
});
