// The checker of downloads finds each kind of violation, and nothing else.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeDownload } from './files.mjs';

const FILE = { fileId: 'f', sha256: 'right', size: 1, sequence: 5 };
const CASES = [
  ['the right bytes', {}, { sha256: 'right' }, undefined],
  ['other bytes', {}, { sha256: 'wrong' }, 'differs'],
  ['a missing file', {}, {}, 'lost'],
  ['a missing upload', { sequence: undefined }, { firstSequence: 9 }, 'lost'],
  ['a file that may be trimmed', {}, { firstSequence: 6 }, undefined],
  ['a file that may be deleted', { mayBeDeleted: true }, {}, undefined],
  ['a file deleted during the download', { mayBeDeleted: true, deletedAt: 11 }, { sha256: 'right' }, undefined],
  ['a file deleted before the download', { mayBeDeleted: true, deletedAt: 9 }, { sha256: 'right' }, 'not erased'],
];

for (const [name, file, download, kind] of CASES) {
  test(`${name}: ${kind ?? 'allowed'}`, () => {
    assert.equal(judgeDownload({ ...FILE, ...file }, { call: 10, firstSequence: 5, ...download })?.[0], kind);
  });
}
