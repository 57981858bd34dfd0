// Files and backups in S3 while nodes and the store are killed: `./do chaos --s3`; --help tells the rest.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Refusal } from '../integration/lib/accounts.mjs';
import { Cluster, delay, until } from '../integration/lib/cluster.mjs';
import { ctl } from '../integration/lib/ctl.mjs';
import { beginUpload, download, sha256, upload } from '../integration/lib/files.mjs';
import { call } from '../integration/lib/http.mjs';
import { S3Server, isMarker } from '../integration/lib/s3.mjs';
import { OBJECT_KINDS, checkReports, damageObject } from './backup_damage.mjs';
import { awaitEqualBackup, awaitPruning, backupsSection, listBackups, restoreBackup } from './backups.mjs';
import { judgeDownload } from './checker/files.mjs';
import { Random } from './random.mjs';

const USAGE = `usage: ./do chaos --s3 [--key] [--minutes M] [--seed N]

Kills and freezes three nodes and SeaweedFS while files are uploaded, moved and deleted, and backups are taken,
damaged, repaired and pruned. Exit code 1 reports a violation.
  --key         encrypt the backups
  --minutes M   how long (default 5), and at least until every fault and every operation has occurred
  --seed N      what happens when (default: a new one, printed)`;

const CHANNEL = 'files';
const LIVE_FILES_MAX = 30; // so that a move gets through them, and the last check is short
const ROUND_MS = 30000; // uploads with an unknown outcome count as unattached ones until their round ends
const PATIENCE_MS = 90000;
const PRUNING_MS = 60; // about as long as one takes
const DAMAGE = /CORRUPT|DATA_LOSS|INTERNAL/;

const { values: options } = parseArgs({
  options: {
    s3: { type: 'boolean' },
    key: { type: 'boolean' },
    minutes: { type: 'string', default: '5' },
    seed: { type: 'string' },
    help: { type: 'boolean' },
  },
});
if (options.help || !(Number(options.minutes) > 0)) {
  console.log(USAGE);
  process.exit(options.help ? 0 : 2);
}
const seed = options.seed ?? String(randomBytes(4).readUInt32LE());
const root = new Random(seed);
const begin = Date.now();
const history = [];
const violations = [];
const counts = {};
/** @type {import('./checker/files.mjs').FileRecord[]} */
const files = [];
let round; // its random numbers
let isOver = false;
let ticks = 0;

for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => process.exit(130));

function note(what, detail = '') {
  counts[what] = (counts[what] ?? 0) + 1;
  history.push(`${new Date().toISOString()} ${what} ${detail}`);
}

function report(kind, text) {
  violations.push(`${kind}: ${text}`);
  note('VIOLATION', violations.at(-1));
}

console.log(`chaos in S3: seed ${seed}, ${options.minutes} minutes${options.key ? ', with a key' : ''}`);
const store = await S3Server.start();
const keyFile = options.key ? join(store.dir, 'backup.key') : '';
if (keyFile) execFileSync('age-keygen', ['-o', keyFile], { stdio: 'pipe' });
const cluster = await Cluster.start({
  extra: `${store.section({ prefix: 'chat/', keep_deleted: '0s' }, { quota: '64GiB' })}
${backupsSection(store, keyFile)}`,
});

// ---- clients ----

async function succeed(node, method, request) {
  const response = await call(node, method, request);
  if (response.status !== 200) throw Refusal.ofConnect(response.json);
  return response.json;
}

// Repeats a call on any node until it succeeds, or fails with `finalReason`.
async function insist(random, method, request, finalReason) {
  const attempt = () =>
    succeed(random.pick(cluster.running), method, request).catch((error) =>
      finalReason && error.outcome?.endsWith(finalReason) ? { isRefused: true } : Promise.reject(error),
    );
  return until(method, attempt, { timeout: PATIENCE_MS, every: 100 });
}

function send(random, fields, finalReason) {
  const request = { channelId: CHANNEL, authorId: 'uploader', clientMessageId: `id-${(ticks += 1)}`, ...fields };
  return insist(random, 'Messenger/SendMessage', request, finalReason);
}

const liveFiles = () => files.filter(({ mayBeDeleted }) => !mayBeDeleted);

