// Claim links as tab-separated text, which a spreadsheet pastes as a table.
import { withoutControls } from '../lib/bidi.js';

/**
 * People have chosen their own names, so none may become a formula, or end its cell.
 * @param {string} text
 */
const cell = (text) =>
  withoutControls(text.replace(/\s+/g, ' '))
    .trim()
    .replace(/^(?=["=+\-@＝＋－＠])/, "'");

/** @param {{userId: string, displayName: string, email?: string, link: string}[]} rows */
export const linkTable = (rows) =>
  [
    'user\tname\temail\tlink',
    ...rows.map(({ userId, displayName, email = '', link }) =>
      [userId, cell(displayName), cell(email), link].join('\t'),
    ),
  ].join('\n');
