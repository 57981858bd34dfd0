// One cluster with accounts for all the tests of a file, or of a describe().
import { after, before } from 'node:test';
import { Team } from './accounts.mjs';

/**
 * Registers the hooks that start and destroy a team. `options` are those of Team.create(), and `route`.
 *
 * `prepare` runs once the team has started. Use it instead of a second before(), because the hooks at the top level of a
 * file do not wait for each other. By then, `team.leader` and `team.follower` are set, and they do not change with later
 * elections. A team of one has `team.node` instead of a follower.
 *
 * `call(who, method, request)` takes a key of `users`, or headers. Without a route, it calls the current leader over
 * gRPC, and retries. A route, such as `{ to: 'follower', protocol: 'connect' }`, fixes the node and the protocol, and does
 * not retry. For gRPC, which is the default, `isSteady: true` makes it retry.
 */
export function sharedTeam({ route, ...options } = {}, prepare) {
  const team = new Team();
  const { users } = team;

  before(async () => {
    await team.configure(options);
    await team.start();
    team.leader = await team.cluster.leader();
    if (options.size === 1) team.node = team.leader;
    else [team.follower] = team.cluster.followersOf(team.leader);
    await prepare?.();
  });
  after(() => team.destroy());

  function call(who, method, request) {
    // A misspelt name must not become a call without a credential, which a test of a refusal would accept.
    if (typeof who === 'string' && !users[who]) throw new Error(`the team has no user "${who}"`);
    const headers = typeof who === 'string' ? users[who] : who;
    if (!route) return team.call(headers, method, request);
    const { to, protocol = 'grpc', isSteady } = route;
    return team[protocol](team[to], headers, method, request, { isSteady });
  }

  const say = (who, channelId, text, more) =>
    call(who, 'SendMessage', { channelId, payload: Buffer.from(text).toString('base64'), ...more });

  return { team, users, call, say };
}
