// What becomes of a post: its words, the events of forges, and whom it mentions.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { plainText } from '../../../web/markup/excerpt.js';
import { ROOT } from '../lib/cluster.mjs';
import { textOf } from '../lib/conversations.mjs';
import { exchange } from '../lib/http.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { randomPost } from './hook_posts.mjs';

const URL = 'https://git.example.com/acme/shop';
const SHOP = `**[acme/shop](${URL})**:`;
const ZEROS = '0'.repeat(40);
const sample = (name) => JSON.parse(readFileSync(join(ROOT, 'tests/fuzz/corpus/hook_post', name)));

let keeper;
let ann;
let path;
let sequence = '0';

const { team } = sharedTeam({ size: 1, auth: '    keeper: {channels: {"*": [read, send, manage]}}\n' }, async () => {
  [keeper, ann] = [await team.join('keeper', ['keeper']), await team.join('ann')];
  await team.join('bob');
  await team.call(ann, 'JoinChannel', { channelId: 'a' });
  ({ path } = await team.call(keeper, 'CreateIncomingHook', { channelId: 'a', name: 'ci' }));
});

const post = (body, suffix = '') =>
  exchange(team.node, path + suffix, { method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body) });

async function readNew() {
  const { messages } = await team.call(keeper, 'ReadHistory', { channelId: 'a', afterSequence: sequence });
  sequence = messages.at(-1)?.sequence ?? sequence;
  return messages;
}

// Returns the message that a post has stored, if any.
async function stored(body, suffix) {
  assert.equal((await post(body, suffix)).text, 'ok');
  return (await readNew()).at(-1);
}

async function assertTexts(suffix, common, cases) {
  for (const [event, expected] of cases) {
    const message = await stored({ ...common, ...event }, suffix);
    assert.equal(message && textOf(message), expected, JSON.stringify(event));
  }
}

test('every word in a displayed field of a post is in its message', async () => {
  for (let first = 0; first < 400; first += 40) {
    const posts = Array.from({ length: 40 }, (_, i) => randomPost(first + i)).filter(({ words }) => words.length > 0);
    await Promise.all(posts.map(async ({ body }) => assert.equal((await post(body)).text, 'ok', JSON.stringify(body))));
    const texts = (await readNew()).map(textOf);
    for (const { body, words } of posts) {
      const text = texts.find((candidate) => candidate.includes(words[0])) ?? '';
      const context = `${JSON.stringify(body)}\n${text}`;
      assert.deepEqual(
        words.filter((word) => !text.includes(word)),
        [],
        context,
      );
      assert.ok(!text.startsWith('```json') || Object.keys(body).join() === 'thread_name', context);
    }
  }
});

test('cards and alerts read as they were meant', () =>
  assertTexts('', {}, [
    [
      sample('teams_message.json'),
      '🔴 **db1 failed**\nSee details\n**Error:** disk full\n[View](https://ci.example.com/7)',
    ],
    [
      sample('teams_adaptive.json'),
      '**Backup failed**\n@ann, please look.\nIt is the second time.\n**Host:** db1\n/var · 93%\n[Open the log](https://ci.example.com/7)',
    ],
    [{ '@type': 'MessageCard', summary: 'Only this' }, 'Only this'],
    [{ title: 'Backup', text: 'done' }, '**Backup**\ndone'],
    [
      {
        title: '[FIRING:1] Full (db1)',
        message: '**Firing**\n\nValue: B=93.5\nLabels:\n - host = db1\n',
        alerts: [{ labels: { alertname: 'Full', host: 'db1' }, values: { B: 93.5 } }],
      },
      '🔴 **[FIRING] Full** `host=db1` · value `B=93.5`',
    ],
    [
      { title: 'Storage', message: 'Call the DBA', alerts: [{ labels: { alertname: 'Full' } }] },
      '**Storage**\n🔴 **[FIRING] Full**\n\nCall the DBA',
    ],
  ]));

