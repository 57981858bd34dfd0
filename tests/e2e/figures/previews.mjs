// Previews of twelve photos, against one run of vipsthumbnail for all of them. Prints the rounds as JSON.
//
//   node tests/e2e/figures/previews.mjs ROUNDS [PHOTO...]
//
// Without photos, it uses twelve copies of a fractal with grain, which has detail at every scale as a photo has.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Team } from '../../integration/lib/accounts.mjs';
import { download, upload } from '../../integration/lib/files.mjs';
import { blackPng } from '../../integration/lib/images.mjs';
import { metric } from '../../integration/lib/prometheus.mjs';

const [rounds, ...given] = process.argv.slice(2);
const dir = mkdtempSync(join(tmpdir(), 'raftogram-previews-'));
const team = await Team.create({ size: 1, extra: 'files: {quota: 4GiB, quota_per_user: 4GiB}\n' });

function makePhotos() {
  let seed = 1;
  let pixels = new Uint8ClampedArray(4 * 3 * 3).fill(128);
  for (let width = 8; width <= 4096; width *= 2) {
    const finer = new Uint8ClampedArray(width * width * 0.75 * 3);
    const amplitude = width > 1024 ? 12 : 32;
    for (let at = 0; at < finer.length / 3; at++) {
      const from = ((((at / width) >> 1) * width) / 2 + ((at % width) >> 1)) * 3;
      for (let band = 0; band < 3; band++) {
        if (band === 0 || width < 256) seed = (Math.imul(seed, 1664525) + 1013904223) | 0;
        finer[at * 3 + band] = pixels[from + band] + (seed / 2 ** 32) * amplitude;
      }
    }
    pixels = finer;
  }
  writeFileSync(
    join(dir, 'photo.ppm'),
    Buffer.concat([Buffer.from('P6\n4096 3072\n255\n'), Buffer.from(pixels.buffer)]),
  );
  execFileSync('vips', ['crop', 'photo.ppm', 'photo.jpg[Q=90,subsample-mode=on]', '3', '3', '4032', '3024'], {
    cwd: dir,
  });
  return Array.from({ length: 12 }, (_, i) => {
    writeFileSync(join(dir, `${i}.jpg`), readFileSync(join(dir, 'photo.jpg')));
    return join(dir, `${i}.jpg`);
  });
}

/** @param {Buffer[]} images */
async function measureNode(images) {
  const node = team.cluster.knownLeader;
  const tasks = `/proc/${node.process.child.pid}/task`;
  const cpuMs = async () =>
    1000 * (await metric(node, 'raftogram_previews_cpu_seconds', team.root)) +
    readdirSync(tasks).reduce(
      (sum, id) => sum + parseInt(readFileSync(`${tasks}/${id}/schedstat`, 'utf8'), 10) / 1e6,
      0,
    );
  const ids = [];
  for (const image of images) {
    const { fileId } = await upload(node, 'a', image, { headers: team.root });
    await team.call(team.root, 'SendMessage', { channelId: 'a', fileIds: [fileId] });
    ids.push(fileId);
  }
  const begin = await cpuMs();
  const responses = await Promise.all(ids.map((id) => download(node, `${id}?preview=800`, team.root)));
  for (const { status } of responses) assert.equal(status, 200);
  return { ms: (await cpuMs()) - begin, kilobytes: responses.reduce((sum, { bytes }) => sum + bytes.length, 0) / 1000 };
}

/** @param {string[]} paths */
function measureVips(paths) {
  const script =
    'TIMEFORMAT="%U %S"; { time vipsthumbnail -s 800 -o "$PWD/small-%s.jpg[Q=80,strip]" "$@" 2>&3; } 3>&2 2>&1';
  const seconds = execFileSync('bash', ['-c', script, 'bash', ...paths], {
    cwd: dir,
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  });
  return seconds.split(' ').reduce((sum, part) => sum + 1000 * Number(part), 0);
}

try {
  const paths = given.length > 0 ? given.map((path) => resolve(path)) : makePhotos();
  const photos = paths.map((path) => readFileSync(path));
  const results = [];
  await team.start();
  for (let round = 0; round < Number(rounds); round++) {
    const starts = await measureNode(photos.map(() => blackPng(1, 1)));
    const { ms, kilobytes } = await measureNode(photos);
    results.push({
      previewsMs: ms,
      vipsMs: measureVips(paths),
      startsMs: starts.ms,
      kilobytes,
      photoBytes: photos[0].length,
    });
  }
  console.log(JSON.stringify(results));
} finally {
  await team.destroy();
  rmSync(dir, { recursive: true });
}
