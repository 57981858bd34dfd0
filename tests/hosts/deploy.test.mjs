// One team's chat: deploy.md, then an upgrade, the loss of its host, the recipes of restore.md, and two more nodes.
// Each recipe starts from what the earlier ones have left.
import assert from 'node:assert/strict';
import { until } from '../integration/lib/cluster.mjs';
import { CONFIG } from './lib/host.mjs';
import { printed, recipe } from './lib/manual.mjs';
import { MAIL_LOGIN, Network, PASSWORD } from './lib/network.mjs';
import {
  VERSION,
  configure,
  download,
  runningProgram,
  texts,
  upgradeCommands,
  waitUntilReady,
} from './lib/operator.mjs';

const deploy = (heading) => recipe('start/deploy', heading);
const restore = (heading) => recipe('operate/restore', heading);
const ACME = { isAcme: true };

const network = await Network.start('deploy');
const storing = network.startS3();
const [acmeFlag, relay] = await Promise.all([network.startAcme(), network.startMail()]);
let host = await network.addHost('chat.example.com', 1);
let shell = host.login();
let link;
let kept; // cluster.tar.gz

// Whenever a node is added, the first streams are refused until both sides know each other, and `peers` becomes
// outdated. On a busy machine, a node also warns of what has taken long.
function isOrdinaryWarning(entry) {
  const isFirstStream =
    ['peer_stream_refused', 'refused_by_peer'].includes(entry.event) &&
    /not among the peers|does not name the cluster/.test(entry.reason);
  return entry.level === 'warn' && (isFirstStream || entry.event === 'configured_peers_differ' || 'took_ms' in entry);
}

async function bringChannelBack() {
  await shell.type('raftogramctl create plans; raftogramctl send plans "Lost and found"; raftogramctl backup now');
  const listed = await host.login().type(recipe('operate/backup', 'Backups')[1]);
  assert.match(listed, /(\d+) of \1 backups are intact/);
  const commands = restore('Bringing one channel back')[0].with(
    '00000042-9f3c01ab',
    listed.match(/^\d{8}-\w{8}/gm).at(-1),
  );
  await host.login().type(commands);
  assert.deepEqual(await texts(shell, 'old-plans'), ['Lost and found']);
  await shell.type('for CHANNEL in plans old-plans; do raftogramctl channel delete $CHANNEL -yes; done');
}

async function eraseFromBackups(options) {
  const output = await host.login().type(recipe('operate/backup', 'Erased data')[0], options);
  assert.match(output, /^removed [1-9]\d*, kept 1,/m);
  return output;
}

network.step('deploy.md: three commands start a node, which gets its certificate', async () => {
  const commands = await download(host, deploy('1. Install and start')[0].with(' -acme ', ` ${acmeFlag} -acme `));
  const output = await shell.type(commands);
  assert.match(output, /The node is running/);
  [link] = /https:\/\/chat\.example\.com\/#invite=\S+/.exec(output);
  await host.event('acme_issued');
  assert.match(await shell.type('sudo journalctl -u raftogram'), /acme_issued/);
  assert.match(await shell.type(`curl -fsS '${link}'`), /<html/i);
});

network.step('deploy.md: the first admin logs in', async () => {
  // What the browser does with the link.
  await shell.type(
    `XDG_CONFIG_HOME=~/browser raftogramctl login alice -addr chat.example.com:9000 -ca system -invite '${link}'`,
    { input: PASSWORD },
  );
  assert.match(await shell.type(deploy('2. Create the first admin')[0], { input: PASSWORD }), /node1.*leader/i);
  await shell.type('raftogramctl create general; raftogramctl send general "Before the fire"');
});

network.step('deploy.md: backups go to a bucket', async () => {
  const store = await storing;
  const [saveKey, key, section, restart] = deploy('3. Send backups to a bucket');
  await shell.type(saveKey, {
    edited: key.with('SECRET', store.credentials.secretKey).with('= KEY_ID', `= ${store.credentials.keyId}`),
  });
  await configure(host, section);
  assert.match(await shell.type(restart), /backup \d+-/);
  assert.ok((await store.list()).length > 0);
});

network.step('deploy.md: mail is sent', async () => {
  const [saveLogin, section, reload] = deploy('4. Set up mail');
  await shell.type(saveLogin, { edited: `${MAIL_LOGIN}\n` });
  await configure(host, section);
  await shell.type(reload);
  const { isTls, isAuthenticated } = await relay.next('you@example.com');
  assert.deepEqual([isTls, isAuthenticated], [true, true]);
});

