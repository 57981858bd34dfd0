// A gRPC connection remembers the digest of its last token. Each call must still be judged by its own credential.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const TOKEN_INVALID = 'UNAUTHENTICATED TOKEN_INVALID';

describe('tokens on one gRPC connection', () => {
  const subjectOf = async (headers) => (await call(headers, 'WhoAmI')).user.userId;
  const send = (headers) => outcomeOf(call(headers, 'SendMessage', { channelId: 'a', payload: Buffer.from('hello') }));

  const { team, call } = sharedTeam({
    size: 1,
    extra: 'http: {trusted_proxies: [127.0.0.1]}',
    route: { to: 'leader' },
  });

  test('callers who take turns keep their identities', async () => {
    const headers = { root: team.root, operator: team.operator, alice: await team.join('alice') };
    const turns = ['alice', 'alice', 'root', 'root', 'operator', 'root', 'alice', 'operator', 'alice'];
    for (const name of turns) assert.equal(await subjectOf(headers[name]), name);
    assert.deepEqual(await Promise.all(turns.map((name) => subjectOf(headers[name]))), turns);
    assert.equal(await send({}), 'UNAUTHENTICATED TOKEN_MISSING');
  });

  test('a header that differs from the last one in any byte is refused', async () => {
    const good = team.root.authorization;
    const changed = [...good].map(
      (letter, at) => good.slice(0, at) + (letter === 'x' ? 'y' : 'x') + good.slice(at + 1),
    );
    for (const authorization of [...changed, good.slice(0, -1), `${good}x`, good.padEnd(65, 'x')]) {
      assert.equal(await subjectOf(team.root), 'root');
      assert.equal(await send({ authorization }), TOKEN_INVALID, authorization);
    }
  });

  test('the last token is refused when a proxy has received it without TLS', async () => {
    const over = (protocol) => ({ ...team.root, 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': protocol });
    assert.equal(await send(over('https')), 'OK');
    assert.equal(await send(over('http')), TOKEN_INVALID);
  });

  test('a logout on another connection holds for the next call', async () => {
    const bob = await team.join('bob');
    assert.equal(await send(bob), 'OK');
    assert.equal(await subjectOf(bob), 'bob');
    await team.connect(team.cluster.nodes[0], bob, 'Logout');
    assert.equal(await outcomeOf(subjectOf(bob)), TOKEN_INVALID);
    assert.equal(await send(bob), TOKEN_INVALID);
  });
});
