// A tail: the newest entries of one conversation, without a gap. Edits, reactions and replies follow their messages, so
// it has all of those too. Tails are plain values, and these functions do not change them.
//
// A tail consists of two responses of ReadHistory with their tags: a base, and what has followed. New messages leave
// the base's tag as it is, while deletions, erasure and retention change it.
import { authorOf, isPlain } from '../lib/story.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {import('../messages/transcript.js').Summary} Summary */
/** @typedef {{messages: StoredMessage[], hasMore: boolean, tag: string}} Page a response, and its tag for a conditional read */
/**
 * @typedef {object} Tail
 * @property {string} channelId
 * @property {number} openedMs 0: it is only kept because it was unread
 * @property {number} [presumedUpTo] set while it presumes what live edits have done, and is to be read again
 * @property {Page} base
 * @property {Page} rest what has followed, so that a new message does not change the tag of `base`
 * @property {{threads: Summary[], tag: string}} summaries
 * @property {Array<{root: number, pages: Page[]}>} threads those opened last. One that began before `base` has three
 *   pages: its root, its replies, and their edits and reactions.
 */

export const ENTRIES = 200; // of each page
const TAIL_UNITS_MAX = 512 * 1024; // UTF-16 units of JSON

/** @type {Page} */
export const NO_PAGE = { messages: [], hasMore: false, tag: '' };

/** @type {(channelId: string) => Tail} */
export const emptyTail = (channelId) => ({
  channelId,
  openedMs: 0,
  base: NO_PAGE,
  rest: NO_PAGE,
  summaries: { threads: [], tag: '' },
  threads: [],
});

/** @param {Tail} tail */
export const entriesOf = ({ base, rest }) => [...base.messages, ...rest.messages];

/** @param {Tail} tail */
export const firstOf = ({ base, rest }) => Number((base.messages[0] ?? rest.messages[0])?.sequence ?? 1);

/** @param {Tail} tail */
export const lastOf = ({ base, rest }) => Number((rest.messages.at(-1) ?? base.messages.at(-1))?.sequence ?? 0);

/**
 * With those of older threads, in order.
 * @param {Tail} tail
 */
export function allOf(tail) {
  const older = tail.threads
    .flatMap(({ pages }) => pages.flatMap(({ messages }) => messages))
    .filter(({ sequence }) => Number(sequence) < firstOf(tail));
  return [...older.sort((a, b) => Number(a.sequence) - Number(b.sequence)), ...entriesOf(tail)];
}

/** @param {Tail} tail */
export const rootsOf = (tail) => [
  ...new Set(
    allOf(tail)
      .map(({ threadSequence }) => Number(threadSequence))
      .filter(Boolean),
  ),
];

/**
 * Whether the tail has what comes directly before a sequence.
 * @type {(tail: Tail, sequence: number) => boolean}
 */
export const leadsTo = (tail, sequence) =>
  (sequence > firstOf(tail) || !tail.base.hasMore) && sequence <= lastOf(tail) + 1;

/**
 * Whether a fresh tail accounts for every message of a kept one, and follows it without a gap.
 * @type {(fresh: Tail, kept: Tail) => boolean}
 */
export function continues(fresh, kept) {
  if (lastOf(fresh) < lastOf(kept)) return false;
  return fresh.base.hasMore ? kept.base.hasMore && firstOf(fresh) <= firstOf(kept) : firstOf(fresh) <= lastOf(kept) + 1;
}

/**
 * Makes one page of the newest entries.
 * @type {(tail: Tail, count?: number) => Tail}
 */
export function rebased(tail, count = ENTRIES) {
  const entries = entriesOf(tail);
  return {
    ...tail,
    base: { messages: entries.slice(-count), hasMore: tail.base.hasMore || entries.length > count, tag: '' },
    rest: NO_PAGE,
  };
}

/**
 * Null if not even one entry fits.
 * @type {(tail: Tail) => Tail | null}
 */
