// The rule of a person's hours, and hours that run past midnight.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWithinHours, joinAtMidnight, splitAtMidnight } from '../../../web/notifications/hours.js';

const span = (weekday, from, to) => ({ weekday, fromMinute: from * 60, toMinute: to * 60 });

test('hours follow the zone across the change to summer time', () => {
  const schedule = { timeZone: 'Europe/Berlin', hours: [span(6, 9, 17), span(7, 9, 17), span(1, 0, 1)] };
  const expected = {
    '03-27T07:59': false,
    '03-27T08:00': true,
    '03-27T15:59': true,
    '03-27T16:00': false,
    '03-28T06:59': false,
    '03-28T07:00': true,
    '03-28T15:00': false,
    '03-28T22:00': true,
    '03-29T08:00': false,
  };
  for (const [time, isWithin] of Object.entries(expected))
    assert.equal(isWithinHours(schedule, new Date(`2027-${time}Z`)), isWithin, time);
  assert.equal(isWithinHours({ timeZone: '', hours: [] }, new Date()), true);
});

test('a night is stored as two spans, and shown as one again', () => {
  const shown = [span(1, 8, 12), span(1, 13, 0), span(3, 0, 0), span(4, 0, 0), span(7, 22, 6)];
  const stored = splitAtMidnight(shown);
  assert.deepEqual(stored, [
    span(1, 8, 12),
    span(1, 13, 24),
    span(3, 0, 24),
    span(4, 0, 24),
    span(7, 22, 24),
    span(1, 0, 6),
  ]);
  assert.deepEqual(joinAtMidnight(stored), shown);
  assert.deepEqual(new Set(joinAtMidnight(stored.toReversed())), new Set(shown));
});
