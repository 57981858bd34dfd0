"""Uploads and downloads. Their timeout counts from the last progress."""

import asyncio
import contextlib
import hashlib
import io
from collections.abc import AsyncIterator
from typing import IO

import grpc
from grpc import StatusCode

from raftogram._calls import MESSENGER
from raftogram._cluster import Cluster, Link
from raftogram._errors import Error
from raftogram._retry import Retry
from raftogram.v1 import messaging_pb2 as pb

_CHUNK_BYTES = 64 << 10


async def upload(cluster: Cluster, header: pb.UploadFileRequest, file: IO[bytes], timeout: float) -> pb.File:
    start = file.tell()
    header.size = file.seek(0, io.SEEK_END) - start
    retry = Retry(cluster)
    furthest = 0

    async def transfer(link: Link) -> pb.File:
        nonlocal furthest
        # Not a request iterator: gRPC would swallow an error from reading the file.
        call = link.start("stream_unary", MESSENGER + "UploadFile", pb.File)
        file.seek(start)
        # A write fails once the call has ended. Only the response has the node's status.
        with contextlib.suppress(asyncio.InvalidStateError, grpc.aio.AioRpcError):
            await call.write(header)
            while data := file.read(_CHUNK_BYTES):
                await call.write(pb.UploadFileRequest(data=data))
                link.has_moved = True
                if file.tell() > furthest:
                    furthest = file.tell()
                    retry.progressed()
            await call.done_writing()
        stored: pb.File = await call
        return stored

    # A repeated upload leaves at worst an unattached copy, which expires.
    return await retry.run(lambda link: link.while_alive(transfer(link)), timeout, is_write=True)


async def download(cluster: Cluster, file_id: str, target: IO[bytes], timeout: float) -> pb.File:
    retry = Retry(cluster, prefers_leader=False)
    file = pb.File()
    digest = hashlib.sha256()
    offset = 0

    async def transfer(link: Link) -> None:
        nonlocal offset
        if offset and offset == file.size:
            return
        request = pb.DownloadFileRequest(file_id=file_id, offset=offset)
        responses: AsyncIterator[pb.DownloadFileResponse]
        responses = link.start("unary_stream", MESSENGER + "DownloadFile", pb.DownloadFileResponse, request)
        async for response in responses:
            file.MergeFrom(response.file)
            if data := response.data:
                target.write(data)
                digest.update(data)
                offset += len(data)
                link.has_moved = True
                retry.succeeded()

    await retry.run(lambda link: link.while_alive(transfer(link)), timeout)
    if digest.hexdigest() != file.sha256:
        raise Error(f"the download of {file_id} does not match its SHA-256", StatusCode.DATA_LOSS)
    return file
