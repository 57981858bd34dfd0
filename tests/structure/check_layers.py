#!/usr/bin/env python3
"""Checks which module includes which, and that the pure parts are pure.

    check_layers.py SOURCE_DIR [BUILD_DIR]

Reads the #include lines of node/, frontends/ and ctl/. With a build directory it also reads the
symbols of the raft library, of the state machine's apply and of dispatch. Prints each breach as
`file:line: what`, and exits 1 if there is any.
"""

import os
import pathlib
import re
import subprocess
import sys

# Module (a folder) -> the other modules whose headers it may include. "proto" stands for generated
# messages. The daemon is the program itself and may include everyone.
MAY_INCLUDE = {
    "base": set(),
    "languages": {"base"},
    "auth": {"base"},
    "tls": {"base", "auth"},
    "raft": {"base"},
    "storage": {"base"},
    "store": {"base"},
    "backup": {"base", "storage", "store"},
    "backups": {"base", "auth", "storage", "store", "backup", "chat", "config", "s3"},
    "chat": {"base", "store"},
    "json": {"base", "proto"},
    "markup": {"base", "json"},
    "blocks": {"base", "json", "markup", "proto"},
    "net": {"base", "tls"},
    "http1": {"base", "net"},
    "rpc": {"base", "tls"},
    "h2": {"base", "net"},
    "config": {"base", "auth", "languages"},
    "peer": {"base", "rpc", "h2", "json", "raft", "tls", "proto"},
    "driver": {"base", "raft", "storage", "store", "backup", "chat", "peer"},
    "manifest": {"base", "json", "chat"},
    "presence": {"base", "json"},
    "previews": {"base"},
    "search": {"base", "chat"},
    "fetch": {"base"},
    "mail": {"base", "auth", "fetch", "languages"},
    "s3": {"base", "auth", "fetch"},
    "provider": {"base", "auth", "fetch", "storage"},
    "acme": {"base", "auth", "fetch", "storage"},
    "dispatch": {"auth", "base", "json", "proto", "chat", "driver", "provider"},
    "services": {"auth", "base", "json", "proto", "chat", "driver", "dispatch", "markup", "presence", "search",
                 "mail", "backups", "fetch", "s3", "previews", "blocks", "languages"},
    "health": {"proto"},
    "frontend_grpc": {"base", "json", "h2", "proto", "dispatch", "services", "health",
                      "frontend_common"},
    "frontend_common": {"base", "json", "net", "proto", "dispatch", "services"},
    "frontend_ws": {"base", "json", "net", "http1", "proto", "dispatch", "services", "frontend_common"},
    "frontend_http": {"base", "json", "http1", "proto", "dispatch", "services", "health",
                      "frontend_common", "frontend_ws", "frontend_mcp", "frontend_scim", "frontend_slack", "markup",
                      "frontend_relay", "languages"},
    "frontend_relay": {"base", "net", "dispatch", "services"},
    "frontend_scim": {"base", "json", "http1", "proto", "dispatch", "services", "frontend_common"},
    "frontend_mcp": {"base", "json", "markup", "http1", "proto", "dispatch", "services", "frontend_common"},
    "frontend_slack": {"base", "json", "markup", "net", "http1", "proto", "dispatch", "services", "frontend_common",
                       "manifest", "frontend_ws", "blocks"},
    "frontend_irc": {"base", "net", "proto", "dispatch", "services", "frontend_common"},
    "ctl": {"base", "auth", "backup", "backups", "chat", "config", "fetch", "json", "manifest", "markup", "rpc", "proto",
            "languages", "store"},
}
PROGRAM = "daemon"

