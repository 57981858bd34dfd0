// Small PDFs for tests.

/**
 * Each page has a line of text, and a red square in its lower left corner.
 * @param {string[]} texts
 * @param {{catalog?: string, trailer?: string, font?: string}} [more] entries of these dictionaries
 */
export function pdfOf(texts, { catalog = '', trailer = '', font = '/Subtype/Type1/BaseFont/Helvetica' } = {}) {
  const objects = [
    `<</Type/Catalog/Pages 2 0 R${catalog}>>`,
    `<</Type/Pages/Count ${texts.length}/Kids[${texts.map((_, i) => `${4 + 2 * i} 0 R`).join(' ')}]>>`,
    `<</Type/Font${font}>>`,
    ...texts.flatMap((text, i) => {
      const content = `BT /F 24 Tf 72 760 Td (${text}) Tj ET 1 0 0 rg 0 0 200 200 re f`;
      return [
        `<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]/Resources<</Font<</F 3 0 R>>>>/Contents ${5 + 2 * i} 0 R>>`,
        `<</Length ${content.length}>>\nstream\n${content}\nendstream`,
      ];
    }),
  ];
  let body = '%PDF-1.4\n';
  let table = `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`;
  for (const [i, object] of objects.entries()) {
    table += `${String(body.length).padStart(10, '0')} 00000 n \n`;
    body += `${i + 1} 0 obj\n${object}\nendobj\n`;
  }
  return `${body}${table}trailer\n<</Size ${objects.length + 1}/Root 1 0 R${trailer}>>\nstartxref\n${body.length}\n%%EOF\n`;
}

// Runs in the page. Returns the colour near the lower left corner of the page in the viewer.
export function cornerColor() {
  const canvas = document.querySelector('.pdf-page canvas');
  return [
    ...canvas
      .getContext('2d')
      .getImageData(9, canvas.height - 9, 1, 1)
      .data.slice(0, 3),
  ];
}
