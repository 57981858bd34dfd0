// The columns of the matrix: the callers, their roles and their connections.
import { bearer, callOn } from '../../lib/accounts.mjs';
import { WsClient } from '../../lib/websocket.mjs';

export const ROLES = `    none: {}
    person: {channels: {"*": [read, send, create]}, conversations: [create]}
    no-create: {channels: {"*": [read, send]}, conversations: [create]}
    create: {channels: {"*": [create]}, conversations: [create]}
    send: {channels: {"*": [send]}}
    moderate: {channels: {"*": [moderate]}}
    manage: {channels: {"*": [manage]}}
    private-manage: {conversations: [manage]}
    private-access: {conversations: [access]}
    channel-admin: {channels: {"*": [read, send, create, send_as, moderate, manage]}, conversations: [create], cluster: [users]}
`;
export const ADMIN_ROLES = ['channel-admin', 'private-manage', 'private-access'];

// Unless `isOutside`, a caller has joined each public channel and is a member of each private one.
// With `isLimited`, their roles would not have let them join or create it.
export const CALLERS = {
  out: { about: 'outsider without any permission', roles: ['none'], isOutside: true },
  non: { about: 'ordinary person, no member', roles: ['person'], isOutside: true },
  mem: { about: 'ordinary member: read, send, create, conversations: [create]', roles: ['person'] },
  lat: { about: 'member who was added after the first message', roles: ['person'], isLate: true },
  own: { about: 'creator or owner', roles: ['person'], isCreator: true },
  pos: { about: 'member in posterIds', roles: ['person'], isPoster: true },
  gue: { about: 'guest member, with the roles of an admin', roles: ADMIN_ROLES, isGuest: true },
  gow: { about: 'creator or owner who has become a guest', roles: ['person'], isGuest: true, isCreator: true },
  man: { about: 'member with `manage` on channels', roles: ['person', 'manage'] },
  adm: {
    about: 'every permission on channels and cluster: [users], no member',
    roles: ['channel-admin'],
    isOutside: true,
  },
  cmm: { about: 'member with conversations: [manage]', roles: ['person', 'private-manage'] },
  cmo: { about: 'only conversations: [manage], no member', roles: ['private-manage'], isOutside: true },
  acc: { about: 'only conversations: [access], no member', roles: ['private-access'], isOutside: true },
  app: { about: 'app with read and send, member', roles: ['member'], isApp: true },
  r: { about: 'member with only read', roles: ['reader'] },
  s: { about: 'member with only send', roles: ['send'], isLimited: true },
  mg: { about: 'member with only manage', roles: ['manage'], isLimited: true },
  md: { about: 'member with only moderate', roles: ['moderate'], isLimited: true },
  smd: { about: 'member with only send and moderate', roles: ['send', 'moderate'], isLimited: true },
  cr: {
    about: 'creator or owner with create, but neither read nor send',
    roles: ['create'],
    isLimited: true,
    isCreator: true,
  },
  ex: { about: 'creator or owner who has lost create', roles: ['no-create'], isLimited: true, isCreator: true },
  off: { about: 'no login (auth.mode: off)', isAnonymous: true },
};

// One caller on one node, and the people around them. Sessions share no login and no channel, so they run concurrently.
export class Session {
  sockets = [];

  static async open(team, node, name) {
    const id = `${name}-${node.id}`;
    const session = Object.assign(new Session(), CALLERS[name], { team, node, name, id, otherId: `other-${id}` });
    session.creatorId = session.isCreator ? id : `creator-${id}`;
    session.adminHeaders = await session.createBot(`admin-${id}`, ADMIN_ROLES);
    session.byAdmin = await session.connect(session.adminHeaders);
    session.headers = await (session.isGuest ? team.join(id, session.roles) : session.createBot(id, session.roles));
    if (session.isGuest) await team.call(team.root, 'SetGuest', { userId: id, isGuest: true });
    if (session.isApp) await team.call(team.root, 'SetCommands', { botId: id, commands: [{ name: id }] });
    if (!session.isAnonymous) await team.call(team.root, 'CreateUser', { userId: session.otherId, roles: ['person'] });
    session.call = await session.connect(session.headers);
    session.byCreator = session.isCreator
      ? session.call
      : await session.connect(await session.createBot(session.creatorId, ['person']));
    return session;
  }

  // Members need accounts, and a bot's needs no password hash. Resolves to its headers.
  async createBot(userId, roles) {
    if (this.isAnonymous) return {};
    const { team } = this;
    await team.call(team.root, 'CreateBot', { userId, roles });
    return bearer((await team.call(team.root, 'CreateToken', { userId, name: 'test' })).token);
  }

  // Makes the caller an ordinary person while they are set up as a channel's creator or member.
  async setOrdinary(isOrdinary) {
    if (this.isGuest && this.isCreator) await this.byAdmin('SetGuest', { userId: this.id, isGuest: !isOrdinary });
    else if (this.isLimited)
      await this.byAdmin('SetRoles', { userId: this.id, roles: isOrdinary ? ['person'] : this.roles });
    else return;
    if (isOrdinary) await this.byAdmin('ListChannels', { limit: 1 }); // the follower catches up
  }

  async connect(headers) {
    const ws = await WsClient.open(this.node.http, { headers });
    this.sockets.push(ws.socket);
    ws.closed.then(({ code }) => ws.pending.forEach(({ fail }) => fail({ data: { status: 'CLOSED', reason: code } })));
    return (method, request) => callOn(ws, method, request);
  }

  close() {
    for (const socket of this.sockets) socket.terminate();
  }
}
