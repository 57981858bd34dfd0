// SearchMessages on three nodes with logins. tests/unit/search has the query syntax and long histories.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { Conversations, base64, textOf } from '../lib/conversations.mjs';
import { beginGrpcUpload } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';

const SEARCH = 'search: {enabled: true, channels: ["team-*", general]}';

let team;
let leader;
let follower;
let reader;

const say = (channelId, text, more = {}) =>
  team.call(team.operator, 'SendMessage', { channelId, payload: base64(text), ...more });

// On a busy machine the index may need more than the 2 s that a search waits for it.
const search = (request, { node = follower, caller = reader, protocol = 'connect' } = {}) =>
  until('a complete response', async () => {
    const response = await team[protocol](node, caller, 'SearchMessages', request).catch((error) => ({ error }));
    return !response.isPartial && response.error?.outcome !== 'UNAVAILABLE NO_QUORUM' && response;
  }).then((response) => (response.error ? Promise.reject(response.error) : response));

const texts = async (...args) => (await search(...args)).hits.map(({ text }) => text);

const metric = async (node, name) =>
  valueOf(parseMetrics((await exchange(node, '/metrics', { headers: team.operator })).text), name);

async function restart(node, change) {
  await node.process.stop();
  change();
  team.cluster.startNode(node.index);
  await team.cluster.ready(node);
}

const filesWith = (dir, word) =>
  readdirSync(dir, { recursive: true }).filter((name) => {
    const path = join(dir, name);
    return statSync(path, { throwIfNoEntry: false })?.isFile() && readFileSync(path).includes(word);
  });

