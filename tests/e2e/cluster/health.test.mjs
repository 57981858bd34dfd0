// What an admin is told about the servers and the roles.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { roleText } from '../../../web/accounts/role_words.js';
import { healthOf } from '../../../web/cluster/cluster_health.js';

const health = (role, ...members) =>
  healthOf({
    nodeId: 'n1',
    role,
    members: members.map((member, i) => ({
      nodeId: `n${i + 1}`,
      state: 'follower',
      role: 'VOTER',
      lastContactMs: '0',
      ...member,
    })),
  });
const DOWN = { state: 'unreachable' };
const REPLICA = { role: 'LEARNER', isReplica: true };

test('the words say how many more servers may fail', () => {
  assert.equal(health('leader', {}).text, 'The server is running. Chat stops if it fails.');
  assert.deepEqual(
    [health('leader', {}, {}, {}).sign, health('leader', {}, {}, {}).text],
    ['', 'All 3 servers are running. Chat goes on even if 1 of them fails.'],
  );
  assert.match(
    health('follower', {}, {}, DOWN).text,
    /^n3 is not responding. Chat works, but it stops if another server fails/,
  );
  assert.match(health('follower', {}, {}, {}, {}, DOWN).text, /goes on if 1 more fails/);
  assert.match(health('follower', {}, DOWN, DOWN).text, /^n2 and n3 are not responding. Nobody can send/);
  assert.equal(health('follower', {}, DOWN, DOWN).sign, '2 servers down');
});

test('neither a replica nor a recovering node adds to the margin', () => {
  assert.match(
    health('leader', {}, {}, {}, { ...REPLICA, ...DOWN }).text,
    /^n4 is not responding. Chat works, and goes on if 1 more fails/,
  );
  assert.match(health('leader', {}, REPLICA, REPLICA).text, /Chat stops if n1 fails/);
  assert.match(health('leader', {}, {}, { state: 'recovering' }).text, /Chat stops if one of them fails/);
});

test('a node that is connected but silent is down, which only the leader knows', () => {
  assert.equal(health('leader', {}, {}, { lastContactMs: '60000' }).sign, '1 server down');
  assert.equal(health('follower', {}, {}, { lastContactMs: '18446744073709551615' }).sign, '');
});

test('settings that differ are named', () => {
  const members = ['n1', 'n2', 'n3'].map((nodeId) => ({ nodeId, state: 'follower', role: 'VOTER' }));
  const { sign, text } = healthOf({
    nodeId: 'n1',
    role: 'follower',
    members,
    configDifferences: [{ key: 'mail.url' }, { key: 'auth.roles' }],
  });
  assert.equal(sign, 'settings differ');
  assert.match(text, /^All 3 servers are running\. Their settings differ.*: mail\.url, auth\.roles\./);
});

test('a role is described by its permissions, whatever its name', () => {
  assert.equal(
    roleText({ channels: { '*': ['read', 'send', 'create'] }, conversations: ['create'] }),
    'Public channels: read, write, create. Can start direct messages and private channels.',
  );
  assert.equal(
    roleText({ channels: { 'team-*': ['read', 'send'], general: ['read', 'send'] } }),
    '#general: read, write. Channels that begin with #team-: read, write.',
  );
  assert.equal(
    roleText({ channels: { '*': ['read'], 'secret-*': [] } }),
    'Channels that begin with #secret-: no access. Other public channels: read.',
  );
  assert.match(roleText({ cluster: ['backup'] }), /including private conversations/);
  assert.match(roleText({ conversations: ['access'] }), /everybody’s private conversations/);
  assert.match(roleText({ cluster: ['users'] }), /full control/);
  assert.equal(roleText({ kv: { 'app/*': ['read'] } }), 'Can read data that programs store here.');
  assert.equal(roleText({ channels: { '*': [] }, kv: {}, cluster: [] }), 'Allows nothing by itself.');
});
