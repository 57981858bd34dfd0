# shellcheck shell=sh
# Points SSL_CERT_FILE at the host's CAs, unless it is set. Our libraries alone would look only where Debian has them.
# In order: Debian, Ubuntu, Alpine and Arch; Red Hat and Fedora, new and old; SUSE; others.
if [ -z "${SSL_CERT_FILE:-}" ]; then
    for bundle in /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem \
        /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem; do
        if [ -s "$bundle" ]; then
            export SSL_CERT_FILE="$bundle"
            break
        fi
    done
fi
