// Random messages in Slack's format, each with what Slack shows of it. That is a list of runs: a text, with `link`,
// `mention`, `channel`, `code`, `quote`, `bold`, `italic` and `strike` where they hold.

const WORDS = [
  'a',
  'word',
  'Zoë',
  '漢字',
  'を確認',
  'иван',
  'مرحبا',
  '42',
  '🎉',
  '，',
  '.',
  ',',
  '!',
  '?',
  '(',
  ')',
  '[',
  ']',
  '"',
  "'",
  '-',
  '+',
  '/',
  '|',
  ':',
  '&',
  '<',
  '>',
  ' ',
  ' ',
  ' ',
];
// These mean nothing to Slack, wherever they stand.
const FOREIGN = ['# ', '+ ', '1) ', '\\', 'C:\\', '&lt;', 'snake_case'];
const MARKDOWN = ['- ', '1. ', '## ', '\n| a | b |\n|---|---|\n', '---'];
const MARKS = [
  '*',
  '**',
  '***',
  '_',
  '__',
  '~',
  '~~',
  '~~~',
  '`',
  '``',
  '```',
  '*a*',
  '_b_',
  '> ',
  '* ',
  '2 * 3',
  '@ann',
  '＠bob',
  '@here',
  '#lobby',
  ':tada:',
  '/me ',
  '¯\\_(ツ)_/¯',
  '*.o',
  '\u00a0',
  '\u3000',
  '    ',
  '\t',
  '\n',
  '\n',
];
const PATHS = [
  '',
  '/',
  '/plan',
  '/d/1AbC_',
  "/Moore's_law",
  '/a_(b)',
  '/a)',
  '/(a',
  "/#/find?_g=(time:(from:now-7d))&index='web'",
  '/*a*/_b_',
  '/東京、大阪',
  '/a.',
  '/?a[]=1&b=~c',
  '/@ann',
  '/:tada:/',
];

// What needs nothing else: its element, its form in mrkdwn, and what is shown.
const TOKENS = [
  [{ type: 'emoji', name: 'tada' }, ' :tada: ', { text: '🎉' }],
  [{ type: 'emoji', name: 'wave', skin_tone: 2 }, ' :wave::skin-tone-2: ', { text: '👋🏻' }],
  [
    { type: 'date', timestamp: 0, format: '{date}', fallback: '1. *Jan*' },
    '<!date^0^{date}|1. *Jan*>',
    { text: '1. *Jan*' },
  ],
  [
    { type: 'link', url: 'mailto:bo_@b.example', text: 'bo_@b.example' },
    ' <mailto:bo_@b.example|bo_@b.example> ',
    { text: 'bo_@b.example' },
  ],
  [{ type: 'usergroup', usergroup_id: 'S01' }, '<!subteam^S01>', { text: '@S01' }],
];

