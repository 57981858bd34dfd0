// Starts a cluster behind one of the shipped proxy configurations, conf/proxy/*, on loopback.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Authority } from './certificates.mjs';
import { Cluster, Hopeless, Process, ROOT, freePorts, until } from './cluster.mjs';
import { needs, runs } from './needs.mjs';

const NGINX_MAIN = `daemon off;
master_process off;
${process.getuid() === 0 ? 'user root; # a user namespace has no other' : ''}
pid nginx.pid;
events { worker_connections 2048; }
http {
  access_log access.log;
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`).join(' ')}
  include site.conf;
}
`;

// Each returns the arguments that run `site` in the foreground, as one process.
const ARGUMENTS = {
  nginx(dir) {
    writeFileSync(join(dir, 'nginx.conf'), NGINX_MAIN);
    return ['-p', dir, '-c', 'nginx.conf'];
  },
  haproxy: (dir, site) => {
    writeFileSync(join(dir, 'log.cfg'), 'global\n  log stderr format raw local0\n');
    return ['-db', '-n', '1024', '-f', join(dir, 'log.cfg'), '-f', site];
  },
};

export const RECIPES = ['nginx.conf', 'nginx-path.conf', 'haproxy.cfg', 'haproxy-path.cfg'].map((file) => {
  const [name] = file.split(/[-.]/);
  const program = [name, `/usr/sbin/${name}`].find((path) => runs(path, '-v'));
  return { file, name, program, options: needs(program, `${name} is missing`) };
});

function substitute(text, replacements) {
  return replacements.reduce((result, [from, to]) => {
    assert.ok(result.includes(from), `the recipe has no ${from}`);
    return result.replaceAll(from, to);
  }, text);
}

async function accepts(port) {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  return socket.destroy();
}

const textOf = ({ file }) => readFileSync(join(ROOT, 'conf/proxy', file), 'utf8');
export const publicUrlOf = (recipe) => new URL(/public_url: (\S+)/.exec(textOf(recipe))[1]);

// The changes that a recipe's opening comment lists for nodes with TLS.
const tlsChanges = (name, ca) => [
  ['\n#tls ', '\n'],
  ['/etc/ssl/raftogram/ca.pem', ca],
  ...(name === 'nginx'
    ? [
        ['proxy_pass http:', 'proxy_pass https:'],
        ['grpc_pass grpc:', 'grpc_pass grpcs:'],
      ]
    : []),
];

// `nodes` are three {http, grpc} addresses. With `nodesCa`, the proxy connects to them over TLS.
export async function startProxy(recipe, dir, nodes, [httpsPort, grpcPort], nodesCa) {
  const { name, program } = recipe;
  const authority = new Authority(dir);
  const { cert, key, certPem, keyPem } = authority.issue('proxy', `DNS:${publicUrlOf(recipe).hostname},IP:127.0.0.1`);
  const bundle = join(dir, 'bundle.pem');
  writeFileSync(bundle, Buffer.concat([certPem, keyPem]));
  const listen = name === 'nginx' ? 'listen ' : 'bind :';
  const site = join(dir, 'site.conf');
  writeFileSync(
    site,
    substitute(textOf(recipe), [
      ...[
        [443, httpsPort],
        [9443, grpcPort],
      ].map(([from, to]) => [`${listen}${from} `, `${listen.replace(':', '')}127.0.0.1:${to} `]),
      ...nodes.flatMap((node, i) => [
        [`10.0.0.${i + 1}:8080`, node.http],
        [`10.0.0.${i + 1}:9000`, node.grpc],
      ]),
      ...Object.entries(name === 'nginx' ? { fullchain: cert, key } : { haproxy: bundle }).map(([base, path]) => [
        `/etc/ssl/raftogram/${base}.pem`,
        path,
      ]),
      ...(nodesCa ? tlsChanges(name, nodesCa) : []),
    ]),
  );
  const proxy = new Process(name, ARGUMENTS[name](dir, site), { program });
  await until(`${name} to listen`, () => {
    if (!proxy.isRunning) throw new Hopeless(`${name} ended: ${proxy.stderr}`);
    return Promise.all([httpsPort, grpcPort].map(accepts));
  });
  return { proxy, authority };
}

// The nodes get the settings in the recipe's opening comment, and `extra`. `metadata` is for direct clients.
export async function startBehind(recipe, dir, { extra = '', metadata } = {}) {
  const [httpsPort, grpcPort] = await freePorts(2);
  const url = publicUrlOf(recipe);
  url.port = httpsPort;
  const settings = substitute(
    textOf(recipe)
      .match(/^# {3}http:\n(# {5}.*\n)+/m)[0]
      .replace(/^# {3}/gm, ''),
    [
      [url.hostname, url.host],
      ['10.0.0.10', '127.0.0.1'],
    ],
  );
  const cluster = await Cluster.create({ dir, extra: settings + extra, metadata });
  cluster.startAll();
  await cluster.leader();
  await Promise.all(cluster.nodes.map((node) => cluster.ready(node)));

  const { proxy, authority } = await startProxy(recipe, dir, cluster.nodes, [httpsPort, grpcPort]);
  const stop = async () => {
    await proxy.stop();
    await cluster.destroy();
  };
  const accessLog = () => (recipe.name === 'nginx' ? readFileSync(join(dir, 'access.log'), 'utf8') : proxy.stderr);
  return { cluster, url, accessLog, grpc: `127.0.0.1:${grpcPort}`, authority, stop };
}
