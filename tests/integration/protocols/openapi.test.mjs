// /openapi.json says what the HTTP API is: stock tools read it and try it.
// Long: it needs schemathesis, which takes a minute.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { Team } from '../lib/accounts.mjs';
import { BUILD, Cluster, until } from '../lib/cluster.mjs';
import { call, exchange } from '../lib/http.mjs';
import { needs, runs } from '../lib/needs.mjs';

// schemathesis writes a folder of its own where it runs.
const run = (cwd, program, ...args) => new Promise((done) => {
  const child = spawn(program, args, { cwd, timeout: 800000, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => { output += data; });
  child.on('close', (code) => done({ code, output }));
});

describe('the OpenAPI document', () => {
  let cluster;
  let node;
  let document;

  before(async () => {
    cluster = await Cluster.start();
    node = await cluster.leader();
    await until('a channel', async () => (await call(node, 'Messenger/CreateChannel', { channelId: 'a' })).status === 200);
    document = (await exchange(node, '/openapi.json')).json;
  });
  after(async () => cluster?.destroy());

  test('has each unary method of the services for clients, with its comment', () => {
    const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(join(BUILD, 'proto/gen/descriptors.bin'))));
    const methods = ['raftogram.v1.Messenger', 'raftogram.v1.Cluster', 'raftogram.v1.Accounts', 'raftogram.v1.Hooks', 'raftogram.v1.Push', 'raftogram.v1.Apps', 'raftogram.v1.Calls', 'raftogram.v1.Import', 'phalanx.KV']
      .flatMap((name) => registry.getService(name).methods).filter(({ methodKind }) => methodKind === 'unary');
    const paths = Object.keys(document.paths).filter((path) => /^\/(raftogram|phalanx)\./.test(path));
    assert.deepEqual(paths.sort(), methods.map((method) => `/${method.parent.typeName}/${method.name}`).sort());
    for (const method of methods) {
      assert.deepEqual(Object.keys(document.paths[`/${method.parent.typeName}/${method.name}`]), method.idempotency === 1 ? ['get', 'post'] : ['post']);
    }
    assert.match(document.paths['/raftogram.v1.Messenger/SendMessages'].post.description, /all messages or none/);
  });

  test('says which operations need no credential, and describes every tag', () => {
    const operations = Object.values(document.paths).flatMap(Object.values);
    assert.deepEqual(operations.filter(({ security }) => security).map(({ operationId }) => operationId).sort(),
      ['ConfirmEmail', 'GetLoginOptions', 'GetLoginOptionsByGet', 'GetLogo', 'GetLogoByGet', 'GetOrganization', 'GetOrganizationByGet', 'Health', 'Live',
        'Login', 'PostToHook', 'PostToHookPath', 'Ready', 'Register', 'RequestPasswordReset', 'StopMail', 'SuggestUserId', 'SuggestUserIdByGet']);
    assert.deepEqual(document.security.flatMap(Object.keys).map((name) => document.components.securitySchemes[name].scheme), ['bearer', 'basic']);
    assert.deepEqual(new Set(operations.flatMap(({ tags }) => tags)), new Set(document.tags.map(({ name }) => name)));
  });

  test('asks for a credential on exactly the methods for which a node does', async (t) => {
    const team = await Team.create({ size: 1 });
    t.after(() => team.destroy());
    await team.start();
    for (const [path, operations] of Object.entries(document.paths).filter(([each]) => /^\/(raftogram|phalanx)\./.test(each))) {
      // An open method gets as far as the malformed body.
      const { status } = await exchange(team.cluster.nodes[0], path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{' });
      for (const { security } of Object.values(operations)) {
        assert.equal(status, security ? 400 : 401, `${path}: see "security" in frontends/http/openapi/base.json`);
      }
    }
  });

  test('is valid', needs(runs('openapi-spec-validator', '--version'), 'no openapi-spec-validator'), async () => {
    const { code, output } = await run(cluster.dir, 'openapi-spec-validator', join(BUILD, 'openapi.json'));
    assert.equal(code, 0, output);
    assert.deepEqual(document, JSON.parse(readFileSync(join(BUILD, 'openapi.json'), 'utf8')));
  });

  // Streams do not end, and leadership is not handed over while the others are tried.
  test('schemathesis finds no server error, and nothing that is not documented', needs(runs('schemathesis', '--version'), 'no schemathesis'), async () => {
    const { code, output } = await run(cluster.dir, 'schemathesis', 'run', `http://${node.http}/openapi.json`, '--max-examples', process.env.RAFTOGRAM_EXAMPLES ?? '3', '--seed', '1', '--phases', 'coverage,fuzzing',
      '--exclude-path', '/v1/events', '--exclude-path-regex', 'Cluster/(TransferLeadership|.*Member|Compact)', '--continue-on-failure', '--no-color',
      '--checks', 'not_a_server_error,status_code_conformance,content_type_conformance,response_headers_conformance,response_schema_conformance,unsupported_method');
    assert.equal(code, 0, output);
  });
});
