// raftogramctl login, logout, whoami, user, invite and token, and the stored login.
// Long: it hashes many passwords.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { Authority } from '../lib/certificates.mjs';
import { BUILD, Cluster, ROOT, freePorts, until } from '../lib/cluster.mjs';
import { killCommands } from '../lib/ctl.mjs';
import { PASSWORD, Person, SETUP_CODE, accountsSection, saveSecret } from '../lib/logins.mjs';
import { grpc } from '../lib/messenger.mjs';

const TOKEN = `rgt_${'A'.repeat(43)}`;
let dir;
before(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
});
after(() => {
  killCommands();
  rmSync(dir, { recursive: true, force: true });
});

function withStored(contents) {
  const person = new Person(dir);
  mkdirSync(dirname(person.file), { recursive: true });
  writeFileSync(person.file, typeof contents === 'string' ? contents : JSON.stringify(contents), { mode: 0o600 });
  return person;
}

describe('against three nodes with TLS', () => {
  let cluster;
  let ca;
  let ann;
  const at = (node = cluster.nodes[0]) => ['-addr', node.grpc, '-ca', ca.cert];

  async function register(userId, ...flags) {
    const person = new Person(dir);
    const { stdout: link, stderr } = await ann.run(['invite', '-roles', 'member']);
    await person.login(
      userId,
      '-addr',
      /login USER -addr (\S+)/.exec(stderr)[1],
      '-ca',
      ca.cert,
      '-invite',
      link,
      ...flags,
    );
    return person;
  }

  before(async () => {
    const nodes = mkdtempSync(join(dir, 'cluster-'));
    ca = new Authority(dir);
    const { cert, key } = ca.issue('server', 'DNS:localhost,IP:127.0.0.1');
    cluster = await Cluster.create({
      dir: nodes,
      extra: `tls: {cert_file: ${cert}, key_file: ${key}}\n${accountsSection(dir)}`,
    });
    cluster.startAll();
    ann = new Person(dir);
    copyFileSync(ca.cert, join(dir, 'copy.pem'));
    await ann.login(
      'ann',
      '-addr',
      cluster.nodes[0].grpc,
      '-ca',
      join(dir, 'copy.pem'),
      '-invite-file',
      join(dir, 'setup-code'),
      '-name',
      'Ann',
    );
    rmSync(join(dir, 'copy.pem'));
    await ann.run(['create', 'general']);
  });
  after(() => cluster?.destroy());

  test('the setup code makes an admin, who then needs no flags', async () => {
    const { user } = await ann.json('whoami');
    assert.deepEqual([user.userId, user.displayName, user.roles], ['ann', 'Ann', ['admin']]);
    assert.deepEqual(
      ann.stored.addresses,
      cluster.nodes.map((node) => node.grpc),
    );
    assert.equal(statSync(ann.file).mode & 0o777, 0o600);
    assert.equal(statSync(dirname(ann.file)).mode & 0o777, 0o700);
    assert.deepEqual(readdirSync(dirname(ann.file)), ['login.json']);
    await ann.run(['send', 'general', 'hello'], { env: { USER: 'someone-else' } });
    assert.equal((await ann.json('history', 'general', '-last', '1')).authorId, 'ann');
    assert.match(
      await new Person(dir).fails(1, ['login', 'eve', ...at(), '-invite', SETUP_CODE], { input: PASSWORD }),
      /INVITE_INVALID/,
    );
  });

  test('a password comes from stdin or a file, and a failed login keeps the stored one', async () => {
    const person = new Person(dir);
    const env = { XDG_CONFIG_HOME: join(person.home, 'a/b') };
    const file = saveSecret(dir, 'password', `\ufeff${PASSWORD}\r\n\r\n`);
    const { stdout } = await person.run(['login', 'ann', ...at(), '-password-file', file, '-o', 'json'], { env });
    assert.equal(JSON.parse(stdout).file, join(person.home, 'a/b/raftogram/login.json'));
    assert.doesNotMatch(stdout, /rgt_/);
    assert.match(await person.fails(1, ['login'], { env, input: PASSWORD.trim() }), /LOGIN_FAILED/);
    assert.match(await person.fails(2, ['login'], { env, input: `ann\n${PASSWORD}\n` }), /stdin has 2 lines/);
    chmodSync(file, 0o644);
    assert.match(await person.fails(2, ['login', '-password-file', file], { env }), /chmod 0600/);
    assert.match((await person.run(['whoami'], { env })).stdout, /^ann +user +enabled +admin +Ann$/m);
  });

  test('a terminal prompts without echo, and gets its echo back after Ctrl-C', async () => {
    const person = new Person(dir);
    const { code } = await ann.json('invite', '-roles', 'member');
    const type = async (...replies) =>
      JSON.parse(
        (
          await promisify(execFile)(
            'python3',
            [
              join(ROOT, 'tests/integration/lib/terminal.py'),
              JSON.stringify(replies),
              join(BUILD, 'raftogramctl'),
              'login',
              ...at(),
              '-invite',
              code,
              '-timeout',
              '30s',
            ],
            { env: { PATH: process.env.PATH, ...person.env }, timeout: 60000 },
          )
        ).stdout,
      );
    const start = [
      ['User id: ', 'tina\n'],
      ['password for tina: ', `${PASSWORD}\n`],
    ];
    const interrupted = await type(...start, ['Repeat it: ', '\x03']);
    assert.deepEqual([interrupted.code, interrupted.hasEcho], [-2, true]);
    const mistyped = await type(...start, ['Repeat it: ', 'another one\n']);
    assert.equal(mistyped.code, 2);
    assert.match(mistyped.screen, /passwords differ/);
    const done = await type(...start, ['Repeat it: ', `${PASSWORD}\n`]);
    assert.deepEqual([done.code, done.hasEcho], [0, true], done.screen);
    assert.match(done.screen, /User id: tina\r\n/);
    assert.doesNotMatch(done.screen, /horse/);
    await person.login();
  });

  test('an admin lists users, sets roles, disables and enables', async () => {
    const bob = await register('bob', '-name', 'Bob');
    await bob.run(['user', 'name', 'Bobby \u754c']);
    assert.match((await ann.run(['user', 'list'])).stdout, /^bob +user +enabled +member +\S+ +- +Bobby \u754c$/m);
    const first = await ann.json('user', 'list', '-limit', '1');
    assert.deepEqual([first.users.map((user) => user.userId), first.hasMore], [['ann'], true]);
    assert.deepEqual(
      (await ann.json('user', 'list', '-p', 'BOBB')).users.map((user) => user.userId),
      ['bob'],
    );
    assert.match(await bob.fails(1, ['invite']), /PERMISSION|FORBIDDEN/i);
    assert.match(
      (await bob.run(['user', 'show', 'ann'])).stdout,
      /^USER +KIND +STATE +NAME\nann +user +enabled +Ann\n$/,
    );
    assert.match((await bob.run(['user', 'show', 'bob'])).stdout, /^bob +user +enabled +member /m);
    assert.deepEqual((await ann.json('user', 'roles', 'bob', 'member, admin')).user.roles.sort(), ['admin', 'member']);
    await bob.run(['user', 'list']);
    assert.match((await ann.run(['user', 'roles', 'bob', ''])).stdout, /^bob +user +enabled +- /m);
    await ann.run(['user', 'disable', 'bob']);
    assert.match(await bob.fails(1, ['whoami']), /USER_DISABLED/);
    await ann.run(['user', 'enable', 'bob']);
    assert.match(await bob.fails(1, ['whoami']), /TOKEN_INVALID/);
    await bob.login('bob', ...at());
    assert.match(await ann.fails(1, ['user', 'disable', 'ann']), /LAST_ADMIN/);
    assert.match(await ann.fails(1, ['user', 'show', 'no\x1b[2Jbody']), /"no\\x1b\[2Jbody".*USER_NOT_FOUND/);
  });

  test('disable needs an account; block does not, and enable undoes it', async () => {
    for (const typo of ['Ann', 'annn'])
      assert.match(await ann.fails(1, ['user', 'disable', typo]), /USER_NOT_FOUND.*user block/);
    assert.match((await ann.run(['user', 'block', 'outsider'])).stdout, /no account, is blocked/);
    assert.match(await ann.fails(1, ['user', 'bot', 'outsider']), /USER_EXISTS/);
    await ann.run(['user', 'enable', 'outsider']);
    await ann.run(['user', 'bot', 'outsider']);
    for (const action of ['block', 'enable']) await ann.run(['user', action, 'Someone@example.com']);
  });

  test('a password is changed by its owner, or reset with a link', async () => {
    const cat = await register('cat');
    await cat.run(['user', 'password'], { input: `${PASSWORD}\nsecond password\n` });
    await cat.run(['whoami']);
    await cat.run(['login'], { input: 'second password' });
    const link = saveSecret(dir, 'reset', (await ann.run(['user', 'reset', 'cat'])).stdout);
    const elsewhere = new Person(dir);
    await elsewhere.login(...at(), '-invite-file', link);
    assert.equal(elsewhere.stored.userId, 'cat');
    assert.match(await cat.fails(1, ['whoami']), /TOKEN_INVALID.*\n.*stored login has ended; run raftogramctl login/);
    await cat.run(['logout']);
    assert.ok(!existsSync(cat.file));
  });

  test('an invite has its number of uses, and can be withdrawn', async () => {
    const { code, tokenId } = await ann.json('invite', '-uses', '3', '-ttl', '1h');
    for (const id of ['dan', 'dee']) await new Person(dir).login(id, ...at(), '-invite', code);
    const listed = (await ann.json('token', 'list')).tokens.find((token) => token.tokenId === tokenId);
    assert.equal(listed.expiresUnixMs - listed.createdUnixMs, 3600000);
    await ann.run(['token', 'revoke', tokenId]);
    assert.match(
      await new Person(dir).fails(1, ['login', 'don', ...at(), '-invite', code], { input: PASSWORD }),
      /INVITE_INVALID/,
    );
  });

  test("a bot's token overrides the stored login, can be stored, and outlives logout", async () => {
    await ann.run(['user', 'bot', 'ci', '-name', 'CI', '-roles', 'member']);
    const file = saveSecret(dir, 'ci.token', (await ann.run(['token', 'create', 'deploys', 'ci'])).stdout);
    assert.equal((await ann.json('whoami', '-token-file', file)).user.userId, 'ci');
    assert.match((await ann.run(['whoami'], { env: { RAFTOGRAM_TOKEN_FILE: file } })).stdout, /^ci +bot /m);
    const runner = new Person(dir);
    assert.match((await runner.run(['login', ...at(), '-token-file', file])).stderr, /permission status/);
    assert.equal((await runner.json('whoami')).user.userId, 'ci');
    assert.deepEqual(await runner.json('logout'), { isRevoked: false });
    const [, id] = /^(\S+) +api +\S+ +never +\S+ +no +deploys$/m.exec((await ann.run(['token', 'list', 'ci'])).stdout);
    await ann.run(['token', 'revoke', id]);
    assert.match(await ann.fails(1, ['whoami', '-token-file', file]), /TOKEN_INVALID/);
  });

  test('logout revokes the session, and only that', async () => {
    const person = new Person(dir);
    await person.login('ann', ...at());
    const session = saveSecret(dir, 'session', person.stored.token);
    const other = saveSecret(dir, 'other', ann.stored.token);
    await person.run(['logout'], { env: { RAFTOGRAM_TOKEN_FILE: other } });
    assert.ok(!existsSync(person.file));
    assert.match(await person.fails(1, ['whoami', ...at(), '-token-file', session]), /TOKEN_INVALID/);
    await ann.run(['whoami']);
    assert.match((await person.run(['logout'])).stdout, /Not logged in/);
  });

  test('tail continues with the token of a later login', async () => {
    const fay = await register('fay');
    const [{ tokenId }] = (await fay.json('token', 'list')).tokens;
    const tail = fay.start(['tail', 'general']);
    await ann.run(['send', 'general', 'before']);
    await tail.runsUntil('the first message', () => tail.stdout.includes('before'));
    await fay.login();
    await fay.run(['token', 'revoke', tokenId]);
    await tail.runsUntil('the end of the first stream', () => tail.stderr !== '');
    await ann.run(['send', 'general', 'after']);
    await tail.runsUntil('the second message', () => tail.stdout.includes('after'));
    await tail.stop();
  });

  test('-forward is stored, with only the given address', async () => {
    const person = new Person(dir);
    await person.login('ann', ...at(cluster.nodes[1]), '-forward');
    assert.deepEqual([person.stored.addresses, person.stored.forward], [[cluster.nodes[1].grpc], true]);
    assert.match(await person.fails(2, ['compact']), /-forward/);
  });

  test('commands survive the death of the node that login named', async () => {
    const gus = await register('gus');
    await cluster.kill(0);
    await until('a quorum', async () => await ann.run(['send', 'general', 'still here']));
    assert.equal((await ann.json('whoami')).user.userId, 'ann');
    assert.equal((await gus.json('whoami')).user.userId, 'gus');
    await ann.login();
    assert.equal(ann.stored.addresses.length, 3);
  });
});

