// The requests that Entra ID and Okta document, and the steps of their validators. Then what users of other SCIM servers
// have reported, each with its source on GitHub.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { ENTERPRISE, GROUP, Provider, USER, asMembers, assertError, patchOf } from '../lib/scim.mjs';

const WORK_ADDRESS = 'emails[type eq "work"].value';
const work = (value) => [{ value, type: 'work', primary: true }];
let scim;

before(async () => {
  scim = await Provider.start();
});
after(() => scim.team.destroy());

const createUsers = (...names) => Promise.all(names.map(async (name) => (await scim.createUser(name)).id));

test("Entra ID's connection test finds nobody under a random name", async () => {
  assert.deepEqual(await scim.find('Users', `userName eq "${randomUUID()}"`), []);
  assert.deepEqual(await scim.find('Groups', `displayName eq "${randomUUID()}"`), []);
  assertError(await scim.send('GET', `/Users/${randomUUID()}`), '404');
  const schemas = await scim.get('/schemas?aadOptscim062020');
  assert.deepEqual(
    schemas.Resources.map(({ id }) => id),
    [USER, GROUP],
  );
  assert.doesNotMatch(JSON.stringify(schemas), /:null/);
});

test('Entra ID creates, finds, changes, disables, enables and deletes a person', async () => {
  const kept = {
    externalId: randomUUID(),
    userName: 'Mara.Voß@Example.com',
    active: true,
    displayName: 'Mara Voß',
    title: 'Chemist',
    emails: work('Mara@example.com'),
    name: { formatted: 'Mara Voß', familyName: 'Voß', givenName: 'Mara' },
  };
  const sent = { schemas: [USER, ENTERPRISE], ...kept, roles: [], meta: {}, [ENTERPRISE]: { department: 'Lab' } };
  const created = await scim.send('POST', '/Users', sent);
  const { id, meta, ...rest } = created.json;
  assert.deepEqual([created.status, rest], [201, { schemas: [USER], ...kept }]);
  assert.equal(created.headers.location, `http://${scim.node.http}/scim/v2/Users/${id}`);
  assert.deepEqual([meta.resourceType, meta.location], ['User', created.headers.location]);
  assert.deepEqual(await scim.get(`/Users/${id}`), created.json);
  assertError(await scim.send('POST', '/Users', sent), '409 uniqueness', /^externalId/);
  assertError(await scim.send('POST', '/Users', { ...sent, externalId: 'other' }), '409 uniqueness', /^userName/);
  for (const filter of [
    'userName eq "mara.voß@example.COM"',
    `externalId eq "${kept.externalId}"`,
    `externalId eq ${kept.externalId}`,
    `${WORK_ADDRESS} eq "mara@example.com"`,
    `(id eq "${id}") and active eq true`,
  ])
    assert.deepEqual(await scim.find('Users', filter), [id], filter);

  const changed = await scim.patchUser(
    id,
    { op: 'Replace', path: WORK_ADDRESS, value: 'mara.lind@example.com' },
    { op: 'Replace', path: 'name.familyName', value: 'Lind' },
    { op: 'Replace', path: 'userName', value: 'mara.lind@example.com' },
    { op: 'Remove', path: 'title' },
    { op: 'Add', path: 'phoneNumbers[type eq "mobile"].value', value: '555' },
    { op: 'Add', path: 'roles[primary eq "True"].value', value: 'admin' },
    { op: 'Add', path: `${ENTERPRISE}:manager`, value: 'root' },
  );
  assert.deepEqual(
    [changed.id, changed.userName, changed.emails, changed.name, changed.title],
    [id, 'mara.lind@example.com', work('mara.lind@example.com'), { ...kept.name, familyName: 'Lind' }, undefined],
  );
  assert.deepEqual(await scim.find('Users', `userName eq "${kept.userName}"`), []);

  assert.equal((await scim.patchUser(id, { op: 'Replace', path: 'active', value: 'False' })).active, false);
  assert.deepEqual(await scim.find('Users', 'userName eq "mara.lind@example.com"'), [id]);
  assert.equal((await scim.patchUser(id, { op: 'Replace', path: 'active', value: 'True' })).active, true);
  await scim.expect(204, 'DELETE', `/Users/${id}`);
  for (const method of ['GET', 'DELETE']) assertError(await scim.send(method, `/Users/${id}`), '404');
  const back = await scim.createUser('mara.lind@example.com', { externalId: kept.externalId });
  assert.deepEqual([back.id, back.active], [id, true]);
});

