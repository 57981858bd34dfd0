// The part of the workload in which an application has end users, metadata, read receipts and a hook for all of it.
import { bearer } from '../../integration/lib/accounts.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

export const CUSTOMER = 'customer:1';
export const FORMER_CUSTOMER = 'customer:2';
const HOOK_PATH = '/all';

/** @param {import('./client.mjs').ReleaseClient} client */
function withJwt(client, subject, roles, claims) {
  const { issuer, tokenExpiry } = client.cluster;
  return client.as(bearer(issuer.token(subject, roles, { exp: tokenExpiry, ...claims })));
}

const customerOf = (client, subject) => withJwt(client, subject, [], { end_user: true });

/**
 * Leaves one hook, which the shop has adopted.
 * @param {TeamWorkload} team
 */
async function writeHooks(team) {
  const url = team.receiver.origin + HOOK_PATH;
  for (const userId of ['shop', 'old-shop']) {
    await team.call('admin', 'CreateBot', { userId, roles: ['admin', 'backend'] });
    await team.acquire(userId, 'admin', 'CreateToken', { userId, name: 'backend' });
  }
  const create = async (who, name) =>
    (await team.call(who, 'CreateOutgoingHook', { allConversations: true, name, url })).hookId;
  const hookId = await create('old-shop', 'adopted');
  await team.call('root', 'SetDisabled', { userId: 'old-shop', isDisabled: true });
  await team.call('shop', 'AdoptHook', { hookId, url });
  await team.call('shop', 'DeleteHook', { hookId: await create('shop', 'removed') });
}

/** @param {TeamWorkload} team */
export async function writeEndUsers(team) {
  await writeHooks(team);
  await team.call('shop', 'SetEndUser', { subject: CUSTOMER, metadata: { plan: 'free', trial: 'yes' } });
  const update = { subject: CUSTOMER, displayName: 'Zoë', metadata: { plan: 'pro', trial: '' } };
  const { user } = await team.call('shop', 'SetEndUser', update);
  const { user: former } = await customerOf(team.client, FORMER_CUSTOMER).call('WhoAmI'); // a first login

  const open = async (name, request) =>
    (team.channels[name] = (await team.call('shop', 'CreatePrivateChannel', { name, ...request })).channel.channelId);
  const closed = await open('closed', { memberIds: [former.userId] });
  await team.call('shop', 'RemoveChannelMember', { channelId: closed, userId: former.userId });
  const metadata = { order: '4711', state: 'new' };
  const channelId = await open('support', { memberIds: ['ben', user.userId], metadata, sharesReads: true });
  await team.call('shop', 'SetChannelMetadata', { channelId, metadata: { state: '', città: 'Forlì' } });

  const customer = customerOf(team.client, CUSTOMER);
  await customer.call('SendMessage', { channelId, payload: Buffer.from('where is it?'), metadata });
  const { sequence } = await team.say('ben', channelId, 'on its way', { metadata: { parcel: '1' } });
  await team.say('ben', channelId, 'it is late', { kind: 'EDIT', targetSequence: sequence });
  await team.call('shop', 'SendMessages', { messages: [{ channelId, metadata }, { channelId }] });
  await customer.call('MarkRead', { channelId, sequence });
  await awaitGlobalHook(team, 'to the shop');
}

/**
 * Sends a new message, and waits until the hook has delivered it.
 * @param {TeamWorkload} team
 */
export async function awaitGlobalHook(team, text) {
  await team.people.shop.call('SendMessage', { channelId: team.channels.support, payload: Buffer.from(text) });
  await team.delivery(HOOK_PATH, text);
}

/** @param {TeamWorkload} team */
export async function readEndUsers({ client, channels }) {
  const backend = withJwt(client, 'auditor', ['backend']);
  const { users } = await backend.call('ListUsers', { filter: 'END_USERS' });
  const customer = customerOf(client, CUSTOMER);
  return {
    users: users.toSorted((a, b) => a.displayName.localeCompare(b.displayName)), // their ids are random
    bySubject: await backend.call('GetEndUser', { subject: CUSTOMER }),
    closed: await backend.call('ListChannels', { prefix: channels.closed }),
    conversations: await customer.call('ListConversations'),
    members: await customer.call('ListChannelMembers', { channelId: channels.support }),
  };
}
