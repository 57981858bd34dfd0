// The message box in a browser: pasting, the preview, lists, and the setting of people from Slack.
// Long: it imports two teams, and opens two pages.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ctl } from '../../integration/lib/ctl.mjs';
import { said, writeMattermost, writeSlack } from '../../integration/lib/imports.mjs';
import { saveSecret } from '../../integration/lib/logins.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, say } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';
import { CLIPBOARDS } from './clipboards.mjs';

const BOX = '#composer-text';
const OPTIONS = { ...WITHOUT_WORKER, permissions: ['clipboard-read', 'clipboard-write'] };
let browser;
let team;
let root;
let ann;
let page;

const run = (...args) =>
  ctl([
    ...args,
    '-addr',
    team.cluster.nodes[0].grpc,
    '-timeout',
    '40s',
    '-token-file',
    saveSecret(team.cluster.dir, 'token', root.session.token),
  ]);
const claim = async (userId) => team.register((await root.call('CreateInvite', { userId })).code, userId);
const see = (selector, hasText, tab = page) => tab.locator(selector, { hasText }).first().waitFor();
const boxHas = (value, tab = page) =>
  tab.waitForFunction((wanted) => document.getElementById('composer-text').value === wanted, value);
const lastStored = async () =>
  String(Buffer.from((await ann.call('ReadHistory', { channelId: 'general' })).messages.at(-1).payload, 'base64'));

async function paste({ plain, html }, { tab = page, keys = 'Control+V' } = {}) {
  await tab.evaluate((texts) => navigator.clipboard.write([new ClipboardItem(texts)]), {
    'text/plain': plain,
    ...(html && { 'text/html': html }),
  });
  await tab.press(BOX, keys);
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  await run(
    'import',
    'slack',
    writeSlack(team.cluster.dir, {
      users: ['ann', 'bob', 'cy'],
      channels: { general: { members: ['ann', 'bob'], messages: [said('bob', 0, 'hello')] } },
    }),
  );
  ann = await claim('ann');
  page = await team.open(browser, ann, '#general', OPTIONS);
  await see('#messages', 'hello');
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

test('Slack’s marks are the default only for people from Slack, and programs see no such preference', async () => {
  const defaultOf = async (client) => {
    assert.deepEqual((await client.call('ListPreferences')).preferences, []);
    await client.call('SetPreference', { key: 'web.visit', value: 'done' });
    assert.deepEqual((await client.call('ListPreferences')).preferences, [{ key: 'web.visit', value: 'done' }]);
    await client.call('JoinChannel', { channelId: 'general' });
    await client.call('SetPreference', { key: 'web.marks', value: 'auto' });
    return (await client.call('ListPreferences')).preferences[0].value.replace('auto:', '');
  };
  assert.deepEqual([await defaultOf(root), await defaultOf(await claim('cy'))], ['markdown', 'slack']);
  await run(
    'import',
    'mattermost',
    writeMattermost(team.cluster.dir, 'crew', { mo: 'mo@example.com', 'jo.ray': 'jo@example.com' }, [
      { name: 'town', type: 'O', members: ['mo'], posts: [['mo', 1, 'hi']] },
    ]),
  );
  assert.deepEqual(
    [await defaultOf(await claim('mo')), await defaultOf(await claim('jo-ray')), await defaultOf(await claim('bob'))],
    ['markdown', 'markdown', 'slack'],
  );
});

test('the preview shows what differs, and an edit gets back what was typed', async () => {
  await page.locator('#marks-button[aria-pressed=true]').waitFor({ state: 'attached' });
  await page.fill(BOX, '*now* @cy and @bob.doe');
  await see('#composer-preview strong', 'now');
  await see('#composer-preview', /@cy Doe and @bob Doe/);
  await checkScreen(page, 'preview', '#compose');
  await page.fill(BOX, '# of seats: 12\nsee example.com/jobs');
  await page.locator('.compose-preview').waitFor({ state: 'hidden' });
  await page.keyboard.press('Enter');
  await see('#messages .text', '# of seats: 12');
  await page.keyboard.press('ArrowUp');
  await boxHas('# of seats: 12\nsee example.com/jobs');
  await say(page, '# of seats: 13 ~12~');
  await see('#messages .message:not(.is-pending) s', '12');
  assert.equal(await lastStored(), '\\# of seats: 13 ~~12~~');
  await page.fill(BOX, '*now*');
  await fromAccountMenu(page, '#marks-button');
  await page.keyboard.press('Escape');
  await see('#composer-preview em', 'now');
});

test('a custom emoji is previewed, and an unknown name is not', async () => {
  await root.call('SetEmoji', { name: 'dot', image: 'R0lGODlhAQABAIAAAP8AAAAAACwAAAAAAQABAAACAkQBADs=' });
  await page.fill(BOX, 'a :dot: b');
  await see('#composer-preview img');
  await page.fill(BOX, 'a :dotty: b');
  await page.locator('.compose-preview').waitFor({ state: 'hidden' });
});

test('each program’s clipboard keeps its links, cells and words, and runs and fetches nothing', async () => {
  const requests = [];
  page.on('request', (request) => {
    if (request.url().includes('pasted')) requests.push(request.url());
  });
  const boxes = await page.locator(BOX).evaluate(
    (field, all) =>
      Object.entries(all).map(([name, { plain, html, editor, hasImage }]) => {
        const clipboardData = new DataTransfer();
        for (const [type, text] of [
          ['text/plain', plain],
          ['text/html', html],
          ['vscode-editor-data', editor],
        ])
          if (text) clipboardData.setData(type, text);
        if (hasImage) clipboardData.items.add(new File(['x'], 'image.png', { type: 'image/png' }));
        field.value = '';
        return [
          name,
          field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, cancelable: true }))
            ? undefined
            : field.value,
        ];
      }),
    CLIPBOARDS,
  );
  assert.deepEqual(
    boxes,
    Object.entries(CLIPBOARDS).map(([name, { box }]) => [name, box]),
  );
  assert.deepEqual(
    [await page.evaluate(() => window.ran), await page.locator('.upload').count(), requests],
    [undefined, 0, []],
  );
  assertNoComplaints(page);
});

