// Uses each interface as a program would, and notes the facts (facts.mjs). `release` says what there is to use.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { generateKeyPairSync } from 'node:crypto';
import { get } from 'node:http';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePorts, until } from '../../integration/lib/cluster.mjs';
import { parseMetrics } from '../../integration/lib/prometheus.mjs';
import { execute, require, succeed } from './builds.mjs';

// ---- proto files ----

export function observeProtos(facts, build) {
  for (const file of build.protoFiles) facts.set(`proto file ${file}`, true);
  const typeOf = (field) => field.resolvedType?.fullName ?? field.type;
  const visit = (item) => {
    const name = `proto ${item.fullName.slice(1)}`;
    if (item.fields || item.values || item.methods) facts.set(name, item.constructor.className);
    for (const field of item.fieldsArray ?? []) {
      const { id, repeated, keyType, partOf } = field;
      facts.set(
        `${name}.${field.name}`,
        JSON.stringify({ id, type: typeOf(field), repeated, keyType, oneof: partOf?.name }),
      );
    }
    for (const [value, number] of Object.entries(item.values ?? {})) facts.set(`${name}.${value}`, number);
    for (const method of item.methodsArray ?? []) {
      facts.set(
        `${name}/${method.name} request`,
        `${method.requestStream ? 'stream ' : ''}${method.resolvedRequestType.fullName}`,
      );
      facts.set(
        `${name}/${method.name} response`,
        `${method.responseStream ? 'stream ' : ''}${method.resolvedResponseType.fullName}`,
      );
    }
    item.nestedArray?.forEach(visit);
  };
  visit(build.protos);
}

// ---- command lines ----

