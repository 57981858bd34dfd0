// The web UI's words for errors whose status code alone would mislead.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explain, explainWrite } from '../../../web/lib/errors.js';
import { RpcError, Status } from '../../../web/raftogram.js';

test('a webhook to a host that is not listed is not blamed on the permissions of its creator', () => {
  assert.match(explain({ reason: 'HOST_NOT_ALLOWED', code: Status.PERMISSION_DENIED }), /webhooks\.allowed_hosts/);
});

test('a write that may have been stored is not said to have failed', () => {
  const lost = { reason: 'CONNECTION_LOST', code: Status.UNAVAILABLE, outcomeUnknown: true };
  assert.equal(explainWrite('Not made.', lost), 'The server did not respond, so it may or may not have worked.');
  assert.equal(
    explainWrite('Not made.', { ...lost, reason: 'FORBIDDEN' }),
    'It may or may not have worked. You do not have permission.',
  );
  assert.equal(explainWrite('Not made.', { reason: 'CHANNEL_ARCHIVED' }), 'Not made. The channel is archived.');
});

test('a message becomes a sentence, and a sentence keeps the username that begins it', () => {
  assert.equal(explain(new Error('the name is too long')), 'The name is too long.');
  assert.equal(explain(new Error('cat has left.')), 'cat has left.');
});

test('the text of an exception is never shown', () => {
  for (const error of [
    new TypeError("Cannot read properties of undefined (reading 'map')"),
    new SyntaxError('Unexpected token <'),
    new DOMException('The database connection is closing.', 'InvalidStateError'),
    new DOMException('The file could not be read.', 'NotReadableError'),
  ])
    assert.equal(explain(error), 'Something went wrong.');
  assert.equal(explain(new RpcError('name is too long', { code: Status.INVALID_ARGUMENT })), 'Name is too long.');
});

test('a call that needs a finalized upgrade says so, and not that the server is unavailable', () => {
  assert.match(explain({ reason: 'MEMBER_TOO_OLD', code: Status.UNAVAILABLE }), /finalized the upgrade/);
});
