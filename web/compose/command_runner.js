// Stands between the message box and the outbox: a text that looks like a command gets past only if the user says so.
import { COMMANDS, botCommands, commandIn, isTaken, mayBeOfBot, misuseOf, obstacleOf } from './commands.js';
import { explain } from '../lib/format.js';
import { begunCommand, wordsOf } from './typed_words.js';
import { held } from '../lib/held_calls.js';
import { isProvisional } from '../people/new_directs.js';
import { promptly } from '../lib/connection.js';
import { sentences, t } from '../languages/translate.js';
import { explainWrite } from '../lib/errors.js';

/**
 * The box in which a text was entered.
 * @typedef {object} Box
 * @property {string} channelId
 * @property {string} written the text before its short codes became emoji
 * @property {number} thread its root; 0: none
 * @property {boolean} isInThread
 * @property {boolean} hasFiles
 * @property {boolean} [isLater] the text is to be scheduled
 * @property {() => boolean} isStillOpen
 * @property {(text: string) => void} post sends a message from it
 * @property {(text: string) => void} postResult the same for a command, also if the user has gone on meanwhile
 * @property {() => void} clear
 * @property {(text: string, ...actions: import('./compose_status.js').Action[]) => void} ask lasts while the draft stays
 * @property {(text: string) => void} tell reaches the user wherever they are
 */

const CHOICES_MAX = 50;

export class CommandRunner {
  #parts;
  #start;
  /** @type {Set<string>} the commands that are running, so that a second Enter repeats none */
  #running = new Set();

  /**
   * @param {import('./commands.js').Parts} parts
   * @param {(channelId: string) => Promise<void>} start gives a provisional conversation, and its box, the real id
   */
  constructor(parts, start) {
    this.#parts = parts;
    this.#start = start;
  }

  /**
   * The commands and shortcuts to suggest. A whole name gets none, so that Enter runs it.
   * @param {string} begun what follows the slash
   * @param {boolean} isInThread
   * @param {() => void} onMore is called if the bots' commands have loaded since
   */
  choices(begun, isInThread, onMore) {
    const { bots } = this.#parts;
    if (bots?.isDue) bots.load().then(onMore, () => {}); // entering a command reports the error
    const place = { isLoggedIn: this.#parts.login.subject !== '', isInThread, hasFiles: false };
    const word = begun.toLowerCase();
    const found = [...COMMANDS.filter((row) => !isTaken(row)), ...botCommands.values()].filter(
      (command) => command.name.startsWith(word) && !obstacleOf(command, place) && command.isOffered?.() !== false,
    );
    // While the commands load, Enter would run a shortcut in place of the one that was typed.
    const shortcuts =
      !bots || bots.isLoading ? [] : bots.shortcuts.filter(({ name }) => wordsOf(name).includes(wordsOf(word)));
    return found.some(({ name }) => name === word) ? [] : [...found, ...shortcuts].slice(0, CHOICES_MAX);
  }

  /**
   * Whether a text that is being typed looks like a message for the open conversation.
   * @param {string} text
   */
  isMessage(text) {
    const found = commandIn(text);
    return text.trim() !== '' && !begunCommand(text) && (!found || Boolean(found.command?.write));
  }

  /**
   * Why an edit is refused; empty if it is not.
   * @param {string} text
   * @param {string} original
   */
  refusalOfEdit(text, original) {
    const command = commandIn(text)?.command;
    return command?.run && command !== commandIn(original)?.command
      ? t('{command} does not work while you edit a message. Nothing was changed.', { command: `/${command.name}` })
      : '';
  }

  /**
   * Posts a message at once, or runs a command.
   * @param {string} text
   * @param {Box} box
   */
  async enter(text, box) {
    const { bots } = this.#parts;
    if (this.#running.has(text)) return;
    let failure = '';
    if (bots?.isOn && mayBeOfBot(text)) {
      this.#running.add(text);
      failure = await held('RunCommand', () => bots.load()).then(() => '', explain);
      this.#running.delete(text);
    } else if (bots && (bots.isDue || bots.isLoading) && commandIn(text)?.command?.yieldsToApp) {
      this.#running.add(text);
      await promptly(() => bots.load()).catch(() => {});
      this.#running.delete(text);
    }
    const found = commandIn(text);
    if (failure) {
      box.ask(sentences(t('The commands could not be loaded.'), failure, t('Nothing was sent.')), [
        t('Send as a message'),
        () => box.post(text),
      ]);
    } else if (!found) {
      box.post(text);
    } else if (!found.command) {
      box.ask(t('{command} is not a command, so nothing was sent.', { command: found.typed }), [
        t('Send as a message'),
        () => box.post(text),
      ]);
    } else {
      this.#running.add(text);
      try {
        await this.#run(found.command, (found.command.botId ? (commandIn(box.written) ?? found) : found).rest, box);
      } catch (/** @type {any} */ error) {
        box.tell(
          sentences(
            explainWrite(t('{command} did not work.', { command: `/${found.command.name}` }), error),
            !error.outcomeUnknown && t('Nothing was posted.'),
          ),
        );
      }
      this.#running.delete(text);
    }
  }

  /**
   * @param {import('./commands.js').Command} command
   * @param {string} rest
   * @param {Box} box
   */
  async #run(command, rest, box) {
    const problem =
      obstacleOf(command, { ...box, isLoggedIn: this.#parts.login.subject !== '' }) || misuseOf(command, rest);
    if (problem) throw new Error(problem);
    if (box.isLater && command.run) throw new Error(t('A command cannot be scheduled.'));
    const { channelId } = box;
    if (command.botId && isProvisional(channelId)) await held('RunCommand', () => this.#start(channelId));
    if (command.write) {
      box.post(command.write(rest));
      return;
    }
    box.ask(t('Running {command}…', { command: `/${command.name}` }));
    const outcome = await command.run?.(rest, {
      ...this.#parts,
      channelId: box.channelId,
      thread: box.thread,
      isStillOpen: box.isStillOpen,
      post: box.postResult,
    });
    if (outcome !== false) box.clear();
    if (box.isStillOpen()) box.tell(outcome || '');
  }
}