test("with its flag for compliance, Entra ID puts paths into a value's keys", async () => {
  const { id } = await scim.createUser('flagged', { name: { givenName: 'A', middleName: 'B' } });
  const value = { displayName: 'Cleo', 'name.givenName': 'C', [`${ENTERPRISE}:employeeNumber`]: '7', active: false };
  const user = await scim.patchUser(id, { op: 'replace', value });
  assert.deepEqual([user.displayName, user.name, user.active], ['Cleo', { givenName: 'C', middleName: 'B' }, false]);
});

test('Entra ID creates a group, renames it, and adds, finds and removes members', async () => {
  const [ida, ole] = await createUsers('ida', 'ole');
  const sent = { schemas: [GROUP], externalId: randomUUID(), displayName: 'Field Sales', meta: {} };
  const { id, members } = await scim.expect(201, 'POST', '/Groups', sent);
  assert.deepEqual(members, []);
  assertError(await scim.send('POST', '/Groups', sent), '409 uniqueness', /^displayName/);
  await scim.patchGroup(id, { op: 'Replace', path: 'displayName', value: 'Sales' });
  const value = [ida, ole].map((member) => ({ $ref: null, value: member }));
  assert.deepEqual(await scim.patchGroup(id, { op: 'Add', path: 'members', value }), [ida, ole]);
  const { Resources } = await scim.get('/Groups?excludedAttributes=members&filter=displayName+eq+%22sales%22');
  assert.deepEqual(Object.keys(Resources[0]), ['schemas', 'id', 'externalId', 'displayName', 'meta']);
  assert.deepEqual(await scim.patchGroup(id, { op: 'remove', path: `members[value eq "${ida}"]` }), [ole]);
  assert.deepEqual(await scim.find('Groups', `id eq "${id}" and members eq "${ole}"`), [id]);
  assert.deepEqual(await scim.find('Groups', `id eq "${id}" and members[value eq "${ida}"]`), []);
  await scim.expect(204, 'DELETE', `/Groups/${id}`);
  assertError(await scim.send('GET', `/Groups/${id}`), '404');
});

test('a first sync finds a person who was here before, and takes their access away', async () => {
  const { team } = scim;
  await team.call(team.root, 'CreateUser', { userId: 'early', email: 'early@example.com' });
  assert.deepEqual(await scim.find('Users', 'userName eq "early@example.com"'), ['early']);
  assert.deepEqual(await scim.find('Users', `${WORK_ADDRESS} eq "early@example.com"`), ['early']);
  const moved = await scim.patchUser('early', { op: 'Add', path: WORK_ADDRESS, value: 'late@example.com' });
  assert.deepEqual(moved.emails, work('late@example.com'));
  const session = await team.join('veteran');
  await scim.patchUser('veteran', { op: 'replace', value: { active: false } });
  assert.match(await outcomeOf(team.call(session, 'ListChannels')), /^UNAUTHENTICATED/);
});

