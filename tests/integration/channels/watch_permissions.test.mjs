// WatchChannels resends a channel when the caller's permissions in it change.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { openStream } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { ROLES, Session } from './permissions/callers.mjs';
import { KINDS, findChannel, makeChannel } from './permissions/channels.mjs';

const OPTIONS = [{}, { joinedOnly: true }, { badgesOnly: true }, { joinedOnly: true, badgesOnly: true }];

const setRoles =
  (...roles) =>
  ({ byAdmin, id }) =>
    byAdmin('SetRoles', { userId: id, roles });
const setOwner = (key) => (session, channelId) =>
  session.byAdmin('SetChannelOwner', { channelId, userId: session[key] });
const update =
  (method, request) =>
  ({ byAdmin }, channelId) =>
    byAdmin(method, { channelId, ...request });

// The caller, the kind of channel, the name that comes or goes, the change and its reverse.
const CHANGES = {
  'a role for channels': ['mem', 'public', 'moderate', setRoles('person', 'moderate'), setRoles('person')],
  'a role for private channels': ['cmm', 'private', 'trash', setRoles('person'), setRoles('person', 'private-manage')],
  'a new owner': ['lat', 'private', 'rename', setOwner('id'), setOwner('otherId')],
  'a policy': [
    'pos',
    'public',
    'post',
    update('SetChannelPolicy', { policy: { posting: 'RESTRICTED' } }),
    update('SetChannelPolicy'),
  ],
  archiving: ['man', 'public', 'post', update('ArchiveChannel', { isArchived: true }), update('ArchiveChannel')],
  'a new default': [
    'own',
    'public',
    'archive',
    update('SetChannelDefault', { isDefault: true }),
    update('SetChannelDefault'),
  ],
};

describe('watching permissions', { concurrency: true }, () => {
  const { team } = sharedTeam({ auth: ROLES });

  for (const [what, [caller, kind, name, ...steps]] of Object.entries(CHANGES)) {
    test(`the list follows ${what}, and is absent without the option`, async (t) => {
      const session = await Session.open(team, team.follower, caller);
      t.after(() => session.close());
      const { channelId } = await makeChannel(session, KINDS[kind]);
      async function watch(options) {
        const stream = await openStream(team, 'ws', team.follower, session.headers, 'WatchChannels', {
          prefix: channelId,
          ...options,
        });
        t.after(() => stream.close());
        await stream.complete();
        return stream;
      }
      const plain = await watch({});
      const streams = await Promise.all(OPTIONS.map((options) => watch({ withPermissions: true, ...options })));

      // Waits until each watcher has what ListChannels has, and resolves to whether that includes the name.
      async function untilCurrent() {
        await findChannel(session.byAdmin, channelId); // the follower catches up
        const { permissions, isArchived } = await findChannel(session.call, channelId, { withPermissions: true });
        assert.ok(permissions?.includes('read'), 'ListChannels has no permissions');
        for (const [i, stream] of streams.entries()) {
          const isCurrent = () =>
            isArchived && OPTIONS[i].joinedOnly
              ? !stream.list.has(channelId)
              : `${stream.list.get(channelId)?.channel.permissions}` === `${permissions}`;
          await stream.until(`[${permissions}] with ${JSON.stringify(OPTIONS[i])}`, isCurrent);
        }
        return permissions.includes(name);
      }

      let isListed = await untilCurrent();
      for (const step of steps) {
        await step(session, channelId);
        isListed = !isListed;
        assert.equal(await untilCurrent(), isListed);
      }
      const response = await session.call('SetTopic', { channelId, topic: 'last' });
      await plain.until('the last change', () => plain.list.get(channelId)?.channel.topic === 'last');
      assert.doesNotMatch(
        JSON.stringify([plain.responses, response, await findChannel(session.call, channelId)]),
        /permissions/,
      );
    });
  }
});
