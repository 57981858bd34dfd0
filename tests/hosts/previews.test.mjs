// The decoder of previews under the shipped unit, started through the archive's loader.
import assert from 'node:assert/strict';
import { blackPng } from '../integration/lib/images.mjs';
import { Network } from './lib/network.mjs';

const URL = 'http://127.0.0.1:8080';
const CONFIG = `cluster:
  node_id: node1
  data_dir: /var/lib/raftogram
  raft_bind_addr: 127.0.0.1:7000
  grpc_bind_addr: 127.0.0.1:9000
  health_bind_addr: 127.0.0.1:8080
  peers: [{node_id: node1, raft_addr: "127.0.0.1:7000", grpc_addr: "127.0.0.1:9000", http_addr: "127.0.0.1:8080"}]
files: {quota: 1GiB}
`;

const network = await Network.start('previews');
const host = await network.addHost('chat.example.com', 1);
const shell = host.login();

async function statusOfPreview(image) {
  await host.receive('image', image);
  const { fileId } = JSON.parse(
    await shell.type(`curl -sS -H 'Content-Type: image/png' --data-binary @image '${URL}/v1/files?channel=a&name=a'`),
  );
  return Number(await shell.type(`curl -sS -o /dev/null -w '%{http_code}\\n' '${URL}/v1/files/${fileId}?preview=400'`));
}

network.step('makes previews, also after a damaged image and one that needs too much memory', async () => {
  await host.receive('config', Buffer.from(CONFIG));
  await shell.type(`sudo /srv/archive/install; sudo install -m 644 config /etc/raftogram/raftogram.yaml
    sudo systemctl start raftogram; raftogramctl create a`);
  assert.equal(await statusOfPreview(blackPng(900, 900).subarray(0, 60)), 415);
  assert.equal(await statusOfPreview(blackPng(64000000, 1)), 415);
  assert.equal(await statusOfPreview(blackPng(900, 900)), 200);
});

network.step('says why there are none if the sandbox cannot be set up', async () => {
  await shell.type(`sudo mkdir -p /etc/systemd/system/raftogram.service.d
    printf '[Service]\\nSystemCallFilter=~prctl\\n' | sudo tee /etc/systemd/system/raftogram.service.d/test.conf
    sudo systemctl daemon-reload; sudo systemctl restart raftogram; raftogramctl create b`);
  await host.event('preview_sandbox_failed');
  assert.equal(await statusOfPreview(blackPng(900, 900)), 415);
});
