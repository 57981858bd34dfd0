// The time for a link preview, alone and while other people wait for a site that never responds. Prints the rounds as
// JSON.
//
//   node tests/e2e/figures/slow_site.mjs ROUNDS
import assert from 'node:assert/strict';
import { Team, bearer, outcomeOf } from '../../integration/lib/accounts.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { blackPng } from '../../integration/lib/images.mjs';
import { Site, openGraph } from '../../integration/lib/site.mjs';

const WAITING = 50; // more than a node fetches at once
const FETCHED_AT_ONCE = 8; // from one site
const SAMPLES = 15;

const [fast, slow] = [await new Site().listen(), await new Site().listen()];
const image = fast.page(blackPng(1200, 630), { 'content-type': 'image/png' });
const page = fast.page(`${openGraph({ title: 'Fast', image })}${'<p>Some text.'.repeat(5000)}`);
const team = await Team.create({ size: 1, extra: `link_previews: {allowed_hosts: ["${fast.host}", "${slow.host}"]}` });

let people = 0;
const somebody = () => bearer(team.issuer.token(`person${people++}`, ['member']));
/** @type {(who: object, url: string) => Promise<any>} */
const preview = (who, url) => team.connect(team.cluster.nodes[0], who, 'PreviewLink', { url });

async function medianMs() {
  const who = somebody();
  const times = [];
  for (let i = 0; i < SAMPLES; i++) {
    const begin = performance.now();
    assert.notEqual((await preview(who, page)).preview.image, '');
    times.push(performance.now() - begin);
  }
  return times.sort((a, b) => a - b)[SAMPLES >> 1];
}

async function medianBesideSlowSiteMs() {
  /** @type {import('node:http').ServerResponse[]} */
  const held = [];
  const url = slow.handle((_, response) => held.push(response));
  let ended = 0;
  const calls = Array.from({ length: WAITING }, () => outcomeOf(preview(somebody(), url)).then(() => (ended += 1)));
  await until('the requests', () => held.length === FETCHED_AT_ONCE && ended === WAITING - FETCHED_AT_ONCE);
  const ms = await medianMs();
  assert.equal(ended, WAITING - FETCHED_AT_ONCE, 'the slow site timed out during the measurement');
  for (const response of held) response.destroy();
  await Promise.all(calls);
  return ms;
}

try {
  await team.start();
  await team.call(team.root, 'SetLinkPreviews', { isEnabled: true });
  const rounds = [];
  for (let round = 0; round < Number(process.argv[2]); round++) {
    rounds.push(
      round % 2
        ? { besideMs: await medianBesideSlowSiteMs(), aloneMs: await medianMs() }
        : { aloneMs: await medianMs(), besideMs: await medianBesideSlowSiteMs() },
    );
  }
  console.log(JSON.stringify(rounds));
} finally {
  fast.close();
  slow.close();
  await team.destroy();
}
