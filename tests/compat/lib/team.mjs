// The part of the workload that needs accounts: people, private channels, files and webhooks.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { bearer } from '../../integration/lib/accounts.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { download, sha256, upload } from '../../integration/lib/files.mjs';
import { HookReceiver } from '../../integration/lib/hook_receiver.mjs';
import { exchange } from '../../integration/lib/http.mjs';
import { PASSWORD, SETUP_CODE, saveSecret } from '../../integration/lib/logins.mjs';
import { MockProvider } from '../../integration/lib/mock_provider.mjs';
import { MockS3 } from '../../integration/lib/s3.mjs';
import { Browser } from '../../integration/lib/sign_on.mjs';
import { PushService } from '../../integration/lib/push_service.mjs';
import { writeApps } from './apps.mjs';
import { readAttention, writeAttention, writePush } from './attention.mjs';
import { start, stop } from './builds.mjs';
import { readCalls, writeCalls } from './calls.mjs';
import { awaitGlobalHook, readEndUsers, writeEndUsers } from './end_users.mjs';
import { readEvidence, writeEvidence } from './evidence.mjs';
import { readHolds, writeHolds } from './holds.mjs';
import { writeMail } from './mail.mjs';
import { beginTrashExpiry, endTrashExpiry, writeManagers } from './managers.mjs';
import { awaitGuestEnd, readOrganization, writeOrganization } from './organization.mjs';
import { readPeople, writeAdoption, writeImport, writeLeaver } from './people.mjs';
import { writePreviews } from './previews.mjs';
import { readProvisioning, writeProvisioning, writeWaiter } from './provisioning.mjs';
import { readSearch, writeSearch } from './search.mjs';
import { writeSecondFactor } from './second_factor.mjs';
import { useBucket, writeStorage } from './storage.mjs';
import { openUploadOf, uploadInParts, writeUploads } from './uploads.mjs';
import { readViews, writeViews } from './views.mjs';
import { readWriting, writeRepeats, writeWriting } from './writing.mjs';

const NEW_PASSWORD = 'another long password';
const PUBLIC = 'team-public';
const HOOKED = 'team-hooked';
const PROXIED = { host: 'chat.example.com', 'x-forwarded-proto': 'https' };
export const PIXEL = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
// Several chunks that differ, and compress well.
const LARGE = Buffer.alloc(600000, createHash('shake256', { outputLength: 1009 }).digest());
const FIREFOX = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0';
const DECOMPOSED_PASSWORD = 'Gru\u0308ße an alle'; // early releases hashed it as it is typed

/** @typedef {import('./client.mjs').ReleaseClient} ReleaseClient */

class ProxiedBrowser extends Browser {
  fetch(path, options) {
    return super.fetch(path, { ...options, headers: { ...PROXIED, ...options?.headers } });
  }
}