const flagsIn = (help) => [...new Set(help.match(/(?<=^|[\s[|])-[a-z][a-z-]*/gm))];

// Most flags are the same in all releases, so each question about help or flags is asked of a program only once.
const outputs = new Map();
function ask(run, program, args) {
  const key = [program, ...args].join(' ');
  if (!outputs.has(key)) outputs.set(key, run(program, args, { cwd: '/' }));
  return outputs.get(key);
}

export async function subcommandsOf(build) {
  const [, list] = /\n\n((?: {2}.*\n)+)/.exec(await ask(succeed, build.ctl, ['-h']));
  return [...list.matchAll(/^ {2}([a-z-]+)/gm)].map(([, name]) => name);
}

// The flags that the release's help names, and whether `build` accepts them. The examples also name the flags of other
// programs, which the release rejects.
export async function observeFlags(facts, release, build) {
  async function observe(program, subcommand, flags) {
    const run = (flag) => ask(execute, build[program], [...subcommand, flag, '-help']);
    const unknown = await run('-no-such-flag');
    assert.equal(unknown.code, 2);
    for (const flag of flags) {
      const { stderr } = await run(flag);
      if (stderr !== unknown.stderr.replace('-no-such-flag', flag))
        facts.set(`flag of ${[program, ...subcommand].join(' ')}: ${flag}`, true);
    }
  }
  await observe('daemon', [], flagsIn(await ask(succeed, release.daemon, ['-help'])));
  const common = flagsIn(await ask(succeed, release.ctl, ['get', '-help']));
  for (const name of await subcommandsOf(release)) {
    const flags = flagsIn(await ask(succeed, release.ctl, [name, '-help'])).filter(
      (flag) => name === 'get' || !common.includes(flag),
    );
    if (flags.length > 0) await observe('ctl', [name], flags);
  }
}

// The daemon's exit codes, and the release's configuration files.
export async function observeDaemon(facts, release, build, cluster) {
  const [node] = cluster.nodes;
  const run = async (name, args, env) =>
    facts.set(`raftogram ${name}: exit code`, (await execute(build.daemon, args, { env, cwd: cluster.dir })).code);
  for (const file of release.files('conf', /^(node\d+\.yaml|config\.yaml\.dist)$/)) {
    await run(`-check-config ${file}`, ['-check-config', '-config', join(release.source, 'conf', file)]);
  }
  await run('with RAFTOGRAM_CONFIG', ['--check-config'], { RAFTOGRAM_CONFIG: node.configPath });
  await run('-version', ['-version']);
  await run('without its file', ['-config=absent.yaml']);
  await run('while it already runs', ['-config', node.configPath]);
  const lines = node.process.stderr
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  for (const key of Object.keys(lines[0]).filter((name) => lines.every((line) => name in line)))
    facts.set(`log key ${key}`, true);
}

// [arguments, options]. `varies`: only the shape of the output is a fact. `text`: without -o json.
function ctlSteps(closedAddr, hasPeers) {
  const varies = { varies: true };
  return [
    ['status', varies],
    ['create general -name General'],
    ['create general -name Other'],
    ['create empty'],
    ['create', varies],
    ['send general hello -author ann -id one'],
    ['send general again -author ann -id one'],
    ['send general - -author ann -id two', { input: 'two\nlines\0' }],
    ['send general -author ann -id three -- -5'],
    ['send missing hello'],
    ['history general'],
    ['history general -after 1 -limit 1'],
    ['history general -all'],
    ['history missing'],
    ['tail general -after 2', { isEnough: (output) => output.endsWith('\n') }],
    ['channels -prefix general -limit 1'],
    ['channels -prefix empty'],
    ['create anonymous'],
    ['send anonymous hello -id one'],
    ['history anonymous'],
    ['send anonymous hello -author= -id two'],
    ['history anonymous -after 1'],
    ['create blank'],
    ['send blank -', varies],
    ['send blank ', { name: 'send with an empty argument', varies: true }],
    ['create ', { name: 'create with an empty argument', varies: true }],
    ['history general -limit 1 -all'],
    ['put colour blue'],
    ['get colour'],
    ['get colour', { text: true }],
    ['put dash -', { input: 'from stdin' }],
    ['get dash'],
    ['del colour'],
    ['del absent'],
    ['get absent'],
    ['send general'],
    ['status -no-such-flag'],
    [`get colour -addr ${closedAddr} -timeout 200ms`, { name: 'get from a node that is down' }],
    ['transfer-leader nobody'],
    ['help send', { varies: true, text: true }],
    ['keys -prefix d'],
    ['version', varies],
    ['completion bash', { varies: true, text: true }],
    ['channel create short -name Short -max-messages 2 -max-bytes 1MiB -max-age 24h -dedupe-window 1h'],
    ['send short -lines -author ann -id line', { input: 'a\nb\nc\n', needs: 'channel' }],
    ['history short -last 1', { needs: 'channel' }],
    ['channel update short -max-age 0 -expire-newest=false'],
    ['channel purge short 2 -yes'],
    ['channel info short'],
    ['channel list -prefix short'],
    ['channel delete short -yes'],
    ['channel info short', { name: 'channel info of a deleted channel' }],
    ['member list', varies],
    ['member remove nobody'],
    ['verify', varies],
    ['compact', varies],
    ['backup save saved.backup', varies],
    ['backup info saved.backup', varies],
    ['backup verify saved.backup', varies],
    ['backup export saved.backup', varies],
    ['backup verify absent.backup'],
    ['token new ann -key issuer.pem -roles member -ttl 1h', { varies: true, text: true, savesAs: 'ann.jwt' }],
    ['token inspect ann.jwt', varies],
    ['backup export saved.backup -all', { ...varies, needs: 'upgrade' }],
    ['upgrade status', varies],
    ['upgrade finalize -dry-run', varies],
    ['upgrade finalize', varies],
    ...(hasPeers ? [['transfer-leader', varies]] : []),
  ];
}

// An intended change: since 0.5.0 these need -yes without a terminal. Earlier releases do not take it for them.
const NEEDS_YES = ['file own', 'backup own'];

// Returns the output.
export async function runCtl(facts, tools, cluster, line, { name = line, varies, text, savesAs, ...options } = {}) {
  const env = { RAFTOGRAM_ADDR: cluster.nodes.map((node) => node.grpc).join(), USER: 'operator', ...options.env };
  const args = ['-timeout', '30s', ...(text ? [] : ['-o', 'json']), ...line.split(' ')];
  if (NEEDS_YES.includes(line) && tools.format >= 14) args.push('-yes');
  const { code, stdout } = await execute(tools.ctl, args, { cwd: cluster.dir, ...options, env });
  if (savesAs) writeFileSync(join(cluster.dir, savesAs), stdout, { mode: 0o600 });
  facts.set(`raftogramctl ${name}: exit code`, code);
  const output = text
    ? stdout
    : stdout
        .split('\n')
        .filter(Boolean)
        .map((json) => JSON.parse(json));
  facts[varies ? 'addShape' : 'addValue'](`raftogramctl ${name}: ${text ? 'text' : 'json'}`, output);
  return output;
}

// Runs the raftogramctl of `tools`.
export async function observeCtl(facts, release, tools, cluster) {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(join(cluster.dir, 'issuer.pem'), privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  const subcommands = await subcommandsOf(release);
  const steps = ctlSteps(`127.0.0.1:${await freePorts(1)}`, cluster.nodes.length > 1).filter(([line, options]) =>
    subcommands.includes(options?.needs ?? line.split(' ')[0]),
  );
  for (const [line, options] of steps) await runCtl(facts, tools, cluster, line, options);
}

// Leaves one node running.
export async function observeLostQuorum(facts, tools, cluster) {
  const [left, ...others] = cluster.nodes;
  for (const node of others) await cluster.kill(node.index);
  await until('the quorum to be lost', async () => !(await cluster.status(left)).hasQuorum);
  await runCtl(facts, tools, cluster, 'status -timeout 3s', { name: 'status without a quorum', varies: true });
  await runCtl(facts, tools, cluster, 'put colour red -timeout 300ms', { name: 'put without a quorum' });
  for (const path of ['/livez', '/readyz', '/health'])
    facts.set(`GET ${path} without a quorum`, (await request(left, path)).status);
}

// ---- HTTP ----

function request(node, path, headers) {
  return new Promise((done, fail) => {
    get(`http://${node.http}${path}`, { headers, agent: false }, (response) => {
      let body = '';
      response.setEncoding('utf8').on('data', (text) => {
        body += text;
      });
      response.on('end', () => done({ status: response.statusCode, type: response.headers['content-type'], body }));
    }).on('error', fail);
  });
}

export function observeMetrics(facts, text) {
  for (const { name, type, samples } of parseMetrics(text).values()) {
    facts.set(`metric ${name}`, true);
    facts.set(`metric ${name}: type`, type);
    for (const { labels } of samples) {
      facts.set(`metric ${name}: labels ${Object.keys(labels).sort()}`, true);
      // The values of the other labels depend on the run.
      for (const key of ['le', 'method', 'reason', 'state'].filter((label) => label in labels))
        facts.set(`metric ${name}: ${key}=${labels[key]}`, true);
    }
  }
}

export async function observeHttp(facts, release, cluster) {
  const leader = await cluster.leader();
  const routes = [...release.read('frontends/http/routes.c').matchAll(/"(\/[^"]+)"/g)].map(([, path]) => path);
  assert.ok(routes.includes('/metrics'), 'the source is understood');
  const files = release.files('web', /^raftogram\./).map((file) => `/${file}`);
  for (const path of [
    ...routes,
    ...files,
    '/',
    '/absent',
    '/readyz?verbose',
    '/status?kv_limit=1',
    '/status?kv_limit=x',
  ]) {
    const { status, type, body } = await request(leader, path);
    facts.addValue(`GET ${path}`, { status, type });
    if (path === '/openapi.json') {
      for (const [route, item] of Object.entries(JSON.parse(body).paths)) {
        for (const method of Object.keys(item)) facts.set(`route ${method} ${route}`, true);
      }
    } else if (type.startsWith('application/json')) {
      const { kv_data: values, ...members } = JSON.parse(body);
      facts.addShape(`GET ${path}`, { ...members, ...(values && { kv_data: Object.values(values) }) });
    }
  }
  // Some series appear only on the node that served the call.
  for (const node of cluster.nodes) observeMetrics(facts, (await request(node, '/metrics')).body);
  facts.set('GET / by an unlisted name', (await request(leader, '/', { host: 'chat.example' })).status);
  const call = async (method, body) => {
    const response = await fetch(`http://${leader.http}/raftogram.v1.Messenger/${method}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    const { message, details, ...json } = await response.json();
    facts.addValue(`POST ${method} ${body.channelId}`, { status: response.status, json });
    facts.addShape(`POST ${method} ${body.channelId}`, { message, details });
  };
  await call('CreateChannel', { channelId: 'http' });
  await call('SendMessage', { channelId: 'http', authorId: 'ann', payload: 'aGk=' });
  await call('ReadHistory', { channelId: 'http' });
  await call('ReadHistory', { channelId: 'missing' });
}

// ---- raftogram.js ----

// Uses the raftogram.js that has this source.
export async function observeScript(facts, source, cluster) {
  const copy = join(cluster.dir, 'raftogram.mjs'); // the extension makes it a module
  writeFileSync(copy, source);
  const script = await import(pathToFileURL(copy));
  for (const [name, value] of Object.entries(script)) facts.set(`raftogram.js exports ${name}`, typeof value);
  for (const name of Object.getOwnPropertyNames(script.Client.prototype).filter((key) => !key.startsWith('_')))
    facts.set(`raftogram.js Client.${name}`, true);
  facts.addValue('raftogram.js Status', script.Status);

  const leader = await cluster.leader();
  const [node = leader] = cluster.followersOf(leader);
  const client = script.connect([`http://${node.http}`], { WebSocket: require('ws') });
  const note = (name, promise) =>
    promise
      .then(
        (value) => value,
        (error) => ({ code: error.code, status: error.status, reason: error.reason }),
      )
      .then((outcome) => facts.addValue(`raftogram.js ${name}`, outcome));
  try {
    facts.addShape(
      'raftogram.js hello',
      await new Promise((done) => {
        client.on('hello', done);
      }),
    );
    const channelId = 'script';
    await note('CreateChannel', client.call('CreateChannel', { channelId, name: 'Script' }, { retry: true }));
    await note('send text', client.send({ channelId, authorId: 'ann', text: 'héllo', clientMessageId: 'text' }));
    const messages = [];
    const subscription = client.subscribe(
      channelId,
      { afterSequence: 0, encoding: 'text' },
      { onMessages: (page) => messages.push(...page) },
    );
    await until('the first message', () => messages.length > 0); // so that a recording has one order
    await note('send again', client.send({ channelId, authorId: 'ann', text: 'again', clientMessageId: 'text' }));
    await note(
      'send bytes',
      client.send({
        channelId,
        authorId: 'bob',
        payload: script.base64FromBytes(Uint8Array.of(0, 255)),
        clientMessageId: 'bytes',
      }),
    );
    await note('send to no channel', client.send({ channelId: 'missing', text: 'hello' }));
    await note('ReadHistory', client.call('ReadHistory', { channelId, afterSequence: '1' }, { retry: true }));
    await note('ListChannels', client.call('ListChannels', { prefix: channelId }, { retry: true }));
    await note('unknown method', client.call('Absent', {}));
    await until('the subscription to deliver', () => messages.length >= 2);
    facts.addValue('raftogram.js subscription', { messages, lastSequence: subscription.lastSequence });
    const { reason } = await new Promise((onEnd) => {
      client.subscribe('missing', {}, { onMessages() {}, onEnd });
    });
    facts.set('raftogram.js subscription to no channel', reason);
  } finally {
    client.close();
  }
}
