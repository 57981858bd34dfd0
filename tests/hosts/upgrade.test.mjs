// Three hosts with the last release, a company and its traffic: upgrading.md and the changelog's steps, forth and back.
// Then the backups from each stage, and what nodes.md and restore.md have for several nodes.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { Api } from './lib/api.mjs';
import { Company, HOLD, TEXTS } from './lib/company.mjs';
import { CONFIG } from './lib/host.mjs';
import { printed, recipe } from './lib/manual.mjs';
import { Network, PASSWORD } from './lib/network.mjs';
import { OLD_VERSION, hasHistory, installOldRelease } from './lib/old_release.mjs';
import { VERSION, runningProgram, texts, upgradeCommands, waitUntilReady } from './lib/operator.mjs';
import { Traffic } from './lib/traffic.mjs';

const OWN_CA = { isAcme: false };
const OLD_PROGRAM = new RegExp(`^/opt/raftogram/${OLD_VERSION}-local-\\w+/bin/raftogram$`);
const [saveBackup, , checkResult, finalize] = recipe('operate/upgrading', 'Rolling upgrade');
const [askHowFar, goBack] = recipe('operate/upgrading', 'Rolling back');
const [moveAside, restoreFile, start] = recipe('operate/restore', 'Restoring a backup file');

// Before the hosts go, also if a step has failed.
after(() => traffic?.stop());

const network = await Network.start('upgrade', { skip: !hasHistory && 'the release is built from git history' });
let hosts;
let shell; // on the first host
let logIn;
let api;
let company;
let traffic;
let savedCount; // how many messages were acknowledged before the latest upgrade's own backup
const backups = {}; // by stage: its id in the first host's series, and how many messages were acknowledged before

const onAll = (run) => Promise.all(hosts.map(run));

async function leaderLast() {
  const { leaderId } = await until('a leader', () => shell.json('raftogramctl status'), { every: 500 });
  const leader = hosts[leaderId.at(-1) - 1];
  return [...hosts.filter((host) => host !== leader), leader];
}

async function assertAllRun(pattern) {
  for (const program of await onAll(runningProgram)) assert.match(program, pattern);
}

// `afterEach` runs whenever a node is ready again.
async function upgrade(afterEach = () => {}) {
  savedCount = traffic.acknowledged.length;
  await shell.type(saveBackup);
  for (const host of await leaderLast()) {
    const inArchive = host.login();
    await inArchive.type('cd /srv/archive');
    await inArchive.type(upgradeCommands(OWN_CA));
    await shell.type(`raftogramctl send general "${host.name} is upgraded"`);
    await afterEach();
  }
  await shell.type(checkResult);
  for (const program of await onAll(runningProgram))
    assert.ok(program.startsWith(`/opt/raftogram/${VERSION}/`), program);
}

// Saves STAGE.backup, and adds a backup to the series.
async function backUp(stage) {
  await traffic.flows();
  const count = traffic.acknowledged.length;
  await shell.type(`raftogramctl backup save ${stage}.backup; raftogramctl backup now`);
  const listed = await shell.json(`sudo raftogramctl backup list -config ${CONFIG}`);
  backups[stage] = { id: listed.backups.at(-1).id, count };
}

// Which of TEXTS an export of the hold has.
async function heldTexts() {
  const pages = await shell.type(
    `raftogramctl export -format html held -hold ${HOLD}; find held -name '*.html' -exec cat {} +; rm -r held`,
  );
  return Object.keys(TEXTS).filter((name) => pages.includes(TEXTS[name]));
}

// zulip/zulip#12125: the service's user can read neither the file nor the current folder.
async function restoreOnAll(content) {
  await onAll(async (host) => {
    await host.receive('saved.backup', content);
    await host.login().type(restoreFile.with('FILE', 'saved.backup'));
  });
  await onAll((host) => host.login().type(start));
  await onAll((host) => waitUntilReady(host, OWN_CA));
  await Promise.all([shell.type(logIn, { input: PASSWORD }), company.logIn()]);
}

network.step('the earlier release runs on three hosts', async () => {
  hosts = await Promise.all([1, 2, 3].map((number) => network.addHost(`chat${number}.example.com`, number)));
  await onAll(installOldRelease);
  shell = hosts[0].login();
  const steps = await shell.type(
    'raftogramctl init cluster node1=chat1.example.com node2=chat2.example.com node3=chat3.example.com',
  );
  await shell.type("echo 'scim: {enabled: true}' | tee -a cluster/node*/raftogram.yaml");
  await shell.type(printed(steps, /^(tar|ssh) /));
  await onAll((host) => waitUntilReady(host, OWN_CA));
  logIn = printed(steps, /^raftogramctl login/).replace('USER', 'alice');
  await shell.type(`${logIn} -invite-file cluster/node1/setup-code`, { input: PASSWORD });
  await shell.type('raftogramctl create general; raftogramctl send general "Before the upgrade"');
  await assertAllRun(/^\/usr\/local\/bin\/raftogram$/);
});

network.step('it gets a hold, people and a group from SCIM, and traffic', async () => {
  api = new Api(hosts);
  company = await Company.create(api);
  traffic = await Traffic.start(api, await company.join('mia'));
  await backUp('before');
});

network.step('a reload succeeds between install and the restart', async () => {
  await hosts[0].login().type('sudo /srv/archive/install && sudo systemctl reload raftogram');
});

