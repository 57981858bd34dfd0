// Mails many invites through a relay that may throttle or be slow. ctl/mail/invite_run.c follows the same rules.
import { addressKey } from './address_list.js';
import { explain, isOfClocks } from '../lib/errors.js';
import { sleep } from '../client/timing.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Methods['CreateInvite'][0]} Invite */
/** @typedef {import('../raftogram.js').Methods['GetMailStatus'][1]['invites'][number]} MailedInvite */
/** @typedef {'waiting' | 'sending' | 'sent' | 'has an account' | 'failed' | 'unconfirmed'} State */
/** @typedef {{invite: Invite, onState: (state: State, error?: unknown) => void}} Job */
/** @typedef {Job & {state: State, dueMs: number, deferrals: number, losses: number, isResponseLost?: boolean}} Task */

const OPTIONS = { retry: true, timeoutMs: 60000, isUnheld: true }; // a run waits by itself
const FAILURES_IN_A_ROW_MAX = 10;
const LOSSES_MAX = 3; // of one person: mails that fail after their call
const PENDING_MAX = 3;
const PATIENCE_MS = 15 * 60000;
const PACE_MS_MAX = 2000;
const POLL_MS = 1000;
const REFRESH_MS = 10000; // another admin may be sending too
const UNANSWERED = ['UNAVAILABLE', 'ABORTED', 'DEADLINE_EXCEEDED'];

/** @param {number} earlierCount */
const backoffMs = (earlierCount) => Math.min(1000 * 2 ** earlierCount, 60000);

/** @param {{userId?: string, email?: string}} invite */
export const recipientKey = ({ userId, email }) => userId || addressKey(email ?? '');

/**
 * @param {Client} client
 * @returns {Promise<MailedInvite[]>} those of all admins that still work
 */
export async function mailedInvites(client) {
  const invites = [];
  let pageToken = '';
  do {
    const page = await client.call('GetMailStatus', { withInvites: true, pageToken }, OPTIONS);
    invites.push(...page.invites);
    pageToken = page.nextPageToken;
  } while (pageToken);
  return invites;
}

export class InviteRun {
  #client;
  /** @type {Task[]} */
  #tasks;
  #ignored;
  #failures = 0; // these two: since the last success
  #deferrals = 0;
  #sentMs = Date.now();
  #paceMs = 0;
  #resumeMs = 0;
  #refreshedMs = 0;
  #whyStopped = '';

  /**
   * @param {Client} client
   * @param {Job[]} jobs
   * @param {MailedInvite[]} ignored earlier invites, despite which a person gets a mail
   */
  constructor(client, jobs, ignored) {
    this.#client = client;
    this.#tasks = jobs.map((job) => ({ ...job, state: 'waiting', dueMs: 0, deferrals: 0, losses: 0 }));
    this.#ignored = new Set(ignored.map(({ tokenId }) => tokenId));
  }

  /** @param {...State} states */
  tasksIn(...states) {
    return this.#tasks.filter(({ state }) => states.includes(state));
  }

  stop() {
    this.#whyStopped ||= t('Stopped.');
  }

