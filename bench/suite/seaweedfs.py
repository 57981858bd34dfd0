"""SeaweedFS on loopback, and a client that uses it without a node."""

import contextlib
import hashlib
import hmac
import json
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

import clusters
from clusters import HOST, Failure
from plain_clients import Client

KEY_ID = "BENCH"
SECRET_KEY = "only-on-loopback"
REGION = "us-east-1"
EMPTY_SHA256 = hashlib.sha256().hexdigest()
PARTS = ("s3", "master", "volume", "filer")


def find() -> str | None:
    return shutil.which("weed", path=f"{pathlib.Path(__file__).resolve().parents[2]}/build-tools/bin") or shutil.which(
        "weed")


class DirectClient(Client):
    def __init__(self, address: str) -> None:
        super().__init__(address)
        self.address = address

    def sign(self, method: str, path: str, sha256: str = EMPTY_SHA256) -> None:
        """Sets the headers of the next request."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {"host": self.address, "x-amz-content-sha256": sha256, "x-amz-date": now}
        names = ";".join(headers)
        canonical = "\n".join([method, path, "", *(f"{name}:{value}" for name, value in headers.items()), "", names,
                               sha256])
        scope = f"{now[:8]}/{REGION}/s3/aws4_request"
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        key = f"AWS4{SECRET_KEY}".encode()
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        self.headers = {**headers, "authorization": f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, "
                                                    f"SignedHeaders={names}, Signature={key.hex()}"}

    def put(self, path: str, content: bytes = b"", sha256: str = EMPTY_SHA256) -> None:
        self.sign("PUT", path, sha256)
        self.path = path
        self.connection.request("PUT", path, content, self.headers)
        self.response().read()

    def delete(self, path: str) -> None:
        self.sign("DELETE", path)
        self.connection.request("DELETE", path, headers=self.headers)
        self.connection.getresponse().read()


class Store:
    def __init__(self, folder: pathlib.Path, address: str) -> None:
        self.address = address
        self.credentials_file = folder / "credentials"
        self.credentials_file.touch(0o600)
        self.credentials_file.write_text(
            f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET_KEY}\n")

    def client(self) -> contextlib.closing[DirectClient]:
        return contextlib.closing(DirectClient(self.address))

    def takes_objects(self, bucket: str) -> bool:
        """A new server takes one object, and then none for 15 s."""
        try:
            with self.client() as client:
                with contextlib.suppress(Failure):  # it may exist
                    client.put(f"/{bucket}")
                client.close()
                for _ in range(2):
                    client.put(f"/{bucket}/ready", b"ready", hashlib.sha256(b"ready").hexdigest())
        except (Failure, OSError):
            return False
        return True

    @contextlib.contextmanager
    def bucket(self, name: str) -> Iterator[str]:
        """Yields the value of files.s3. Only deleting a bucket frees its disk space at once."""
        clusters.await_condition("SeaweedFS to store objects", lambda: self.takes_objects(name), 120)
        try:
            yield json.dumps({"endpoint": f"http://{self.address}", "bucket": name,
                              "credentials_file": str(self.credentials_file)})
        finally:
            with self.client() as client:
                client.delete(f"/{name}")


@contextlib.contextmanager
def running(program: str, folder: pathlib.Path, is_remote: bool = False) -> Iterator[Store]:
    """A store that stands for a remote one gets only the CPU time that nobody else wants."""
    folder.mkdir()
    ports = clusters.free_ports(2 * len(PARTS))
    identity = {"name": "bench", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET_KEY}], "actions": ["Admin"]}
    (folder / "identities.json").write_text(json.dumps({"identities": [identity]}))
    flags = {
        **dict(zip((f"{part}.{name}" for part in PARTS for name in ("port", "port.grpc")), ports, strict=True)),
        "dir": folder, "ip": HOST, "ip.bind": HOST, "master.peers": "none", "master.telemetry": "false",
        "volume.max": 64, "filer.localSocket": folder / "filer.sock", "s3": "true", "s3.port.iceberg": 0,
        "s3.config": folder / "identities.json", "s3.localSocket": folder / "s3.sock",
    }
    command = [program, "-logtostderr", "server", *(f"-{name}={value}" for name, value in flags.items())]
    if is_remote:
        command = ["chrt", "--idle", "0", *command]
    with (open(folder / "weed.log", "wb") as log,
          subprocess.Popen(command, cwd=folder, env={"HOME": str(folder), "PATH": os.defpath}, stdout=log,
                           stderr=log) as process):
        try:
            yield Store(folder, f"{HOST}:{ports[0]}")
        finally:
            process.kill()
            for part, port in zip(PARTS, ports[1::2], strict=True):  # no flag moves these
                pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{port}.sock").unlink(missing_ok=True)