async function uploadAndAttach(random) {
  const bytes = randomBytes(
    random.weighted([
      [1, 0],
      [12, random.below(200000)],
      [3, random.below(3 << 20)],
    ]),
  );
  const { fileId } = await upload(random.pick(cluster.nodes), CHANNEL, bytes);
  note('upload', fileId);
  const { sequence, isRefused } = await send(random, { fileIds: [fileId] }, 'FILE_NOT_FOUND');
  if (isRefused) report('lost', `the upload ${fileId} cannot be attached`);
  else files.push({ fileId, sha256: sha256(bytes), size: bytes.length, sequence: Number(sequence) });
}

// The client goes away while the node may be storing the object.
async function abandon(random) {
  const { body, opened } = beginUpload(random.pick(cluster.nodes), CHANNEL, { size: 1 << 20 });
  try {
    await opened;
    body.end(randomBytes(1 << 20));
    await delay(random.below(15));
    note('abandoned upload');
  } finally {
    body.destroy();
  }
}

async function deleteSome(random) {
  const live = random.shuffle(liveFiles());
  await Promise.all(
    live.slice(0, Math.max(live.length - LIVE_FILES_MAX, live.length > 5 ? 1 : 0)).map(async (file) => {
      file.mayBeDeleted = true;
      await send(random, { kind: 'DELETE', targetSequence: file.sequence }, 'TARGET_NOT_FOUND');
      file.deletedAt = ticks += 1;
      note('deletion', file.fileId);
    }),
  );
}

async function move(random) {
  const to = random.pick(['s3', 'store']);
  const { fileCount, damagedFileIds = [] } = await succeed(random.pick(cluster.nodes), 'Cluster/MoveFiles', { to });
  if (damagedFileIds.length > 0) report('damaged', `a move to ${to} found ${damagedFileIds}`);
  if (Number(fileCount) > 0) note(`move to ${to}`, fileCount);
}

// Rejects if the node could not say.
async function judge(node, file) {
  const tick = (ticks += 1);
  const response = await download(node, file.fileId);
  if (response.status !== 200 && response.status !== 404) throw Refusal.ofConnect(response.json);
  const violation = judgeDownload(file, {
    call: tick,
    sha256: response.status === 200 ? sha256(response.bytes) : undefined,
    firstSequence: 1,
  });
  if (violation) report(violation[0], `${node.id}: ${violation[1]}`);
  note('download', file.fileId);
  return true;
}

async function downloadOne(random) {
  if (files.length > 0) await judge(random.pick(cluster.nodes), random.pick(files.slice(-2 * LIVE_FILES_MAX)));
}

// Counts the backups that were taken amid the faults, and have files.
let lastBackup;
async function watchBackups() {
  const hadFiles = files.length > 0;
  const id = (await listBackups(cluster.nodes[0].configPath)).at(-1)?.id ?? '';
  if (!hadFiles || lastBackup === undefined) lastBackup = id;
  if (id > lastBackup) note('backup', (lastBackup = id));
}

async function work(name, operation, pauseMs) {
  const random = round.stream(name);
  while (!isOver) {
    await operation(random).catch((error) => {
      if (DAMAGE.test(error.outcome)) report('damaged', `${name}: ${error.message}`);
      else if (error.message.startsWith('timed out')) report('stuck', `${name}: ${error.message}`);
      else note(`${operation.name} failed: ${error.outcome ?? 'no response'}`, error.message);
    });
    await delay(random.below(2 * pauseMs));
  }
}

// ---- faults ----

async function restartNode(node, random) {
  await cluster.kill(node.index);
  await delay(random.below(1000));
  cluster.startNode(node.index);
}

async function freeze(process, milliseconds) {
  await process.pause();
  await delay(milliseconds);
  process.resume();
}

const NODE_FAULTS = {
  'kill the leader': async (random) => restartNode(await cluster.leader(), random),
  'kill a node': (random) => restartNode(random.pick(cluster.nodes), random),
  'freeze a node': (random) => freeze(random.pick(cluster.nodes).process, random.between(200, 1500)),
};
const STORE_FAULTS = {
  'kill the store': () => store.kill().then(() => store.restart()),
  'freeze the store': (random) => freeze(store.process, random.between(200, 2000)),
  // The store then completes the PUTs of a node that is dead.
  'kill a node while the store is frozen': async (random) => {
    await store.freeze();
    await delay(random.between(300, 800));
    await exclusively(() => restartNode(random.pick(cluster.nodes), random)).finally(() => store.thaw());
  },
};

