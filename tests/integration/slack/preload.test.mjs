// The files that point unchanged programs at a node, over TLS on another port than 443.
// Long: it needs Slack's SDKs, slack-machine and a network namespace.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { Hopeless, Process, ROOT, until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { isInLoopback } from '../lib/loopback.mjs';
import { RECIPES, startProxy } from '../lib/recipes.mjs';

const APPS = join(ROOT, 'tests/integration/slack/apps');
const MACHINE = process.env.PATH.split(':')
  .map((dir) => join(dir, 'slack-machine'))
  .find(existsSync);
const NGINX = RECIPES.find(({ file }) => file === 'nginx.conf');
const API_URL = 'https://127.0.0.1:8443/slack/api'; // older SDKs need a final slash

let team;
let site;

/** Starts a program as a new app with one command. Resolves to a function that waits for one of its messages. */
async function start(t, name, [program, ...args], env = {}) {
  const { dir } = team.cluster;
  await team.call(team.root, 'CreateBot', { userId: name, roles: ['member'] });
  await team.call(team.root, 'SetCommands', { botId: name, commands: [{ name }] });
  await team.call(team.root, 'AddChannelMembers', { channelId: 'a', userIds: [name] });
  const { token } = await team.call(team.root, 'CreateToken', { userId: name, name });
  const prefix = name === 'machine' ? 'SM_' : '';
  const app = new Process(name, args, {
    program,
    cwd: dir,
    env: {
      [`${prefix}SLACK_BOT_TOKEN`]: `xoxb-${token}`,
      [`${prefix}SLACK_APP_TOKEN`]: `xapp-${token}`,
      NODE_OPTIONS: `--require ${dir}/preload.cjs`,
      PYTHONPATH: `${dir}:${dir}/other`,
      PYTHONUNBUFFERED: '1',
      SSL_CERT_FILE: site.authority.cert,
      NODE_EXTRA_CA_CERTS: site.authority.cert,
      ...env,
    },
  });
  app.mayCrash = true;
  t.after(() => app.stop('SIGKILL'));
  const wait = (what, probe) =>
    until(
      what,
      () => {
        if (!app.isRunning) throw new Hopeless('it has ended');
        return probe();
      },
      { every: 100 },
    ).catch((error) => assert.fail(`${error.message}\n${app.stdout}${app.stderr}`));
  await wait('the socket', () => /Connected/.test(app.stdout + app.stderr));
  return (channelId, pattern) =>
    wait(`${pattern}`, async () =>
      (await team.call(team.root, 'ReadHistory', { channelId })).messages.some(
        ({ authorId, payload }) => authorId === name && pattern.test(payload),
      ),
    );
}

const runCommand = async (name) => (await team.call(team.root, 'RunCommand', { channelId: 'a', name })).channelId;

if (
  isInLoopback(
    import.meta.url,
    'preloaded programs',
    NGINX.program && MACHINE && existsSync(join(APPS, 'node_modules')),
  )
) {
  before(async () => {
    // Without a public_url, response URLs depend on the Host header of the socket.
    team = await (
      await Team.create({ size: 1, extra: 'http: {trusted_proxies: [127.0.0.1]}\nslack: {enabled: true}' })
    ).start();
    const {
      dir,
      nodes: [node],
    } = team.cluster;
    site = await startProxy(NGINX, dir, [node, node, node], [8443, 9443]);
    for (const file of ['preload.cjs', 'sitecustomize.py'])
      writeFileSync(join(dir, file), (await exchange(node, `/slack/${file}`)).text);
    mkdirSync(join(dir, 'other'));
    writeFileSync(join(dir, 'other/sitecustomize.py'), 'import os\nos.environ["OTHER_SITE"] = "customized"\n');
  });
  after(async () => {
    await site?.proxy.stop();
    await team?.destroy();
  });

  test('every client for Node.js comes here, and none goes to slack.com', async (t) => {
    const sees = await start(t, 'js', [process.execPath, join(APPS, 'preloaded.mjs'), API_URL]);
    await sees(await runCommand('js'), /^done$/);
  });

  test('so does every client for Python, and another sitecustomize still runs', async (t) => {
    const sees = await start(t, 'python', [
      join(realpathSync(MACHINE), '../python'),
      join(APPS, 'preloaded.py'),
      API_URL,
    ]);
    await sees(await runCommand('python'), /^done, customized$/);
  });

  test('slack-machine accepts our users and channels, and answers', async (t) => {
    const sees = await start(t, 'machine', [MACHINE], { SLACK_API_URL: API_URL, SM_LOGLEVEL: 'INFO' });
    for (const [text, answer] of [
      ['ping', /^pong$/],
      ['@machine hello', /^Hello, @root/],
    ]) {
      await team.call(team.root, 'SendMessage', { channelId: 'a', payload: Buffer.from(text) });
      await sees('a', answer);
    }
  });
}
