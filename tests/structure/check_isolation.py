#!/usr/bin/env python3
"""Checks that no code of the daemon can get past the gate of -isolated (node/base/isolation.h).

    check_isolation.py SOURCE_DIR BUILD_DIR

Reads the symbols of every object in node/ and frontends/. Only the files below may use a function that connects, looks
a name up, listens or starts a program. Prints each violation, and exits 1 if there is any. It tests itself first.
"""

import pathlib
import re
import sys

sys.dont_write_bytecode = True  # the source directory may be read-only

from check_layers import symbols  # noqa: E402

GATE = "isolation_is_on"

WAYS_OUT = re.compile(
    r"socket|connect|bind|listen|getaddrinfo(_a)?|getnameinfo|gethostby\w+|(__)?res_n?(query|search|send)\w*|v?syslog"
    r"|v?fork|clone|f?exec[lv]\w*|posix_spawnp?|popen|system|syscall|dlopen"
    r"|curl_(easy_perform|multi_add_handle)|grpc_\w*(?<!lame_client_)channel_create(_from_fd)?|grpc_server_\w+"
    r"|lws_client_\w+|BIO_(\w+_)?(connect|accept|lookup)(_\w+)?|OSSL_HTTP_\w+|OCSP_sendreq\w+|io_uring_queue_init\w*"
    r"|sd_(?!notifyf?$|watchdog_enabled$)\w+"  # isolation_begin() takes the socket of these away
    r"|listen_open|transfer_start|backups_open|audit_open_file|config_load")

# File -> what it may use, after asking the gate.
GATED = {
    "node/base/listen.c": {"socket", "bind", "listen", "getaddrinfo"},
    "node/daemon/isolated.c": {"config_load"},
    "node/fetch/transfer.c": {"curl_easy_perform", "curl_multi_add_handle"},
    "node/rpc/channel.c": {"grpc_channel_create"},
    "node/rpc/name.c": {"getaddrinfo"},
}

# File or folder -> what it may use without asking, and why.
HARMLESS = {
    "node/base/thread.c": {"syscall"},  # scheduling
    "node/daemon/again.c": {"execv"},  # itself, with the same flags
    "node/daemon/check.c": {"audit_open_file", "config_load"},  # writes nothing
    "node/daemon/guard.c": {"audit_open_file"},  # daemon_load_config() leaves no path
    "node/daemon/main.c": {"syscall"},  # opens /dev/null
    "node/daemon/reload_request.c": {"socket", "bind", "listen", "connect"},  # the Unix socket of -reload
    "node/daemon/restore.c": {"backups_open"},  # only names a series, and not with -isolated
    "node/daemon/series_guard.c": {"backups_open"},  # daemon_load_config() leaves no destination
    "node/fetch/easy.c": {"socket"},  # for a transfer that has passed
    "node/fetch/fetch.c": {"transfer_start"},  # claims no exception
    "node/fetch/poster.c": {"transfer_start"},  # the same
    "node/net/send_ring.c": {"io_uring_queue_init", "io_uring_queue_init_params"},  # sends to accepted clients
    "node/previews/process.c": {"posix_spawn"},  # itself, as a decoder without a network
    "node/previews/sandbox.c": {"socket"},  # checks that it is denied
    "node/s3/attempt.c": {"transfer_start"},  # claims the exception by the request's method
    "node/services/backups/": {"backups_open"},  # daemon_load_config() leaves no destination
    "node/tls/connection.c": {"getnameinfo"},  # numeric
}

# Those of cmake/dependencies.cmake whose ways out are in WAYS_OUT, or that have none.
LIBRARIES = {
    "CMOCKA", "EV_LIBRARY", "GPR_LIBRARY", "GRPC_LIBRARY", "JANSSON", "LIBARCHIVE", "LIBARGON2", "LIBCRYPTO", "LIBCURL",
    "LIBIDN2", "LIBPSL", "LIBURING", "LIBZSTD", "LMDB", "LWS", "NGHTTP2", "PROTOBUF_C", "PkgConfig", "SQLITE",
    "STEMMER_LIBRARY", "SYSTEMD", "Threads", "UTF8PROC", "XXHASH", "YAML", "LIBJPEG", "LIBPNG", "LIBWEBP", "LCMS",
    "ZXCVBN_LIBRARY", "GUMBO",
}


def check_file(source: str, used: set[str]) -> list[str]:
    allowed = GATED.get(source, set()).union(*(names for path, names in HARMLESS.items() if source.startswith(path)))
    violations = [f"{source} uses {name}(), which -isolated would not stop: use one of {', '.join(GATED)}"
                  for name in sorted(used - allowed) if WAYS_OUT.fullmatch(name)]
    if source in GATED and GATE not in used:
        violations.append(f"{source} does not call {GATE}(), or is not built")
    return violations


def check_libraries(cmake: str) -> list[str]:
    names = set(re.findall(r"(?:pkg_check_modules|find_library|find_package)\((\w+)", re.sub(r"#.*", "", cmake)))
    return [f"the library {name} is new: add its functions that reach the network to WAYS_OUT, and it to LIBRARIES"
            for name in sorted(names - LIBRARIES)]


def self_test() -> None:
    for name in set[str]().union(*GATED.values(), *HARMLESS.values()):
        assert check_file("node/services/new/new.c", {name, GATE}), name
    assert check_file("node/rpc/name.c", {"getaddrinfo"})
    assert not check_file("node/rpc/name.c", {"getaddrinfo", "malloc", GATE})
    assert check_libraries("pkg_check_modules(LDAP ldap)")


def main(arguments: list[str]) -> int:
    if len(arguments) != 2:
        print(__doc__.strip(), file=sys.stderr)
        return 2
    self_test()
    source_dir, build_dir = (pathlib.Path(argument).resolve() for argument in arguments)
    uses: dict[str, set[str]] = {source: set() for source in GATED}
    for top in ("node", "frontends"):
        for path in (build_dir / top).rglob("CMakeFiles"):
            folder = str(path.parent.relative_to(build_dir))
            uses |= {source: used for source, (_, used) in symbols(source_dir, build_dir, folder).items()}
    violations = [line for source, used in sorted(uses.items()) for line in check_file(source, used)]
    violations += check_libraries((source_dir / "cmake/dependencies.cmake").read_text())
    print("\n".join(violations) or f"isolation: ok, {len(uses)} files")
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
