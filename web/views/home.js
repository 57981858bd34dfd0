// The tabs of the conversation with an app, and its Home. That covers the timeline, which so keeps its place.
import { newClientMessageId } from '../raftogram.js';
import { SILENCE_MS } from '../apps/interactions.js';
import { parseObject } from '../blocks/json.js';
import { t } from '../languages/translate.js';
import { whenConnected } from '../lib/connection.js';
import { make, part, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { follow, signal, watch } from '../store/effects.js';
import { place, session } from '../store/state.js';
import { LiveBlocks } from './live_blocks.js';
import { viewFeed } from './view_feed.js';

export class Home {
  #parts;
  #botId = signal(''); // of the open conversation
  #chosenId = signal(''); // the app whose Home is asked for
  #panel = make('section', {
    id: 'app-home',
    role: 'tabpanel',
    tabindex: '0',
    'aria-label': t('Home|of an app'),
    hidden: '',
  });
  #tabs = [t('Home|of an app'), t('Messages')].map((label, i) =>
    Object.assign(
      button(
        label,
        () => {
          this.#chosenId.value = i === 0 ? this.#botId.value : '';
        },
        '',
      ),
      { role: 'tab' },
    ),
  );
  #strip = make(
    'div',
    { class: 'tabs', id: 'app-tabs', role: 'tablist', 'aria-label': t('App'), hidden: '' },
    ...this.#tabs,
  );
  #visit = new AbortController();
  /** @type {{botId: string, viewId: string, hash: string, live: LiveBlocks} | undefined} it keeps its inputs while the messages show */
  #drawn;

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    part('conversation-head').after(this.#strip);
    part('timeline').before(this.#panel);
    this.#strip.addEventListener('keydown', (/** @type {KeyboardEvent} */ { key, target, altKey }) => {
      const other = /^Arrow(Left|Right)$/.test(key) && !altKey ? this.#tabs.find((tab) => tab !== target) : undefined;
      other?.focus();
      other?.click();
    });
    const count = this.#tabs[1].appendChild(make('span', { class: 'count', 'aria-hidden': 'true' }));
    follow(() => {
      const unread = this.#chosenId.value && parts.channels.get(place.channelId)?.unread;
      count.hidden = !unread;
      setText(count, unread ? String(unread) : '');
      this.#tabs[1].title = unread ? t('There are new messages.') : '';
    });
    watch(
      () => place.address,
      (address) => {
        if (address.includes('/')) this.#chosenId.value = '';
      },
      place.address,
    ); // a link to a message
    watch(
      () => {
        const botId = this.#botId.value;
        const hasHome = session.apps?.some((app) => app.botId === botId && app.features.hasHome);
        return hasHome ? { botId, isHome: this.#chosenId.value === botId } : { botId: '', isHome: false };
      },
      (state) => this.#select(state),
    );
  }

  /** @param {string} botId empty: the open conversation is not with a bot */
  enter(botId) {
    this.#botId.value = botId;
    if (this.#chosenId.value !== botId) this.#chosenId.value = '';
    if (botId) this.#parts.apps.commands.loadApps();
  }

  /** @param {string} botId */
  async open(botId) {
    this.#chosenId.value = botId;
    await this.#parts.conversations.startDirect([botId]);
    if (!this.#panel.hidden) this.#panel.focus();
  }

  refresh() {
    this.#drawn?.live.refresh();
  }

  /** @param {{botId: string, isHome: boolean}} state */
  #select({ botId, isHome }) {
    const { client, timeline } = this.#parts;
    this.#visit.abort();
    this.#visit = new AbortController();
    const { signal: left } = this.#visit;
    if (this.#drawn?.botId !== botId) this.#drawn = undefined;
    this.#strip.hidden = !botId;
    this.#tabs.forEach((tab, i) =>
      Object.assign(
        tab,
        (i === 0) === isHome ? { ariaSelected: 'true', tabIndex: 0 } : { ariaSelected: 'false', tabIndex: -1 },
      ),
    );
    this.#panel.hidden = !isHome;
    this.#panel.replaceChildren();
    part('conversation').classList.toggle('has-home', isHome);
    part('timeline').inert = isHome;
    timeline.scheduleSettle();
    if (!botId) return;
    const note = make('p', { class: 'panel-status', role: 'status' }, t('Loading…'));
    const request = { botId, isMessages: !isHome, clientMessageId: newClientMessageId() };
    const fail = (/** @type {unknown} */ error) => setText(note, describe(error));
    whenConnected(note, () => client.call('OpenHome', request, { ...CALL_OPTIONS, signal: left })).then(
      () =>
        setTimeout(
          () => setText(note, t('{app} has not shown its Home yet. It may not be running.', { app: nameText(botId) })),
          SILENCE_MS,
        ),
      fail,
    );
    if (!isHome) return;
    this.#follow(botId, note, left).catch((error) => {
      fail(error);
      this.#panel.replaceChildren(note);
    });
  }

  /** @type {(botId: string, note: HTMLElement, left: AbortSignal) => Promise<void>} */
  async #follow(botId, note, left) {
    const fill = () => {
      const nodes = this.#drawn ? [this.#drawn.live.surface.element, this.#drawn.live.status] : [note];
      if (!nodes[0].isConnected) this.#panel.replaceChildren(...nodes);
    };
    fill();
    for await (const {
      views: [view],
    } of viewFeed(this.#parts.client, { botId }, left)) {
      if (!view) this.#drawn = undefined;
      else if (view.hash !== this.#drawn?.hash) this.#draw(view);
      fill();
    }
  }

  /** @param {import('./view_feed.js').View} view */
  #draw({ botId, viewId, hash, content }) {
    const { apps, client } = this.#parts;
    const key = JSON.stringify(['home', botId]);
    const live =
      this.#drawn?.live ??
      new LiveBlocks(apps, { key, botId, place: { channelId: place.channelId ?? '' } }, (request) =>
        client.call(
          'UseView',
          { viewId: this.#drawn?.botId === botId ? this.#drawn.viewId : viewId, ...request },
          CALL_OPTIONS,
        ),
      );
    this.#drawn = { botId, viewId, hash, live };
    live.surface.show({ blocks: parseObject(content).blocks });
    apps.interactions.answer((interaction) => interaction.key.startsWith(key));
  }
}
