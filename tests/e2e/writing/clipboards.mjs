// Clipboards in the shape that these programs write, and what the message box makes of each. Without `box` it stays plain.
const span = (text, style = '') =>
  `<span style="font-size:11pt;font-family:Arial,sans-serif;font-weight:400;font-style:normal;text-decoration:none;white-space:pre;white-space:pre-wrap;${style}">${text}</span>`;
const line = (...runs) =>
  `<p dir="ltr" style="line-height:1.38;margin-top:0pt;margin-bottom:0pt;">${runs.join('')}</p>`;
const item = (text) =>
  `<li dir="ltr" style="list-style-type:decimal;white-space:pre;" aria-level="1">${line(span(text))}</li>`;
const office = (
  body,
) => `<html xmlns:o="urn:schemas-microsoft-com:office:office">\r\n<head><link rel=File-List href="file:///C:/Temp/clip_filelist.xml">
<!--[if gte mso 9]><xml><o:AllowPNG/></xml><![endif]--><style><!--td {mso-ignore:padding;}--></style></head>\r\n<body lang=EN-US>\r\n${body}\r\n</body></html>`;
const wordItem = (
  level,
  marker,
  text,
) => `<p class=MsoListParagraph style='text-indent:-.25in;\r\nmso-list:l0 level${level} lfo1'><![if !supportLists]><span
style='font-family:"Courier New"'><span style='mso-list:Ignore'>${marker}<span style='font:7.0pt "Times New Roman"'>&nbsp;&nbsp;
</span></span></span><![endif]>${text}<o:p></o:p></p>\r\n\r\n`;
const code = (...lines) =>
  `<meta charset='utf-8'><div style="color: #cccccc;font-family: Menlo, 'Courier New', monospace;font-weight: normal;white-space: pre;">${lines
    .map((text) => `<div><span style="color: #569cd6;">${text}</span></div>`)
    .join('')}</div>`;
const excelRows = `<col width=64 span=3>
 <tr height=20>\r\n  <td rowspan=2 class=xl65>EU</td>\r\n  <td colspan=2>two<br>\r\n    lines</td>\r\n </tr>
 <tr>\r\n  <td>&nbsp;</td>\r\n  <td align=right x:num>990</td>\r\n </tr>
 <![if supportMisalignedColumns]><tr height=0 style='display:none'><td></td><td></td><td></td></tr><![endif]>`;
const excel = {
  plain: 'EU\t"two\nlines"\t\r\n\t\t990\r\n',
  box: '| EU | two / lines |  |\n| --- | --- | --- |\n|  |  | 990 |\n',
};
const figures = {
  plain: 'Region\tQ3\tQ4\nNorth\t1,200\t1,450\nEU\t\t990',
  box: '| Region | Q3 | Q4 |\n| --- | --- | --- |\n| North | 1,200 | 1,450 |\n| EU |  | 990 |\n',
};
const rows = (cell) =>
  figures.plain
    .split('\n')
    .map((row) => `<tr>${row.split('\t').map(cell).join('')}</tr>`)
    .join('');

