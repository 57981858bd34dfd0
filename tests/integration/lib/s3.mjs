// S3 stores on loopback: a real one (SeaweedFS, for Long files), and a mock that is as strict as Amazon.
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { Hopeless, Process, freePorts, until } from './cluster.mjs';
import { needs, runs } from './needs.mjs';

const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
const encode = (text) =>
  encodeURIComponent(text).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);

/** True for the key of a cluster's ownership marker. */
export const isMarker = (key) => /owner-[0-9a-f]+$/.test(key);

/** The Authorization header of a request by Amazon's rules. `headers` are those to sign, with names in lower case. */
export function authorization({ method, url, headers }, { keyId, secretKey }, region) {
  const [path, query = ''] = url.split('?');
  const names = Object.keys(headers).sort();
  const canonical = [
    method,
    path
      .split('/')
      .map((part) => encode(decodeURIComponent(part)))
      .join('/'),
    [...new URLSearchParams(query)]
      .map((pair) => pair.map(encode).join('='))
      .sort()
      .join('&'),
    names.map((name) => `${name}:${headers[name]}\n`).join(''),
    names.join(';'),
    headers['x-amz-content-sha256'],
  ].join('\n');
  const scope = [headers['x-amz-date'].slice(0, 8), region, 's3', 'aws4_request'];
  const text = ['AWS4-HMAC-SHA256', headers['x-amz-date'], scope.join('/'), sha256(canonical)].join('\n');
  const signature = [...scope, text].reduce(
    (key, part) => createHmac('sha256', key).update(part).digest(),
    `AWS4${secretKey}`,
  );
  return `AWS4-HMAC-SHA256 Credential=${keyId}/${scope.join('/')}, SignedHeaders=${names.join(';')}, Signature=${signature.toString('hex')}`;
}

class Store {
  bucket = 'chat-files';
  region = 'us-east-1';

  constructor(dir = mkdtempSync(join(tmpdir(), 'raftogram-s3-'))) {
    mkdirSync(dir, { recursive: true });
    this.dir = dir;
    this.credentialsFile = join(dir, 'credentials');
    this.renewCredentials();
  }

  /** Replaces the credentials, also in their file. Only the mock notices that while it runs. */
  renewCredentials({ token } = {}) {
    this.credentials = {
      keyId: `AKIA${randomBytes(8).toString('hex').toUpperCase()}`,
      secretKey: `${randomBytes(27).toString('base64')}+/==`,
      token,
    };
    const { keyId, secretKey } = this.credentials;
    const lines = [
      '[default]',
      `aws_access_key_id = ${keyId}`,
      `aws_secret_access_key = ${secretKey}`,
      token ? `aws_session_token = ${token}` : '',
    ];
    writeFileSync(`${this.credentialsFile}.new`, lines.join('\n'), { mode: 0o600 });
    renameSync(`${this.credentialsFile}.new`, this.credentialsFile);
  }

  /** The section `files` of a node's configuration. `s3` and `files` add to its keys, or replace them. */
  section(s3 = {}, files = {}) {
    const defaults = { endpoint: this.endpoint, bucket: this.bucket, credentials_file: this.credentialsFile };
    return `files: ${JSON.stringify({ quota: '1GiB', ...files, s3: { ...defaults, ...s3 } })}`;
  }
}

/** The options of a test or suite that starts an S3Server. */
export const needsS3 = () =>
  needs(runs('sh', '-c', 'command -v weed'), 'SeaweedFS (weed) is missing; ./do setup installs it');

/**
 * SeaweedFS, with authentication and one empty bucket. Its master refuses writes for 15 s after each start, so that is a
 * process of its own, which outlives stop() and kill(). The other process has the S3 API and all data.
 */
