// raftogramctl hook, the recipes of docs/develop/webhooks.md as they stand, and the alerts of compose.demo.yaml. Only addresses
// and waiting times are replaced.
// Long: it needs Alertmanager.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { BUILD, Cluster, Process, ROOT, freePorts, until } from '../lib/cluster.mjs';
import { ctl, killCommands } from '../lib/ctl.mjs';
import { needs, runs } from '../lib/needs.mjs';

const ALERTMANAGER = 'prometheus-alertmanager';
const HAS_ALERTMANAGER = needs(runs(ALERTMANAGER, '--version'), 'no Alertmanager');
const MANUAL = readFileSync(join(ROOT, 'docs/develop/webhooks.md'), 'utf8');

function blocksOf(heading) {
  const section = MANUAL.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  return [...section.matchAll(/^```\w+\n([^]*?)^```$/gm)].map(([, text]) => text);
}

describe('webhooks', { concurrency: 3 }, () => {
  let east;
  let west;
  let botPort;
  let receiver;
  let origin;
  let env;

  const addressOf = (cluster) => cluster.nodes[0].grpc;
  const run = (args, options, cluster = east) => ctl(['-addr', addressOf(cluster), ...args], options);
  const json = async (args, options) => JSON.parse((await run([...args, '-o', 'json'], options)).stdout);
  const shell = (args) =>
    promisify(execFile)('sh', ['-e', ...args], { env: { ...process.env, ...env }, timeout: 60000 });
  const texts = async (channelId, cluster = east) =>
    (await cluster.client(cluster.nodes[0]).all(channelId)).map(({ payload }) => String(payload));

  // Resolves once the channel's outgoing hook has passed every message.
  const drained = (channelId, cluster = east) =>
    until(
      `the hook of ${channelId}`,
      async () => {
        const { hooks } = JSON.parse((await run(['hook', 'list', channelId, '-o', 'json'], {}, cluster)).stdout);
        return (
          Number(hooks.find(({ isIncoming }) => !isIncoming).deliveredSequence) ===
          (await texts(channelId, cluster)).length
        );
      },
      { every: 200 },
    );

  async function assertAlertArrives(t, config, channelId) {
    const [port] = await freePorts(1);
    const manager = new Process(
      'alertmanager',
      [
        `--config.file=${config}`,
        `--storage.path=${config}.data`,
        `--web.listen-address=127.0.0.1:${port}`,
        '--cluster.listen-address=',
      ],
      { program: ALERTMANAGER },
    );
    t.after(() => manager.stop());
    const body = JSON.stringify([
      { labels: { alertname: 'RaftogramNodeDown' }, annotations: { summary: 'node2 does not answer' } },
    ]);
    await until(
      'Alertmanager',
      async () =>
        (
          await fetch(`http://127.0.0.1:${port}/api/v2/alerts`, {
            method: 'POST',
            headers: { 'content-type': 'application/json' },
            body,
          })
        ).ok,
    );
    assert.match(
      await until('the alert', async () => (await texts(channelId))[0]),
      /RaftogramNodeDown.*node2 does not answer/s,
    );
  }

  before(async () => {
    receiver = createServer((request, response) => response.writeHead(Number(request.url.slice(1))).end()).listen(
      0,
      '127.0.0.1',
    );
    await once(receiver, 'listening');
    origin = `http://127.0.0.1:${receiver.address().port}`;
    [botPort] = await freePorts(1);
    [east, west] = [await Cluster.create({ size: 1 }), await Cluster.create({ size: 1 })];
    const hosts = [east.nodes[0].http, west.nodes[0].http, new URL(origin).host].map((host) => `"${host}"`);
    await Promise.all(
      [east, west].map((cluster) => {
        cluster.extra = `webhooks:\n${blocksOf('Outgoing hooks')[0]}`
          .replace('8099', botPort)
          .replace('bot.example.com', hosts.join());
        cluster.writeConfigs();
        return cluster.ready(cluster.startNode(0));
      }),
    );
    env = {
      PATH: `${BUILD}:${process.env.PATH}`,
      RAFTOGRAM_ADDR: addressOf(east),
      RAFTOGRAM_CA: '',
      RAFTOGRAM_TOKEN_FILE: '',
    };
  });
  after(async () => {
    killCommands();
    receiver?.closeAllConnections();
    receiver?.close();
    await Promise.all([east?.destroy(), west?.destroy()]);
  });

  test('raftogramctl adds, tests, lists and removes an incoming hook', async () => {
    await run(['create', 'in']);
    const { stdout, stderr } = await run(['hook', 'add', 'in', 'CI']);
    await shell(['-c', `URL='${String(stdout).trim()}'; ${/curl .*/.exec(stderr)[0]}`]);
    await run(['hook', 'test', '-', 'from stdin'], { input: stdout });
    assert.equal((await json(['hook', 'test', new URL(stdout).pathname, 'by path'])).sequence, '3');
    assert.deepEqual(await texts('in'), ['Hello', 'from stdin', 'by path']);

    const {
      hooks: [{ hookId }],
    } = await json(['hook', 'list', 'in']);
    assert.ok(stderr.includes(hookId));
    assert.match((await run(['hook', 'list', 'in'])).stdout, new RegExp(`^${hookId} +CI +incoming +- +- +ok$`, 'm'));
    assert.match((await run(['hook', 'test', hookId, '-channel', 'in'], { code: 1 })).stderr, /no outgoing hook/);
    await run(['hook', 'remove', hookId]);
    for (const args of [
      ['remove', hookId],
      ['test', stdout.trim()],
    ]) {
      const refused = await run(['hook', ...args], { code: 1 });
      assert.match(refused.stderr, /HOOK_NOT_FOUND/);
      assert.ok(!refused.stderr.includes(new URL(stdout).pathname));
    }
  });

  test('raftogramctl rejects wrong usage', async () => {
    for (const args of [
      ['drop'],
      ['add', 'in'],
      ['add', 'in', 'x', '-format', 'slack'],
      ['add', 'in', 'x', origin, '-format', 'xml'],
      ['add', 'in', 'x', '-'],
      ['list'],
      ['list', 'in', '-channel', 'in'],
      ['test', '/'],
      ['test', 'abc'],
      ['test', `${origin}/other/abc`],
    ]) {
      await run(['hook', ...args], { code: 2 });
    }
  });

  test('only the message of a hook has the label', async () => {
    await run(['create', 'label']);
    await run(['hook', 'test', (await json(['hook', 'add', 'label', 'CI'])).path, 'word']);
    const imitations = ['[webhook] CI', ' [webhook] CI', '\uff3bwebhook] CI', '\u3164[webhook] CI'];
    await east.client(east.nodes[0]).sendAll(
      ['hook:CI', 'Émile', ...imitations].map((authorId) => ({
        channelId: 'label',
        authorId,
        payload: Buffer.from('word'),
      })),
    );
    const authors = (await run(['history', 'label'])).stdout
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => /Z {2}(.*?) +word$/.exec(line)[1]);
    assert.deepEqual(authors, [
      '[webhook] CI',
      'hook:CI',
      'Émile',
      ...imitations.map((author) => `"${author.replace('\u3164', '\\u3164')}"`),
    ]);
    const lines = (await run(['history', 'label', '-limit', '2', '-o', 'json'])).stdout.trim().split('\n');
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).isFromHook),
      [true, undefined],
    );
  });

  test('raftogramctl waits until an outgoing hook has delivered or failed', async () => {
    await run(['create', 'out']);
    const good = await json(['hook', 'add', 'out', 'good', `${origin}/204`]);
    const bad = await json(['hook', 'add', 'out', 'bad', '-'], { input: `${origin}/500\n` });
    assert.match(good.secret, /^whsec_/);
    assert.match(
      (await run(['hook', 'test', bad.hookId, '-channel', 'out', '-timeout', '40s'], { code: 1 })).stderr,
      /not delivered.*500/,
    );
    const result = await json(['hook', 'test', good.hookId, '-channel', 'out', '-timeout', '40s']);
    assert.deepEqual([result.sequence, result.isDelivered, result.deliveredSequence], ['2', true, '2']);
    assert.match((await run(['hook', 'list', 'out'])).stdout, /bad +outgoing, json +http:\S+ +0 +.*500/);
  });

  test('the script posts', async () => {
    await shell(['-c', blocksOf('A script')[0]]);
    assert.deepEqual(await texts('builds'), [
      'Build **412** passed',
      'Deployed [build 412](https://ci.example.com/412)',
    ]);
  });

  test('Alertmanager posts', HAS_ALERTMANAGER, async (t) => {
    await run(['create', 'manual']);
    const url = (await run(['hook', 'add', 'manual', 'Alertmanager'])).stdout.trim();
    const config = join(east.dir, 'manual.yml');
    writeFileSync(
      config,
      blocksOf('Alertmanager')[0]
        .replace(/https:\S+/, url)
        .replace('30s', '0s'),
    );
    await assertAlertArrives(t, config, 'manual');
  });

  test('the script of compose.demo.yaml creates one hook, to which Alertmanager posts', HAS_ALERTMANAGER, async (t) => {
    const config = join(east.dir, 'compose.yml');
    const setUp = () => shell([join(ROOT, 'conf/container/alerts-hook.sh'), `http://${east.nodes[0].http}`, config]);
    await setUp();
    await setUp();
    assert.equal((await json(['hook', 'list', 'alerts'])).hooks.length, 1);
    await assertAlertArrives(t, config, 'alerts');
  });

  test('the bot replies once, and only to signed requests', async (t) => {
    const [program, script] = blocksOf('A bot that replies').map((text) => text.replace('8099', botPort));
    writeFileSync(join(east.dir, 'bot.mjs'), program);
    symlinkSync(join(ROOT, 'tests/integration/node_modules'), join(east.dir, 'node_modules'));
    const bot = new Process('bot', ['-ec', script], { program: 'sh', env, cwd: east.dir });
    t.after(() => bot.stop());
    await until('the bot', () => bot.stdout.includes('listening') || assert.fail(bot.stderr));
    const body = JSON.stringify({ message: { kind: 'MESSAGE', text: '!ping' } });
    assert.equal((await fetch(`http://127.0.0.1:${botPort}/`, { method: 'POST', body })).status, 401);
    await run(['send', 'lobby', '!ping']);
    await drained('lobby');
    assert.deepEqual(await texts('lobby'), ['!ping', 'pong: !ping was message 1']);
  });

  test('the mirror copies each message once', async () => {
    const [script] = blocksOf('A mirror between two clusters');
    await shell([
      '-c',
      script.replace('east.example.com:9000', addressOf(east)).replace('west.example.com:9000', addressOf(west)),
    ]);
    await run(['send', 'shared', 'sunrise', '-author', 'ann']);
    await until('the first copy', async () => (await texts('shared', west)).length > 0);
    await run(['send', 'shared', 'sunset', '-author', 'bob'], {}, west);
    await drained('shared', west);
    await drained('shared', east);
    assert.match((await texts('shared', east)).join('\n'), /^sunrise\n.*bob.*sunset$/);
    assert.match((await texts('shared', west)).join('\n'), /^.*ann.*sunrise\nsunset$/);
  });

  test('a mirror with json in both directions copies the posts of hooks too, and does not loop', async () => {
    const [script] = blocksOf('A mirror between two clusters');
    await shell([
      '-c',
      script
        .replace('east.example.com:9000', addressOf(east))
        .replace('west.example.com:9000', addressOf(west))
        .replaceAll('shared', 'both')
        .replaceAll('-format slack', '-format json'),
    ]);
    const url = (await run(['hook', 'add', 'both', 'CI'])).stdout.trim();
    await run(['send', 'both', 'sunrise', '-author', 'ann']);
    await fetch(url, { method: 'POST', body: 'passed' });
    await until('the copies', async () => (await texts('both', west)).length >= 2);
    await drained('both', west);
    assert.deepEqual(await texts('both', east), ['sunrise', 'passed']);
    assert.deepEqual(await texts('both', west), ['**ann:** sunrise', '**hook:CI:** passed']);
  });
});
