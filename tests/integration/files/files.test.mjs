// Files on a cluster of three with logins, over HTTP and gRPC. Proxies are in proxy_recipes.test.mjs.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import https from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { outcomeOf } from '../lib/accounts.mjs';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, ROOT, until } from '../lib/cluster.mjs';
import { Conversations } from '../lib/conversations.mjs';
import {
  beginDownload,
  beginGrpcUpload,
  beginUpload,
  download,
  grpcDownload,
  grpcUpload,
  post,
  sha256,
  upload,
  uploadPath,
  verdictOf,
} from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { Client, grpc } from '../lib/messenger.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { frame, http2Call } from '../lib/raw.mjs';
import { filesWith } from '../lib/space.mjs';
import { Issuer, OPS, authSection, writeUsers } from '../lib/tokens.mjs';
import { WsClient } from '../lib/websocket.mjs';

const MIB = 1 << 20;
const MAX_BYTES = 16 * MIB;
const QUOTA = 60 * MIB;
const MEMORY = 64 * MIB; // the least that limits.memory accepts
const LARGE = randomBytes(MAX_BYTES); // more than the sockets between a node and a client hold
const BYTES = LARGE.subarray(0, 700001);
const SMALL = Buffer.from('0123456789');
const UPLOAD = '/raftogram.v1.Messenger/UploadFile';
const DOWNLOAD = '/raftogram.v1.Messenger/DownloadFile';
const NOT_FOUND = '404 FILE_NOT_FOUND';
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const pick = (object, ...keys) => Object.fromEntries(keys.map((key) => [key, object[key]]));

