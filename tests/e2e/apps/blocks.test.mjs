// Apps' blocks in messages.
// Long: draws many generated layouts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FIELDS, REPORT, actions, addApp, button, input, option, plain, section } from '../lib/block_kit.mjs';
import { office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const confirm = {
  title: plain('Really?'),
  text: plain('It is gone then.'),
  confirm: plain('Do it'),
  deny: plain('Stop'),
  style: 'danger',
};
const CONTROLS = [
  ...['Pizza', 'Soup'].map((dish) => section(`*${dish}*\nNo votes`, button('Vote', { value: dish }))),
  actions(
    button('Drop', { style: 'danger', confirm }),
    button('Docs', { url: 'https://docs.example/' }),
    { type: 'slider' },
    {
      type: 'static_select',
      action_id: 'size',
      placeholder: plain('Size'),
      options: ['S', 'L :fire:'].map(option),
      confirm,
    },
    { type: 'datepicker', action_id: 'day' },
    { type: 'overflow', action_id: 'more', options: [option('Archive')] },
  ),
  input('Note', 'plain_text_input', {}, { dispatch_action: true }),
  {
    type: 'context_actions',
    elements: [
      { type: 'feedback_buttons', action_id: 'rate', positive_button: option('Good'), negative_button: option('Bad') },
    ],
  },
];
let app;

test('blocks and attachments are drawn, and a moderator replaces them', async () => {
  app = await addApp(scene, {});
  const { sequence } = await app.post('general', REPORT);
  const page = await scene.open(scene.ann, '#general', { timezoneId: 'UTC' });
  await see(page, '.blocks h3', 'Checkout is slow 🔥');
  await see(page, '.block-section', 'Since 2023-11-14, in #general: a_b <i> snake_case_name');
  for (const [selector, text] of [
    ['blockquote em', 'quoted'],
    ['.block-fields', '*plain*'],
    ['ol li', 'Owner: @bob *as typed* Runbook wiki.example'],
    ['td.is-right', '840'],
    ['a[href="https://status.example/?a=1&b=2"]', 'the monitor'],
    ['a[href$=".png"]', 'Latency'],
    ['.block-attachment', /Build 7.*Branchmain.*Inside/],
  ])
    await see(page, `.blocks ${selector}`, text);
  assert.equal(await page.locator('.blocks [data-mention=bob]').count(), 2);
  await see(page, '.blocks', REPORT.text);
  await checkScreen(page, 'blocks-report', '#timeline');
  await scene.root.send({ channelId: 'general', kind: 'EDIT', targetSequence: sequence, text: 'Moderated' });
  await see(page, '#messages', 'Moderated');
  assert.equal(await page.locator('.blocks').count(), 0);

  const greeting = await app.post('general', { text: 'Greetings' });
  await app.post(
    'general',
    { text: 'Greetings', metadata: { event_type: 'context' } },
    { kind: 'EDIT', targetSequence: greeting.sequence },
  );
  await app.post('general', { text: 'Afterwards' });
  await see(page, '#messages', 'Afterwards');
  assert.equal(await page.locator('.message:has-text("Greetings") .edited').count(), 0);
});

test('elements stand in their rows, ask their confirm, and keep what is typed through an update', async () => {
  await scene.channel('lunch');
  const page = await scene.open(scene.ann, '#lunch');
  let release;
  const released = new Promise((done) => {
    release = done;
  });
  await page.route('**/views.js', (route) => released.then(() => route.continue()));
  await page.reload();
  const { sequence } = await app.post('lunch', { blocks: CONTROLS });
  await see(page, '#messages .text', 'Pizza');
  assert.equal(await page.locator('#messages .button').count(), 0);
  release();
  await press(page, 'Vote', '.block-section:has-text("Soup")');
  assert.equal((await app.next('element')).value, 'Soup');
  await see(page, 'option >> xpath=..', 'L 🔥');
  await checkScreen(page, 'blocks-elements', '#timeline');

  await press(page, 'Drop');
  await see(page, '.app-dialog', /Help desk.*Really\?/);
  await press(page, 'Stop');
  await page.getByLabel('Size').selectOption('S');
  await press(page, 'Stop');
  await page.waitForFunction(() => document.querySelector('.blocks select').value === '');
  await press(page, 'More options');
  await press(page, 'Archive');
  assert.equal((await app.next('element')).actionId, 'more');
  await press(page, 'Drop');
  await press(page, 'Do it');
  assert.equal((await app.next('element')).actionId, 'Drop');
  await press(page, 'Bad');
  assert.match(JSON.stringify(await app.next('element')), /Bad/);
  await page.getByLabel('Date', { exact: true }).pressSequentially('01022030\n');
  assert.match((await app.next('element')).details, /2030-01-02/);

  await page.getByRole('textbox', { name: 'Note' }).pressSequentially('just tea');
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('Home');
  await app.post(
    'lunch',
    { blocks: [section('Closing soon'), { ...CONTROLS[3], hint: plain('New') }] },
    { kind: 'EDIT', targetSequence: sequence },
  );
  await see(page, '.blocks', 'Closing soon');
  await page.keyboard.type('Oh, \n');
  assert.match((await app.next('element')).details, /Oh, just tea/);
  await scene.call('ArchiveChannel', { channelId: 'lunch', isArchived: true });
  await see(page, '.blocks input:disabled');
});

test('keys choose one option, a long list is searched, and a guest chooses among those they know', async () => {
  const {
    channel: { channelId },
  } = await scene.root.call('CreatePrivateChannel', { name: 'vendors', memberIds: ['desk', 'ann'] });
  for (let i = 0; i < 105; i += 1) await scene.root.call('CreateChannel', { channelId: `room-${i}` });
  await app.post(channelId, {
    blocks: [input('Room', 'channels_select'), input('Who', 'users_select', {}, { dispatch_action: true })],
  });
  const page = await scene.open(scene.ann, `#${channelId}`);
  await page.getByLabel('Search conversations').fill('room-99');
  await page.getByLabel('Room', { exact: true }).selectOption('room-99');
  await page.getByLabel('Who', { exact: true }).focus();
  for (const key of ['ArrowDown', 'ArrowDown', 'End', 'Enter']) await page.keyboard.press(key);
  assert.match((await app.next('element')).details, /root|UOJXW65A/);

  const { code } = await scene.root.call('CreateInvite', { isGuest: true, channelIds: [channelId] });
  const guest = await scene.open(await scene.team.register(code, 'gia'), `#${channelId}`);
  await app.post(channelId, { blocks: [input('Contact', 'users_select', {}, { dispatch_action: true })] });
  await guest.getByLabel('Contact').selectOption('ann');
  assert.equal(await guest.locator('option[value=bob]').count(), 0);
});

const PIECES = [
  '*',
  '_',
  '~',
  '`',
  '```',
  '\n',
  '&gt; ',
  ' ',
  '<',
  '>',
  '|',
  '[',
  '](',
  ')',
  '\\',
  '\u202e',
  '\ud800',
  'مرحبا',
  ':tada:',
  'w'.repeat(200),
  '<@',
  '<#',
  '<!date^1^{constructor}^',
  '<img src=/loaded>',
  '<script>1</script>',
  '![a](https://a.example/b.png)',
  'https://a.example/',
  'https://a.example@b.example',
  'javascript://a',
  'data:text/html,a',
  'red;top:0',
];
const ODD = [
  null,
  true,
  -1,
  1e300,
  '',
  [],
  [null],
  [[]],
  {},
  { toString: 1, valueOf: 1 },
  '__proto__',
  'constructor',
  'composer-text',
];

// Valid layouts in which some members are replaced by other texts, other types, or other parts.
function generate(count) {
  let state = Number(process.env.RAFTOGRAM_SEED ?? 1);
  const below = (limit) => (state = (state * 48271) % 0x7fffffff) % limit;
  const pick = (list) => list[below(list.length)];
  const blocks = [...REPORT.blocks, ...CONTROLS, ...FIELDS];
  const mutate = (value, key) => {
    if (below(14) === 0) return pick(below(4) ? ODD : blocks);
    if (typeof value === 'string' && key !== 'type' && below(2))
      return Array.from({ length: below(12) }, () => pick(PIECES)).join('');
    if (Array.isArray(value)) return value.map(mutate);
    return value && typeof value === 'object'
      ? Object.fromEntries(Object.entries(value).map(([name, member]) => [name, mutate(member, name)]))
      : value;
  };
  return Array.from({ length: count }, () => ({
    blocks: [section('first'), ...Array.from({ length: 6 }, () => mutate(pick(blocks))), section('last')],
    attachments: mutate(REPORT.attachments),
  }));
}

test('any layout stays text within its row, loads nothing, and has only safe links', async () => {
  await scene.channel('any');
  await app.post('any', { blocks: [section('first')] });
  const page = await scene.open(scene.ann, '#any', { viewport: { width: 390, height: 664 } });
  await see(page, '.blocks', 'first');
  const huge = ['*a* ', ' _a', 'a_', '<@', '>\n', ':a: '].map((piece) => ({
    blocks: [section('first last'), section(piece.repeat(25000))],
  }));
  // Straight into the row, because a node refuses many of them.
  const faults = await page.evaluate(
    async (layouts) => {
      const {
        timeline: { rows },
      } = await window.importApp();
      const row = rows.rowOf(document.querySelector('.blocks'));
      const TAGS =
        /^(a|bdi|blockquote|button|code|div|em|h[3-6]|hr|input|label|li|[ou]l|optgroup|option|p|pre|s|select|short-code|small|span|strong|svg|table|t[dhr]|tbody|thead|textarea|u|use)$/;
      // A link may leave its host to the next one.
      const showsHost = (link) => {
        if (link.textContent.includes(link.hostname)) return true;
        const links = [...link.closest('.text').querySelectorAll('a[target]')];
        const next = links[links.indexOf(link) + 1];
        return next?.host === link.host && showsHost(next);
      };
      const isSafe = (node) =>
        TAGS.test(node.localName) &&
        /^(block-\d+)?$/.test(node.id) &&
        !node.getAttributeNames().some((name) => /^(on|src)/.test(name)) &&
        /^((border-color|margin-inline-start): [^;]+;)?$/.test(node.style.cssText) &&
        ((node.getAttribute('href') ?? '#')[0] === '#' ||
          (/^https?:$/.test(node.protocol) && !node.username && node.rel === 'noopener noreferrer' && showsHost(node)));
      return layouts.flatMap((layout, i) => {
        row.transcript.take([
          { ...row.message, kind: 'EDIT', sequence: String(i + 2), targetSequence: row.message.sequence, layout },
        ]);
        rows.fill(row);
        const box = row.element.querySelector('.blocks');
        const nodes = [...box.querySelectorAll('*')];
        const fault =
          nodes.find((node) => !isSafe(node))?.outerHTML ||
          (!/^first.*last/s.test(box.textContent) && 'a block is lost') ||
          (nodes.length > 10000 && 'too many elements') ||
          (layout.length < 50000 && box.scrollWidth > box.clientWidth + 1 && 'too wide');
        return fault ? [`${fault}: ${layout.slice(0, 3000)}`] : [];
      });
    },
    [...huge, ...generate(Number(process.env.RAFTOGRAM_ROUNDS ?? 120))].map((layout) => JSON.stringify(layout)),
  );
  assert.deepEqual(faults.slice(0, 2), []);
});
