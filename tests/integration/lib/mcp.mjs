// MCP as plain POSTs, for tests that need no SDK.
import assert from 'node:assert/strict';
import { Refusal } from './accounts.mjs';
import { until } from './cluster.mjs';
import { exchange } from './http.mjs';

export const MODERN = '2026-07-28';
export const metaOf = (version) => ({
  'io.modelcontextprotocol/protocolVersion': version,
  'io.modelcontextprotocol/clientCapabilities': {},
});

export const post = (node, body, headers = {}) =>
  exchange(node, '/mcp', {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: typeof body === 'string' ? body : JSON.stringify(body),
    timeout: 60000,
  });

// A request of the current revision.
export const request = (node, headers, method, params = {}) =>
  post(
    node,
    { jsonrpc: '2.0', id: 1, method, params: { _meta: metaOf(MODERN), ...params } },
    {
      'mcp-protocol-version': MODERN,
      'mcp-method': method,
      ...(params.name && { 'mcp-name': params.name }),
      ...headers,
    },
  );

// Returns the structured content of a tool's result, or throws its refusal.
export function contentOf({ isError, content, structuredContent }) {
  assert.deepEqual(
    content.map(({ text }) => JSON.parse(text)),
    [structuredContent],
  );
  if (isError)
    throw new Refusal(
      structuredContent.status,
      structuredContent.reason,
      [structuredContent.message, structuredContent.hint].filter(Boolean).join('. '),
    );
  return structuredContent;
}

export async function callTool(node, headers, name, args) {
  const response = await request(node, headers, 'tools/call', { name, arguments: args });
  assert.equal(response.status, 200, response.text);
  return contentOf(response.json.result);
}

export async function metricOf(node, headers, name) {
  return Number(
    new RegExp(`^raftogram_${name} (\\d+)`, 'm').exec((await exchange(node, '/metrics', { headers })).text)[1],
  );
}

export const untilWaiting = (node, headers, count) =>
  until(`${count} waiting calls`, async () => (await metricOf(node, headers, 'mcp_waiting_calls')) === count, {
    every: 5,
  });
