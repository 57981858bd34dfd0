// SetLinkPreviews, and the cards that PreviewLink makes of a site on loopback.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { endUserToken } from '../lib/end_users.mjs';
import { blackPng, png, repeat, sizeOf } from '../lib/images.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { Site, openGraph } from '../lib/site.mjs';

const NONE = 'NOT_FOUND NO_LINK_PREVIEW';
const OFF = 'FAILED_PRECONDITION LINK_PREVIEWS_DISABLED';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const PNG = { 'content-type': 'image/png' };
const MIB = 1 << 20;

const site = await new Site().listen();
after(() => site.close());
const { team, users, call } = sharedTeam(
  { extra: `link_previews: {allowed_hosts: ["${site.host}"]}`, route: { to: 'follower', protocol: 'connect' } },
  () => team.join('ann'),
);

// Each call is another person's, so that no rate is used up.
let people = 0;
const somebody = () => bearer(team.issuer.token(`person${people++}`, ['member']));
const preview = async (url, who = somebody()) => (await call(who, 'PreviewLink', { url })).preview;
const cardOf = (body, headers) => preview(site.page(body, headers));
const titleOf = async (body, headers) => (await cardOf(body, headers)).title;
const turn = (isEnabled) => call('root', 'SetLinkPreviews', { isEnabled });

test('previews are off until an admin turns them on, and members learn the decision', async () => {
  const url = site.page('<title>Hello</title>');
  const setting = async (who) => (await call(who, 'GetOrganization')).hasLinkPreviews;
  assert.equal(await setting('ann'), undefined);
  assert.equal(await outcomeOf(preview(url)), OFF);
  assert.equal(await outcomeOf(call('ann', 'SetLinkPreviews', { isEnabled: true })), FORBIDDEN);
  await turn(false);
  assert.equal(await setting('ann'), false);
  assert.equal(await outcomeOf(preview(url)), OFF);
  assert.equal(site.connections, 0);

  const file = saveSecret(team.cluster.dir, 'token', users.root.authorization.replace('Bearer ', ''));
  const run = (words, code) =>
    ctl(['organization', 'link-previews', ...words, '-addr', team.follower.grpc, '-token-file', file], { code });
  assert.match((await run(['yes'], 2)).stderr, /on or off/);
  assert.match((await run([])).stdout, /^off$/m);
  assert.match((await run(['on'])).stdout, /^on$/m);
  assert.deepEqual([await setting('ann'), await setting({})], [true, undefined]);
  assert.equal((await preview(url)).title, 'Hello');
  const { events } = await call('root', 'ListAdminEvents', { limit: 1 });
  assert.deepEqual([events[0].method, events[0].actorId], ['SetLinkPreviews', 'root']);
});

test('guests and end users have no previews', async () => {
  await team.join('gus');
  await call('root', 'SetGuest', { userId: 'gus', isGuest: true });
  const before = site.connections;
  const url = site.page('<title>Hello</title>');
  for (const who of ['gus', bearer(endUserToken(team, 'customer'))])
    assert.equal(await outcomeOf(preview(url, who)), FORBIDDEN);
  assert.equal(site.connections, before);
});

test('a card has the texts of Open Graph, a small picture, and the URL as it was asked for', async () => {
  const noise = (y) => Buffer.from(Array.from({ length: 1200 * 4 }, (_, x) => (x * y * 31 + (x >> 5) * y) & 255));
  site.page(png(1200, 630, noise), PNG, '/pages/cover.png?a=1&b=2');
  const page = site.page(
    `<title>Other</title>${openGraph({
      url: 'https://bank.example/',
      title: 'Tom &amp; Jerry&#039;s &lt;b&gt; &eacute;',
      description: ' two\n\tlines ',
      site_name: 'Ca&#x202e;rt&#1;oons',
      image: 'cover.png?a=1&amp;b=2',
    })}${openGraph({ title: 'Second' })}`,
  );
  const url = `${site.redirect(page)}#part`;
  const made = () => metric(team.follower, 'raftogram_link_previews_made_total', team.operator);
  const before = await made();
  const { image, ...texts } = await preview(url);
  assert.deepEqual(texts, { url, title: "Tom & Jerry's <b> é", description: 'two lines', siteName: 'Cartoons' });
  const bytes = Buffer.from(image, 'base64');
  assert.deepEqual(sizeOf(bytes), [192, 101]);
  assert.ok(bytes.length <= 4096, `${bytes.length} bytes`);
  assert.equal(await made(), before + 1);
  const linkPreviews = [{ ...texts, image }];
  await call('ann', 'SendMessage', { channelId: 'a', payload: Buffer.from(url).toString('base64'), linkPreviews });
  for (const { headers } of site.requests)
    assert.deepEqual(Object.keys(headers).sort(), ['accept', 'accept-encoding', 'host', 'user-agent']);
});

test('without Open Graph the title counts, but not one in a drawing, a script, a template or a comment', async () => {
  const decoys = `<!-- <title>A</title> --><script>'<title>B</title>'</script><template><title>C</title></template>
    <svg><title>D</title></svg>`;
  const { title, description } = await cardOf(`${decoys}<TITLE>\n E </TITLE><meta name=Description content=F>`);
  assert.deepEqual([title, description], ['E', 'F']);
  assert.equal(await outcomeOf(cardOf(decoys)), NONE);
});

test('long texts are cut between characters', async () => {
  const long = `x${'😀'.repeat(200)}`;
  const { title, description, siteName } = await cardOf(openGraph({ title: long, description: long, site_name: long }));
  assert.deepEqual(
    [title, description, siteName],
    [74, 124, 24].map((count) => `x${'😀'.repeat(count)}…`),
  );
});