describe('files', () => {
  let team;
  let cluster;
  let node; // a follower at first
  let ann;
  let bob;
  let large; // LARGE, attached in the channel `a`
  let stalled;
  let channels = 0;

  const member = (subject) => team.as(subject, 'almighty');
  const put = (bytes, { channel = 'a', by = ann, type, name } = {}) =>
    upload(node, channel, bytes, { name, headers: { ...by, ...(type ? { 'content-type': type } : {}) } });
  const attach = (files, { channel = 'a', by = ann, ...more } = {}) =>
    team.call(by, 'SendMessage', { channelId: channel, fileIds: files.map(({ fileId }) => fileId), ...more });
  const verdict = async (file, headers = ann, at = node) => verdictOf(await download(at, file.fileId, headers));
  const storedBytes = async (channel) =>
    Number((await team.call(ann, 'ListChannels', { prefix: channel })).channels[0].storedBytes);

  async function share(bytes, options) {
    const file = await put(bytes, options);
    return { ...file, sequence: (await attach([file], options)).sequence };
  }

  async function createChannel(more = {}) {
    const channelId = `c${channels++}.`;
    await team.call(ann, 'CreateChannel', { channelId, ...more });
    return channelId;
  }

  async function assertServed(file, bytes, headers = ann, nodes = cluster.running) {
    for (const at of nodes) {
      const response = await download(at, file.fileId, headers);
      assert.equal(verdictOf(response), '200', at.id);
      assert.equal(sha256(response.bytes), sha256(bytes), at.id);
    }
  }

  function connectHttp2(t) {
    const session = http2.connect(`http://${node.grpc}`);
    t.after(() => session.destroy());
    return session;
  }

  // grpc-js would read ahead without a limit.
  const stallGrpcDownload = (session, { fileId }, headers) =>
    session
      .request({ ':method': 'POST', ':path': DOWNLOAD, 'content-type': 'application/grpc', te: 'trailers', ...headers })
      .on('error', () => {})
      .end(frame(JSON.stringify({ fileId })));

  // Sends all of `request` before it reads anything, and resolves to all that the node sends.
  async function blindly(...request) {
    const socket = connect({ host: '127.0.0.1', port: node.http.split(':')[1], allowHalfOpen: true }).pause();
    await promisify(socket.end.bind(socket))(Buffer.concat(request.map((part) => Buffer.from(part))));
    return text(socket);
  }
  const headOf = (fields, name = 'raw') =>
    `POST ${uploadPath('a', name)} HTTP/1.1\r\nHost: ${node.http}\r\nAuthorization: ${ann.authorization}\r\n${fields}\r\n\r\n`;
  const statusesOf = (responses) => [...responses.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status));

  before(async () => {
    team = await Conversations.create({
      extra: `files: {max_bytes: ${MAX_BYTES}, quota: ${QUOTA}}\nlimits: {memory: ${MEMORY}}\nhttp: {allowed_origins: ["https://app.example"]}\n`,
    });
    ({ cluster } = await team.start());
    [node] = cluster.followersOf(cluster.knownLeader);
    [ann, bob] = ['ann', 'bob'].map(member);
    await team.call(ann, 'CreateChannel', { channelId: 'a' });
    large = await share(LARGE);
    // These pause beside the first tests.
    stalled = {
      http: beginUpload(node, 'a', { size: 10, headers: bob }),
      grpc: beginGrpcUpload(team.client(node), bob),
    };
    stalled.grpc.stream.write({ channelId: 'a', name: 'stalled' });
    stalled.since = Date.now();
  });
  after(() => team?.destroy());

  describe('uploads', () => {
    test('any node stores a file, and every node then serves it', async () => {
      const ids = [];
      for (const at of cluster.nodes) {
        const file = await upload(at, 'a', BYTES, {
          name: 'a b+ü.pdf',
          headers: { ...ann, 'content-type': 'application/pdf' },
        });
        assert.deepEqual(file, {
          fileId: file.fileId,
          name: 'a b+ü.pdf',
          contentType: 'application/pdf',
          size: `${BYTES.length}`,
          sha256: sha256(BYTES),
        });
        assert.match(file.fileId, /^[0-9a-f]{32}$/);
        await assertServed(file, BYTES);
        await attach([file]);
        ids.push(file.fileId);
      }
      assert.equal(new Set(ids).size, 3);
    });

    test('a file may be empty, or end with a chunk', async () => {
      for (const size of [0, 1, 65535, 65536, 65537, 262144]) {
        const file = await share(BYTES.subarray(0, size));
        assert.deepEqual(pick(file, 'size', 'contentType'), {
          size: `${size}`,
          contentType: 'application/octet-stream',
        });
        await assertServed(file, BYTES.subarray(0, size), ann, [node]);
      }
    });

    test('a chunked body follows 100 Continue', async () => {
      const { body, opened, response } = beginUpload(node, 'a', { headers: ann });
      await opened;
      for (let at = 0; at < BYTES.length; at += 9999) body.write(BYTES.subarray(at, at + 9999));
      body.end();
      assert.equal(JSON.parse((await response).bytes).sha256, sha256(BYTES));
    });

    test('a refusal replaces 100 Continue', async () => {
      for (const [channel, options, expected] of [
        ['a', { size: MAX_BYTES + 1, headers: ann }, '413 FILE_TOO_LARGE'],
        ['missing', { headers: ann }, '404 CHANNEL_NOT_FOUND'],
        ['a', { headers: team.as('rita', 'reader') }, '403 FORBIDDEN'],
        ['a', {}, '401 TOKEN_MISSING'],
      ]) {
        const { opened, response } = beginUpload(node, channel, options);
        await assert.rejects(opened, /refused/);
        assert.equal(verdictOf(await response), expected);
      }
    });

    test('a chunked body is refused where it passes files.max_bytes', async () => {
      const responses = await blindly(
        headOf('Transfer-Encoding: chunked'),
        `${(MAX_BYTES + 1).toString(16)}\r\n`,
        LARGE,
        'x\r\n0\r\n\r\n',
      );
      assert.deepEqual(statusesOf(responses), [413]);
      assert.match(responses, /FILE_TOO_LARGE/);
    });

    test('names, types and encodings are checked', async () => {
      for (const name of ['', 'a\nb', 'a\0b', 'a\x1b[2J', 'a\x7f', 'a\u0085', 'x'.repeat(256)]) {
        assert.equal(
          verdictOf(await post(node, 'a', SMALL, { name, headers: ann })),
          '400 INVALID_FIELD',
          JSON.stringify(name),
        );
      }
      for (const query of [
        '',
        '?channel=a',
        '?name=n',
        '?channel=a&name=%ff',
        '?channel=a&name=%f',
        '?channel=%ffa&name=n',
      ]) {
        assert.equal(
          verdictOf(await exchange(node, `/v1/files${query}`, { method: 'POST', headers: ann, body: SMALL })),
          '400 INVALID_FIELD',
          query,
        );
      }
      const postWith = async (headers) => verdictOf(await post(node, 'a', SMALL, { headers: { ...ann, ...headers } }));
      assert.equal(await postWith({ 'content-type': `a/${'b'.repeat(254)}` }), '400 INVALID_FIELD');
      assert.equal(await postWith({ 'content-encoding': 'gzip' }), '415');
      assert.equal((await exchange(node, '/v1/files', { headers: ann })).headers.allow, 'POST');
      assert.equal((await download(node, large.fileId, ann, 'DELETE')).headers.allow, 'GET, HEAD');
    });

    test('the connection goes on after a whole body, and an unread body is never a request', async () => {
      const next = `GET /livez HTTP/1.1\r\nHost: ${node.http}\r\n\r\n`;
      assert.deepEqual(statusesOf(await blindly(headOf(`Content-Length: ${next.length}`), next, next)), [200, 200]);
      assert.deepEqual(statusesOf(await blindly(headOf(`Content-Length: ${next.length}`, ''), next, next)), [400]);
      assert.deepEqual(statusesOf(await blindly(headOf('Transfer-Encoding: chunked'), '1\r\nab\r\n', next)), [400]);
      assert.deepEqual(statusesOf(await blindly(headOf('Content-Length: 11'), SMALL)), [400]);
    });

    test(
      'curl, fetch and Python see an early error',
      needs(runs('curl', '-V') && runs('python3', '-V'), 'no curl or Python'),
      async () => {
        const url = `http://${node.http}${uploadPath('a', 'large')}`;
        const body = Buffer.concat([LARGE, LARGE]);
        const path = join(cluster.dir, 'too-large');
        writeFileSync(path, body);
        const run = async (...command) => (await promisify(execFile)(command[0], command.slice(1))).stdout;
        assert.match(
          await run(
            'curl',
            '-sS',
            '--noproxy',
            '*',
            '-H',
            'Expect:',
            '-H',
            `Authorization: ${ann.authorization}`,
            '--data-binary',
            `@${path}`,
            url,
          ),
          /FILE_TOO_LARGE/,
        );
        assert.equal((await fetch(url, { method: 'POST', headers: ann, body })).status, 413);
        const python = `import http.client, sys
host, target, token, path = sys.argv[1:]
connection = http.client.HTTPConnection(host)
connection.request("POST", target, open(path, "rb").read(), {"Authorization": token})
print(connection.getresponse().status)`;
        assert.equal(
          await run('python3', '-c', python, node.http, uploadPath('a', 'large'), ann.authorization, path),
          '413\n',
        );
        assert.equal(
          await run('python3', '-c', python, node.http, uploadPath('a', 'large'), 'Bearer wrong', path),
          '401\n',
        );
      },
    );

    test('a caller may have 20 unattached uploads', async () => {
      const by = member('hoarder');
      const files = await Promise.all(range(20, () => put(SMALL, { by })));
      assert.equal(verdictOf(await post(node, 'a', SMALL, { headers: by })), '429 FILE_QUOTA');
      await share(SMALL);
      await attach(files.slice(0, 1), { by });
      await put(SMALL, { by });
      const discard = (caller, { fileId }) => team.call(caller, 'DiscardUpload', { channelId: 'a', fileId });
      await Promise.all([discard(by, files[0]), discard(bob, files[1]), discard(by, files[2]), discard(by, files[2])]);
      assert.deepEqual(
        await Promise.all(files.slice(0, 3).map(async (file) => (await download(node, file.fileId, by)).status)),
        [200, 200, 404],
      );
      await put(SMALL, { by });
    });

    test('only known pages may upload, and the pages of other nodes may read the responses', async () => {
      const cors = ({ status, headers }) => [
        status,
        headers['access-control-allow-origin'],
        headers['access-control-allow-credentials'],
      ];
      const peer = `http://${cluster.knownLeader.http}`;
      for (const [origin, isAllowed, credentials] of [
        [peer, true, 'true'],
        ['https://app.example', true],
        ['https://other.example'],
        ['null'],
      ]) {
        const expected = (status, refusal) =>
          isAllowed ? [status, origin, credentials] : [refusal, undefined, undefined];
        const preflight = await exchange(node, uploadPath('a', 'n'), {
          method: 'OPTIONS',
          headers: { origin, 'access-control-request-method': 'POST' },
        });
        assert.deepEqual(cors(preflight), expected(204, 403), origin);
        assert.deepEqual(
          cors(await post(node, 'a', SMALL, { headers: { ...bob, origin } })),
          expected(200, 403),
          origin,
        );
        assert.deepEqual(cors(await post(node, 'a', SMALL, { headers: { origin } })), expected(401, 401), origin);
        assert.deepEqual(
          cors(await download(node, large.fileId, { ...bob, origin }, 'HEAD')),
          expected(200, 200),
          origin,
        );
      }
      assert.deepEqual(cors(await exchange(node, '/health', { headers: { origin: peer } })), [
        200,
        undefined,
        undefined,
      ]);
      assert.equal((await post(node, 'a', SMALL, { headers: { ...bob, host: 'other.example' } })).status, 421);
    });
  });

  describe('attaching', () => {
    test('a message lists its files, which count in storedBytes, and a repeat is deduplicated', async () => {
      const channel = await createChannel();
      const files = [await put(BYTES, { channel, name: 'first' }), await put(SMALL, { channel, name: 'second' })];
      const { sequence } = await attach(files, { channel, clientMessageId: 'once' });
      assert.equal((await attach(files, { channel, clientMessageId: 'once' })).sequence, sequence);
      for (const protocol of ['grpc', 'connect', 'ws']) {
        const { messages } = await team[protocol](node, bob, 'ReadHistory', { channelId: channel });
        assert.deepEqual(
          messages.map((message) => message.files),
          [files],
          protocol,
        );
      }
      const extra = (await storedBytes(channel)) - BYTES.length - SMALL.length;
      assert.ok(extra >= 0 && extra < 1000, `${extra}`);
    });

    test("only the caller's unattached uploads to the channel, at most 10, and only to a MESSAGE", async () => {
      const by = member('collector');
      const files = await Promise.all(range(11, () => put(SMALL, { by })));
      const missing = 'NOT_FOUND FILE_NOT_FOUND';
      assert.equal(await outcomeOf(attach([files[0]], { by: bob })), missing);
      assert.equal(await outcomeOf(attach([files[0]], { by, channel: await createChannel() })), missing);
      assert.equal(await outcomeOf(attach([files[0], { fileId: '0'.repeat(32) }], { by })), missing);
      assert.equal(await outcomeOf(attach([large])), missing);
      assert.notEqual(await outcomeOf(attach([files[0], files[0]], { by })), 'OK');
      assert.match(await outcomeOf(attach(files, { by })), /^INVALID_ARGUMENT/);
      assert.match(
        await outcomeOf(attach([files[0]], { by, kind: 'REACTION', targetSequence: 1, payload: SMALL })),
        /^INVALID_ARGUMENT/,
      );
      assert.equal(await outcomeOf(attach(files.slice(0, 10), { by })), 'OK');
    });
  });

  describe('downloads', () => {
    test('a file is for its uploader, and then for those who may read its message', async () => {
      const file = await put(SMALL);
      const unknown = await download(node, '0'.repeat(32), bob);
      assert.equal(verdictOf(unknown), NOT_FOUND);
      assert.equal(unknown.json.message, 'no such file, or you may not read it');
      assert.equal((await download(node, file.fileId, bob)).text, unknown.text);
      await attach([file]);
      await assertServed(file, SMALL, team.as('rita', 'reader'));
      assert.equal((await download(node, file.fileId, team.as('nobody', 'none'))).text, unknown.text);
      assert.equal(
        (await download(node, file.fileId, { ...team.as('nobody', 'none'), 'if-none-match': '*' }, 'HEAD')).status,
        404,
      );
      assert.equal(await verdict(file, {}), '401 TOKEN_MISSING');
      for (const fileId of ['', 'short', '%ff', `${file.fileId}/more`])
        assert.equal(await verdict({ fileId }), NOT_FOUND, fileId);
    });

    test('in a private channel, for members who may read that far back', async () => {
      const [owner, mate, late, outsider] = ['owner', 'mate', 'late', 'outsider'].map((subject) => team.as(subject));
      const channel = await team.open('owner', ['mate'], { history: 'SINCE_JOIN' });
      const file = await share(SMALL, { channel, by: owner });
      await assertServed(file, SMALL, mate);
      await team.by('owner', 'AddChannelMembers', { channelId: channel, userIds: ['late'] });
      await team.by('owner', 'RemoveChannelMember', { channelId: channel, userId: 'mate' });
      for (const headers of [mate, late, outsider, ann, team.as('boss', 'manager')]) {
        for (const at of cluster.nodes) assert.equal(await verdict(file, headers, at), NOT_FOUND);
      }
      await assertServed(await share(SMALL, { channel, by: owner }), SMALL, late);
      const never = await post(node, `pv${'0'.repeat(32)}`, SMALL, { headers: outsider });
      assert.ok(never.status >= 400);
      assert.equal((await post(node, channel, SMALL, { headers: outsider })).text, never.text);
    });

    test('GET and HEAD have the headers that keep a file harmless', async () => {
      const file = await share(SMALL, { name: '../"€;.html', type: 'text/html' });
      const expected = {
        'content-type': 'text/html',
        'content-length': '10',
        'content-disposition': 'attachment; filename="..____.html"; filename*=UTF-8\'\'..%2F%22%E2%82%AC%3B.html',
        etag: `"${sha256(SMALL)}"`,
        'accept-ranges': 'bytes',
        'cache-control': 'private',
        'x-content-type-options': 'nosniff',
        'content-security-policy': "default-src 'none'; sandbox",
        'content-encoding': undefined,
      };
      for (const [method, body] of [
        ['GET', `${SMALL}`],
        ['HEAD', ''],
      ]) {
        const response = await download(node, file.fileId, { ...ann, 'accept-encoding': 'gzip' }, method);
        assert.deepEqual([pick(response.headers, ...Object.keys(expected)), response.text], [expected, body]);
      }
      for (const [type, disposition] of [
        ['image/png', /^inline;/],
        ['image/svg+xml', /^attachment;/],
      ]) {
        assert.match(
          (await download(node, (await share(SMALL, { type })).fileId, ann)).headers['content-disposition'],
          disposition,
        );
      }
    });

    test('ranges and conditions', async () => {
      const etag = `"${large.sha256}"`;
      const get = (headers) => download(node, large.fileId, { ...ann, ...headers });
      for (const [value, from, to] of [
        ['0-0', 0, 0],
        ['65535-65536', 65535, 65536],
        ['1-600000', 1, 600000],
        ['-5', MAX_BYTES - 5, MAX_BYTES - 1],
        [`${MAX_BYTES - 300000}-`, MAX_BYTES - 300000, MAX_BYTES - 1],
      ]) {
        const { status, headers, bytes } = await get({ range: `bytes=${value}`, 'if-range': etag });
        assert.deepEqual(
          [status, headers['content-range'], sha256(bytes)],
          [206, `bytes ${from}-${to}/${MAX_BYTES}`, sha256(LARGE.subarray(from, to + 1))],
        );
      }
      const beyond = await get({ range: `bytes=${MAX_BYTES}-` });
      assert.deepEqual([beyond.status, beyond.headers['content-range']], [416, `bytes */${MAX_BYTES}`]);
      const whole = await get({ range: 'bytes=0-0', 'if-range': '"other"', 'if-none-match': '"other"' });
      assert.deepEqual([whole.status, sha256(whole.bytes)], [200, large.sha256]);
      const cached = await get({ 'if-none-match': etag });
      assert.deepEqual([cached.status, cached.headers.etag, cached.headers['cache-control']], [304, etag, 'private']);
      assert.equal((await get({ 'if-match': '"other"' })).status, 412);
    });

    test('pipelined downloads are served in order, also to a client that has closed its side', async () => {
      const file = await share(SMALL);
      const get = (method, fields = '') =>
        `${method} /v1/files/${file.fileId} HTTP/1.1\r\nHost: ${node.http}\r\nAuthorization: ${ann.authorization}\r\n${fields}\r\n`;
      const responses = await blindly(get('GET'), get('HEAD'), get('GET', 'Range: bytes=7-\r\n'), get('GET'));
      assert.deepEqual(responses.split(/HTTP\/1\.1 [^]*?\r\n\r\n/), ['', `${SMALL}`, '', '789', `${SMALL}`]);
    });

    test('a download whose file is deleted meanwhile does not look complete', async (t) => {
      const file = await share(LARGE);
      const overHttp = await beginDownload(node, file.fileId, ann);
      const overGrpc = stallGrpcDownload(connectHttp2(t), file, ann);
      await once(overGrpc, 'response');
      await team.call(ann, 'SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence: file.sequence });
      assert.equal(await verdict(file), NOT_FOUND);
      await assert.rejects(buffer(overHttp), { code: 'ECONNRESET' });
      const [trailers] = await once(overGrpc.resume(), 'trailers');
      assert.equal(Number(trailers['grpc-status']), grpc.status.NOT_FOUND);
    });
  });

  describe('gRPC', () => {
    const first = { channelId: 'a', name: 'by gRPC', contentType: 'text/plain' };

    test('uploads in small and large pieces, and downloads with an offset and a length', async () => {
      const client = team.client(node);
      const bytes = LARGE.subarray(0, 2 * MIB + 1);
      for (const pieceBytes of [5000, MIB]) {
        const file = await grpcUpload(client, first, bytes, ann, pieceBytes);
        assert.deepEqual(file, {
          fileId: file.fileId,
          name: first.name,
          contentType: 'text/plain',
          size: `${bytes.length}`,
          sha256: sha256(bytes),
        });
        for (const [offset, length] of [
          [0, 0],
          [5, 300000],
          [2 * MIB, 9],
          [3 * MIB, 0],
        ]) {
          const got = await grpcDownload(client, { fileId: file.fileId, offset, length }, ann);
          assert.deepEqual(
            [got.files, sha256(got.bytes)],
            [[file], sha256(bytes.subarray(offset, length ? offset + length : undefined))],
          );
        }
        assert.equal(await outcomeOf(grpcDownload(client, { fileId: file.fileId }, bob)), 'NOT_FOUND FILE_NOT_FOUND');
      }
    });

    test('the messages may be JSON', async () => {
      const call = async (path, ...requests) =>
        (
          await http2Call(node.grpc, path, Buffer.concat(requests.map((message) => frame(JSON.stringify(message)))), {
            headers: ann,
          })
        ).bodies.map((body) => JSON.parse(body));
      const [file] = await call(UPLOAD, first, { data: SMALL.toString('base64') });
      assert.deepEqual(await call(DOWNLOAD, { fileId: file.fileId }), [{ file, data: SMALL.toString('base64') }]);
    });

    test('errors, and an upload that ends badly is not stored', async () => {
      const client = team.client(node);
      const by = member('clumsy');
      const outcome = (more, ...rest) => outcomeOf(grpcUpload(client, { ...first, ...more }, ...rest));
      assert.equal(await outcome({}, SMALL, {}), 'UNAUTHENTICATED TOKEN_MISSING');
      assert.equal(await outcome({ size: MAX_BYTES + 1 }, SMALL, by), 'INVALID_ARGUMENT FILE_TOO_LARGE');
      assert.equal(await outcome({}, LARGE.subarray(0, 2 * MIB), by, 2 * MIB), 'INVALID_ARGUMENT PAYLOAD_TOO_LARGE');
      for (const size of [9, 11]) assert.match(await outcome({ size }, SMALL, by), /^INVALID_ARGUMENT/);
      const late = beginGrpcUpload(client, by, { deadline: Date.now() + 100 });
      late.stream.write({ ...first, size: 10 }); // the client may end the stream before it resets it
      assert.match(await outcomeOf(late.file), /^DEADLINE_EXCEEDED/);
      const statusOf = async (bytes) =>
        Number((await http2Call(node.grpc, UPLOAD, bytes, { headers: by })).trailers['grpc-status']);
      assert.equal(await statusOf(Buffer.alloc(0)), grpc.status.INVALID_ARGUMENT);
      assert.equal(
        await statusOf(Buffer.concat([frame(JSON.stringify(first)), frame('{"data":"AAAA"}').subarray(0, 9)])),
        grpc.status.INTERNAL,
      );
      for (let i = 0; i < 20; i += 1) await until('room for all 20 uploads', () => put(SMALL, { by }));
    });

    test('Connect and the WebSocket say where files are served', async () => {
      const ws = await WsClient.open(node.http, { headers: ann });
      assert.equal((await ws.notification('hello')).maxFileBytes, MAX_BYTES);
      for (const [method, hint] of [
        ['UploadFile', /POST \/v1\/files/],
        ['DownloadFile', /GET \/v1\/files/],
      ]) {
        await assert.rejects(team.connect(node, ann, method), hint);
        await assert.rejects(ws.call(method, {}), { message: hint });
      }
      await ws.close();
    });
  });

  describe('lifetime', () => {
    test('a file goes with its message: deleted, purged, trimmed, or with its channel', async () => {
      for (const [remove, retention] of [
        [(channelId) => team.call(ann, 'SendMessage', { channelId, kind: 'DELETE', targetSequence: 1 })],
        [(channelId) => team.call(ann, 'PurgeChannel', { channelId, upToSequence: 1 })],
        [(channelId) => team.call(ann, 'DeleteChannel', { channelId })],
        [(channel) => share(BYTES, { channel }), { maxBytes: MIB }],
      ]) {
        const channel = await createChannel({ retention });
        const file = await share(BYTES, { channel });
        assert.equal(await verdict(file), '200');
        await remove(channel);
        for (const at of cluster.nodes) assert.equal(await verdict(file, ann, at), NOT_FOUND, `${remove}`);
      }
    });

    test('the quota counts the bytes that have arrived, and an upload that is cut off frees its part', async () => {
      const by = member('filler');
      const begin = () => beginUpload(node, 'a', { size: MAX_BYTES, headers: by });
      const fits = async () => {
        const { opened, response, body } = begin();
        const isOpened = await opened.then(
          () => true,
          async () => assert.equal(verdictOf(await response), '429 FILE_QUOTA'),
        );
        body.destroy();
        return isOpened;
      };
      await until('room for one', fits);
      const open = range(2, begin);
      await Promise.all(open.map(({ opened }) => opened));
      open.forEach(({ body }) => body.write(LARGE.subarray(1)));
      await until('the quota to be used', async () => !(await fits()));
      open.forEach(({ body }) => body.destroy());
      await until('the quota to be freed', fits);
    });

    // tests/unit/frontend_common/upload_test.c has the pause of 60 s.
    test('an upload that stalls is ended early while memory for uploads is short', async () => {
      const waited = Date.now() - stalled.since;
      const count = MEMORY / 4 / (MIB / 4); // more than one member may hold
      const ended = Promise.all([stalled.http.response.then(verdictOf), outcomeOf(stalled.grpc.file)]);
      // The idle uploads are ended too, possibly before the node next checks the stalled ones, so each is replaced.
      const keepOpen = async (begin) => {
        for (let isStalled = true; isStalled;) {
          const [verdict, cancel] = begin();
          isStalled = /UPLOAD_STALLED/.test(await Promise.race([ended.then(() => ''), verdict.catch(() => '')]));
          cancel();
        }
      };
      await Promise.all([
        ...range(count, (i) =>
          keepOpen(() => {
            const { body, response } = beginUpload(node, 'a', { size: 10, headers: member(`idler${i % 4}`) });
            return [response.then(verdictOf), () => body.destroy()];
          }),
        ),
        ...range(count, (i) =>
          keepOpen(() => {
            const { stream, file } = beginGrpcUpload(team.client(node), member(`sleeper${i % 4}`));
            stream.write({ channelId: 'a', name: 'stalled' });
            return [outcomeOf(file), () => stream.cancel()];
          }),
        ),
      ]);
      const verdicts = await ended;
      assert.deepEqual(verdicts, ['408 UPLOAD_STALLED', 'DEADLINE_EXCEEDED UPLOAD_STALLED']);
      // The pauses are counted from `before`, so a slow run may have passed the usual limit as well.
      const messages = [(await stalled.http.response).bytes, await stalled.grpc.file.catch((error) => error.message)];
      for (const message of messages)
        assert.ok(/no progress for (\d+) s/.exec(message)[1] < 60 || waited > 50000, `${message}`);
    });

    test('50 uploads and 200 stalled downloads fit the smallest limits.memory, and others are served', async () => {
      const used = () =>
        1024 * Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${node.process.child.pid}/status`, 'utf8'))[1]);
      const metric = async (name) =>
        Number(new RegExp(`^${name} (\\S+)`, 'm').exec((await exchange(node, '/metrics', { headers: ann })).text)[1]);
      const idle = used();
      const piece = BYTES.subarray(0, 300000);
      const downloads = await Promise.all(
        range(200, (i) => beginDownload(node, large.fileId, member(`reader${i % 10}`))),
      );
      assert.deepEqual(new Set(downloads.map(({ statusCode }) => statusCode)), new Set([200]));
      const uploads = range(50, (i) => beginUpload(node, 'a', { headers: member(`writer${i % 10}`) }));
      await Promise.all(uploads.map(({ body, opened }) => opened.then(() => promisify(body.write.bind(body))(piece))));
      const trickle = setInterval(() => uploads.forEach(({ body }) => body.write('x')), 1000).unref(); // or they would stall
      await team.connect(node, ann, 'SendMessage', { channelId: 'a', text: 'x'.repeat(60000) });
      await assertServed(await share(BYTES), BYTES, ann, [node]);
      clearInterval(trickle);
      for (const { body } of uploads) body.end();
      for (const { response } of uploads) assert.equal(verdictOf(await response), '200');
      const isSanitized = (await metric('process_virtual_memory_bytes')) > 2 ** 42;
      assert.ok(isSanitized || used() - idle < MEMORY, `${used() - idle} bytes more`);
      assert.equal(sha256(await buffer(downloads.at(-1))), large.sha256);
      for (const response of downloads) response.destroy();
    });

    test('the same over gRPC, with each kind on a few connections', async (t) => {
      const sessions = range(20, () => connectHttp2(t));
      const downloads = range(200, (i) => stallGrpcDownload(sessions[i % 20], large, member(`reader${i % 10}`)));
      const responses = await Promise.all(downloads.map((stream) => once(stream, 'response')));
      assert.deepEqual(new Set(responses.map(([headers]) => headers['grpc-status'])), new Set([undefined]));
      const clients = range(5, () => new Client(node.grpc));
      t.after(() => clients.forEach((client) => client.close()));
      const piece = BYTES.subarray(0, 140000);
      await Promise.all(
        range(50, (i) => grpcUpload(clients[i % 5], { channelId: 'a', name: 'n' }, piece, member(`writer${i % 10}`))),
      );
      assert.equal(sha256((await grpcDownload(team.client(node), large, ann)).bytes), large.sha256);
    });

    test('Compact erases the bytes and the name of a deleted file, and the bytes of one that was cut off', async () => {
      const holders = (words) => cluster.nodes.flatMap(({ dataDir }) => filesWith(dataDir, words));
      const compact = async () => {
        for (const at of cluster.nodes) await team.grpc(at, ann, 'Compact');
      };
      const file = await share(Buffer.alloc(200000, 'GONE-file-bytes '), { name: 'GONE-file-name' });
      await share(Buffer.alloc(200000, 'KEPT-bytes '));
      const cut = beginUpload(node, 'a', { name: 'GONE-cut', headers: ann });
      await cut.opened;
      cut.body.write(Buffer.alloc(200000, 'GONE-part '));
      await until('the part to be logged', () => filesWith(node.dataDir, 'GONE-part').length > 0, { every: 100 });
      cut.body.destroy();
      assert.ok(filesWith(node.dataDir, 'GONE-file-bytes').length > 0);
      await team.call(ann, 'SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence: file.sequence });
      await compact();
      assert.deepEqual(holders('GONE-file'), []);
      // The end of a connection is not ordered with the calls above.
      await until('the part to be erased', () => holders('GONE-').length === 0 || compact());
      assert.ok(filesWith(node.dataDir, 'KEPT-bytes').length > 0);
    });

    test('an upload goes on when the leadership moves, and when the leader is killed', async () => {
      const { body, opened, response } = beginUpload(node, 'a', { headers: ann });
      await opened;
      body.write(BYTES);
      const [next] = cluster.followersOf(await cluster.leader()).filter((other) => other !== node);
      await team.call(ann, 'TransferLeadership', { targetNodeId: next.id });
      body.write(BYTES);
      await cluster.kill(next.index);
      body.end(BYTES);
      const stored = await response;
      assert.equal(verdictOf(stored), '200');
      await assertServed(JSON.parse(stored.bytes), Buffer.concat([BYTES, BYTES, BYTES]));
    });

    test('attached and unattached files survive a crash of all nodes', async () => {
      const file = await put(BYTES);
      await Promise.all(cluster.running.map(({ index }) => cluster.kill(index)));
      await team.start();
      await assertServed(large, LARGE, bob);
      await assertServed(file, BYTES);
      await attach([file]);
    });

    test('a node that stops lets a download end first, and an upload too, or says why not', async () => {
      const sending = beginUpload(node, 'a', { headers: ann });
      await sending.opened;
      const response = await beginDownload(node, large.fileId, ann);
      const stopped = cluster.stopNode(node.index);
      await until('the node to close its port', () =>
        exchange(node, '/livez').then(
          () => false,
          () => true,
        ),
      );
      sending.body.end(BYTES);
      assert.match(verdictOf(await sending.response), /^(200|503 DRAINING)$/);
      assert.equal(sha256(await buffer(response)), large.sha256);
      assert.equal((await stopped).code, 0);
    });
  });
});

test(
  "files are off until a quota is set, and then the manual's example works",
  needs(runs('jq', '-V'), 'no jq'),
  async (t) => {
    const cluster = await Cluster.start({ size: 1 });
    const [node] = cluster.nodes;
    const client = new Client(node.grpc);
    t.after(() => {
      client.close();
      return cluster.destroy();
    });
    await cluster.client(node).createChannel({ channelId: 'general' });
    assert.equal(verdictOf(await post(node, 'general', SMALL)), '400 FILES_DISABLED');
    assert.equal(
      await outcomeOf(grpcUpload(client, { channelId: 'general', name: 'n' }, SMALL)),
      'FAILED_PRECONDITION FILES_DISABLED',
    );
    await cluster.stopNode(0);
    cluster.extra = 'files: {quota: 100MiB}';
    cluster.writeConfigs();
    await cluster.ready(cluster.startNode(0));
    const [, example] = /```sh\n([^]*?)```/.exec(readFileSync(join(ROOT, 'docs/develop/files.md'), 'utf8'));
    const { stdout } = await promisify(execFile)('bash', ['-ec', example.replace('127.0.0.1:8080', node.http)], {
      cwd: cluster.dir,
    });
    assert.match(stdout, /"sequence":"1".*\n?Minutes of the meeting\n$/);
    assert.equal(verdictOf(await beginUpload(node, 'general', { size: 25 * MIB + 1 }).response), '413 FILE_TOO_LARGE');
  },
);

test('over TLS, a certificate or a password is enough', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const authority = new Authority(dir);
  const server = authority.issue('server', 'DNS:localhost');
  const { certPem: cert, keyPem: key } = authority.issue('bot', 'DNS:bot');
  const cluster = await Cluster.create({
    size: 1,
    dir,
    extra: `files: {quota: 100MiB}
tls: {cert_file: ${server.cert}, key_file: ${server.key}, client_ca_file: ${authority.cert}}
${authSection(new Issuer(dir), `  certificate_roles: {bot: [admin]}\n  users_file: ${writeUsers(dir)}\n`)}`,
  });
  t.after(() => cluster.destroy());
  const node = cluster.startNode(0);
  async function ask(path, login, body) {
    const outgoing = https.request(`https://${node.http}${path}`, {
      method: body ? 'POST' : 'GET',
      ca: authority.pem,
      servername: 'localhost',
      agent: false,
      ...login,
    });
    const [response] = await once(outgoing.end(body), 'response');
    return { status: response.statusCode, bytes: await buffer(response) };
  }
  const asBot = { cert, key, headers: { 'content-type': 'application/json' } };
  await until(
    'a channel',
    async () => (await ask('/raftogram.v1.Messenger/CreateChannel', asBot, '{"channelId":"a"}')).status === 200,
  );
  // The body arrives while the password is being checked.
  const logins = [asBot, { headers: { authorization: OPS } }];
  for (const [i, login] of logins.entries()) {
    const { fileId } = JSON.parse((await ask(uploadPath('a', 'n'), login, BYTES)).bytes);
    assert.equal(sha256((await ask(`/v1/files/${fileId}`, login)).bytes), sha256(BYTES));
    assert.equal(verdictOf(await ask(`/v1/files/${fileId}`, logins[1 - i])), NOT_FOUND);
  }
});
