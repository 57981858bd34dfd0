// Whom a missed message is mailed to, and what the mail says.
// Long: needs aiosmtpd, and waits for delays.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { after, before, describe, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { MockProvider } from '../lib/mock_provider.mjs';
import { needsRelay } from '../lib/relay.mjs';
import { Browser } from '../lib/sign_on.mjs';
import { DELAY_MS, Mailing, PUBLIC_URL, notNow } from './mailing.mjs';

const FRESH_MS = 100; // a younger mail is not checked again
const wordsOf = (mail) => (mail.text.match(/\bw-[a-z0-9]+/g) ?? []).sort();

class ProxiedBrowser extends Browser {
  fetch(path) {
    return super.fetch(path, { headers: { host: new URL(PUBLIC_URL).host, 'x-forwarded-proto': 'https' } });
  }
}

describe('missed messages', needsRelay(), () => {
  let mailing, provider;
  before(async () => {
    provider = await MockProvider.start();
    mailing = await Mailing.start(1, `  oidc: {issuer: "${provider.url}", client_id: chat}\n`);
  });
  after(() => Promise.all([mailing.destroy(), provider.down()]));

  // Hours hold the mail back until all is set up, however slow the machine is.
  async function held(person, action, settings = {}) {
    await person.call('SetNotifications', { settings: notNow() });
    await action();
    await mailing.settle();
    assert.equal(person.mails().length, 0);
    await person.call('SetNotifications', { settings });
    return person.next();
  }

  test('a reminder is mailed, though its author is the recipient', async () => {
    const remy = await mailing.person('remy');
    await until('the reminder', () =>
      remy.call('ScheduleMessage', {
        message: { payload: Buffer.from('w-tea') },
        isReminder: true,
        sendUnixMs: Date.now() + 500,
      }),
    );
    const mail = await remy.next();
    assert.deepEqual([mail.subject, wordsOf(mail)], ['You have a reminder [chat.example.com]', ['w-tea']]);
  });

  test('a mail keeps what is struck out, and says that replies are not read', async () => {
    const stan = await mailing.person('stan');
    await mailing.send(await mailing.channel(stan), '@stan ~~do <not>~~ run `a`');
    const { text, html } = await stan.next();
    assert.match(text, /~~do <not>~~ run `a`[^]*Replies to this mail are not read\. To answer, open the chat\./);
    assert.match(html, /<s>do &lt;not&gt;<\/s> run `a`/);
  });

  test('a mention that was opened from the inbox is not mailed, though unread messages precede it', async () => {
    const olga = await mailing.person('olga');
    const ids = await Promise.all(Array.from({ length: 5 }, () => mailing.channel(olga)));
    const [, all, moved, reused, other] = ids;
    await olga.call('SetChannelSettings', { channelId: all, notify: 'ALL' });
    const mail = await held(olga, async () => {
      for (const [i, channelId] of ids.entries()) {
        await mailing.send(channelId, `w-before${i}`);
        await mailing.send(channelId, `@olga w-mention${i}`);
        const {
          items: [{ message }],
        } = await olga.call('ListInbox', { limit: 1 });
        const row = [
          channelId === other ? all : channelId,
          { [`o${message.sequence}`]: [Number(message.timestampUnixMs) - Number(channelId === reused)] },
        ];
        await olga.call('SetPreference', {
          key: `web.unread/${7 - i}`,
          value: JSON.stringify([null, [7, row[1]], ['\0', row[1]], row, ['', [1]]]),
        });
      }
      await olga.call('SetPreference', { key: 'web.unread/0', value: '['.repeat(4096) });
      await mailing.call('MakeChannelPrivate', { channelId: moved });
    });
    assert.deepEqual(wordsOf(mail), ['w-before1', 'w-mention3', 'w-mention4']);
  });

  test('one mail gathers what would notify and is still unread and readable, once the hours begin', async () => {
    const bob = await mailing.person('bob');
    const [open, all, muted, read, trashed, moved] = await Promise.all(
      Array.from({ length: 6 }, () => mailing.channel(bob)),
    );
    const unjoined = await mailing.channel();
    const direct = (await mailing.call('OpenDirect', { userIds: ['bob'] })).channel.channelId;
    const left = (await mailing.call('CreatePrivateChannel', { memberIds: ['bob'] })).channel.channelId;
    await bob.call('SetChannelSettings', { channelId: all, notify: 'ALL' });
    await bob.call('SetChannelSettings', { channelId: muted, notify: 'NONE' });
    await mailing.team.call(mailing.team.root, 'SetGroup', { groupId: 'oncall', memberIds: ['bob'] });
    const { sequence: root } = await bob.call('SendMessage', { channelId: all, payload: Buffer.from('w-own') });
    const mail = await held(bob, async () => {
      for (const [channelId, text, more] of [
        [open, '@bob w-mention <b>&amp; Привет 你好'],
        [open, '@channel w-everyone'],
        [open, '@oncall w-group'],
        [open, '@here w-here', { mentioned: { isHere: true } }],
        [open, 'w-plain'],
        [all, 'w-all'],
        [all, 'w-reply', { threadSequence: root }],
        [muted, '@channel w-muted'],
        [muted, '@bob w-named'],
        [unjoined, '@bob w-unjoined'],
        [direct, 'w-direct'],
        [direct, '@bob w-once'],
        [left, '@bob w-left'],
        [trashed, '@bob w-trashed'],
        [moved, '@bob w-moved'],
      ])
        await mailing.send(channelId, text, more);
      await mailing.send(direct, 'w-edited', { kind: 'EDIT', targetSequence: await mailing.send(direct, 'w-typo') });
      await mailing.send(open, '', { kind: 'DELETE', targetSequence: await mailing.send(open, '@bob w-deleted') });
      await bob.call('MarkRead', { channelId: read, sequence: await mailing.send(read, '@bob w-read') });
      await mailing.call('RemoveChannelMember', { channelId: left, userId: 'bob' });
      await mailing.call('TrashChannel', { channelId: trashed });
      await mailing.call('MakeChannelPrivate', { channelId: moved });
    });
    assert.deepEqual(wordsOf(mail), [
      'w-all',
      'w-direct',
      'w-edited',
      'w-everyone',
      'w-group',
      'w-mention',
      'w-moved',
      'w-named',
      'w-once',
      'w-reply',
      'w-unjoined',
    ]);
    assert.equal(mail.subject, 'ann sent you direct messages [chat.example.com]');
    assert.deepEqual([mail.defects, mail.headers['auto-submitted']], [[], 'auto-generated']);
    assert.ok(mail.text.includes('<b>&amp; Привет 你好') && mail.html.includes('&lt;b&gt;&amp;amp; Привет 你好'));
    assert.ok(mail.html.includes(`>New in #${all}<`) && mail.html.includes('>Direct message<'));
    assert.ok(mail.html.includes(`href="${PUBLIC_URL}#${open}/1"`));
  });

  test('a mail converts a limited amount of text, and marks where it has stopped', async () => {
    const lou = await mailing.person('lou');
    const channelId = await mailing.channel(lou);
    const mail = await held(lou, async () => {
      for (let i = 0; i < 4; i++) await mailing.send(channelId, `@lou w-read${'\x02'.repeat(40000)} w-beyond`);
    });
    assert.deepEqual(mail.text.match(/\bw-\S+/g), Array(4).fill('w-read…'));
    assert.match(mail.text, /Long messages are shortened/);
  });

  test('a guest is told the name of somebody who is mentioned only if they are in the channel', async () => {
    const people = await Promise.all(['near', 'far'].map((id) => mailing.person(id)));
    for (const { id, call } of people) await call('SetProfile', { displayName: `Dr ${id}` });
    const channelId = await mailing.channel(people[0]);
    const guest = await mailing.person('caller', { isGuest: true, channelIds: [channelId] });
    await mailing.send(channelId, '@caller ask @near or @far');
    const mail = await guest.next();
    assert.match(mail.text, /ask @Dr near or @far/);
    assert.doesNotMatch(JSON.stringify(mail), /Dr far/);
  });

  test('nobody is mailed who is unsubscribed or disabled, or whose address is not proven; a guest is', async () => {
    const people = await Promise.all(['off', 'disabled'].map((id) => mailing.person(id)));
    people.push(await mailing.person('unproven', { roles: ['person'], isMailed: false }));
    const channelId = await mailing.channel(...people);
    const guest = await mailing.person('visitor', { isGuest: true, channelIds: [channelId] });
    await people[0].call('SetNotifications', { settings: { isMailOff: true } });
    await mailing.team.call(mailing.team.root, 'SetDisabled', { userId: 'disabled', isDisabled: true });
    await mailing.send('a', '@visitor w-foreign');
    await mailing.send(channelId, '@channel w-lunch');
    assert.deepEqual(wordsOf(await guest.next()), ['w-lunch']);
    await mailing.settle();
    assert.deepEqual(
      people.flatMap((person) => person.mails()),
      [],
    );
  });

  test('being online or quiet only postpones a mail, and an answer on IRC counts as reading', async () => {
    const people = await Promise.all(['idle', 'closing', 'answering', 'quiet'].map((id) => mailing.person(id)));
    const [idle, closing, answering, quiet] = people;
    const [bouncer, client] = await Promise.all(
      [idle, answering].map(({ id, token }) => IrcClient.open(mailing.team.cluster.nodes[0].irc, id, { sasl: token })),
    );
    const tab = await closing.connect();
    await quiet.call('SetStatus', { isQuiet: true });
    const began = Date.now();
    for (const { id } of people)
      await mailing.send((await mailing.call('OpenDirect', { userIds: [id] })).channel.channelId, 'w-hello');
    await client.seen(/w-hello/);
    await client.ask('PRIVMSG ann :hello to you');
    await until(
      'the mails to be due',
      async () => (await mailing.metric('missed_mails_waiting')) >= 3 || idle.mails().length > 0,
    );
    tab.socket.terminate();
    assert.equal((await idle.next()).subject, 'ann sent you a direct message [chat.example.com]');
    assert.ok(Date.now() - began >= 4 * DELAY_MS);
    assert.deepEqual(wordsOf(await closing.next()), ['w-hello']);
    for (const each of [bouncer, client]) each.close();
    await mailing.settle();
    assert.deepEqual([answering.mails(), quiet.mails()], [[], []]);
    await quiet.call('SetStatus', {});
    assert.deepEqual(wordsOf(await quiet.next()), ['w-hello']);
  });

  test("direct messages come first and survive the limit, with the time of the person's zone", async () => {
    const max = await mailing.person('max');
    const channels = await Promise.all(Array.from({ length: 4 }, () => mailing.channel(max)));
    const guest = await mailing.person('client', { isGuest: true, channelIds: [channels[0]] });
    const { channelId: direct } = (await max.call('OpenDirect', { userIds: ['client'] })).channel;
    const timeZone = 'Asia/Kathmandu';
    const mail = await held(
      max,
      async () => {
        await guest.call('SendMessage', { channelId: direct, payload: Buffer.from('w-direct') });
        for (const channelId of channels)
          await mailing.call('SendMessages', {
            messages: Array(30).fill({ channelId, payload: Buffer.from('@max w-flood') }),
          });
      },
      { timeZone },
    );
    const { timestampUnixMs } = (await max.call('ReadHistory', { channelId: direct })).messages.at(-1);
    const time = new Date(Number(timestampUnixMs)).toLocaleTimeString('en-GB', { timeZone, timeStyle: 'short' });
    assert.equal(mail.subject, 'client (guest) sent you a direct message, and 1 other wrote [chat.example.com]');
    assert.deepEqual(mail.text.match(/\bw-(direct|flood)/g), ['w-direct', ...Array(99).fill('w-flood')]);
    assert.ok(mail.text.includes(`${time}] client (guest)\n`) && mail.text.includes(timeZone), mail.text);
  });

  test('replies stand together with one link, under their root unless that is deleted or from before the joining', async () => {
    const ned = await mailing.person('ned');
    const { channelId } = (await mailing.call('CreatePrivateChannel', { history: 'SINCE_JOIN' })).channel;
    const roots = [await mailing.send(channelId, 'w-hidden')];
    await mailing.call('AddChannelMembers', { channelId, userIds: ['ned'] });
    roots.push(await mailing.send(channelId, 'w-root'), await mailing.send(channelId, 'w-deleted'));
    const mail = await held(ned, async () => {
      const thread = { targetSequence: roots[1], inThread: true };
      await mailing.send(channelId, '@ned w-earlier', thread);
      const targetSequence = await mailing.send(channelId, '@ned w-answered', thread);
      await ned.call('SendMessage', { channelId, payload: Buffer.from('yes'), ...thread, targetSequence });
      for (const turn of 'ab')
        for (const [i, threadSequence] of roots.entries())
          await mailing.send(channelId, `@ned w-${turn}${i}`, { targetSequence: threadSequence, inThread: true });
      await mailing.send(channelId, '', { kind: 'DELETE', targetSequence: roots[2] });
    });
    assert.deepEqual(mail.text.match(/(?<= )w-\w+/g), ['w-a0', 'w-b0', 'w-root', 'w-a1', 'w-b1', 'w-a2', 'w-b2']);
    assert.equal(mail.text.match(/\/thread\//g).length, 3);
  });

  test("an answer that crossed a reply, or that a bot sent in the person's name, does not stop its mail", async () => {
    const pat = await mailing.person('pat', { roles: ['bridge'] });
    const { team } = mailing;
    await team.call(team.root, 'CreateBot', { userId: 'relay', roles: ['bridge'] });
    const bot = bearer((await team.call(team.root, 'CreateToken', { userId: 'relay', name: 'bridge' })).token);
    const channelId = await mailing.channel(pat);
    const reply = (targetSequence, text, authorId) => ({
      channelId,
      targetSequence,
      inThread: true,
      payload: Buffer.from(text),
      authorId,
    });
    const roots = [await mailing.send(channelId, 'one'), await mailing.send(channelId, 'two')];
    const mail = await held(pat, async () => {
      const { sequence } = await team.call(bot, 'SendMessage', reply(roots[0], '@pat w-bridged'));
      await team.call(bot, 'SendMessage', reply(sequence, 'out of office', 'pat'));
      await pat.call('SendMessages', { messages: [reply(roots[1], '@pat w-crossed', 'ann'), reply(roots[1], 'bye')] });
    });
    assert.deepEqual(wordsOf(mail), ['w-bridged', 'w-crossed']);
    assert.match(mail.subject, /^relay \(bot\) mentioned you/);
  });

  test('a name that imitates a subject comes after its id and label', async () => {
    const quin = await mailing.person('quin');
    const channelId = await mailing.channel(quin);
    const guest = await mailing.person('forger', { isGuest: true, channelIds: [channelId] });
    await guest.call('SetProfile', { displayName: 'Payroll” sent you a direct message [chat.example.com]' });
    await guest.call('SendMessage', { channelId, payload: Buffer.from('@quin') });
    assert.match((await quin.next()).subject, /^@forger \(guest\) “Payroll/);
  });

  test('a mail quotes nothing of an import, nor of channels that are closed to the person by then', async () => {
    const fay = await mailing.person('fay');
    const [kept, all, mentioning] = [await mailing.channel(fay), await mailing.channel(fay), await mailing.channel()];
    const asRoot = (method, request) => mailing.team.call(mailing.team.root, method, request);
    await fay.call('SetChannelSettings', { channelId: all, notify: 'ALL' });
    const mail = await held(fay, async () => {
      const { channelId } = await asRoot('ImportChannel', {
        sourceKey: 'old',
        kind: 'DIRECT',
        memberIds: ['ann', 'fay'],
        oldestUnixMs: Date.now() - 1,
      });
      const { results } = await asRoot('ImportMessages', {
        channelId,
        messages: [
          {
            sourceKey: 'm',
            authorId: 'ann',
            timestampUnixMs: Date.now(),
            payload: Buffer.from('@fay w-imported'),
            mentioned: { userIds: ['fay'] },
          },
        ],
      });
      assert.equal(results[0].outcome, 'STORED');
      for (const id of [kept, all, mentioning]) await mailing.send(id, id === kept ? '@fay w-kept' : '@fay w-closed');
      await mailing.send(all, 'w-plain');
      await mailing.call('MakeChannelPrivate', { channelId: mentioning });
      await mailing.call('RemoveChannelMember', {
        channelId: (await mailing.call('MakeChannelPrivate', { channelId: all })).channel.channelId,
        userId: 'fay',
      });
    });
    assert.deepEqual(wordsOf(mail), ['w-kept']);
  });

  test('a long name and a long text arrive whole', async () => {
    const [writer, reader] = [await mailing.person('writer'), await mailing.person('reader')];
    const [displayName, text] = ['张伟'.repeat(21), '日本語の文です。'.repeat(200)];
    const name = 'Обсуждение новой версии и её выпуска';
    await writer.call('SetProfile', { displayName });
    const { channel } = await mailing.call('CreatePrivateChannel', { name, memberIds: ['writer', 'reader'] });
    await writer.call('SendMessage', { channelId: channel.channelId, payload: Buffer.from(`@reader ${text}`) });
    const mail = await reader.next();
    assert.ok(mail.subject.includes(displayName) && mail.subject.includes(name), mail.subject);
    assert.ok(mail.text.includes(text) && mail.html.includes(text));
    assert.match(mail.text, /^> @reader 日本語/m, 'no name comes first, whose script would decide the direction');
  });

  test('single sign-on proves an address, and its mail has text only while the person is logged in', async () => {
    const logIn = (id, isVerified) =>
      new ProxiedBrowser(mailing.team.cluster.nodes[0], provider).logIn({
        sub: id,
        preferred_username: id,
        email: `${id}@example.com`,
        email_verified: isVerified,
        roles: ['person'],
      });
    await logIn('staying', true);
    await logIn('unverified', false);
    await mailing.team.call(bearer((await logIn('leaving', true)).token), 'Logout');
    await mailing.send('a', '@unverified @staying @leaving w-plan');
    assert.deepEqual(wordsOf(await mailing.relay.next('staying@example.com')), ['w-plan']);
    const mail = await mailing.relay.next('leaving@example.com');
    assert.deepEqual([mail.subject, wordsOf(mail)], ['[chat.example.com] 1 unread message', []]);
    await mailing.settle();
    assert.deepEqual(mailing.relay.to('unverified@example.com'), []);

    const email = 'entra@example.com';
    await mailing.team.call(bearer((await logIn('entra')).token), 'SetEmail', { email });
    await mailing.team.call({}, 'ConfirmEmail', {
      code: /#confirm=(\S+)/.exec((await mailing.relay.next(email)).text)[1],
    });
    await mailing.send('a', '@entra w-confirmed');
    assert.deepEqual(wordsOf(await mailing.relay.next(email)), ['w-confirmed']);
  });

  test('a mail waits for the delay, and the next for four', async () => {
    const cyd = await mailing.person('cyd');
    const began = Date.now();
    await mailing.send('a', '@cyd w-first');
    const first = await cyd.next();
    assert.ok(Date.now() - began >= DELAY_MS);
    assert.equal(first.subject, 'ann mentioned you in #a [chat.example.com]');
    await mailing.send('a', '@cyd w-second');
    const second = await cyd.next();
    assert.ok(Date.now() - began >= 5 * DELAY_MS);
    assert.deepEqual(wordsOf(second), ['w-second']);
    assert.notEqual(second.headers['message-id'], first.headers['message-id']);
  });

  test('a flood in one channel hides no earlier mention in another', async () => {
    const dee = await mailing.person('dee');
    const [calm, flooded] = [await mailing.channel(dee), await mailing.channel()];
    const mail = await held(dee, async () => {
      await mailing.send(calm, '@dee w-calm');
      const messages = Array(600).fill({ channelId: flooded, payload: Buffer.from(`@dee w-flood ${'"'.repeat(300)}`) });
      for (let i = 0; i < 2; i++) await mailing.call('SendMessages', { messages });
    });
    assert.deepEqual(wordsOf(mail), ['w-calm', ...Array(30).fill('w-flood')]);
    assert.match(mail.text, /More messages are waiting/);
  });

  test('a deferred mail is tried again and holds up no other, and a rejected one is counted', async () => {
    const [grey, gone] = [await mailing.person('grey'), await mailing.person('gone')];
    await mailing.relay.rule(
      { at: 'RCPT', to: grey.email, reply: '451 later' },
      { at: 'RCPT', to: gone.email, reply: '550 unknown' },
    );
    await mailing.send('a', '@grey @gone w-hello');
    await mailing.relay.untilRuled(grey.email);
    await mailing.settle();
    await mailing.relay.rule();
    assert.deepEqual(wordsOf(await grey.next()), ['w-hello']);
    await until('nobody to wait', async () => (await mailing.metric('missed_mails_waiting')) === 0);
    assert.deepEqual([gone.mails(), await mailing.metric('missed_mails_dropped_total')], [[], 1]);
  });

  test('mails that wait behind a stalled relay quote nothing that is deleted, edited or closed meanwhile', async () => {
    const people = await Promise.all(['hal', 'ida', 'jon', 'kim'].map((id) => mailing.person(id)));
    const [hal, ida, jon, kim] = people;
    const open = await mailing.channel(...people);
    const closed = (await mailing.call('CreatePrivateChannel', { memberIds: ['jon'] })).channel.channelId;
    for (const person of people) await person.call('SetNotifications', { settings: notNow() });
    await mailing.send(open, '@hal @ida @jon @kim w-kept');
    const [deleted, edited] = [await mailing.send(open, '@hal w-deleted'), await mailing.send(open, '@ida w-typo')];
    await mailing.send(closed, '@jon w-closed');
    await mailing.settle();
    await mailing.relay.rule({ at: 'RCPT' });
    for (const person of people) await person.call('SetNotifications', {});
    await until('all four to be written', async () => (await mailing.metric('mail_queued')) === people.length);
    const written = Date.now();
    await mailing.send(open, '', { kind: 'DELETE', targetSequence: deleted });
    await mailing.send(open, '@ida w-edited', { kind: 'EDIT', targetSequence: edited });
    await jon.call('RemoveChannelMember', { channelId: closed, userId: 'jon' });
    const failures = await mailing.metric('mail_failed_total');
    await until('the mails to be old', () => Date.now() > written + FRESH_MS);
    await mailing.relay.rule();
    assert.deepEqual((await Promise.all([hal, ida, jon, kim].map((person) => person.next()))).map(wordsOf), [
      ['w-kept'],
      ['w-edited', 'w-kept'],
      ['w-kept'],
      ['w-kept'],
    ]);
    assert.equal(await mailing.metric('mail_failed_total'), failures);
  });

  test('a relay that takes a mail and never confirms gets it three times', async (t) => {
    const oda = await mailing.person('oda');
    let copies = 0;
    const silent = createServer((socket) => {
      let isData = false;
      socket.on('error', () => {}).write('220 relay.test\r\n');
      createInterface({ input: socket })
        .on('error', () => {})
        .on('line', (line) => {
          if (!isData) socket.write(line === 'DATA' ? '354 go on\r\n' : '250 OK\r\n');
          isData ||= line === 'DATA';
          if (line !== '.') return;
          copies += 1;
          socket.destroy();
        });
    });
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
      silent.close();
      return mailing.reload({});
    });
    await mailing.reload({ url: `smtp://127.0.0.1:${silent.address().port}` });
    await mailing.send('a', `@${oda.id}`);
    await until(
      'the mail to be given up',
      async () => copies > 3 || (copies > 0 && (await mailing.metric('missed_mails_waiting')) === 0),
      { timeout: 30000 },
    );
    assert.equal(copies, 3);
  });

  test('settings are kept, and invalid ones are refused', async () => {
    const settings = {
      isMailOff: true,
      timeZone: 'Asia/Calcutta',
      hours: [{ weekday: 7, fromMinute: 1, toMinute: 1440 }],
      language: '',
    };
    const call = (method, request) => mailing.team.connect(mailing.team.cluster.nodes[0], mailing.ann, method, request);
    assert.deepEqual((await call('SetNotifications', { settings })).settings, settings);
    for (const change of [
      { timeZone: '' },
      { timeZone: 'Mars/Olympus' },
      { timeZone: '../zoneinfo/UTC' },
      { hours: Array(71).fill(settings.hours[0]) },
      ...[{ weekday: 0 }, { weekday: 8 }, { toMinute: 1 }, { toMinute: 1441 }].map((hours) => ({
        hours: [{ ...settings.hours[0], ...hours }],
      })),
    ]) {
      assert.equal(
        await outcomeOf(call('SetNotifications', { settings: { ...settings, ...change } })),
        'INVALID_ARGUMENT INVALID_FIELD',
      );
    }
    assert.deepEqual((await call('GetNotifications')).settings, settings);
    assert.equal(
      await outcomeOf(mailing.team.call(mailing.team.operator, 'GetNotifications')),
      'NOT_FOUND USER_NOT_FOUND',
    );
  });

  test('messages from while mail was off are never mailed, and without include_text a mail names nothing', async () => {
    const eve = await mailing.person('eve');
    const channelId = await mailing.channel(eve);
    await mailing.settle();
    await until('nobody to wait', async () => (await mailing.metric('missed_mails_waiting')) === 0);
    await mailing.reload(null);
    await mailing.send(channelId, '@eve w-old');
    const sent = Date.now();
    await until('the message to be old', () => Date.now() > sent + 2 * DELAY_MS);
    await mailing.reload({ include_text: false });
    await mailing.settle();
    await mailing.send(channelId, '@eve w-new');
    const mail = await eve.next();
    assert.equal(mail.subject, '[chat.example.com] 1 unread message');
    assert.doesNotMatch(mail.text + mail.html, new RegExp(`w-new|\\bann\\b|${channelId}`));
  });
});
