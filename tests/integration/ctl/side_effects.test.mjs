// raftogramctl says on stderr what else a change has ended or paused, also when it does not ask first.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { grpc } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create], cluster: [users]}
    creator: {channels: {"*": [read, send, create]}, conversations: [create]}`;
const sessions = {};
const flags = {};

const { team } = sharedTeam({ size: 1, auth: ROLES }, async () => {
  for (const [id, role] of Object.entries({ ann: 'keeper', bob: 'keeper', cy: 'creator', eve: 'keeper' })) {
    sessions[id] = await team.join(id, [role]);
    flags[id] = [
      '-addr',
      team.cluster.nodes[0].grpc,
      '-token-file',
      saveSecret(team.cluster.dir, id, sessions[id].authorization.replace('Bearer ', '')),
    ];
  }
});

/** @type {(line: string, who?: string) => Promise<{stdout: string, stderr: string}>} */
const run = (line, who = 'ann') => ctl([...flags[who], ...line.split(' ')]);

/**
 * What ann reads beside the JSON.
 * @param {string} line
 */
async function notesOf(line) {
  const { stdout, stderr } = await run(`${line} -o json`);
  JSON.parse(stdout);
  return stderr;
}

/** @type {(channelId: string, creator: string, ...hookCreators: string[]) => Promise<void>} */
async function create(channelId, creator, ...hookCreators) {
  await team.call(sessions[creator], 'CreateChannel', { channelId });
  for (const id of hookCreators) await team.call(sessions[id], 'CreateIncomingHook', { channelId, name: `${id}-hook` });
}

test('channel private names the hooks that it ends and adopts', async () => {
  for (const channelId of ['text', 'json']) await create(channelId, 'ann', 'ann', 'bob', 'eve');
  const { stdout, stderr } = await run('channel private text -members bob -yes');
  assert.match(stdout, /^pv\w{32} is its id as a private channel\n$/);
  for (const notes of [stderr, await notesOf('channel private json -members bob')]) {
    assert.match(notes, /no way back/);
    assert.match(notes, /^Hook ended: \S+ +eve-hook \(incoming\), made by eve$/m);
    assert.match(notes, /^Hook adopted: .*bob-hook/m);
    assert.doesNotMatch(notes, /ann-hook/);
  }
});

test('a creator without manage learns which hooks end', async () => {
  await create('created', 'cy', 'eve');
  const { stderr } = await run('channel private created -yes', 'cy');
  assert.match(stderr, /All other hooks end/);
  assert.match(stderr, /^Hook ended: .*eve-hook/m);
});

test('purge, trash, delete, owner and leave say what goes with them', async () => {
  await create('old', 'ann', 'eve');
  assert.match(await notesOf('channel purge old all -yes'), /for good/);
  assert.match(await notesOf('channel trash old'), /hooks in it are paused/);
  assert.match(await notesOf('channel delete old -yes'), /hooks are removed for good/);
  const {
    channel: { channelId },
  } = await team.call(sessions.ann, 'CreatePrivateChannel', { name: 'two', memberIds: ['bob'] });
  assert.match(await notesOf(`channel owner ${channelId} bob`), /hooks of the former owner pause/);
  assert.match((await run(`channel leave ${channelId}`, 'bob')).stderr, /hooks of yours/);
  assert.match(await notesOf(`channel leave ${channelId}`), /is in the trash/);
});

test('roles, guest, disable and erase name the hooks of that person', async () => {
  await create('kept', 'ann', 'bob', 'eve');
  assert.match(await notesOf('user roles eve member'), /^Hook paused: .*eve-hook.*\n$/);
  assert.equal(await notesOf('user roles eve keeper'), '');
  assert.match(await notesOf('user guest bob'), /Hook paused: .*bob-hook[^]*invites end/);
  assert.match(await notesOf('user disable eve'), /paused[^]*eve-hook/);
  assert.match(await notesOf('user erase eve -yes'), /from their disks[^]*Hook ended: .*eve-hook/);
});

test('a list of hooks that fails or hangs does not stop the change', async (t) => {
  const server = new grpc.Server();
  t.after(() => server.forceShutdown());
  const same = (bytes) => bytes;
  const serve = (method, handle) =>
    server.register(`/raftogram.v1.${method}`, (_, respond) => handle(respond), same, same, 'unary');
  const failures = [(respond) => respond({ code: grpc.status.INTERNAL }), () => {}];
  let fail;
  serve('Cluster/Status', (respond) => respond(null, Buffer.alloc(0)));
  serve('Accounts/SetRoles', (respond) => respond(null, Buffer.from('\n\x05\n\x03eve')));
  serve('Hooks/ListHooks', (respond) => fail(respond));
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  for (fail of failures) {
    const { stdout, stderr } = await ctl(['-addr', `127.0.0.1:${port}`, 'user', 'roles', 'eve', 'member']);
    assert.match(stdout, /eve/);
    assert.match(stderr, /Hooks may have paused/);
  }
});
