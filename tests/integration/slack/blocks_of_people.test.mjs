// Blocks from a person's token, whose messages are stored without a layout.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharedTeam } from '../lib/shared_team.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';

const channel = slackId('C', 'a');
let token;

const call = (method, request) => team.connect(team.cluster.knownLeader, team.root, method, request);
const slack = (method, args) => callSlack(team.cluster.knownLeader, token, method, args);

const { team } = sharedTeam({ size: 1, extra: 'slack: {enabled: true}' }, async () => {
  ({ token } = await call('CreateToken', { name: 'test' }));
});

test('blocks are stored as text, with a warning for what is lost', async () => {
  const { warning } = await slack('chat.postMessage', {
    channel,
    blocks: [
      { type: 'section', text: { type: 'plain_text', text: 'When?' } },
      { type: 'actions', elements: [{ type: 'datepicker' }] },
    ],
    metadata: { event_type: 'a' },
  });
  assert.equal(warning, 'ignored_datepicker,ignored_metadata');
  const [{ layout, payload }] = (await call('ReadHistory', { channelId: 'a' })).messages;
  assert.deepEqual([layout, atob(payload)], [undefined, 'When?']);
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
