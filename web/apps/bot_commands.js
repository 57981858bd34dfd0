// Keeps the lists of bots' commands and shortcuts. The commands are read only when somebody types one.
import { botCommands } from '../compose/commands.js';
import { memory } from '../lib/memory.js';
import { session } from '../store/state.js';

/** @typedef {import('../raftogram.js').Methods['ListApps'][1]['apps'][number]} App */
/** @typedef {App['features']['shortcuts'][number]} Shortcut */

const FRESH_MS = 30000;
const TIMEOUT_MS = 5000;

export class BotCommands {
  #client;
  #interactions;
  #loadedMs = -Infinity;
  /** @type {Promise<unknown> | null} */
  #loading = null;
  /** @type {(botId: string, shortcut: Shortcut) => void} */
  runShortcut = () => {};

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {import('./interactions.js').Interactions} interactions
   */
  constructor(client, interactions) {
    this.#client = client;
    this.#interactions = interactions;
  }

  /** Whether the cluster can have any. */
  get isOn() {
    return memory.subject !== '' && Boolean(this.#client.hello?.hasAccounts ?? memory.hasAccounts);
  }

  get isDue() {
    return this.isOn && performance.now() - this.#loadedMs > FRESH_MS;
  }

  get isLoading() {
    return this.#loading !== null;
  }

  /** The global ones. */
  get shortcuts() {
    return (session.apps ?? []).flatMap(({ botId, features }) =>
      features.shortcuts
        .filter(({ isForMessage }) => !isForMessage)
        .map((shortcut) => ({
          botId,
          name: shortcut.name,
          about: shortcut.description,
          choose: () => this.runShortcut(botId, shortcut),
        })),
    );
  }

  /** After a failure, the known ones stay. */
  loadApps() {
    return this.#client.call('ListApps', {}, { timeoutMs: TIMEOUT_MS }).then(
      ({ apps }) => {
        session.apps = apps;
      },
      () => {
        session.apps ??= [];
      },
    );
  }

  load() {
    this.#loading ??= Promise.all([this.#read(), this.loadApps()]).finally(() => {
      this.#loading = null;
    });
    return this.#loading;
  }

  async #read() {
    this.#loadedMs = performance.now(); // after a failure too: entering an unknown command always asks again
    const { commands } = await this.#client
      .call('ListCommands', {}, { retry: true, timeoutMs: TIMEOUT_MS })
      .catch((error) => {
        if (error.reason !== 'FORBIDDEN') throw error;
        return { commands: [] };
      });
    botCommands.clear();
    for (const { name, hint, description, botId } of commands) {
      botCommands.set(name, {
        name,
        botId,
        takes: hint,
        about: description,
        run: (text, { channelId, thread }) =>
          this.#interactions.run({ botId, channelId, thread, name, text }).then(() => ''),
      });
    }
  }
}
