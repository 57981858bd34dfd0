apiVersion: v2
name: raftogram
description: A replicated messenger with gRPC, WebSocket and HTTP
type: application
version: 0.5.0
appVersion: "0.5.0"
kubeVersion: ">=1.27.0-0"
