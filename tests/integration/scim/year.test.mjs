// A year of joiners, movers, leavers, returns, reused names, guests and erasures, in the request shapes of three
// providers. After each step, everybody reaches what a simple model says, by every login that they ever had.
// Long: about 10,000 calls for each provider. RAFTOGRAM_SEED plays another year.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { randomOf } from '../lib/random.mjs';
import { GROUP, Provider, USER, asMembers, patchOf } from '../lib/scim.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';

const STEPS = 122; // three days each
const NAMES = ['ann', 'bob', 'cat', 'dee', 'eve', 'fay', 'gus'];
const CHANNELS_OF = { sales: ['deals', 'leads'], support: ['leads', 'tickets'], board: ['minutes'] };
const OUT = 'locked out';

const addressOf = (name) => `${name}@example.com`;
const resourceOf = ({ name, externalId }) => ({
  schemas: [USER],
  userName: addressOf(name),
  externalId,
  emails: [{ primary: true, type: 'work', value: addressOf(name) }],
});
const replacements = (values) => Object.entries(values).map(([path, value]) => ({ op: 'Replace', path, value }));
const wholeGroup = (displayName, ids) => ['PUT', { schemas: [GROUP], displayName, members: asMembers(...ids) }];

// Each returns the method and the body. A group's request gets all whom the provider lists, and the one who moves.
const PROVIDERS = {
  'Entra ID': {
    renamesOnDeletion: true,
    change: (_, { active, ...more }) => [
      'PATCH',
      patchOf(...replacements({ ...more, active: active ? 'True' : 'False' })),
    ],
    move: (displayName, _, id, isIn) => [
      'PATCH',
      patchOf(...replacements({ displayName }), { op: isIn ? 'Add' : 'Remove', path: 'members', value: asMembers(id) }),
    ],
  },
  Okta: {
    change: (_, value) => ['PATCH', patchOf({ op: 'replace', value })],
    move: (displayName, _, id, isIn) => [
      'PATCH',
      patchOf(
        { op: 'replace', value: { displayName } },
        isIn
          ? { op: 'add', path: 'members', value: asMembers(id) }
          : { op: 'remove', path: `members[value eq "${id}"]` },
      ),
    ],
  },
  authentik: {
    change: (person, values) => ['PUT', { ...resourceOf(person), ...values }],
    move: (displayName, ids) => wholeGroup(displayName, [...ids, '7F3A-nested-group']),
  },
};

class Company {
  people = [];
  channelIds = {};
  groupIds = {};
  done = new Set();

  constructor(shapes, seed) {
    Object.assign(this, { shapes, random: randomOf(seed), scim: new Provider() });
  }

  async start() {
    this.signOn = await SignOnTeam.start({
      size: 1,
      oidc: ', token_lifetime: 7d',
      auth: '    keeper: {conversations: [create, manage]}\n  default_roles: [member]',
      extra: 'scim: {enabled: true}',
    });
    this.team = this.signOn.team;
    this.keeper = await this.team.join('keeper', ['admin', 'keeper']);
    await this.admin('CreateBot', { userId: 'directory', roles: ['admin'] });
    const { token } = await this.admin('CreateToken', { userId: 'directory' });
    Object.assign(this.scim, { token, node: this.signOn.nodes[0] });
    for (const [group, names] of Object.entries(CHANNELS_OF)) {
      for (const name of names)
        this.channelIds[name] ??= (await this.admin('CreatePrivateChannel', { name })).channel.channelId;
      const groupId = (this.groupIds[group] = (await this.scim.createGroup(group)).id);
      await this.admin('SetGroupChannels', { groupId, channelIds: names.map((name) => this.channelIds[name]) });
    }
    // She has had a password since before the provider came.
    const founder = this.add('ann', 'ann', { hasPassword: true });
    const code = await this.team.invite({ roles: ['member'], email: addressOf('ann') });
    await this.team.call({}, 'Register', { code, userId: 'ann', password: PASSWORD });
    await this.scim.expect(200, 'PUT', '/Users/ann', resourceOf(founder));
  }

  admin(method, request) {
    return this.team.call(this.keeper, method, request);
  }

