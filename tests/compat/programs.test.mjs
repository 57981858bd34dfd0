// A program written against a release keeps working. The same steps run against the release and against today's build,
// and everything that they observe of the release must still hold.
// Long: it runs every step three times for each release.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EXCEPTIONS } from './exceptions.mjs';
import { RELEASES, TODAY, createCluster, start } from './lib/builds.mjs';
import { ReleaseClient } from './lib/client.mjs';
import { Facts } from './lib/facts.mjs';
import {
  observeCtl,
  observeDaemon,
  observeFlags,
  observeHttp,
  observeLostQuorum,
  observeProtos,
  observeScript,
  subcommandsOf,
} from './lib/observe.mjs';
import { observeTeam } from './lib/observe_team.mjs';
import { runWorkload } from './lib/workload.mjs';

// Every key that the release documents, apart from the section `cluster`.
const allKeys = (release) => release.read('conf/config.yaml.dist').replace(/^cluster:\n(^( .*|#.*)?\n)*/m, '');

// The clients of `tools`, against a cluster of `build`.
async function observeClients(t, facts, release, tools, build, cluster) {
  await observeScript(facts, tools, cluster);
  await observeCtl(facts, release, tools, cluster);
  if (release.has('Register')) await observeTeam(t, facts, release, tools, build);
}

// The daemon, raftogramctl and raftogram.js of one build.
async function observeBuild(t, release, build) {
  const facts = new Facts();
  observeProtos(facts, build);
  await observeFlags(facts, release, build);
  const cluster = await start(await createCluster(t, build, { extra: allKeys(release) }));
  await observeClients(t, facts, release, build, build, cluster);
  await cluster.leader();
  facts.addValue('gRPC', await runWorkload(new ReleaseClient(release, cluster), 'grpc', { withExpiry: false }));
  await observeHttp(facts, release, cluster);
  await observeDaemon(facts, release, build, cluster);
  await observeLostQuorum(facts, build, cluster);
  return facts;
}

const without = (broken, exceptions) =>
  Object.fromEntries(Object.entries(broken).filter(([name]) => !exceptions.some(({ facts }) => facts?.test(name))));

// The release's raftogramctl and raftogram.js, against today's daemon.
async function observeOldClients(t, release) {
  const facts = new Facts();
  // These read backups, but not a new cluster's store format. formats.test.mjs has their refusal.
  const maxFormat = release.has('Backup') && release.format < 9 ? 11 : 0;
  await observeClients(t, facts, release, release, TODAY, await start(await createCluster(t, TODAY, { maxFormat })));
  return facts;
}

// Side by side and the longest first, because most steps wait for a process or an election.
describe('releases', { concurrency: 2 }, () => {
  for (const release of RELEASES.toReversed()) {
    const exceptions = EXCEPTIONS[release.name] ?? [];

    test(`programs written for ${release.name}`, async (t) => {
      const runs = [observeBuild(t, release, release), observeBuild(t, release, TODAY), observeOldClients(t, release)];
      await Promise.allSettled(runs);
      const then = await runs[0];
      t.diagnostic(`${then.size} facts`);
      const isUsed = (subcommand) =>
        [...then.keys()].some((name) => new RegExp(`^raftogramctl ${subcommand}[ :]`).test(name));
      assert.deepEqual(
        (await subcommandsOf(release)).filter((name) => !isUsed(name)),
        [],
        'subcommands without a step',
      );

      await t.test("today's interfaces include those of the release", async () => {
        const broken = then.brokenBy(await runs[1]);
        assert.deepEqual(without(broken, exceptions), {});
        const unused = exceptions.filter(({ facts }) => facts && !Object.keys(broken).some((name) => facts.test(name)));
        assert.deepEqual(unused, [], 'exceptions that are no longer needed');
      });

      await t.test("its raftogramctl and raftogram.js work against today's daemon", async () => {
        const ofClients = new Facts(
          [...then].filter(([name]) => /^raftogram\.js |^raftogramctl (?!.* without a quorum).*: /.test(name)),
        );
        assert.deepEqual(without(ofClients.brokenBy(await runs[2]), exceptions), {});
      });
    });

    test(`docs/reference/compatibility.md lists the exceptions for ${release.name}`, () => {
      const page = TODAY.read('docs/reference/compatibility.md');
      const name = new RegExp(`^\\| ([\\d.]+) \\| ${release.name}`, 'm').exec(page)?.[1] ?? release.name;
      const section = page.split(/^## /m).find((text) => text.startsWith(`Incompatible changes since ${name}`));
      const subjects = [...(section ?? '').matchAll(/^\| (.+?) \|/gm)].map(([, subject]) => subject).slice(1);
      assert.deepEqual(
        subjects,
        exceptions.map(({ subject }) => subject),
      );
    });
  }
});
