// A message of Slack reads in the web UI as it did in Slack, whether it was imported or posted to a hook.
// RAFTOGRAM_SEED and RAFTOGRAM_MESSAGES choose other messages, and more.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import '../../e2e/lib/fake_dom.mjs';
import { catalog } from '../../../web/markup/emoji.js';
import { markedNodes } from '../../../web/markup/markdown.js';
import { exchange } from '../lib/http.mjs';
import { Target, idOf, said } from '../lib/imports.mjs';
import { randomMessage } from './slack_messages.mjs';

const SEED = Number(process.env.RAFTOGRAM_SEED ?? 1);
const COUNT = Number(process.env.RAFTOGRAM_MESSAGES ?? 1000);
const STYLES = { strong: 'bold', em: 'italic', s: 'strike', code: 'code', blockquote: 'quote' };
const FACTS = ['link', 'mention', 'channel', ...Object.values(STYLES)];

catalog.fill(JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')));

let target;

before(async () => {
  target = await Target.start({
    size: 1,
    auth: '    keeper: {channels: {"*": [read, send, manage]}}\n',
    extra: 'webhooks: {posts_per_second: 10000}',
  });
  await target.import(target.slack({ users: ['ann', 'bob'], channels: { lobby: { members: ['ann', 'bob'] } } }));
});
after(() => target?.stop());

const refer = ({ text, userId, isEveryone, channelId }) =>
  channelId && channelId !== 'lobby'
    ? text
    : {
        name: 'span',
        attributes: channelId ? { channel: channelId } : { mention: userId ?? isEveryone },
        children: [text],
      };

const runsOf = (nodes, facts = {}) =>
  nodes.flatMap((node) => {
    if (typeof node === 'string') return { ...facts, text: node };
    const {
      name,
      attributes: { href, mention, channel, class: kind },
      children,
    } = node;
    if (name === 'button' || kind === 'link-host') return [];
    if (href === `mailto:${children[0]}`) return runsOf(children, facts); // the web UI links any mail address in a text
    const inner = runsOf(children, {
      ...facts,
      ...(href && { link: href }),
      ...(mention && { mention }),
      ...(channel && { channel }),
      ...(STYLES[name] && { [STYLES[name]]: true }),
    });
    return /^(?:h\d|table)$/.test(name) ? [{ text: `<${name}>` }, ...inner] : inner;
  });

// Neighbors with the same facts are joined. White space differs between blocks, and is left out.
function joined(runs) {
  const result = [];
  for (const run of runs.filter(({ text }) => text.trim() !== '')) {
    const facts = FACTS.filter((key) => run[key])
      .map((key) => `${key}=${key === 'link' ? new URL(run.link).href : run[key]}`)
      .join(' ');
    if (result.at(-1)?.[0] !== facts) result.push([facts, '']);
    result.at(-1)[1] += run.text.replace(/\s/g, '');
  }
  return result;
}

// Reports the shortest messages that differ. `mentionsOf` returns whom a sample must notify.
function check(stored, samples, mentionsOf) {
  assert.equal(stored.length, samples.length);
  const wrong = samples
    .map((sample, i) => {
      const { text, mentioned } = stored[i];
      const { userIds = [], isEveryone = false } = mentioned ?? {};
      const shown = runsOf(markedNodes(text, { mentioned: { userIds, isEveryone }, refer }));
      const [actual, expected] = [
        [joined(shown), userIds.toSorted(), isEveryone],
        [joined(sample.runs), mentionsOf(sample), false],
      ].map((each) => JSON.stringify(each));
      return (
        actual !== expected &&
        `sent     ${JSON.stringify(sample.message)}\nstored   ${JSON.stringify(text)}\nshown    ${actual}\nexpected ${expected}\n`
      );
    })
    .filter(Boolean)
    .sort((a, b) => a.length - b.length);
  assert.ok(wrong.length === 0, `${wrong.length} differ:\n${wrong.slice(0, 8).join('\n')}`);
}

const samplesOf = (count, options) =>
  Array.from({ length: count }, (_, i) => randomMessage(SEED * 1000003 + i, options)).filter(
    ({ runs }) => joined(runs).length > 0,
  );

async function imported(channel, messages) {
  await target.import(
    target.slack({
      users: ['ann', 'bob'],
      channels: {
        lobby: { members: ['ann', 'bob'] },
        [channel]: { messages: messages.map((message, i) => said('ann', i, '', message)) },
      },
    }),
  );
  return (await target.history(channel)).filter(({ kind }) => kind === 'MESSAGE');
}

test('an import keeps the characters, links, mentions, code and quotations of generated messages', async () => {
  const samples = samplesOf(COUNT, { isHook: false, idOf, lobbyId: 'CLOBBY' });
  check(
    await imported(
      'generated',
      samples.map(({ message }) => message),
    ),
    samples,
    ({ mentions }) => mentions,
  );
});

test('so does a hook', async () => {
  const { path } = await target.call(
    'CreateIncomingHook',
    { channelId: 'lobby', name: 'slack' },
    await target.team.join('keeper', ['keeper']),
  );
  const samples = samplesOf(COUNT / 4, { isHook: true, idOf: (name) => name, lobbyId: 'lobby' });
  for (const { message } of samples) {
    assert.equal(
      (await exchange(target.team.cluster.nodes[0], path, { method: 'POST', body: JSON.stringify(message) })).text,
      'ok',
    );
  }
  const stored = (await target.history('lobby')).filter(({ isFromHook }) => isFromHook);
  check(stored, samples, ({ runs }) => [...new Set(runs.map(({ mention }) => mention).filter(Boolean))].sort());
});

test('the stored text has only the signs that it needs', async () => {
  const link = 'https://acme.slack.example/archives/C9/p1700000000000100';
  const blocks = (...elements) => [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] }];
  const cases = [
    [
      {
        text: 'No',
        attachments: [
          {
            is_share: true,
            from_url: link,
            author_name: 'Cy',
            text: 'Close it.',
            blocks: blocks({ type: 'text', text: 'Close it.' }),
          },
        ],
      },
      `No\n\n> **[Cy](${link})**\n> Close it.`,
    ],
    [
      {
        text: 'See',
        attachments: [
          {
            is_share: true,
            author_name: 'Cy',
            fallback: '[May 1st, 2024 9:00 AM] cy: ',
            files: [{ id: 'F1', name: 'a.png' }],
          },
        ],
      },
      'See\n\n> **Cy**\nFile of the shared message: `a.png`',
    ],
    [{ text: 'Done!<https://a.example|log>' }, 'Done!\u2060[log](https://a.example)'],
    [
      { text: '<https://a.example/1>', attachments: [{ original_url: 'https://a.example/1', text: 'I quit.' }] },
      'https://a.example/1\n\n> I quit.',
    ],
    [
      {
        text: `As <${link}>.`,
        blocks: blocks({ type: 'text', text: 'As ' }, { type: 'message_mention', Raw: JSON.stringify({ url: link }) }),
      },
      `As ${link}`,
    ],
    [
      { text: 'here<https://a.example/b> <https://a.example/c>を <https://a.example/d_> (<https://a.example/e>).' },
      'here<https://a.example/b> <https://a.example/c>を <https://a.example/d_> (https://a.example/e).',
    ],
    ...['¯\\_(ツ)_/¯', 'PR #12, 10:30:00 and bo@example.org', '\\\\server\\share it`s 5*'].map((text) => [
      { blocks: blocks({ type: 'text', text }) },
      text,
    ]),
  ];
  assert.deepEqual(
    (
      await imported(
        'examples',
        cases.map(([message]) => message),
      )
    ).map(({ text }) => text),
    cases.map(([, text]) => text),
  );
});