// Moves a mock to the port that stored URLs name.
async function listenAt(mock, port) {
  await once(mock.server.close(), 'close');
  await once(mock.server.listen(port, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${port}`;
  Object.assign(mock, { port, host, origin: `http://${host}`, url: `http://${host}` });
}

export class TeamWorkload {
  /** The responses, by step. */
  outcomes = {};

  /** The clients of the accounts, by name. */
  people = {};

  channels = { public: PUBLIC, hooked: HOOKED };

  files = [];

  /**
   * Switches on all that the workload uses, in a cluster that does not run. The servers that the nodes call end with `t`.
   * @param {import('node:test').TestContext} t
   * @param {ReleaseClient} client
   * @param {number[]} [ports] for those servers whose URLs are stored
   */
  static async configure(t, client, ports) {
    const { cluster, release } = client;
    const [receiver, provider, pushService, bucket] = await Promise.all(
      [HookReceiver, MockProvider, PushService, MockS3].map((kind) => kind.start()),
    );
    t.after(() => {
      receiver.close();
      pushService.close();
      return Promise.all([provider.down(), bucket.destroy()]);
    });
    if (ports) await Promise.all([receiver, provider, pushService].map((mock, i) => listenAt(mock, ports[i])));
    const settings = {
      files: { quota: '16MiB' },
      webhooks: { allowed_hosts: [receiver.host] },
      ...(release.has('RegisterPush') && { push: pushService.settings() }),
      ...(release.hasMcp && { mcp: { enabled: true } }),
      ...(release.has('SetCommands') && { slack: { enabled: true } }),
      ...(release.has('ProvisionUser') && { scim: { enabled: true } }),
      ...(release.has('TrashChannel') && { defaults: { trash: '1s' } }),
    };
    const oidc = {
      issuer: provider.url,
      client_id: 'chat',
      ...(release.has('LinkIdentity') && { link_verified_email: true, token_lifetime: '1h' }),
    };
    const fixed = `${cluster.extra}
http: {public_url: "https://${PROXIED.host}/", trusted_proxies: [127.0.0.1]}
search: {enabled: true}
auth:
  mode: required
  jwt: {keys_dir: ${cluster.issuer.dir}}
  accounts: {enabled: true, ${release.has('RenewSession') ? 'session_max: 365d, ' : ''}setup_code_file: ${saveSecret(cluster.dir, 'setup-code', SETUP_CODE)}}
  oidc: ${JSON.stringify(oidc)}
  roles:
    member: {channels: {"*": [read, send]}, conversations: [create]}
    creator: {channels: {"*": [create]}}
    reader: {channels: {"*": [read]}}
    ${release.has('SetEndUser') ? 'backend: {conversations: [create, access]}' : ''}
    admin: {channels: {"*": [read, send, create, send_as, moderate, manage]}, kv: {"*": [read, write]},
            cluster: [status, operate, backup, users], conversations: [create, manage]}
`;
    cluster.extra = () =>
      fixed +
      Object.entries(settings)
        .map(([name, section]) => `${name}: ${JSON.stringify(section)}\n`)
        .join('');
    cluster.writeConfigs();
    return Object.assign(new TeamWorkload(), { client, receiver, provider, pushService, bucket, settings });
  }

  /** What load() needs to continue after run(), as JSON. */
  save() {
    const { channels, files, hookPosts, views, openUpload, device, bucket } = this;
    const encode = (objects) => [...objects].map(([key, bytes]) => [key, bytes.toString('base64')]);
    return {
      plain: { channels, files, hookPosts, views, openUpload },
      people: Object.entries(this.people).map(([name, { metadata }]) => [name, metadata]),
      device: device && { subscription: device.subscription, key: device.privateKey.getPrivateKey('base64') },
      bucket: { objects: encode(bucket.objects), markers: encode(bucket.markers) },
    };
  }

  load({ plain, people, device, bucket }) {
    Object.assign(this, plain);
    for (const [name, metadata] of people) this.people[name] = this.client.as(metadata ?? undefined);
    for (const [kind, objects] of Object.entries(bucket))
      this.bucket[kind] = new Map(objects.map(([key, text]) => [key, Buffer.from(text, 'base64')]));
    if (device) {
      this.device = Object.assign(this.pushService.subscribe(), { subscription: device.subscription });
      this.device.privateKey.setPrivateKey(device.key, 'base64');
      this.pushService.devices.set(new URL(device.subscription.endpoint).pathname, this.device);
    }
    delete this.settings.defaults;
    if (this.client.release.has('MoveFiles')) useBucket(this);
    this.client.cluster.writeConfigs();
  }

  /** Puts changed `settings` into effect. */
  async restart() {
    const { cluster } = this.client;
    await stop(cluster);
    cluster.writeConfigs();
    await start(cluster);
  }

  async run() {
    const { release } = this.client;
    await this.accounts();
    if (release.has('TrashChannel')) await beginTrashExpiry(this);
    await this.signOn();
    await this.privateChannels();
    await this.attachments();
    await this.hooks();
    if (release.has('SetPreference')) await this.preferences();
    if (release.has('LinkIdentity')) await this.profiles();
    if (release.has('JoinChannel')) await writeAttention(this);
    if (release.has('ImportUser')) await writeImport(this);
    if (release.has('EraseUser')) await writeLeaver(this);
    if (release.has('SetGuest')) await writeOrganization(this, Buffer.from(PIXEL, 'base64'));
    if (release.has('BeginTotp')) await writeSecondFactor(this);
    if (release.has('TrashChannel')) await endTrashExpiry(this);
    if (release.format >= 13) await writeUploads(this);
    if (release.has('SetHold')) await writeHolds(this);
    if (release.has('MoveFiles')) await writeStorage(this);
    if (release.format >= 13) await uploadInParts(this, 'to the bucket');
    if (release.has('SetGuest')) await awaitGuestEnd(this);
    if (release.has('TrashChannel')) await writeManagers(this);
    if (release.has('SetEmail')) await writeMail(this);
    if (release.has('RenewSession')) await this.renewal();
    if (release.has('SetCommands')) await writeApps(this);
    if (release.has('SetView')) await writeViews(this);
    if (release.has('ScheduleMessage')) await writeWriting(this, Buffer.from(PIXEL, 'base64'));
    if (release.has('AdoptToken')) await writeAdoption(this);
    if (release.has('ProvisionUser')) await writeProvisioning(this);
    if (release.format >= 14) await this.format14();
    if (release.format >= 11) await writeSearch(this.client);
    if (release.has('RegisterPush')) await writePush(this);
    return this.outcomes;
  }

  async format14() {
    const image = Buffer.from(PIXEL, 'base64');
    await this.call('amy', 'SetProfile', { title: 'Ingénieure', pronouns: 'she/her', phone: '+1 555 0100' });
    await this.call('cat', 'SetNotifications', { settings: { keywords: { words: ['outage', 'Störung'] } } });
    await this.call('ben', 'SetEmoji', { name: '承知しました', image });
    await this.sessions();
    await writeRepeats(this);
    await writePreviews(this, image);
    await writeCalls(this);
    await writeEndUsers(this);
    await writeEvidence(this);
    await writeWaiter(this);
  }

  record(step, outcome) {
    this.outcomes[`${Object.keys(this.outcomes).length + 1} ${step}`] = outcome;
    return outcome;
  }

  async call(who, method, request) {
    return this.record(`${method} by ${who}`, await this.people[who].call(method, request));
  }

  /** A call that is expected to be refused. */
  async attempt(who, method, request) {
    return this.record(`${method} by ${who}`, await this.people[who].attempt(method, request));
  }

  /** Keeps the token that a call returns, as the credential of `name`. */
  async acquire(name, who, method, request) {
    const response = await this.call(who, method, request);
    this.people[name] = this.client.as(bearer(response.token));
    return response;
  }

  say(who, channelId, text, more) {
    return this.call(who, 'SendMessage', { channelId, payload: Buffer.from(text), ...more });
  }

  /** Returns the file's id. */
  async upload(who, channelId, name, bytes = LARGE) {
    return this.record(
      `upload ${name}`,
      await upload(this.client.cluster.knownLeader, channelId, bytes, { name, headers: this.people[who].metadata }),
    ).fileId;
  }

  async attach(who, channelId, name) {
    this.files.push(await this.upload(who, channelId, name));
    await this.say(who, channelId, name, { fileIds: this.files.slice(-1) });
  }

  async accounts() {
    this.people = { nobody: this.client.as({}), admin: this.client };
    const register = (userId, code) =>
      this.acquire(userId, 'nobody', 'Register', { code, userId, password: PASSWORD, displayName: `${userId} Ü` });
    await register('root', SETUP_CODE);
    const { code } = await this.call('root', 'CreateInvite', { roles: ['member'], maxUses: 3 });
    for (const userId of ['amy', 'ben', 'cat']) await register(userId, code);
    await this.attempt('nobody', 'Register', { code, userId: 'late', password: PASSWORD });
    const invite = await this.call('root', 'CreateInvite', { roles: ['member'] });
    await this.call('nobody', 'Register', { code: invite.code, userId: 'uwe', password: DECOMPOSED_PASSWORD });
    await this.call('amy', 'SetProfile', { displayName: 'Эми' });
    await this.call('ben', 'ChangePassword', { oldPassword: PASSWORD, newPassword: NEW_PASSWORD });
    await this.acquire('loggedOut', 'nobody', 'Login', { userId: 'ben', password: NEW_PASSWORD });
    await this.call('loggedOut', 'Logout');

    for (const userId of ['bot', 'disabled']) {
      await this.call('root', 'CreateBot', { userId, displayName: 'A bot', roles: ['member'] });
      await this.acquire(userId, 'root', 'CreateToken', { userId, name: 'kept' });
    }
    await this.call('admin', 'CreateInvite', { userId: 'cat' });
    const { tokenId } = await this.acquire('revoked', 'amy', 'CreateToken', { name: 'revoked', ttlMs: 3600000 });
    await this.call('root', 'RevokeToken', { tokenId });
    await this.call('root', 'SetRoles', { userId: 'bot', roles: ['reader'] });
    for (const userId of ['disabled', 'no-account'])
      await this.call('root', 'SetDisabled', { userId, isDisabled: true });
    await this.attempt('amy', 'SetRoles', { userId: 'amy', roles: ['admin'] });
  }

  // The first login through the provider creates the account.
  async signOn(clockErrorMs = 0) {
    const get = (path, headers) =>
      exchange(this.client.cluster.knownLeader, path, { headers: { ...PROXIED, ...headers } });
    const { headers } = await until('the provider to be known', async () => {
      const response = await get('/login/oidc');
      return response.status === 302 && response;
    });
    const iat = Math.floor((Date.now() + clockErrorMs) / 1000);
    const query = this.provider.authorize(headers.location, {
      claims: { sub: 'subject-1', preferred_username: 'olga', roles: ['member'], iat, exp: iat + 600 },
    });
    const { status, text } = await get(`/login/callback?${new URLSearchParams(query)}`, {
      cookie: headers['set-cookie'][0].split(';')[0],
    });
    assert.equal(status, 200, text);
  }

  async profiles() {
    await this.call('amy', 'SetStatus', { text: 'away', isQuiet: true });
    await this.call('amy', 'GetOnline', { userIds: ['ben'] });
    await this.call('amy', 'SetAvatar', { image: Buffer.from(PIXEL, 'base64') });
    await this.call('root', 'CreateUser', { userId: 'newcomer', email: 'newcomer@example.com' });
    await this.call('root', 'LinkIdentity', { userId: 'newcomer', subject: 'newcomer' });

    const tab = new ProxiedBrowser(this.client.cluster.knownLeader, this.provider);
    await this.call('root', 'CreateUser', { userId: 'claimed', email: 'claimed@example.com' });
    const session = await tab.logIn({
      sub: 'subject-2',
      email: 'claimed@example.com',
      email_verified: true,
      roles: ['member'],
      ...(this.client.release.format >= 14 && { auth_time: Math.floor(Date.now() / 1000) - 5 }),
    });
    assert.equal(session.userId, 'claimed', session.error);
    this.people.claimed = this.client.as(bearer(session.token));
    await this.call('claimed', 'CreateToken', { name: 'for IRC' });

    const { code } = await this.call('root', 'CreateInvite', { roles: ['member'] });
    await this.acquire('eve', 'nobody', 'Register', { code, userId: 'eve', password: PASSWORD });
    const { ticket } = await this.call('eve', 'ConnectIdentity', { password: PASSWORD });
    const claims = { sub: 'subject-3', roles: ['member'] };
    const { identity } = await tab.identify(ticket, claims);
    assert.equal((await tab.finish(await tab.confirm(ticket, identity), claims)).userId, 'eve');
  }

  async renewal() {
    await this.acquire('renewed', 'nobody', 'Login', { userId: 'amy', password: PASSWORD });
    await this.acquire('renewed', 'renewed', 'RenewSession');
  }

  // Pia comes by a shared invite that stays open, and has a session with a device.
  async sessions() {
    const { code } = await this.call('root', 'CreateInvite', { roles: ['member'], maxUses: 2 });
    const { status, text } = await exchange(this.client.cluster.knownLeader, '/raftogram.v1.Accounts/Register', {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'user-agent': FIREFOX },
      body: JSON.stringify({ code, userId: 'pia', password: PASSWORD }),
    });
    assert.equal(status, 200, text);
  }

  async preferences() {
    for (const [key, value] of [
      ['theme', 'light'],
      ['draft', 'x'],
      ['theme', 'dark'],
      ['draft', ''],
    ])
      await this.call('ben', 'SetPreference', { key, value });
  }

  async privateChannels() {
    const create = async (name, request) => {
      this.channels[name] = (await this.call('amy', 'CreatePrivateChannel', { name, ...request })).channel.channelId;
      await this.say('amy', this.channels[name], `the first secret of ${name}`, { clientMessageId: 'first' });
      return this.channels[name];
    };
    await this.call('root', 'CreateChannel', { channelId: PUBLIC });
    await this.call('root', 'SetTopic', { channelId: PUBLIC, topic: 'A topic' });
    await this.say('admin', PUBLIC, 'hello @amy', { authorId: 'no-account' });

    const open = await create('open', { topic: 'Plans', memberIds: ['ben', 'cat'], retention: { maxMessages: 100 } });
    await this.say('ben', open, 'an edit follows', { clientMessageId: 'first' });
    await this.call('amy', 'RemoveChannelMember', { channelId: open, userId: 'cat' });
    await this.attempt('cat', 'SendMessage', { channelId: open });
    await this.attempt('ben', 'SetChannelOwner', { channelId: open, userId: 'ben' });
    await this.call('amy', 'SetChannelOwner', { channelId: open, userId: 'ben' });
    await this.call('ben', 'SetTopic', { channelId: open, topic: 'New plans' });
    await this.call('ben', 'MarkRead', { channelId: open, sequence: 2 });

    const late = await create('late', { history: 'SINCE_JOIN' });
    await this.call('amy', 'AddChannelMembers', { channelId: late, userIds: ['ben', 'cat'] });
    const { sequence } = await this.say('ben', late, 'a second secret');
    await this.say('amy', late, 'edited by the owner', { kind: 'EDIT', targetSequence: sequence });
    await this.call('cat', 'RemoveChannelMember', { channelId: late, userId: 'cat' });
    await this.call('amy', 'DeleteChannel', { channelId: await create('deleted') });

    for (const [name, userIds] of Object.entries({ direct: ['ben'], group: ['ben', 'cat'], notes: [] })) {
      this.channels[name] = (await this.call('amy', 'OpenDirect', { userIds })).channel.channelId;
      await this.say('amy', this.channels[name], `a ${name} secret`);
    }
    await this.call('ben', 'OpenDirect', { userIds: ['amy'] });
  }

  async attachments() {
    const store = (channelId, name, bytes) => this.upload('amy', channelId, name, bytes);
    for (const channelId of [PUBLIC, this.channels.open]) {
      const fileIds = [
        await store(channelId, 'large.bin', LARGE),
        await store(channelId, 'заметка.txt', Buffer.from('a note')),
      ];
      await this.say('amy', channelId, 'two files', { fileIds });
      this.files.push(...fileIds);
    }
    await this.call('amy', 'DiscardUpload', { channelId: PUBLIC, fileId: await store(PUBLIC, 'discarded', LARGE) });
    const erased = await store(PUBLIC, 'erased', LARGE);
    const { sequence } = await this.say('amy', PUBLIC, '', { fileIds: [erased] });
    await this.say('amy', PUBLIC, '', { kind: 'DELETE', targetSequence: sequence });
    this.files.push(erased);
    await this.attempt('ben', 'SendMessage', { channelId: PUBLIC, fileIds: [this.files[0]] });
  }

  async hooks() {
    await this.call('root', 'CreateChannel', { channelId: HOOKED });
    const incoming = await this.call('root', 'CreateIncomingHook', { channelId: HOOKED, name: 'in' });
    const removed = await this.call('root', 'CreateIncomingHook', { channelId: HOOKED, name: 'removed' });
    await this.call('root', 'DeleteHook', { hookId: removed.hookId });
    for (const format of ['JSON', 'SLACK']) {
      await this.call('root', 'CreateOutgoingHook', {
        channelId: HOOKED,
        name: format,
        url: `${this.receiver.origin}/${format}`,
        format,
      });
    }
    this.hookPosts = [incoming, removed].map(({ path }) => ({
      secret: path.split('/').at(-1),
      content: 'from a hook',
      idempotencyKey: 'once',
    }));
    for (const post of this.hookPosts) await this.attempt('nobody', 'PostToHook', post);
    await this.say('amy', HOOKED, 'to the hooks');
    for (const path of ['/JSON', '/SLACK'])
      this.record(`delivery to ${path}`, (await this.delivery(path, 'to the hooks')).json);
  }

  delivery(path, text) {
    return until(`"${text}" at ${path}`, () => this.receiver.at(path).find(({ body }) => body.includes(text)));
  }

  notification(text) {
    return until(`a push with "${text}"`, () => this.device.pushes.some((push) => push.text.includes(text)));
  }

  // A node reports activity after a minute. Once everybody's day is stored, later requests change no read.
  async awaitActivity() {
    const callers = await Promise.all(Object.values(this.people).map((person) => person.attempt('WhoAmI')));
    const userIds = callers.flatMap(({ user }) => (user && !user.isBot ? [user.userId] : []));
    assert.ok(userIds.includes('ben'));
    const isStored = async () =>
      (await this.client.call('GetUsers', { userIds })).users.every((user) => user.lastActiveUnixMs);
    await until('the last activity', isStored, { timeout: 100000, every: 1000 });
    if (this.client.release.format < 14) return;
    const isUseStored = async () =>
      (await this.client.call('ListTokens', { userId: 'bot' })).tokens[0].lastUsedUnixMs !== '0';
    await until("a token's last use", isUseStored, { timeout: 100000, every: 1000 });
  }

  /** What people can read with their passwords. */
  async readContents() {
    const { client, people } = this;
    const contents = { users: await client.call('ListUsers') };
    if (client.release.has('ImportUser')) contents.people = await readPeople(client);
    if (client.release.has('ListFileUsage')) contents.usage = await client.call('ListFileUsage');
    if (client.release.has('ListCommands')) contents.commands = await client.call('ListCommands', { withApps: true });
    if (client.release.has('ListTrash')) contents.trash = await client.call('ListTrash');
    if (client.release.has('SetGuest')) contents.organization = await readOrganization(client);
    if (client.release.has('SetHold')) contents.holds = await readHolds(client);
    if (client.release.has('ProvisionUser')) contents.provisioning = await readProvisioning(client);
    if (client.release.has('GetHold')) contents.evidence = await readEvidence(client);
    if (client.release.has('SetEndUser')) contents.endUsers = await readEndUsers(this);
    if (client.release.has('BeginTotp'))
      contents.secondFactor = await people.nobody.attempt('Login', { userId: 'tess', password: PASSWORD });
    if (client.release.format >= 11) contents.search = await readSearch(client);
    await people.nobody.call('Login', { userId: 'uwe', password: DECOMPOSED_PASSWORD });
    for (const [userId, password] of Object.entries({ ben: NEW_PASSWORD, cat: PASSWORD })) {
      const reader = client.as(bearer((await people.nobody.call('Login', { userId, password })).token));
      for (const [name, channelId] of Object.entries(this.channels)) {
        const listed = await reader.call('ListChannels', { prefix: channelId });
        // Releases up to 85894dbe refuse to list the members of a public channel.
        const isPublic = listed.channels.some(
          (channel) => channel.channelId === channelId && !channel.isPrivate && !channel.isDirect,
        );
        for (const method of isPublic && client.release.format <= 10
          ? ['ReadHistory']
          : ['ReadHistory', 'ListChannelMembers']) {
          contents[`${method} ${name} by ${userId}`] = await reader.attempt(method, { channelId });
        }
        contents[`ListChannels ${name} by ${userId}`] = listed;
      }
      if (client.release.has('JoinChannel')) contents[`attention of ${userId}`] = await readAttention(reader);
      if (client.release.has('ListThreads')) contents[`threads of ${userId}`] = await reader.call('ListThreads');
      if (client.release.has('GetNotifications'))
        contents[`notifications of ${userId}`] = await reader.call('GetNotifications');
      if (client.release.has('SetView') && userId === 'ben') contents.views = await readViews(this, reader);
      if (client.release.has('JoinCall') && userId === 'ben') contents.calls = await readCalls(this, reader);
      if (client.release.has('ScheduleMessage')) contents[`writing of ${userId}`] = await readWriting(reader);
      if (this.openUpload)
        contents[`upload by ${userId}`] = await openUploadOf(this, reader).offset(client.cluster.knownLeader);
      const { rows } = await reader.call('ListUnread', { limit: 1000 });
      for (const [name, channelId] of Object.entries(this.channels))
        contents[`unread ${name} by ${userId}`] = rows.find((row) => row.channelId === channelId) ?? null;
      const { hits } = await until('the search index', async () => {
        const response = await reader.call('SearchMessages', { query: 'secret' });
        return !response.isPartial && response;
      });
      contents[`search by ${userId}`] = hits.map(({ text }) => text).sort();
      for (const [i, fileId] of this.files.entries()) {
        const { status, bytes } = await download(client.cluster.knownLeader, fileId, reader.metadata);
        contents[`file ${i} by ${userId}`] = status === 200 ? sha256(bytes) : status;
      }
    }
    return contents;
  }

  /** What the tokens and hooks do. A restore keeps them only with -keep-credentials. */
  async useCredentials() {
    const outcomes = {};
    for (const name of ['amy', 'bot', 'loggedOut', 'revoked', 'disabled', 'adopted', 'paused'])
      if (name in this.people) outcomes[name] = await this.people[name].attempt('WhoAmI');
    outcomes.tokens = await this.client.call('ListTokens', { userId: 'bot' });
    if (this.client.release.format >= 14) {
      outcomes.sessions = await this.client.call('ListTokens', { userId: 'pia' });
      outcomes.globalHooks = await this.client.call('ListHooks', { allConversations: true });
    }
    if (this.device) outcomes.pushKey = await this.people.dan.call('GetPushKey');
    outcomes.posts = await Promise.all(this.hookPosts.map((post) => this.people.nobody.attempt('PostToHook', post)));
    const { hooks } = await this.client.call('ListHooks', { channelId: HOOKED });
    outcomes.hooks = hooks
      .map((hook) => ({ ...hook, deliveredSequence: 'any', lastError: 'any' }))
      .sort((a, b) => a.name.localeCompare(b.name));
    return outcomes;
  }

  /** Sends a new message, and waits until the outgoing hooks and Web Push have delivered it. */
  async awaitDeliveries(text) {
    await this.client.call('SendMessage', { channelId: HOOKED, payload: Buffer.from(`${text}, @dan`) });
    for (const path of ['/JSON', '/SLACK']) await this.delivery(path, text);
    if (this.channels.support) await awaitGlobalHook(this, text);
    if (this.device) await this.notification(text);
  }
}