test('/github tells of the events of GitHub, Gitea and Forgejo, and passes over the others', () => {
  const { repository, sender, ...push } = sample('github_push.json');
  const item = { number: 7, title: 'Retry', html_url: `${URL}/7`, body: 'One\r\n\r\nTwo\nThree\nFour' };
  const line = `\n- [3c4d5e6](${URL}/commit/3c4d5e6f) Ask @channel and @bob first`;
  const run = { name: 'CI', run_number: 4, html_url: `${URL}/runs/4`, head_branch: 'main', display_title: 'Retry' };
  return assertTexts('/github', { repository, sender }, [
    [push, `${SHOP} ann pushed [1 commit](${push.compare}) to \`main\`${line}`],
    [
      {
        ...push,
        forced: true,
        commits: Array(6).fill(push.commits[0]),
        total_commits: 30,
        compare: undefined,
        compare_url: URL,
      },
      `${SHOP} ann force-pushed [30 commits](${URL}) to \`main\`${line.repeat(5)}\n- … and 25 more`,
    ],
    [{ ...push, ref: 'refs/tags/v1', before: ZEROS }, `${SHOP} ann created the tag \`v1\``],
    [{ ...push, after: ZEROS, commits: [] }, `${SHOP} ann deleted the branch \`main\``],
    [
      { action: 'opened', pull_request: item },
      `${SHOP} ann opened [pull request #7](${URL}/7): Retry\n> One\n> Two\n> Three …`,
    ],
    [
      { action: 'closed', pull_request: { ...item, merged: true }, review: null },
      `${SHOP} ann merged [pull request #7](${URL}/7): Retry`,
    ],
    [{ action: 'closed', issue: item }, `${SHOP} ann closed [issue #7](${URL}/7): Retry`],
    [
      { action: 'created', issue: { ...item, pull_request: {} }, comment: { body: 'Why?', html_url: `${URL}/c` } },
      `${SHOP} ann commented on [pull request #7](${URL}/c): Retry\n> Why?`,
    ],
    [
      sample('github_review.json'),
      `${SHOP} bob requested changes to [pull request #7](${URL}/pull/7#r1): Retry payments\n> Needs a test.`,
    ],
    [
      { action: 'reviewed', pull_request: item, review: { type: 'pull_request_review_approved', content: '' } },
      `${SHOP} ann approved [pull request #7](${URL}/7): Retry`,
    ],
    [
      { action: 'published', release: { tag_name: 'v1', name: 'v1', html_url: `${URL}/v1` } },
      `${SHOP} ann published [release v1](${URL}/v1)`,
    ],
    [
      { action: 'completed', workflow_run: { ...run, conclusion: 'success' } },
      `🟢 ${SHOP} [CI #4](${URL}/runs/4) passed on \`main\`: Retry`,
    ],
    [
      { action: 'failure', run: { status: 'failure', workflow_id: 'ci.yml', html_url: URL } },
      `🔴 ${SHOP} [ci.yml](${URL}) failed`,
    ],
    ...[
      { zen: 'Keep it simple', hook_id: 1 },
      { action: 'started' },
      { action: 'labeled', issue: item },
      { ref: 'v1', ref_type: 'tag' },
      { action: 'edited', issue: item, comment: { body: 'Why not?' } },
      { action: 'requested', workflow_run: run },
    ].map((event) => [event, undefined]),
  ]);
});

test('/gitlab does the same for GitLab', () => {
  const { project, user, ...pipeline } = sample('gitlab_pipeline.json');
  const item = { iid: 7, title: 'Retry', url: `${URL}/7`, description: 'Because' };
  return assertTexts('/gitlab', { project, user }, [
    [
      {
        object_kind: 'push',
        user: undefined,
        user_username: 'bob',
        ref: 'refs/heads/main',
        total_commits_count: 1,
        commits: [{ id: 'abcdef012', url: URL, message: 'Fix\n' }],
      },
      `${SHOP} bob pushed 1 commit to \`main\`\n- [abcdef0](${URL}) Fix`,
    ],
    [{ object_kind: 'tag_push', ref: 'refs/tags/v1', after: ZEROS }, `${SHOP} ann deleted the tag \`v1\``],
    [
      { object_kind: 'merge_request', object_attributes: { ...item, action: 'merge' } },
      `${SHOP} ann merged [merge request !7](${URL}/7): Retry`,
    ],
    [
      { object_kind: 'issue', object_attributes: { ...item, action: 'open' } },
      `${SHOP} ann opened [issue #7](${URL}/7): Retry\n> Because`,
    ],
    [
      { object_kind: 'note', issue: item, object_attributes: { note: 'Why?', url: `${URL}/n` } },
      `${SHOP} ann commented on [issue #7](${URL}/n): Retry\n> Why?`,
    ],
    [
      { object_kind: 'release', user: undefined, action: 'create', tag: 'v1', name: 'First', url: `${URL}/v1` },
      `${SHOP} published [release v1](${URL}/v1): First`,
    ],
    [pipeline, `🔴 ${SHOP} [pipeline #31](${URL}/-/pipelines/31) failed on \`main\`: Retry payments`],
    ...[
      { object_kind: 'pipeline', object_attributes: { status: 'running' } },
      { object_kind: 'build' },
      { object_kind: 'issue', object_attributes: { ...item, action: 'update' } },
    ].map((event) => [event, undefined]),
  ]);
});

