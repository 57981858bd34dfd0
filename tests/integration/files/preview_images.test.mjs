// Previews of every kind of image, which libvips makes and reads.
// Long: needs vips.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { download, upload, verdictOf } from '../lib/files.mjs';
import { blackPng, chunk, png, repeat, sizeOf, u32 } from '../lib/images.mjs';
import { needs, runs } from '../lib/needs.mjs';

const COLORS = { r: [255, 0, 0], g: [0, 255, 0], b: [0, 0, 255], w: [255, 255, 255] };
const quarters = (options) =>
  png(1000, 500, (y) => Buffer.concat([...(y < 250 ? 'rg' : 'bw')].map((name) => repeat(500, COLORS[name]))), {
    type: 2,
    ...options,
  });
const exif = (orientation) =>
  Buffer.concat([
    Buffer.from(`4d4d002a0000000800010112000300000001000${orientation}000000000000`, 'hex'),
    Buffer.from('secret'),
  ]);
const withSegment = (jpeg, marker, data) =>
  Buffer.concat([Buffer.of(0xff, 0xd8, 0xff, marker), u32(data.length + 2).subarray(2), data, jpeg.subarray(2)]);
const u24 = (value) => u32(value).reverse().subarray(0, 3);

function riff(type, ...parts) {
  const data = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from(type), u32(data.length).reverse(), data, Buffer.alloc(data.length % 2)]);
}
const webp = (flags, width, height, ...chunks) =>
  riff('RIFF', 'WEBP', riff('VP8X', [flags, 0, 0, 0], u24(width - 1), u24(height - 1)), ...chunks);

function frameOf(file) {
  const at = file.indexOf('VP8L');
  return riff('VP8L', file.subarray(at + 8, at + 8 + file.readUInt32LE(at + 4)));
}

