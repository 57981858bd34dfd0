// The bots of the examples, the manual and the READMEs continue after a mention that they may not answer.
// Long: it starts five programs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team } from '../integration/lib/accounts.mjs';
import { Hopeless, Process, ROOT, until } from '../integration/lib/cluster.mjs';
import { base64 } from '../integration/lib/conversations.mjs';
import { PYTHON_ENV } from './lib/programs.mjs';

const read = (path) => readFileSync(join(ROOT, path), 'utf8');
const blockOf = (path, language) =>
  [...read(path).matchAll(/^```(\w+)\n([^]*?)^```$/gm)].find(
    ([, name, text]) => name === language && text.includes('.consume('),
  )[2];

let team;
let node;
before(async () => {
  team = await (
    await Team.create({ size: 1, auth: '    person: {channels: {"*": [read, send]}, conversations: [create]}' })
  ).start();
  [node] = team.cluster.nodes;
});
after(() => team?.destroy());

const python = (code) => [
  'python3',
  '-uc',
  `import asyncio, os, raftogram\nADDRESS, TOKEN = "${node.grpc}", os.environ["TOKEN"]\n${code}`,
];
const javascript = (code) => [
  process.execPath,
  '--input-type=module',
  '-e',
  `import { connect } from 'raftogram';
const client = connect('http://${node.http}', { token: process.env.TOKEN });\n${code.replace(/^(import|const client) .*/gm, '')}`,
];

for (const [path, userId, commandOf] of [
  [
    'examples/mention_bot/bot.py',
    'greeter',
    (path) => python(read(path).replace(/Client\(.*\) as/, 'Client(ADDRESS, token=TOKEN) as')),
  ],
  [
    'docs/develop/clients.md',
    'manual',
    (path) => python(`client = raftogram.Client(ADDRESS, token=TOKEN)\n${blockOf(path, 'py')}`),
  ],
  [
    'clients/python/README.md',
    'async',
    (path) =>
      python(
        `async def main():\n${blockOf(path, 'py')
          .replace(/Client\(.*\) as/, 'Client(ADDRESS, token=TOKEN) as')
          .replace(/.*gather.*\n/, '')
          .replace(/^/gm, ' ')}\nasyncio.run(main())`,
      ),
  ],
  ['docs/develop/first-bot.md', 'first', (path) => javascript(blockOf(path, 'js'))],
  ['clients/js/README.md', 'bot', (path) => javascript(blockOf(path, 'js'))],
]) {
  test(path, async (t) => {
    await team.call(team.root, 'CreateBot', { userId, roles: ['member'] });
    const { token } = await team.call(team.root, 'CreateToken', { userId, name: 'test' });
    const ann = await team.join(`ann-${userId}`, ['person']);
    const create = async (name) =>
      (await team.call(ann, 'CreatePrivateChannel', { name, memberIds: [userId] })).channel.channelId;
    const say = (channelId, text) => team.call(ann, 'SendMessage', { channelId, payload: base64(text) });
    const [purged, closed, open] = [await create('purged'), await create('closed'), await create('open')];
    const [program, ...args] = commandOf(path);
    let bot;
    const start = () => {
      bot = new Process('bot', args, { program, cwd: ROOT, env: { ...PYTHON_ENV, TOKEN: token } });
    };
    t.after(() => bot?.stop('SIGKILL'));
    const awaitBot = (what, probe) =>
      until(what, () => {
        if (!bot.isRunning) throw new Hopeless(bot.stderr);
        return probe();
      });

    const { sequence } = await say(purged, 'read');
    await team.call({ authorization: `Bearer ${token}` }, 'MarkRead', { channelId: purged, sequence });
    await team.call(ann, 'PurgeChannel', { channelId: purged, upToSequence: (await say(purged, 'unread')).sequence });
    await team.call(ann, 'SetChannelPolicy', {
      channelId: closed,
      policy: { posting: 'RESTRICTED', replying: 'RESTRICTED' },
    });
    await say(closed, `@${userId} hello`);
    start();
    await awaitBot('the refusal', () => /no reply.*CHANNEL_RESTRICTED/.test(bot.stdout + bot.stderr));
    await say(open, `@${userId} hello`);
    await awaitBot('the reply', async () =>
      (await team.call(ann, 'ReadHistory', { channelId: open })).messages.some(({ authorId }) => authorId === userId),
    );
    assert.ok(bot.isRunning);
  });
}
