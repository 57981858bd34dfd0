// A stored command never changes its meaning: a release's log, applied by today's daemon, gives the release's hashes.
// Long: it waits for the commands of each leader's jobs.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { freePorts, until } from '../integration/lib/cluster.mjs';
import { always } from '../integration/lib/faults.mjs';
import { parseMetrics, valueOf } from '../integration/lib/prometheus.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, createCluster, succeed } from './lib/builds.mjs';
import { ReleaseClient } from './lib/client.mjs';
import { writeHistory } from './lib/workload.mjs';

const namesIn = (text, pattern) => [...new Set([...text.matchAll(pattern)].map(([, name]) => name.toLowerCase()))];

// `-dump-log` shows no options of a file's command. Only a file in S3 has the operations that need is_of_bucket, and
// lib/people.mjs checks that the upload of an import is accepted. Only files and hooks have a `share`. The upload of
// lib/apps.mjs needs an `attempt`.
const UNSHOWN = ['is_import', 'is_of_bucket', 'share', 'attempt'];

// How `-dump-log` shows the operations of an enum, if not as "KIND ... operation=NAME".
const SHOWN_AS = {
  attention: (name, number) => `attend timestamp_ms=.* operation=${number}\\b`,
  account: (name) => `(account|account_extended|guest) timestamp_ms=.* operation=${name} `,
  join: (name) => `change_joins timestamp_ms=.* ${{ add: 'added', remove: 'removed' }[name]}=`,
  move: (name) => `make_private timestamp_ms=.* operation=${name === 'channel' ? 'move' : name} `,
  share: (name) => `shares timestamp_ms=.* operation=${name.replace('recount', 'census')} `,
  second_factor: (name) => `second_factor timestamp_ms=.* operation=${name.replace('factor_', '')} `,
};

// What format 11's commands do, where no enum says it.
const VARIANTS = [
  /upkeep .* task=backfill/,
  /upkeep .* task=sweep/,
  /apps .* by=admin/,
  /apps .* by=bot/,
  /interaction .* command=/,
  /interaction .* action_id=/,
  /ticket timestamp_ms=\d+$/m,
  /ticket .* sequence=/,
  /guest .* operation=create_invite/,
  /guest .* operation=import/,
];

// A pattern for each operation of the commands that have several.
function operationsOf(release) {
  const headers = release
    .files('node/chat', /\.h$/)
    .map((file) => release.read(`node/chat/${file}`))
    .join('');
  return [...headers.matchAll(/^enum (\w+)_operation \{[^}]*\};/gm)].flatMap(([body, kind]) =>
    [...body.matchAll(/\b[A-Z]+_(\w+) =\s+(\d+)/g)].map(
      ([, name, number]) =>
        new RegExp(
          SHOWN_AS[kind]?.(name.toLowerCase(), number) ?? `${kind}s? timestamp_ms=.* operation=${name.toLowerCase()} `,
        ),
    ),
  );
}