export function fitted(tail) {
  if (JSON.stringify(tail).length <= TAIL_UNITS_MAX) return tail;
  if (tail.threads.length > 0) return fitted({ ...tail, threads: tail.threads.slice(1) });
  const count = entriesOf(tail).length >> 1;
  return count > 0 ? fitted(rebased(tail, count)) : null;
}

/** @type {(message: StoredMessage) => StoredMessage} */
const erased = (message) => ({
  ...message,
  isDeleted: true,
  text: '',
  payload: undefined,
  layout: undefined,
  files: [],
  buttons: undefined,
  interaction: undefined,
  linkPreviews: undefined,
});

/**
 * A page that changes loses its tag. Returns the same tail if nothing changes.
 * @type {(tail: Tail, change: (message: StoredMessage) => StoredMessage) => Tail}
 */
function mapped(tail, change) {
  let hasChanged = false;
  /** @type {(page: Page) => Page} */
  const mapPage = (page) => {
    const messages = page.messages.map((message) => (message.isDeleted ? message : change(message)));
    if (messages.every((message, i) => message === page.messages[i])) return page;
    hasChanged = true;
    return { ...page, tag: '', messages };
  };
  const threads = tail.threads.map(({ root, pages }) => ({ root, pages: pages.map(mapPage) }));
  const [base, rest] = [tail.base, tail.rest].map(mapPage);
  return hasChanged ? { ...tail, base, rest, threads } : tail;
}

/**
 * Erases the edits and reactions of messages that retention or a purge has removed.
 * @type {(tail: Tail, firstSequence: number) => Tail}
 */
export const withoutOrphans = (tail, firstSequence) =>
  mapped(tail, (message) =>
    (message.kind === 'EDIT' || message.kind === 'REACTION') && Number(message.targetSequence) < firstSequence
      ? erased(message)
      : message,
  );

/**
 * An edit does not say whether it has destroyed the earlier texts. An author's own is taken to have done so, until the
 * next read tells. Returns the last such edit of each message.
 * @type {(tail: Tail, messages: StoredMessage[]) => Map<string, StoredMessage>}
 */
function rewritesIn(tail, messages) {
  const edits = messages.filter(({ kind, isDeleted, isStreamEnd }) => kind === 'EDIT' && !isDeleted && !isStreamEnd);
  const all = edits.length > 0 ? allOf(tail) : [];
  const isOwn = (/** @type {StoredMessage} */ edit) =>
    authorOf(all.find(({ sequence }) => sequence === edit.targetSequence) ?? edit) === authorOf(edit);
  return new Map(edits.filter(isOwn).map((edit) => [edit.targetSequence, edit]));
}

/** @type {(message: StoredMessage, edit: StoredMessage | undefined) => StoredMessage} */
function rewritten(message, edit) {
  if (!edit || Number(message.sequence) >= Number(edit.sequence)) return message;
  if (message.kind === 'EDIT') return erased(message);
  const { text, payload, mentioned, buttons, layout, linkPreviews } = edit;
  const isUnchanged = Boolean(layout) && text === message.text; // an app has changed its metadata, which gets no mark
  const isRewritten = message.isRewritten || !isUnchanged;
  return { ...message, text, payload, mentioned, buttons, layout, linkPreviews, isRewritten };
}

/**
 * Appends those live messages that follow the tail. What they delete or replace loses its content, as it does in the
 * cluster.
 * @type {(tail: Tail, messages: StoredMessage[]) => Tail}
 */
export function extended(tail, messages) {
  const start = messages.findIndex(({ sequence }) => Number(sequence) === lastOf(tail) + 1);
  if (start < 0) return tail;
  const deleted = new Set(messages.filter(({ kind }) => kind === 'DELETE').map(({ targetSequence }) => targetSequence));
  const rest = { ...NO_PAGE, messages: [...tail.rest.messages, ...messages.slice(start)] };
  const edits = rewritesIn({ ...tail, rest }, messages.slice(start));
  const next = mapped(
    { ...tail, rest, ...(edits.size > 0 && { presumedUpTo: lastOf({ ...tail, rest }) }) },
    (message) => {
      const subject = message.kind === 'EDIT' ? message.targetSequence : message.sequence;
      return deleted.has(message.sequence) || deleted.has(subject)
        ? erased(message)
        : rewritten(message, edits.get(subject));
    },
  );
  return rest.messages.length > ENTRIES ? rebased(next) : next;
}

