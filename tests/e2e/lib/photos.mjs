// JPEGs like a phone's: 12 megapixels and about 4 MB, with detail at every scale and the noise of a sensor.

// Runs in the browser. Resolves to base64.
async function drawLandscape() {
  const [width, height] = [4032, 3024];
  let seed = 1;
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647;
  const canvas = new OffscreenCanvas(width, height);
  const pen = canvas.getContext('2d', { willReadFrequently: true });
  const sky = pen.createLinearGradient(0, 0, 0, height);
  ['#3f7fd0', '#dfe9f0', '#4d6b35', '#33421f'].forEach((color, i) => sky.addColorStop(i / 3, color));
  pen.fillStyle = sky;
  pen.fillRect(0, 0, width, height);
  for (let i = 1; i <= 12000; i += 1) {
    const [x, radius] = [random() * width, 900 / Math.sqrt(i + 10)];
    pen.fillStyle = `hsl(${50 + random() * 80} 45% ${12 + random() * 45}% / 0.7)`;
    pen.beginPath();
    pen.ellipse(x, height * (0.4 + 0.06 * Math.sin(x / 500) + random() * 0.66), radius * 2, radius, random() * 3, 0, 7);
    pen.fill();
  }
  const image = pen.getImageData(0, 0, width, height);
  const { data } = image;
  const noise = Int8Array.from({ length: 100003 }, () => (random() - 0.5) * 22);
  for (let i = 0; i < data.length; i += 4) for (let j = 0; j < 3; j += 1) data[i + j] += noise[i % noise.length];
  pen.putImageData(image, 0, 0);
  const reader = new FileReader();
  reader.readAsDataURL(await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.92 }));
  await new Promise((done) => {
    reader.onload = done;
  });
  return reader.result.split(',')[1];
}

/**
 * They show the same, but a comment makes each another file.
 * @param {import('playwright-core').Page} page
 * @param {number} count
 * @returns {Promise<Buffer[]>}
 */
export async function makePhotos(page, count) {
  const photo = Buffer.from(await page.evaluate(drawLandscape), 'base64');
  const at = 4 + photo.readUInt16BE(4); // after the first segment
  return Array.from({ length: count }, (_, i) =>
    Buffer.concat([photo.subarray(0, at), Buffer.from([0xff, 0xfe, 0, 4, i >> 8, i]), photo.subarray(at)]),
  );
}