test('Okta imports page by page, creates, replaces and deactivates a person', async () => {
  const all = await scim.get('/Users?startIndex=1&count=100');
  const second = await scim.get('/Users?startIndex=2&count=2');
  assert.deepEqual(second, { ...all, startIndex: 2, itemsPerPage: 2, Resources: all.Resources.slice(1, 3) });
  assert.ok(!all.Resources.some(({ id }) => id === 'directory'));
  assertError(await scim.send('GET', '/Users/010101001010101011001010101011'), '404');

  const emails = work('noor@example.com');
  const more = { emails, title: 'Nurse', locale: 'en-US', groups: [], password: 'never-stored-1', active: true };
  const user = await scim.createUser('noor@example.com', more);
  assert.doesNotMatch(JSON.stringify(user), /never-stored/);
  await assert.rejects(scim.team.login(user.id, more.password), /UNAUTHENTICATED/);
  assert.deepEqual(await scim.find('Users', 'userName eq "NOOR@EXAMPLE.COM"'), [user.id]);
  const sent = { ...user, title: undefined, name: { givenName: 'Noor' }, groups: [] };
  const replaced = await scim.expect(200, 'PUT', `/Users/${user.id}`, sent);
  assert.deepEqual([replaced.title, replaced.name, replaced.emails], [undefined, sent.name, emails]);
  assert.equal((await scim.patchUser(user.id, { op: 'replace', value: { active: false } })).active, false);
  assert.equal((await scim.expect(200, 'PUT', `/Users/${user.id}`, sent)).active, true);
  assert.equal((await scim.expect(200, 'PUT', `/Users/${user.id}`, { ...sent, active: false })).active, false);
});

test('Okta pushes a group by patches, or by replacing it', async () => {
  const [kai, lea, max] = await createUsers('kai', 'lea', 'max');
  const { id } = await scim.createGroup('Ward 1', kai);
  await scim.patchGroup(id, { op: 'replace', value: { id, displayName: 'Ward 2' } });
  const swap = [
    { op: 'remove', path: `members[value eq "${kai}"]` },
    { op: 'add', path: 'members', value: [{ value: lea, display: 'lea' }] },
  ];
  assert.deepEqual(await scim.patchGroup(id, ...swap), [lea]);
  assert.deepEqual(await scim.patchGroup(id, { op: 'replace', path: 'members', value: asMembers(max, kai) }), [
    kai,
    max,
  ]);
  const group = await scim.get(`/Groups/${id}`);
  assert.equal(group.displayName, 'Ward 2');
  const replaced = await scim.expect(200, 'PUT', `/Groups/${id}`, { ...group, members: asMembers(lea) });
  assert.deepEqual(replaced, await scim.get(`/Groups/${id}`));
  assert.deepEqual(await scim.membersOf(id), [lea]);
});

test('a request that is repeated changes nothing more', async () => {
  const [pia, rui] = await createUsers('pia', 'rui');
  const { id } = await scim.createGroup('Repeats', rui);
  const leave = { op: 'remove', path: 'members', value: asMembers(rui) };
  for (const [method, path, body] of [
    ['PATCH', `/Groups/${id}`, patchOf(leave, { op: 'add', path: 'members', value: asMembers(pia) })],
    ['PUT', `/Groups/${id}`, { displayName: 'Again', members: asMembers(rui, rui) }],
    ['PATCH', `/Users/${pia}`, patchOf({ op: 'replace', value: { active: false, title: 'Former' } })],
    ['PUT', `/Users/${rui}`, { userName: 'Rui', emails: work('rui@example.com') }],
  ]) {
    assert.ok((await scim.send(method, path, body)).status < 300);
    const first = await scim.get(path);
    assert.ok((await scim.send(method, path, body)).status < 300);
    assert.deepEqual(await scim.get(path), first);
  }
});

// ---- reported of other servers ----

// MicrosoftDocs/azure-docs#30826, Captain-P-Goldfish/SCIM-SDK#149
test('a remove with a list of members removes only those', async () => {
  const [sam, tia] = await createUsers('sam', 'tia');
  const { id } = await scim.createGroup('Stays', sam, tia);
  assert.deepEqual(await scim.patchGroup(id, { op: 'Remove', path: 'members', value: [] }), [sam, tia]);
  assert.deepEqual(await scim.patchGroup(id, { op: 'Remove', path: 'members', value: asMembers(sam) }), [tia]);
});