# Pairs that may share these headers only.
ONLY_HEADERS = {
    ("config", "auth"): {"node/auth/settings.h"},
    ("tls", "auth"): {"node/auth/pem_file.h", "node/auth/secret_file.h"},
    ("ctl", "auth"): {"node/auth/token.h", "node/auth/pem_file.h", "node/auth/secret_file.h"},
    ("ctl", "chat"): {"node/chat/channels/conversation.h", "node/chat/files/file.h", "node/chat/files/bucket.h",
                      "node/chat/apps/extras.h", "node/chat/emoji/emoji.h", "node/chat/guests/guest.h",
                      "node/chat/holds/hold.h", "node/chat/holds/hold_queries.h", "node/chat/holds/participation.h",
                      "node/chat/chat.h", "node/chat/accounts/account.h", "node/chat/streams/stream.h",
                      "node/chat/hooks/hook.h", "node/chat/attention/attention.h", "node/chat/messages/records.h",
                      "node/chat/records/checker.h", "node/chat/records/record_types.h",
                      "node/chat/metadata/metadata.h", "node/chat/metadata/metadata_map.h",
                      "node/chat/link_previews/cards.h", "node/chat/profiles/profile.h",
                      "node/chat/provisioning/provisioning.h"},
    ("ctl", "store"): {"node/store/row.h", "node/store/message_extras.h"},
    ("peer", "raft"): {"node/raft/raft.h"},
    ("frontend_grpc", "dispatch"): {"node/dispatch/dispatch.h", "node/dispatch/frontend.h",
                                    "node/dispatch/login/login.h", "node/dispatch/login/last_token.h"},
    ("frontend_common", "dispatch"): {"node/dispatch/dispatch.h", "node/dispatch/frontend.h",
                                      "node/dispatch/login/login.h", "node/dispatch/login/sign_on.h",
                                      "node/dispatch/jobs.h"},
    ("frontend_grpc", "frontend_common"): {"frontends/common/download.h", "frontends/common/errand.h",
                                           "frontends/common/presence_feed.h", "frontends/common/upload.h"},
    ("frontend_ws", "dispatch"): {"node/dispatch/order.h"},
    ("frontend_http", "frontend_ws"): {"frontends/ws/ws.h"},
    ("frontend_http", "frontend_mcp"): {"frontends/mcp/mcp.h"},
    ("frontend_mcp", "dispatch"): {"node/dispatch/dispatch.h"},
    ("frontend_http", "frontend_scim"): {"frontends/scim/scim.h"},
    ("frontend_http", "frontend_relay"): {"frontends/relay/relay.h"},
    ("frontend_relay", "dispatch"): {"node/dispatch/dispatch.h", "node/dispatch/frontend.h"},
    ("frontend_relay", "net"): {"node/net/net.h", "node/net/datagrams.h"},
    ("frontend_scim", "dispatch"): {"node/dispatch/dispatch.h"},
    ("frontend_slack", "frontend_ws"): {"frontends/ws/engine.h"},
    ("frontend_slack", "dispatch"): {"node/dispatch/dispatch.h", "node/dispatch/login/login.h"},
    ("frontend_http", "dispatch"): {"node/dispatch/dispatch.h", "node/dispatch/frontend.h",
                                    "node/dispatch/login/login.h", "node/dispatch/login/sign_on.h"},
    ("frontend_irc", "dispatch"): {"node/dispatch/dispatch.h", "node/dispatch/frontend.h",
                                   "node/dispatch/login/login.h"},
    ("provider", "storage"): {"node/storage/fs.h", "node/storage/whole_file.h"},
    ("mail", "auth"): {"node/auth/pem_file.h", "node/auth/secret_file.h"},
    ("backups", "auth"): {"node/auth/secret_file.h"},
    ("s3", "auth"): {"node/auth/pem_file.h", "node/auth/secret_file.h"},
    ("acme", "auth"): {"node/auth/pem_file.h", "node/auth/secret_file.h", "node/auth/token.h"},
    ("acme", "storage"): {"node/storage/fs.h", "node/storage/whole_file.h"},
    ("services", "search"): {"node/search/search.h", "node/search/words.h"},
    ("dispatch", "provider"): {"node/provider/provider.h"},
}

SINGLE_METHODS_MAX = 8  # that dispatch names; all else about a method stands in its row

# These modules know a kind of command only by its row, apart from sends, and build no key of a record.
GENERIC_MODULES = ("driver", "dispatch", "daemon")
SENDS = {"COMMAND_SEND_MESSAGE", "COMMAND_SEND_MESSAGES"}
# It adds an option that the previous release's followers leave to the leader.
REWRITES = {"node/driver/requests/leavers.c"}

# What a command states about its sender, and the permissions that open private channels. channel_check() decides by
# them, and other code asks it (docs/design/features.md#messages-and-channels).
STATED = re.compile(r"\b(REACH_\w+|SENDER_(IS|HAS)_\w+|CLAIM_(MANAGE|CREATE)|JOINS_BY_\w+|GRANT_\w+"
                    r"|is_creator_only|is_moderator|AUTH_PRIVATE_(MANAGE|ACCESS))\b")
