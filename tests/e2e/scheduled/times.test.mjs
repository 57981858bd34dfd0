// Time zones and the words of /remind, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readReminder } from '../../../web/scheduled/remind_words.js';
import { instantsOf, presetsAt } from '../../../web/scheduled/zoned_time.js';

const BERLIN = 'Europe/Berlin';
const at = (utc) => Date.parse(`2027-${utc}Z`);
const SATURDAY = at('03-27T11:00'); // the clocks go forward in the next night

test('tomorrow morning is at 9 across a change of the clocks, and at 1 a.m. it is this morning', () => {
  assert.deepEqual(presetsAt(SATURDAY, BERLIN)[2], ['Tomorrow morning', at('03-28T07:00')]);
  assert.deepEqual(presetsAt(at('03-27T00:00'), BERLIN)[2], ['This morning', at('03-27T08:00')]);
});

test('a skipped time moves forward, and a repeated one has two instants', () => {
  assert.deepEqual(instantsOf(at('03-28T02:30'), BERLIN), { instants: [at('03-28T01:30')], isSkipped: true });
  assert.deepEqual(instantsOf(at('10-31T02:30'), BERLIN).instants, [at('10-31T00:30'), at('10-31T01:30')]);
  assert.deepEqual(instantsOf(at('04-04T01:45'), 'Australia/Lord_Howe').instants, [
    at('04-03T14:45'),
    at('04-03T15:15'),
  ]);
});

test('/remind reads a time before or after its text', () => {
  for (const [words, utc] of Object.entries({
    'in 20 minutes': '03-27T11:20',
    'in an hour': '03-27T12:00',
    'in 2d': '03-29T10:00',
    'Tomorrow at 9': '03-28T07:00',
    tomorrow: '03-28T07:00',
    'friday 3pm': '04-02T13:00',
    'at 15:30': '03-27T14:30',
    'at 12pm on Monday': '03-29T10:00',
    'monday at noon': '03-29T10:00',
    'fri at 3pm': '04-02T13:00',
    'in 1 hour 30 minutes': '03-27T12:30',
    'in two hours': '03-27T13:00',
    'in 24 hours': '03-28T11:00',
    '20 April at 3pm': '04-20T13:00',
    'on April 20': '04-20T07:00',
    '2027-04-03 15:00': '04-03T13:00',
    'tomorrow at 07:30': '03-28T05:30',
  })) {
    for (const rest of [`me ${words} to call Ann`, `me to call Ann ${words}`, `${words}: call Ann`]) {
      assert.deepEqual(
        readReminder(rest, SATURDAY, [BERLIN]),
        { text: 'call Ann', unixMs: at(utc), isSure: true },
        rest,
      );
    }
  }
});

test('/remind is not sure of what has two readings, and keeps the text', () => {
  const check = (rest, nowMs = SATURDAY, zones = [BERLIN]) => {
    const { isSure, text } = readReminder(rest, nowMs, zones);
    assert.deepEqual([isSure, text.includes('call')], [false, true], rest);
  };
  for (const words of [
    '',
    'at 3',
    'at 9',
    'at 25:00',
    'saturday 3pm',
    'next friday',
    'every other monday',
    'every 2 weeks',
    'every month',
    'every day at 3',
    'every day at 25:00',
    'every monday until May',
    'every day at 9 UTC',
    'every day except on sundays',
    'the first monday of every month',
    'every month on the 32nd',
    'tomorrow at 2:30am',
    'tomorrow at 9 EST',
    'friday 12am',
    'tomorrow evening',
    'in 0 minutes',
    'in 99 weeks',
    'in 2 months',
    'on 3/4 at 3pm',
    'on Christmas at 3pm',
    'on the 30th at 3pm',
    'payday at 3pm',
    '20 Aprl at 3pm',
    'second friday at 3pm',
    'on 3.4. at 3pm',
    '20 March at 3pm',
    'yesterday at 3pm',
    'Monday 20 April',
    'in April',
    'tomorrow 3-4pm',
    'monday or tuesday',
    'for 2 hours',
    'in a few hours',
    'next week',
    'tonight',
    'today',
    'room 12 friday',
    'friday 15',
    'the day after tomorrow',
    'غدا',
  ]) {
    check(`me ${words} to call`);
    check(`me to call ${words}`);
  }
  for (const rest of [
    '@bob to call tomorrow',
    'me tomorrow to call at 3pm',
    'me at 3pm to call on Monday',
    'me at 3pm to call on March 30',
    'me to call before 3pm',
    'me to call extension 5 tomorrow',
  ])
    check(rest);
  check('me tomorrow at 9 to call', at('03-27T00:00'));
  check('me tomorrow at 9 to call', SATURDAY, [BERLIN, 'Asia/Tokyo']);
});

test('/remind suggests the likelier reading', () => {
  for (const [rest, text, utc] of [
    ['me to call at 3', 'call', '03-27T14:00'],
    ['me tomorrow to call at 3pm', 'tomorrow to call at 3pm', '03-28T13:00'],
    ['me in 2 months to call', 'call', '05-27T10:00'],
    ['me to call monday at 9 UTC', 'call', '03-29T09:00'],
  ])
    assert.deepEqual(readReminder(rest, SATURDAY, [BERLIN]), { text, unixMs: at(utc), isSure: false }, rest);
});