test('what a forge hides stays hidden', async () => {
  const opened = (body) => ({ action: 'opened', issue: { number: 7, body } });
  await assertTexts(
    '/github',
    {},
    [
      ['<!-- Describe\nthe bug -->\r\nIt fails<!-- x --> here', '\n> It fails here'],
      ['<!-- never closed\nsecret', ''],
      [
        'a\n<details><summary>Log</summary>\n<details><summary>b</summary>c</details>d</details>\n<details open>e</details>',
        '\n> a\n> Log\n> e',
      ],
      [
        '[//]: # (secret)\n<p><img src="x"><b>a</b> Vec<T> `<!-- b -->`</p><style>c</style>',
        '\n> a Vec<T> `<!-- b -->`',
      ],
      ['a\n\n  [//]: # (secret)\n <!-- never closed\nsecret', '\n> a'],
      [`see https://example.com/${'a'.repeat(300)}`, '\n> see …'],
    ].map(([body, quoted]) => [opened(body), `opened issue #7${quoted}`]),
  );
  await assertTexts('/gitlab', {}, [
    [
      {
        object_kind: 'issue',
        object_attributes: { action: 'open', iid: 7, title: 'a', description: 'b', confidential: true },
      },
      'opened issue #7 (confidential)',
    ],
    [
      {
        object_kind: 'note',
        event_type: 'confidential_note',
        issue: { iid: 7, title: 'a' },
        object_attributes: { note: 'b' },
      },
      'commented on issue #7 (confidential)',
    ],
  ]);
});

test("a forge's quotation shows no raw link or table", async () => {
  const table = (width) => `| a | b |\n| :${'-'.repeat(width)} | --- |`;
  await assertTexts(
    '/gitlab',
    {},
    [
      [
        'See ![s](/uploads/1/s_(2).png){width=90 height=60}, ![](/uploads/t.png) and [`a`](docs/a.md)! `[b](c)`',
        '\n> See s, image and `a`! `[b](c)`',
      ],
      [
        '[![CI](https://a.example/b.svg)](https://a.example) ![c](https://a.example/c)',
        '\n> [CI](https://a.example) ![c](https://a.example/c)',
      ],
      [`One\n\n${table(3)}\n| 1 | 2 |\n| 3 | 4 |`, `\n> One\n> ${table(3).replace('\n', '\n> ')}\n> | 1 | 2 |\n> …`],
      [`One\nTwo\n${table(3)}\n| 1 | 2 |`, `\n> One\n> Two\n> ${table(3).replace('\n', '\n> ')}\n> …`],
      [`One\n${table(300)}\n| 1 | 2 |`, '\n> One …'],
    ].map(([note, quoted]) => [
      { object_kind: 'note', issue: { iid: 7 }, object_attributes: { note } },
      `commented on issue #7${quoted}`,
    ]),
  );
});

test("a forge's path takes a form, and needs JSON and the secret", async () => {
  assert.match(
    textOf(await stored(`payload=${encodeURIComponent(JSON.stringify(sample('github_push.json')))}`, '/github')),
    /ann pushed/,
  );
  const responses = [
    await post('hello', '/github'),
    await post({}, 'x/github'),
    await post({}, '/github/'),
    await post({ channel: '@ann', text: 'psst' }),
  ];
  assert.deepEqual(
    responses.map(({ status }) => status),
    [400, 404, 404, 400],
  );
});

test("a forge's path rejects what belongs to another path", async () => {
  for (const [body, suffix, advice] of [
    [sample('github_push.json'), '/gitlab', /with \/github/],
    [sample('gitlab_pipeline.json'), '/github', /with \/gitlab/],
    [{ text: 'hello' }, '/github', /without its last part/],
  ]) {
    const { status, text } = await post(body, suffix);
    assert.equal(status, 400);
    assert.match(text, advice);
  }
});