export const CLIPBOARDS = {
  docs: {
    html: `<meta charset="utf-8"><b style="font-weight:normal;" id="docs-internal-guid-1f"><h1 dir="ltr">${span('Agenda')}</h1>${line(
      span('Read '),
      `<a href="https://docs.example/d?a=1&amp;b=2">${span('the draft')}</a>`,
      span(' by ', 'font-weight:700'),
      span('Friday', 'font-weight:700;color:red'),
    )}<br>${line(
      span('old', 'text-decoration:line-through'),
    )}<ol>${item('one')}<ul>${item('inner')}</ul>${item('two')}</ol></b><br class="Apple-interchange-newline">`,
    plain: 'Agenda\nRead the draft by Friday\n\nold\none\ninner\ntwo\n',
    box: '## Agenda\nRead [the draft](https://docs.example/d?a=1&b=2) **by Friday**\n\n~~old~~\n1. one\n    - inner\n2. two',
  },
  docsChecklist: {
    html: `<ul>${[true, false].map((isDone) => `<li role="checkbox" aria-checked="${isDone}"><img alt="${isDone ? '' : 'un'}checked" aria-roledescription="checkbox">${line(span('Pack'))}</li>`).join('')}</ul>`,
    plain: 'Pack\nPack',
    box: '- ☑ Pack\n- ☐ Pack',
  },
  sheets: {
    ...figures,
    html: `<google-sheets-html-origin><style type="text/css"><!--td {border: 1px solid #cccccc;}--></style><table dir="ltr" data-sheets-root="1"><colgroup><col width="100"/></colgroup><tbody>${rows(
      (text) => `<td style="overflow:hidden;">${text}</td>`,
    )}</tbody></table>`,
  },
  libreOffice: {
    ...figures,
    hasImage: true,
    html: `<!DOCTYPE html>\n<html><head><title></title><meta name="generator" content="LibreOffice"/><style>comment { display:none; }</style></head><body>\n<table cellspacing="0">${rows(
      (text) => `\n\t\t<td align="left"><font color="#000000">${text || '<br>'}</font></td>`,
    )}</table></body></html>`,
  },
  tabs: figures,
  quotedTabs: excel,
  excel: {
    ...excel,
    hasImage: true,
    html: office(`<table border=0><!--StartFragment-->${excelRows}<!--EndFragment--></table>`),
  },
  excelFragment: { ...excel, html: excelRows },
  excelClasses: {
    html: office(
      '<style><!--.xl66\r\n\t{color:red;\r\n\tfont-weight:700;}\r\n.font5\r\n\t{font-weight:400;font-style:italic;}--></style><table><tr><td class=xl66>Sum <font class="font5">net</font></td><td>9</td></tr></table>',
    ),
    plain: 'Sum net\t9\r\n',
    box: '| **Sum** _net_ | 9 |\n| --- | --- |\n',
  },
  oneCell: { html: office('<table><tr><td>12</td></tr></table>'), plain: '12\r\n', hasImage: true },
  word: {
    html: office(
      `<p class=MsoNormal>Ask\r\n<a href="mailto:ann@example.com">Ann</a> <i>now</i><o:p></o:p></p>\r\n${wordItem(1, '1.', 'Pay')}${wordItem(2, 'o', 'Cash')}${wordItem(2, 'b.', 'Card')}`,
    ),
    plain: 'Ask Ann now\r\n1.\tPay\r\no\tCash\r\nb.\tCard\r\n',
    hasImage: true,
    box: 'Ask Ann (ann@example.com) _now_\n1. Pay\n   - Cash\n   - b. Card',
  },
  vsCode: {
    html: code('# sum', '    a *b* c'),
    plain: '# sum\r\n    a *b* c',
    editor: '{"version":1,"mode":"python"}',
    box: '```python\n# sum\n    a *b* c\n```\n',
  },
  vsCodeWord: { html: code('my_name'), plain: 'my_name' },
  vsCodeMarkdown: { html: code('**a**', '- b'), plain: '**a**\n- b', editor: '{"mode":"markdown"}' },
  terminal: {
    html: '<pre><font color="#26A269"><b>ann@box</b></font>$ ls\na\tb</pre>',
    plain: 'ann@box$ ls\na\tb',
    box: '```\nann@box$ ls\na\tb\n```\n',
  },
  codeInTable: {
    html: '<table style="font-family: monospace"><tr><td></td><td>a |</td></tr><tr><td></td><td>b</td></tr></table>',
    plain: 'a |\nb',
    box: '```\na |\nb\n```\n',
  },
  signs: {
    html: '<div># Seats</div><div><b>Name*</b> un<i>real</i> *a* my_id C:\\dir 10<sup>3</sup></div>',
    plain: '# Seats\nName* unreal *a* my_id C:\\dir 103',
    box: '\\# Seats\n**Name*\u2060** un\u2060_real_ \\*a\\* my_id C:\\dir 10^3',
  },
  unformatted: { html: line(span('**typed** Markdown')), plain: '**typed** Markdown' },
  active: {
    html:
      '<base href="/pasted/"><link rel=stylesheet href="/pasted.css"><b>a</b><script>window.ran = 1</script><img src="/pasted.png" onerror="window.ran = 1">' +
      '<iframe src="/pasted"></iframe><video poster="/pasted.jpg" src="/pasted.mp4"></video> <a href="javascript:window.ran = 1">b</a>',
    plain: 'a b',
    box: '**a** b',
  },
  incomplete: { html: '<b>half</b>', plain: 'half of it' },
  tooDeep: { html: `${'<div>'.repeat(200)}<b>a</b>`, plain: 'a' },
  unclosed: {
    html: `<p>${Array.from({ length: 2000 }, (_, i) => `<b x=${i}>`).join('')}${'<p>x'.repeat(5000)}`,
    plain: 'x',
  },
  endTags: { html: `<b>x</b>${'</p></br>'.repeat(20000)}`, plain: 'x' },
  spaces: { html: `<b>x${'\u00a0'.repeat(30000)}x</b>`, plain: 'x' },
  tooLarge: { html: `<b>a</b><!--${'x'.repeat(2000000)}-->`, plain: 'a' },
  tooMerged: { html: `<table>${'<tr><td colspan=1000 rowspan=0><b>a</b></td></tr>'.repeat(30)}</table>`, plain: 'a' },
};
