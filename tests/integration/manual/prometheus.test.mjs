// Prometheus accepts the scrape configuration of docs/reference/metrics.md.
// Long: it needs promtool.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { needs, runs } from '../lib/needs.mjs';
import { allBlocks } from '../lib/yaml_examples.mjs';

test(
  'promtool accepts the example of scrape_configs',
  needs(runs('promtool', '--version'), 'promtool is missing'),
  (t) => {
    const { text } = allBlocks().find(
      ({ page, language }) => page === 'docs/reference/metrics.md' && language === 'yaml',
    );
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    t.after(() => rmSync(dir, { recursive: true }));
    writeFileSync(join(dir, 'prometheus.yml'), text);
    const { status, stdout, stderr } = spawnSync(
      'promtool',
      ['check', 'config', '--syntax-only', join(dir, 'prometheus.yml')],
      { encoding: 'utf8' },
    );
    assert.equal(status, 0, stdout + stderr);
  },
);
