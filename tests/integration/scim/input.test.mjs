// Who may call SCIM, what it refuses, and what admins learn of that.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { basic, bearer } from '../lib/accounts.mjs';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { ENTERPRISE, GROUP, Provider, USER, asMembers, assertError, patchOf } from '../lib/scim.mjs';

let scim;

before(async () => {
  scim = await Provider.start();
  for (const name of ['ann', 'bob', 'cyd']) await scim.createUser(name);
  await scim.createGroup('devs', 'ann', 'bob');
});
after(() => scim.team.destroy());

const replace = (path, value) => ({ op: 'replace', path, value });
const status = () => scim.team.call(scim.team.root, 'GetProvisioningStatus');

// Each patch begins with a valid change, which must not be applied either.
async function assertRefused(path, cases) {
  const earlier = await scim.get(path);
  for (const [operation, outcome, detail] of cases)
    assertError(await scim.send('PATCH', path, patchOf(replace('externalId', 'x'), operation)), outcome, detail);
  assert.deepEqual(await scim.get(path), earlier);
}

test('SCIM is off by default, and needs accounts', async () => {
  const cluster = await Cluster.start({ size: 1 });
  try {
    const [node] = cluster.nodes;
    await cluster.ready(node);
    assertError(await exchange(node, '/scim/v2/Users'), '404', /scim\.enabled/);
    const path = `${node.configPath}.scim`;
    writeFileSync(path, `${readFileSync(node.configPath, 'utf8')}\nscim: {enabled: true}\n`);
    const { code, stderr } = await runDaemon(['-config', path, '-check-config']);
    assert.notEqual(code, 0);
    assert.match(stderr, /scim\.enabled.*auth\.accounts\.enabled/);
  } finally {
    await cluster.destroy();
  }
});

test('only a bearer token with the permission is served', async () => {
  const member = await scim.team.join('plain');
  for (const [headers, outcome] of [
    [{}, '401'],
    [{ cookie: `token=${scim.token}` }, '401'],
    [basic('root', PASSWORD), '401'],
    [bearer(`rgt_${'a'.repeat(43)}`), '401'],
    [member, '403'],
  ])
    for (const request of [
      ['GET', '/Schemas', undefined],
      ['PATCH', '/Users/ann', patchOf(replace('active', false))],
    ]) {
      const response = await scim.send(...request, headers);
      assertError(response, outcome);
      if (outcome === '401') assert.match(response.headers['www-authenticate'], /^Bearer (?!.*Basic)/);
    }
  assert.equal((await scim.get('/Users/ann')).active, true);
});

test('discovery describes what is served, and other paths and methods are errors', async () => {
  const config = await scim.get('/ServiceProviderConfig');
  assert.deepEqual([config.patch.supported, config.bulk.supported, config.filter.maxResults], [true, false, 1000]);
  for (const type of (await scim.get('/ResourceTypes')).Resources) {
    assert.deepEqual(await scim.get(`/ResourceTypes/${type.id}`), type);
    assert.equal((await scim.get(`/Schemas/${type.schema}`)).name, type.name);
    await scim.get(`/${type.endpoint}/`);
  }
  for (const path of ['', '/Roles', '/Schemas/x', '/Users/ann/x', '/Users/directory', `/Groups/${'a'.repeat(33)}`])
    assertError(await scim.send('GET', path), '404');
  for (const path of ['/Bulk', '/Me']) assertError(await scim.send('POST', path, {}), '501');
  const refused = await scim.send('DELETE', '/Users');
  assertError(refused, '405');
  assert.equal(refused.headers.allow, 'GET, POST');
  assertError(await scim.send('PUT', '/Schemas', {}), '405');
  assertError(await scim.send('PUT', '/Users/nobody', { userName: 'nobody' }), '404');
  assertError(await scim.send('PATCH', '/Groups/nobody', patchOf(replace('members', []))), '404');
});

test('every spelling of active: false disables', async () => {
  for (const operation of [
    { OP: 'REPLACE', Path: 'ACTIVE', VALUE: 'FALSE' },
    replace(`${USER}:active`, false),
    replace(`${USER.toUpperCase()}:Active`, false),
    replace(USER, { active: false }),
    replace(null, { Active: 'false' }),
    replace(undefined, { [`${USER}:active`]: false }),
    { op: 'add', value: { [USER]: { active: false } } },
  ]) {
    const user = await scim.patchUser('cyd', replace('active', true), operation);
    assert.equal(user.active, false, JSON.stringify(operation));
    await scim.patchUser('cyd', replace('active', true));
  }
});

