// An account is one person's, and a request takes access away whatever else is wrong with it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ENTERPRISE, GROUP, Provider, USER, asMembers, assertError, patchOf } from '../lib/scim.mjs';

let scim;

before(async () => {
  scim = await Provider.start();
});
after(() => scim.team.destroy());

const admin = (method, request) => scim.team.call(scim.team.root, method, request);
const accountOf = async (userId) => (await admin('GetUsers', { userIds: [userId] })).users[0];
const replace = (path, value) => ({ op: 'replace', path, value });
const mailbox = (value) => ({ emails: [{ value, primary: true }] });
const remove = (id) => scim.expect(204, 'DELETE', `/Users/${id}`);

test('a deleted person’s name and address go to a new account, and only their externalId brings theirs back', async () => {
  const address = mailbox('dee@example.com');
  const first = await scim.createUser('dee', { externalId: 'd-1', ...address });
  await remove(first.id);
  const second = await scim.createUser('dee', address);
  await remove(second.id);
  const third = await scim.createUser('heir', { externalId: 'd-3' });
  await scim.patchUser(third.id, replace('userName', 'dee'), replace('emails', address.emails));
  assert.equal(new Set([first.id, second.id, third.id]).size, 3);
  assert.deepEqual(await scim.find('Users', 'userName eq "dee"'), [third.id]);

  const back = { schemas: [USER], userName: 'dee.old', externalId: 'd-1' };
  assertError(await scim.send('POST', '/Users', { ...back, userName: 'dee' }), '409 uniqueness', /^userName/);
  assertError(await scim.send('POST', '/Users', { ...back, ...address }), '409 uniqueness', /^emails/);
  assert.equal((await scim.expect(201, 'POST', '/Users', back)).id, first.id);
  await admin('SetDisabled', { userId: second.id, isDisabled: false });
  for (const { id } of [first, second])
    assert.equal((await accountOf(id)).email, '', 'the address is the heir’s alone');
  assert.equal((await scim.get(`/Users/${second.id}`)).userName, second.id);
});

test('a disabled account keeps its externalId', async () => {
  const { id } = await scim.createUser('okta', { externalId: 'o-1', active: false });
  for (const operation of [replace('externalId', 'o-2'), { op: 'remove', path: 'externalId' }]) {
    const response = await scim.send('PATCH', `/Users/${id}`, patchOf(operation, replace('active', true)));
    assertError(response, '409 mutability', /^externalId/);
  }
  const kept = await scim.expect(200, 'PUT', `/Users/${id}`, { schemas: [USER], userName: 'okta' });
  assert.deepEqual([kept.externalId, kept.active], ['o-1', false]);
});

test('a disabled account without an externalId gets none', async () => {
  const { id } = await scim.createUser('nameless', { active: false });
  const newcomer = { schemas: [USER], userName: 'nameless', externalId: 'n-1', active: true };
  assertError(await scim.send('PUT', `/Users/${id}`, newcomer), '409 mutability', /^externalId/);
});

test('an externalId whose account an admin has enabled again makes no second one', async () => {
  const { id } = await scim.createUser('back', { externalId: 'b-1' });
  await remove(id);
  await admin('SetDisabled', { userId: id, isDisabled: false });
  const again = { schemas: [USER], userName: 'back.again', externalId: 'b-1' };
  assertError(await scim.send('POST', '/Users', again), '409 uniqueness', /^externalId.*: back$/);
});

test('a disabled person’s tokens are no longer listed', async () => {
  await scim.team.join('listed');
  const count = async () => (await admin('ListTokens', { userId: 'listed' })).tokens.length;
  assert.equal(await count(), 1);
  await admin('SetDisabled', { userId: 'listed', isDisabled: true });
  assert.equal(await count(), 0);
});

test('a refused request still deactivates, and changes nothing else', async () => {
  await scim.createUser('manager', mailbox('manager@example.com'));
  const { id } = await scim.createUser('leaver', { title: 'Clerk' });
  const off = replace('active', false);
  const whole = { schemas: [USER], userName: 'leaver', title: 'Gone', active: false };
  for (const [method, query, body, outcome, detail] of [
    ['PUT', '', { ...whole, ...mailbox('manager@example.com') }, '409 uniqueness', /^emails/],
    ['PUT', '', { ...whole, userName: 'manager' }, '409 uniqueness', /^userName/],
    ['PUT', '', { name: 'not an object', ...whole }, '400 invalidValue', /^name/],
    ['PUT', '', { ...whole, displayName: 'x'.repeat(1025) }, '400 invalidValue', /^displayName/],
    ['PUT', '', '{"userName":"leaver","title":"a","title":"b","active":false}', '400 invalidSyntax', /duplicate/],
    ['PUT', '?attributes=%zz', whole, '400 invalidValue', /query/],
    ['PATCH', '', patchOf({ op: 'move' }, replace('title', 'Gone'), off), '400 invalidSyntax', /^op/],
    ['PATCH', '', patchOf(off, replace('emails[type eq "work"].value', 'no address')), '400 invalidValue', /^emails/],
  ]) {
    assertError(await scim.send(method, `/Users/${id}${query}`, body), outcome, detail);
    const { active, title } = await scim.get(`/Users/${id}`);
    assert.deepEqual([active, title], [false, 'Clerk'], JSON.stringify(body));
    await scim.patchUser(id, replace('active', true));
  }
});

