// An upload with a retryKey replaces the last attempt, in the store and in S3.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { download, uploadPath, verdictOf } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { MockS3 } from '../lib/s3.mjs';

for (const place of ['the store', 'S3']) {
  test(`only the caller's own unattached upload is replaced, in ${place}`, async (t) => {
    const store = await MockS3.start();
    const team = await Team.create({
      size: 1,
      extra: place === 'S3' ? `${store.section()}\n` : 'files: {quota: 1GiB, quota_per_user: 2500}\n',
    });
    t.after(() => team.destroy().then(() => store.destroy()));
    await team.start();
    const [node, ann] = [team.cluster.knownLeader, await team.join('ann')];
    const put = async (headers) => {
      const response = await exchange(node, `${uploadPath('a', 'x')}&retryKey=k`, {
        method: 'POST',
        headers,
        body: Buffer.alloc(1000),
      });
      assert.equal(verdictOf(response), '200');
      return response.json.fileId;
    };
    await team.call(ann, 'DiscardUpload', { channelId: 'a', fileId: await put(ann) });
    const ids = [await put(ann)];
    await team.call(ann, 'SendMessage', { channelId: 'a', fileIds: ids });
    for (let i = 0; i < 22; i++) ids.push(await put(ann));
    await put(team.root);
    const responses = await Promise.all(ids.map((id) => download(node, id, ann)));
    assert.deepEqual(
      responses.map(({ status }) => status),
      [200, ...Array(21).fill(404), 200],
    );

    // A browser repeats a broken request at once, while the node may still be opening the first.
    const attempts = await Promise.all(
      Array.from({ length: 12 }, () =>
        exchange(node, `${uploadPath('a', 'x')}&retryKey=k`, { method: 'POST', headers: ann, body: Buffer.alloc(10) }),
      ),
    );
    assert.deepEqual(
      attempts.map(verdictOf).filter((verdict) => !/^200$|UPLOAD_LOST/.test(verdict)),
      [],
    );
    const stored = await Promise.all(
      attempts.filter(({ status }) => status === 200).map(({ json }) => download(node, json.fileId, ann)),
    );
    assert.equal(stored.filter(({ status }) => status === 200).length, 1);
  });
}
