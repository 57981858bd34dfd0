// Three hosts with the last release: upgrading.md forth and back, and then what nodes.md and restore.md have for
// several nodes.
import assert from 'node:assert/strict';
import { until } from '../integration/lib/cluster.mjs';
import { printed, recipe } from './lib/manual.mjs';
import { Network, PASSWORD } from './lib/network.mjs';
import { OLD_VERSION, hasHistory, installOldRelease } from './lib/old_release.mjs';
import { VERSION, runningProgram, texts, upgradeCommands, waitUntilReady } from './lib/operator.mjs';

const OWN_CA = { isAcme: false };
const OLD_PROGRAM = new RegExp(`^/opt/raftogram/${OLD_VERSION}-local-\\w+/bin/raftogram$`);
const [saveBackup, , checkResult, finalize] = recipe('operate/upgrading', 'Rolling upgrade');
const [askHowFar, goBack] = recipe('operate/upgrading', 'Rolling back');
const [moveAside, restoreFile, start] = recipe('operate/restore', 'Restoring a backup file');

const network = await Network.start('upgrade', { skip: !hasHistory && 'the release is built from git history' });
let hosts;
let shell; // on the first host
let logIn;

const onAll = (run) => Promise.all(hosts.map(run));

async function leaderLast() {
  const { leaderId } = await until('a leader', () => shell.json('raftogramctl status'), { every: 500 });
  const leader = hosts[leaderId.at(-1) - 1];
  return [...hosts.filter((host) => host !== leader), leader];
}

async function assertAllRun(pattern) {
  for (const program of await onAll(runningProgram)) assert.match(program, pattern);
}

async function upgrade() {
  await shell.type(saveBackup);
  for (const host of await leaderLast()) {
    const inArchive = host.login();
    await inArchive.type('cd /srv/archive');
    await inArchive.type(upgradeCommands(OWN_CA));
    await shell.type(`raftogramctl send general "${host.name} is upgraded"`);
  }
  await shell.type(checkResult);
  for (const program of await onAll(runningProgram))
    assert.ok(program.startsWith(`/opt/raftogram/${VERSION}/`), program);
}

// zulip/zulip#12125: the service's user can read neither the file nor the current folder.
async function restoreOnAll(content) {
  await onAll(async (host) => {
    await host.receive('saved.backup', content);
    await host.login().type(restoreFile.with('FILE', 'saved.backup'));
  });
  await onAll((host) => host.login().type(start));
  await onAll((host) => waitUntilReady(host, OWN_CA));
  await shell.type(logIn, { input: PASSWORD });
}

network.step('the earlier release runs on three hosts', async () => {
  hosts = await Promise.all([1, 2, 3].map((number) => network.addHost(`chat${number}.example.com`, number)));
  await onAll(installOldRelease);
  shell = hosts[0].login();
  const steps = await shell.type(
    'raftogramctl init cluster node1=chat1.example.com node2=chat2.example.com node3=chat3.example.com',
  );
  await shell.type(printed(steps, /^(tar|ssh) /));
  await onAll((host) => waitUntilReady(host, OWN_CA));
  logIn = printed(steps, /^raftogramctl login/).replace('USER', 'alice');
  await shell.type(`${logIn} -invite-file cluster/node1/setup-code`, { input: PASSWORD });
  await shell.type('raftogramctl create general; raftogramctl send general "Before the upgrade"');
  await assertAllRun(/^\/usr\/local\/bin\/raftogram$/);
});

network.step('a reload succeeds between install and the restart', async () => {
  await hosts[0].login().type('sudo /srv/archive/install && sudo systemctl reload raftogram');
});

network.step('upgrading.md: a rolling upgrade, and an open rollback', async () => {
  await upgrade();
  assert.match(await shell.type(askHowFar), new RegExp(`rollback is open.*${OLD_VERSION}`));
  for (const host of await leaderLast()) {
    await host.login().type(goBack);
    await waitUntilReady(host, OWN_CA);
  }
  await assertAllRun(OLD_PROGRAM);
  assert.equal((await texts(shell, 'general')).length, 4);
  await shell.type('raftogramctl verify; test -f /usr/local/share/doc/raftogram/docs/operate/upgrading.md');
  assert.deepEqual(await onAll((host) => host.property('UnitFileState')), ['enabled', 'enabled', 'enabled']);
});

network.step('upgrading.md: once it is finalized, the backup leads back', async () => {
  await upgrade();
  await shell.type(finalize);
  assert.match(await shell.type(askHowFar), /rollback is closed/);
  await onAll(async (host) => {
    await host.login().type(moveAside);
    await host.login().type(goBack.line('sudo /opt'));
  });
  await restoreOnAll(hosts[0].fileOfOperator('before-upgrade.backup'));
  await assertAllRun(OLD_PROGRAM);
  assert.equal((await texts(shell, 'general')).length, 4);
});

network.step('nodes.md: a node restarts, and gets a new disk', async () => {
  await upgrade();
  const [restart] = recipe('operate/nodes', 'Rolling restart');
  await hosts[1].asRoot(restart.with('curl -fs http://', 'curl -fs --cacert /etc/raftogram/ca.pem https://'));
  await hosts[1].asRoot(recipe('operate/nodes', 'Replacing a disk')[0]);
  await waitUntilReady(hosts[1], OWN_CA);
  await shell.type('raftogramctl verify');
});

network.step('restore.md: a survivor is salvaged', async () => {
  const before = await texts(shell, 'general');
  await shell.type('raftogramctl verify');
  await onAll((host) => host.asRoot('systemctl stop raftogram'));
  await hosts[0].asRoot(recipe('operate/restore', 'Salvage')[0]);
  await onAll((host) => host.login().type(moveAside));
  await hosts[0].asRoot('install -o ops -m 600 /var/lib/raftogram-backups/salvaged.backup ~ops/');
  await restoreOnAll(hosts[0].fileOfOperator('salvaged.backup'));
  assert.deepEqual(await texts(shell, 'general'), before);
});
