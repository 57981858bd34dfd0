// Mail about missed messages, and a reset among it, through a relay with a provider's limits.
// Long: waits for a relay that throttles.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsRelay } from '../lib/relay.mjs';
import { Mailing } from '../notifications/mailing.mjs';

test(
  'a reset overtakes throttled bulk mail, and a refused domain delays nobody and loses nothing',
  needsRelay(),
  async (t) => {
    const mailing = await Mailing.start(1);
    t.after(() => mailing.destroy());
    const people = [];
    for (let i = 0; i < 6; i++) people.push(await mailing.person(`person${i}`));
    const [forgetful, outside, ...others] = people;
    await mailing.relay.behave({ profile: 'ses' });
    await mailing.relay.rule({ at: 'RCPT', to: outside.email, reply: '554 5.7.1 Relay access denied' });
    await mailing.send('a', [outside, ...others].map(({ id }) => `@${id}`).join(' '));
    const arrivals = others.map((person) => person.next());
    await Promise.race(arrivals);
    await mailing.team.call({}, 'RequestPasswordReset', { login: forgetful.id });
    await forgetful.next();
    assert.ok(others.some((person) => person.mails().length === 0));
    await mailing.relay.behave();
    await Promise.all([...arrivals, mailing.relay.untilRuled(outside.email)]);
    await mailing.relay.rule();
    await outside.next();
    assert.deepEqual(
      others.map((person) => person.mails().length),
      [1, 1, 1, 1],
    );
  },
);