MAY_NAME_STATED = {
    "node/chat/channels/permissions.*": "the function",
    "node/dispatch/access/channel_access.c": "a loader",
    "node/dispatch/access/sender_claims.c": "a loader",
    "node/chat/channels/claims.*": "the codec",
    "node/chat/command.h": "the codec",
    "node/chat/command_options.c": "the codec",
    "node/chat/apps/interaction.c": "the codec",
    "node/chat/attention/join_change.*": "the codec",
    "node/chat/policy/policy.h": "the codec",
    "node/auth/settings.h": "the configuration",
    "node/services/end_users/end_users.h": "a permission over accounts, which opens no channel",
    "node/services/hooks/hook_access.h": "the permission to create a hook that has no channel",
    "node/config/security.c": "the configuration",
    "node/dispatch/access/grants.c": "shows the roles, and offers methods without a channel",
    "node/dispatch/access/access.c": "a list has no channel in which to ask about naming others",
    "node/chat/messages/apply_send.c": "passes the decision about moderating on to apply_kinds.c",
    "node/chat/messages/apply_kinds.c": "the same",
    "node/chat/*/screen_*.c": "a salvage has lost the facts, and judges by the command",
}
# Services that look a private channel up for nobody. All others use dispatch/access/channel_access.h.
FINDS_PRIVATE = re.compile(r"\bchat_find_(kept_)?private\b")
MAY_FIND_PRIVATE = {
    "node/services/messages/publish.c": "only chooses how many frames are in flight",
    "node/services/people/handlers_handovers.c": "counts a leaver's channels, and shows only what the caller may list",
    "node/services/presence/receipts.c": "one scan serves all watchers, and each is checked when it takes the marks",
}

# Headers for the program only: it alone chooses the kind of store.
PROGRAM_HEADERS = {"node/store/lmdb.h", "node/dispatch/service.h"}

# Internal like a header named *_internal.h, because they include one.
INTERNAL_HEADERS = {"node/dispatch/subscriptions/subscription.h", "node/dispatch/subscriptions/watch.h"}

# The folders of ctl/ that every subcommand uses. They include nothing else of ctl/.
CTL_SHARED = {"cli", "client"}

# Foreign header (a prefix) -> the only modules that know the library.
FOREIGN = {
    "lmdb.h": {"store"},
    "grpc/": {"rpc"},
    "nghttp2/": {"h2"},
    "openssl/": {"frontend_ws", "backups", "acme", "auth", "s3", "store", "chat", "tls", "ctl", "frontend_common", "frontend_irc",
                 "frontend_relay"},
    "archive.h": {"ctl"},
    "idn2.h": {"mail", "fetch"},
    "gumbo.h": {"previews"},
    "libpsl.h": {"ctl"},
    "utf8proc.h": {"ctl", "mail", "markup", "dispatch", "services", "search", "frontend_common", "frontend_irc"},
    "zstd": {"backups"},
    "sqlite3.h": {"ctl", "search"},
    "libstemmer.h": {"config", "search", "ctl"},
    "jpeglib.h": {"previews"},
    "lcms2.h": {"previews"},
    "png.h": {"previews"},
    "webp/": {"previews"},
    "argon2.h": {"auth"},
    "zxcvbn.h": {"dispatch"},
    "curl/": {"fetch", "mail", "s3"},
    "yaml.h": {"config", "manifest"},
    "ev.h": {"net"},
    "libwebsockets.h": {"frontend_ws"},
    "systemd/": {PROGRAM},
}
# A header of ours that wraps a library counts as one of the library's: the same modules may include it.
WRAPPERS = {"node/base/sha256.h": "openssl/"}
FOREIGN |= {path.removeprefix("node/"): FOREIGN[prefix] for path, prefix in WRAPPERS.items()}

# The pure parts: nothing that could tell the time, roll dice, or reach the world.
PURE_HEADERS = {
    "assert.h", "inttypes.h", "limits.h", "stdbool.h", "stddef.h", "stdint.h", "stdlib.h",
    "stdnoreturn.h", "string.h", "uthash.h",
}
PURE_HEADERS_OF = {"node/chat/channels/apply_channels.c": {"stdio.h"}}  # snprintf; its symbols show if it does more
PURE_SOURCES = re.compile(r"node/raft/|node/chat/(.+/)?(apply[^/]*|\w+_commands\.c)$")

