// One node with something to show on every screen. What people wrote is Cyrillic, and ids have a digit, so that neither
// can be taken for English.
import { blackPng } from '../../integration/lib/images.mjs';
import { Relay } from '../../integration/lib/relay.mjs';
import { Issuer } from '../../integration/lib/tokens.mjs';
import { actions, addApp, button, input, option, plain, section } from '../lib/block_kit.mjs';
import { RETRY } from '../lib/office.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const DAY_MS = 86400000;
export const PICTURE = blackPng(120, 60);

const options = ['Да', 'Нет'].map(option);
const HOME = {
  type: 'home',
  blocks: [section('Заявки'), actions(button('Ещё'), { type: 'overflow', action_id: 'more', options })],
};
const MODAL = {
  type: 'modal',
  title: plain('Заявка'),
  submit: plain('Подать'),
  blocks: [
    input('Тема', 'plain_text_input'),
    input('Срочно', 'static_select', { options }, { optional: true }),
    input('Кому', 'multi_users_select'),
    input('Где', 'conversations_select'),
    input('Когда', 'datetimepicker'),
  ],
};

export class Company extends Team {
  #others = [];

  // So far it has only its admin, `ann`.
  static async start() {
    const relay = await Relay.start();
    let company;
    try {
      company = await super.start(1, {
        extra: (node) => `${relay.section({ from: 'chat@x1.test' })}http: {public_url: "http://${node.http}/"}\n`,
      });
      return Object.assign(company, { relay, ann: await company.register(SETUP_CODE, 'ann', 'Анна Орлова') });
    } catch (error) {
      await Promise.all([company?.stop(), relay.stop()]);
      throw error;
    }
  }

  call(method, request) {
    return this.ann.call(method, request, RETRY);
  }

  async fill() {
    await this.#addPeople();
    await this.#addChannels();
    await this.#addMessages();
    const shortcuts = [
      { callbackId: 'new', name: 'Новая заявка' },
      { callbackId: 'file', name: 'В заявку', isForMessage: true },
    ];
    this.app = await addApp(
      { root: this.ann, team: this },
      { hasHome: true, shortcuts, description: 'Помощь' },
      { displayName: 'Робот', tokenName: 'Ключ' },
    );
    await this.app.call('SetView', { operation: 'PUBLISH', userId: 'ann', content: JSON.stringify(HOME) }, RETRY);
  }

  async #addPeople() {
    ({ code: this.inviteCode } = await this.call('CreateInvite', { roles: ['member'], maxUses: 5 }));
    this.boris = await this.register(this.inviteCode, 'u2', 'Борис Лебедев');
    await this.boris.call(
      'SetStatus',
      { text: 'В отпуске', untilUnixMs: Date.now() + 3 * DAY_MS, isQuiet: true },
      RETRY,
    );
    for (const [userId, displayName] of [
      ['u3', 'Вера'],
      ['u4', 'Глеб'],
    ]) {
      await this.call('CreateUser', { userId, displayName, roles: ['member'], email: `${userId}@x1.test` });
    }
    await this.call('SetGuest', { userId: 'u4', isGuest: true, untilUnixMs: Date.now() + 30 * DAY_MS });
    await this.call('SetGroup', { groupId: 'g1', name: 'Дежурные', memberIds: ['ann', 'u2'] });
    await this.call('CreateInvite', { userId: 'u3' });
    ({ code: this.resetCode } = await this.call('CreateInvite', { userId: 'u2' }));
  }

  async #addChannels() {
    // A laptop opens the first by name, which must not be the unread c2.
    for (const [i, name] of ['Общий', 'Сводки', 'Старый', 'Обед'].entries())
      await this.boris.call('CreateChannel', { channelId: `c${i + 1}`, name }, RETRY);
    await join([this.ann, this.boris], 'c1', 'c2');
    await this.call('TrashChannel', { channelId: 'c3' });
    await this.call('CreateIncomingHook', { channelId: 'c1', name: 'Сборка' });
    this.privateId = (await this.call('CreatePrivateChannel', { name: 'Планы' })).channel.channelId;
    await this.call('AddChannelMembers', { channelId: this.privateId, userIds: ['u2'] });
    const {
      channel: { channelId },
    } = await this.boris.call('CreatePrivateChannel', { name: 'Бюджет', memberIds: ['u3'] }, RETRY);
    await this.boris.call('CreateIncomingHook', { channelId, name: 'Счета' }, RETRY);
    await this.call('SetEmoji', { name: 'e1', image: blackPng(32, 32).toString('base64') });
  }

  async #addMessages() {
    const { ann, boris } = this;
    const channelId = 'c1';
    const { sequence } = await ann.send({ channelId, text: 'Выпуск завтра' });
    await ann.send({ channelId, kind: 'EDIT', targetSequence: sequence, text: 'Выпуск в пятницу' });
    await boris.send({ channelId, kind: 'REACTION', targetSequence: sequence, text: '👍' });
    await boris.send({ channelId, inThread: true, targetSequence: sequence, text: 'Успеем' });
    await this.call('SetPinned', { channelId, sequence, isPinned: true });
    const files = await Promise.all(
      [
        ['Схема', 'image/png', PICTURE],
        ['Отчёт', 'text/plain', 'Итоги'],
      ].map(([name, contentType, data]) => boris.upload({ channelId, name, contentType, data })),
    );
    this.fileId = files[1].fileId;
    await boris.send({ channelId, text: 'Для @g1', fileIds: files.map(({ fileId }) => fileId) });
    await boris.send({ channelId: 'c2', text: '@ann, привет' });
    await this.call('ScheduleMessage', { message: { channelId, text: 'Пора' }, sendUnixMs: Date.now() + 3 * DAY_MS });
  }

  async addCustomer() {
    await this.call('CreateBot', { userId: 'b1', displayName: 'Магазин', roles: ['backend'] });
    const { token } = await this.call('CreateToken', { userId: 'b1', name: 'Ключ' });
    const shop = this.connect({ getToken: () => token });
    const { user } = await shop.call('SetEndUser', { subject: 's1', displayName: 'Клиент' }, RETRY);
    const { channel } = await shop.call(
      'CreatePrivateChannel',
      { name: 'Заказ', memberIds: ['ann', user.userId] },
      RETRY,
    );
    await this.ann.send({ channelId: channel.channelId, text: 'Добрый день' });
  }

  async answerShortcut() {
    await this.app.call(
      'SetView',
      { operation: 'OPEN', trigger: (await this.app.next('shortcut')).trigger, content: JSON.stringify(MODAL) },
      RETRY,
    );
  }

  // Starts a further node, by default without logins, and resolves to its address.
  async startOther(options) {
    const cluster = await Shipped.start({ size: 1, ...options });
    this.#others.push(cluster);
    return cluster.urlOf(cluster.nodes[0]);
  }

  startWithTokens() {
    const issuer = new Issuer(this.cluster.dir);
    this.token = issuer.token('u1', ['r1']);
    return this.startOther({
      extra: `auth: {mode: required, jwt: {keys_dir: ${issuer.dir}}, roles: {r1: {channels: {"*": [read]}, cluster: [status]}}}\n`,
      metadata: { authorization: `Bearer ${this.token}` },
    });
  }

  async stop() {
    await Promise.all([super.stop(), this.relay?.stop(), ...this.#others.map((cluster) => cluster.destroy())]);
  }
}