// The kinds, operations, fields and options that the release's source defines and that `-dump-log` does not show.
async function findUncovered(release, node) {
  const dump = await succeed(release.daemon, ['-dump-log', node.dataDir]);
  // Up to 85894dbe, command.c has all kinds and options. Later releases declare them in rows.
  const source = release
    .files('node/chat', /^(command\w*|\w+_commands)\.c$/)
    .map((file) => release.read(`node/chat/${file}`))
    .join('');
  const kinds = namesIn(
    /enum command_kind \{[^}]*\}/.exec(release.read('node/chat/command.h'))[0],
    /COMMAND_(\w+) = /g,
  );
  const fields = namesIn(source, /FIELD\((\w+), COMMAND_/g);
  const options = namesIn(source, /case OPTION_(\w+):/g)
    .map((option) => new RegExp(`\\[OPTION_${option}\\] = "(\\w+)"`, 'i').exec(source)?.[1] ?? 'option')
    .concat(namesIn(source, /OPTION\(\d+, "(\w+)"/g))
    .filter((name) => !UNSHOWN.includes(name));
  const prefixes = ['sender_id', 'has_reaction_share', 'mentions'].filter((name) => source.includes(`command.${name}`));
  assert.ok(
    kinds.length > 0 && fields.length > 0 && (options.length > 0 || release.format === 1),
    'the source is understood',
  );
  return [
    ...kinds.filter((kind) => !dump.includes(`${kind} timestamp_ms=`)),
    ...[...operationsOf(release), ...(release.format >= 11 ? VARIANTS : [])].filter((pattern) => !pattern.test(dump)),
    ...[...prefixes, ...fields, ...options].filter((name) => !new RegExp(` ${name}(_bytes)?=([1-9]|"[^"])`).test(dump)),
  ];
}

// Adds a learner that never starts, moves it and removes it. Then a replica comes and goes.
async function changeMembers(client) {
  const [raftAddr, grpcAddr, httpAddr] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const change = (method, request) => until(method, () => client.call(method, { nodeId: 'learner', ...request }));
  await change('AddMember', { raftAddr, grpcAddr });
  await change('UpdateMember', { raftAddr, grpcAddr, httpAddr });
  await change('RemoveMember');
  if (!client.release.has('AddReplica')) return;
  await change('AddReplica', { nodeId: 'replica', raftAddr, grpcAddr });
  await change('RemoveMember', { nodeId: 'replica' });
}

async function storedIndex(cluster, node) {
  const response = await fetch(`http://${node.http}/metrics`, { headers: cluster.metadata });
  return valueOf(parseMetrics(await response.text()), 'raftogram_durable_applied_index');
}

// Stops both nodes at the same log index, and returns the hashes in their stores.
async function hashesOf(cluster, nodes) {
  await until(
    'both stores to have the whole log',
    async () => {
      const { lastIndex } = await cluster.status(await cluster.leader());
      const stored = await Promise.all(nodes.map((node) => storedIndex(cluster, node)));
      return stored.every((index) => index === Number(lastIndex));
    },
    { every: 100 },
  );
  await Promise.all(nodes.map((node) => cluster.stopNode(node.index)));
  const tool = join(TODAY.programs, 'raftogram-store-hashes');
  return Promise.all(nodes.map(async (node) => JSON.parse(await succeed(tool, [join(node.dataDir, 'store')]))));
}

// They mostly wait.
describe('replay', { concurrency: true }, () => {
  for (const release of RELEASES) {
    test(`the log of ${release.name} gives the same hashes today`, async (t) => {
      const cluster = await createCluster(t, release);
      const client = new ReleaseClient(release, cluster);
      await writeHistory(t, client);
      if (release.has('AddMember')) await changeMembers(client);
      if (release.has('FinalizeUpgrade')) await until('the finalization', () => client.call('FinalizeUpgrade'));
      // Some commands are the leader's own, and it proposes them only every 30 s.
      await until(
        'a log with every kind, field and option of the release',
        async () => {
          assert.deepEqual(await findUncovered(release, await cluster.leader()), []);
          return true;
        },
        { timeout: 100000, every: 1000 },
      );

      // A node without a store replays its log from the first entry.
      const [replaying, witness] = cluster.followersOf(await cluster.leader());
      await cluster.stopNode(replaying.index);
      rmSync(join(replaying.dataDir, 'store'), { recursive: true });
      replaying.program = TODAY.daemon;
      cluster.startNode(replaying.index);
      await cluster.ready(replaying);
      assert.equal(
        (await cluster.status(replaying)).firstIndex,
        '1',
        'it has replayed the log, not installed a snapshot',
      );
      if (release.has('Verify')) {
        // Here the release computes its state hash itself.
        const { members } = await until('the hashes of all members', async () => {
          const response = await client.call('Verify');
          assert.deepEqual(
            response.members.map(({ error }) => error),
            ['', '', ''],
          );
          return response;
        });
        always(() => assert.equal(new Set(members.map(({ stateHash }) => stateHash)).size, 1, JSON.stringify(members)));
      }

      const [now, then] = await hashesOf(cluster, [replaying, witness]);
      assert.equal(now.appliedIndex, then.appliedIndex);
      assert.equal(now.writesFrom, 0, 'the hash of the writes covers the whole workload');
      always(() => {
        assertNothingQuarantined(replaying);
        assert.equal(now.results, then.results, 'the hash of all results');
        assert.equal(now.state, then.state, 'the hash of the state');
        if (release.format > 1) assert.equal(now.writes, then.writes, 'the hash of all writes');
      });
    });
  }
});
