// A site on loopback whose pages have Open Graph tags, and the card that a sender would make of one.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { png, repeat } from '../../integration/lib/images.mjs';

export const PICTURE = png(160, 120, (y) => repeat(160, [40, 90 + y, 200 - y, 255]));

export const previewOf = (url, title, picture = PICTURE) => ({
  url,
  title,
  description: 'What went wrong on Tuesday, and what we are changing so that it does not happen again.',
  siteName: 'Field notes',
  image: picture.toString('base64'),
});

// /NAME has the title "About NAME". /missing is not found, and /slow waits for release(). `extra` is the configuration
// that lets a node fetch from it.
export async function startSite() {
  const requests = [];
  const { promise: released, resolve: release } = Promise.withResolvers();
  const server = createServer(async ({ url }, response) => {
    if (url === '/picture.png') return response.writeHead(200, { 'content-type': 'image/png' }).end(PICTURE);
    requests.push(url);
    if (url === '/slow') await released;
    const { title, description, siteName } = previewOf(url, `About ${url.slice(1)}`);
    const tags = { title, description, site_name: siteName, image: `http://${host}/picture.png` };
    const head = Object.entries(tags).map(([name, value]) => `<meta property="og:${name}" content="${value}">`);
    return response.writeHead(url === '/missing' ? 404 : 200, { 'content-type': 'text/html' }).end(head.join(''));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const host = `127.0.0.1:${server.address().port}`;
  return { host, url: `http://${host}/`, requests, release, extra: `link_previews: {allowed_hosts: ["${host}"]}\n` };
}