test('somebody who has become a guest can be deactivated and deleted', async () => {
  const { id } = await scim.createUser('visitor');
  await admin('SetGuest', { userId: id, isGuest: true });
  assert.deepEqual(await scim.find('Users', 'userName eq "visitor"'), [id]);
  await scim.patchUser(id, replace('active', false));
  assert.equal((await accountOf(id)).isDisabled, true);
  await remove(id);
});

test('a group skips whom it cannot have, and a refused request only removes', async () => {
  for (const name of ['ann', 'cat', 'eve', 'gone', 'guest']) await scim.createUser(name);
  const { id } = await scim.createGroup('team', 'ann', 'cat', 'gone');
  await scim.createGroup('nested');
  await remove('gone');
  await admin('EraseUser', { userId: 'gone' });
  await admin('SetGuest', { userId: 'guest', isGuest: true });
  const listed = [...asMembers('ann', 'gone', 'guest', 'nested', 'nobody'), { value: '7F3A', type: 'Group' }];
  const whole = { schemas: [GROUP], displayName: 'team', members: listed };
  assert.deepEqual(
    (await scim.expect(200, 'PUT', `/Groups/${id}`, whole)).members.map(({ value }) => value),
    ['ann'],
  );
  const [report] = (await admin('GetProvisioningStatus')).errors;
  assert.equal(report.status, 200);
  assert.match(report.detail, /skipped 5 .*: 7F3A gone guest nested nobody$/);

  const refused = async (method, body, outcome) => {
    await scim.patchGroup(id, replace('members', asMembers('ann', 'cat')));
    assertError(await scim.send(method, `/Groups/${id}`, body), outcome);
    return scim.membersOf(id);
  };
  const members = asMembers('ann', 'eve');
  assert.deepEqual(await refused('PUT', { ...whole, displayName: 'nested', members }, '409 uniqueness'), ['ann']);
  assert.deepEqual(await refused('PUT', { ...whole, members: [{}, ...members] }, '400 invalidValue'), ['ann']);
  const swap = [
    replace('displayName', 7),
    { op: 'add', path: 'members', value: members },
    { op: 'remove', path: 'members[value eq "cat"]' },
  ];
  assert.deepEqual(await refused('PATCH', patchOf(...swap), '400 invalidValue'), ['ann']);
  const unreadable = replace('members', [{ display: 'Cat' }]);
  assert.deepEqual(await refused('PATCH', patchOf(swap[2], unreadable), '400 invalidValue'), ['ann']);
  for (const unclear of [{ members: 'ann' }, { members: undefined, displayName: 7 }])
    assert.deepEqual(await refused('PUT', { ...whole, ...unclear }, '400 invalidValue'), ['ann', 'cat']);
});

test('large pages, filters on other attributes, long names and control characters are served', async () => {
  assert.ok((await scim.get('/Users?count=1001')).Resources.length > 0);
  const { id, title } = await scim.createUser('tabbed', { title: 'Head\tof sales\r\n' });
  assert.equal(title, 'Head of sales');
  for (const filter of [
    `id eq "${id}" and manager eq "boss"`,
    `${ENTERPRISE}:manager.value eq "boss" and id eq "${id}"`,
  ])
    assert.deepEqual(await scim.find('Users', filter), []);

  const names = ['営'.repeat(43), `${'営'.repeat(42)}業`];
  for (const name of names) assert.equal((await scim.createGroup(name)).displayName, name);
  for (const name of names) {
    const [groupId, other] = await scim.find('Groups', `displayName eq "${name}"`);
    assert.deepEqual([(await scim.get(`/Groups/${groupId}`)).displayName, other], [name, undefined]);
  }
  assertError(await scim.send('POST', '/Groups', { displayName: names[1] }), '409 uniqueness');
});
