// Bolt for JavaScript, Bolt for Python and slack-go, behind the shipped nginx configuration with TLS. Their default URL
// is slack.com, so this file runs itself again in a network that has only loopback. That also frees port 443, the only
// one on which Bolt for Python's socket speaks TLS.
// Long: it needs nginx, the three clients and a network namespace.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { Hopeless, Process, ROOT, until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { isInLoopback } from '../lib/loopback.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { RECIPES, startProxy } from '../lib/recipes.mjs';

const APPS = join(ROOT, 'tests/integration/slack/apps');
const NGINX = RECIPES.find(({ file }) => file === 'nginx-path.conf');
const PUBLIC_URL = 'https://127.0.0.1/chat/';
const REPORT = 'a=1&b=2\r\n'.repeat(150000); // more than nginx takes of other bodies
const CLIENTS = [
  {
    name: 'js',
    command: [process.execPath, join(APPS, 'bolt_app.mjs')],
    options: () => needs(existsSync(join(APPS, 'node_modules/@slack/bolt')), 'Bolt for JavaScript is missing'),
  },
  {
    name: 'python',
    command: ['python3', '-B', join(APPS, 'bolt_app.py')],
    options: () =>
      needs(
        runs('python3', '-c', 'import importlib.metadata as m; m.version("slack_bolt")'),
        'Bolt for Python is missing',
      ),
  },
  {
    name: 'go',
    command: ['slack-go-app'],
    options: () => needs(runs('sh', '-c', 'command -v slack-go-app'), 'slack-go-app is missing'),
  },
];

function clientTests({ name, command: [program, ...args], options }, site) {
  describe(name, options(), () => {
    let app;
    const asAnn = (method, request) => site.team.call(site.ann, method, request);
    const send = async (text) => (await asAnn('SendMessage', { channelId: name, payload: Buffer.from(text) })).sequence;
    const fromApp = (channelId, pattern) =>
      until(
        `${name} to write ${pattern}`,
        async () => {
          if (!app.isRunning) throw new Hopeless(`${app.stdout}${app.stderr}`);
          const { messages } = await asAnn('ReadHistory', { channelId, limit: 100 });
          return messages.find(({ authorId, payload }) => authorId === name && pattern.test(payload));
        },
        { timeout: 20000, every: 50 },
      ).catch((error) => assert.fail(`${error.message}\n${app.stdout}${app.stderr}`));

    before(async () => {
      const { team, authority } = site;
      await team.call(team.root, 'CreateChannel', { channelId: name });
      await team.call(team.root, 'CreateBot', { userId: name, roles: ['member'] });
      await team.call(team.root, 'SetCommands', { botId: name, commands: [{ name }] });
      await team.call(team.root, 'AddChannelMembers', { channelId: name, userIds: [name] });
      const { token } = await team.call(team.root, 'CreateToken', { userId: name, name });
      app = new Process(name, args, {
        program,
        env: {
          SLACK_API_URL: `${PUBLIC_URL}slack/api/`,
          SLACK_BOT_TOKEN: `xoxb-${token}`,
          SLACK_APP_TOKEN: `xapp-${token}`,
          SSL_CERT_FILE: authority.cert,
          NODE_EXTRA_CA_CERTS: authority.cert,
        },
      });
      app.mayCrash = true;
      await until(`${name} to connect`, () => {
        if (!app.isRunning) throw new Hopeless(`${app.stdout}${app.stderr}`);
        return app.stdout.includes('connected');
      });
    });
    after(() => app?.stop('SIGKILL'));

    test('answers a mention in a thread', async () => {
      const sequence = await send(`@${name} hi`);
      const reply = await fromApp(name, /^hello @ann$/);
      assert.equal(reply.targetSequence, sequence);
    });

    test('runs a command, and updates its message after a press', async () => {
      const direct = await asAnn('RunCommand', { channelId: name, name, text: 'v2' });
      assert.equal((await fromApp(direct.channelId, /^working on v2$/)).aboutChannelId, name);
      const { sequence, buttons } = await fromApp(name, /^ship it\?/);
      assert.deepEqual(
        buttons.map(({ label, value }) => [label, value]),
        [['Ship', 'v2']],
      );
      await asAnn('PressButton', { channelId: name, sequence, actionId: buttons[0].actionId });
      for (const text of [/^shipping$/, /^shipped v2$/]) {
        const { kind, targetSequence } = await fromApp(name, text);
        assert.deepEqual([kind, targetSequence], ['EDIT', sequence]);
      }
    });

    test('uploads a file', async () => {
      await send(`@${name} upload`);
      const {
        files: [file],
      } = await fromApp(name, /^the report$/);
      assert.deepEqual([file.name, file.contentType], ['report.txt', 'text/plain']);
      const { text } = await exchange(site.team.cluster.knownLeader, `/v1/files/${file.fileId}`, { headers: site.ann });
      assert.ok(text === REPORT, 'the content differs');
    });

    test('pages through history', async () => {
      for (let i = 1; i <= 5; i += 1) await send(`line${i}`);
      await send(`@${name} history`);
      assert.equal(`${(await fromApp(name, /^pages/)).payload}`, 'pages: true, line5 line4 line3 line2 line1');
    });

    test('has logged no error', () => assert.doesNotMatch(`${app.stdout}${app.stderr}`, /error|traceback/i));
  });
}

if (isInLoopback(import.meta.url, 'stock clients', NGINX.program)) {
  describe('behind nginx', () => {
    const site = {};
    before(async () => {
      site.team = await Team.create({
        extra: `http: {public_url: "${PUBLIC_URL}", trusted_proxies: [127.0.0.1]}\nslack: {enabled: true}\nfiles: {quota: 64MiB}\n`,
      });
      await site.team.start();
      site.ann = await site.team.join('ann');
      Object.assign(site, await startProxy(NGINX, site.team.cluster.dir, site.team.cluster.nodes, [443, 9443]));
    });
    after(async () => {
      await site.proxy?.stop();
      await site.team?.destroy();
    });

    for (const client of CLIENTS) clientTests(client, site);

    test('no log has a ticket', () => {
      const { dir, nodes } = site.team.cluster;
      const access = readFileSync(join(dir, 'access.log'), 'utf8');
      assert.match(access, /slack\/api\/apps\.connections\.open/);
      for (const log of [access, site.proxy.stderr, ...nodes.map((node) => node.process.stderr)]) {
        assert.doesNotMatch(log, /slack\/(socket|upload|response)\/\w|rgt_/);
      }
    });
  });
}