# What the raft library may need from outside. Random numbers come from a seed that an event or the
# configuration brought: base/random.h computes them without asking anybody.
RAFT_SYMBOLS = {
    "calloc", "check_failed", "free", "malloc", "memchr", "memcmp", "memcpy", "memmove", "memset",
    "random_below", "random_next", "random_seed", "realloc",
}
# Put there by the compiler.
TOOL_SYMBOLS = re.compile(r"^(__(asan|ubsan|tsan|msan|sanitizer|sancov|gcov|llvm)_|__stack_chk_"
                          r"|_GLOBAL_OFFSET_TABLE_$|__start___sancov|__stop___sancov)")

# FORTIFY's name of a function that also knows the size of what it writes to: __memcpy_chk.
FORTIFIED = re.compile(r"^__(\w+)_chk$")

# Locks are fine: readers look at the overlay that apply writes.
APPLY_FORBIDDEN = re.compile(
    r"^(time|clock|clock_.*|gettimeofday|localtime.*|gmtime.*|nanosleep|usleep|sleep"
    r"|rand|rand_r|random|srand.*|srandom|drand48|.*rand48|getrandom|getentropy|random_.*"
    r"|open|open64|openat.*|read|pread.*|write|pwrite.*|fsync|fdatasync|close|rename.*|unlink.*"
    r"|fopen.*|fread|fwrite|fprintf|printf|puts|perror|dprintf|socket|connect|send.*|recv.*"
    r"|poll|ppoll|epoll_.*|getenv|mdb_.*|fs_.*|log_write|pthread_create|pthread_join|pthread_cond_timedwait|mailbox_.*)$")

INCLUDE = re.compile(r'^\s*#\s*include\s+(["<])([^">]+)[">]')


def module_of(path):
    """The module of a file, by its path inside the repository: its folder."""
    parts = path.parts
    if parts[0] == "frontends":
        return "frontend_" + parts[1] if len(parts) > 2 else None
    if parts[0] == "ctl":
        return "ctl"
    return parts[1] if parts[0] == "node" and len(parts) > 2 else None


def service_of(path):
    return path.parts[2] if path.parts[:2] == ("node", "services") and len(path.parts) > 3 else None


def resolve(source_dir, includer, name):
    """The repository path that an include means; None if it is generated or foreign."""
    for folder in (includer.parent, *map(pathlib.Path, (includer.parts[0], "node", "frontends"))):
        if (source_dir / folder / name).is_file():
            return pathlib.Path(os.path.normpath(folder / name))
    return None


def check_quoted(source_dir, path, module, name):
    if name.endswith(".pb-c.h"):
        target, target_module = None, "proto"
    else:
        target = resolve(source_dir, path, name)
        if target is None:
            # Generated for the module itself (the embedded page), so without a folder.
            return f'"{name}" is in no module' if "/" in name else None
        target_module = module_of(target)
    if target_module == "ctl" and path.parts[1] in CTL_SHARED and target.parts[1] not in CTL_SHARED:
        return f'ctl/{path.parts[1]} must not know a subcommand ("{name}")'
    service = None if target is None else service_of(target)
    if service not in (None, service_of(path)) and target.name != f"{service}.h":
        return f'"{name}" is internal to the service {service}: include services/{service}/{service}.h'
    if module == PROGRAM or target_module == module:
        return None
    if target_module not in MAY_INCLUDE[module]:
        return f'{module} must not include {target_module} ("{name}")'
    if target is not None and (target.stem.endswith("_internal") or target.as_posix() in INTERNAL_HEADERS):
        return f'"{name}" is internal to {target_module}'
    if target is not None and target.as_posix() in PROGRAM_HEADERS:
        return f'"{name}" is for {PROGRAM} only'
    only = ONLY_HEADERS.get((module, target_module))
    if only is not None and target.as_posix() not in only:
        return f"{module} may include {', '.join(sorted(only))} only, not {target.as_posix()}"
    return None


