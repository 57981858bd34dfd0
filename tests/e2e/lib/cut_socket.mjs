// A page's connection that a test can interrupt.

// From the next load on, `page.cut()` closes it, and `page.isSilent` drops its requests, until `page.reconnect()`.
export async function makeCuttable(page) {
  const sockets = [];
  let isCut = false;
  await page.routeWebSocket(/\/ws$/, (socket) => {
    if (isCut) {
      socket.close();
      return;
    }
    const server = socket.connectToServer();
    sockets.push(server, socket);
    // Playwright would also forward to a closed socket, which the browser logs as an error.
    socket.onMessage((frame) => sockets.includes(server) && !page.isSilent && server.send(frame));
  });
  page.cut = async () => {
    isCut = true;
    await Promise.all(sockets.splice(0).map((socket) => socket.close()));
    await page.evaluate(async () => {
      window.client = (await window.importApp()).client;
    });
    await page.waitForFunction(() => window.client.state !== 'open');
  };
  page.reconnect = () => {
    isCut = false;
    page.isSilent = false;
    return page.evaluate(() => window.dispatchEvent(new Event('online')));
  };
}
