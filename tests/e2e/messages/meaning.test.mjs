// Long: two pages, one of them in German.
// A message means the same in the timeline, in the lists and on the clipboard.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shot } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();

test('what is struck out is so in the inbox and in a quote', async () => {
  await scene.channel('other');
  const { sequence } = await scene.ann.send({ channelId: 'general', text: '@bob ~~do not~~ deploy today' });
  await scene.ann.send({ channelId: 'general', text: 'as I said', targetSequence: sequence });
  const page = await scene.open(scene.bob, '#other');
  await page.getByRole('button', { name: /^Inbox/ }).click();
  await see(page, '#list-items .hit-text s', 'do not');
  await page.click('#list-items .hit');
  await see(page, '.quote s', 'do not');
});

test('a phone shows boxes, signs and hosts, and copies all of a folded block', async () => {
  await scene.channel('ops');
  const code = Array.from({ length: 200 }, (_, i) => `echo "this is the line number ${i}"`).join('\n');
  for (const text of [
    '- [ ] roll back the pool size, and then tell everybody who has asked about it\n- [x] page DBA',
    '+ 5 degrees\n- 3 degrees\n\n- 4 degrees',
    '**[acme/shop](https://git.example/a)**: yusuf opened [pull request](https://git.example/b) · [runbook](https://wiki.example/)',
    `\`\`\`sh\n${code}\n\`\`\``,
  ])
    await scene.ann.send({ channelId: 'ops', text });
  const permissions = ['clipboard-read', 'clipboard-write'];
  const page = await scene.open(scene.bob, '#ops', { viewport: PHONE, permissions });
  await see(page, '.link-host', 'wiki.example');
  assert.deepEqual(await page.locator('.link-host').allTextContents(), ['git.example', 'wiki.example']);
  assert.equal(await page.getByRole('checkbox', { name: 'Done', checked: true }).count(), 1);
  await shot(page, 'meaning');
  await checkScreen(page, 'a checklist', '.task-box');
  await press(page, 'Copy');
  await see(page, '.copy', 'Copied');
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), code);
});

test("the notice of a failure is in the reader's language", async () => {
  await scene.channel('closed');
  const message = { channelId: 'closed', text: 'too late' };
  await scene.ann.call('ScheduleMessage', { message, sendUnixMs: Date.now() + 3000 }, RETRY);
  await scene.call('ArchiveChannel', { channelId: 'closed', isArchived: true });
  const { channel } = await scene.ann.call('OpenDirect', { userIds: ['ann'] }, RETRY);
  const page = await scene.open(scene.ann, `#${encodeURIComponent(channel.channelId)}`, { locale: 'de' });
  await see(page, '.message .text', 'an #closed wurde nicht gesendet: Der Kanal ist archiviert. Sie steht');
});
