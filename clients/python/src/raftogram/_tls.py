"""TLS settings."""

import dataclasses
import os
import pathlib

import grpc


@dataclasses.dataclass(frozen=True)
class TLS:
    """Paths of PEM files: the authorities to trust instead of gRPC's default ones, and a client certificate."""

    ca_file: str | os.PathLike[str] | None = None
    cert_file: str | os.PathLike[str] | None = None
    key_file: str | os.PathLike[str] | None = None


def _read_pem(file: str | os.PathLike[str]) -> bytes:
    content = pathlib.Path(file).read_bytes()
    if b"-----BEGIN " not in content:
        raise ValueError(f"{file} is not a PEM file")
    return content


def load_credentials(tls: TLS) -> grpc.ChannelCredentials:
    if (tls.cert_file is None) != (tls.key_file is None):
        raise ValueError("a client certificate needs both cert_file and key_file")
    ca, key, cert = (None if file is None else _read_pem(file) for file in (tls.ca_file, tls.key_file, tls.cert_file))
    return grpc.ssl_channel_credentials(ca, key, cert)
