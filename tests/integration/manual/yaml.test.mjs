// Every YAML example of the manual passes `raftogram -check-config`, and its standard roles are those of conf/roles.yaml.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { Authority } from '../lib/certificates.mjs';
import { SETUP_CODE, saveSecret } from '../lib/logins.mjs';
import { DAEMON, ROOT } from '../lib/paths.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { Issuer, writeUsers } from '../lib/tokens.mjs';
import { allBlocks, blocksOf, completed, indented, isBlock, membersOf } from '../lib/yaml_examples.mjs';

const read = (path) => readFileSync(join(ROOT, path), 'utf8');
const SECTIONS = [...read('conf/config.yaml.dist').matchAll(/^([a-z_]+):/gm)].map(([, key]) => key);
const ROLES = membersOf(read('conf/roles.yaml'));
// The configurations of other programs, by page and first key, and the tests that give them to those programs.
const FOREIGN = {
  'docs/develop/webhooks.md route': 'hooks/hook_recipes.test.mjs',
  'docs/reference/metrics.md scrape_configs': 'manual/prometheus.test.mjs',
};
// What the examples assume: a node with accounts and the standard roles.
const DEFAULTS = {
  cluster: {
    node_id: 'node1',
    raft_bind_addr: '"127.0.0.1:7000"',
    grpc_bind_addr: '"127.0.0.1:9000"',
    health_bind_addr: '"127.0.0.1:8080"',
    data_dir: '/var/lib/raftogram',
    peers: '[{node_id: node1, raft_addr: "127.0.0.1:7000", grpc_addr: "127.0.0.1:9000"}]',
  },
  http: { public_url: '"https://chat.example.com/"' },
  auth: {
    mode: 'required',
    accounts: { enabled: 'true' },
    roles: Object.fromEntries(
      [...ROLES].map(([name, value]) => [
        name,
        isBlock(value) ? `{${value.trim().split(/\n */).join(', ')}}` : value.trim(),
      ]),
    ),
  },
};

const firstKey = ({ text }) => /^(?: *#.*\n)* *([\w-]+):\s/.exec(text)?.[1];
const foreignName = (block) => `${block.page} ${firstKey(block)}`;

// An example starts with a section, or the paragraph before it names the section that it belongs in.
function withSection(block) {
  if (SECTIONS.includes(firstKey(block)) && !block.text.startsWith(' ')) return block.text;
  const path = /(?:section|to)\s+`([a-z_.]+)`/.exec(block.intro)?.[1].split('.');
  assert.ok(
    SECTIONS.includes(path?.[0]),
    `${block.place} starts with no section, and its paragraph names none. If it is for another program, test it, and list it in FOREIGN.`,
  );
  return path.reduceRight((text, key) => `${key}:\n${indented(text)}`, block.text);
}

function assertStandardRoles(text) {
  const words = (value) =>
    value
      .replaceAll(/#.*/g, '')
      .match(/[^\s{},]+/g)
      .join(' ');
  if (!/\broles:/.test(text)) return;
  const roles = membersOf(membersOf(text).get('auth')).get('roles');
  assert.ok(roles && isBlock(roles), 'write auth.roles with one role a line');
  for (const [name, value] of membersOf(roles)) {
    if (ROLES.has(name))
      assert.equal(words(value), words(ROLES.get(name)), `the role ${name} differs from conf/roles.yaml`);
  }
}

// The files that the examples name.
function writeFiles(dir, s3) {
  const etc = join(dir, 'etc/raftogram');
  for (const folder of ['etc/raftogram/tls', 'srv/raftogram-web', 'var/lib'])
    mkdirSync(join(dir, folder), { recursive: true });
  writeFileSync(join(dir, 'srv/raftogram-web/index.html'), '');
  const authority = new Authority(join(etc, 'tls'), 'nodes-ca');
  copyFileSync(authority.cert, join(etc, 'ca.pem'));
  authority.issue('server', 'DNS:chat.example.com,IP:127.0.0.1');
  authority.issue('node', 'DNS:node1');
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  new Issuer(etc);
  writeUsers(etc);
  const credentials = readFileSync(s3.credentialsFile);
  for (const [name, text] of Object.entries({
    'tls/acme-account.key': privateKey.export({ type: 'pkcs8', format: 'pem' }),
    'jwks.json': JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'a' }] }),
    'setup-code': SETUP_CODE,
    'mail-credentials': 'chat:password',
    'oidc.secret': 'secret',
    'turn-secret': 'secret',
    's3-credentials': credentials,
    'backup-credentials': credentials,
    'backup.key': read('tests/fuzz/corpus/age/key'),
  }))
    saveSecret(etc, name, text);
}

describe('the YAML examples', () => {
  const blocks = allBlocks();
  const examples = blocks.filter(({ language }) => language === 'yaml');
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  let s3;

  // Only the paths and the address of the bucket are replaced. The check connects to nothing else.
  async function check(block) {
    const text = withSection(block);
    assertStandardRoles(text);
    s3.bucket = /\bbucket: ([\w.-]+)/.exec(text)?.[1];
    s3.region = /\bregion: ([\w-]+)/.exec(text)?.[1] ?? 'us-east-1';
    const config = completed(text, DEFAULTS)
      .replaceAll(/(?<=[ "])\/(etc|srv|var)\//g, `${dir}$&`)
      .replaceAll(/\bendpoint:\s+"?[^\s",}]+"?/g, `endpoint: "${s3.endpoint}"`);
    await promisify(execFile)(DAEMON, ['-check-config', '-config', saveSecret(dir, 'example.yaml', config)]).catch(
      ({ stdout, stderr }) => assert.fail(`${stdout}${stderr}\n${config}`),
    );
  }

  before(async () => {
    s3 = await MockS3.start();
    writeFiles(dir, s3);
  });
  after(async () => {
    await s3?.destroy();
    rmSync(dir, { recursive: true, force: true });
  });

  for (const block of examples.filter((each) => !FOREIGN[foreignName(each)])) test(block.place, () => check(block));

  test('are all found, and those of other programs have tests', () => {
    assert.ok(examples.length > 30, `only ${examples.length}`);
    const unmarked = blocks.filter(
      (block) => block.language === 'yml' || (block.language !== 'yaml' && SECTIONS.includes(firstKey(block))),
    );
    assert.deepEqual(
      unmarked.map(({ place }) => place),
      [],
      'mark these blocks as yaml',
    );
    assert.deepEqual(
      examples
        .map(foreignName)
        .filter((name) => FOREIGN[name])
        .sort(),
      Object.keys(FOREIGN).sort(),
    );
    for (const [name, file] of Object.entries(FOREIGN))
      assert.ok(read(`tests/integration/${file}`).includes(name.split(' ')[0]), file);
  });

  test('would fail with a mistake', async () => {
    for (const [intro, text, finding] of [
      ['', 'search: {enabeld: true}', /enabeld/],
      ['Add this to the section `webhooks`:', '  allowed_host: [a.example.com]', /allowed_host\b/],
      ['', 'auth:\n  accounts: {second_factor: always}', /second_factor/],
      ['', 'auth:\n  default_roles: [visitor]', /visitor/],
      ['', 'auth:\n  roles:\n    member: {channels: {"*": [read, send, create]}}', /role member differs/],
      ['', 'services: {}', /starts with no section/],
    ]) {
      const [block] = blocksOf('page.md', `${intro}\n\n\`\`\`yaml\n${text}\n\`\`\`\n`);
      await assert.rejects(check(block), ({ message }) => finding.test(message.split('\n')[0]) || assert.fail(message));
    }
  });
});
