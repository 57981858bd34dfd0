// Keeps the message box's list of bots' commands. It is read only when somebody types a command.
import { botCommands } from '../compose/commands.js';
import { isTooOld } from '../lib/errors.js';
import { memory } from '../lib/memory.js';

const FRESH_MS = 30000;
const TIMEOUT_MS = 5000;

export class BotCommands {
  #client;
  #interactions;
  #loadedMs = -Infinity;
  /** @type {Promise<void> | null} */
  #loading = null;

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {import('./interactions.js').Interactions} interactions
   */
  constructor(client, interactions) {
    this.#client = client;
    this.#interactions = interactions;
  }

  /** Whether the cluster can have any. */
  get isOn() { return memory.subject !== '' && Boolean(this.#client.hello?.hasAccounts ?? memory.hasAccounts); }

  get isDue() { return this.isOn && performance.now() - this.#loadedMs > FRESH_MS; }

  get isLoading() { return this.#loading !== null; }

  load() {
    this.#loading ??= this.#read().finally(() => { this.#loading = null; });
    return this.#loading;
  }

  async #read() {
    this.#loadedMs = performance.now(); // after a failure too: entering an unknown command always asks again
    const { commands } = await this.#client.call('ListCommands', {}, { retry: true, timeoutMs: TIMEOUT_MS }).catch((error) => {
      if (!isTooOld(error) && error.reason !== 'FORBIDDEN') throw error;
      return { commands: [] };
    });
    botCommands.clear();
    for (const { name, hint, description, botId } of commands) {
      botCommands.set(name, {
        name,
        botId,
        takes: hint,
        about: description,
        run: (text, { channelId }) => this.#interactions.run({ botId, channelId, name, text }).then(() => ''),
      });
    }
  }
}
