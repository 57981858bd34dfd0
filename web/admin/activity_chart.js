// A bar chart of the messages by week. To a screen reader it is a list.
import { whenConnected } from '../lib/connection.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, describe } from '../lib/forms.js';
import { dayText } from '../lib/times.js';
import { section } from '../lib/tabbed_dialog.js';
import { locale, sentences, t, tn } from '../languages/translate.js';

const WEEKS_MAX = 12;

const compact = new Intl.NumberFormat(locale, { notation: 'compact' });

/** @param {import('../raftogram.js').Methods['GetActivity'][1]['weeks']} weeks */
function chartOf(weeks) {
  const highest = Math.max(1, ...weeks.map(({ messageCount }) => Number(messageCount)));
  const items = weeks.map(({ startUnixMs, messageCount }) => {
    const count = Number(messageCount);
    const text = tn('Week of {date}: {count} message', 'Week of {date}: {count} messages', count, {
      date: dayText(startUnixMs),
    });
    const bar = make('span', { class: 'activity-bar', 'aria-hidden': 'true' }, make('span', {}, compact.format(count)));
    bar.style.height = `${(100 * count) / highest}%`;
    return make('li', { title: text }, bar, make('span', { class: 'visually-hidden' }, text));
  });
  return make('ol', { id: 'activity' }, ...items);
}

/** @param {import('../raftogram.js').Client} client */
export function activitySection(client) {
  const note = make('p', { id: 'activity-note', class: 'part-note' }, t('Loading…'));
  whenConnected(note, () => client.call('GetActivity', {}, CALL_OPTIONS)).then(
    (response) => {
      const weeks = response.weeks.slice(-WEEKS_MAX);
      if (weeks.length === 0) {
        setText(note, t('No messages have been counted yet.'));
        return;
      }
      note.before(chartOf(weeks));
      setText(note, t('Since {date}. The last week has not ended.', { date: dayText(weeks[0].startUnixMs) }));
    },
    (error) => setText(note, sentences(t('This could not be checked.'), describe(error))),
  );
  return section(t('Messages by week'), '', note);
}