  add(name, id, more) {
    const externalId = `oid-${this.people.length}`;
    const sets = { groups: new Set(), byGroup: new Set(), byHand: new Set() };
    this.people.push({ name, id, externalId, state: 'active', live: [], ended: [], ...sets, ...more });
    return this.people.at(-1);
  }

  pick(...states) {
    const fitting = this.people.filter(({ state }) => states.includes(state));
    return fitting.length > 0 ? this.random.pick(fitting) : null;
  }

  holderOf(name) {
    return this.people.find((person) => person.name === name && ['active', 'inactive'].includes(person.state));
  }

  change(status, person, values) {
    const [method, body] = this.shapes.change(person, values);
    return this.scim.expect(status, method, `/Users/${person.id}`, body);
  }

  lockOut(person, state) {
    person.state = state;
    person.ended.push(...person.live.splice(0));
  }

  leaveGroup(person, group) {
    person.groups.delete(group);
    const kept = [...person.groups].flatMap((other) => CHANNELS_OF[other]);
    for (const name of CHANNELS_OF[group]) if (!kept.includes(name)) person.byGroup.delete(name);
  }

  /** Resolves to the header of a new session, or to null. */
  async logIn({ id, name, externalId, hasPassword }) {
    const claims = { sub: `pairwise-${externalId}`, oid: externalId, email: addressOf(name), email_verified: true };
    let session = await this.signOn.browser().logIn(claims);
    if (hasPassword) {
      assert.equal(session.token, undefined, 'single sign-on is no second way in');
      session = await this.team.call({}, 'Login', { userId: id, password: PASSWORD }).catch(() => ({}));
    }
    if (session.token) assert.equal(session.userId ?? session.user.userId, id);
    return session.token ? bearer(session.token) : null;
  }

  async reachedWith(headers) {
    try {
      const { channels } = await this.team.call(headers, 'ListChannels', {});
      return channels
        .map(({ channelId, name, isPrivate }) => (isPrivate ? name : channelId))
        .sort()
        .join(' ');
    } catch (error) {
      assert.match(error.outcome, /^UNAUTHENTICATED/);
      return OUT;
    }
  }

  async check(person) {
    const names = new Set([...(person.isGuest ? [] : ['a']), ...person.byGroup, ...person.byHand]);
    const expected = person.state === 'active' ? [...names].sort().join(' ') : OUT;
    const fresh = await this.logIn(person);
    assert.equal(fresh === null, expected === OUT, `a new login of ${person.id}`);
    for (const headers of person.ended) assert.equal(await this.reachedWith(headers), OUT, person.id);
    if (!fresh) return;
    for (const headers of [fresh, ...person.live]) {
      await until(`the channels of ${person.id}`, async () => {
        assert.equal(await this.reachedWith(headers), expected);
        return true;
      });
    }
    if (person.live.length > 0) await this.team.call(fresh, 'Logout');
    else person.live.push(fresh, bearer((await this.team.call(fresh, 'CreateToken')).token));
  }
}