describe('search', () => {
  before(async () => {
    team = await (await Conversations.create({ extra: `${SEARCH}\nfiles: {quota: 1MiB}` })).start();
    leader = team.cluster.knownLeader;
    [follower] = team.cluster.followersOf(leader);
    reader = team.as('reader', 'reader');
    for (const channelId of ['general', 'team-a', 'logs'])
      await team.call(team.operator, 'CreateChannel', { channelId });
  });
  after(() => team?.destroy());

  test('every protocol finds what was just acknowledged, newest first', async () => {
    const sent = [];
    for (const protocol of ['grpc', 'connect', 'ws']) {
      sent.unshift(`Crème brûlée over ${protocol}`);
      const { sequence } = await say('general', sent[0]);
      const { hits, nextPageToken } = await search({ query: 'CREME brul*' }, { protocol });
      assert.deepEqual(
        hits.map(({ text }) => text),
        sent,
      );
      assert.deepEqual(
        [hits[0].channelId, `${hits[0].message.sequence}`, hits[0].message.authorId, nextPageToken],
        ['general', `${sequence}`, 'operator', ''],
      );
    }
  });

  test('a hit is the original message with its current text', async () => {
    const { sequence } = await say('general', 'lunch at noon');
    assert.equal(textOf((await search({ query: 'noon' })).hits[0].message), 'lunch at noon');
    await say('general', 'lunch at\0one', { kind: 'EDIT', targetSequence: sequence });
    assert.deepEqual(await texts({ query: 'noon' }), []);
    const {
      hits: [hit, ...others],
    } = await search({ query: 'lunch' });
    assert.deepEqual(
      [hit.text, hit.message.kind, hit.message.sequence, hit.message.payload, others],
      ['lunch at one', 'MESSAGE', `${sequence}`, '', []],
    );
    await say('general', '', { kind: 'DELETE', targetSequence: sequence });
    assert.deepEqual(await texts({ query: 'lunch' }), []);
  });

  test('the names of files are searched, also after an edit', async () => {
    const { json } = await exchange(leader, '/v1/files?channel=general&name=Q3_budget.pdf', {
      method: 'POST',
      headers: team.operator,
      body: 'contents',
    });
    const { sequence } = await say('general', 'draft', { fileIds: [json.fileId] });
    assert.deepEqual(await texts({ query: 'draft "q3 budget"' }), ['draft']);
    await say('general', 'final', { kind: 'EDIT', targetSequence: sequence });
    const { hits } = await search({ query: 'budget final' });
    assert.deepEqual(
      hits.map(({ message }) => message.files[0].name),
      ['Q3_budget.pdf'],
    );
    assert.deepEqual(await texts({ query: '"final q3"' }), []);
  });

  test('filters select by channel, author and time', async () => {
    await say('team-a', 'filter one', { authorId: 'ann' });
    await say('general', 'filter two', { authorId: 'bob' });
    await say('logs', 'filter three');
    assert.deepEqual((await texts({ query: 'filter' })).sort(), ['filter one', 'filter two']);
    assert.deepEqual(await texts({ query: 'filter', channelId: 'team-a' }), ['filter one']);
    assert.deepEqual(await texts({ query: 'filter', channelId: 'logs' }), []);
    const { hits } = await search({ query: 'filter', authorId: 'bob' });
    assert.deepEqual(
      hits.map(({ text }) => text),
      ['filter two'],
    );
    const time = Number(hits[0].message.timestampUnixMs);
    const within = (afterUnixMs, beforeUnixMs) => texts({ query: 'filter two', afterUnixMs, beforeUnixMs });
    assert.deepEqual(
      [await within(time - 1, time + 1), await within(time, 0), await within(0, time)],
      [['filter two'], [], []],
    );
  });

  test('matchForms finds inflections over every protocol, and names them', async () => {
    for (const text of ['two Invoices are due', 'invoiced: one invoice, no invoices'])
      await say('general', text, { authorId: 'clerk' });
    for (const protocol of ['grpc', 'connect', 'ws']) {
      const { hits, matchedForms } = await search({ query: 'invoice', matchForms: true }, { protocol });
      assert.deepEqual([hits.length, matchedForms], [2, 'invoiced invoices']);
    }
    const { hits, matchedForms } = await search({ query: 'invoice' });
    assert.deepEqual([hits.length, matchedForms], [1, undefined]);
  });

  test('excluded leaves out each word, prefix and phrase, and a minus in the query stays punctuation', async () => {
    const all = ['ship Notepad++', 'ship notepad', 'ship: run dry', 'ship, a dry run', 'ship the Drafts'];
    for (const text of all.toReversed()) await say('general', text);
    const leftOut = async (excluded, more) => {
      const found = await texts({ query: 'ship', excluded, ...more });
      return all.filter((text) => !found.includes(text));
    };
    assert.deepEqual(await leftOut('DRAFTS "dry run"'), ['ship, a dry run', 'ship the Drafts']);
    assert.deepEqual(await leftOut('dr*'), all.slice(2));
    assert.deepEqual(await leftOut('draft ...'), []);
    assert.deepEqual(await leftOut('draft', { matchForms: true }), ['ship the Drafts']);
    assert.deepEqual(await leftOut('notepad++'), ['ship Notepad++']);
    assert.deepEqual(await texts({ query: 'ship -drafts' }), ['ship the Drafts']);
    await say('general', 'ship it', {
      kind: 'EDIT',
      targetSequence: (await search({ query: 'drafts' })).hits[0].message.sequence,
    });
    assert.deepEqual(await texts({ query: 'ship', excluded: 'drafts dry notepad' }), ['ship it']);
    for (const request of [{ excluded: 'ship' }, { query: 'ship', excluded: 'x'.repeat(1025) }]) {
      assert.equal(await outcomeOf(search(request)), 'INVALID_ARGUMENT INVALID_FIELD');
    }
  });

  test('hasFile selects the messages with a file, also without a word', async () => {
    await say('general', 'final, but no file');
    assert.deepEqual(await texts({ query: 'final', hasFile: true }), ['final']);
    assert.deepEqual(await texts({ hasFile: true }), ['final']);
    assert.deepEqual(await texts({ hasFile: true, excluded: 'budget' }), []);
    assert.deepEqual(await texts({ query: 'has:file' }), []);
  });

  test('hasLink follows the current text, also without a word', async () => {
    const { sequence } = await say('general', 'wiki <HTTPS://wiki.example/a>');
    await say('general', 'wiki: http:// and ftp://x are none');
    assert.deepEqual(await texts({ query: 'wiki', hasLink: true }), ['wiki <HTTPS://wiki.example/a>']);
    await say('general', 'wiki, moved', { kind: 'EDIT', targetSequence: sequence });
    assert.deepEqual(await texts({ hasLink: true }), []);
    await say('general', '[wiki](http://b)', { kind: 'EDIT', targetSequence: sequence });
    assert.deepEqual(await texts({ hasLink: true }), ['[wiki](http://b)']);
    assert.equal((await search({ hasLink: true })).isFiltered, true);
    assert.equal((await search({ query: 'wiki' })).isFiltered, undefined);
  });

  test('hasLink finds an address that begins with www', async () => {
    for (const text of ['menu: www.example.org', 'menu www. or awww.so.cute', 'menu /var/www.old.d'])
      await say('general', text);
    assert.deepEqual(await texts({ query: 'menu', hasLink: true }), ['menu: www.example.org']);
  });

  test("every language's quotes make a phrase", async () => {
    for (const text of ['la mise en production', 'production en mise']) await say('general', text);
    for (const [open, close] of [['«\u202f', '\u00a0»'], '»«', '„“', '“”', '「」', '『』', '＂＂', '‹›'])
      for (const words of ['mise en production', 'mise\u3000en prod*'])
        assert.deepEqual(await texts({ query: open + words + close }), ['la mise en production'], open + words);
  });

  test('fileType is an extension, or image, video or audio', async () => {
    const files = [
      ['shot', 'image/png'],
      ['clip.MP4', 'application/octet-stream'],
      ['note.webm', 'audio/webm'],
      ['logs.tar.gz', 'application/gzip'],
      ['pdf', 'text/plain'],
      ['disk.image', 'text/plain'],
    ];
    for (const [name, type] of files) {
      const headers = { ...team.operator, 'content-type': type };
      const { json } = await exchange(leader, `/v1/files?channel=general&name=${name}`, {
        method: 'POST',
        headers,
        body: 'x',
      });
      await say('general', name, { fileIds: [json.fileId] });
    }
    const expected = {
      PDF: ['final'],
      '.pdf': ['final'],
      df: [],
      image: ['shot'],
      video: ['clip.MP4'],
      mp4: ['clip.MP4'],
      audio: ['note.webm'],
      gz: ['logs.tar.gz'],
      'tar.gz': ['logs.tar.gz'],
      '.': [],
    };
    for (const [fileType, hits] of Object.entries(expected))
      assert.deepEqual(await texts({ fileType }), hits, fileType);
    assert.deepEqual(await texts({ query: 'shot', fileType: 'pdf' }), []);
    assert.equal(await outcomeOf(search({ fileType: 'x'.repeat(33) })), 'INVALID_ARGUMENT INVALID_FIELD');
  });

  test('an empty query lists what an author has written where the caller may read', async () => {
    await say('general', ':-)', { authorId: 'terse' });
    await team.say('terse', await team.open('terse', ['bob']), 'private');
    assert.deepEqual(await texts({ authorId: 'terse' }), [':-)']);
    assert.deepEqual(await texts({ authorId: 'terse', channelId: 'team-a' }), []);
    assert.deepEqual(await texts({ authorId: 'terse' }, { caller: team.as('bob') }), ['private']);
  });

  test('a page token works on every node', async () => {
    const messages = Array.from({ length: 7 }, (_, i) => ({
      channelId: i % 2 ? 'general' : 'team-a',
      payload: base64(`page ${i}`),
    }));
    await team.call(team.operator, 'SendMessages', { messages });
    const pages = [];
    let pageToken = '';
    do {
      const page = await search({ query: 'page', limit: 2, pageToken }, { node: team.cluster.nodes[pages.length % 3] });
      pages.push(page.hits.map(({ text }) => text.at(-1)).join(''));
      pageToken = page.nextPageToken;
    } while (pageToken);
    assert.deepEqual(pages, ['64', '20', '53', '1']);
  });

  test('hits come only from what the caller may read now', async () => {
    const channelId = await team.open('ann', ['bob'], { history: 'SINCE_JOIN' });
    await team.say('ann', channelId, 'secret early');
    await team.by('ann', 'AddChannelMembers', { channelId, userIds: ['late'] });
    await team.say('ann', channelId, 'secret early, edited', { kind: 'EDIT', targetSequence: 1 });
    await team.say('ann', channelId, 'secret late');
    await say('general', 'no secret');
    const seenBy = (subject, role) => texts({ query: 'secret' }, { caller: team.as(subject, role) });
    const both = ['secret late', 'secret early, edited'];
    assert.deepEqual(await seenBy('bob'), both);
    assert.deepEqual(await seenBy('late'), ['secret late']);
    assert.deepEqual(await seenBy('backend', 'backend'), both);
    assert.deepEqual(await seenBy('manager', 'manager'), []);
    assert.equal((await search({ query: 'secret' }, { caller: team.as('bob') })).hits[0].channelId, channelId);
    const { hits, nextPageToken } = await search({ query: 'secret', limit: 1 });
    assert.deepEqual([hits[0].text, nextPageToken], ['no secret', '']);
    await team.by('ann', 'RemoveChannelMember', { channelId, userId: 'bob' });
    assert.deepEqual(await seenBy('bob'), []);
    const audited = await until('an audit record', () =>
      team.audit().find(({ method }) => method === 'SearchMessages'),
    );
    assert.equal(audited.subject, 'backend');
  });

  test('a named channel is refused as by ReadHistory', async () => {
    for (const [channelId, caller] of [
      ['general', team.as('nobody', 'none')],
      ['missing', reader],
    ]) {
      const outcome = await outcomeOf(search({ query: 'x', channelId }, { caller }));
      assert.notEqual(outcome, 'OK');
      assert.equal(outcome, await outcomeOf(team.connect(follower, caller, 'ReadHistory', { channelId })));
    }
  });

  test('invalid fields are refused, and no syntax is', async () => {
    const long = 'é'.repeat(512);
    for (const request of [
      {},
      { query: `${long}x` },
      { query: 'x', pageToken: 'AQ' },
      { query: 'x', pageToken: 'A'.repeat(34) },
      { query: 'x', authorId: long },
      { query: 'x', channelId: long },
    ]) {
      assert.equal(await outcomeOf(search(request)), 'INVALID_ARGUMENT INVALID_FIELD', JSON.stringify(request));
    }
    for (const query of [long, '"', '*', ' ', 'NEAR(a b) OR -x:{^', '_c0'])
      assert.deepEqual(await texts({ query }), []);
  });

  test('a missing or damaged index is rebuilt', async () => {
    const index = join(follower.dataDir, 'search/index.db');
    await say('general', 'survivor');
    await restart(follower, () => rmSync(index));
    assert.deepEqual(await texts({ query: 'survivor' }), ['survivor']);
    await restart(follower, () => {
      const data = readFileSync(index);
      const at = data.indexOf('urvivor');
      assert.ok(at > 0);
      writeFileSync(index, data.fill('x', at, at + 1));
    });
    assert.deepEqual(await texts({ query: 'survivor' }), ['survivor']);
    await follower.process.event('search_index_discarded');
    await until('no lag', async () => (await metric(follower, 'raftogram_search_lag_messages')) === 0);
    assert.equal(await metric(follower, 'raftogram_search_rebuilds_total'), 1);
    assert.ok((await metric(follower, 'raftogram_search_index_bytes')) > 0);
    assert.equal(statSync(index).mode & 0o077, 0);
  });

  test('after Compact no file has a deleted word', async () => {
    const { sequence } = await say('general', 'xylophonist');
    assert.deepEqual(await texts({ query: 'xylophonist' }), ['xylophonist']);
    await say('general', '', { kind: 'DELETE', targetSequence: sequence });
    assert.notDeepEqual(filesWith(join(follower.dataDir, 'search'), 'ylophonist'), []);
    await team.connect(follower, team.operator, 'Compact');
    assert.deepEqual(filesWith(follower.dataDir, 'ylophonist'), []);
    assert.deepEqual(await texts({ query: 'survivor' }), ['survivor']);
    assert.deepEqual(filesWith(follower.dataDir, 'ylophonist'), []);
  });

  test('a few clients cannot take all searches', async () => {
    const dir = join(follower.dataDir, 'search');
    await say('general', 'awaited');
    await restart(follower, () => {
      // without an index, every search keeps its place for 2 s
      rmSync(dir, { recursive: true });
      writeFileSync(dir, '');
    });
    const ask = (caller) => team.grpc(follower, caller, 'SearchMessages', { query: 'awaited' });
    const flood = [];
    for (const [subject, refusal] of [
      ['greedy', /OVERLOADED: this client has 64 searches/],
      ['second', /OVERLOADED/],
      ['third', /OVERLOADED/],
    ]) {
      const caller = team.as(subject, 'reader');
      const searches = Array.from({ length: 70 }, () => ask(caller));
      flood.push(...searches);
      await assert.rejects(Promise.all(searches), refusal);
    }
    assert.equal((await ask(reader)).isPartial, true);
    await Promise.allSettled(flood);
    rmSync(dir);
  });

  // This cluster has memory for more uploads than that of files.test.mjs.
  test('one client cannot take all uploads', async () => {
    const begin = (subject, size = 0) => {
      const upload = beginGrpcUpload(team.client(leader), team.as(subject, 'almighty'));
      upload.stream.write({ channelId: 'general', name: 'slow', size });
      return upload;
    };
    const complete = ({ stream, file }) => stream.end() && file;
    // Node.js may end a stream before it cancels it. Without a size, that would complete the upload.
    const flood = Array.from({ length: 64 }, () => begin('greedy', 1));
    await Promise.all(flood.map(({ stream }) => once(stream, 'metadata')));
    await assert.rejects(complete(begin('greedy')), /OVERLOADED: this client has 64 uploads/);
    await complete(begin('modest'));
    for (const { stream } of flood) stream.cancel();
    await until('a place for another upload', () => complete(begin('greedy')).catch(() => false));
  });

  test('a changed list of channels or languages takes effect at a restart', async () => {
    const configure = (section) =>
      restart(follower, () =>
        writeFileSync(follower.configPath, team.cluster.config(follower).replace(SEARCH, section)),
      );
    await say('logs', 'Häuser');
    await configure('search: {enabled: true, channels: [logs], languages: [german]}');
    assert.deepEqual(await texts({ query: 'haus', matchForms: true }), ['Häuser']);
    assert.deepEqual(await texts({ query: 'filter' }), ['filter three']);
    await configure('');
    assert.equal(await outcomeOf(search({ query: 'filter' })), 'FAILED_PRECONDITION SEARCH_DISABLED');
    assert.equal(existsSync(join(follower.dataDir, 'search')), false);
  });
});