def check_foreign(path, module, name, is_quoted):
    for prefix, modules in FOREIGN.items():
        if name.endswith(".pb-c.h"):
            continue  # generated messages live under the names of their packages, grpc/ too
        if name.startswith(prefix) and module not in modules and WRAPPERS.get(path.as_posix()) != prefix:
            return f"<{name}> belongs to {', '.join(sorted(modules))} only, not to {module}"
    if is_quoted or not PURE_SOURCES.match(path.as_posix()):
        return None
    if name not in PURE_HEADERS | PURE_HEADERS_OF.get(path.as_posix(), set()):
        return f"<{name}> in pure code; it may include {', '.join(sorted(PURE_HEADERS))}"
    return None


def check_file(source_dir, path):
    module = module_of(path)
    if module != PROGRAM and module not in MAY_INCLUDE:
        return [f"{path}:1: is in no module that tests/structure/check_layers.py knows"]
    breaches = []
    lines = (source_dir / path).read_text(encoding="utf-8").splitlines()
    for number, line in enumerate(lines, 1):
        match = INCLUDE.match(line)
        if match is None:
            continue
        name = match.group(2)
        is_quoted = match.group(1) == '"' or ("/" in name and resolve(source_dir, path, name) is not None)
        breach = check_foreign(path, module, name, is_quoted)
        if breach is None and is_quoted:
            breach = check_quoted(source_dir, path, module, name)
        if breach is not None:
            breaches.append(f"{path}:{number}: {breach}")
    return breaches


def check_includes(source_dir):
    breaches = []
    count = 0
    for top in ("node", "frontends", "ctl"):
        for path in sorted((source_dir / top).rglob("*.[ch]")):
            breaches += check_file(source_dir, path.relative_to(source_dir))
            count += 1
    print(f"{count} files: includes checked")
    return breaches


def symbols(source_dir, build_dir, folder):
    """Source -> (defined, undefined) global symbol names, of every compiled source below `folder`.

    The objects are read one by one, because an archive knows them by their base names only."""
    built = {}
    for target in (build_dir / folder / "CMakeFiles").glob("*.dir"):
        for path in target.rglob("*.c.o"):
            source = f"{folder}/{path.relative_to(target).with_suffix('')}"
            if (source_dir / source).is_file():  # the object of a moved source stays behind
                built[str(path)] = source
    objects = {source: (set(), set()) for source in built.values()}
    if not built:
        return objects
    output = subprocess.run(["nm", "--format=posix", "--print-file-name", *built], check=True, text=True,
                            stdout=subprocess.PIPE).stdout
    for line in output.splitlines():
        path, _, rest = line.rpartition(": ")
        name, kind = rest.split()[:2]
        defined, undefined = objects[built[path]]
        if kind in "Uvw":
            undefined.add(FORTIFIED.sub(r"\1", name))
        elif kind.isupper() or kind in "iu":
            defined.add(FORTIFIED.sub(r"\1", name))
    return objects


def check_pure_symbols(source_dir, build_dir, folder, is_allowed, rule):
    """is_allowed(symbol, defined) decides about what the pure sources below `folder` need."""
    sources = [name for path in sorted((source_dir / folder).rglob("*.c"))
               if PURE_SOURCES.match(name := path.relative_to(source_dir).as_posix())]
    if not sources:
        return [f"{folder}: has no pure source; say in check_layers.py where they are now"]
    objects = symbols(source_dir, build_dir, folder)
    defined = set().union(*(d for d, _ in objects.values()))
    breaches = []
    for source in sources:
        if source not in objects:
            breaches.append(f"{source}: has no object in {build_dir}; build first")
            continue
        breaches += [f"{source}: needs {symbol}; {rule}"
                     for symbol in sorted(objects[source][1]) if not is_allowed(symbol, defined)]
    print(f"{folder}: symbols of {len(sources)} pure sources checked")
    return breaches


def check_raft_symbols(source_dir, build_dir):
    return check_pure_symbols(
        source_dir, build_dir, "node/raft",
        lambda symbol, defined: symbol in defined | RAFT_SYMBOLS or TOOL_SYMBOLS.match(symbol),
        "the raft core is pure")


def check_apply_symbols(source_dir, build_dir):
    return check_pure_symbols(source_dir, build_dir, "node/chat",
                              lambda symbol, _: APPLY_FORBIDDEN.match(symbol) is None,
                              "apply is deterministic and does no I/O")


