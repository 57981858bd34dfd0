// The part of the workload that has every operation of the commands `mail` and `notifications`.
import { until } from '../../integration/lib/cluster.mjs';
import { PASSWORD } from '../../integration/lib/logins.mjs';
import { Relay, codeIn } from '../../integration/lib/relay.mjs';

const ADDRESS = 'amy@example.com';

/**
 * @param {import('./team.mjs').TeamWorkload} team
 * @param {Relay} relay
 */
async function missMessage(team, relay) {
  const hours = [1, 2, 3, 4, 5, 6, 7].map((weekday) => ({ weekday, fromMinute: 0, toMinute: 1440 }));
  await team.call('amy', 'SetStatus', { text: 'back' });
  await team.call('amy', 'SetNotifications', { settings: { timeZone: 'Europe/Berlin', hours } });
  await team.call('cat', 'SetNotifications', {
    settings: { isMailOff: true, timeZone: 'Asia/Tokyo', hours: hours.slice(0, 2) },
  });
  await team.say('ben', team.channels.direct, 'a missed message');
  const { headers } = await until('the mail about it', () =>
    relay.to(ADDRESS).find(({ text }) => text.includes('a missed message')),
  );
  await team.call('nobody', 'StopMail', {
    code: new URL(headers['list-unsubscribe'].slice(1, -1)).searchParams.get('code'),
  });
}

/** @param {import('./team.mjs').TeamWorkload} team */
export async function writeMail(team) {
  const relay = await Relay.start();
  try {
    team.settings.mail = { url: relay.url, from: 'chat@example.com', delay: '1s' };
    await team.restart();
    await team.call('root', 'TestMail', { email: 'root@example.com' });
    await team.call('amy', 'SetEmail', { email: ADDRESS, password: PASSWORD });
    await team.call('nobody', 'ConfirmEmail', { code: codeIn(await relay.next(ADDRESS), 'confirm') });
    await team.call('nobody', 'RequestPasswordReset', { login: ADDRESS });
    await relay.next(ADDRESS);
    if (team.client.release.has('StopMail')) await missMessage(team, relay);
    await relay.rule({ at: 'RCPT', reply: '550 unknown' });
    await team.attempt('root', 'CreateInvite', { userId: 'cat', email: 'cat@example.com', isMailed: true });
    await until('the failure', async () => (await team.people.root.call('GetMailStatus')).failures.length > 0);
    delete team.settings.mail;
    await team.restart();
  } finally {
    await relay.stop();
  }
}
