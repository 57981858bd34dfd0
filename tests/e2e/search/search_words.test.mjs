// How the web UI reads a query and marks its words, without a browser.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { connect } from '../../../web/raftogram.js';
import { matchesIn, phrasesOf } from '../../../web/search/search_marks.js';
import { parseQuery, QueryError, timeBounds } from '../../../web/search/search_query.js';
import { Shipped } from '../lib/shipped.mjs';

process.env.TZ = 'Europe/Berlin';

// A query, and a text with its expected marks.
const MARKED = [
  ['cafe', '[Café], [CAFE] and [cafe\u0301], not cafes'],
  ['STRASSE lodz', 'die [Straße] in [Łódź]'],
  ['coeur ÆRØ', 'le [Cœur], [coeur] and [Aero]'],
  ['οδος istanbul', '[ΟΔΌΣ] [İstanbul]'],
  ['file', 'a [ﬁle] and a [ｆｉｌｅ], no profile'],
  ['depl*', '[deploy], [Deployment], redeploy'],
  ['"new rel*"', 'new cars, a [new release], a release'],
  ['"to be"', '[to, be] or be to'],
  ['"be to', 'unpaired: [to] [be]'],
  ['foo-bar', 'bar_foo, [foo_bar]'],
  ['10.0.1.2', '10.0.2.1 or [10.0.1.2]'],
  ['1.2 v3', 'dev1.2, v[1.2] or [V3].0'],
  ['c++', 'plan C, C# or [C++]17'],
  ['C# f', '[c#], [Ｃ＃], c#top, F# and [F]'],
  ['clang++ notepad', 'clang, [clang++] and [Notepad]++'],
  ['123 کتاب علی', '[١٢٣] [۱۲۳] [كتاب] [على]'],
  ['ភាសា', 'ស្រលាញ់[ភាសា]ខ្មែរ'],
  ['ພາສາ', 'ຮັກ[ພາສາ]ລາວ'],
  ['ဘာသာ', 'မြန်မာ[ဘာသာ]စကား'],
  ['東京', '[東京]都と京東'],
  ['iphone 新し', '[新し]い[iPhone]を'],
  ['データ', 'テータと[ﾃﾞｰﾀ]ベース'],
  ['회의', '오늘 [회의]는'],
  ['ภาษา', 'เรียน[ภาษา]ไทย'],
  ['كتب', '[كَتَبَ] مكتب'],
  ['हिंदी', '[हिंदी] हिंद'],
  ['🎉', 'done[🎉]now'],
  ['a.*(b', '[a] <[b]> ab'],
];

let cluster;
let client;

before(async () => {
  cluster = await Shipped.start({ size: 1 });
  client = connect(cluster.nodes[0].http, { WebSocket });
  await client.call('CreateChannel', { channelId: 'words' }, { retry: true });
});
after(async () => {
  client?.close();
  await cluster?.destroy();
});

const unmarked = (text) => text.replace(/[[\]]/g, '');

test('the words of a query are marked', () => {
  for (const [query, expected] of MARKED) {
    const marked = matchesIn(unmarked(expected), phrasesOf(query)).reduceRight(
      (text, [start, end]) => `${text.slice(0, start)}[${text.slice(start, end)}]${text.slice(end)}`,
      unmarked(expected),
    );
    assert.equal(marked, expected);
  }
});

test('a text has marks for all parts of a query exactly if a node finds it', async () => {
  const texts = [...new Set(MARKED.flatMap(([, text]) => [unmarked(text), ...text.split(/[[\]]/)]))].filter((text) =>
    text.trim(),
  );
  await Promise.all(texts.map((text) => client.send({ channelId: 'words', text })));
  for (const [query] of MARKED) {
    const { hits } = await client.call('SearchMessages', { query });
    const expected = texts.filter((text) => phrasesOf(query).every((phrase) => matchesIn(text, [phrase]).length > 0));
    assert.deepEqual(hits.map(({ text }) => text).sort(), expected.sort(), query);
  }
});

test('filters are taken out of a query, except within a phrase or a word', () => {
  assert.deepEqual(parseQuery('From:@ann plan in:"Big launch"'), { from: '@ann', in: 'Big launch', query: 'plan' });
  assert.deepEqual(parseQuery('“log in:now” login:x "to:bob"'), { query: '"log in:now" login:x "to:bob"' });
  assert.deepEqual(parseQuery('from: ann plan in：ops'), { from: 'ann', in: 'ops', query: 'plan' });
  for (const typed of ['x in:a in:b', 'x from:', 'x from:""', 'x from: in:ops', 'x to:bob'])
    assert.throws(() => parseQuery(typed), QueryError, typed);
});

test('a minus before a word or a phrase excludes it, and has: knows files and links', () => {
  assert.deepEqual(parseQuery('has:link type:pdf has:file'), { query: '', link: 'link', type: 'pdf', has: 'file' });
  assert.deepEqual(parseQuery('-a* plan -“b c” HAS:file'), { query: 'plan', excluded: 'a* "b c"', has: 'file' });
  for (const query of ['PROJ-12 --force - x', '"a -b has:file"']) assert.deepEqual(parseQuery(query), { query });
  assert.deepEqual(parseQuery('error type: timeout'), { query: 'error type: timeout' });
  for (const typed of ['x has:star', 'type:a type:b', 'x -from:ann', 'x -has:file'])
    assert.throws(() => parseQuery(typed), QueryError);
});

test('dates are local days, also when the clocks change', () => {
  const day = {
    afterUnixMs: Date.parse('2025-03-30T00:00+01:00') - 1,
    beforeUnixMs: Date.parse('2025-03-31T00:00+02:00'),
  };
  assert.deepEqual(timeBounds({ on: '2025-03-30' }), day);
  assert.deepEqual(timeBounds({ after: '2025-03-29', before: '2025-03-31' }), day);
  assert.deepEqual(timeBounds({ since: '2025-03-30', until: '2025-03-30', after: '2020-01-01' }), day);
  assert.deepEqual(timeBounds({ on: 'yesterday' }, new Date('2025-03-31T12:00')), day);
  assert.deepEqual(timeBounds({}), { afterUnixMs: 0, beforeUnixMs: 0 });
  for (const days of [{ on: '2025-02-30' }, { on: 'soon' }, { after: '2025-01-01', before: '2025-01-02' }]) {
    assert.throws(() => timeBounds(days), QueryError);
  }
});

test('quotes, spaces and dates may be those of any language', () => {
  assert.deepEqual(parseQuery('«\u00a0in:x y\u00a0» from\u202f: «\u00a0Ann B\u00a0»\u3000-「a b」\u3000in：＃ops'), {
    query: '" in:x y "',
    from: 'Ann B',
    excluded: '"a b"',
    in: '#ops',
  });
  for (const on of ['２０２５－０３－３０', '2025/3/30', '2025年3月30日', '30.03.2025', '٢٠٢٥-٠٣-٣٠'])
    assert.deepEqual(timeBounds({ on }), timeBounds({ on: '2025-03-30' }), on);
  assert.throws(() => timeBounds({ on: '3/4/2025' }), QueryError);
});