  /**
   * @param {(activity: string) => void} onProgress
   * @returns {Promise<string>} why it has stopped early, if it has
   */
  async run(onProgress) {
    while (!this.#whyStopped && this.tasksIn('waiting', 'sending').length > 0) {
      if (this.#failures >= FAILURES_IN_A_ROW_MAX)
        return tn(
          'Stopped after {count} failure in a row.',
          'Stopped after {count} failures in a row.',
          FAILURES_IN_A_ROW_MAX,
        );
      let waitMs = POLL_MS;
      try {
        waitMs = await this.#step();
        const activity = this.tasksIn('sending').some(({ isResponseLost }) => isResponseLost)
          ? t('Waiting for a response.')
          : t('Waiting for the mail server.');
        onProgress(waitMs > this.#paceMs ? activity : '');
      } catch (/** @type {any} */ error) {
        if (!UNANSWERED.includes(error.data?.status) || error.reason === 'CLOSED') throw error;
        this.#sentMs = Date.now();
        onProgress(t('Waiting for a connection.'));
      }
      if (waitMs > 0) await sleep(Math.min(waitMs, POLL_MS));
    }
    return this.#whyStopped;
  }

  /** Returns the milliseconds until the next step. */
  async #step() {
    const pending = this.tasksIn('sending').length;
    if (Date.now() >= this.#refreshedMs + (pending > 0 ? POLL_MS : REFRESH_MS)) return this.#refresh().then(() => 0);
    const [next] = this.tasksIn('waiting').sort((a, b) => a.dueMs - b.dueMs);
    if (!next || pending >= PENDING_MAX) return POLL_MS;
    const waitMs = Math.max(next.dueMs, this.#resumeMs) - Date.now();
    if (waitMs <= 0) await this.#attempt(next);
    return waitMs;
  }

  /**
   * @param {Task} task
   * @param {State} state
   * @param {unknown} [error]
   */
  #move(task, state, error) {
    task.state = state;
    task.onState(state, error);
    if (state === 'failed' || state === 'unconfirmed') this.#failures += 1;
    if (state !== 'sent') return;
    this.#failures = 0;
    this.#deferrals = 0;
    this.#sentMs = Date.now();
    this.#paceMs = Math.floor((this.#paceMs * 7) / 8);
    this.#resumeMs = this.#sentMs + this.#paceMs;
  }

  async #refresh() {
    const rank = (/** @type {MailedInvite} */ { isSent, isPending }) => (isSent ? 2 : Number(isPending));
    const invites = (await mailedInvites(this.#client)).filter(({ tokenId }) => !this.#ignored.has(tokenId));
    const best = new Map(invites.sort((a, b) => rank(a) - rank(b)).map((invite) => [recipientKey(invite), invite]));
    for (const task of this.tasksIn('waiting', 'sending')) {
      const found = best.get(recipientKey(task.invite));
      if (found && rank(found) === 0) this.#ignored.add(found.tokenId);
      if (found?.isSent) this.#move(task, 'sent');
      else if (found?.isPending) this.#move(task, 'sending');
      else if (task.state === 'waiting') continue;
      else if (found && task.isResponseLost === false)
        this.#move(task, 'unconfirmed', new Error(t('The mail may still arrive, and its link works.')));
      else if (task.losses >= LOSSES_MAX) this.#move(task, 'failed', new Error(t('Look under Mail for the cause.')));
      else this.#move(task, 'waiting');
    }
    this.#refreshedMs = Date.now();
  }

  /** @param {Task} task */
  async #attempt(task) {
    const { userId } = task.invite;
    // A run may take hours, and the link would then reset a password.
    const isClaimed =
      userId &&
      (await this.#client.call('GetUsers', { userIds: [userId] }, OPTIONS)).users.some((user) => !user.isUnclaimed);
    if (this.#whyStopped) return;
    try {
      if (!isClaimed) await this.#client.call('CreateInvite', { ...task.invite, isMailed: true }, OPTIONS);
      this.#move(task, isClaimed ? 'has an account' : 'sent'); // not translated: a State
    } catch (error) {
      this.#noteError(task, error);
    }
  }

  /**
   * @param {Task} task
   * @param {any} error
   */
  #noteError(task, error) {
    const isUnknown = error.message.startsWith('the mail may still arrive');
    const isLost = UNANSWERED.includes(error.data?.status) && error.reason !== 'MAIL_FAILED';
    if (error.data?.retryAfterS) {
      this.#defer(task, error);
    } else if (isOfClocks(error)) {
      this.#whyStopped = explain(error);
    } else if (isLost || (isUnknown && error.message.includes('still sending'))) {
      task.losses += 1;
      task.isResponseLost = isLost; // the node may have died before it sent the mail
      this.#refreshedMs = Date.now();
      if (isLost) this.#resumeMs = this.#refreshedMs + POLL_MS;
      this.#move(task, 'sending');
    } else if (error.reason === 'TOO_MANY_TOKENS') {
      this.#whyStopped = t(
        'An admin can have 1,000 open invites. Go on when some are used, or let another admin go on.',
      );
    } else {
      this.#move(task, isUnknown ? 'unconfirmed' : 'failed', error);
    }
  }

  /**
   * One deferral may be greylisting. Several in a row mean that the relay throttles.
   * @param {Task} task
   * @param {any} error
   */
  #defer(task, error) {
    const now = Date.now();
    const askedMs = Number(error.data.retryAfterS) * 1000;
    if (Math.max(askedMs, now - this.#sentMs) >= PATIENCE_MS) {
      this.#whyStopped = t('The mail server takes no more for now. Its daily quota may be used up.');
    }
    task.dueMs = now + Math.max(askedMs, backoffMs(task.deferrals));
    task.deferrals += 1;
    this.#deferrals += 1;
    if (this.#deferrals === 2) this.#paceMs = Math.min(2 * this.#paceMs + 100, PACE_MS_MAX);
    if (this.#deferrals >= 2) this.#resumeMs = now + backoffMs(this.#deferrals - 2);
    this.#move(task, 'waiting', error);
  }
}
