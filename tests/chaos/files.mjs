// Clients that upload files over HTTP and gRPC, attach them in a channel that keeps few messages, download them from
// any node, and delete some. Some uploads are cut off in the middle.
import { randomBytes } from 'node:crypto';
import { Refusal } from '../integration/lib/accounts.mjs';
import { delay, until } from '../integration/lib/cluster.mjs';
import { beginUpload, download, grpcDownload, grpcUpload, sha256, upload } from '../integration/lib/files.mjs';
import { exchange } from '../integration/lib/http.mjs';
import { grpc } from '../integration/lib/messenger.mjs';
import { parseMetrics, valueOf } from '../integration/lib/prometheus.mjs';
import { judgeDownload } from './checker/files.mjs';

export const FILES_SECTION = 'files: {quota: 64MiB}';

const CHANNEL = 'files';
const KEPT = 20; // messages
const RECENT = 30; // files among which one is chosen
const CHUNK_BYTES = 65472;
const PAUSE_MS = 100;

function reasonOf(error) {
  if (error.code === 'ECONNREFUSED' || error.message.includes('No connection established')) return 'NOT_CONNECTED';
  if (!(error instanceof Refusal)) return 'CLOSED';
  const [status, reason] = error.outcome.split(' ');
  return reason === 'undefined' ? status : reason;
}

// Counts a failed transfer. Returns 'refused' or 'unknown'.
function noteFailure(world, error, what) {
  const { outcome } = world.verdict({ data: { reason: reasonOf(error) }, message: error.message }, what);
  world.count(what, outcome);
  return outcome;
}

// Repeats the send until it is answered. Resolves to its sequence, or to undefined if it is refused for good.
async function send(world, random, fields) {
  const request = { channelId: CHANNEL, authorId: 'uploader', clientMessageId: `file-${(world.ids += 1)}`, ...fields };
  const what = fields.fileIds ? 'send with a file' : 'deletion of a file';
  world.files.sendCount += 1;
  while (!world.isStopping) {
    try {
      const { sequence } = await world.sendToAny(request, random);
      world.count(what, 'ok');
      return Number(sequence);
    } catch (error) {
      const { outcome, reason } = world.verdict(error, what);
      const isFinal = reason === 'FILE_NOT_FOUND' || reason === 'TARGET_NOT_FOUND';
      world.count(what, isFinal ? 'refused' : outcome);
      if (reason === 'FILE_NOT_FOUND') world.report('lost', `the upload ${fields.fileIds} cannot be attached`);
      if (isFinal) break;
      await delay(random.between(1, 40));
    }
  }
  return undefined;
}

async function uploadAndAttach(world, random) {
  const node = random.pick(world.cluster.nodes);
  const size = random.weighted([
    [6, random.below(2 * CHUNK_BYTES)],
    [2, random.below(4) * CHUNK_BYTES],
    [1, random.below(1 << 20)],
  ]);
  const bytes = randomBytes(size);
  const what = random.pick(['HTTP upload', 'gRPC upload']);
  let stored;
  try {
    stored = await (what === 'HTTP upload'
      ? upload(node, CHANNEL, bytes, { headers: world.login })
      : grpcUpload(world.clients[node.index], { channelId: CHANNEL, name: 'file.bin' }, bytes, world.login));
  } catch (error) {
    if (noteFailure(world, error, what) === 'unknown') world.files.unknownBytes += size;
    return;
  }
  world.count(what, 'ok');
  const file = { fileId: stored.fileId, sha256: sha256(bytes), size };
  if (stored.sha256 !== file.sha256) world.report('differs', `the upload ${file.fileId} was told another hash`);
  file.sequence = await send(world, random, { fileIds: [file.fileId] });
  world.files.records.push(file);
}

async function cutOff(world, random) {
  const size = random.between(2, 6) * CHUNK_BYTES;
  const { body, opened } = beginUpload(random.pick(world.cluster.nodes), CHANNEL, { size, headers: world.login });
  try {
    await opened;
    body.write(randomBytes(random.below(size)));
    await delay(random.below(200));
    world.count('upload that is cut off', 'ok');
  } catch {
    world.count('upload that is cut off', 'refused');
  }
  body.destroy();
}

async function deleteOne(world, random) {
  const file = random.pick(world.files.records.slice(-RECENT));
  if (file?.sequence === undefined) return;
  file.mayBeDeleted = true;
  if (await send(world, random, { kind: 'DELETE', targetSequence: file.sequence })) file.deletedAt ??= world.tick();
}

async function downloadOverHttp(world, node, fileId) {
  const response = await download(node, fileId, world.login);
  if (response.status !== 200) throw Refusal.ofConnect(response.json);
  return response;
}

