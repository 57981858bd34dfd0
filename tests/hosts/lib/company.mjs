// A company with a legal hold, a bot, and people and a group from SCIM. Alice is its admin.
import assert from 'node:assert/strict';
import { bearer } from '../../integration/lib/accounts.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { Provider, asMembers } from '../../integration/lib/scim.mjs';
import { PASSWORD } from './network.mjs';

export const HOLD = 'case';
export const TEXTS = {
  left: 'Written in a channel that Hal has left',
  deleted: 'Deleted under the hold',
  unrelated: 'No hold covers this',
};

export class Company {
  channels = {}; // the ids of the private ones, by name

  static async create(api) {
    const company = Object.assign(new Company(), { api });
    await company.logIn();
    await company.#createHold();
    await company.#provision();
    await company.call('Accounts/CreateBot', { userId: 'poster', roles: ['bot'] });
    company.app = bearer((await company.call('Accounts/CreateToken', { userId: 'poster' })).token);
    return company;
  }

  // A restore ends all sessions and tokens.
  async logIn() {
    this.admin = await this.api.logIn('alice');
    const { token } = await this.call('Accounts/CreateToken', { name: 'scim' });
    this.provider = Object.assign(new Provider(), { node: this.api.nodes[0], token });
  }

  call(method, request) {
    return this.api.call(this.admin, method, request);
  }

  // Resolves to the header of the session.
  async join(userId) {
    const { code } = await this.call('Accounts/CreateInvite', { roles: ['member'] });
    return bearer((await this.api.call({}, 'Accounts/Register', { code, userId, password: PASSWORD.trim() })).token);
  }

  async #createPrivate(name, ...memberIds) {
    const { channel } = await this.call('Messenger/CreatePrivateChannel', { name, memberIds });
    return (this.channels[name] = channel.channelId);
  }

  async #createHold() {
    const hal = await this.join('hal');
    const past = await this.#createPrivate('past', 'hal');
    const present = await this.#createPrivate('present', 'hal');
    const unrelated = await this.#createPrivate('unrelated');
    await this.call('Messenger/SendMessage', { channelId: unrelated, text: TEXTS.unrelated });
    await this.call('Messenger/SendMessage', { channelId: past, text: TEXTS.left });
    await this.api.call(hal, 'Messenger/RemoveChannelMember', { channelId: past });
    await this.call('Accounts/SetHold', { holdId: HOLD, userIds: ['hal'] });
    const send = (message) => this.api.call(hal, 'Messenger/SendMessage', { channelId: present, ...message });
    const { sequence } = await send({ text: TEXTS.deleted });
    await send({ kind: 'DELETE', targetSequence: sequence });
  }

  // Ann, Bob and Cyd are in the group, which has the channel `deals`. Eve, Fay and Gus have left the company.
  async #provision() {
    for (const name of ['ann', 'bob', 'cyd', 'eve', 'fay', 'gus']) assert.equal(await this.hire(name), name);
    for (const id of ['eve', 'fay', 'gus']) await this.provider.expect(204, 'DELETE', `/Users/${id}`);
    this.groupId = (await this.provider.createGroup('Sales', 'ann', 'bob', 'cyd')).id;
    const channelIds = [await this.#createPrivate('deals')];
    await this.call('Accounts/SetGroupChannels', { groupId: this.groupId, channelIds });
    await this.dealsHas('alice', 'ann', 'bob', 'cyd');
  }

  // Resolves to the id of the account.
  async hire(userName, externalId = `id-${userName}`) {
    return (await this.provider.createUser(userName, { externalId })).id;
  }

  setGroup(...ids) {
    return this.provider.patchGroup(this.groupId, { op: 'replace', path: 'members', value: asMembers(...ids) });
  }

  dealsHas(...userIds) {
    return until('the members of deals', async () => {
      const { members } = await this.call('Messenger/ListChannelMembers', { channelId: this.channels.deals });
      assert.deepEqual(members.map(({ userId }) => userId).sort(), userIds);
      return true;
    });
  }

  async shows(channel, text) {
    const messages = await this.api.history(this.admin, this.channels[channel]);
    return messages.some(({ payload }) => payload === btoa(text));
  }
}