describe('against a server that records calls', () => {
  const calls = [];
  let server;
  let own;
  let foreign;
  let errors = [];
  const authorizations = () => new Set(calls.splice(0).map((call) => call.authorization));

  async function listen(host) {
    const address = `${host}:${(await freePorts(1))[0]}`;
    await promisify(server.bindAsync).call(server, address, grpc.ServerCredentials.createInsecure());
    return address;
  }

  const field = (number, value) =>
    Buffer.concat([Buffer.from([(number << 3) | 2, Buffer.byteLength(value)]), Buffer.from(value)]);
  function aborted(reason) {
    const metadata = new grpc.Metadata();
    metadata.set(
      'grpc-status-details-bin',
      field(3, Buffer.concat([field(1, 'type.googleapis.com/google.rpc.ErrorInfo'), field(2, field(1, reason))])),
    );
    return { code: grpc.status.ABORTED, details: 'aborted', metadata };
  }

  before(async () => {
    server = new grpc.Server();
    const same = (bytes) => bytes;
    const user = field(1, Buffer.concat([field(1, 'mal'), field(2, 'a\x1b[2J\u009b\nb')]));
    for (const method of [
      'Cluster/Status',
      'Messenger/AddChannelMembers',
      'Messenger/SetTopic',
      ...['WhoAmI', 'Login', 'Register', 'CreateInvite', 'CreateToken', 'CreateBot', 'ChangePassword'].map(
        (name) => `Accounts/${name}`,
      ),
    ]) {
      server.register(
        `/raftogram.v1.${method}`,
        (call, respond) => {
          calls.push({ method, authorization: call.metadata.get('authorization')[0], request: call.request });
          if (method === 'Cluster/Status') respond(null, Buffer.alloc(0));
          else respond(errors.shift() ?? null, user);
        },
        same,
        same,
        'unary',
      );
    }
    own = await listen('127.0.0.1');
    foreign = await listen('127.0.0.1');
  });
  after(() => server.forceShutdown());

  test('the stored token goes only to stored addresses', async () => {
    const person = withStored({ addresses: [own], token: TOKEN, isSession: true });
    calls.length = 0;
    await person.run(['whoami']);
    await person.run(['whoami', '-addr', own]);
    assert.deepEqual(authorizations(), new Set([`Bearer ${TOKEN}`]));
    await person.run(['whoami', '-addr', foreign]);
    await person.run(['whoami', '-addr', `${foreign},${own}`]);
    await person.run(['whoami'], { env: { RAFTOGRAM_ADDR: foreign } });
    assert.match(await person.fails(2, ['logout', '-addr', foreign]), /stored login is for/);
    errors = [{ code: grpc.status.UNAUTHENTICATED }];
    assert.match(await person.fails(1, ['whoami', '-addr', foreign]), /stored login was not used/);
    assert.deepEqual(authorizations(), new Set([undefined]));
    assert.ok(existsSync(person.file));
  });

  const outer = Object.values(networkInterfaces())
    .flat()
    .find(({ family, internal }) => family === 'IPv4' && !internal);
  test(
    'no token or password is sent in plain text off loopback',
    { skip: !outer && 'this machine has only loopback' },
    async () => {
      const address = await listen(outer.address);
      const person = withStored({ addresses: [address], token: TOKEN });
      calls.length = 0;
      assert.match(await person.fails(1, ['whoami']), /token was not sent/);
      assert.match(await person.fails(1, ['login', 'ann'], { input: PASSWORD }), /password was not sent/);
      assert.match(
        await person.fails(1, ['login', 'ann', '-invite', 'code'], { input: PASSWORD }),
        /password was not sent/,
      );
      assert.deepEqual(calls, []);
    },
  );

  test('a change with an unknown outcome is sent once; one that wrote nothing is repeated', async () => {
    const person = withStored({ addresses: [own], token: TOKEN });
    const changes = () => calls.splice(0).filter((call) => call.method !== 'Cluster/Status').length;
    changes();
    for (const [args, input] of [
      [['invite']],
      [['token', 'create', 'a']],
      [['user', 'bot', 'a']],
      [['login', 'a'], PASSWORD],
      [['login', 'a', '-invite', 'code'], PASSWORD],
      [['user', 'password'], `${PASSWORD}\n${PASSWORD}`],
      [['channel', 'add', 'c', 'a', '-o', 'json']],
      [['channel', 'topic', 'c', 'text']],
    ]) {
      errors = [aborted('LEADERSHIP_LOST')];
      assert.match(await person.fails(3, args, { input }), /outcome unknown/);
      assert.equal(changes(), 1, args.join(' '));
    }
    errors = [aborted('ACCOUNT_CHANGED')];
    await person.run(['user', 'bot', 'a']);
    assert.equal(changes(), 2);
  });

  test('a link is decoded, and is not sent to the default cluster', async () => {
    const person = withStored({ addresses: [own], token: TOKEN });
    const fragment = `#invite=${encodeURIComponent(SETUP_CODE)}&user=ann`;
    calls.length = 0;
    assert.match(
      await person.fails(2, ['login', '-invite', `https://chat.example.com/${fragment}`], { input: PASSWORD }),
      /for chat\.example\.com.*-addr/,
    );
    assert.deepEqual(calls, []);
    errors = [{ code: grpc.status.PERMISSION_DENIED }];
    await person.fails(1, ['login', '-invite', `http://localhost:8080/${fragment}`], { input: PASSWORD });
    assert.deepEqual(calls.at(-1), {
      method: 'Accounts/Register',
      authorization: undefined,
      request: Buffer.concat([field(1, SETUP_CODE), field(2, 'ann'), field(3, PASSWORD)]),
    });
  });

  test('control characters in a name are escaped', async () => {
    const person = withStored({ addresses: [own], token: TOKEN });
    assert.ok((await person.run(['whoami'])).stdout.endsWith('a\\x1b[2J\\u009b\\nb\n'));
    assert.ok((await person.run(['whoami', '-o', 'json'])).stdout.includes('a\\u001b[2J\\u009b\\nb'));
  });

  test('a damaged or readable file names its cause, and never shows the token', async () => {
    const good = { addresses: [own], token: TOKEN };
    for (const [contents, cause] of [
      [JSON.stringify(good).slice(0, -9), /malformed JSON in line 1/],
      ['', /malformed JSON/],
      [[], /wrong type/],
      [{ ...good, CA: 'system' }, /unknown.*CA/],
      [{ addresses: [own] }, /missing.*token/],
      [{ ...good, addresses: own }, /not a list/],
      [{ ...good, addresses: ['chat1'] }, /address 1 has no port/],
      [{ ...good, token: `Bearer ${TOKEN}` }, /"token".*spaces/],
      [{ ...good, ca: 'ca.pem' }, /"ca" is neither/],
      [{ ...good, version: 2 }, /newer raftogramctl/],
    ]) {
      const stderr = await withStored(contents).fails(2, ['whoami']);
      assert.match(stderr, /login\.json: .*raftogramctl login/);
      assert.match(stderr, cause);
      assert.doesNotMatch(stderr, /rgt_/);
    }
    const person = withStored(`\ufeff${JSON.stringify(good, null, 2).replaceAll('\n', '\r\n')}`);
    await person.run(['whoami']);
    chmodSync(person.file, 0o644);
    assert.match(await person.fails(2, ['whoami']), /others can read.*chmod 0600/);
    assert.match((await person.run(['whoami', '-addr', foreign])).stderr, /ignoring the stored login/);
    await person.run(['version']);
  });

  test('logout removes the login although the cluster is gone', async () => {
    const person = withStored({ addresses: [`127.0.0.1:${(await freePorts(1))[0]}`], token: TOKEN, isSession: true });
    assert.match(await person.fails(3, ['whoami', '-timeout', '200ms']), /settings are from .*login\.json/);
    assert.match(await person.fails(3, ['logout', '-timeout', '200ms']), /session may be valid/);
    assert.ok(!existsSync(person.file));
  });

  test('wrong usage sends nothing, and shows no secret', async () => {
    const person = withStored({ addresses: [own], token: TOKEN });
    calls.length = 0;
    for (const [args, cause, input] of [
      [['login', 'ann', 'hunter22'], /password comes from/],
      [['user', 'password', 'hunter22'], /takes no argument/],
      [['token', 'revoke', 'rgt_hunter22'], /takes an id/],
      [['login'], /wants USER/],
      [['login', 'ann'], /0 lines/],
      [['login', 'ann', '-invite', 'code'], /8 characters to 1024 bytes/, 'short'],
      [['login', 'ann'], /not UTF-8/, Buffer.from([0xe9, 0x41])],
      [['login', 'ann', '-invite', 'http://localhost/'], /without #invite/],
      [['login', 'ann', '-name', 'Ann'], /needs an invite/],
      [['login', 'ann', '-token-file', 'file'], /takes no USER/],
      [['user', 'reset', ''], /id is empty/],
      [['token', 'create', 'name', ''], /id is empty/],
      [['user', 'roles', 'ann'], /takes USER ROLE/],
      [['user', 'list', '-ttl', '1h'], /does not take -ttl/],
      [['token', 'new', 'a', 'b'], /unexpected argument b/],
    ]) {
      const stderr = await person.fails(2, args, { input });
      assert.match(stderr, cause);
      assert.doesNotMatch(stderr, /hunter22/);
    }
    const env = { XDG_CONFIG_HOME: person.file };
    assert.match(
      await person.fails(1, ['login', 'ann', '-addr', own], { env, input: PASSWORD }),
      /cannot store the login/,
    );
    assert.deepEqual(calls, []);
  });
});