// Resolves to whether the file was found. Rejects if the node could not say.
async function fetchAndJudge(world, node, file, { isHttp, firstSequence }) {
  const call = world.tick();
  const { fileId } = file;
  let hash;
  try {
    const { bytes } = await (isHttp
      ? downloadOverHttp(world, node, fileId)
      : grpcDownload(world.clients[node.index], { fileId }, world.login));
    hash = sha256(bytes);
  } catch (error) {
    if (reasonOf(error) !== 'FILE_NOT_FOUND') throw error;
  }
  const violation = judgeDownload(file, {
    call,
    sha256: hash,
    firstSequence: firstSequence ?? world.files.sendCount - KEPT + 1,
  });
  if (violation) world.report(violation[0], `${node.id}: ${violation[1]}`);
  return hash !== undefined;
}

async function downloadOne(world, random) {
  const file = random.pick(world.files.records.slice(-RECENT));
  const isHttp = random.chance(0.5);
  const what = isHttp ? 'HTTP download' : 'gRPC download';
  if (file === undefined) return;
  try {
    await fetchAndJudge(world, random.pick(world.cluster.nodes), file, { isHttp });
    world.count(what, 'ok');
  } catch (error) {
    noteFailure(world, error, what);
  }
}

/** Creates the channel, and starts its clients. */
export async function startFiles(world) {
  await world.addChannel(CHANNEL, { maxMessages: KEPT });
  // unknownBytes: of uploads that may be complete though their client was not told. They stay for an hour.
  world.files = { records: [], sendCount: 0, unknownBytes: 0 };
  for (let i = 0; i < 2; i += 1)
    world.work(`upload ${i}`, (random) => uploadAndAttach(world, random), { pause: 2 * PAUSE_MS });
  world.work('upload cut off', (random) => cutOff(world, random), { pause: 5 * PAUSE_MS });
  world.work('file deletion', (random) => deleteOne(world, random), { pause: 5 * PAUSE_MS });
  world.work('download', (random) => downloadOne(world, random), { pause: PAUSE_MS });
}

// The records of the files that the node's history has, and its first sequence.
async function readListed(world, node, timeout) {
  const messages = await until(`${CHANNEL} on ${node.id}`, () => world.clients[node.index].all(CHANNEL), {
    timeout,
    every: 200,
  });
  const ids = new Set(messages.flatMap((message) => message.files.map(({ fileId }) => fileId)));
  return {
    listed: world.files.records.filter(({ fileId }) => ids.has(fileId)),
    firstSequence: Number(messages[0]?.sequence ?? 1),
  };
}

/** At rest, each node serves the files of the messages that are left, and no others. */
export async function checkFiles(world, timeout) {
  const { checked } = world.stats;
  const { files } = world;
  files.records = files.records.slice(-RECENT);
  for (const node of world.cluster.nodes) {
    const { listed, firstSequence } = await readListed(world, node, timeout);
    for (const file of files.records) {
      const { isFound } = await until(
        `file ${file.fileId} on ${node.id}`,
        async () => ({ isFound: await fetchAndJudge(world, node, file, { isHttp: true, firstSequence }) }),
        { timeout, every: 200 },
      );
      if (isFound !== listed.includes(file)) {
        world.report(
          'differs',
          `${node.id}: file ${file.fileId} is ${isFound ? 'served, but in no message' : 'in a message, but not served'}`,
        );
      }
      checked.files = (checked.files ?? 0) + Number(isFound);
    }
  }
}

async function awaitUsage(world, what, isRight, timeout) {
  for (const node of world.cluster.nodes) {
    await until(
      `${what} on ${node.id}`,
      async () => {
        const metrics = parseMetrics((await exchange(node, '/metrics', { headers: world.login })).text);
        const usage = { count: valueOf(metrics, 'raftogram_files'), bytes: valueOf(metrics, 'raftogram_files_bytes') };
        if (!isRight(usage)) throw new Error(`it has ${usage.count} files of ${usage.bytes} bytes`);
        return true;
      },
      { timeout, every: 200 },
    );
  }
}

/** At the cluster's end: only the files that are left take quota, and none once their channel is deleted. */
export async function checkQuota(world, timeout) {
  const [client] = world.clients;
  const { listed } = await readListed(world, world.cluster.nodes[0], timeout);
  const least = listed.reduce((sum, { size }) => sum + size, 0);
  await awaitUsage(
    world,
    `files to take ${least} bytes`,
    ({ bytes }) => bytes >= least && bytes <= least + world.files.unknownBytes,
    timeout,
  );
  const options = { deadline: 6000, metadata: { 'raftogram-forward': '1' } };
  await until(
    'the deletion of the channel',
    () =>
      client
        .call(client.messenger, 'DeleteChannel', { channelId: CHANNEL }, options)
        .catch((error) => error.code === grpc.status.NOT_FOUND || Promise.reject(error)),
    { timeout, every: 200 },
  );
  await awaitUsage(world, 'the whole quota to return', ({ count, bytes }) => count === 0 && bytes === 0, timeout);
}