def check_single_methods(source_dir):
    folder = source_dir / "node" / "dispatch"
    ids = re.search(r"enum dispatch_method_id \{(.*?)DISPATCH_METHOD_COUNT",
                    (folder / "dispatch.h").read_text(encoding="utf-8"), re.DOTALL).group(1)
    words = {word for path in folder.rglob("*.[ch]") if path.name != "dispatch.h"
             for word in re.findall(r"\w+", path.read_text(encoding="utf-8"))}
    named = sorted(words & set(re.findall(r"DISPATCH_\w+", ids)))
    if len(named) <= SINGLE_METHODS_MAX:
        return []
    return [f"node/dispatch: names {', '.join(named)}; at most {SINGLE_METHODS_MAX} methods may be named"]


def find_in_generic_modules(source_dir, pattern):
    """Yields the place and the text of each match."""
    for module in GENERIC_MODULES:
        for path in sorted((source_dir / "node" / module).rglob("*.[ch]")):
            name = path.relative_to(source_dir).as_posix()
            text = "" if name in REWRITES else path.read_text(encoding="utf-8")
            line, start = 1, 0
            for match in re.finditer(pattern, text):
                line, start = line + text.count("\n", start, match.start()), match.start()
                yield f"{name}:{line}", match.group()


def check_command_kinds(source_dir):
    header = (source_dir / "node/chat/command.h").read_text(encoding="utf-8")
    body = re.search(r"enum command_kind \{(.*?)\};", header, re.DOTALL).group(1)
    kinds = set(re.findall(r"(COMMAND_\w+) =", body)) - SENDS
    return [f"{place}: names {word}; say what is true of that kind in its row"
            for place, word in find_in_generic_modules(source_dir, r"\bCOMMAND_\w+") if word in kinds]


def check_record_types(source_dir):
    """A value that a query or a result has returned may be decoded."""
    types = {name for path in (source_dir / "node/chat").rglob("*.c")
             for name in re.findall(r"^const struct record_type (\w+) =", path.read_text(encoding="utf-8"), re.MULTILINE)}
    if not types:
        return ["node/chat: has no record type; say in check_layers.py how they are declared now"]
    words = find_in_generic_modules(source_dir, r'RECORD_DECODE\(\s*\w+|"\\0[A-Za-z]+|\w+')
    return [f"{place}: names {word}; leave the keys of records to their feature"
            for place, word in words if word in types or word.startswith('"')]


def check_reserved(source_dir, folder, pattern, allowed):
    """Comments do not count."""
    breaches = []
    for path in sorted((source_dir / folder).rglob("*.[ch]")):
        name = path.relative_to(source_dir)
        code = re.sub(r"/\*.*?\*/", "", path.read_text(encoding="utf-8"), flags=re.DOTALL)
        if (match := pattern.search(code)) and not any(map(name.match, allowed)):
            breaches.append(f"{name}: names {match.group()}; ask channel_check() through a loader")
    return breaches


def check_permissions(source_dir):
    return (check_reserved(source_dir, "node", STATED, MAY_NAME_STATED)
            + check_reserved(source_dir, "frontends", STATED, {})
            + check_reserved(source_dir, "node/services", FINDS_PRIVATE, MAY_FIND_PRIVATE))


def check_dispatch_symbols(source_dir, build_dir):
    of_services = set().union(*(d for d, _ in symbols(source_dir, build_dir, "node/services").values()))
    if "services" not in of_services:
        return [f"node/services: has no objects in {build_dir}; build first"]
    return [f"{source}: needs {symbol}; dispatch knows only the list of services"
            for source, (_, undefined) in sorted(symbols(source_dir, build_dir, "node/dispatch").items())
            for symbol in sorted(undefined & of_services - {"services"})]


def main(arguments):
    if len(arguments) not in (1, 2):
        print(__doc__.strip(), file=sys.stderr)
        return 2
    source_dir = pathlib.Path(arguments[0]).resolve()
    breaches = check_includes(source_dir) + check_single_methods(source_dir)
    breaches += check_command_kinds(source_dir) + check_record_types(source_dir) + check_permissions(source_dir)
    if len(arguments) == 2:
        build_dir = pathlib.Path(arguments[1]).resolve()
        breaches += check_raft_symbols(source_dir, build_dir)
        breaches += check_apply_symbols(source_dir, build_dir)
        breaches += check_dispatch_symbols(source_dir, build_dir)
    for breach in breaches:
        print(breach)
    print("layers: ok" if not breaches else f"layers: {len(breaches)} breaches")
    return 1 if breaches else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
