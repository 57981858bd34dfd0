// The web UI in Firefox: one walk through a login, messages, the parts that load on demand, and the offline files.
// Long: it needs Firefox.
import assert from 'node:assert/strict';
import { join as joinPath } from 'node:path';
import { after, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { needs, runs } from '../../integration/lib/needs.mjs';
import { FIREFOX, Firefox } from '../lib/firefox.mjs';
import { PASSWORD, SETUP_CODE, Team, join } from '../lib/team.mjs';

let team;
after(() => team?.stop());

// Runs in the page.
async function describeWorker() {
  const { installing, waiting, active } = (await navigator.serviceWorker.getRegistration()) ?? {};
  const states = Object.entries({ controller: navigator.serviceWorker.controller, installing, waiting, active }).map(
    ([name, worker]) => `${name}: ${worker?.state ?? 'none'}`,
  );
  const kept = (await (await caches.open('raftogram')).keys()).map(({ url }) => new URL(url).pathname);
  return `${states.join(', ')}; kept: ${kept.join(' ')}`;
}

test(
  'a person logs in, chats, and opens the page while its node is down',
  needs(runs(FIREFOX, '--version'), 'firefox-esr is not installed'),
  async (t) => {
    team = await Team.start(1);
    const [root, firefox] = await Promise.all([
      team.register(SETUP_CODE, 'root'),
      Firefox.start(t, joinPath(team.cluster.dir, 'firefox')),
    ]);
    await root.call('CreateChannel', { channelId: 'general' }, { retry: true });
    await join([root], 'general');

    await firefox.goTo(`${team.url}#general`);
    await firefox.type('input[autocomplete=username]', 'root');
    await firefox.type('input[autocomplete=current-password]', `${PASSWORD}\n`);
    await firefox.type('#composer-text:enabled', 'Hello from **Firefox**\n');
    await firefox.see('#messages .text strong', 'Firefox');
    await root.send({ channelId: 'general', text: '```python\nimport this\n```' });
    await firefox.see('#messages .hljs-keyword', 'import');
    await firefox.evaluate(() => document.getElementById('keys-button').click());
    await firefox.see('dialog[open]', 'Ctrl');
    assert.deepEqual(firefox.complaints, []);

    await until(
      'the kept page',
      () =>
        firefox.evaluate(async () => navigator.serviceWorker.controller !== null && Boolean(await caches.match('./'))),
      { timeout: 120000, every: 250 },
    ).catch(async (error) => {
      assert.fail(
        `${error.message}\n${await firefox.evaluate(describeWorker).catch(String)}\nerrors: ${JSON.stringify(firefox.complaints)}`,
      );
    });
    await team.cluster.kill(0);
    await firefox.reload();
    await firefox.see('#banner', 'The connection is lost');
  },
);
