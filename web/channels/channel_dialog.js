// The dialog that creates a channel, public or private, and says who will see it. The id of a public one follows the
// name until the user enters another one.
import { Status, newClientMessageId } from '../raftogram.js';
import { findChannel } from '../people/channel_pages.js';
import { part, setText } from '../lib/dom.js';
import { acquit, isFilled } from '../lib/fields.js';
import { ID_BYTES_MAX, slug } from '../lib/format.js';
import { button as makeButton } from '../lib/forms.js';
import { held } from '../lib/held_calls.js';
import { isNameAgreed } from './namesakes.js';
import { PeoplePicker } from '../people/people_picker.js';
import { sentences, t } from '../languages/translate.js';
import { restoreAndShow } from '../trash/trash_steps.js';
import { explain, explainWrite } from '../lib/errors.js';

const CALL_OPTIONS = { retry: true, timeoutMs: 20000 };
const PRIVATE_NAME_BYTES_MAX = 256;
const ADDED_MAX = 1000;

const AUDIENCES = {
  open: t('This channel is public: anybody who can open this page can read it.'),
  public: t('This channel is public: everybody in your team can find it and read all of it, also without joining.'),
  private: t(
    'This channel is private: it is for its members, and any of them can add people. Admins can see its name.',
  ),
};

/** @param {string} id */
const inputOf = (id) => /** @type {HTMLInputElement} */ (part(id));

