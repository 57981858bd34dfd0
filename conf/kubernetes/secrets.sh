#!/bin/sh
# Prints new secrets for raftogram.yaml: the certificate of the nodes, for ten years, and the code that creates the first
# admin. The key of the CA is not kept.
#
#   sh secrets.sh | kubectl create -f -
set -eu
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
cd "$folder"

for key in ca.key tls.key; do
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out $key
done
openssl req -x509 -key ca.key -days 3650 -subj "/CN=raftogram nodes" -addext keyUsage=critical,keyCertSign -out ca.crt
openssl req -x509 -key tls.key -CA ca.crt -CAkey ca.key -days 3650 -subj "/CN=raftogram node" -out tls.crt \
    -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
    -addext subjectAltName=DNS:raftogram-0,DNS:raftogram-1,DNS:raftogram-2
openssl rand -hex -out setup-code 16

# secret NAME FILE...
secret() {
    printf '%s\n' --- 'apiVersion: v1' 'kind: Secret' "metadata: {name: $1, namespace: raftogram}" data:
    shift
    for file; do
        echo "  $file: $(openssl base64 -A -in "$file")"
    done
}

secret raftogram-peer-tls ca.crt tls.crt tls.key
secret raftogram-setup-code setup-code