// ssoready/ssoready#166
test('a patch that renames a person and disables them does both', async () => {
  const { id } = await scim.createUser('uma@example.com');
  const renamed = `${randomUUID().replaceAll('-', '')}uma@example.com`;
  const user = await scim.patchUser(
    id,
    { op: 'Replace', path: 'userName', value: renamed },
    { op: 'Replace', path: 'active', value: 'False' },
  );
  assert.deepEqual([user.userName, user.active], [renamed, false]);
});

// getsentry/sentry-docs#16258, FusionAuth/fusionauth-issues#3311
test('active may be set to true, whatever it is', async () => {
  const { id, active } = await scim.createUser('vic', { active: false });
  assert.equal(active, false);
  for (const op of ['Replace', 'Add'])
    assert.equal((await scim.patchUser(id, { op, path: 'active', value: 'True' })).active, true);
});

// mendix/docs#9082
test('a PUT without active does not bring a leaver back', async () => {
  const { id } = await scim.createUser('wen', { active: false });
  assert.equal((await scim.expect(200, 'PUT', `/Users/${id}`, { userName: 'wen2' })).active, false);
});

// kortix-ai/suna#7298
test('a disabled person keeps their groups, and a deleted one loses them', async () => {
  const [xia] = await createUsers('xia');
  const { id } = await scim.createGroup('Leave', xia);
  await scim.patchUser(xia, { op: 'replace', path: 'active', value: false });
  assert.deepEqual(await scim.membersOf(id), [xia]);
  await scim.expect(204, 'DELETE', `/Users/${xia}`);
  await scim.createUser('xia');
  assert.deepEqual(await scim.membersOf(id), []);
});

// metabase/metabase#48276
test('a person who is not active enters and leaves a group', async () => {
  const { id: yan } = await scim.createUser('yan', { active: false });
  const { id } = await scim.createGroup('Staged');
  assert.deepEqual(await scim.patchGroup(id, { op: 'add', path: 'members', value: asMembers(yan) }), [yan]);
  assert.deepEqual(await scim.patchGroup(id, { op: 'remove', path: `members[value eq "${yan}"]` }), []);
});

// msaad00/agent-bom#3540
test("an id in a body does not overwrite somebody else's account", async () => {
  assert.equal((await scim.createUser('zed', { id: 'root' })).id, 'zed');
  assert.equal((await scim.expect(200, 'PUT', '/Users/zed', { id: 'root', userName: 'zed2' })).id, 'zed');
  assert.equal((await scim.get('/Users/root')).userName, 'root');
});

// bitwarden/server#4034, wso2/product-is#22589
test('a list needs no arguments, and startIndex 0 is the first', async () => {
  const all = await scim.get('/Users');
  assert.ok(all.totalResults > 2 && all.Resources.length === all.totalResults);
  assert.deepEqual(await scim.get('/Users?startIndex=0'), all);
  for (const count of [0, -1])
    assert.deepEqual(await scim.get(`/Users?count=${count}`), { ...all, itemsPerPage: 0, Resources: [] });
});

// wso2/product-is#4842
test('the pages of a filter with two comparisons have each match once', async () => {
  for (const name of ['kim1', 'kim2', 'kim3']) await scim.createUser(name, { title: 'Pager' });
  const filter = encodeURIComponent('title eq "Pager" and active eq true');
  const page = await scim.get(`/Users?filter=${filter}&startIndex=3&count=2&attributes=userName`);
  assert.deepEqual([page.totalResults, page.Resources], [3, [{ schemas: [USER], id: 'kim3', userName: 'kim3' }]]);
});

// kortix-ai/suna#7298, wso2/product-is#11126
test('a filter finds a name with quotes, brackets, a plus and the word and', async () => {
  const userName = 'o\'n "a" and (b]) \\ +c@example.com';
  const { id } = await scim.createUser(userName);
  assert.deepEqual(await scim.find('Users', `userName eq ${JSON.stringify(userName)}`), [id]);
});
