// When a run of invites stops. It needs no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InviteRun } from '../../../web/mail/invite_run.js';

test('a run stops with the reason if the nodes’ clocks differ, and nobody has failed', async () => {
  const message = 'the nodes\' clocks differ too much to issue a credential or check a code: try again';
  const client = {
    async call(method) {
      if (method === 'CreateInvite') throw Object.assign(new Error(message), { reason: 'NO_QUORUM', data: { status: 'UNAVAILABLE' } });
      return { invites: [] };
    },
  };
  const run = new InviteRun(client, [{ invite: { email: 'ann@example.com' }, onState() {} }], []);
  assert.match(await run.run(() => {}), /clocks differ/);
  assert.equal(run.tasksIn('waiting').length, 1);
});
