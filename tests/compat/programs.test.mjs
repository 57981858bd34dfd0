// A program written against the last release keeps working. The same steps run against the release and against today's build,
// and everything that they observe of the release must still hold.
// Long: it runs every step three times.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { TODAY, createCluster, lastRelease, start } from './lib/builds.mjs';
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

const release = lastRelease();

// Every key that the release documents, apart from the section `cluster`.
const ALL_KEYS = release.read('conf/config.yaml.dist').replace(/^cluster:\n(^( .*|#.*)?\n)*/m, '');

// The clients of `tools`, against a cluster of `build`.
async function observeClients(t, facts, tools, build, cluster) {
  const served = await (await fetch(`http://${cluster.nodes[0].http}/raftogram.js`)).text();
  const shipped = `export * from '${pathToFileURL(join(tools.source, 'web/raftogram.js'))}';`;
  await observeScript(facts, tools === build ? served : shipped, cluster);
  await observeCtl(facts, release, tools, cluster);
  await observeTeam(t, facts, release, tools, build);
}

// The daemon, raftogramctl and raftogram.js of one build.
async function observeBuild(t, build) {
  const facts = new Facts();
  observeProtos(facts, build);
  await observeFlags(facts, release, build);
  const cluster = await start(await createCluster(t, build, { extra: ALL_KEYS }));
  await observeClients(t, facts, build, build, cluster);
  await cluster.leader();
  facts.addValue('gRPC', await runWorkload(new ReleaseClient(release, cluster), 'grpc', { withExpiry: false }));
  await observeHttp(facts, release, cluster);
  await observeDaemon(facts, release, build, cluster);
  await observeLostQuorum(facts, build, cluster);
  return facts;
}

// The release's raftogramctl and raftogram.js, against today's daemon.
async function observeOldClients(t) {
  const facts = new Facts();
  await observeClients(t, facts, release, TODAY, await start(await createCluster(t, TODAY)));
  return facts;
}

test(`programs written for ${release.name}`, async (t) => {
  const runs = [observeBuild(t, release), observeBuild(t, TODAY), observeOldClients(t)];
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
    assert.deepEqual(then.brokenBy(await runs[1]), {});
  });

  await t.test("its raftogramctl and raftogram.js work against today's daemon", async () => {
    const ofClients = new Facts(
      [...then].filter(([name]) => /^raftogram\.js |^raftogramctl (?!.* without a quorum).*: /.test(name)),
    );
    assert.deepEqual(ofClients.brokenBy(await runs[2]), {});
  });
});
