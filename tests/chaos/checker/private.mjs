// Checks that nobody wrote or received a message of a private channel outside their membership. The JOINED and LEFT
// messages in the owner's history say who was a member when.
//
// channel: {owner, isSinceJoin, adds: [{person, call}], sends: [{text, outcome, sequence}], runs}
// A run is one read or one subscription: {person, where, at, known, messages}. `at` is when its first message came.
// `known` is a sequence that was committed before a read began. A message is {sequence, kind, author, text}.

const isSame = (a, b) => a?.sequence === b.sequence && a.kind === b.kind && a.author === b.author && a.text === b.text;

// Returns each person's memberships, as [{joined, left}].
function replay(channel, history, report) {
  const spans = new Map([[channel.owner, [{ joined: 0, left: Infinity }]]]);
  const isMember = (person) => spans.get(person)?.at(-1).left === Infinity;
  for (const { sequence, kind, author, text } of history) {
    if (!isMember(author)) report('written by an outsider', `${author} wrote ${sequence}`);
    if (kind !== 'JOINED' && kind !== 'LEFT') continue;
    if (isMember(text) !== (kind === 'LEFT'))
      report('members', `${sequence} is a ${kind} of ${text} that changes nothing`);
    else if (kind === 'LEFT') spans.get(text).at(-1).left = sequence;
    else spans.set(text, [...(spans.get(text) ?? []), { joined: sequence, left: Infinity }]);
  }
  return spans;
}

function checkSends(channel, history, report) {
  const stored = new Map();
  for (const { sequence, text } of history.filter(({ kind }) => kind === 'MESSAGE')) {
    if (stored.has(text)) report('twice', `${text} is ${stored.get(text)} and ${sequence}`);
    stored.set(text, sequence);
  }
  for (const { text, outcome, sequence } of channel.sends) {
    if (outcome === 'ok' && stored.get(text) !== sequence) report('lost', `${text} is not at ${sequence}`);
    if (outcome === 'refused' && stored.has(text)) report('refused but there', `${text} is ${stored.get(text)}`);
  }
}

// One membership must cover the whole run. The n-th cannot begin before the n-th call that adds the person.
function checkRun(channel, run, spans, history, report) {
  const [first, last] = [run.messages[0].sequence, run.messages.at(-1).sequence];
  const begun = channel.adds.filter(({ person, call }) => person === run.person && call < run.at).length;
  const covers = ({ joined, left }) =>
    last <= left && (run.known ?? 0) < left && (!channel.isSinceJoin || first >= joined);
  if (!spans.slice(0, begun).some(covers)) {
    report('received by an outsider', `${run.person} got ${first} to ${last} from ${run.where}`);
  }
  const wrong = run.messages.find((message, i) => !isSame(history[first + i - 1], message));
  if (wrong) report('differs', `${run.person} got ${JSON.stringify(wrong)} from ${run.where}`);
}

// finals: [{where, messages}], the owner's history on each node, read one after the other.
export function checkPrivate(channel, finals, report) {
  const history = finals.at(-1).messages;
  for (const { where, messages } of finals) {
    const wrong = messages.find((message, i) => message.sequence !== i + 1 || !isSame(history[i], message));
    if (wrong) report('differs', `${where} has ${JSON.stringify(wrong)}`);
  }
  const spans = replay(channel, history, report);
  checkSends(channel, history, report);
  for (const run of channel.runs.filter(({ messages }) => messages.length > 0)) {
    checkRun(channel, run, spans.get(run.person) ?? [], history, report);
  }
}
