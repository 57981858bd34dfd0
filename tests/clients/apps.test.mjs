// Buttons, commands, presses, layouts, views, streamed answers and an app's handlers.
// Long: it waits for apps that restart.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { Driver, assertError } from './lib/drivers.mjs';
import { Scene, numbered } from './lib/scene.mjs';

const YES = { actionId: 'yes', label: 'Ja, gewiß', value: 'v1', style: 'PRIMARY' };
const UNDO = { actionId: 'undo', label: 'Undo', value: 'v2', style: 'DANGER' };
const PAGE_MESSAGES = 16;

const plain = (text) => ({ type: 'plain_text', text });
const DISH = { type: 'static_select', action_id: 'dish', options: [{ text: plain('Soup'), value: 'soup' }] };
const layoutOf = (text, accessory) => ({ blocks: [{ type: 'section', block_id: 'b', text: plain(text), accessory }] });
const modalOf = (name) => ({
  type: 'modal',
  callback_id: name,
  title: plain(name),
  submit: plain('Go'),
  blocks: [{ type: 'input', block_id: 'b', label: plain('Dish'), element: DISH }],
});

describe('apps', () => {
  const scene = new Scene({ size: 1, extra: '  accounts: {enabled: true}' });

  async function account(driver, prefix) {
    const subject = scene.name(prefix);
    const { code } = await scene.call('CreateInvite', { roles: ['author'] });
    const { token } = await scene.call('Register', { code, userId: subject, password: 'a long enough password' });
    return Object.assign(await scene.connect(driver, { subject, token }), { token });
  }

  async function createApp(driver) {
    const subject = scene.name('app');
    await scene.call('CreateBot', { userId: subject, roles: ['member'] });
    await scene.call('SetCommands', { botId: subject });
    const { token } = await scene.call('CreateToken', { userId: subject, name: 'test' });
    return Object.assign(await scene.connect(driver, { subject, token }), { token });
  }

  // Serves `commands` and `presses`, which map names to scripts. A command's real name begins with the bot's id.
  async function serve(bot, client, commands, presses = {}, options = {}) {
    const named = Object.entries(commands).map(([name, script]) => [`${bot.subject}-${name}`, script]);
    const app = client.start('serve', {
      commands: named.map(([name]) => ({ name, hint: 'WHAT', description: 'Does it' })),
      scripts: { ...Object.fromEntries(named), ...presses },
      ...options,
    });
    await app.until(
      'the commands',
      async () =>
        (await scene.call('ListCommands')).commands.filter(
          ({ botId, hint, description }) => botId === bot.subject && hint === 'WHAT' && description === 'Does it',
        ).length === named.length,
    );
    return app;
  }

  const invocations = (app) => app.events.flatMap(({ invocation }) => invocation ?? []);
  const from = async (bot, client, channel, fields) =>
    (await client.call('history', { channel, ...fields })).filter(({ author }) => author === bot.subject);
  const said = (app, bot, client, channel, text) =>
    app.until(`"${text}"`, async () => (await from(bot, client, channel)).find((each) => each.text?.startsWith(text)));

  // All its parts share their accounts, whose passwords are slow to hash.
  scene.test('an app handles commands and presses, through failures, floods and a crash', async (driver) => {
    const [ann, bob, bot] = [await account(driver, 'ann'), await account(driver, 'bob'), await createApp(driver)];
    const channel = await scene.channel();
    const run = (who, name, fields) => who.call('runCommand', { channel, name: `${bot.subject}-${name}`, ...fields });

    // Buttons: the latest edit decides.
    const [kept, bare] = [
      await bot.send({ channel, text: 'a', buttons: [YES] }),
      await bot.send({ channel, text: 'b', buttons: [YES, UNDO] }),
    ];
    await bot.send({ channel, text: 'a2', kind: 'EDIT', target: kept, buttons: [UNDO] });
    await bot.send({ channel, text: 'b2', kind: 'EDIT', target: bare });
    const buttonsOf = async (fields) => (await from(bot, ann, channel, fields)).map(({ buttons }) => buttons);
    assert.deepEqual(
      [await buttonsOf(), await buttonsOf({ current: true })],
      [
        [[YES], [YES, UNDO], [UNDO], []],
        [[UNDO], []],
      ],
    );
    assertError(await ann.sendError({ channel, text: 'no bot', buttons: [YES] }), { reason: 'FORBIDDEN' });
    assertError(await ann.start('pressButton', { channel, sequence: kept, actionId: 'yes' }).error(), {
      reason: 'BUTTON_NOT_FOUND',
    });

    // A consumer of direct messages passes over a press, and any other sees it as such.
    const { channel: direct } = await ann.call('pressButton', { channel, sequence: kept, actionId: 'undo' });
    await ann.send({ channel: direct, text: 'chat' });
    const consumer = bot.start('consume', { inbox: true, direct: true });
    await consumer.received('chat');
    await until('the mark', async () => (await scene.mark(direct, bot.subject)) === 2);
    await consumer.cancel();
    assert.deepEqual(consumer.texts, ['chat']);
    assert.deepEqual((await bot.call('history', { channel: direct }))[0].interaction, {
      actionId: 'undo',
      value: 'v2',
      channelId: channel,
      sequence: kept,
    });

    const doomed = new Driver(driver.name);
    try {
      const commands = {
        ask: [
          { step: 'answer', text: 'asked' },
          { step: 'say', text: 'ready?', buttons: [YES] },
        ],
        confirm: [{ step: 'answer', text: 'sure?', buttons: [UNDO] }],
        fail: [{ step: 'fail' }],
        hang: [{ step: 'answer', text: 'begun' }, { step: 'hang' }],
        idle: [],
      };
      const presses = {
        yes: [{ step: 'update', text: 'done' }],
        undo: [
          { step: 'update', text: 'gone' },
          { step: 'say', text: 'undone' },
        ],
      };
      const app = await serve(
        bot,
        await doomed.connect(scene.cluster.running, { token: bot.token }),
        commands,
        presses,
        { withMessages: true },
      );

      const receipt = await run(ann, 'ask', { text: 'søren 张伟', messageId: 'once' });
      assert.deepEqual(await run(ann, 'ask', { text: 'søren 张伟', messageId: 'once' }), receipt);
      const question = await said(app, bot, ann, channel, 'ready?');
      assert.deepEqual([(await said(app, bot, ann, direct, 'asked')).about, question.buttons], [channel, [YES]]);
      const pressed = await bob.call('pressButton', { channel, sequence: question.sequence, actionId: 'yes' }); // in a new direct channel
      assert.equal((await said(app, bot, ann, channel, 'done')).target, question.sequence);
      assert.deepEqual(invocations(app), [
        {
          id: `${direct}/${receipt.sequence}`,
          user: ann.subject,
          channel,
          command: `${bot.subject}-ask`,
          text: 'søren 张伟',
        },
        {
          id: `${pressed.channel}/${pressed.sequence}`,
          user: bob.subject,
          channel,
          actionId: 'yes',
          value: 'v1',
          sequence: question.sequence,
        },
      ]);

      // The press of a private answer's button happens where that is shown.
      await run(ann, 'confirm');
      const { sequence } = await said(app, bot, ann, direct, 'sure?');
      await ann.call('pressButton', { channel: direct, sequence, actionId: 'undo' });
      await said(app, bot, ann, channel, 'undone');
      assert.equal((await said(app, bot, ann, direct, 'gone')).target, sequence);

      // A handler that hangs holds up only its own person, and one that fails nobody.
      await run(bob, 'hang');
      await said(app, bot, bob, pressed.channel, 'begun');
      const flood = numbered(2 * PAGE_MESSAGES + 1);
      for (const text of flood) await run(bob, 'idle', { text });
      await run(ann, 'fail');
      assert.equal((await said(app, bot, ann, direct, 'That did not work')).about, channel);
      await ann.send({ channel: direct, text: `@${bot.subject} direct` });
      await ann.send({ channel, text: `@${bot.subject} public` });
      await Promise.all(['direct', 'public'].map((word) => app.received(`@${bot.subject} ${word}`)));
      await until('the mark', async () => (await scene.unread(direct, bot.subject)).unread === '0');
      assert.deepEqual([app.messages.length, app.events.filter(({ failure }) => failure).length], [2, 1]);
      assert.equal(
        invocations(app).some(({ text }) => flood.includes(text)),
        false,
      );

      // After a crash, the unfinished command comes again, and its answer is not stored twice, even if a first call fails.
      await doomed.kill();
      const next = await serve(
        bot,
        bot,
        {
          hang: [
            { step: 'answer', text: 'begun' },
            { step: 'answer', text: 'ended' },
          ],
          idle: [],
        },
        {},
        { failFirst: true },
      );
      await next.until('the flood', () => invocations(next).at(-1)?.text === flood.at(-1));
      assert.deepEqual(
        invocations(next).flatMap(({ text }) => text ?? []),
        flood,
      );
      assert.deepEqual(
        (await from(bot, bob, pressed.channel)).map(({ text }) => text),
        ['begun', 'ended'],
      );

      // Without a handler of messages, the inbox is left alone.
      await ann.send({ channel, text: `@${bot.subject} unread` });
      const last = await run(ann, 'idle', { text: 'last' });
      await until('the mark', async () => (await scene.mark(direct, bot.subject)) === last.sequence);
      await next.cancel();
      assert.equal(
        (await scene.call('ListInbox', { readerId: bot.subject, unreadOnly: true })).items[0].text,
        `@${bot.subject} unread`,
      );
    } finally {
      await doomed.kill();
    }
  });

  scene.test(
    'an app uses layouts, threads, modals and a Home, and streams answers through lost responses',
    async (driver) => {
      const [ann, bot, channel] = [await createApp(driver), await createApp(driver), await scene.channel(['root'])];
      const call = (who, method, request) =>
        scene.stock.call(
          scene.stock.stubs.find((stub) => stub[method]),
          method,
          request,
          { metadata: { authorization: `Bearer ${who.token}` } },
        );
      const [botId, values] = [bot.subject, { b: { dish: 'soup' } }];
      const shortcuts = [
        { callbackId: 'file', name: 'File', isForMessage: true },
        { callbackId: 'new', name: 'New' },
      ];
      await call(bot, 'SetAppFeatures', { features: { hasHome: true, shortcuts } });
      const app = await serve(
        bot,
        bot,
        {
          menu: [
            { step: 'answer', layout: layoutOf('yours', DISH) },
            { step: 'say', layout: layoutOf('ours') },
          ],
        },
        {
          dish: [
            { step: 'update', layout: layoutOf('chosen') },
            { step: 'say', text: 'ordered' },
            { step: 'open', layout: modalOf('first') },
          ],
          first: [{ step: 'respond', text: 'UPDATE', layout: modalOf('last') }],
          last: [
            { step: 'respond', text: 'CLOSE' },
            { step: 'answer', text: 'thanks' },
          ],
          file: [{ step: 'open', layout: modalOf('picky') }],
          picky: [{ step: 'respond', text: 'REJECT', layout: { b: 'Sold out' } }],
          home_opened: [{ step: 'home', layout: { type: 'home', ...layoutOf('welcome') } }, { step: 'fail' }],
        },
        { types: ['element', 'view_submission', 'message_shortcut', 'home_opened'] },
      );
      const shown = (request, word) =>
        app.until(word, async () =>
          (await call(ann, 'GetViews', request)).views.find(({ content, errors }) => (content + errors).includes(word)),
        );
      const submit = async (trigger, name) =>
        call(ann, 'UseView', {
          viewId: (await shown({ trigger }, name)).viewId,
          operation: 'SUBMIT',
          values: JSON.stringify(values),
        });

      // The replies to a command stay in its thread, and so do those to an element of its private answer.
      const { channelId: direct } = await call(ann, 'RunCommand', {
        channelId: channel,
        name: `${botId}-menu`,
        threadSequence: 1,
      });
      const [yours, ours] = [await said(app, bot, ann, direct, 'yours'), await said(app, bot, ann, channel, 'ours')];
      assert.deepEqual(
        [yours.about, yours.aboutThread, JSON.parse(yours.layout), ours.thread],
        [channel, 1, layoutOf('yours', DISH), 1],
      );
      const trigger = await call(ann, 'UseElement', {
        channelId: direct,
        sequence: yours.sequence,
        blockId: 'b',
        actionId: 'dish',
        values: JSON.stringify(values),
      });
      assert.equal((await said(app, bot, ann, channel, 'ordered')).thread, 1);
      assert.match((await from(bot, ann, direct, { current: true }))[0].layout, /chosen/);
      await submit(trigger, 'first');
      await submit(trigger, 'last');
      await said(app, bot, ann, direct, 'thanks');
      assert.deepEqual((await call(ann, 'GetViews', { trigger })).views, []);
      const filed = await call(ann, 'RunShortcut', { botId, callbackId: 'file', channelId: channel, sequence: 1 });
      await submit(filed, 'picky');
      await shown({ trigger: filed }, 'Sold out');

      // No type reaches the handler of presses. The person hears of a failure only if they wait for the app.
      await call(ann, 'OpenHome', { botId, isMessages: true });
      await call(ann, 'OpenHome', { botId });
      await shown({ botId }, 'welcome');
      await call(ann, 'RunShortcut', { botId, callbackId: 'new' });
      await call(ann, 'RunCommand', {
        channelId: direct,
        name: `${botId}-menu`,
        threadSequence: (await said(app, bot, ann, direct, 'thanks')).sequence,
      });
      const { thread } = await said(app, bot, ann, direct, 'ours');
      assert.deepEqual(
        (await from(bot, ann, direct)).slice(3).map((each) => [each.text.slice(0, 4), each.thread ?? 0]),
        [
          ['That', 0],
          ['your', thread],
          ['ours', thread],
        ],
      );
      assert.deepEqual(
        invocations(app)
          .slice(1, -1)
          .map((each) => [each.type, each.callback ?? each.quoted, each.values ?? {}]),
        [
          ['element', undefined, values],
          ['view_submission', 'first', values],
          ['view_submission', 'last', values],
          ['message_shortcut', 'root', {}],
          ['view_submission', 'picky', values],
          ['home_opened', undefined, {}],
        ],
      );
      assert.equal(app.events.filter(({ failure }) => failure).length, 2);
      await app.cancel();

      const agent = await scene.connectByRelay(driver, { token: bot.token });
      const begin = async () => ({ channel, sequence: await agent.send({ channel, text: 'wait', isStreaming: true }) });
      const latest = async (current) => (await from(bot, ann, channel, { current })).at(-1);
      const [answer, pieces] = [await begin(), numbered(40).map((word) => `${word}${'ø'.repeat(500)}`)];
      assert.ok((await latest(true)).isStreaming);
      agent.relay.mute();
      const streaming = agent.start('streamAnswer', { ...answer, pieces: ['', ...pieces], layout: layoutOf('footer') });
      await until(
        'a piece',
        async () =>
          (await call(ann, 'ReadStreams', { channelId: channel, cursors: [{ sequence: answer.sequence }] })).updates[0]
            .text !== 'wait',
      );
      agent.relay.cut();
      assert.deepEqual(await streaming.result(), { isComplete: true });
      assert.deepEqual(await agent.call('streamAnswer', { ...answer, pieces: ['again'] }), {});
      const { text, editor, isStreaming } = await latest(true);
      assert.deepEqual(
        [text, editor, isStreaming, (await latest()).isStreamEnd],
        [`${pieces.join('')}\nfooter`, undefined, undefined, true],
      );

      // Whatever fails, the answer ends with the text so far.
      for (const [fields, reason] of [
        [{ pieces: ['so ', 'far', 'fail'] }],
        [{ pieces: ['so far'], layout: { blocks: 1 } }, 'INVALID_FIELD'],
      ]) {
        assertError(await agent.start('streamAnswer', { ...(await begin()), ...fields }).error(), { reason });
        assert.equal((await latest()).text, 'so far');
      }
      assertError(
        await agent.start('streamAnswer', { ...(await begin()), pieces: numbered(20).fill('x'.repeat(16384)) }).error(),
        { reason: 'PAYLOAD_TOO_LARGE' },
      );
      assert.ok((await latest()).isStreamEnd);
    },
  );

  scene.test('no consumer marks the commands of an app as read', async (driver) => {
    const [ann, channel] = [await scene.connect(driver), await scene.channel()];
    for (const kind of [{}, { inbox: true }, { inbox: true, direct: true }]) {
      const bot = await createApp(driver);
      const connect = () => scene.connect(driver, { subject: bot.subject, token: bot.token });
      const early = bot.start('consume', kind);
      await ann.send({ channel, text: `@${bot.subject} first` });
      await early.received(`@${bot.subject} first`);

      const app = await serve(bot, await connect(), { idle: [] });
      const headers = { authorization: `Bearer ${bot.token}` };
      await app.until(
        'its claim',
        async () =>
          (
            await scene.stock.call(
              scene.stock.stubs.find((stub) => stub.ListPreferences),
              'ListPreferences',
              {},
              { metadata: headers },
            )
          ).preferences.length === 1,
      );
      await app.cancel();
      const { channel: direct } = await ann.call('runCommand', {
        channel,
        name: `${bot.subject}-idle`,
        text: 'waiting',
      });
      await ann.send({ channel: direct, text: `@${bot.subject} chat` });
      for (const consumer of [early, bot.start('consume', { ...kind, fromNow: true })])
        assertError(await consumer.error(), { reason: 'SERVED_BY_APP' });
      const next = await serve(bot, await connect(), { idle: [] });
      await next.until('the command', () => invocations(next).at(-1)?.text === 'waiting');
      await next.cancel();
    }
  });
});

