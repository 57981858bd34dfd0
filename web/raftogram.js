// A client of raftogram: JSON-RPC 2.0 over the WebSocket that every node serves on /ws. Its API is described in
// raftogram.d.ts and in the README of clients/js, the package that builds on it. A node serves it as one file.
//
// The client keeps one connection and makes a new one when it is lost. Subscriptions go on after their last message,
// without a gap or a duplicate. A send has a client message id, so that repeating it never stores it twice.
// It runs in browsers, in Node.js from version 22, and in older ones with `connect(url, { WebSocket })`, such as that
// of the package ws. It depends on nothing. To read it, start with client/client.js and client/connection.js.
export { base64FromBytes, payloadBytes } from './client/base64.js';
export { Client, connect } from './client/client.js';
export { ConnectionError, RaftogramError, RpcError, Status, isPassing } from './client/errors.js';
export { newClientMessageId } from './client/message_ids.js';
export { socketUrl } from './client/nodes.js';