test('a change of active that is not understood is an error, and changes nothing', async () => {
  const values = [0, null, '', 'no', 'false\0', 1.5, [false], { value: false }, undefined];
  const paths = [
    `${USER}.active`,
    `${USER}/active`,
    `${USER}:active:value`,
    `${ENTERPRISE}:active`,
    'active.value',
    '/active',
    'active[value eq true]',
    'members',
  ];
  await assertRefused('/Users/ann', [
    ...values.map((value) => [replace('active', value), '400 invalidValue', /^active/]),
    ...paths.map((path) => [replace(path, false), '400 invalidPath', /active|members/]),
    [{ op: 'remove', path: 'active' }, '400 mutability', /^active/],
    [{ op: 'move', path: 'active', value: false }, '400 invalidSyntax', /^op/],
    [{ op: 'replace', active: false, value: {} }, '400 invalidSyntax', /^Operations/],
    [{ op: 'replace', path: 'active', value: true, Value: false }, '400 invalidSyntax', /^value/],
    [replace(undefined, { active: true, Active: false }), '400 invalidSyntax', /^active/],
    [replace(undefined, { [ENTERPRISE]: { active: false } }), '400 invalidPath', /active/],
    [replace(undefined, [{ active: false }]), '400 invalidValue', /^value/],
    [replace(['active'], false), '400 invalidPath', /^path/],
    [{ op: 'remove', path: 'groups[value eq "devs"]' }, '400 mutability', /^groups/],
    ['active', '400 invalidSyntax', /^op/],
  ]);
  for (const [body, detail] of [
    [{ active: false }, /^active/],
    [{ ...patchOf(replace('title', 'x')), active: false }, /^active/],
    [patchOf(), /^Operations/],
    ['{"Operations": [{"op": "replace", "value": {"active": false, "active": true}}]}', /duplicate.*active/],
    ['{"Operations": [', /not JSON/],
    ['[]', /object/],
    ['', /not JSON/],
  ])
    assertError(await scim.send('PATCH', '/Users/ann', body), '400 invalidSyntax', detail);
  assertError(await scim.send('PUT', '/Users/ann', { userName: 'ann', active: 0 }), '400 invalidValue', /^active/);
  const misplaced = { userName: 'ann', ...patchOf(replace('active', false)) };
  assertError(await scim.send('PUT', '/Users/ann', misplaced), '400 invalidSyntax', /^Operations/);
  assertError(await scim.send('PATCH', '/Users/root', patchOf(replace('active', false))), '409 mutability', /^active/);
  assertError(await scim.send('DELETE', '/Users/root'), '409 mutability', /^active/);
});

test('a change of members that is not understood is an error, and changes nothing', async () => {
  const values = ['ann', ['ann'], null, [{}], [{ value: 7 }], [{ value: 'ann', operation: 'delete' }]];
  const selectors = ['', 'value eq "ann" or value eq "bob"', 'value eq "ann" and value eq "bob"', 'display eq "ann"'];
  await assertRefused('/Groups/devs', [
    ...['add', 'remove'].flatMap((op) =>
      values.map((value) => [{ op, path: 'members', value }, '400 invalidValue', /^members/]),
    ),
    ...selectors.map((selector) => [{ op: 'remove', path: `members[${selector}]` }, '400 invalidFilter']),
    ...['members.value', 'members[value eq "ann"].value', 'members[value eq "ann"', `${USER}:members`].map((path) => [
      { op: 'remove', path },
      '400 invalidPath',
      /members/,
    ]),
    [replace('members[value eq "ann"]', { value: 'cyd' }), '400 invalidPath', /^members/],
    [replace('members'), '400 invalidValue', /^members/],
    [{ op: 'remove', path: 'members', values: asMembers('ann') }, '400 invalidSyntax'],
    [{ op: 'remove', value: { members: asMembers('ann') } }, '400 noTarget'],
    [{ op: 'remove', path: 'displayName' }, '400 mutability', /^displayName/],
  ]);
});

test('operations on members apply in their order', async () => {
  const { id } = await scim.createGroup('order', 'ann');
  const add = (...ids) => ({ op: 'add', path: `${GROUP}:Members`, value: asMembers(...ids) });
  const remove = (member) => ({ op: 'remove', path: `MEMBERS[Value EQ "${member}"]` });
  const clear = { op: 'remove', path: 'members' };
  assert.deepEqual(await scim.patchGroup(id, add('bob'), remove('bob'), remove('ann'), add('ann')), ['ann']);
  assert.deepEqual(await scim.patchGroup(id, add('bob'), clear, add('cyd', 'ann'), remove('ann')), ['cyd']);
  assert.deepEqual(await scim.patchGroup(id, { op: 'add', value: { members: asMembers('ann') } }), ['ann', 'cyd']);
  const shown = await scim.expect(200, 'PATCH', `/Groups/${id}?attributes=members`, patchOf(clear));
  assert.deepEqual(shown, { schemas: [GROUP], id, members: [] });
  await scim.patchGroup(id, add('bob'));
  await scim.expect(200, 'PUT', `/Groups/${id}`, { displayName: 'order' });
  assert.deepEqual(await scim.membersOf(id), []);
});