describe('previews of images', needs(runs('vips', '--version'), 'vips (libvips-tools) is missing'), () => {
  let dir;
  let team;

  function vips(bytes, output, operation = 'copy', ...more) {
    writeFileSync(join(dir, 'in'), bytes);
    execFileSync('vips', [operation, 'in', `out.${output}`, ...more], { cwd: dir });
    return readFileSync(join(dir, `out.${output.split('[')[0]}`));
  }

  async function request(bytes, side = 400) {
    const node = team.cluster.knownLeader;
    const { fileId } = await upload(node, 'a', bytes, { headers: team.root });
    await team.call(team.root, 'SendMessage', { channelId: 'a', fileIds: [fileId] });
    return download(node, `${fileId}?preview=${side}`, team.root);
  }

  async function preview(bytes, side) {
    const response = await request(bytes, side);
    assert.equal(verdictOf(response), '200');
    return response.bytes;
  }

  /** `expected` has the pixels in the corners, in reading order. */
  function assertCorners(image, expected, tolerance = 6) {
    const [width, height] = sizeOf(image);
    const raw = vips(image, 'raw', 'rawsave');
    const bands = raw.length / width / height;
    const found = [0, width - 1, width * (height - 1), width * height - 1].flatMap((at) => [
      ...raw.subarray(at * bands, (at + 1) * bands),
    ]);
    const wanted = [...expected].flatMap((pixel) => COLORS[pixel] ?? pixel);
    assert.ok(
      wanted.every((value, i) => Math.abs(value - found[i]) <= tolerance),
      `${found} is not ${wanted}`,
    );
  }

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-images-'));
    team = await Team.create({ size: 1, extra: 'files: {quota: 1GiB}\n' });
    await team.start();
  });
  after(async () => {
    await team?.destroy();
    rmSync(dir, { recursive: true });
  });

  // matrix-org/synapse#2384 and #6046, zulip/zulip#8177: thumbnails were turned, or squashed.
  test('every orientation of a JPEG or PNG is applied, that of a WebP is not, and no Exif data is left', async () => {
    const [jpeg, frame] = [vips(quarters(), 'jpg[strip]'), frameOf(vips(quarters(), 'webp[lossless]'))];
    for (const [index, corners] of ['rgbw', 'grwb', 'wbgr', 'bwrg', 'rbgw', 'brwg', 'wgbr', 'gwrb'].entries()) {
      const data = exif(index + 1);
      for (const file of [
        withSegment(jpeg, 0xe1, Buffer.concat([Buffer.from('Exif\0\0'), data])),
        quarters({ [index % 2 ? 'before' : 'after']: [chunk('eXIf', data)] }),
      ]) {
        const image = await preview(file);
        assert.deepEqual([sizeOf(image), image.includes('secret')], [index < 4 ? [400, 200] : [200, 400], false]);
        assertCorners(image, corners);
      }
      const image = await preview(webp(8, 1000, 500, frame, riff('EXIF', data)));
      assert.deepEqual([sizeOf(image), image.includes('secret')], [[400, 200], false]);
      assertCorners(image, 'rgbw');
    }
  });

  test('every encoding keeps its colors', async () => {
    for (const format of ['jpg[interlace]', 'png[interlace]', 'webp'])
      assertCorners(await preview(vips(quarters(), format)), 'rgbw');
    const cmyk = vips(
      png(16, 16, () => repeat(16, [0, 255, 255, 55])),
      'jpg',
      'copy',
      '--interpretation',
      'cmyk',
    );
    for (const [file, pixel] of [
      [cmyk, [200, 0, 0]],
      [
        vips(
          png(1, 1, () => [90], { type: 0 }),
          'jpg',
        ),
        [90],
      ],
      [png(1, 1, () => [90, 90, 128, 128], { type: 4, depth: 16 }), [90, 128]],
      [
        png(1, 1, () => [0], { type: 3, before: [chunk('PLTE', [10, 100, 200]), chunk('tRNS', [77])] }),
        [10, 100, 200, 77],
      ],
      [png(1, 1, () => [128], { type: 0, before: [chunk('gAMA', u32(100000))] }), [186]],
    ])
      assertCorners(await preview(file), [pixel]);
  });

  test('transparent pixels do not tint their neighbors', async () => {
    const stripes = png(800, 8, () => repeat(400, [255, 0, 0, 255, 0, 255, 0, 0]));
    for (const file of [stripes, vips(stripes, 'webp[lossless]')])
      assertCorners(await preview(file), [[255, 0, 0, 128]]);
  });

  test('an animation gives its first frame', async () => {
    const frame = riff('ANMF', ...[500, 0, 999, 499, 100].map(u24), [0], frameOf(vips(quarters(), 'webp[lossless]')));
    assertCorners(await preview(webp(0x12, 2000, 500, riff('ANIM', Buffer.alloc(6)), frame, frame)), [
      [0, 0, 0, 0],
      [0, 255, 0, 255],
    ]);
    const control = chunk('fcTL', ...[0, 1000, 500, 0, 0, 0].map(u32), [0, 0]);
    assertCorners(await preview(quarters({ before: [chunk('acTL', u32(1), u32(0)), control] })), 'rgbw');
  });

  // element-hq/synapse#16970: thumbnails of wide-gamut photos were drab.
  test('a small profile stays, and other color spaces become sRGB', async () => {
    const jpeg = vips(quarters(), 'jpg[profile=p3]');
    const at = jpeg.indexOf('acsp') - 36;
    const profile = Buffer.from(jpeg.subarray(at, at + jpeg.readUInt32BE(at)));
    const chunks = { before: [chunk('iCCP', 'p3\0\0', deflateSync(profile))] };
    const frame = frameOf(vips(quarters(), 'webp[lossless]'));
    const webpWith = (data) => webp(0x20, 1000, 500, riff('ICCP', data), frame);
    for (const file of [jpeg, quarters(chunks), webpWith(profile)]) assert.ok((await preview(file)).includes(profile));
    jpeg.write('CMYK', at + 16);
    assert.ok(!(await preview(jpeg)).includes('acsp'));
    const huge = Buffer.concat([u32(5 << 20), profile.subarray(4)], 5 << 20);
    for (const space of [
      chunks.before[0],
      chunk('iCCP', 'p3\0\0', deflateSync(huge)),
      chunk('cICP', [12, 13, 0, 1]),
      chunk('cHRM', ...[31270, 32900, 68000, 32000, 26500, 69000, 15000, 6000].map(u32)),
    ]) {
      assertCorners(await preview(png(1, 1, () => [200, 100, 50, 77], { before: [space] })), [[215, 93, 31, 77]], 2);
    }
    assert.ok((await preview(webpWith(huge))).length < 10000);
    assertCorners(await preview(quarters({ before: [chunk('cHRM', Buffer.alloc(32))] })), 'rgbw');
  });

  // JimBobSquarePants/ImageProcessor#820: a resized CMYK image had an invalid profile.
  test('CMYK is converted with its profile', async () => {
    const cmyk = vips(
      png(16, 16, () => repeat(16, [140, 40, 90, 20])),
      'jpg[profile=cmyk]',
      'copy',
      '--interpretation',
      'cmyk',
    );
    const image = await preview(cmyk);
    assert.ok(!image.includes('acsp'));
    assertCorners(image, [
      [...vips(cmyk, 'ppm', 'icc_transform', 'srgb', '--embedded', '--black-point-compensation').subarray(-3)],
    ]);
  });

  // opencloud-eu/opencloud#1280, photoprism/photoprism#5616
  test("Samsung's invalid scan parameters and padded profiles are accepted", async () => {
    const jpeg = vips(quarters(), 'jpg[strip]');
    jpeg[jpeg.indexOf('ffda', 0, 'hex') + 12] = 0;
    const tagged = vips(quarters(), 'jpg[profile=p3]');
    const at = tagged.indexOf('ICC_PROFILE');
    const padded = tagged.subarray(at, at + tagged.readUInt16BE(at - 2));
    assertCorners(await preview(withSegment(jpeg, 0xe2, padded)), 'rgbw');
  });

  test('strips and 64 megapixels fit', async () => {
    assert.deepEqual(sizeOf(await preview(blackPng(1, 1100000))), [1, 400]);
    assert.deepEqual(sizeOf(await preview(blackPng(1100000, 1))), [400, 1]);
    const progressive = vips(quarters(), 'jpg[interlace,subsample-mode=off]', 'zoom', '8', '16');
    // Each of its five prefix codes has one symbol, so the pixels take no bits.
    const lossless = riff(
      'RIFF',
      'WEBP',
      riff('VP8L', [0x2f], u32((7999 << 14) | 7999).reverse(), [0x88, 0x88, 0x08, 0, 0]),
    );
    for (const file of [progressive, blackPng(8000, 8000, { interlace: 1 }), lossless]) {
      assert.deepEqual(sizeOf(await preview(file, 1600)), [1600, 1600]);
    }
  });

  test('truncated files and bombs are refused, and compressed texts skipped', async () => {
    const [jpeg, progressive, lossy] = ['jpg[strip]', 'jpg[strip,interlace]', 'webp'].map((format) =>
      vips(quarters(), format),
    );
    const scan = progressive.subarray(progressive.lastIndexOf('ffda', undefined, 'hex'), -2);
    const giant = Buffer.from(jpeg);
    giant.writeUInt32BE(0xf000f000, giant.indexOf('ffc0', 0, 'hex') + 5);
    for (const file of [
      jpeg.subarray(0, jpeg.length / 2),
      lossy.subarray(0, lossy.length / 2),
      giant,
      Buffer.concat([progressive.subarray(0, -2), repeat(5000, scan)]),
    ])
      assert.equal(verdictOf(await request(file)), '415 NO_PREVIEW');
    await preview(jpeg.subarray(0, -2));
    await preview(quarters({ before: Array(200).fill(chunk('zTXt', 'a\0\0', deflateSync(Buffer.alloc(7 << 20)))) }));
  });

  for (const fault of ['error=EPERM', 'signal=KILL']) {
    test(
      `a node whose sandbox fails with ${fault} says so when it starts`,
      needs(runs('strace', '-DD', '-qq', 'true'), 'no strace'),
      async () => {
        const node = team.cluster.knownLeader;
        await team.cluster.stopNode(node.index);
        const target =
          fault === 'signal=KILL'
            ? ['-P', '/proc/self/oom_score_adj', '-e', `inject=openat:${fault}`]
            : ['-e', `inject=prctl:${fault}`];
        node.wrapper = ['strace', '-DD', '-f', '--quiet=all', '-o', '/dev/null', ...target];
        node.env = { ASAN_OPTIONS: 'detect_leaks=0' }; // that check cannot run under a tracer
        team.cluster.startNode(node.index);
        await team.cluster.ready(node);
        await until('the warning', () => node.process.stderr.includes('preview_sandbox_failed'));
        await until('the metric', async () =>
          /^raftogram_previews_sandbox_failed 1$/m.test(
            await (await fetch(`http://${node.http}/metrics`, { headers: team.root })).text(),
          ),
        );
        assert.equal(verdictOf(await request(quarters())), '415 NO_PREVIEW');
      },
    );
  }
});
