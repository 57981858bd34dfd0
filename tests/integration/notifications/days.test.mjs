// Mail about missed messages that waits for days.
// Long: needs aiosmtpd, and waits for delays.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { needsRelay } from '../lib/relay.mjs';
import { Mailing } from './mailing.mjs';

test(
  'mail waits for the hours across restarts, and only an unread message of over 8 days counts as dropped',
  needsRelay(),
  async (t) => {
    const mailing = await Mailing.start(1);
    t.after(() => mailing.destroy());
    const { cluster } = mailing.team;
    const [node] = cluster.nodes;
    const noon = new Date().setUTCHours(12);
    async function restartOn(day) {
      await cluster.stopNode(0);
      setClock(node, noon + day * DAY_MS - Date.now());
      cluster.startNode(0);
      await cluster.ready(node);
    }
    async function personOf(id, day) {
      const person = await mailing.person(id);
      const weekday = new Date(noon + day * DAY_MS).getUTCDay() || 7;
      await person.call('SetNotifications', { settings: { timeZone: 'UTC', hours: [{ weekday, toMinute: 1440 }] } });
      return person;
    }
    const [weekly, reader, late] = [
      await personOf('weekly', 6),
      await personOf('reader', 10),
      await personOf('late', 10),
    ];
    await reader.call('MarkRead', { channelId: 'a', sequence: await mailing.send('a', '@weekly @reader @late older') });
    await mailing.settle();
    await restartOn(6);
    assert.match((await weekly.next()).text, /older/);
    await mailing.send('a', '@reader @late newer');
    await restartOn(10);
    for (const person of [reader, late]) assert.deepEqual((await person.next()).text.match(/older|newer/g), ['newer']);
    const drops = () => node.process.events('missed_mail_dropped');
    await until('the event', () => drops().length > 0);
    assert.deepEqual(
      drops().map((event) => event.user_id),
      ['late'],
    );
    mailing.team.operator = mailing.team.root; // the operator's JWT has expired
    assert.equal(await mailing.metric('missed_mails_dropped_total'), 1);
  },
);