const escaped = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** @returns {{message: object, runs: object[], mentions: string[]}} */
export function randomMessage(seed, { isHook, idOf, lobbyId }) {
  let state = seed;
  const below = (count) => {
    // mulberry32
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % count;
  };
  const pick = (list) => list[below(list.length)];
  const some = (make, max = 3) => Array.from({ length: 1 + below(max) }, make);
  const address = () => `https://a.example${pick(PATHS)}`;
  const words = (...lists) => some(() => pick(pick([WORDS, ...lists])), 4).join('');
  const anyText = () => words(FOREIGN, MARKDOWN, MARKS, MARKS);
  // A label that looks like another address is shown beside the real one, so none begins like "a.b/".
  const oneLine = (text) =>
    `${text.replaceAll('\n', ' ').replace(/(\.\S*?)\//, '$1 /')}${pick(['a', '漢'])}${below(2) ? '' : pick(['\\', ']', '*', '_', '`'])}`;
  const runs = [];
  const mentions = new Set();
  const name = (person, place) => {
    if (!place.isForeign) mentions.add(person);
    runs.push({ ...place, text: `@${person}`, mention: !place.quote && person });
  };

  const tokens = [
    ...TOKENS,
    [{ type: 'channel', channel_id: lobbyId }, `<#${lobbyId}>`, { text: '#lobby', channel: 'lobby' }],
  ];

  function element(place) {
    const style = Object.fromEntries(
      ['bold', 'italic', 'strike'].filter(() => below(4) === 0).map((key) => [key, true]),
    );
    const show = (text, more) => runs.push({ ...place, ...style, text, ...more });
    if (below(8) === 0) {
      const [token, , run] = pick(tokens);
      show(run.text, run);
      return { ...token, style };
    }
    const [url, person] = [address(), pick(['ann', 'bob'])];
    const kind = below(10);
    const text = place.isItem || kind < 3 ? oneLine(anyText()) : anyText();
    if (kind === 0) show(text, { link: url });
    else if (kind === 1) show(text, { code: true });
    else if (kind === 2) show(url, { link: url });
    else if (kind === 3) name(person, { ...place, ...style });
    else if (kind === 4)
      ['[x](', 'https://b.example/c', ')'].forEach((piece, i) => show(piece, i === 1 && { link: piece }));
    else show(text);
    return (
      [
        { type: 'link', url, text, style },
        { type: 'text', text, style: { ...style, code: true } },
        { type: 'link', url, style },
        { type: 'user', user_id: idOf(person), style },
        { type: 'text', text: '[x](https://b.example/c)', style },
      ][kind] ?? { type: 'text', text, style }
    );
  }

  const section = (place, type = 'rich_text_section') => ({ type, elements: some(() => element(place), 5) });
  function part(place) {
    const kind = below(6);
    if (kind === 0) return section({ ...place, quote: true }, 'rich_text_quote');
    if (kind === 1)
      return {
        type: 'rich_text_list',
        style: pick(['bullet', 'ordered']),
        indent: below(3),
        elements: some(() => section({ ...place, isItem: true })),
      };
    if (kind > 2) return section(place);
    const text = `${anyText()}a`;
    runs.push({ ...place, text, code: true });
    return { type: 'rich_text_preformatted', elements: [{ type: 'text', text }] };
  }
  const blocks = (place) => [{ type: 'rich_text', elements: some(() => part(place)) }];

  // Outside blocks, a hook's sender may mean Markdown.
  function mrkdwn(place, mayBeMarkdown = isHook) {
    // A star would end the bold text, or pair with its marks.
    const hasBold = below(2) === 0;
    const plain = () =>
      words(hasBold ? FOREIGN : [...FOREIGN, '2 * 3'], ...(mayBeMarkdown ? [] : [MARKDOWN])).replaceAll(
        /^(?=[>\\ ]|$)/gm,
        'a',
      );
    const piece = (inner) => {
      const show = (text, more) => runs.push({ ...inner, text, ...more });
      if (below(8) === 0) {
        const [, token, run] = pick(tokens);
        show(run.text, run);
        return token;
      }
      const [url, person, text, kind] = [address(), pick(['ann', 'bob']), plain(), below(7)];
      const label = `a ${text.replaceAll('\n', ' ')}a`;
      if (kind === 0) show(label, { link: url });
      else if (kind === 1) show(label, { code: true });
      else if (kind === 2) show(url, { link: url });
      else if (kind === 3) name(person, inner);
      else show(inner.isInline ? label : text);
      return (
        [`<${escaped(url)}|${escaped(label)}>`, ` \`${escaped(label)}\` `, `<${escaped(url)}>`, `<@${idOf(person)}>`][
          kind
        ] ?? escaped(inner.isInline ? label : text)
      );
    };
    const marked = (inner) => {
      const [style, mark] = pick([hasBold ? ['bold', '*'] : [], ['italic', '_'], ['strike', '~'], []]);
      return mark ? ` ${mark}${piece({ ...inner, [style]: true, isInline: true }).trim()}${mark} ` : piece(inner);
    };
    const line = () =>
      below(4) ? some(() => marked(place), 5).join('') : `&gt; ${marked({ ...place, quote: true, isInline: true })}`;
    const block = () => {
      const text = `(${plain()}*a* _b_`;
      runs.push({ ...place, text, code: true });
      return `\`\`\`${escaped(text)}\`\`\``;
    };
    return some(() => (below(8) ? line() : block())).join('\n');
  }

  function shared() {
    const [url, author] = ['https://acme.slack.example/archives/C9/p1700000000000100', oneLine(anyText())];
    const place = { quote: true, isForeign: true };
    runs.push({ ...place, text: author, link: url, bold: true });
    const body = pick([
      () => ({ text: mrkdwn(place) }),
      () => ({ text: 'the same', blocks: blocks(place) }),
      () => ({ text: 'the same', message_blocks: [{ message: { blocks: blocks(place) } }] }),
    ])();
    return {
      [pick(['is_share', 'is_msg_unfurl'])]: true,
      from_url: url,
      author_name: author,
      fallback: 'again',
      footer: 'Slack Conversation',
      ...body,
    };
  }

  function preview() {
    const [url, title, text] = [
      address(),
      ...[0, 1].map(() =>
        oneLine(
          words(
            FOREIGN,
            MARKDOWN,
            MARKS.filter((mark) => !/[@＠:#]/.test(mark)),
          ),
        ),
      ),
    ];
    runs.push({ quote: true, text: title, link: url, bold: true }, { quote: true, text });
    return { from_url: url, title: escaped(title), title_link: url, text: escaped(text), fallback: 'again' };
  }

  const message = pick([
    () => ({ text: mrkdwn({}) }),
    () => ({ blocks: [{ type: 'section', text: { type: 'mrkdwn', text: mrkdwn({}, false) } }] }),
    ...Array(4).fill(() => ({ text: 'the same', blocks: blocks({}) })),
  ])();
  if (below(3) === 0) message.attachments = some(() => pick([shared, preview])(), 2);
  return { message, runs, mentions: [...mentions].sort() };
}