// The kinds that have had least come first.
async function damage(random) {
  const countOf = (kind) => counts[`damaged ${kind}`] ?? 0;
  const [kind] = random.shuffle(Object.keys(OBJECT_KINDS)).sort((a, b) => countOf(a) - countOf(b));
  const harm = await damageObject(store, kind, random);
  if (harm) note(`damaged ${kind}`, harm);
}

const hasDamagedEachKind = () => Object.keys(OBJECT_KINDS).every((kind) => counts[`damaged ${kind}`]);

// Faults of nodes take turns.
let turn = Promise.resolve();
const exclusively = (fault) => (turn = turn.then(fault));

async function strike(name, faults, pauseMs, run) {
  const random = round.stream(name);
  for (let queue = []; ;) {
    await delay(random.between(pauseMs / 2, pauseMs));
    if (isOver) return;
    if (queue.length === 0) queue = random.shuffle(Object.keys(faults));
    const fault = queue.pop();
    note(fault);
    await run(() => faults[fault](random));
    // Faults at this pace end nearly every backup. A lull lets one finish, on top of what the others have left.
    // They also end the repair that precedes a pruning, so the first lull lasts until there was a mark to damage.
    const backups = counts.backup;
    const isLullOver = () => isOver || (counts.backup !== backups && hasDamagedEachKind());
    if (queue.length === 0) await until('a backup', isLullOver, { timeout: PATIENCE_MS, every: 100 });
  }
}

async function awaitEnd(deadline) {
  const wanted = [
    ...Object.keys({ ...NODE_FAULTS, ...STORE_FAULTS }),
    'upload',
    'download',
    'deletion',
    'move to s3',
    'move to store',
    'backup',
    ...Object.keys(OBJECT_KINDS).map((kind) => `damaged ${kind}`),
  ];
  try {
    await until('the end of the round', () => violations.length > 0 || Date.now() > deadline, {
      timeout: ROUND_MS + PATIENCE_MS,
      every: 100,
    });
    for (const what of wanted)
      await until(`"${what}" to occur`, () => violations.length > 0 || counts[what], {
        timeout: PATIENCE_MS,
        every: 100,
      });
  } finally {
    isOver = true;
  }
}

// ---- the check at rest ----

// A restored node has the files of its moment, except those whose objects were deleted or moved while it was taken.
async function inspectRestored(node) {
  await Promise.all(
    files.slice(-2 * LIVE_FILES_MAX).map(async (file) => {
      const { status, bytes } = await download(node, file.fileId);
      if (status !== 200) return note(`download from a restored node: ${status}`, file.fileId);
      if (sha256(bytes) !== file.sha256) report('backup', `the restored file ${file.fileId} has other bytes`);
      return note('download from a restored node', file.fileId);
    }),
  );
}

// Random faults seldom hit a pruning, which is short. So all nodes die at once in one that has a backup to remove.
async function killInPruning(random) {
  let isKilled = false;
  const change = async () => {
    for (; !isKilled; await delay(100))
      await succeed(random.pick(cluster.nodes), 'Messenger/SendMessage', { channelId: CHANNEL, payload: 'AA==' }).catch(
        () => {},
      );
  };
  const kill = async () => {
    await until(
      'two backups, and no damaged one',
      async () => {
        const listed = await listBackups(cluster.nodes[0].configPath);
        return listed.length >= 2 && !listed.some(({ isDamaged }) => isDamaged);
      },
      { timeout: PATIENCE_MS, every: 200 },
    );
    await awaitPruning(cluster, PATIENCE_MS);
    await delay(random.below(PRUNING_MS));
    await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
  };
  await Promise.all([
    change(),
    kill().finally(() => {
      isKilled = true;
    }),
  ]);
}

