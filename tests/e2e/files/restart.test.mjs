// What waits in the outbox is read back from the disk after the browser has ended. Chromium keeps a value of over 64 KiB,
// when compressed, in a file of its own, and delivers it later than a small one.
// Long: it starts the browser twice.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { launchProfile, say, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { RETRY, see } from '../lib/office.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';
import { Tunnel } from '../lib/tunnel.mjs';

const channelId = 'general';

// Runs in the page. There are two messages, the file and its bytes.
const isAllKept = () =>
  new Promise((done) => {
    indexedDB.open('raftogram').onsuccess = ({ target: { result: database } }) => {
      database.transaction('outbox').objectStore('outbox').getAll().onsuccess = ({ target: { result } }) => {
        database.close();
        done(result.length === 4 && result.some(({ file }) => file?.isKept));
      };
    };
  });

test('a large file and a long text are sent after a restart', async (t) => {
  const team = await Team.start(1);
  const tunnel = await Tunnel.start(team.cluster.nodes[0]);
  let context;
  t.after(async () => {
    await context?.close();
    tunnel.close();
    await team.stop();
  });
  const ann = await team.register(SETUP_CODE, 'ann');
  await ann.call('CreateChannel', { channelId }, RETRY);
  await ann.send({ channelId, text: 'hello' });
  const restart = async () => {
    await context?.close();
    context = await launchProfile(`${team.cluster.dir}/profile`, WITHOUT_WORKER);
    const session = JSON.stringify({ ...ann.session, userId: 'ann' });
    await context.addInitScript(
      (value) => location.origin === 'null' || localStorage.setItem('raftogram.session', value),
      session,
    );
    return visit(null, `${tunnel.url}#${channelId}`, { context });
  };

  const page = await restart();
  await see(page, '#messages', 'hello');
  tunnel.enter();
  const [buffer, text] = [randomBytes(1e6), `é日 ${randomBytes(30000).toString('hex')}`];
  await page.setInputFiles('#attach-input', { name: 'plan.bin', mimeType: 'application/octet-stream', buffer });
  await say(page, 'look');
  await say(page, text);
  await until('all rows', () => page.evaluate(isAllKept));
  await restart();
  tunnel.leave();

  const read = async () => (await ann.call('ReadHistory', { channelId }, RETRY)).messages.slice(1);
  await until('both messages', async () => (await read()).length === 2);
  const [first, second] = await read();
  assert.ok(buffer.equals(Buffer.from(await (await ann.download(first.files[0].fileId)).arrayBuffer())));
  assert.equal(Buffer.from(second.payload, 'base64').toString(), text);
});