export class S3Server extends Store {
  static async start({ dir } = {}) {
    const server = new S3Server(dir);
    server.ports = await freePorts(8);
    server.endpoint = `http://127.0.0.1:${server.ports[2]}`;
    const { keyId, secretKey } = server.credentials;
    const identity = {
      name: 'chat',
      credentials: [{ accessKey: keyId, secretKey }],
      actions: ['Admin', 'Read', 'Write', 'List'],
    };
    writeFileSync(join(server.dir, 'identities.json'), JSON.stringify({ identities: [identity] }));
    server.master = server.#spawn('master', {
      port: server.ports[0],
      'port.grpc': server.ports[1],
      mdir: server.dir,
      peers: 'none',
      telemetry: false,
      volumeSizeLimitMB: 1024,
    });
    await server.restart();
    return server;
  }

  #spawn(command, flags) {
    const words = Object.entries({ ip: '127.0.0.1', 'ip.bind': '127.0.0.1', ...flags }).map(
      ([name, value]) => `-${name}=${value}`,
    );
    // It would read the developer's settings from the environment and the home directory.
    const env = { HOME: this.dir, AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' };
    const options = { program: 'weed', cwd: this.dir, env, logPath: join(this.dir, `weed-${command}.log`) };
    return Object.assign(new Process(`weed ${command}`, ['-logtostderr', command, ...words], options), {
      mayCrash: true,
    });
  }

  /** Starts it after stop() or kill(), on the same ports and data. Resolves when it stores objects. */
  async restart() {
    const portNames = ['s3', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);
    this.process = this.#spawn('server', {
      ...Object.fromEntries(portNames.map((name, i) => [name, this.ports[i + 2]])),
      dir: this.dir,
      master: false,
      'master.peers': `127.0.0.1:${this.ports[0]}.${this.ports[1]}`,
      'master.telemetry': false,
      'volume.max': 64,
      'volume.minFreeSpace': '200MiB',
      'volume.preStopSeconds': 0,
      'filer.localSocket': join(this.dir, 'filer.sock'),
      s3: true,
      's3.config': join(this.dir, 'identities.json'),
      's3.port.iceberg': 0,
      's3.localSocket': join(this.dir, 's3.sock'),
    });
    await until(
      'SeaweedFS to store objects',
      async () => {
        const ended = [this.master, this.process].find(({ isRunning }) => !isRunning);
        if (ended) throw new Hopeless(`${ended.name} ended: ${ended.stderr.slice(-2000)}`);
        await this.call('PUT', '');
        // A new master takes one object, and then warms up.
        for (let i = 0; i < 2; i += 1) await this.put('ready', randomBytes(4096));
        await this.get('ready');
        await this.delete('ready');
        return true;
      },
      { timeout: 120000, every: 100 },
    );
  }

  stop() {
    return this.process.stop('SIGTERM', 2000);
  }

  kill() {
    return this.process.stop('SIGKILL');
  }

  /** Connections are accepted, and get no response until thaw(). */
  freeze() {
    return this.process.pause();
  }

  thaw() {
    this.process.resume();
  }

  async destroy({ keep = false } = {}) {
    await Promise.all([this.kill(), this.master.stop('SIGKILL')]);
    // No flag moves these.
    ['master', 's3', 'volume', 'filer'].forEach((part, i) =>
      rmSync(`/tmp/seaweedfs-${part}-grpc-${this.ports[2 * i + 1]}.sock`, { force: true }),
    );
    if (!keep) rmSync(this.dir, { recursive: true, force: true });
  }

  /** Sends a signed request for `path` in the bucket. Resolves to {status, bytes}. */
  async call(method, path, body = '') {
    const url = `/${this.bucket}${path}`;
    const headers = {
      host: new URL(this.endpoint).host,
      'x-amz-content-sha256': sha256(body),
      'x-amz-date': new Date().toISOString().replace(/[-:]|\.\d+/g, ''),
    };
    const signed = {
      ...headers,
      authorization: authorization({ method, url, headers }, this.credentials, this.region),
    };
    const outgoing = request(this.endpoint + url, {
      method,
      headers: signed,
      agent: false,
      signal: AbortSignal.timeout(30000),
    });
    const [response] = await once(outgoing.on('error', () => {}).end(body), 'response');
    return { status: response.statusCode, bytes: await buffer(response) };
  }

  async #succeed(method, path, body) {
    const { status, bytes } = await this.call(method, path, body);
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${bytes}`);
    return bytes;
  }

  put(key, bytes) {
    return this.#succeed('PUT', `/${key}`, bytes);
  }

  get(key) {
    return this.#succeed('GET', `/${key}`);
  }

  delete(key) {
    return this.#succeed('DELETE', `/${key}`);
  }

  /** Resolves to every object as {key, size}, sorted by key. */
  async list(prefix = '') {
    const objects = [];
    for (let token = ''; token !== undefined;) {
      const query = `list-type=2&prefix=${encode(prefix)}${token && `&continuation-token=${encode(token)}`}`;
      const xml = String(await this.#succeed('GET', `?${query}`));
      for (const [item] of xml.matchAll(/<Contents>.*?<\/Contents>/gs)) {
        objects.push({ key: /<Key>(.*?)</.exec(item)[1], size: Number(/<Size>(\d+)/.exec(item)[1]) });
      }
      token = /<NextContinuationToken>([^<]+)/.exec(xml)?.[1];
    }
    return objects.sort((a, b) => (a.key < b.key ? -1 : 1));
  }
}

/** Responds with an error in S3's format. `elements` is more XML for its body. */
export function refuse(response, status, code, { elements = '', headers = {} } = {}) {
  response.writeHead(status, { 'content-type': 'application/xml', ...headers });
  response.end(`<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code>${elements}</Error>`);
}

const TOKEN_START = '1+/= &~%'; // tokens are opaque, so a client must encode them

/** Responds with a page of [key, size]. With a `token` it is truncated, and '' leaves the token out. */
export function sendPage(response, objects, token) {
  const items = objects.map(([key, size]) => `<Contents><Key>${key}</Key><Size>${size}</Size></Contents>`);
  const next = token
    ? `<NextContinuationToken>${token.replaceAll('&', '&amp;').replaceAll('"', '&#34;')}</NextContinuationToken>`
    : '';
  return response.end(
    `<ListBucketResult><IsTruncated>${token !== undefined}</IsTruncated>${items.join('')}${next}</ListBucketResult>`,
  );
}

/**
 * A store in this process, for quick tests. It checks each signature and content hash. `objects` maps keys to bytes, and
 * `requests` has the method, key and headers of each request. `intercept(request, response)` may be set: it runs after
 * the body was read, may be async, and returns true if the request is dealt with. Ownership markers are used in the
 * background, so they are kept apart, in `markers` and with `interceptMarker`. Only they are listed, unless
 * `refusesListings` is set. `hidesMissing` reports a missing object as forbidden. `checksums` has the checksum headers that
 * it knows, and with `hasObjectLock` a PUT needs one. With `isVirtualHosted`, the bucket must be in the host name.
 *
 * `listings` has the prefix and token of each listing, which `interceptListing` gets too. Each page of up to `pageSize`
 * objects follows `emptyPages` truncated ones without any, as after deletions. With `omitsTokens` it has no token.
 */
export class MockS3 extends Store {
  objects = new Map();
  markers = new Map();
  requests = [];
  listings = [];
  pageSize = 1000;
  emptyPages = 0;
  checksums = ['content-md5', 'x-amz-checksum-sha256'];

  /** `tls` has the key and cert of node:https. */
  static async start({ dir, tls } = {}) {
    const mock = new MockS3(dir);
    const serve = (incoming, response) => mock.#serve(incoming, response).catch(() => response.destroy());
    mock.server = tls ? createTlsServer(tls, serve) : createServer(serve);
    [mock.port] = await freePorts(1);
    mock.endpoint = `${tls ? 'https' : 'http'}://127.0.0.1:${mock.port}`;
    await mock.restart();
    return mock;
  }

  async restart() {
    await once(this.server.listen(this.port, '127.0.0.1'), 'listening');
  }

  async stop() {
    const closed = new Promise((done) => this.server.close(done));
    this.server.closeAllConnections();
    await closed;
  }

  async destroy() {
    await this.stop();
    rmSync(this.dir, { recursive: true, force: true });
  }

  async list(prefix = '') {
    return [...this.objects.keys()]
      .filter((key) => key.startsWith(prefix))
      .sort()
      .map((key) => ({ key, size: this.objects.get(key).length }));
  }

  // Returns the arguments of refuse(), or undefined for a valid request.
  #judge({ method, url, headers }, body) {
    const [, keyId, region, list] =
      /Credential=(.*?)\/\d+\/(.*?)\/.*SignedHeaders=(.*?),/.exec(headers.authorization) ?? [];
    const names = list?.split(';') ?? [];
    const mustSign = [
      'host',
      'x-amz-date',
      'x-amz-content-sha256',
      ...Object.keys(headers).filter((name) => name.startsWith('x-amz-')),
    ];
    if (!mustSign.every((name) => names.includes(name))) return [403, 'AccessDenied'];
    if (region !== this.region)
      return [400, 'AuthorizationHeaderMalformed', { elements: `<Region>${this.region}</Region>` }];
    if (keyId !== this.credentials.keyId) return [403, 'InvalidAccessKeyId'];
    if (headers['x-amz-security-token'] !== this.credentials.token) return [400, 'InvalidToken'];
    const signed = Object.fromEntries(names.map((name) => [name, headers[name]]));
    if (headers.authorization !== authorization({ method, url, headers: signed }, this.credentials, region))
      return [403, 'SignatureDoesNotMatch'];
    if (method === 'PUT' && headers['content-length'] === undefined) return [411, 'MissingContentLength'];
    if (headers['x-amz-content-sha256'] !== sha256(body)) return [400, 'XAmzContentSHA256Mismatch'];
    const given = Object.entries({ 'content-md5': 'md5', 'x-amz-checksum-sha256': 'sha256' }).filter(
      ([name]) => name in headers,
    );
    if (given.some(([name]) => !this.checksums.includes(name))) return [400, 'InvalidArgument'];
    if (given.some(([name, hash]) => headers[name] !== createHash(hash).update(body).digest('base64')))
      return [400, 'BadDigest'];
    if (method === 'PUT' && this.hasObjectLock && given.length === 0) return [400, 'InvalidRequest'];
    if (this.isVirtualHosted)
      return headers.host.startsWith(`${this.bucket}.`) ? undefined : [403, 'SecondLevelDomainForbidden'];
    return url.split(/[/?]/)[1] === this.bucket ? undefined : [404, 'NoSuchBucket'];
  }

  async #serve(incoming, response) {
    const { method, url, headers } = incoming;
    const key = url.slice(this.isVirtualHosted ? 1 : this.bucket.length + 2);
    const body = await buffer(incoming);
    if (url.includes('?')) return this.#sendListing(incoming, response);
    if (!isMarker(key)) this.requests.push({ method, key, headers });
    if (await (isMarker(key) ? this.interceptMarker : this.intercept)?.({ method, key, headers, body }, response))
      return;
    const objects = isMarker(key) ? this.markers : this.objects;
    const refusal = this.#judge(incoming, body);
    if (refusal) {
      refuse(response, ...refusal);
    } else if (method === 'PUT') {
      objects.set(key, body);
      response.writeHead(200, { etag: `"${sha256(body).slice(32)}"` }).end();
    } else if (method === 'DELETE') {
      objects.delete(key);
      response.writeHead(204).end();
    } else {
      this.#send(objects.get(key), headers.range, response);
    }
  }

  #sendListing(incoming, response) {
    const refusal = this.refusesListings ? [403, 'AccessDenied'] : this.#judge(incoming, '');
    if (refusal) return refuse(response, ...refusal);
    const query = new URL(incoming.url, this.endpoint).searchParams;
    const listing = { prefix: query.get('prefix'), token: query.get('continuation-token') };
    this.listings.push(listing);
    if (this.interceptListing?.(listing, response)) return undefined;
    if (listing.token !== null && !listing.token.startsWith(TOKEN_START))
      return refuse(response, 400, 'InvalidArgument');
    const [after, skipped] = listing.token
      ? JSON.parse(listing.token.slice(TOKEN_START.length))
      : [query.get('start-after') ?? '', 0];
    if (skipped < this.emptyPages) return sendPage(response, [], TOKEN_START + JSON.stringify([after, skipped + 1]));
    const keys = [...this.markers.keys()].filter((key) => key.startsWith(listing.prefix) && key > after).sort();
    const page = keys.slice(0, Math.min(this.pageSize, Number(query.get('max-keys'))));
    const token = this.omitsTokens ? '' : TOKEN_START + JSON.stringify([page.at(-1), 0]);
    return sendPage(
      response,
      page.map((key) => [key, this.markers.get(key).length]),
      page.length < keys.length ? token : undefined,
    );
  }

  #send(object, range, response) {
    const [first, last] = /^bytes=(\d+)-(\d+)$/.exec(range).slice(1).map(Number);
    if (object === undefined)
      return refuse(response, ...(this.hidesMissing ? [403, 'AccessDenied'] : [404, 'NoSuchKey']));
    if (first >= object.length) return refuse(response, 416, 'InvalidRange');
    const part = object.subarray(first, last + 1);
    const headers = {
      'content-length': part.length,
      'content-range': `bytes ${first}-${first + part.length - 1}/${object.length}`,
    };
    return response.writeHead(206, headers).end(part);
  }
}