/** @type {(messages: StoredMessage[], limit: number) => {messages: StoredMessage[], hasMore: boolean}} */
const pageOf = (messages, limit) => ({ messages: messages.slice(0, limit), hasMore: messages.length > limit });

/** @type {(tail: Tail, root: number) => boolean} Its first message may be gone. */
const isThreadKept = (tail, root) =>
  (!tail.base.hasMore && root < firstOf(tail)) ||
  tail.threads.some((thread) => thread.root === root && thread.pages.length > 0);

/**
 * `isKept`: the response is from a tail. `isEdge`: that has no earlier messages.
 * @type {(tail: Tail, params: any) => object | undefined}
 */
function readHistory(tail, { beforeSequence, afterSequence, limit }) {
  const [before, after, entries] = [Number(beforeSequence), Number(afterSequence), entriesOf(tail)];
  if (after < lastOf(tail) && leadsTo(tail, after + 2))
    return {
      ...pageOf(
        entries.filter(({ sequence }) => Number(sequence) > after),
        limit,
      ),
      isKept: true,
    };
  if (!leadsTo(tail, before)) {
    const messages = limit === 1 ? allOf(tail).filter(({ sequence }) => Number(sequence) === before - 1) : [];
    return messages.length > 0 || (limit === 1 && isThreadKept(tail, before - 1))
      ? { messages, hasMore: true }
      : undefined;
  }
  const earlier = entries.filter(({ sequence }) => Number(sequence) < before);
  return {
    messages: earlier.slice(-limit),
    hasMore: earlier.length > limit || tail.base.hasMore,
    isKept: true,
    isEdge: earlier.length <= limit,
  };
}

/**
 * The cluster's response to a read, as of the tail's end. Undefined if the tail cannot tell.
 * @type {(tail: Tail, method: string, params: any) => object | undefined}
 */
export function respond(tail, method, params) {
  if (method === 'ReadHistory') return readHistory(tail, params);
  const all = allOf(tail);
  const kept = new Set(all.map(({ sequence }) => sequence));
  /** @type {string[]} */
  const targets = params.targetSequences ?? params.rootSequences ?? [params.rootSequence];
  if (!targets.every((target) => kept.has(target) || isThreadKept(tail, Number(target)))) return undefined;
  if (method === 'GetThreads')
    return { threads: tail.summaries.threads.filter(({ rootSequence }) => targets.includes(rootSequence)) };
  const about = all.filter(({ targetSequence, isDeleted }) => targets.includes(targetSequence) && !isDeleted);
  if (method === 'ReadRelated')
    return pageOf(
      about.filter((message) => !isPlain(message)),
      Infinity,
    );
  // Of a long thread, the middle may be missing.
  const cut = tail.threads.find(({ root, pages }) => targets.includes(String(root)) && pages[1]?.hasMore)?.pages[1];
  const [after, end] = [Number(params.afterSequence), Number(cut?.messages.at(-1)?.sequence ?? lastOf(tail))];
  if (cut && after >= end) return undefined;
  const replies =
    method === 'ReadThread' ? all.filter(({ threadSequence }) => threadSequence === params.rootSequence) : about;
  const { messages, hasMore } = pageOf(
    replies.filter((reply) => isPlain(reply) && Number(reply.sequence) > after && Number(reply.sequence) <= end),
    params.limit,
  );
  return { messages, hasMore: hasMore || Boolean(cut), scannedSequence: hasMore ? messages.at(-1)?.sequence : end };
}