test('/remind reads the language of the UI beside English', () => {
  const read = (tag, rest) => readReminder(rest, SATURDAY, [BERLIN], tag);
  for (const [tag, rest, repeated] of [
    ['de', 'mich am 20. April um 15 Uhr Ann', 'Montag um 15 Uhr jede Woche Ann'],
    ['de', 'me on 20 April at 3pm to Ann', 'jeden Montag um 15 Uhr Ann'],
    ['fr', 'le 20 avril à 15h Ann', 'chaque lundi à 15h Ann'],
    ['es', 'el 20 de abril a las 15:00 Ann', 'lunes a las 15:00 cada semana Ann'],
    ['pt-BR', '20 de abril às 15:00 Ann', 'toda segunda às 15:00 Ann'],
    ['ja', '4月20日15時にAnn', '毎週月曜日15時にAnn'],
    ['ar', '20 أبريل الساعة 15:00 Ann', 'كل يوم الساعة 15:00 Ann'],
  ]) {
    assert.deepEqual(read(tag, rest), { text: 'Ann', unixMs: at('04-20T13:00'), isSure: true }, rest);
    assert.equal(read(tag, repeated).isSure, false, repeated);
  }
});

test('/remind asks which day a late hour of a night belongs to', () => {
  for (const [words, utc] of Object.entries({
    'tonight at 1': '03-28T00:00',
    'tonight at 12': '03-27T23:00',
    'tomorrow night at 2:30': '03-29T00:30',
    'friday night at 2am': '04-03T00:00',
  })) {
    const expected = { text: 'x', unixMs: at(utc), isSure: false };
    assert.deepEqual(readReminder(`me ${words} to x`, SATURDAY, [BERLIN]), expected, words);
  }
  assert.equal(readReminder('me tomorrow evening at 12 to x', SATURDAY, [BERLIN]).isSure, false);
  assert.equal(readReminder('me tonight at 9 to x', SATURDAY, [BERLIN]).isSure, true);
});

test('/remind asks, with the whole text, if the time goes on or belongs to the sentence', () => {
  for (const [tag, text] of [
    ['de', 'morgen um drei anrufen'],
    ['de', 'morgen um halb 9 anrufen'],
    ['es', 'mañana a las tres llamar'],
    ['es', 'mañana a las 9 y media llamar'],
    ['fr', 'demain à 10h moins le quart appeler'],
    ['fr', 'vendredi en huit appeler'],
    ['ja', '明日 夜に電話'],
    ['en', 'pay morgen at 3pm'],
    ['en', 'move the meeting to friday'],
    ['en', 'move standup to 3pm'],
    ['en', 'move standup to 11am'],
    ['en', 'prepare slides about friday'],
    ['en', 'x not tomorrow'],
    ['en', 'email Sun'],
    ['en', 'email Sun at 3pm'],
  ]) {
    const read = readReminder(tag === 'en' ? `me to ${text}` : text, SATURDAY, [BERLIN], tag);
    assert.deepEqual([read.text, read.isSure], [text, false]);
  }
  assert.equal(readReminder('morgen gleich anrufen', SATURDAY, [BERLIN], 'de').isSure, false);
  assert.equal(readReminder('in 20 Minuten anrufen', SATURDAY, [BERLIN], 'de').isSure, true);
});

test('/remind reads other digits and spaces, and keeps them in the text', () => {
  for (const [tag, rest, text] of [
    ['ja', '４月２０日１５時に会議室３\u3000予約', '会議室３\u3000予約'],
    ['ja', '4月20日\u3000１５：００\u3000会議', '会議'],
    ['fr', 'le\u00a020\u00a0avril à\u202f15h appeler\u00a0Ann', 'appeler\u00a0Ann'],
    ['ar', '٢٠ أبريل الساعة ١٥:٠٠ غرفة ٣', 'غرفة ٣'],
    ['en', 'me to\u00a0call\u00a0Ann on\u00a020\u00a0April at 3\u202fpm', 'call\u00a0Ann'],
  ]) {
    const expected = { text, unixMs: at('04-20T13:00'), isSure: true };
    assert.deepEqual(readReminder(rest, SATURDAY, [BERLIN], tag), expected, rest);
  }
});

test('/remind reads a repetition, which begins on its next day', () => {
  for (const [words, days, utc] of [
    ['every weekday at 9', { weekdays: [1, 2, 3, 4, 5] }, '03-29T07:00'],
    ['every Monday and Thursday at 9:30', { weekdays: [1, 4] }, '03-29T07:30'],
    ['at 3pm every sat, tue', { weekdays: [2, 6] }, '03-27T14:00'],
    ['on Fridays at noon', { weekdays: [5] }, '04-02T10:00'],
    ['every day', { weekdays: [1, 2, 3, 4, 5, 6, 7] }, '03-28T07:00'],
    ['daily at 2:30am', { weekdays: [1, 2, 3, 4, 5, 6, 7] }, '03-29T00:30'], // the clocks skip tomorrow's
    ['every month on the 1st', { dayOfMonth: 1 }, '04-01T07:00'],
    ['on the last day of every month at 5pm', { dayOfMonth: 31 }, '03-31T15:00'],
  ]) {
    const expected = { text: 'call Ann', unixMs: at(utc), repeat: { ...days, timeZone: BERLIN }, isSure: true };
    for (const rest of [`me ${words} to call Ann`, `me to call Ann ${words}`, `call Ann ${words}`])
      assert.deepEqual(readReminder(rest, SATURDAY, [BERLIN]), expected, rest);
  }
  assert.equal(readReminder('every day at 9 Stand-up', SATURDAY, [BERLIN]).isSure, true);
  assert.equal(readReminder('me every day to call', SATURDAY, [BERLIN, 'Asia/Tokyo']).isSure, false);
});