test('plain text reads in the web UI as it was sent, and gets no needless backslash', async () => {
  const marked = [
    '*x* and _y_ or ~~z~~',
    '**a** ***b***',
    'see [x](https://example.com/_a_/b)',
    'a**b** c',
    'fix:*a*, é *ü* 🎉*b*',
    '*a _b_ c* d',
  ];
  const harmless = [
    'snake_case __init__ 2*3*4 a * b',
    'rm *.o src/*.c',
    'count(*), max(*)',
    '[WIP] a[0](b) ~5',
    'https://example.com/*a*/_b_/c',
    '*',
  ];
  for (const text of [...marked, ...harmless]) {
    const section = { type: 'rich_text_section', elements: [{ type: 'text', text }] };
    for (const [body, suffix] of [
      [{ ref: 'main', commits: [{ message: text }] }, '/github'],
      [{ attachments: [{ footer: text }] }],
      [{ blocks: [{ type: 'section', text: { type: 'plain_text', text } }] }],
      [{ blocks: [{ type: 'rich_text', elements: [section] }] }],
      [{ type: 'AdaptiveCard', body: [{ inlines: [text] }] }],
    ]) {
      const message = textOf(await stored(body, suffix));
      assert.ok(
        marked.includes(text) ? plainText(message).endsWith(text) : message.includes(text),
        `${text}\n${message}\n${plainText(message)}`,
      );
    }
  }
});

test('a post mentions by its own syntax, and never everyone by what it quotes', async () => {
  const relayed = (message) => ({
    type: 'message',
    clusterId: 'c',
    message: { authorId: 'cy', kind: 'MESSAGE', text: '@channel @ann', ...message },
  });
  for (const [body, expected, suffix] of [
    ['@ann and @nobody, `@bob`', 'ann'],
    ['@channel: done', '*'],
    ['{"text": "a "broken" @channel"}', ''],
    [{ text: '<!channel> <@bob|Bob Lee> cc<@ann>' }, '* ann bob'],
    [{ text: '@channel, says @ann' }, 'ann'],
    [{ text: '@here', link_names: 1 }, '*'],
    [{ text: '1 new commit', link_names: 1, attachments: [{ text: 'ask @channel before merging' }] }, ''],
    [{ text: '&lt;!channel&gt; `<!here>` @all' }, ''],
    [{ text: '&gt; <!channel>' }, ''],
    [{ attachments: [{ text: '<!here>' }] }, '*'],
    [{ blocks: [{ type: 'header', text: { type: 'plain_text', text: '<!channel>' } }] }, ''],
    [
      {
        blocks: [
          {
            type: 'rich_text',
            elements: [{ type: 'rich_text_section', elements: [{ type: 'broadcast', range: 'here' }] }],
          },
        ],
      },
      '*',
    ],
    [{ content: '@everyone <@ann>' }, '* ann'],
    [{ content: '@everyone @ann', allowed_mentions: { parse: [] } }, ''],
    [{ embeds: [{ description: '@everyone' }] }, ''],
    [sample('teams_adaptive.json'), 'ann'],
    [
      { alerts: [{ labels: { alertname: '@here', team: '``` @bob' }, annotations: { summary: '@channel @ann' } }] },
      'ann',
    ],
    [{ other: '@channel @ann' }, ''],
    [relayed({}), 'ann'],
    [relayed({ mentioned: { isEveryone: true } }), '* ann'],
    [relayed({ kind: 'EDIT', mentioned: { isEveryone: true } }), ''],
    [sample('github_push.json'), '', '/github'],
  ]) {
    const { mentioned, sequence: own } = await stored(body, suffix);
    const context = JSON.stringify(body);
    assert.equal(
      [...(mentioned.isEveryone ? ['*'] : []), ...mentioned.userIds.toSorted()].join(' '),
      expected,
      context,
    );
    const item = (await team.call(ann, 'ListInbox', {})).items.find(({ message }) => message.sequence === own);
    assert.equal(
      item?.reason,
      expected.includes('ann') ? 'MENTION' : mentioned.isEveryone ? 'EVERYONE' : undefined,
      context,
    );
  }
});