describe('apps in an outage', () => {
  const scene = new Scene({ size: 3, extra: '  accounts: {enabled: true}' });

  test('an app that starts without a quorum registers its commands once there is one', async () => {
    const { cluster } = scene;
    const leader = await cluster.leader();
    const bots = new Map();
    await scene.each(async (driver) => {
      const subject = scene.name('app');
      await scene.call('CreateBot', { userId: subject, roles: ['member'] });
      await scene.call('SetCommands', { botId: subject });
      const { token } = await scene.call('CreateToken', { userId: subject, name: 'test' });
      bots.set(driver, await scene.connect(driver, { nodes: [leader], subject, token, timeoutMs: 2000 }));
      await bots.get(driver).call('channels', { timeoutMs: 30000 });
    });
    const followers = cluster.nodes.filter((node) => node !== leader);
    await Promise.all(followers.map(({ process }) => process.pause()));
    const apps = [...bots.values()].map((bot) =>
      bot.start('serve', { commands: [{ name: bot.subject }], scripts: { [bot.subject]: [] } }),
    );
    // These take longer than the deadline of an app's first attempt.
    await Promise.all([...bots.values()].map((bot) => bot.start('channels', { timeoutMs: 4000 }).error()));
    for (const { process } of followers) process.resume();
    await cluster.leader();
    for (const app of apps)
      await app.until('the commands', async () => (await scene.call('ListCommands')).commands.length === apps.length);
    await scene.each(async (driver) => {
      // Commands that were stored late would be listed even if the app had ended.
      const name = bots.get(driver).subject;
      await (await scene.connect(driver)).call('runCommand', { channel: await scene.channel(), name });
      const app = apps[[...bots.keys()].indexOf(driver)];
      await app.until('the command', () => app.events.some(({ invocation }) => invocation));
      await app.cancel();
    });
  });
});