export class ChannelDialog {
  #client;
  #login;
  #trash;
  #onCreated;
  #dialog = /** @type {HTMLDialogElement} */ (part('channel-dialog'));
  #form = /** @type {HTMLFormElement} */ (part('channel-form'));
  #name = inputOf('channel-name');
  #id = inputOf('channel-id');
  #error = part('channel-error');
  #isPrivate = inputOf('channel-private');
  #isDefault = inputOf('channel-default');
  #isIdOwn = false; // the user has entered one
  /** @type {PeoplePicker | null} once "Private" was chosen */
  #picker = null;
  /** @type {{key: string, requestId: string} | null} sending the same form again finds the channel that it has made */
  #attempt = null;
  #freeId = ''; // it was free when this form was first sent

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../accounts/login.js').Login} options.login
   * @param {import('../trash/trash_controls.js').TrashControls} options.trash
   * @param {(channel: {channelId: string, name: string}, isJoined: boolean) => void} options.onCreated
   */
  constructor({ client, login, trash, onCreated }) {
    this.#trash = trash;
    this.#client = client;
    this.#login = login;
    this.#onCreated = onCreated;
    this.#name.addEventListener('input', () => {
      if (!this.#isIdOwn) this.#id.value = slug(this.#name.value);
    });
    this.#id.addEventListener('input', () => {
      this.#isIdOwn = this.#id.value !== '';
    });
    part('channel-kinds').addEventListener('change', () => this.#showKind());
    this.#dialog.addEventListener('close', () => {
      if (!this.#dialog.open) this.#clear();
    });
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      this.#create();
    });
  }

  /**
   * @param {{mayPublic: boolean, mayPrivate: boolean, mayDefault: boolean, isFirst: boolean}} options the kinds that the
   *   user may create, and whether they may make it a default channel. `isFirst`: that is proposed, with a name.
   */
  open({ mayPublic, mayPrivate, mayDefault, isFirst }) {
    this.#clear();
    part('channel-kinds').hidden = !mayPublic || !mayPrivate;
    this.#isPrivate.checked = !mayPublic;
    this.#isDefault.parentElement?.toggleAttribute('hidden', !mayDefault);
    this.#isDefault.checked = mayPublic && mayDefault && isFirst;
    if (this.#isDefault.checked)
      [this.#name.value, this.#id.value] = [t('General|name of the first channel'), 'general'];
    acquit(this.#form);
    this.#isIdOwn = false;
    this.#showKind();
    this.#dialog.showModal();
    this.#name.select();
  }

  // The name and the members of a private channel must not outlast the user's access to it.
  #clear() {
    this.#form.reset();
    this.#freeId = '';
    this.#picker?.element.remove();
    this.#picker = null;
  }

  #showKind() {
    const isPrivate = this.#isPrivate.checked;
    const { subject } = this.#login;
    this.#error.hidden = true;
    setText(part('channel-audience'), AUDIENCES[isPrivate ? 'private' : subject ? 'public' : 'open']);
    part('channel-if-public').hidden = isPrivate;
    part('channel-if-private').hidden = !isPrivate;
    this.#id.disabled = isPrivate; // or the form would require it
    if (!isPrivate || this.#picker) return;
    this.#picker = new PeoplePicker({ max: ADDED_MAX, present: new Map([[subject, t('You')]]) });
    part('channel-if-private').append(this.#picker.element);
  }

  async #create() {
    const button = /** @type {HTMLButtonElement} */ (part('channel-submit'));
    const isPrivate = this.#isPrivate.checked;
    const isValid = isPrivate
      ? isFilled(this.#name, PRIVATE_NAME_BYTES_MAX)
      : isFilled(this.#name) && isFilled(this.#id, ID_BYTES_MAX);
    if (button.disabled || !isValid) return;
    const [name, channelId] = [this.#name.value.trim(), this.#id.value.trim()];
    const isDefault = this.#isDefault.checked;
    const memberIds = this.#picker?.userIds ?? [];
    const history = inputOf('channel-history').checked ? 'ALL' : 'SINCE_JOIN';
    button.disabled = true;
    this.#error.hidden = true;
    let isCreated = false;
    try {
      const isAgreed = await isNameAgreed(
        this.#client,
        isPrivate ? { name } : { name, channelId },
        t('Create anyway'),
        'CreateChannel',
      );
      if (isAgreed && isPrivate) {
        const request = /** @type {const} */ ({ name, memberIds, history });
        const key = JSON.stringify(request);
        if (this.#attempt?.key !== key) this.#attempt = { key, requestId: newClientMessageId() };
        const { requestId } = this.#attempt;
        const { channel } = await this.#client.call('CreatePrivateChannel', { ...request, requestId }, CALL_OPTIONS);
        this.#attempt = null;
        this.#dialog.close();
        this.#onCreated(channel, true);
      } else if (isAgreed) {
        isCreated = await this.#createPublic(channelId, name);
        if (isCreated) {
          if (isDefault) await this.#client.call('SetChannelDefault', { channelId, isDefault }, CALL_OPTIONS);
          this.#dialog.close();
          this.#onCreated({ channelId, name }, true);
        } else {
          setText(this.#error, t('This id is taken by another channel. Choose another one.'));
          this.#error.hidden = false;
          this.#id.select();
          this.#id.focus();
        }
      }
    } catch (/** @type {any} */ problem) {
      const isInTrash = problem.reason === 'CHANNEL_IN_TRASH';
      const created = problem.outcomeUnknown
        ? t('The channel was created, but it is unknown whether new people join it.')
        : t('The channel was created, but new people do not join it.');
      setText(
        this.#error,
        sentences(
          isCreated ? sentences(created, explain(problem)) : explainWrite(t('The channel was not created.'), problem),
          isInTrash && t('Choose another id, or bring that one back with its messages.'),
        ),
      );
      if (isInTrash)
        this.#error.append(
          ' ',
          makeButton(t('Restore it'), () => this.#restore(channelId), 'text-button'),
        );
      this.#error.hidden = false;
    }
    button.disabled = false;
  }

  /**
   * Resolves to false if the id is taken. CreateChannel then succeeds too, just as when it is repeated after a lost
   * response, so only a look beforehand tells the two apart.
   * @param {string} channelId
   * @param {string} name
   */
  async #createPublic(channelId, name) {
    const find = () => findChannel(this.#client, channelId).catch(() => undefined);
    if (this.#freeId !== channelId && (await held('CreateChannel', find))) return false;
    this.#freeId = channelId;
    const made = await this.#client.call('CreateChannel', { channelId, name }, CALL_OPTIONS);
    return made.created || made.name === name;
  }

  /** @param {string} channelId */
  async #restore(channelId) {
    try {
      await restoreAndShow(this.#trash, channelId);
      this.#dialog.close();
    } catch (/** @type {any} */ problem) {
      const isRefused = problem.reason === 'CHANNEL_NOT_FOUND' || problem.code === Status.PERMISSION_DENIED;
      this.#id.focus(); // the button goes
      setText(
        this.#error,
        isRefused
          ? t('You cannot restore that channel. Ask an admin, or choose another id.')
          : explainWrite(t('The channel was not restored.'), problem),
      );
    }
  }
}
