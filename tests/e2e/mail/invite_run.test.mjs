// When a run of invites stops. It needs no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InviteRun } from '../../../web/mail/invite_run.js';

test('a run stops with the reason if the nodes’ clocks differ, and nobody has failed', async () => {
  const data = { status: 'UNAVAILABLE', clocksDiffer: 'true' };
  const client = {
    async call(method) {
      if (method === 'CreateInvite') throw Object.assign(new Error('try again'), { reason: 'NO_QUORUM', data });
      return { invites: [] };
    },
  };
  const run = new InviteRun(client, [{ invite: { email: 'ann@example.com' }, onState() {} }], []);
  assert.match(await run.run(() => {}), /clocks differ/);
  assert.equal(run.tasksIn('waiting').length, 1);
});
