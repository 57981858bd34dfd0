// Files as part of a cluster's contents, for the tests of backups, snapshots and upgrades.
import assert from 'node:assert/strict';
import { download, sha256, upload } from './files.mjs';

export const WITH_FILES = 'files: {quota: 16MiB}';

/** Uploads the bytes, and sends them as a message of their own. Resolves to the stored file. */
export async function attach(cluster, channelId, bytes) {
  const leader = await cluster.leader();
  const file = await upload(leader, channelId, bytes);
  await cluster.client(leader).send({ channelId, clientMessageId: file.fileId, fileIds: [file.fileId] });
  return file;
}

/** The node serves each of the files, with the right bytes. */
export async function assertServes(node, files) {
  assert.ok(files.length > 0);
  for (const file of files) {
    const { status, bytes } = await download(node, file.fileId);
    assert.deepEqual([status, sha256(bytes)], [200, file.sha256], `${file.name} on ${node.id}`);
  }
}
