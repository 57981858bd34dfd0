// Every method that a member may call has a worst case, which worst_cases.test.mjs repeats.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { base64, privateChannels, publicChannel } from './states.mjs';
import { Workspace } from './workspace.mjs';
import { WORST_CASES, methodOf } from './worst_cases.mjs';

const workspace = new Workspace();

before(() => workspace.start());
after(() => workspace.destroy());

test('a member is denied every method that has no worst case', async () => {
  const member = await workspace.join('member');
  const covered = new Set(Object.keys(WORST_CASES).map(methodOf));
  assert.deepEqual(
    [...covered].filter((name) => !workspace.methods.has(name)),
    [],
  );
  // Fields are checked before the permission, so each required one needs a valid value here.
  const peer = { node_id: 'node1', raft_addr: workspace.node.raft, grpc_addr: workspace.node.grpc };
  const values = {
    ...peer,
    new: peer,
    old_node_id: 'node2',
    user_id: member.userId,
    subject: 'x',
    key: 'x',
    source_key: 'x',
    source_keys: ['x'],
    group_id: 'x',
    hold_id: 'x',
    user_ids: [member.userId],
    user: { user_id: member.userId },
    group: { group_id: 'x' },
    token_id: '0'.repeat(24),
    messages: [{}],
    to: 's3',
    format: 'html',
    email: 'a@example.com',
    data: base64('{"op":"SET","key":"x","value":"x"}'),
  };
  const undenied = [];
  const [privateId] = await privateChannels(member, 1); // its owner may do more than the role says
  const onlyPublic = { ImportChannel: 'INVALID_ARGUMENT', SetChannelDefault: 'FAILED_PRECONDITION' };
  for (const channelId of [await publicChannel(member), privateId]) {
    for (const { name, fields } of workspace.methods.values()) {
      if (covered.has(name)) continue;
      const request = Object.fromEntries(
        fields.map((field) => [field, field === 'channel_id' ? channelId : values[field]]),
      );
      if (name === 'Export') delete request.hold_id; // it excludes user_ids
      const denial = (channelId === privateId && onlyPublic[name]) || 'PERMISSION_DENIED';
      await member.callOnce(name, request).then(
        () => undenied.push(`${name}: OK`),
        (error) => error.code === denial || undenied.push(error.message),
      );
    }
  }
  assert.deepEqual(undenied, [], `add a case to worst_cases.mjs, or make the request valid:\n${undenied.join('\n')}`);
});