test('Undo and Ctrl+Shift+V give the plain text, and a copied message keeps its markup', async () => {
  const { sheets } = CLIPBOARDS;
  await page.fill(BOX, '');
  await paste(sheets);
  await boxHas(sheets.box);
  for (const value of [sheets.plain, '']) {
    await page.keyboard.press('Control+Z');
    assert.equal(await page.inputValue(BOX), value);
  }
  await paste(sheets, { keys: 'Control+Shift+V' });
  await boxHas(sheets.plain);
  const text =
    '**Hi** @bob, see [the plan](https://a.example/b).\n\nin #general `x`\n- one\n- two\n```js\nlet a;\n```\nthe end';
  await say(page, text);
  await page.locator('#messages .text', { hasText: 'the end' }).evaluate((element) => {
    document.activeElement.blur();
    getSelection().selectAllChildren(element);
  });
  await page.keyboard.press('Control+C');
  await page.keyboard.press('Control+V');
  assert.equal(await page.inputValue(BOX), text);
});

test('a long table goes into the box in two steps, not line by line', async () => {
  const plain = '<b>&amp;\t\t2\n'.repeat(300);
  await page.fill(BOX, 'see ');
  const inputs = await page.locator(BOX).evaluateHandle((field) => {
    const types = [];
    field.addEventListener('input', ({ inputType }) => types.push(inputType));
    return types;
  });
  await paste({ plain });
  const row = '| <b>&amp; |  | 2 |\n';
  await boxHas(`see \n${row}| --- | --- | --- |\n${row.repeat(299)}`);
  assert.equal((await inputs.jsonValue()).length, 2);
  await page.keyboard.press('Control+Z');
  await boxHas(`see ${plain}`);
});

test('in a thread, lists continue and Enter stays in open code', async () => {
  await page.fill(BOX, '');
  await page.locator('#messages .message').last().hover();
  await page.locator('#messages [data-action=thread]').last().click();
  await page.locator(`.side-panel ${BOX}`).fill('1. a');
  for (const key of ['Shift+Enter', 'b', 'Shift+Enter', 'Shift+Enter']) await page.keyboard.press(key);
  await page.keyboard.type('```\n- c\n```');
  await see('.side-panel #composer-preview pre', '- c');
  await page.keyboard.press('Enter');
  await see('#thread-messages pre', '- c');
  assert.equal(await lastStored(), '1. a\n2. b\n```\n- c\n```');
});

test('on a phone, a paste that comes before its part is converted, and a button makes it plain', async () => {
  const { docs } = CLIPBOARDS;
  const tab = await team.open(browser, ann, '#general', {
    ...OPTIONS,
    viewport: PHONE,
    isMobile: true,
    hasTouch: true,
  });
  let release;
  const released = new Promise((done) => {
    release = done;
  });
  await tab.route('**/writing_aids.js', (route) => released.then(() => route.continue()));
  await tab.reload();
  await see('#messages', 'hello', tab);
  await paste(docs, { tab });
  await boxHas(docs.plain, tab);
  await tab.keyboard.type('!');
  release();
  await boxHas(`${docs.box}!`, tab);
  assert.ok((await tab.locator('#compose').boundingBox()).height < PHONE.height / 2);
  await tab.getByRole('button', { name: 'Paste as plain text' }).tap();
  await boxHas(`${docs.plain}!`, tab);
  await tab.fill(BOX, '- *a*');
  await tab.keyboard.insertText('\n'); // as an Android keyboard, without a key
  await boxHas('- *a*\n- ', tab);
  await see('#composer-preview em', 'a', tab); // the setting has followed the account
});
