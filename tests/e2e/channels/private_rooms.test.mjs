// examples/private_rooms as its README starts it, on free ports. This also runs the JavaScript package in a browser.
// Long: it runs an example in three browsers.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Process, ROOT, freePorts, until } from '../../integration/lib/cluster.mjs';
import { launch, visit } from '../lib/browser.mjs';

const EXAMPLE = join(ROOT, 'examples/private_rooms');

async function submit(page, button, fields) {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(value);
  await page.getByRole('button', { name: button, exact: true }).click();
}

const see = (page, text) => page.getByText(text, { exact: true }).waitFor();

test('users of the application talk in a room that nobody else sees', async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'raftogram-rooms-'));
  const [raft, grpc, http, own] = await freePorts(4);
  const ports = { 7010: raft, 9010: grpc, 8090: http, 3000: own };
  const config = readFileSync(join(EXAMPLE, 'raftogram.yaml'), 'utf8').replaceAll(
    /(?<=127\.0\.0\.1:)\d+/g,
    (port) => ports[port],
  );
  writeFileSync(join(cwd, 'raftogram.yaml'), config);
  const server = new Process('server', [join(EXAMPLE, 'server.mjs')], {
    cwd,
    program: process.execPath,
    env: { PORT: String(own), RAFTOGRAM_URL: `http://127.0.0.1:${http}` },
  });
  const processes = [server];
  const browser = await launch();
  t.after(async () => {
    await browser.close();
    for (const each of processes) await each.stop('SIGKILL');
    rmSync(cwd, { recursive: true, force: true });
  });
  const url = await until('the back end', () => /^Open (\S+)\n/m.exec(server.stdout)?.[1]);
  const startNode = () => processes.push(new Process('node', ['-dev', '-config', 'raftogram.yaml'], { cwd }));
  startNode();

  const [ann, bob, eve] = await Promise.all([1, 2, 3].map(() => visit(browser, url)));
  await submit(eve, 'Log in', { Name: 'ann', Password: 'a guess' });
  await see(eve, 'Wrong name or password.');
  assert.equal((await fetch(`${url}/token`, { method: 'POST', body: '' })).status, 401);
  for (const [name, page] of Object.entries({ ann, bob, eve })) {
    await submit(page, 'Log in', { Name: name, Password: new RegExp(`^${name}: (.*)$`, 'm').exec(server.stdout)[1] });
  }

  await submit(ann, 'Create', { Room: 'Plans', Guests: 'bob' });
  for (const page of [ann, bob]) await submit(page, 'Plans', {});
  await submit(ann, 'Send', { Message: '<b>hello</b>' });
  await see(bob, 'ann: <b>hello</b>');
  await submit(eve, 'Create', { Room: 'Notes' });
  await see(eve, 'Notes');
  assert.deepEqual(await eve.locator('nav button').allTextContents(), ['Notes']);

  await processes.pop().stop('SIGKILL');
  await submit(bob, 'Send', { Message: 'still there?' });
  startNode();
  await see(ann, 'bob: still there?');

  await submit(bob, 'Leave', {});
  await bob.locator('section').waitFor({ state: 'hidden' });
  await see(ann, 'bob has left');
  assert.deepEqual(await ann.locator('ol li').allTextContents(), [
    'ann: <b>hello</b>',
    'bob: still there?',
    'bob has left',
  ]);
});
