// What init -add-node takes from the folders of the old nodes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { BUILD } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';

const scratch = mkdtempSync(join(tmpdir(), 'raftogram-add-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

const MAIL = `http:
  public_url: https://chat.example.com/
mail:
  url: smtp://127.0.0.1:1  # the office's relay
  from: Chat <chat@example.com>
  credentials_file: /etc/raftogram/mail-credentials
`;

async function written(...nodes) {
  const directory = join(mkdtempSync(join(scratch, 'case-')), 'cluster');
  await ctl(['init', directory, ...nodes]);
  const path = (name) => join(directory, name.includes('/') ? name : `${name}/raftogram.yaml`);
  const read = (name) => readFileSync(path(name), 'utf8');
  return {
    directory,
    path,
    read,
    edit: (name, change) => writeFileSync(path(name), change(read(name))),
    add: (args, options) => ctl(['init', '-add-node', directory, ...args], options),
  };
}

test('a new node gets the settings, comments and files that were added by hand, and loses what was removed', async () => {
  const { path, read, edit, add } = await written('a=h');
  edit(
    'a',
    (text) =>
      `${text.replace('slack:\n  enabled: true\n', '').replace('  accounts:\n', '  jwt: {keys_dir: /etc/raftogram/jwt.d}\n$&')}${MAIL}`,
  );
  appendFileSync(path('a'), 'log: {level: warn}\naudit: {file: /var/log/raftogram/audit}\n');
  edit('a', (text) => `${text.replace(/^push:\n.*\n/m, '')}push: {ca_file: /etc/ssl/office.pem}\n`);
  writeFileSync(path('a/mail-credentials'), 'chat:secret\n');
  mkdirSync(path('a/jwt.d'));
  writeFileSync(path('a/jwt.d/2031.pem'), 'a key');
  const { stdout, stderr } = await add(['b=i']);
  assert.equal(stderr, '');
  assert.ok(read('b').includes(MAIL), read('b'));
  assert.match(read('b'), /node_id: "b"[^]*keys_dir: \/etc\/raftogram\/jwt\.d[^]*level: warn/);
  assert.doesNotMatch(read('b'), /slack|audit|setup_code|peers/);
  assert.deepEqual([read('b/mail-credentials'), read('b/jwt.d/2031.pem')], ['chat:secret\n', 'a key']);
  assert.equal(statSync(path('b/mail-credentials')).mode & 0o077, 0);
  assert.deepEqual(stdout.match(/^\w+\.\w+(?=: )/gm), ['push.ca_file', 'audit.file']);

  assert.equal((await add(['-in-place', '-san', 'chat.example.org', 'c=j'])).stderr, '');
  assert.match(read('c'), /- "chat\.example\.org"[^]*credentials_file: \.\/mail-credentials/);
  assert.equal(read('c/mail-credentials'), 'chat:secret\n');
});

test('folders that disagree are named, and a file that none has is asked for', async () => {
  const { read, edit, add } = await written('a=h', 'b=i', 'c=j');
  edit('b', (text) => text + MAIL);
  edit('c', (text) => text.replace('5GiB', '5120MiB'));
  const { stdout, stderr } = await add(['d=k']);
  assert.deepEqual(
    stderr.trim().split('\n'),
    [...'ac'].map(
      (name) =>
        `raftogramctl: the folders of b and ${name} differ in ` +
        'mail.url, mail.from, mail.credentials_file, http.public_url; new nodes get the values of b',
    ),
  );
  assert.ok(read('d').includes(MAIL));
  assert.match(stdout, /^mail\.credentials_file: no folder has mail-credentials/m);
  assert.match((await add(['e=l', '-o', 'json'])).stderr, /no folder has mail-credentials/);
});

test('the way in which a file was saved makes no difference', async () => {
  const forms = {
    windows: (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
    wide: (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    indented: (text) => `---\n${text.replace(/^(?=.)/gm, '  ')}...\n`,
    anchors: (text) =>
      text
        .replace('search:\n  enabled: true\nmcp:\n  enabled: true', 'search: &on {enabled: true}\nmcp: *on')
        .replace('public_url: ', '$&&url ')
        .replace(/^push:\n.*\n/m, '')
        .replace(/$/, 'push:\n  contact: *url'),
    flow: () =>
      JSON.stringify(
        {
          mail: {
            url: 'smtp://127.0.0.1:1',
            from: '"Søren, \\ #1" <chat@example.com>',
            credentials_file: '/etc/raftogram/mail-credentials',
          },
          http: { public_url: 'https://chat.example.com/' },
          auth: { roles: { 'a: b': { channels: { '*': ['read'], 123: [] } } } },
          cluster: {
            node_id: 'a',
            raft_bind_addr: 'h:1',
            grpc_bind_addr: 'h:2',
            health_bind_addr: 'h:3',
            data_dir: 'data',
            join: ['i:1'],
          },
        },
        null,
        1,
      ),
  };
  for (const [name, form] of Object.entries(forms)) {
    const { read, edit, add } = await written('a=h');
    edit('a', (text) => form(text + MAIL));
    await add(['b=i']);
    assert.match(read('b'), /^mail:\n +"?url"?: "?smtp:/m, name);
    assert.equal((await add(['c=j'])).stderr, '', `${name}: a and b agree`);
  }
});

test('a configuration that environment variables complete is inherited with a warning', async () => {
  const { read, edit, add } = await written('a=h');
  edit('a', (text) => text + MAIL.slice(MAIL.indexOf('mail:')));
  assert.match(
    (await add(['b=i'])).stderr,
    /a\/raftogram\.yaml:\d+: mail\.url: needs http\.public_url.*environment variables/,
  );
  assert.match(read('b'), /^mail:\n +url: "?smtp:/m);
});

test('required keys may come from the environment, and the new node still requires a login', async () => {
  const forms = {
    key: (text) => text.replace(/^ {2}node_id:.*\n/m, ''),
    placeholder: (text) => text.replace(/(raft_bind_addr:).*/, '$1 FROM_ENVIRONMENT'),
    sections: () => MAIL,
    everything: () => '# See the unit.\n',
  };
  for (const [name, form] of Object.entries(forms)) {
    const { read, edit, add } = await written('a=h');
    edit('a', (text) => form(text + MAIL));
    assert.match((await add(['b=i'])).stderr, /^.*a\/raftogram\.yaml:\d+: cluster.*environment variables.*\n$/, name);
    assert.match(read('b'), /node_id: "b"[^]*^auth:\n +mode: required/m, name);
    assert.equal(read('b').includes(MAIL), name !== 'everything', name);
  }
});

test('a configuration with an error, or a file that cannot be read, stops it before it writes', async () => {
  const { directory, path, edit, add } = await written('a=h');
  edit('a', (text) => `${text}${MAIL}  dealy: 1m\n`);
  assert.match((await add(['b=i'], { code: 1 })).stderr, /a\/raftogram\.yaml:\d+: mail\.dealy: unknown key/);
  edit('a', (text) => text.replace('dealy', 'delay'));
  writeFileSync(path('a/mail-credentials'), 'chat:secret\n');
  // Root reads everything, unless it gives up these capabilities.
  const wrapper = process.getuid() === 0 ? ['setpriv', '--bounding-set=-dac_override,-dac_read_search'] : [];
  for (const name of ['a/mail-credentials', 'a/raftogram.yaml']) {
    chmodSync(path(name), 0);
    const [program, ...args] = [...wrapper, join(BUILD, 'raftogramctl'), 'init', '-add-node', directory, 'b=i'];
    const { status, stderr } = spawnSync(program, args, { encoding: 'utf8' });
    assert.match(stderr, new RegExp(`cannot read \\S+${name}.*sudo chown`));
    assert.deepEqual([status, existsSync(join(directory, 'b'))], [1, false]);
  }
});
