// Mail about missed messages, when the relay's daily quota ends in the middle of it.
// Long: needs aiosmtpd, and waits for its pauses.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { needsRelay } from '../lib/relay.mjs';
import { Mailing } from './mailing.mjs';

const PEOPLE = 20; // more than the mailer gets at once
const CONNECTIONS = 2;

test('a daily quota loses no mail, and the attempts back off', needsRelay(), async (t) => {
  const mailing = await Mailing.start(1);
  t.after(() => mailing.destroy());
  const {
    relay,
    team: { cluster },
  } = mailing;
  const people = [];
  for (let i = 0; i < PEOPLE; i++) people.push(await mailing.person(`person${i}`));
  await relay.behave({ profile: 'google', quota: 2 });
  const began = Date.now();
  await mailing.send('a', people.map(({ id }) => `@${id}`).join(' '));
  await until('a second round of attempts', () => relay.ruled.length > CONNECTIONS);
  await relay.behave();
  const rounds = 1 + Math.log2(1 + (Date.now() - began) / 1000); // the pause doubles from 1 s
  assert.ok(relay.ruled.length <= CONNECTIONS * rounds, `${relay.ruled.length} attempts`);
  await until(
    'only the refused to wait',
    async () => (await mailing.metric('missed_mails_waiting')) <= relay.ruled.length,
  );
  assert.equal(await mailing.metric('missed_mails_dropped_total'), 0);

  // They would wait for 15 minutes, but a new leader tries at once.
  await cluster.kill(0);
  cluster.startNode(0);
  await Promise.all(people.map((person) => person.next()));
  for (const person of people)
    assert.equal(new Set(person.mails().map(({ headers }) => headers['message-id'])).size, 1);
});

test('missed_per_day leaves the quota to a reset, and loses no mail', needsRelay(), async (t) => {
  const mailing = await Mailing.start(1);
  t.after(() => mailing.destroy());
  const { relay, team } = mailing;
  const people = [];
  for (let i = 0; i < 4; i++) people.push(await mailing.person(`person${i}`));
  const forgetful = await mailing.person('vic');
  await mailing.reload({ missed_per_day: 8 });
  await relay.behave({ profile: 'google', quota: 3 });
  await mailing.send('a', people.map(({ id }) => `@${id}`).join(' '));
  await team.cluster.nodes[0].process.event('missed_mail_limited');
  await until('a quarter to be sent', async () => (await mailing.metric('missed_mails_waiting')) === 2);
  await team.call({}, 'RequestPasswordReset', { login: 'vic' });
  assert.match((await relay.next(forgetful.email)).text, /#invite=/);
  assert.deepEqual(relay.ruled, []);

  await relay.behave();
  await mailing.reload({});
  await Promise.all(people.map((person) => person.next()));
});

test(
  "mail beyond the share of an author and their hooks waits, and leaves with another author's",
  needsRelay(),
  async (t) => {
    const mailing = await Mailing.start(1);
    t.after(() => mailing.destroy());
    const [bob, cyd] = [await mailing.person('bob'), await mailing.person('cyd')];
    const channelId = await mailing.channel(bob, cyd);
    const { path } = await mailing.call('CreateIncomingHook', { channelId, name: 'ci' });
    const post = (content) => mailing.call('PostToHook', { secret: path.split('/').at(-1), content });
    await mailing.reload({ missed_per_day: 16 }); // an author gets one further mail at once
    await mailing.send(channelId, '@bob first');
    assert.match((await bob.next()).text, /UTC\. Save your time zone/);
    await post('@bob second');
    await bob.next();
    await mailing.send(channelId, '@bob third');
    await post('@bob fourth');
    await mailing.team.cluster.nodes[0].process.event('missed_mail_postponed');
    assert.equal(bob.mails().length, 2);
    await cyd.call('SendMessage', { channelId, payload: Buffer.from('@bob fifth') });
    assert.match((await bob.next()).text, /third.*fourth.*fifth/s);
  },
);

test('two authors together get no more than their two shares', needsRelay(), async (t) => {
  const mailing = await Mailing.start(1);
  t.after(() => mailing.destroy());
  const [bob, cyd] = [await mailing.person('bob'), await mailing.person('cyd')];
  const channelId = await mailing.channel(bob, cyd);
  const together = () =>
    Promise.all([
      mailing.send(channelId, '@bob'),
      cyd.call('SendMessage', { channelId, payload: Buffer.from('@bob') }),
    ]);
  await mailing.reload({ missed_per_day: 28 }); // seven at once, and one further mail for each author
  for (let count = 0; count < 4; count++) {
    await together();
    await bob.next();
  }
  await together();
  await mailing.team.cluster.nodes[0].process.event('missed_mail_postponed');
  assert.equal(bob.mails().length, 4);
});
