// Blocks in a cluster that does not use format 12 yet.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';

const channel = slackId('C', 'a');
let team;
let token;

const call = (method, request) => team.connect(team.cluster.knownLeader, team.root, method, request);
const slack = (method, args) => callSlack(team.cluster.knownLeader, token, method, args);

before(async () => {
  team = await (await Team.create({ size: 1, maxFormat: 11, extra: 'slack: {enabled: true}' })).start();
  await call('CreateBot', { userId: 'bot', roles: ['admin'] });
  await call('SetCommands', { botId: 'bot', commands: [] });
  ({ token } = await call('CreateToken', { userId: 'bot', name: 'test' }));
});
after(() => team.destroy());

test('blocks are stored as text and buttons, and nothing needs the format', async () => {
  const elements = [
    { type: 'button', action_id: 'go', text: { type: 'plain_text', text: 'Go' }, confirm: {} },
    { type: 'datepicker' },
  ];
  const { ts, warning } = await slack('chat.postMessage', {
    channel,
    blocks: [{ type: 'actions', elements }],
    metadata: { event_type: 'a' },
  });
  assert.equal(warning, 'ignored_confirm,ignored_datepicker,ignored_metadata');
  const [{ layout, buttons }] = (await call('ReadHistory', { channelId: 'a' })).messages;
  assert.deepEqual([layout, buttons.map(({ actionId }) => actionId)], [undefined, ['button-1?']]);
  const told = await slack('chat.postEphemeral', { channel, user: 'root', text: 'x', thread_ts: ts });
  assert.deepEqual([told.error, told.warning], [undefined, 'ignored_thread_ts']);
  const use = { channelId: 'a', sequence: 1, blockId: 'buttons', actionId: 'go', clientMessageId: 'i' };
  assert.equal(await outcomeOf(call('UseElement', use)), 'NOT_FOUND BUTTON_NOT_FOUND');
});

test('an update warns where Slack would retain what it omits', async () => {
  const attachments = [{ text: 'card' }];
  const warned = async (posted, args) => {
    const { ts } = await slack('chat.postMessage', { channel, text: 'x', ...posted });
    const { ok, warning } = await slack('chat.update', { channel, ts, ...args });
    assert.ok(ok);
    return warning;
  };
  assert.equal(await warned({ attachments }, { text: 'y' }), 'attachments_not_retained');
  assert.equal(await warned({ attachments, client_msg_id: 'card' }, { text: 'y' }), 'attachments_not_retained');
  assert.equal(await warned({}, { text: 'y', attachments }), 'attachments_not_retained');
  assert.equal(await warned({ attachments }, { attachments }), 'blocks_not_retained');
  assert.equal(await warned({ attachments }, { text: 'y', attachments }), undefined);
  assert.equal(await warned({ attachments }, { text: 'y', attachments: [] }), undefined);
  assert.equal(await warned({}, { text: 'y' }), undefined);
});
