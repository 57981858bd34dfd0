// Lists of addresses, as mail programs and spreadsheets put them on the clipboard.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAddresses } from '../../../web/mail/address_list.js';

// "address (text)", with "!" before what was not understood, and "=" before a repeat.
const read = (pasted) =>
  readAddresses(pasted).map(({ address, text, isRepeated }) =>
    address ? `${isRepeated ? '=' : ''}${address}${text && ` (${text})`}` : `!${text}`,
  );

const CASES = {
  Outlook: [
    "Müller, Søren <sm@x.test>; O'Brien, Pat <pat.o'brien@x.test>;",
    ['sm@x.test (Müller, Søren)', "pat.o'brien@x.test (O'Brien, Pat)"],
  ],
  'Outlook, with an unresolved name': ['Doe, Jane; Bob <b@x.test>', ['!Doe, Jane', 'b@x.test (Bob)']],
  'Outlook, with an address as the name': [
    "'a@x.test' <a@x.test>; b@x.test [mailto:b@x.test]",
    ['a@x.test', 'b@x.test'],
  ],
  Gmail: [
    '"Lee, Ann" <ann@x.test>, 张伟 <zw@x.test>, c+tag@x.test,',
    ['ann@x.test (Lee, Ann)', 'zw@x.test (张伟)', 'c+tag@x.test'],
  ],
  'a name that poses as another address': ['"boss@x.test" <eve@y.test>', ['eve@y.test (boss@x.test)']],
  'a column': ['\ufeffEmail\r\na@x.test\r\n\r\n b@x.test\u00a0\r\n', ['!Email', 'a@x.test', 'b@x.test']],
  'several columns': ['Ann\tLee\ta@x.test\tSales\nBob\t\t\tSales', ['a@x.test (Ann Lee Sales)', '!Bob Sales']],
  'two columns of addresses': ['Lee, Ann\ta@x.test\tSales\tb@x.test\t7', ['a@x.test (Lee, Ann Sales 7)', '!b@x.test']],
  CSV: ['"Lee, Ann","a@x.test"\nBob;b@x.test;7', ['a@x.test (Lee, Ann)', 'b@x.test (Bob;;7)']],
  'a row, spaces and bars': ['a@x.test\tb@x.test c@x.test|d@x.test', ['a@x.test', 'b@x.test', 'c@x.test', 'd@x.test']],
  links: [
    'mailto:a%2Bb@x.test?subject=Hi\nAnn <mailto:c@x.test>\n[d](mailto:d@x.test)',
    ['a+b@x.test', 'c@x.test (Ann)', 'd@x.test ([d])'],
  ],
  repeats: ['a@x.test, A@X.test, Ü@x.test, ü@x.test', ['a@x.test', '=A@X.test', 'Ü@x.test', 'ü@x.test']],
  'other scripts': ['иван@пример.рф，\u202aw＠x.test\u202c；z@x.test.', ['иван@пример.рф', 'w@x.test', 'z@x.test']],
  typos: [
    'a@x.test, bob.x.test, c@x, d@@x.test, e@x..test, f @x.test',
    ['a@x.test', '!bob.x.test', '!c@x', '!d@@x.test', '!e@x..test', '!f @x.test'],
  ],
  'an address that is too long': [`${'a'.repeat(250)}@x.test`, [`!${'a'.repeat(250)}@x.test`]],
  nothing: [' ;,\n', []],
};

for (const [name, [pasted, expected]] of Object.entries(CASES))
  test(name, () => assert.deepEqual(read(pasted), expected));

// The header, and the rows of a@x.test and b@x.test.
const EXPORTS = {
  'Google Workspace': [
    'First Name [Required]|Last Name [Required]|Email Address [Required]|Password [Required]|New Primary Email [UPLOAD ONLY]|Recovery Email|Work Secondary Email|Work Address|Manager Email',
    'Ann|Lee|a@x.test|****||no@home.test|no@work.test|"1 Main St,\nTown"|b@x.test',
    'Bob|Ray|b@x.test|****|||||no@x.test',
  ],
  'Microsoft 365': [
    'Alternate email address|Block credential|City|Display name|Proxy addresses|Title|User principal name',
    'no@home.test|False||"Lee, Ann"|smtp:no@x.test+SMTP:a@x.test||a@x.test',
    '|False||Bob|||b@x.test',
  ],
  // Columns of the admin center's and Entra's downloads. A principal name need not be a mailbox.
  'Microsoft 365 with other principal names': [
    'Display name|DirSyncEnabled|User principal name|Object Id|First name|Block credential|Proxy addresses',
    'Ann Lee|False|no@x.onmicrosoft.test|1|Ann|False|smtp:no@x.test+SMTP:a@x.test',
    'Bob|False|b@x.test|2|Bob|False|',
    'Eve|False|eve_y.test#EXT#@x.onmicrosoft.test|3|Eve|False|SMTP:no@y.test',
    'Gil|False|gil_y.test#EXT#@x.onmicrosoft.test|4|Gil|False|',
  ],
  'Entra ID': [
    'userPrincipalName|displayName|surname|mail|givenName|id|userType|accountEnabled|alternateEmailAddress',
    'a@x.test|Ann Lee|Lee|a@x.test|Ann|1|Member|True|no@home.test',
    'b@x.test|Bob||||2|Member|True|',
    'no_y.test#EXT#@x.onmicrosoft.test|Eve||no@y.test||3|Guest|True|',
  ],
  Slack: [
    'username|email|status|billing-active|userid|fullname|displayname',
    'ann|a@x.test|Admin|1|U1|Ann|no@home.test',
    'bob|b@x.test|Member|1|U2|Bob|',
  ],
};
const invited = (pasted) =>
  readAddresses(pasted)
    .map(({ address }) => address)
    .filter(Boolean);

for (const [name, lines] of Object.entries(EXPORTS)) {
  test(`an export of ${name} invites only the people's own addresses, and shows the others`, () => {
    for (const pasted of [...',;\t'].flatMap((delimiter) =>
      [lines, lines.slice(1)].map((part) => part.join('\r\n').replaceAll('|', delimiter)),
    )) {
      assert.deepEqual(invited(pasted), ['a@x.test', 'b@x.test'], pasted);
      for (const other of pasted.match(/no@\w+/g)) assert.ok(read(pasted).join().includes(other), pasted);
    }
  });
}

test('a header decides the column, and who is inactive', () => {
  assert.deepEqual(
    read(
      'Manager Email,Email,Status\nm@x.test,a@x.test,Active\nm@x.test,,Active\n,b@x.test,Suspended\nc@x.test, d@x.test',
    ),
    [
      '!Manager Email, Email, Status',
      'a@x.test (Active)',
      '!m@x.test',
      '!Active',
      '!m@x.test',
      '!b@x.test',
      'c@x.test',
      'd@x.test',
    ],
  );
});

test('long runs of anything are read in linear time', () => {
  for (const run of ['a', '@', ' ', '.', "'", '<', ';', ',', '"', '(', '|', '\t', 'a@b ', '[mailto:', '"@', '"\n']) {
    const before = process.cpuUsage();
    for (const end of ['x', 'x@x.test b@x.test']) readAddresses(`a${run.repeat(40_000 / run.length)}${end}`);
    assert.ok(process.cpuUsage(before).user < 1_000_000, run);
  }
});
