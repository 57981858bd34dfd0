// Nodes from `raftogramctl init -acme` order their certificates from Pebble. The cases run side by side, since each
// waits up to 20 s for its first order.
// Long: it needs pebble, and mostly waits.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from 'node:tls';
import { Authority } from '../lib/certificates.mjs';
import { DAY_MS, YEAR_MS, setClock } from '../lib/clock.mjs';
import { Process, delay, freePorts, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { operands } from '../lib/init.mjs';
import { needs } from '../lib/needs.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';
import { WsClient } from '../lib/websocket.mjs';
import { Dns, Pebble, ask, hasPebble } from './pebble.mjs';

const DAY_S = DAY_MS / 1000;
const PATIENCE = { timeout: 90000 };

const problemOf = (status, type, headers = {}) => ({
  status,
  headers,
  text: JSON.stringify({ type: `urn:ietf:params:acme:error:${type}` }),
});

describe('ACME', { ...needs(hasPebble, 'no pebble'), concurrency: true }, () => {
  const scratch = mkdtempSync(join(tmpdir(), 'raftogram-acme-'));
  const processes = [];
  let authority;
  let dns;
  let httpPort;
  let pebble;
  let hasty; // its certificates last seconds
  let hostCount = 0;

  before(async () => {
    authority = new Authority(scratch);
    dns = await Dns.start();
    [httpPort] = await freePorts(1);
    [pebble, hasty] = await Promise.all(
      [90 * DAY_S, 10].map((lifetimeS) => Pebble.start({ authority, dns, httpPort, lifetimeS })),
    );
    processes.push(dns.process, pebble.process, hasty.process);
  });
  after(async () => {
    await Promise.all(processes.map((process) => process.stop()));
    rmSync(scratch, { recursive: true, force: true });
  });

  const newAddress = () => `127.0.1.${++hostCount}`;
  const edit = (node, change) => writeFileSync(node.configPath, change(readFileSync(node.configPath, 'utf8')));

  async function init(domain, front, hosts, flags = []) {
    const directory = join(scratch, domain);
    const { stdout } = await ctl([
      'init',
      directory,
      ...(await operands(hosts)),
      '-in-place',
      '-o',
      'json',
      '-acme',
      'admin@example.com',
      '-domain',
      domain,
      '-acme-directory',
      front.directory,
      '-acme-ca',
      authority.cert,
      '-acme-port',
      `${httpPort}`,
      ...flags,
    ]);
    const { nodes, setupUrl } = JSON.parse(stdout);
    return nodes.map((node) => ({
      ...node,
      domain,
      setupUrl,
      folder: join(directory, node.nodeId),
      address: hosts[node.nodeId],
      configPath: join(directory, node.nodeId, 'raftogram.yaml'),
      caPath: join(directory, 'ca.pem'),
    }));
  }

  // A cluster of one, at an address of its own.
  async function single(domain, front, flags) {
    const [node] = await init(domain, front, { node1: newAddress() }, flags);
    await dns.point(domain, node.address);
    return node;
  }

  // Returns the schedule that the node starts with.
  async function start(node) {
    if (node.process) assert.equal((await node.process.stop()).code, 0, node.process.stderr);
    node.process = new Process(node.domain, ['-config', 'raftogram.yaml'], { cwd: node.folder, env: node.env });
    processes.push(node.process);
    return node.process.event('acme_scheduled');
  }

  async function issued(node) {
    const entry = await node.process.event(['acme_issued', 'acme_failed'], {}, PATIENCE);
    assert.equal(entry.event, 'acme_issued', entry.reason);
    return entry;
  }

  // The certificate for a name, verified by `ca`.
  async function served(node, { servername = node.domain, ca = pebble.root, port = node.httpAddr } = {}) {
    const socket = connect({ host: node.address, port: Number(port.split(':')[1]), servername, ca });
    await once(socket, 'secureConnect');
    const certificate = socket.getPeerCertificate();
    socket.destroy();
    return certificate;
  }
  const servesPrivate = (node, servername) => served(node, { servername, ca: readFileSync(node.caPath) });

  // Creates the first admin, by IP address and so through the private certificate. Returns the token.
  function register(node) {
    const ca = readFileSync(node.caPath);
    const body = JSON.stringify({ code: node.setupUrl.split('=')[1], userId: 'alice', password: 'long enough' });
    return until(
      'the first admin',
      async () =>
        JSON.parse(
          (
            await ask(`https://${node.httpAddr}/raftogram.v1.Accounts/Register`, {
              ca,
              method: 'POST',
              headers: { 'content-type': 'application/json' },
              body,
            })
          ).text,
        ).token,
    );
  }

  async function observe(node) {
    const ca = readFileSync(node.caPath);
    const token = await register(node);
    const path = join(node.folder, 'admin.token');
    writeFileSync(path, token, { mode: 0o600 });
    const status = async (...flags) =>
      (await ctl(['status', '-addr', node.grpcAddr, '-ca', node.caPath, '-token-file', path, ...flags])).stdout;
    const metrics = parseMetrics(
      (await ask(`https://${node.httpAddr}/metrics`, { ca, headers: { authorization: `Bearer ${token}` } })).text,
    );
    return {
      table: await status(),
      acme: JSON.parse(await status('-o', 'json')).nodes[0].acme,
      metric: (name) => valueOf(metrics, `raftogram_acme_${name}`),
    };
  }

  test('three nodes get their own certificates, although every challenge lands on the second', async () => {
    const front = await pebble.front();
    const nodes = await init('team.test', front, {
      node1: 'node1.team.test',
      node2: 'node2.team.test',
      node3: 'node3.team.test',
    });
    for (const node of nodes) node.address = newAddress();
    for (const node of nodes) {
      // Only Pebble can resolve these names.
      edit(node, (config) =>
        config
          .replaceAll('[::]', node.address)
          .replaceAll(/node(\d)\.team\.test:/g, (_, n) => `${nodes[n - 1].address}:`),
      );
      await dns.point(`${node.nodeId}.team.test`, nodes[1].address);
    }
    await dns.point('team.test', nodes[1].address);
    for (const i of [1, 0, 2]) await start(nodes[i]);
    const keys = new Set();
    for (const node of nodes) {
      await node.process.event('acme_issued', {}, PATIENCE);
      const own = `${node.nodeId}.team.test`;
      for (const port of [node.httpAddr, node.grpcAddr, node.ircAddr]) {
        for (const servername of ['team.test', own.toUpperCase()]) {
          const certificate = await served(node, { servername, port });
          assert.deepEqual(certificate.subjectaltname.split(', ').sort(), [`DNS:${own}`, 'DNS:team.test']);
          keys.add(certificate.pubkey.toString('hex'));
        }
      }
      await servesPrivate(node, 'localhost');
      const page = await ask(`https://${node.address}:${node.httpAddr.split(':')[1]}/`, {
        ca: pebble.root,
        headers: { host: 'team.test' },
      });
      assert.equal(page.status, 200);
      assert.equal(page.headers['strict-transport-security'], 'max-age=31536000');
    }
    assert.equal(keys.size, 3);
  });

  test('the certificate shows in the status, and outlasts a reload and a restart, which orders nothing', async () => {
    const front = await pebble.front();
    const node = await single('restart.test', front);
    await start(node);
    await issued(node);
    const first = await served(node);
    assert.equal(statSync(join(node.folder, 'data/acme-certificate.pem')).mode & 0o077, 0);
    const { table, acme, metric } = await observe(node);
    assert.match(table, /^node1: ACME certificate expires \d{4}-.*, next order \d{4}-[^,]*$/m);
    assert.deepEqual([acme.names, Number(acme.expiresUnixMs)], [['restart.test'], Date.parse(first.valid_to)]);
    assert.deepEqual(['certificate_expiry_timestamp_seconds', 'orders_total', 'failures'].map(metric), [
      Date.parse(first.valid_to) / 1000,
      1,
      0,
    ]);

    node.process.signal('SIGHUP');
    await node.process.event('reloaded');
    assert.equal((await served(node)).serialNumber, first.serialNumber);
    await start(node);
    assert.equal(Math.round((await node.process.event('acme_not_due')).order_in_s / DAY_S), 60);
    assert.equal((await served(node)).serialNumber, first.serialNumber);
    assert.equal(front.orders(), 1);

    // Other names, or another CA, make an order due. The old certificate is served until then.
    const config = readFileSync(node.configPath, 'utf8');
    const silent = await pebble.front(() => new Promise(() => {}));
    for (const [from, to] of [
      [front.directory, silent.directory],
      ['names:\n', 'names:\n      - nowhere.test\n'],
    ]) {
      edit(node, () => config.replace(from, to));
      assert.ok((await start(node)).order_in_s <= 20);
      assert.equal((await served(node)).serialNumber, first.serialNumber);
    }
  });

  test('a certificate of ten seconds is renewed under an open connection', async () => {
    const node = await single('renewal.test', await hasty.front());
    await start(node);
    const headers = { authorization: `Bearer ${await register(node)}` };
    await issued(node);
    // By its key, since such a certificate may expire while a busy machine looks at it.
    const open = async () => {
      const client = await WsClient.open(node.httpAddr, {
        scheme: 'wss',
        servername: node.domain,
        rejectUnauthorized: false,
        headers,
      });
      return { client, certificate: client.socket._socket.getPeerCertificate() };
    };
    const old = await open();
    const count = node.process.events('acme_issued').length;
    await until('the renewal', () => node.process.events('acme_issued').length > count, PATIENCE);
    const renewed = await open();
    assert.notDeepEqual(renewed.certificate.pubkey, old.certificate.pubkey);
    for (const { client, certificate } of [old, renewed]) {
      assert.match(certificate.issuer.CN, /Pebble/);
      await client.call('WhoAmI');
      client.socket.terminate();
    }
    await node.process.stop();
  });

  test('rejected nonces and slow responses do not fail an order', async () => {
    let responses = 0;
    const front = await pebble.front(async (path, forward) => {
      const response = await forward();
      if (++responses % 3 !== 0) response.headers['replay-nonce'] = 'c3RhbGU';
      await delay(150); // the CA's slowness
      return response;
    });
    const node = await single('nonces.test', front);
    await start(node);
    await issued(node);
    await served(node);
    assert.ok(front.seen.filter(({ text }) => text.includes('badNonce')).length >= 10);
  });

  test('while the CA is down the private certificate is served, and the next order succeeds', async () => {
    let isDown = true;
    const node = await single(
      'down.test',
      await pebble.front(async (path, forward) => (isDown ? undefined : forward())),
    );
    await start(node);
    const failure = await node.process.event('acme_failed', {}, PATIENCE);
    assert.deepEqual([failure.failures, /directory/.test(failure.reason)], [1, true]);
    await servesPrivate(node);
    isDown = false;
    await node.process.event('acme_issued', {}, PATIENCE);
    await served(node);
    assert.equal((await start(node)).failures, 0);
  });

  test("a rate limit's Retry-After is obeyed across a restart, and shows in the status", async () => {
    const problem = {
      status: 429,
      headers: { 'retry-after': '7200' },
      text: JSON.stringify({ type: 'urn:ietf:params:acme:error:rateLimited', detail: 'too many \x1b[2J' }),
    };
    const front = await pebble.front(async (path, forward) => (path === '/order-plz' ? problem : forward()));
    const node = await single('limited.test', front);
    await start(node);
    await node.process.event('acme_failed', {}, PATIENCE);
    const { order_in_s: seconds } = await start(node);
    assert.ok(seconds > 7000 && seconds <= 7200, `${seconds}`);
    const { table, metric } = await observe(node);
    assert.match(
      table,
      /^node1: NO ACME CERTIFICATE yet, .* 1 FAILED: creating the order: status 429: rateLimited: too many \?\[2J$/m,
    );
    assert.deepEqual(['certificate_expiry_timestamp_seconds', 'failures'].map(metric), [0, 1]);
    assert.equal(front.orders(), 1);
  });

  test('a paused name has its whole link in the log and the status, and is tried daily, also after a restart', async () => {
    const link = `https://portal.ca.test/sfe/v1/unpause?jwt=${'a.B-9_'.repeat(300)}`;
    const problem = {
      status: 429,
      text: JSON.stringify({ type: 'urn:ietf:params:acme:error:rateLimited', detail: `Please visit: ${link}` }),
    };
    const front = await pebble.front(async (path, forward) => (path === '/order-plz' ? problem : forward()));
    const node = await single('paused.test', front);
    await start(node);
    assert.ok((await node.process.event('acme_failed', {}, PATIENCE)).reason.endsWith(link));
    await node.process.stop();
    const path = join(node.folder, 'data/acme-backoff.json');
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path)), failures: 40, waitMs: 0 }));
    await start(node);
    await node.process.event('acme_failed', { failures: 41 }, PATIENCE);
    assert.equal(Math.round((await start(node)).order_in_s / 3600), 24);
    assert.ok((await observe(node)).table.includes(`${link}\n`));
  });

  test('a CA that never responds delays neither clients nor a stop, and the order counts as failed', async () => {
    let isOrdering = false;
    const front = await pebble.front((path, forward) =>
      path === '/order-plz'
        ? new Promise(() => {
            isOrdering = true;
          })
        : forward(),
    );
    const node = await single('silent.test', front);
    await start(node);
    await until('the order', () => isOrdering, PATIENCE);
    assert.equal((await ask(`https://${node.httpAddr}/readyz`, { ca: readFileSync(node.caPath) })).status, 200);
    const stopped = node.process;
    assert.equal((await start(node)).failures, 1);
    assert.deepEqual(stopped.events('acme_failed'), [], 'the stop did not wait for the timeout');
  });

  test('a challenge that reaches no node fails with the reason of the CA', async () => {
    const [node] = await init('astray.test', await pebble.front(), { node1: newAddress() });
    await dns.point(node.domain, newAddress());
    await start(node);
    assert.match(
      (await node.process.event('acme_failed', {}, PATIENCE)).reason,
      /^validating astray\.test: connection: /,
    );
  });

  test('a clock that is a year off causes no further orders, and no late renewal', async () => {
    const front = await pebble.front();
    const node = await single('clock.test', front);
    setClock(node, YEAR_MS);
    await start(node);
    assert.equal(Math.round((await issued(node)).order_in_s / DAY_S), 60);
    for (const errorMs of [YEAR_MS, -YEAR_MS]) {
      await node.process.stop();
      setClock(node, errorMs);
      await start(node);
      assert.equal(Math.round((await node.process.event('acme_clock_differs')).ahead_s / DAY_S), errorMs / DAY_MS);
      assert.equal(Math.round((await node.process.event('acme_not_due')).order_in_s / DAY_S), 60);
    }
    assert.equal(front.orders(), 1);
  });

  test('a certificate that could not be saved is saved later, which ends the failure', async () => {
    const front = await pebble.front();
    const node = await single('unsaved.test', front);
    const obstacle = join(node.folder, 'data/acme-certificate.pem.new');
    await start(node);
    mkdirSync(join(obstacle, 'file'), { recursive: true });
    assert.match((await node.process.event('acme_failed', {}, PATIENCE)).reason, /cannot write acme-certificate\.pem/);
    const first = await served(node);
    rmSync(obstacle, { recursive: true });
    assert.equal((await node.process.event('acme_saved')).failures, 0);
    const { failures, order_in_s: seconds } = await start(node);
    assert.deepEqual([failures, Math.round(seconds / DAY_S)], [0, 60]);
    assert.equal((await served(node)).serialNumber, first.serialNumber);
    assert.equal(front.orders(), 1);
  });

  test('failures end when no order is due', async () => {
    const front = await pebble.front();
    const node = await single('settled.test', front);
    await start(node);
    await issued(node);
    // As after a crash between saving the certificate and removing this file.
    const path = join(node.folder, 'data/acme-backoff.json');
    writeFileSync(
      path,
      JSON.stringify({
        version: 1,
        order: `${front.directory} settled.test`,
        failures: 1,
        savedUnixMs: 0,
        waitMs: 0,
        error: 'stopped',
      }),
    );
    assert.equal((await start(node)).failures, 1);
    assert.equal((await node.process.event('acme_not_due', {}, PATIENCE)).failures, 0);
    const { table, metric } = await observe(node);
    assert.deepEqual([/FAILED/.test(table), metric('failures'), existsSync(path)], [false, 0, false]);
  });

  test('every step outlasts a 503, and every new resource a 404, within one order', async () => {
    const counts = {};
    let heldUntil = 0;
    let wasEarly = false;
    const front = await pebble.front(async (path, forward) => {
      wasEarly ||= performance.now() < heldUntil;
      const count = (counts[path] = (counts[path] ?? 0) + 1);
      if (count === 1 && path.startsWith('/certZ/')) {
        heldUntil = performance.now() + 1000;
        return problemOf(503, 'rateLimited', { 'retry-after': '1' });
      }
      if (count === 1) return problemOf(503, 'serverInternal');
      if (count === 2 && path.lastIndexOf('/') > 0) return problemOf(404, 'malformed');
      const response = await forward();
      return count === 3 && path.startsWith('/finalize-order/') ? undefined : response;
    });
    const node = await single('flaky.test', front);
    await start(node);
    await issued(node);
    await served(node);
    assert.deepEqual(
      [front.seen.filter(({ path, status }) => path === '/order-plz' && status === 201).length, wasEarly],
      [1, false],
    );
    assert.ok(!existsSync(join(node.folder, 'data/acme-order.json')));
  });

  for (const [name, step, isTaken] of [
    ['validation', '/chalZ/', false],
    ['finalization', '/finalize-order/', true],
    ['download', '/certZ/', false],
  ]) {
    test(`an order that is killed during its ${name} is resumed`, async () => {
      let isReached = false;
      const front = await pebble.front(async (path, forward) => {
        if (isReached || !path.startsWith(step)) return forward();
        if (isTaken) await forward();
        return new Promise(() => {
          isReached = true;
        });
      });
      const node = await single(`${name}.test`, front);
      await start(node);
      await until('the step', () => isReached, PATIENCE);
      await node.process.stop('SIGKILL');
      node.process = undefined;
      assert.equal(statSync(join(node.folder, 'data/acme-order.json')).mode & 0o077, 0);
      await start(node);
      await issued(node);
      await served(node);
      assert.equal(front.orders(), 1);
    });
  }

  for (const [name, response] of [
    ['refused', problemOf(403, 'unauthorized')],
    ['garbled', { status: 200, text: '<html>' }],
  ]) {
    test(`a ${name} download is repeated by the next attempt`, async () => {
      const front = await pebble.front(async (path, forward) =>
        path.startsWith('/certZ/') && front.count('/certZ/') === 0 ? response : forward(),
      );
      const node = await single(`${name}.test`, front);
      await start(node);
      await node.process.event('acme_failed', {}, PATIENCE);
      await node.process.event('acme_issued', {}, PATIENCE);
      assert.equal(front.orders(), 1);
    });
  }

  // The second attempt finds the counts of earlier ones in the stored order.
  for (const [name, step, counts, isKept] of [
    [
      'an issued certificate is kept although its download is refused for a day',
      '/certZ/',
      { failures: 10, refusals: 5 },
      true,
    ],
    ['an issued certificate is abandoned after 13 attempts', '/certZ/', { failures: 12 }, false],
    [
      'an order that the CA refuses to finalize is abandoned after 6 attempts',
      '/finalize-order/',
      { refusals: 5 },
      false,
    ],
  ]) {
    test(name, async () => {
      const orderPath = () => join(node.folder, 'data/acme-order.json');
      const front = await pebble.front(async (path, forward) => {
        if (path === '/dir' && existsSync(orderPath()))
          writeFileSync(orderPath(), JSON.stringify({ ...JSON.parse(readFileSync(orderPath())), ...counts }));
        return path.startsWith(step) ? problemOf(403, 'unauthorized') : forward();
      });
      const node = await single(`after-${counts.failures ?? 6}.test`, front);
      await start(node);
      await node.process.event('acme_failed', { failures: 2 }, PATIENCE);
      assert.deepEqual(
        [existsSync(orderPath()), node.process.events('acme_order_abandoned').length, front.orders()],
        [isKept, isKept ? 0 : 1, 1],
      );
    });
  }

  const withStatus = (status) => (response) => ({
    ...response,
    text: JSON.stringify({ ...JSON.parse(response.text), status }),
  });
  for (const [name, flaw, step, change] of [
    [
      'nowhere',
      'has no URL',
      '/order-plz',
      (response) => ({ ...response, headers: { ...response.headers, location: '' } }),
    ],
    ['invalid', 'stays pending with an invalid authorization', '/authZ/', withStatus('invalid')],
    ['taken', 'is valid before this node has finalized it', '/my-order/', withStatus('valid')],
  ]) {
    test(`an order that ${flaw} is replaced, and nothing of it is downloaded`, async () => {
      const front = await pebble.front(async (path, forward) =>
        path.startsWith(step) && front.count('/dir') === 1 ? change(await forward()) : forward(),
      );
      const node = await single(`${name}.test`, front);
      await start(node);
      await node.process.event('acme_issued', {}, PATIENCE);
      assert.deepEqual([front.orders(), front.count('/certZ/')], [2, 1]);
    });
  }

  test('an order that asks for a pause of a day is polled nevertheless, and a damaged stored one is reported', async () => {
    const front = await pebble.front(async (path, forward) => {
      if (path === '/dir') writeFileSync(join(node.folder, 'data/acme-order.json'), '{');
      const response = await forward();
      return path.startsWith('/finalize-order/')
        ? { ...response, headers: { ...response.headers, 'retry-after': '86400' } }
        : response;
    });
    const node = await single('slow.test', front);
    await start(node);
    await issued(node);
    assert.deepEqual(
      node.process.events('acme_file_unusable').map(({ file }) => file),
      ['acme-order.json'],
    );
  });

  test("a certificate for another node's key leads to a new order", async () => {
    const other = { status: 200, text: authority.issue('shared', 'DNS:shared.test').certPem };
    const front = await pebble.front(async (path, forward) =>
      path.startsWith('/certZ/') && front.orders() === 1 ? other : forward(),
    );
    const node = await single('shared.test', front);
    await start(node);
    await node.process.event('acme_issued', {}, PATIENCE);
    assert.deepEqual([front.orders(), node.process.events('acme_order_abandoned').length], [2, 1]);
  });

  test('a window in the past renews once, and names the old certificate unless the CA refuses that', async () => {
    const suggestedWindow = { start: '2020-01-01T00:00:00Z', end: '2020-01-02T00:00:00Z' };
    let first;
    const front = await pebble.front(
      async (path, forward, { replaces }) => {
        if (!path.startsWith('/window/')) return replaces ? problemOf(409, 'alreadyReplaced') : forward();
        first ??= await served(node);
        return {
          status: 200,
          headers: { 'retry-after': '21600' },
          text: JSON.stringify({ suggestedWindow, explanationURL: 'https://ca.test/why' }),
        };
      },
      { hasWindows: true },
    );
    const node = await single('window.test', front);
    await start(node);
    assert.equal(Math.round((await node.process.event('acme_not_due', {}, PATIENCE)).order_in_s / DAY_S), 1);
    assert.equal((await node.process.event('acme_window')).explanation, 'https://ca.test/why');
    assert.notEqual((await served(node)).serialNumber, first.serialNumber);

    const id = front.seen.find(({ path }) => path.startsWith('/window/')).path.split('/')[2];
    const [issuer, serial] = id.split('.').map((part) => Buffer.from(part, 'base64url'));
    assert.ok(first.raw.includes(Buffer.concat([Buffer.from([0x80, issuer.length]), issuer])));
    assert.ok(first.raw.includes(Buffer.concat([Buffer.from([0x02, serial.length]), serial])));
    assert.deepEqual(
      front.seen
        .filter(({ path, text }) => path === '/order-plz' && !text.includes('badNonce'))
        .map(({ payload }) => payload.replaces),
      [undefined, id, undefined],
    );
  });

  test('without a valid window the renewal stays as planned', async () => {
    const front = await pebble.front(
      async (path, forward) => (path.startsWith('/window/') ? { status: 200, text: '{}' } : forward()),
      { hasWindows: true },
    );
    const node = await single('windowless.test', front);
    await start(node);
    const { order_in_s: seconds, failures } = await node.process.event('acme_not_due', {}, PATIENCE);
    assert.deepEqual(
      [Math.round(seconds / DAY_S), failures, node.process.events('acme_window_unavailable').length],
      [60, 0, 1],
    );
  });

  test('an external account is bound once for all nodes, and its lack is explained', async () => {
    const key = randomBytes(32).toString('base64url');
    const keyPath = join(scratch, 'eab.key');
    writeFileSync(keyPath, `${key}\n`, { mode: 0o600 });
    const settings = { externalAccountBindingRequired: true, externalAccountMACKeys: { 'kid-1': key } };
    const strict = await Pebble.start({ authority, dns, httpPort, lifetimeS: 90 * DAY_S, settings });
    processes.push(strict.process);
    const front = await strict.front();
    const bound = await single('bound.test', front, ['-acme-eab-key-id', 'kid-1', '-acme-eab-key-file', keyPath]);
    const unbound = await single('unbound.test', front);
    await Promise.all([start(bound), start(unbound)]);
    await issued(bound);
    await bound.process.stop();
    rmSync(join(bound.folder, 'data/acme-certificate.pem'));
    await start(bound);
    await issued(bound);
    assert.equal(front.seen.filter(({ payload }) => payload.externalAccountBinding).length, 1);
    assert.match((await unbound.process.event('acme_failed', {}, PATIENCE)).reason, /set tls\.acme\.eab_key_id/);
  });

  test('a stored certificate that lacks its key is ordered again', async () => {
    const front = await pebble.front();
    const node = await single('keyless.test', front);
    mkdirSync(join(node.folder, 'data'), { mode: 0o700 });
    writeFileSync(
      join(node.folder, 'data/acme-certificate.pem'),
      `Issued by ${front.directory}\n${authority.issue('keyless', 'DNS:keyless.test').certPem}`,
    );
    await start(node);
    await node.process.event('acme_file_unusable');
    await issued(node);
    await served(node);
  });
});
