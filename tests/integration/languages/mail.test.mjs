// Mails in the recipient's language.
// Long: needs aiosmtpd, and waits for delays.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { translated } from '../lib/languages.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { codeIn, needsRelay } from '../lib/relay.mjs';
import { Mailing } from '../notifications/mailing.mjs';

const DATA = /https:\S+|[\w@.]*example\.com|\b(root|ann|omar|UTC|API|Europe\/Berlin)\b/g;

test('no English is left in an invite, a digest, a reset or a notice', needsRelay(), async (t) => {
  const mailing = await Mailing.start(1, 'defaults: {language: de}\n');
  t.after(() => mailing.destroy());
  const { team, relay } = mailing;
  await mailing.person('jo');
  assert.ok(relay.to('jo@example.com')[0].text.includes(translated('de', 'Accept the invite')));
  const omar = await mailing.person('omar', { roles: ['person'], language: 'ar' });
  await omar.call('SetNotifications', { settings: { language: 'ar-EG', timeZone: 'Europe/Berlin' } });
  await mailing.call('SendMessages', {
    messages: [1, 2].map((n) => ({ channelId: 'a', payload: Buffer.from(`@omar مرحبا ${n}`) })),
  });
  assert.ok(
    (await omar.next()).text.includes(
      translated('ar', '{count} unread messages in {site}', { count: 2, site: 'chat.example.com' }),
    ),
  );
  assert.match(omar.mails()[0].html, /<div dir="rtl"[^>]*>@omar/);
  await team.call(team.root, 'CreateInvite', { userId: 'omar', isMailed: true });
  await team.call({}, 'Register', { code: codeIn(await omar.next(), 'invite'), userId: 'omar', password: PASSWORD });
  await omar.next();
  const ken = await mailing.person('ken', { roles: ['person'], language: 'ja' });
  await ken.call('SetNotifications', { settings: { language: 'ja' } });
  await mailing.call('SendMessage', { channelId: 'a', payload: Buffer.from('@ken こんにちは') });
  const japanese = (await ken.next()).text;
  assert.match(japanese, /。/);
  assert.doesNotMatch(japanese, /。 /);
  for (const { headers, text, html } of relay.to(omar.email)) {
    assert.doesNotMatch(`${headers.subject} ${text}`.replace(DATA, ''), /[a-z]{2}/i);
    assert.match(html, /<html lang="ar" dir="rtl">/);
  }
});
