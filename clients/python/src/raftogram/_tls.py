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


def load_credentials(tls: TLS) -> grpc.ChannelCredentials:
    if (tls.cert_file is None) != (tls.key_file is None):
        raise ValueError("a client certificate needs both cert_file and key_file")
    files = (tls.ca_file, tls.key_file, tls.cert_file)
    ca, key, cert = (None if file is None else pathlib.Path(file).read_bytes() for file in files)
    return grpc.ssl_channel_credentials(ca, key, cert)