network.step('upgrading.md: a rolling upgrade, and an open rollback', async () => {
  await upgrade(() => traffic.flows());
  assert.match(await shell.type(askHowFar), new RegExp(`rollback is open.*${OLD_VERSION}`));
  await company.setGroup('ann', 'bob', 'cyd', await company.hire('dan'));
  for (const host of await leaderLast()) {
    await host.login().type(goBack);
    await waitUntilReady(host, OWN_CA);
    await traffic.flows();
  }
  await assertAllRun(OLD_PROGRAM);
  await company.dealsHas('alice', 'ann', 'bob', 'cyd', 'dan');
  assert.equal((await texts(shell, 'general')).length, 4);
  await shell.type('raftogramctl verify; test -f /usr/local/share/doc/raftogram/docs/operate/upgrading.md');
  assert.deepEqual(await onAll((host) => host.property('UnitFileState')), ['enabled', 'enabled', 'enabled']);
});

network.step('until it is finalized, the hold pauses retention, and SCIM keeps its old rule', async () => {
  await upgrade(() => traffic.flows());
  await shell.type('raftogramctl retention set private=1s -delay now -yes');
  assert.equal(await company.hire('eve', 'a newcomer'), 'eve');
  await backUp('between');
  assert.deepEqual(await heldTexts(), ['left', 'deleted']);
  assert.match(await shell.type('raftogramctl status'), /RETENTION PAUSED/);
  assert.ok(await company.shows('unrelated', TEXTS.unrelated));
});

network.step('once it is finalized, retention resumes, and the hold keeps the channel that was left', async () => {
  await shell.type(finalize);
  assert.match(await shell.type(askHowFar), /rollback is closed/);
  for (const [channel, text] of [
    ['unrelated', TEXTS.unrelated],
    ['past', TEXTS.left],
  ])
    await until(`the message in ${channel} to expire`, async () => !(await company.shows(channel, text)));
  assert.deepEqual(await heldTexts(), ['left', 'deleted']);
});

network.step("SCIM tells the earlier release's leavers from newcomers", async () => {
  assert.notEqual(await company.hire('fay', 'another newcomer'), 'fay');
  assert.equal(await company.hire('gustav', 'id-gus'), 'gus');
});

network.step('whoever leaves the group loses its channel, except after channel add', async () => {
  await shell.type(`raftogramctl channel add ${company.channels.deals} bob`);
  await company.setGroup('cyd', 'gus');
  await company.dealsHas('alice', 'bob', 'cyd', 'gus');
});

network.step('an app of the earlier release reads no public channel once it has the role sender', async () => {
  const role = '    sender: {channels: {"*": [send]}}';
  await onAll((host) => host.asRoot(`sed -i '/^  roles:/a\\${role}' ${CONFIG}; systemctl reload raftogram`));
  const read = (node) => api.call(company.app, 'Messenger/ReadHistory', { channelId: 'general' }, node);
  await read();
  await until('the reloads', () => shell.type('raftogramctl user roles poster sender'), { every: 500 });
  for (const node of api.nodes) await assert.rejects(read(node), /FORBIDDEN/);
});

network.step('every node has each acknowledged message and file once', async (t) => {
  await backUp('after');
  await traffic.stop();
  t.diagnostic(`${traffic.acknowledged.length} messages, ${traffic.fileCount} with a file`);
  await Promise.all(api.nodes.map((node) => traffic.assertHas(node, company.admin)));
  await shell.type(checkResult);
});

network.step('the series has gone on through all of it, and is intact on every host', async () => {
  await onAll((host) => host.login().type(`sudo raftogramctl backup verify -config ${CONFIG}`));
  for (const [stage, { id }] of Object.entries(backups))
    await shell.type(`sudo raftogramctl backup fetch ${id} ${stage}.fetched -config ${CONFIG}`);
});

// A fetched backup lacks those whom the group has removed since. That includes Bob, whose `channel add` came later.
for (const [file, rollback, members] of [
  ['before.backup', 'open', ['alice', 'ann', 'bob', 'cyd']],
  ['before.fetched', 'open', ['alice', 'cyd']],
  ['between.backup', 'open', ['alice', 'ann', 'bob', 'cyd', 'dan']],
  ['between.fetched', 'open', ['alice', 'cyd']],
  ['after.backup', 'closed', ['alice', 'bob', 'cyd', 'gus']],
  ['after.fetched', 'closed', ['alice', 'bob', 'cyd', 'gus']],
]) {
  network.step(`restore.md: ${file} has the traffic, the hold and the group`, async () => {
    await onAll((host) => host.login().type(moveAside));
    await restoreOnAll(hosts[0].fileOfOperator(file));
    await traffic.assertHas(api.nodes[1], company.admin, backups[file.split('.')[0]].count);
    assert.match(await shell.type(checkResult), new RegExp(`rollback is ${rollback}`));
    assert.deepEqual(await heldTexts(), ['left', 'deleted']);
    await company.dealsHas(...members);
    assert.deepEqual(await company.provider.find('Users', 'externalId eq "id-cyd"'), ['cyd']);
  });
}

network.step('upgrading.md: after finalizing, the backup leads back', async () => {
  await onAll(async (host) => {
    await host.login().type(moveAside);
    await host.login().type(goBack.line('sudo /opt'));
  });
  await restoreOnAll(hosts[0].fileOfOperator('before-upgrade.backup'));
  await assertAllRun(OLD_PROGRAM);
  assert.equal((await texts(shell, 'general')).length, 4);
  await traffic.assertHas(api.nodes[2], company.admin, savedCount);
  await company.dealsHas('alice', 'ann', 'bob', 'cyd', 'dan');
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
