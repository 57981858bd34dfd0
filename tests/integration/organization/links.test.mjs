// Where calls and ticket numbers lead: set by admins, and shown only after a login.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const PROTOCOLS = ['grpc', 'connect', 'ws'];
const NONE = { callUrl: '', patterns: [] };
const PAY = { prefix: 'PAY-', url: 'https://tickets.example/browse/PAY-{id}' };

let follower;
let other;
let ann;

const { team } = sharedTeam({}, async () => {
  [follower, other] = team.cluster.followersOf(await team.cluster.leader());
  ann = await team.join('ann');
});

const set = (request, caller = team.root) => team.grpc(follower, caller, 'SetLinks', request);
async function linksOf(caller, protocol = 'grpc') {
  const { callUrl, patterns } = await team[protocol](other, caller, 'GetOrganization');
  return { callUrl, patterns };
}

test('a member reads at once what an admin has set, and nobody does without a valid login', async () => {
  const gone = await team.join('gone');
  await team.call(gone, 'Logout');
  for (const protocol of PROTOCOLS) {
    const links = {
      callUrl: `http://{id}.meet.example:8443/${protocol}#config.x=1`,
      patterns: [PAY, { prefix: '課題', url: 'https://example.com/課題?n={id}&again={id}' }],
    };
    assert.deepEqual(await team[protocol](follower, team.root, 'SetLinks', links), links);
    assert.deepEqual(await linksOf(ann, protocol), links);
    assert.deepEqual(await linksOf({}, protocol), NONE);
    if (protocol === 'ws') continue; // its handshake refuses a wrong credential
    for (const caller of [gone, bearer('rgt_wrong')]) assert.deepEqual(await linksOf(caller, protocol), NONE);
  }
  const { events } = await team.call(team.root, 'ListAdminEvents', { limit: 1 });
  assert.deepEqual([events[0].method, events[0].actorId], ['SetLinks', 'root']);
});

test('the largest request is stored, a new name keeps it, and an empty one removes it', async () => {
  const url = 'https://example.com/{id}/'.padEnd(1024, 'x');
  const patterns = Array.from({ length: 50 }, (_, i) => ({
    prefix: String.fromCodePoint(0x1f400 + i).repeat(32),
    url,
  }));
  for (const protocol of PROTOCOLS) await team[protocol](follower, team.root, 'SetLinks', { callUrl: url, patterns });
  await team.call(team.root, 'SetOrganization', { name: 'Fernwick' });
  assert.deepEqual(await linksOf(ann), { callUrl: url, patterns });
  await set({});
  assert.deepEqual(await linksOf(ann), NONE);
});

test('an invalid request names what is wrong, and changes nothing', async () => {
  const expected = await set({ patterns: [PAY] });
  const second = (pattern) => ({ patterns: [PAY, { ...PAY, prefix: 'B', ...pattern }] });
  for (const [request, message] of [
    [{ callUrl: 'javascript:alert({id})' }, /callUrl "javascript:alert\(\{id\}\)" must begin with https/],
    [{ callUrl: 'javascript://a.example/%0a{id}' }, /callUrl .* must begin with https/],
    [{ callUrl: 'https://meet.example/room' }, /callUrl "https:\/\/meet.example\/room" must contain \{id\}/],
    [{ callUrl: 'https:///{id}' }, /callUrl .* not a valid URL/],
    [{ callUrl: 'https://a.example\\@b.example/{id}' }, /callUrl .* percent-encoded/],
    [second({ url: 'https://ann:secret@example.com/{id}' }), /patterns\[1\].url .* user name or password/],
    [second({ url: 'https://example.com/a b/{id}' }), /patterns\[1\].url has a space/],
    [second({ url: 'https://example.com/{id}'.padEnd(1025, 'x') }), /patterns\[1\].url has more than 1024 bytes/],
    [second({ url: '' }), /patterns\[1\].url "" must begin with https/],
    [second({ prefix: '' }), /patterns\[1\].prefix "" must have 1 to 32 characters/],
    [second({ prefix: 'é'.repeat(33) }), /patterns\[1\].prefix .* 1 to 32/],
    [second({ prefix: 'PAY\u202e' }), /patterns\[1\].prefix has a space or an invisible/],
    [second({ prefix: 'B-{id}' }), /patterns\[1\].prefix "B-\{id\}" must be only what stands before the digits/],
    [second({ prefix: 'PAY-' }), /patterns\[1\].prefix "PAY-" is given twice/],
    [{ patterns: Array.from({ length: 51 }, (_, i) => ({ ...PAY, prefix: `P${i}-` })) }, /at most 50/],
  ])
    await assert.rejects(set(request), { outcome: 'INVALID_ARGUMENT INVALID_FIELD', message });
  assert.equal(await outcomeOf(set({}, ann)), 'PERMISSION_DENIED FORBIDDEN');
  assert.deepEqual(await linksOf(ann), expected);
});

test('raftogramctl changes one link at a time, and does not show none for a wrong token', async () => {
  const { dir } = team.cluster;
  const token = saveSecret(dir, 'token', team.root.authorization.replace('Bearer ', ''));
  const run = (words, code, file = token) =>
    ctl(['organization', ...words, '-addr', follower.grpc, '-timeout', '20s', '-token-file', file], { code });
  const issue = { prefix: '#', url: 'https://git.example/issues/{id}' };
  await set({ patterns: [PAY] });
  await run(['call-url', 'https://meet.example/{id}']);
  await run(['link', '#', 'https://wrong.example/{id}']);
  await run(['link', '#', issue.url]);
  assert.deepEqual(await linksOf(ann), { callUrl: 'https://meet.example/{id}', patterns: [PAY, issue] });
  assert.match((await run(['link', 'X', 'git.example/{id}'], 1)).stderr, /"git.example\/\{id\}" must begin with https/);
  assert.match((await run(['remove-link', 'PAY'], 1)).stderr, /no link has the prefix "PAY"/);
  await run(['remove-link', 'PAY-']);
  await run(['call-url', '']);
  assert.match((await run(['links'])).stdout, /^\(calls\) +-\n# +https:\/\/git.example\/issues\/\{id\}\n$/m);
  assert.equal((await run(['links'], 1, saveSecret(dir, 'wrong', 'rgt_wrong'))).stdout, '');
});
