// raftogramctl import: files from the export and from a host, and runs that are interrupted.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { after, before, beforeEach, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { download } from '../lib/files.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { startRefusingProxy } from '../lib/refusing_proxy.mjs';
import { Target, said, skipped, ts } from '../lib/imports.mjs';

const TOKEN = 'xoxp-the-right-token';
const LINK_TOKEN = 'xoxe-1-of-the-export';
const LARGE = randomBytes(300000);

let target;
let host; // the -files-origin
let other;
let onHold; // takes the responses to /held/

async function startHost(respond) {
  const requests = [];
  const server = createServer((request, response) => {
    requests.push(request.url);
    respond(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, requests, origin: `http://127.0.0.1:${server.address().port}` };
}

function serveFile({ url, headers }, response) {
  const [, kind, name] = url.split(/[/?]/);
  if (kind === 'canvas' || (headers.authorization !== `Bearer ${TOKEN}` && !url.endsWith(`?t=${LINK_TOKEN}`)))
    response.writeHead(200, { 'content-type': 'text/html' }).end('<html>Sign in');
  else if (kind === 'moved') response.writeHead(302, { location: `${other.origin}/ok/${name}` }).end();
  else if (kind === 'near' || kind === 'circle')
    response.writeHead(302, { location: `/${kind === 'near' ? 'ok' : kind}/${name}` }).end();
  else if (kind === 'absent') response.writeHead(404).end();
  else if (kind === 'huge') response.end(Buffer.alloc(2 << 20));
  else if (kind === 'flaky' && host.requests.filter((each) => each === url).length === 1) response.writeHead(503).end();
  else if (kind === 'held' && onHold) onHold(response);
  else response.end(`Content of ${name}`);
}

before(async () => {
  [target, host, other] = await Promise.all([
    Target.start({ size: 3, extra: 'files: {quota: 64MiB, max_bytes: 1MiB}' }),
    startHost(serveFile),
    startHost((_, response) => response.end('Elsewhere')),
  ]);
});
beforeEach(() => {
  host.requests.length = 0;
  other.requests.length = 0;
  onHold = undefined;
});
after(async () => {
  for (const { server } of [host, other]) server.close().closeAllConnections();
  await target?.stop();
});

const hosted = (kind, name, origin = host.origin) => ({
  id: `F${name}`,
  name,
  mimetype: 'text/plain',
  url_private: `${origin}/${kind}/${name}?t=xoxe-secret`,
});
const withToken = (token = TOKEN) => [
  '-files-origin',
  host.origin,
  '-files-token-file',
  saveSecret(target.dir, 'files.token', `${token}\n`),
];
const namesOf = (history) => history.map(({ files }) => files.map(({ name }) => name));
const contentOf = async ({ fileId }) =>
  (await download(target.team.cluster.running[0], fileId, target.team.root)).bytes;

test('files come from the export or from the origin alone, and the others leave a line', async () => {
  const lost = [
    hosted('moved', 'moved.txt'),
    hosted('absent', 'absent.txt'),
    hosted('huge', 'huge.txt'),
    hosted('ok', 'foreign.txt', other.origin),
    { ...hosted('ok', 'user.txt'), url_private: `${host.origin}@${other.origin.slice(7)}/ok/user.txt` },
  ];
  const path = target.slack({
    users: ['ann'],
    channels: {
      files: {
        messages: [
          said('ann', 0, 'Here', {
            files: [hosted('ok', 'packed.bin'), hosted('ok', 'plain.txt'), hosted('flaky', 'flaky.txt')],
          }),
          said('ann', 1, 'Not here', { files: lost }),
        ],
      },
    },
    files: { '__uploads/Fpacked.bin/packed.bin': LARGE },
  });
  assert.equal((await target.import(path, ['-dry-run', ...withToken()])).fileBytes, LARGE.length);
  assert.deepEqual(host.requests, []);

  const report = await target.import(path, withToken());
  assert.deepEqual(
    [report.files, ...[/redirects/, /404/, /max_bytes/, /another host/].map((reason) => skipped(report, reason))],
    [3, 1, 1, 1, 2],
  );
  const history = await target.history('files');
  assert.deepEqual(await Promise.all(history[0].files.map(contentOf)), [
    LARGE,
    Buffer.from('Content of plain.txt'),
    Buffer.from('Content of flaky.txt'),
  ]);
  assert.deepEqual(history[1].text.split('\n'), [
    'Not here',
    ...lost.map(({ name }) => `File not imported: \`${name}\``),
  ]);
  assert.doesNotMatch(JSON.stringify([report, history.map(({ text }) => text)]), /xox|127\.0/);

  host.requests.length = 0;
  assert.deepEqual(await target.import(path, withToken()), report);
  assert.deepEqual(
    host.requests.map((url) => url.split('/')[1]),
    ['moved', 'absent', 'huge', 'api'],
  );
  assert.deepEqual([(await target.history('files')).length, other.requests], [2, []]);
});

test('a redirect within the host is followed, a file keeps its type, and a linked document its address', async () => {
  const files = [
    { ...hosted('near', 'clip'), mimetype: 'audio/mp4' },
    { ...hosted('ok', 'fake.png'), mimetype: 'image/png' },
    hosted('circle', 'circle.txt'),
    { id: 'FDOC', name: 'Plan', is_external: true, url_private: 'https://docs.example/d/1?usp=sharing' },
    { id: 'FDUMP', name: 'a.m4a' },
  ];
  const path = target.slack({
    users: ['ann'],
    channels: { typed: { messages: [said('ann', 0, 'See', { files })] } },
    files: { 'typed/attachments/FDUMP-a.m4a': LARGE },
  });
  const report = await target.import(path, withToken());
  assert.deepEqual([report.files, skipped(report, /./), await target.import(path, withToken())], [3, 1, report]);
  const [message, ...others] = await target.history('typed');
  assert.deepEqual(
    [message.files.map(({ contentType }) => contentType), others],
    [['audio/mp4', 'text/plain', 'audio/mp4'], []],
  );
  assert.equal(String(await contentOf(message.files[0])), 'Content of clip');
  assert.equal(message.text, 'See\nFile not imported: `circle.txt`\n[Plan](https://docs.example/d/1?usp=sharing)');
});

test('a refused redirect is reported with a flag that allows it', async () => {
  const path = target.slack({
    users: ['ann'],
    channels: { sibling: { messages: [said('ann', 0, 'See', { files: [hosted('moved', 'far.txt')] })] } },
  });
  const { stderr } = await target.run(['import', 'slack', path, ...withToken()]);
  const [, origins] = stderr.match(/redirects to .* -files-origin (\S+)/);
  assert.deepEqual([origins, other.requests], [`${host.origin},${other.origin}`, []]);
  assert.deepEqual((await target.import(path, withToken().with(1, origins))).skipped, []);
  assert.equal(String(await contentOf((await target.history('sibling')).at(-1).files[0])), 'Elsewhere');
});

test('a redirect takes the token to a sibling of the file host, and no request to a foreign host', async (t) => {
  const [sibling, foreign] = [
    'files-origin.chat.test',
    ['evil.test', 'evilchat.test', 'chat.test.evil.test', 'cdn.chat.test:8443'],
  ];
  const ca = new Authority(target.dir, 'files-ca');
  const { keyPem, certPem } = ca.issue('files', 'DNS:*.chat.test,DNS:evil.test,DNS:evilchat.test,DNS:*.test.evil.test');
  const [tunnels, requests] = [new Set(), []];
  // The path lists the hosts that are still to come.
  const hosts = createHttpsServer({ key: keyPem, cert: certPem }, ({ url, headers }, response) => {
    const [, next, ...rest] = url.split('/');
    requests.push([headers.host, headers.authorization]);
    if (rest.length > 0) response.writeHead(302, { location: `https://${next}/${rest.join('/')}` }).end();
    else response.end(`From ${headers.host}`);
  });
  const proxy = createServer().on('connect', ({ url }, socket) => {
    tunnels.add(url);
    socket.on('error', () => {}).write('HTTP/1.1 200 OK\r\n\r\n');
    hosts.emit('connection', socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  const env = {
    https_proxy: `http://127.0.0.1:${proxy.address().port}`,
    no_proxy: '',
    NO_PROXY: '',
    SSL_CERT_FILE: ca.cert,
  };
  const run = (name, origin, routes, more) =>
    target.import(
      target.slack({
        users: ['ann'],
        channels: {
          [name]: {
            messages: [said('ann', 0, 'See', { files: routes.map((route, i) => hosted(route, `${i}.txt`, origin)) })],
          },
        },
      }),
      withToken().with(1, origin),
      { env: { ...env, ...more } },
    );

  const report = await run('siblings', 'https://files.chat.test', [sibling, ...foreign, `${sibling}/${foreign[0]}`]);
  assert.deepEqual([report.files, skipped(report, /redirects elsewhere/)], [1, 5]);
  assert.equal(String(await contentOf((await target.history('siblings'))[0].files[0])), `From ${sibling}`);
  assert.deepEqual([...tunnels], ['files.chat.test:443', `${sibling}:443`]);
  assert.deepEqual(
    requests.splice(0).filter(([name]) => name === sibling),
    Array(2).fill([sibling, `Bearer ${TOKEN}`]),
  );

  // Under another name than "files", the host may share its domain with other people's.
  assert.equal((await run('tenants', 'https://ours.chat.test', ['theirs.chat.test'])).files, 1);
  assert.deepEqual(requests.splice(0), [
    ['ours.chat.test', `Bearer ${TOKEN}`],
    ['theirs.chat.test', undefined],
    ['ours.chat.test', `Bearer ${TOKEN}`],
  ]);
  assert.equal(
    skipped(await run('untrusted', 'https://files.chat.test', [sibling], { SSL_CERT_FILE: '' }), /download failed/),
    1,
  );
  assert.deepEqual(requests, []);
});

test('a file whose name an older release has garbled is not added again', async () => {
  const write = (name) =>
    target.slack({
      users: ['ann'],
      files: { '__uploads/FMENU/menu': Buffer.from('Soup') },
      channels: { garbled: { messages: [said('ann', 0, 'See', { files: [{ id: 'FMENU', name }] })] } },
    });
  for (const name of ['caf\uFFFD \uFFFD.txt', 'café €.txt']) await target.import(write(name));
  assert.deepEqual(namesOf(await target.history('garbled')), [['caf\uFFFD \uFFFD.txt']]);
});

test('a file with the name of a linked document is imported once', async () => {
  const files = [
    { id: 'FDOC', name: 'plan.txt', is_external: true, url_private: 'https://docs.example/plan' },
    hosted('ok', 'plan.txt'),
  ];
  const path = target.slack({ users: ['ann'], channels: { twins: { messages: [said('ann', 0, 'See', { files })] } } });
  for (let run = 0; run < 2; run++) await target.import(path, withToken());
  assert.deepEqual(namesOf(await target.history('twins')).flat(), ['plan.txt']);
});

test('more than 10 files go on in further messages', async () => {
  const names = Array.from({ length: 23 }, (_, i) => `${i}.txt`);
  const path = target.slack({
    users: ['ann'],
    channels: { many: { messages: [said('ann', 0, '', { files: names.map((name) => hosted('ok', name)) })] } },
  });
  const report = await target.import(path, withToken());
  assert.deepEqual([report.messages, report.files, await target.import(path, withToken())], [1, 23, report]);
  assert.deepEqual(namesOf(await target.history('many')), [names.slice(0, 10), names.slice(10, 20), names.slice(20)]);
});

test('a later run with the right token adds the files, except to a message that was deleted', async () => {
  const messages = ['kept.txt', 'deleted.txt'].map((name, i) =>
    said('ann', i, '', { files: [{ ...hosted('ok', name), url_private: `${host.origin}/ok/${name}` }] }),
  );
  const path = target.slack({ users: ['ann'], channels: { late: { messages } } });
  assert.equal(skipped(await target.import(path), /need -files-token-file/), 2);
  assert.deepEqual(host.requests, []);
  assert.equal(skipped(await target.import(path, withToken('xoxp-wrong')), /check the token/), 2);
  await target.call('SendMessage', { channelId: 'late', kind: 'DELETE', targetSequence: 2 });
  for (let run = 0; run < 2; run++) assert.deepEqual((await target.import(path, withToken())).skipped, []);
  const history = await target.history('late');
  assert.deepEqual([namesOf(history), history[3].threadSequence], [[[], [], [], ['kept.txt']], '1']);
});

test("a link's own token gets its file and is neither shown nor stored, and a canvas is left out as one", async () => {
  const linked = (kind, name, origin = host.origin) => ({
    ...hosted(kind, name),
    url_private: `${origin}/${kind}/${name}?t=${LINK_TOKEN}`,
  });
  const files = [
    linked('ok', 'linked.txt'),
    linked('ok', 'foreign.txt', other.origin),
    hosted('ok', 'revoked.txt'),
    { ...linked('canvas', 'Notes'), mimetype: 'application/vnd.slack-docs', filetype: 'quip' },
    { id: 'Fdoc', mode: 'external', title: `https://a.test/3?t=${LINK_TOKEN}`, url_private: 'https://a.test/3' },
  ];
  const shown = `\`https://a.test/1?t=${LINK_TOKEN}&amp;w=2\` <https://a.test/2?w=2&amp;t=${LINK_TOKEN}>`;
  const channel = { topic: { value: shown }, messages: [said('ann', 0, shown, { files })] };
  const path = target.slack({ users: ['ann'], channels: { linked: channel } });
  const flags = ['-files-origin', host.origin];
  const { stdout, stderr } = await target.run(['import', 'slack', path, ...flags]);
  const report = await target.import(path, flags);
  assert.deepEqual(
    [report.files, ...[/another host/, /revoked/, /^canvases/].map((reason) => skipped(report, reason))],
    [1, 1, 1, 1],
  );
  const history = await target.history('linked');
  assert.equal(String(await contentOf(history[0].files[0])), 'Content of linked.txt');
  assert.match(history[0].text, /^`https:\/\/a\.test\/1\?w=2` https:\/\/a\.test\/2\?w=2\n/);
  const logs = target.team.cluster.nodes.map(({ process }) => process.stderr);
  const { topic } = (await target.call('ListChannels', {})).channels.find(({ channelId }) => channelId === 'linked');
  assert.match(topic, /a\.test\/2\?w=2/);
  assert.doesNotMatch(JSON.stringify([stdout, stderr, report, history, topic, logs]), /xox/);
  assert.deepEqual([other.requests, host.requests.filter((url) => url.includes('canvas'))], [[], []]);
});

test('of files with the same name, a later run adds the one that was missing', async () => {
  const image = (kind, content) => ({ ...hosted(kind, content), name: 'image.png' });
  const exportOf = (kind) =>
    target.slack({
      users: ['ann'],
      channels: {
        namesakes: {
          messages: [said('ann', 0, 'Shots', { files: [image('ok', 'a'), image(kind, 'b'), image('ok', 'c')] })],
        },
      },
    });
  const counts = [];
  for (const kind of ['absent', 'absent', 'ok', 'ok'])
    counts.push((await target.import(exportOf(kind), withToken())).files);
  const contents = await Promise.all((await target.history('namesakes')).flatMap(({ files }) => files).map(contentOf));
  assert.deepEqual(
    [counts, contents.map(String)],
    [
      [2, 2, 3, 3],
      ['Content of a', 'Content of c', 'Content of b'],
    ],
  );
});

test('a file beyond the quota leaves a line, and the run goes on', async (t) => {
  const small = await Target.start({ size: 1, extra: 'files: {quota: 512KiB, max_bytes: 400KiB}' });
  t.after(() => small.team.destroy());
  const names = ['first.bin', 'second.bin'];
  const path = small.slack({
    users: ['ann'],
    channels: {
      full: {
        messages: [
          ...names.map((name, i) => said('ann', i, '', { files: [{ id: `F${i}`, name }] })),
          said('ann', 2, 'After'),
        ],
      },
    },
    files: Object.fromEntries(names.map((name, i) => [`__uploads/F${i}/${name}`, LARGE])),
  });
  const [planned, report] = [await small.import(path, ['-dry-run']), await small.import(path)];
  assert.deepEqual([planned.files, planned.skipped], [report.files, report.skipped]);
  assert.deepEqual([report.files, skipped(report, /FILE_QUOTA/)], [1, 1]);
  assert.deepEqual(await small.texts('full'), ['', 'File not imported: `second.bin`', 'After']);
});

test("a proxy's refusal is the cause given for every file", async (t) => {
  const proxy = await startRefusingProxy();
  t.after(proxy.close);
  const origin = 'https://407.invalid';
  const messages = Array.from({ length: 12 }, (_, i) =>
    said('ann', i, '', { files: [hosted('ok', `proxied${i}.txt`, origin)] }),
  );
  const path = target.slack({ users: ['ann'], channels: { proxied: { messages } } });
  const report = await target.import(path, withToken().with(1, origin), { env: proxy.env });
  assert.equal(skipped(report, /proxy requires authentication \(HTTP 407\).* https_proxy/), 12);
});

test('an origin with a path or a user, and a token file with two tokens, are usage errors', async () => {
  const path = target.slack({ users: ['ann'] });
  for (const origin of [
    `${host.origin}/files`,
    host.origin.replace('//', '//me@'),
    host.origin.slice(7),
    `${host.origin},`,
    Array(9).fill(host.origin).join(),
  ]) {
    assert.match(
      (await target.run(['import', 'slack', path, '-files-origin', origin], { code: 2 })).stderr,
      /-files-origin must/,
    );
  }
  assert.match(
    (await target.run(['import', 'slack', path, ...withToken('one\ntwo')], { code: 2 })).stderr,
    /must hold one token/,
  );
});

// The import of these channels waits in the middle of the last one, for the download of its tenth file there.
function interruptible(prefix) {
  const files = [...Array.from({ length: 9 }, (_, i) => hosted('ok', `${i}.txt`)), hosted('held', 'held.txt')];
  const texts = Array.from({ length: 1200 }, (_, i) => `Message ${i}`);
  const channels = Object.fromEntries(
    [0, 1, 2].map((number) => [
      `${prefix}${number}`,
      {
        messages: texts.map((text, i) =>
          said('ann', i, text, {
            ...(i % 7 === 6 && { thread_ts: ts(0) }),
            ...(number === 2 && i === 600 && { files }),
          }),
        ),
      },
    ]),
  );
  const args = ['import', 'slack', target.slack({ users: ['ann'], channels }), '-o', 'json', ...withToken()];
  return {
    args,
    async begin() {
      let held;
      onHold = (response) => {
        held = response;
      };
      const command = target.begin(args);
      await command.runsUntil('the held download', () => held);
      onHold = undefined;
      return { command, held };
    },
    async check({ code, stdout, stderr }) {
      assert.equal(code, 0, stderr);
      assert.deepEqual(JSON.parse(stdout), {
        users: 1,
        channels: 3,
        messages: 3600,
        replies: 513,
        reactions: 0,
        files: 10,
        skipped: [],
      });
      for (const id of Object.keys(channels)) assert.deepEqual(await target.texts(id), texts);
    },
  };
}

test('runs that are killed with unattached uploads are completed by the next', async () => {
  const run = interruptible('killed');
  for (let kills = 0; kills < 3; kills++) {
    const { command } = await run.begin();
    command.child.kill('SIGKILL');
    await command.exited;
  }
  assert.ok((await target.texts('killed2')).length <= 600);
  await run.check(await target.run(run.args));
});

test('a run outlives the leader', async () => {
  const run = interruptible('elected');
  const { command, held } = await run.begin();
  await target.team.cluster.kill((await target.team.cluster.leader()).index);
  held.end('At last');
  await command.exited;
  await target.team.cluster.leader();
  await run.check(command);
});

test("the report says to revoke the export's token, once it was used", async () => {
  const run = async (name, file, ...flags) => {
    const channels = { [name]: { messages: [said('ann', 0, 'Here', { files: [file] })] } };
    return target.run(['import', 'slack', target.slack({ users: ['ann'], channels }), ...withToken(), ...flags]);
  };
  const file = hosted('ok', 'linked.txt');
  assert.doesNotMatch((await run('revoke', file, '-dry-run')).stdout, /revoke that/);
  assert.match((await run('revoke', file)).stdout, /revoke that token/);
  assert.match((await run('revoke-json', file, '-o', 'json')).stderr, /revoke that token/);
  const bare = { ...file, url_private: `${host.origin}/ok/bare.txt` };
  assert.doesNotMatch((await run('revoke-not', bare)).stdout, /revoke that/);
});
