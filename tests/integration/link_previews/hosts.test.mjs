// Where PreviewLink may connect, and for how long. Every address is that of a listener of this test.
// Long: it needs a network namespace for the ports 80 and 443, and waits for a timeout.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { Authority } from '../lib/certificates.mjs';
import { until } from '../lib/cluster.mjs';
import { blackPng } from '../lib/images.mjs';
import { isInLoopback } from '../lib/loopback.mjs';
import { Site, openGraph } from '../lib/site.mjs';

const REFUSED = 'PERMISSION_DENIED HOST_NOT_ALLOWED';

if (isInLoopback(import.meta.url, 'the hosts of link previews', true)) {
  const hosts = '127.0.0.2, 127.0.0.3';
  const team = await Team.create({ size: 1, extra: `link_previews: {allowed_hosts: [${hosts}]}` });
  const [node] = team.cluster.nodes;
  const authority = new Authority(team.cluster.dir);
  const { keyPem, certPem } = authority.issue('site', 'IP:127.0.0.2');
  const tls = { key: keyPem, cert: certPem };

  const site = await new Site().listen(80, '127.0.0.2');
  const secure = await new Site(tls).listen(443, '127.0.0.2');
  const misnamed = await new Site(tls).listen(443, '127.0.0.3');
  const forbidden = [
    await new Site().listen(80),
    await new Site(tls).listen(443),
    await new Site().listen(80, '::1'),
    await new Site().listen(8080, '127.0.0.2'),
  ];
  const proxy = await new Site().listen();
  node.env = { SSL_CERT_FILE: authority.cert, http_proxy: `http://${proxy.host}`, https_proxy: `http://${proxy.host}` };
  after(async () => {
    for (const each of [site, secure, misnamed, proxy, ...forbidden]) each.close();
    await team.destroy();
  });
  before(async () => {
    await team.start();
    await team.call(team.root, 'SetLinkPreviews', { isEnabled: true });
  });
  const preview = async (url) => (await team.connect(node, team.root, 'PreviewLink', { url })).preview;

  test('an inner address gets no connection: not directly, not after a redirect, and not for a picture', async () => {
    const spellings = ['127.0.0.1', 'localhost', 'a.localhost', '2130706433', '0x7f.1', '[::1]', '[::ffff:127.0.0.1]'];
    for (const url of [...spellings.map((host) => `http://${host}/`), 'https://127.0.0.1/', 'http://127.0.0.2:8080/']) {
      assert.equal(await outcomeOf(preview(url)), REFUSED, url);
      assert.equal(await outcomeOf(preview(site.redirect(url))), REFUSED, url);
      for (const image of [url, site.redirect(url)]) {
        const card = await preview(site.page(openGraph({ title: 'Hello', image })));
        assert.deepEqual([card.title, card.image], ['Hello', '']);
      }
    }
    assert.deepEqual(
      forbidden.map(({ connections }) => connections),
      [0, 0, 0, 0],
    );
  });

  test('HTTPS needs a valid certificate, and no proxy is used', async () => {
    const image = secure.page(blackPng(20, 20), { 'content-type': 'image/png' });
    assert.notEqual((await preview(site.redirect(secure.page(openGraph({ title: 'Hello', image }))))).image, '');
    await assert.rejects(preview(misnamed.page('<title>Hello</title>')), /certificate/);
    assert.equal(proxy.connections, 0);
  });

  test('a site that never ends and a page that is too deep fail, and the next preview works', async () => {
    const endless = site.handle((_, response) =>
      response.writeHead(200, { 'content-type': 'text/html' }).write('<title>A</title>'),
    );
    await Promise.all([
      assert.rejects(preview(endless), /too slow/),
      assert.rejects(preview(site.page(`<title>A</title>${'<div>'.repeat(200000)}`)), /has no preview/),
    ]);
    assert.equal((await preview(site.page(`<title>A</title>${'<div>'.repeat(1000)}`))).title, 'A');
  });

  test('a reload changes the allowed hosts, and a shutdown does not wait for a site', async () => {
    const [inner] = forbidden;
    writeFileSync(node.configPath, readFileSync(node.configPath, 'utf8').replace(hosts, 'localhost'));
    node.process.signal('SIGHUP');
    await node.process.event('reloaded');
    assert.equal(await outcomeOf(preview(site.page('<title>A</title>'))), REFUSED);
    inner.handle(() => {}, '/slow');
    const waiting = preview('http://localhost/slow').catch(({ message }) => message);
    await until('the request', () => inner.requests.length === 1);
    assert.deepEqual(await node.process.stop(), { code: 0, signal: null });
    assert.doesNotMatch(await waiting, /too slow/);
  });
}