test('the charset comes from a mark, the header or the page', async () => {
  const page = (head, hex) =>
    Buffer.concat([Buffer.from(`${head}<title>`), Buffer.from(hex, 'hex'), Buffer.from('</title>')]);
  const typed = (charset) => ({ 'content-type': `text/html; charset=${charset}` });
  for (const [title, body, headers] of [
    ['Мир', page('<meta charset=utf-8>', 'cce8f0'), typed('"Windows-1251"')],
    ['日本', page('<meta charset="Shift_JIS">', '93fa967b')],
    ['日本', page('', 'c6fccbdc'), typed('EUC-JP')],
    ['中文', page('<meta http-equiv=Content-Type content="text/html; charset=gb2312">', 'd6d0cec4')],
    ['한국', page('', 'c7d1b1b9'), typed('euc-kr')],
    ['“é”', page('', '93e994')],
    ['“é”', page('', '93e994'), typed('ISO-8859-1')],
    ['Grüße', '<title>Grüße</title>', typed('ISO-8859-1')],
    ['Grüße', Buffer.from('\ufeff<title>Grüße</title>', 'utf16le')],
  ]) {
    assert.equal(await titleOf(body, headers), title);
  }
  for (const charset of ['utf-8', 'unknown'])
    assert.equal(await outcomeOf(cardOf(page('', '41e9'), typed(charset))), NONE);
});

test('errors, logins, consent forms and checks for bots have no card', async () => {
  const shop = '<title>Our shop</title>';
  const loop = site.handle((request, response) => response.writeHead(302, { location: request.url }).end());
  for (const url of [
    `http://${site.host}/missing`,
    site.handle((_, response) => response.writeHead(202, { 'content-type': 'text/html' }).end(shop)),
    site.page(shop, { 'content-type': 'application/pdf' }),
    site.page(''),
    site.page('<title>Just a moment...</title>'),
    site.page('<title>Attention Required! | Cloudflare</title>'),
    site.page('<title>Before you continue to YouTube</title>'),
    site.page(`<title>Shop · Page not found</title>${openGraph({ title: 'Our shop' })}`),
    site.page(`${shop}<form><input type=password></form>`),
    site.page(`${shop}<meta http-equiv=refresh content="0; URL=/elsewhere">`),
    site.redirect(site.page(openGraph({ title: 'Our shop' }), {}, '/consent?to=x')),
    site.redirect('mailto:ann@example.com'),
    loop,
  ]) {
    assert.equal(await outcomeOf(preview(url)), NONE, url);
  }
  for (const title of ['Why login is hard', 'Access denied: a history', 'Error handling - Docs']) {
    assert.equal(await titleOf(`${openGraph({ title })}<input type=password>`), title);
  }
  assert.equal(
    await titleOf(`${shop}<noscript><meta http-equiv=refresh content="0; url=/plain"></noscript>`),
    'Our shop',
  );
});

test('a card goes without a picture that is missing, broken, tiny or too large', async () => {
  const large = Buffer.concat([blackPng(20, 20), Buffer.alloc(4 * MIB)]);
  for (const image of [
    '/missing.png',
    'data:image/png;base64,AAAA',
    site.page(blackPng(200, 200).subarray(0, 50), PNG),
    site.page(blackPng(1, 1), PNG),
    site.page(large, PNG),
  ]) {
    const card = await cardOf(openGraph({ title: 'Hello', image }));
    assert.deepEqual([card.title, card.image], ['Hello', ''], image);
  }
  site.page(
    png(20, 30, () => repeat(20, [0, 0, 0, 0])),
    { 'content-type': 'binary/octet-stream' },
    '/static/%C3%BC.png',
  );
  const { image } = await cardOf(`<base href="/static/">${openGraph({ title: 'Hello', image: 'ü.png' })}`);
  assert.deepEqual(sizeOf(Buffer.from(image, 'base64')), [20, 30]);
});

test('only the first MiB counts, also of a compressed page', async () => {
  const padded = (size) => `<title>Early</title><!--${'x'.repeat(size)}-->${openGraph({ title: 'Late' })}`;
  assert.equal(await titleOf(padded(MIB - 100)), 'Late');
  assert.equal(await titleOf(padded(MIB)), 'Early');
  assert.equal(await titleOf(gzipSync(padded(8 * MIB)), { 'content-encoding': 'gzip' }), 'Early');
});

test('a person who waits for a slow site has four previews at once, and others get theirs meanwhile', async () => {
  const waiting = [];
  const slow = site.handle((_, response) => waiting.push(response));
  const calls = Array.from({ length: 4 }, () => outcomeOf(preview(slow, 'ann')));
  await until('the requests', () => waiting.length === 4);
  await assert.rejects(preview(slow, 'ann'), /4 link previews at once/);
  assert.equal(await titleOf('<title>Fast</title>'), 'Fast');
  for (const response of waiting) response.writeHead(200, { 'content-type': 'text/html' }).end('<title>Slow</title>');
  assert.deepEqual(await Promise.all(calls), Array(4).fill('OK'));
});

test('an invalid URL says what is wrong', async () => {
  const before = site.connections;
  for (const [url, message] of [
    ['', /url is not a valid/],
    [site.host, /url (is not a valid|must begin with)/],
    [`ftp://${site.host}/`, /url must begin with https/],
    [`http://ann:secret@${site.host}/`, /user name or password/],
    [`http://${site.host}/\r\nX: y`, /url is not a valid/],
    [`http://${site.host}/`.padEnd(2049, 'x'), /more than 2048 bytes/],
  ]) {
    await assert.rejects(preview(url), message);
  }
  assert.equal(site.connections, before);
});
