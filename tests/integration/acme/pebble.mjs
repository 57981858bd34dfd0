// Pebble, the ACME CA for tests, with its DNS server. Everything listens on loopback.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { Agent, createServer, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Process, freePorts, until } from '../lib/cluster.mjs';

export const hasPebble = ['pebble', 'pebble-challtestsrv'].every((program) => !spawnSync(program, ['-h']).error);

// A request on a new connection, unless `agent` is given.
export function ask(url, { body, ...options } = {}) {
  return new Promise((done, fail) => {
    request(url, { agent: false, ...options }, (response) => {
      text(response).then((all) => done({ status: response.statusCode, headers: response.headers, text: all }), fail);
    })
      .on('error', fail)
      .end(body);
  });
}

function run(program, args, env) {
  return Object.assign(new Process(program, args, { program, env }), { mayCrash: true });
}

// It knows no address until it is told one.
export class Dns {
  static async start(address) {
    const dns = new Dns();
    [dns.address, dns.management] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    dns.address = address ?? dns.address;
    // Its other servers, which depend on the version, would listen on all interfaces.
    const usage = spawnSync('pebble-challtestsrv', ['-h'], { encoding: 'utf8' }).stderr;
    const off = ['http01', 'https01', 'tlsalpn01', 'doh', 'defaultIPv4', 'defaultIPv6'].filter((flag) =>
      usage.includes(`-${flag} `),
    );
    dns.process = run('pebble-challtestsrv', [
      '-dns01',
      dns.address,
      '-management',
      dns.management,
      ...off.map((flag) => `-${flag}=`),
    ]);
    await until('the DNS server', () => dns.point('ready.test', '127.0.0.1'));
    return dns;
  }

  async point(host, address) {
    return (
      await fetch(`http://${this.management}/add-a`, {
        method: 'POST',
        body: JSON.stringify({ host, addresses: [address] }),
      })
    ).ok;
  }
}

export class Pebble {
  // `authority` issues the certificate of its own port. It validates challenges at `httpPort`. `settings` add to its own.
  static async start({ authority, dns, httpPort, lifetimeS, settings }) {
    const [port, managementPort, tlsPort] = await freePorts(3);
    const identity = authority.issue(`pebble-${port}`, 'IP:127.0.0.1');
    const pebble = Object.assign(new Pebble(), {
      port,
      identity,
      ca: authority.pem,
      agent: new Agent({ keepAlive: true }),
    });
    const path = join(authority.dir, `pebble-${port}.json`);
    writeFileSync(
      path,
      JSON.stringify({
        pebble: {
          listenAddress: `127.0.0.1:${port}`,
          managementListenAddress: `127.0.0.1:${managementPort}`,
          certificate: identity.cert,
          privateKey: identity.key,
          httpPort,
          tlsPort,
          certificateValidityPeriod: lifetimeS,
          ...settings,
        },
      }),
    );
    pebble.process = run('pebble', ['-config', path, '-dnsserver', dns.address, '-strict'], {
      PEBBLE_VA_NOSLEEP: '1',
      PEBBLE_WFE_NONCEREJECT: '0',
    });
    const get = async (url) => (await ask(url, { ca: pebble.ca })).text;
    pebble.root = await until(
      'pebble',
      async () => (await get(`https://127.0.0.1:${port}/dir`)) && get(`https://127.0.0.1:${managementPort}/roots/0`),
    );
    return pebble;
  }

  // A proxy before the CA, which records its responses. `alter(path, forward, payload)` returns the response, or nothing
  // to drop the connection. Only some versions of Pebble have renewal information, so `alter` provides it at /window/.
  async front(alter = (path, forward) => forward(), { hasWindows = false } = {}) {
    const count = (prefix) => front.seen.filter(({ path }) => path.startsWith(prefix)).length;
    const front = { seen: [], count, orders: () => count('/order-plz') };
    front.server = createServer(
      { key: this.identity.keyPem, cert: this.identity.certPem },
      async (incoming, outgoing) => {
        const { url: path, method, headers } = incoming;
        const body = await text(incoming).catch(() => '');
        const payload = JSON.parse(Buffer.from(JSON.parse(body || '{}').payload ?? '', 'base64url').toString() || '{}');
        const forward = () =>
          ask(`https://127.0.0.1:${this.port}${path}`, { method, headers, ca: this.ca, agent: this.agent, body });
        const response = await alter(path, forward, payload).catch(() => undefined);
        if (path === '/dir' && response?.status === 200) {
          response.text = JSON.stringify({
            ...JSON.parse(response.text),
            renewalInfo: hasWindows ? `https://${headers.host}/window` : undefined,
          });
        }
        delete response?.headers?.['content-length'];
        front.seen.push({ path, payload, ...response });
        if (response) outgoing.writeHead(response.status, response.headers).end(response.text);
        else outgoing.destroy();
      },
    )
      .listen(0, '127.0.0.1')
      .unref();
    await once(front.server, 'listening');
    front.directory = `https://127.0.0.1:${front.server.address().port}/dir`;
    return front;
  }
}
