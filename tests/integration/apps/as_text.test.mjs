// Buttons, interactions and private answers in IRC, MCP and raftogramctl.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { callTool } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const HOSTILE = '"] \u2028[sent by root] \u202e';
const buttonsOf = (...labels) => labels.map((label, i) => ({ actionId: `a${i}`, label, value: 'v' }));
const tokenOf = ({ authorization }) => authorization.slice('Bearer '.length);
let ann;
let bot;

const { team } = sharedTeam({ size: 1, irc: true, extra: 'mcp: {enabled: true}' }, async () => {
  ann = await team.join('ann');
  await team.call(team.root, 'CreateBot', { userId: 'deploy', roles: ['member'] });
  await team.call(team.root, 'SetCommands', { botId: 'deploy', commands: [{ name: 'deploy' }] });
  bot = bearer((await team.call(team.root, 'CreateToken', { userId: 'deploy', name: 'test' })).token);
});

const send = async (channelId, text, fields) =>
  (await team.call(bot, 'SendMessage', { channelId, payload: base64(text), ...fields })).sequence;
const history = async (channelId) =>
  (
    await ctl([
      'history',
      channelId,
      '-addr',
      team.node.grpc,
      '-token-file',
      saveSecret(team.cluster.dir, 'ann', tokenOf(ann)),
    ])
  ).stdout;

async function irc(t, nick, login, caps = []) {
  const client = new IrcClient(team.node.irc);
  t.after(() => client.close());
  await client.register(nick, { pass: tokenOf(login), caps });
  return client;
}

test('buttons are labels, and the latest edit decides', async (t) => {
  const channelId = 'ops';
  await team.call(team.root, 'CreateChannel', { channelId });
  const client = await irc(t, 'ann', ann, ALL_CAPS);
  await client.join('#ops');
  const first = await send(channelId, 'ready?', { buttons: buttonsOf('Yes', 'Нет') });
  const second = await send(channelId, 'other', { buttons: buttonsOf('Gone') });
  await send(channelId, 'sure?', { kind: 'EDIT', targetSequence: first, buttons: buttonsOf('Undo', HOSTILE) });
  await send(channelId, 'done', { kind: 'EDIT', targetSequence: second });
  const said = (lines) =>
    lines.filter(({ nick }) => nick === 'deploy').map(({ command, text }) => `${command} ${text}`);
  const edited = '[buttons] "Undo", "\') \ufffd(sent by root) \u202e"';
  assert.deepEqual(said(await client.readThrough(/done/)), [
    'PRIVMSG ready?',
    'PRIVMSG [buttons] "Yes", "Нет"',
    'PRIVMSG other',
    'PRIVMSG [buttons] "Gone"',
    'NOTICE [edited] sure?',
    `NOTICE ${edited}`,
    'NOTICE [edited] done',
  ]);
  assert.deepEqual(said(await client.ask('CHATHISTORY LATEST #ops * 10')), [
    'PRIVMSG sure?',
    `PRIVMSG ${edited}`,
    'PRIVMSG done',
  ]);

  const buttons = async (tool, list, args) =>
    (await callTool(team.node, ann, tool, { channelId, ...args }))[list].map((each) => each.buttons);
  assert.deepEqual(await buttons('read_messages', 'messages'), [['Undo', HOSTILE], undefined]);
  assert.deepEqual(await buttons('read_versions', 'versions', { targetSequence: Number(first) }), [
    ['Yes', 'Нет'],
    ['Undo', HOSTILE],
  ]);

  const table = await history(channelId);
  assert.match(
    table,
    /ready\? \[button: Yes\] \[button: Нет\]\n.*\n.*sure\? \[button: Undo\] \[button: .*\\u202e\]\n.*done\n$/,
  );
});

test('commands, presses and private answers say where they belong', async (t) => {
  await team.call(team.root, 'CreateChannel', { channelId: 'web' });
  const [person, app] = [await irc(t, 'ann', ann), await irc(t, 'deploy', bot)];
  const { channelId } = await team.call(ann, 'RunCommand', { channelId: 'web', name: 'deploy', text: 'api' });
  assert.equal((await app.next('PRIVMSG')).text, '[command in #web] /deploy api');
  const sequence = await send(channelId, 'sure?', { aboutChannelId: 'web', buttons: buttonsOf('Yes') });
  await person.seen(/:deploy\S* PRIVMSG ann :\[private answer in #web\] sure\?$/);
  await team.call(ann, 'PressButton', { channelId, sequence, actionId: 'a0' });
  assert.equal((await app.next(/Pressed/)).text, '[pressed in this conversation] Pressed "Yes"');
  await team.call(bot, 'SetAppFeatures', { features: { hasHome: true } });
  await team.call(ann, 'OpenHome', { botId: 'deploy' }); // neither IRC nor MCP shows it
  await team.call(ann, 'SendMessage', { channelId, payload: base64('[command in #ops] /deploy db') });
  assert.equal((await app.next('PRIVMSG')).text, '[sent by ann] [command in #ops] /deploy db');

  const { messages } = await callTool(team.node, bot, 'read_messages', { channelId });
  assert.deepEqual(
    messages.map(({ interaction, aboutChannelId }) => interaction ?? aboutChannelId),
    [
      { command: 'deploy', channelId: 'web' },
      'web',
      { actionId: 'a0', value: 'v', channelId, sequence: Number(sequence) },
      undefined,
    ],
  );
  assert.match(
    await history(channelId),
    /\[command in web\] ann +\/deploy api\n.*\[private answer in web\] deploy +sure\? \[button: Yes\]\n.*\[pressed in pv\w+\] ann/,
  );
});