test('only the primary address is kept, and changes of others leave it alone', async () => {
  const home = { value: 'dee@home.example', type: 'home' };
  const work = { value: 'dee@work.example', type: 'work' };
  const { id, emails } = await scim.createUser('dee', { emails: [home, work] });
  assert.deepEqual(emails, [{ ...work, primary: true }]);
  const emailsAfter = async (operation) => (await scim.patchUser(id, operation)).emails;
  assert.deepEqual(await emailsAfter(replace('emails[type eq "other"].value', 'x@y.example')), emails);
  assert.deepEqual(await emailsAfter({ op: 'remove', path: 'emails[type eq "home"]' }), emails);
  assert.deepEqual(await emailsAfter({ op: 'add', path: 'emails', value: [home] }), emails);
  const primary = { ...home, primary: true };
  assert.deepEqual(await emailsAfter(replace('emails', [work, primary])), [primary]);
  assert.equal(await emailsAfter({ op: 'remove', path: `emails[value eq "${home.value}"]` }), undefined);
});

test('an invalid attribute is named', async () => {
  await assertRefused('/Users/ann', [
    [replace('title', 7), '400 invalidValue', /^title/],
    [replace('title', 'a\0b'), '400 invalidValue', /^title/],
    [replace('userName', 'a\nb'), '400 invalidValue', /^userName/],
    [replace('title', 'x'.repeat(1025)), '400 invalidValue', /^title/],
    [replace('name', 'Ann'), '400 invalidValue', /^name/],
    [replace('name', { givenName: [] }), '400 invalidValue', /^name\.givenName/],
    [replace('emails', ['a@b.example']), '400 invalidValue', /^emails/],
    [replace('emails', [{ value: 'nothing' }]), '400 invalidValue', /^emails/],
    [replace('userName', 'BOB'), '409 uniqueness', /^userName/],
    [replace('id', 'bob'), '400 mutability', /^id/],
  ]);
  assertError(await scim.send('POST', '/Groups', {}), '400 invalidValue', /^displayName/);
});

test('a filter that is not understood is an error, never a list of everybody', async () => {
  for (const filter of [
    '',
    'userName',
    'userName eq',
    'userName eq null',
    'userName eq "ann',
    'userName eq "a\\u0000"',
    'userName sw "a"',
    'title pr',
    'userName eq "ann" or userName eq "bob"',
    'userName eq "ann" and',
    'not (userName eq "ann")',
    '(userName eq "ann"',
    'meta.version eq "1"',
    `${ENTERPRISE}:userName sw "ann"`,
    'active eq "perhaps"',
    'emails[emails[type eq "a"]]',
  ])
    assertError(await scim.send('GET', `/Users?${new URLSearchParams({ filter })}`), '400 invalidFilter');
});

test('what is past a limit is refused', async () => {
  const filterOf = (count) => Array(count).fill('members eq "ann"').join(' and ');
  assert.deepEqual(await scim.find('Groups', filterOf(16)), ['devs']);
  assertError(await scim.send('GET', `/Groups?filter=${encodeURI(filterOf(17))}`), '400 invalidFilter', /16/);
  assertError(await scim.send('GET', `/Users?filter=id+eq+${'a'.repeat(4096)}`), '400 invalidFilter', /4096/);
  await scim.get('/Users?count=1000');
  for (const query of ['count=many', 'startIndex=4294967296'])
    assertError(await scim.send('GET', `/Users?${query}`), '400 invalidValue', /^(count|startIndex)/);
  const operations = Array(10000).fill({ op: 'add', path: 'members', value: asMembers('ann') });
  await scim.expect(204, 'PATCH', '/Groups/devs', { Operations: operations });
  const tooMany = { Operations: [...operations, operations[0]] };
  assertError(await scim.send('PATCH', '/Groups/devs', tooMany), '400 invalidSyntax', /10000/);
  const members = asMembers(...Array.from({ length: 10001 }, (_, number) => `u${number}`));
  assertError(await scim.send('POST', '/Groups', { displayName: 'x', members }), '400 invalidValue', /10000/);
  // The announced size is enough.
  for (const [path, size] of Object.entries({ '/Users/ann': 256 << 10, '/Groups/devs': 4 << 20 }))
    assertError(await scim.send('PUT', path, '', { ...bearer(scim.token), 'content-length': size + 1 }), '413');
});

test('admins see the latest errors, which callers without the permission cannot push out', async () => {
  for (let number = 0; number < 25; number += 1) await scim.send('DELETE', `/Users/gone${number}?secret=1`);
  await scim.send('DELETE', '/Users/gone24');
  await scim.send('GET', '/Users/probed');
  for (let number = 0; number < 30; number += 1)
    await scim.send('GET', `/Users/secret${number}`, undefined, number % 2 ? {} : bearer('secret'));
  const { isEnabled, errors, lastSuccessUnixMs } = await status();
  assert.ok(isEnabled && Number(lastSuccessUnixMs) > 0);
  assert.doesNotMatch(JSON.stringify(errors), /secret|probed/);
  assert.equal(errors.filter((error) => error.status === 401).length, 3);
  const real = errors.filter((error) => error.status === 404);
  assert.equal(real.length, 20);
  assert.equal(real.find(({ request }) => request === 'DELETE /scim/v2/Users/gone24').count, 2);
  assert.ok(!real.some(({ request }) => request.endsWith('gone4')));
});