// Each returns what has happened, or nothing if nobody fits.
const EVENTS = {
  async join(company) {
    const name = company.random.pick(NAMES);
    const body = resourceOf({ name, externalId: `oid-${company.people.length}` });
    if (company.holderOf(name)) return company.scim.expect(409, 'POST', '/Users', body).then(() => 'a taken name');
    const { id } = await company.scim.expect(201, 'POST', '/Users', body);
    assert.ok(
      company.people.every((other) => other.id !== id),
      `${id} is somebody else's account`,
    );
    const isReused = company.people.some((other) => other.name === name);
    company.add(name, id);
    return isReused ? 'a reused name' : 'a joiner';
  },
  async move(company) {
    const person = company.pick('active');
    if (!person) return null;
    const group = company.random.pick(Object.keys(CHANNELS_OF));
    const isIn = !person.groups.has(group);
    const isRefused = company.random.below(4) === 0;
    const listed = company.people.filter((other) =>
      other === person ? isIn : other.groups.has(group) || other.state === 'erased',
    );
    const displayName = isRefused ? Object.keys(CHANNELS_OF).find((other) => other !== group) : group;
    const [method, body] = company.shapes.move(
      displayName,
      listed.map(({ id }) => id),
      person.id,
      isIn,
    );
    await company.scim.expect(
      isRefused ? 409 : method === 'PUT' ? 200 : 204,
      method,
      `/Groups/${company.groupIds[group]}`,
      body,
    );
    if (!isIn) company.leaveGroup(person, group);
    else if (!isRefused && !person.isGuest) {
      person.groups.add(group);
      for (const name of CHANNELS_OF[group]) person.byGroup.add(name);
    }
    return `${isRefused ? 'a refused' : 'an'} ${isIn ? 'entry' : 'exit'}`;
  },
  async addByHand(company) {
    const person = company.pick('active');
    if (!person) return null;
    const name = company.random.pick(Object.keys(company.channelIds));
    await company.admin('AddChannelMembers', { channelId: company.channelIds[name], userIds: [person.id] });
    person.byHand.add(name);
    return 'an addition by hand';
  },
  async deactivate(company) {
    const person = company.pick('active');
    if (!person) return null;
    const manager = company.people.find((other) => other.state === 'active' && other !== person);
    const [status, more] = company.random.pick([
      [200, { title: 'Left\r\n' }],
      [400, { displayName: 7 }],
      manager ? [409, { emails: resourceOf(manager).emails }] : [200, {}],
    ]);
    await company.change(status, person, { ...more, active: false });
    company.lockOut(person, 'inactive');
    return status === 200 ? 'a deactivation' : 'a refused deactivation';
  },
  async delete(company) {
    const person = company.pick('active', 'inactive');
    if (!person) return null;
    if (company.shapes.renamesOnDeletion)
      await company.change(200, person, { userName: `${person.externalId}${addressOf(person.name)}`, active: false });
    await company.scim.expect(204, 'DELETE', `/Users/${person.id}`);
    company.lockOut(person, 'deleted');
    for (const group of [...person.groups]) company.leaveGroup(person, group);
    return 'a deletion';
  },
  async return(company) {
    const person = company.pick('inactive', 'deleted');
    if (person?.state === 'inactive') {
      await company.change(409, person, { externalId: 'somebody-else', active: true });
      await company.change(200, person, { active: true });
      person.state = 'active';
      return 'a reactivation';
    }
    const name = [person?.name, ...NAMES].find((free) => !company.holderOf(free));
    if (!person || !name) return null;
    Object.assign(person, { name, state: 'active' });
    assert.equal((await company.scim.expect(201, 'POST', '/Users', resourceOf(person))).id, person.id);
    return 'a return';
  },
  async makeGuest(company) {
    const person = company.pick('active');
    if (!person || company.people.filter(({ isGuest }) => isGuest).length > 2) return null;
    await company.admin('SetGuest', { userId: person.id, isGuest: true });
    person.isGuest = true;
    return 'a guest';
  },
  async erase(company) {
    const person = company.pick('inactive', 'deleted');
    if (!person) return null;
    await company.admin('EraseUser', { userId: person.id });
    company.lockOut(person, 'erased');
    person.groups.clear();
    return 'an erasure';
  },
};
const WEIGHTS = { join: 5, move: 9, addByHand: 1, deactivate: 2, delete: 2, return: 2, makeGuest: 1, erase: 1 };
const DECK = Object.entries(WEIGHTS).flatMap(([event, weight]) => Array(weight).fill(event));

for (const [position, [provider, shapes]] of Object.entries(PROVIDERS).entries()) {
  const seed = Number(process.env.RAFTOGRAM_SEED ?? 2) * 3 + position;
  test(`a year with ${provider}, seed ${seed}`, async (t) => {
    const company = new Company(shapes, seed);
    t.after(() => company.signOn?.destroy());
    await company.start();
    for (let step = 1; step <= STEPS; step++) {
      const event = company.random.pick(DECK);
      try {
        company.done.add(await EVENTS[event](company));
        for (const person of company.people) await company.check(person);
      } catch (error) {
        throw new Error(`step ${step}, ${event}: ${error.message}`, { cause: error });
      }
    }
    t.diagnostic(`${company.people.length} people: ${[...company.done].filter(Boolean).join(', ')}`);
    if (process.env.RAFTOGRAM_SEED) return;
    for (const kind of ['a reused name', 'an exit', 'a refused deactivation', 'a return', 'a guest', 'an erasure'])
      assert.ok(company.done.has(kind), `the year lacks ${kind}`);
  });
}