// After that, the destination alone must do.
async function verifyBackups(random) {
  const { configPath } = cluster.nodes[0];
  // Most of the round's damage was pruned with its backups. This hits what the resting cluster keeps.
  for (const kind of Object.keys(OBJECT_KINDS))
    note('damage at rest', await damageObject(store, kind, random).catch(String));
  for (const text of await checkReports(cluster, PATIENCE_MS)) report('backup', text);
  await killInPruning(random);
  const listed = await listBackups(configPath);
  note(`kill in a pruning, with ${listed.length} backups listed`);
  if (listed.length < 2) report('backup', 'the pruning has not kept two backups');
  await Promise.all([
    ctl(['backup', 'verify', '-config', configPath]),
    ...[listed[0], listed.at(-1)].map(async ({ id, hash }) => {
      const { fetched, found } = await restoreBackup(store, cluster, id, inspectRestored);
      if (found !== (hash ?? fetched))
        report('backup', `${id} was taken at the state hash ${hash ?? fetched}, and restores ${found}`);
      note('restored backup', id);
    }),
  ]);
  cluster.startAll();
}

async function verify(random) {
  await verifyBackups(random);
  await cluster.leader();
  const judged = [...liveFiles(), ...files.filter(({ mayBeDeleted }) => mayBeDeleted).slice(-10)];
  await Promise.all(
    cluster.nodes.map(async (node) => {
      for (const file of judged)
        await until(`file ${file.fileId} on ${node.id}`, () => judge(node, file), { timeout: PATIENCE_MS, every: 200 });
    }),
  );
  // Nodes never list the bucket, so an object without a reference would stay.
  await insist(random, 'Messenger/DeleteChannel', { channelId: CHANNEL }, 'CHANNEL_NOT_FOUND');
  let left = [];
  await until(
    'an empty bucket',
    async () => (left = (await store.list('chat/')).filter(({ key }) => !isMarker(key))).length === 0,
    { timeout: PATIENCE_MS, every: 200 },
  ).catch(() => report('orphan', `${left.length} objects outlive all files, such as ${left[0]?.key}`));
  await awaitEqualBackup(cluster, PATIENCE_MS);
}

// So that objects of every kind exist when the damage begins.
function awaitFirstPruning() {
  return until(
    'a first pruning',
    async () => {
      await send(round, { payload: 'AA==' });
      return (await store.list('backups/')).some(({ key }) => OBJECT_KINDS.pruned.test(key));
    },
    { timeout: PATIENCE_MS, every: 200 },
  );
}

async function runRound(milliseconds) {
  round = root.stream(`round ${counts.round ?? 0}`);
  note('round');
  files.length = 0;
  isOver = false;
  await insist(round, 'Messenger/CreateChannel', { channelId: CHANNEL });
  await awaitFirstPruning();
  await Promise.all([
    awaitEnd(Date.now() + milliseconds),
    work('upload 1', uploadAndAttach, 60),
    work('upload 2', uploadAndAttach, 60),
    work('upload 3', uploadAndAttach, 60),
    work('abandon', abandon, 700),
    work('delete', deleteSome, 200),
    work('move', move, 200),
    work('download', downloadOne, 50),
    work('backups', watchBackups, 1000),
    work('damage', damage, 1000),
    strike('nodes', NODE_FAULTS, 2000, exclusively),
    strike('store', STORE_FAULTS, 2500, (fault) => fault()),
  ]);
  if (violations.length === 0) await verify(round.stream('check'));
}

try {
  const deadline = Date.now() + Number(options.minutes) * 60000;
  while (Date.now() < deadline && violations.length === 0) await runRound(Math.min(deadline - Date.now(), ROUND_MS));
} catch (error) {
  report('runner', error.stack);
}
isOver = true;
writeFileSync(join(cluster.dir, 'events.txt'), `${history.join('\n')}\n`);
await cluster.destroy({ keep: violations.length > 0 }).catch((error) => report('exit code', error.message));
await store.destroy({ keep: violations.length > 0 });

console.log(`seed ${seed}: ${((Date.now() - begin) / 60000).toFixed(1)} minutes`);
for (const [what, count] of Object.entries(counts).sort()) console.log(`    ${what.padEnd(64)} ${count}`);
console.log([`violations: ${violations.length}`, ...violations].join('\n    '));
if (violations.length > 0)
  console.log(
    `evidence: ${cluster.dir} and ${store.dir}; again: ./do chaos --s3${options.key ? ' --key' : ''} --seed ${seed}`,
  );
process.exit(violations.length > 0 ? 1 : 0);