network.step('deploy.md: the configuration is kept, and the team is invited', async () => {
  await shell.type(deploy('5. Keep a copy of the configuration')[0]);
  assert.equal(await shell.type('find ~/cluster ~/cluster.tar.gz ! -user "$USER"'), '');
  await host.login().type(recipe('operate/backup', 'What to keep besides the bucket')[0]);
  kept = host.fileOfOperator('cluster.tar.gz');
  assert.match(await shell.type(deploy('6. Invite the team')[0]), /https:\/\/chat\.example\.com\/#invite=/);
});

network.step('a reload with a wrong key fails, and the node goes on', async () => {
  const [good, pid] = [host.read(CONFIG), await host.property('MainPID')];
  await configure(host, 'serach:\n  enabled: true\n');
  await shell.type('sudo systemctl reload raftogram', { code: 1 });
  assert.match(await host.journal(), /serach/);
  await shell.type(`sudoedit ${CONFIG}; sudo systemctl reload raftogram`, { edited: good });
  assert.equal(await host.property('MainPID'), pid);
});

network.step("a reload checks the keys in the unit's edited environment", async () => {
  const folder = '/etc/systemd/system/raftogram.service.d';
  for (const [key, code] of [
    ['LEVLE', 1],
    ['LEVEL', 0],
  ]) {
    await host.asRoot(
      `mkdir -p ${folder}; printf '[Service]\\nEnvironment=RAFTOGRAM_LOG__${key}=info\\n' >${folder}/log.conf; systemctl daemon-reload`,
    );
    await shell.type('sudo systemctl reload raftogram', { code });
  }
  await host.asRoot(`rm ${folder}/log.conf; systemctl daemon-reload`);
});

// caddyserver/dist#63, hashicorp/consul#2142
network.step('after a reboot, the node serves although its address and DNS come late', async () => {
  await host.shutDown();
  host.disconnect();
  await host.boot();
  assert.equal(await host.property('ActiveState'), 'active');
  host.connect();
  await waitUntilReady(host, ACME);
  await shell.type('raftogramctl send general "After the reboot"; raftogramctl backup now');
});

// mattermost/docs#789, netdata/netdata#17284
network.step('upgrading.md: the node keeps port 443 through an upgrade and a rollback', async () => {
  await shell.type('echo 99.0.0-next >VERSION');
  await shell.type(recipe('operate/upgrading', 'Rolling upgrade')[0]);
  await shell.type(upgradeCommands(ACME));
  assert.match(await runningProgram(host), /^\/opt\/raftogram\/99\.0\.0-next\//);
  await shell.type(recipe('operate/upgrading', 'Rolling back')[1]);
  await waitUntilReady(host, ACME);
  assert.ok((await runningProgram(host)).startsWith(`/opt/raftogram/${VERSION}/`));
});

network.step('after deploy.md, a channel comes back, and erased data leaves the backups', async () => {
  await bringChannelBack();
  assert.doesNotMatch(await eraseFromBackups(), /other clusters/);
});

network.step('restore.md: the chat comes back on a new host', async () => {
  await host.lose();
  host = await network.addHost('chat.example.com', 2);
  shell = host.login();
  await host.receive('cluster.tar.gz', kept);
  const [install, , fetchAndStart, logIn] = restore('After the loss of a host');
  await shell.type(await download(host, install));
  assert.equal(await host.property('ActiveState'), 'inactive');
  await host.asRoot(fetchAndStart);
  await host.event('acme_issued');
  assert.match(await shell.type(logIn, { input: PASSWORD }), /backup \d+-/);
  assert.deepEqual(await texts(shell, 'general'), ['Before the fire', 'After the reboot']);
  assert.equal(await host.property('NRestarts'), '0');
});

network.step(
  'beside the series from before the restore, a channel comes back, and erasure fails until that series is ended',
  async () => {
    await bringChannelBack();
    const [, old] = /the series (\w+) is from before a restore/.exec(await eraseFromBackups({ code: 1 }));
    await host.login().type(restore('Deleting the old backups')[0].with('OLD_ID', old));
    await shell.type('raftogramctl send general "After the pruning"');
    await eraseFromBackups();
  },
);

network.step(
  'nodes.md: nodes join the restored one as they join any other, and one sends mail when it leads',
  async () => {
    const since = new Date();
    const added = await Promise.all([4, 5].map((number) => network.addHost(`chat${number}.example.com`, number)));
    await Promise.all(added.map((each) => each.login().type('sudo /srv/archive/install')));
    const steps = await host.login().type(recipe('operate/nodes', 'Adding and removing nodes')[0]);
    await host.login().type(printed(steps, /^(tar|ssh) /));
    await host.login().type(printed(steps, /^raftogramctl member add/));
    await until(
      'three voters',
      async () => (await shell.type('raftogramctl member list')).match(/VOTER/g).length === 3,
      { every: 500 },
    );
    await Promise.all(added.map((each) => each.event('acme_issued')));
    await shell.type('raftogramctl transfer-leader node4');
    await shell.type('raftogramctl invite -roles member -email bob@example.com -mail');
    await relay.next('bob@example.com');
    assert.equal(network.mailers.at(-1), added[0].address);
    for (const each of [...added, host]) {
      const complaints = (await each.log()).filter(
        ({ level, time }) => !['debug', 'info'].includes(level) && new Date(time) >= since,
      );
      assert.deepEqual(
        complaints.filter((entry) => !isOrdinaryWarning(entry)),
        [],
      );
    }
  },
);
