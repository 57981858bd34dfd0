// What each kind of caller may do in each kind of channel, compared with permissions/matrix.txt. After an intended
// change, run this file with RAFTOGRAM_RECORD=1 and review the difference.
// Long: tens of thousands of calls, on the leader and on a follower.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { Team } from '../lib/accounts.mjs';
import { BUILD, Cluster } from '../lib/cluster.mjs';
import { CALLERS, ROLES, Session } from './permissions/callers.mjs';
import { CALLS, methodOf } from './permissions/calls.mjs';
import { compareListed } from './permissions/listed.mjs';
import { compare, format, runColumn } from './permissions/matrix.mjs';

const RECORDED = new URL('permissions/matrix.txt', import.meta.url);
// A long election timeout keeps the leader in place on a busy machine.
const EXTRA = `raft: {election_timeout: 2s}
limits: {per_client: {connections: 1000}}
search: {enabled: true}
files: {quota: 64MiB}`;

// ImportChannel finds its channel by the source key. The tests in import/ cover it, and those in guests/ GetUsers.
// A trigger is looked up only in the caller's own channels, as private_access.test.mjs checks.
// Only admins may call the last three, which the tests in groups/, holds/ and export/ cover.
const WITHOUT_ROW = ['SetView', 'GetViews', 'GetUsers', 'ImportChannel', 'SetGroupChannels', 'SetHold', 'Export'];
// These ask for a part in the call instead.
WITHOUT_ROW.push('LeaveCall', 'DeclineCall', 'SetCallMedia', 'SendCallSignal', 'WaitForCall');

// Most calls are refused, and their stack traces would cost much of the CPU time.
Error.stackTraceLimit = 0;
// Unlike most files, this one runs long enough for optimized code to pay off.
setFlagsFromString('--invocation-count-for-turbofan=3000');

const assertNone = (lines) =>
  assert.ok(lines.length === 0, `${lines.length} differences:\n${lines.slice(0, 200).join('\n')}`);

test('every method with a channel id has a row', () => {
  const registry = createFileRegistry(
    fromBinary(FileDescriptorSetSchema, readFileSync(join(BUILD, 'proto/gen/descriptors.bin'))),
  );
  const namesChannel = ({ fields }) =>
    fields.some(({ name, message }) => /channel_id/.test(name) || (message && namesChannel(message)));
  const rows = Object.keys(CALLS).map(methodOf);
  const methods = [...registry].filter(({ kind }) => kind === 'service').flatMap((service) => service.methods);
  assert.deepEqual(
    methods
      .filter(({ name, input }) => namesChannel(input) && !rows.includes(name))
      .map(({ name }) => name)
      .sort(),
    WITHOUT_ROW.sort(),
  );
});

describe('permissions in channels', () => {
  const sessions = { leader: [], follower: [] };
  const columns = { leader: {}, follower: {} };
  let team;
  let anonymous;

  before(async () => {
    team = await Team.create({ auth: ROLES, extra: EXTRA });
    anonymous = Object.assign(new Team(), { clients: new Map(), cluster: await Cluster.create({ extra: EXTRA }) });
    anonymous.cluster.startAll();
    await Promise.all([team.start(), anonymous.cluster.leader()]);
    for (const node of anonymous.cluster.nodes) await anonymous.cluster.ready(node);
    // The second follower would only cost CPU time.
    for (const { cluster } of [team, anonymous]) await cluster.followersOf(cluster.knownLeader)[1].process.stop();
    for (const userId of ['newcomer', 'visitor'])
      await team.call(team.root, 'CreateUser', { userId, roles: ['person'] });
    await team.call(team.root, 'SetGuest', { userId: 'visitor', isGuest: true });
    for (const [name, { isAnonymous }] of Object.entries(CALLERS)) {
      const its = isAnonymous ? anonymous : team;
      const leader = its.cluster.knownLeader;
      sessions.leader.push(await Session.open(its, leader, name));
      sessions.follower.push(await Session.open(its, its.cluster.followersOf(leader)[0], name));
    }
    const runs = await Promise.allSettled(
      Object.keys(sessions).flatMap((role) =>
        sessions[role].map(async (session) => {
          columns[role][session.name] = await runColumn(session);
        }),
      ),
    );
    assertNone(runs.filter(({ reason }) => reason).map(({ reason }) => reason.message));
    if (process.env.RAFTOGRAM_RECORD) writeFileSync(RECORDED, format(columns.leader));
  });
  after(async () => {
    for (const session of Object.values(sessions).flat()) session.close();
    await Promise.all([team?.destroy(), anonymous?.destroy()]);
  });

  for (const role of Object.keys(sessions)) {
    test(`each call has its recorded result on the ${role}`, () => {
      const differences = compare(format(columns[role]), readFileSync(RECORDED, 'utf8'));
      assertNone(differences);
    });

    test(`ListChannels on the ${role} lists exactly the permissions whose calls take effect`, async () => {
      assertNone(
        (
          await Promise.all(sessions[role].map((session) => compareListed(session, columns[role][session.name])))
        ).flat(),
      );
    });
  }
});
