"""What the web UI and raftogramctl need to know from the METHOD() rows, which they cannot read."""

from pathlib import Path

import method_rows
from google.protobuf.descriptor_pb2 import FileDescriptorSet

NOTICE = "Generated from the METHOD() rows by ./do generate. DO NOT EDIT."
LISTS = {"OF_BOTS": "ASKS_APP", "IRREVERSIBLE": "IRREVERSIBLE", "OF_MEMBERS": "CHANGES_MEMBERS", "ANONYMOUS": "OPEN"}


def held_methods(rows: dict[str, method_rows.Row]) -> str:
    held = {name: row for name, row in rows.items() if row.activity}
    lines = [f"// {NOTICE}", "// The methods that held_calls.js holds. node/dispatch/handler.h explains their flags.",
             "import { t } from '../languages/translate.js';", ""]
    for constant, flag in LISTS.items():
        names = ", ".join(f"'{name}'" for name, row in held.items() if flag in row.flags)
        lines += ["// prettier-ignore", f"export const {constant} = [{names}]; // not translated: METHOD_{flag}"]
    lines += ["", "/** What the user sees while a call waits, by method. */", "// prettier-ignore",
              "export const LABELS = new Map(Object.entries({"]
    for activity in sorted({row.activity or "" for row in held.values()}):
        names = " ".join(name for name, row in held.items() if row.activity == activity)
        lines.append(f"  '{names}': t({activity!r}),")
    lines.append("}).flatMap(([methods, label]) => methods.split(' ').map((method) => [method, label])));")
    return "\n".join([*lines, ""])


def event_methods(rows: dict[str, method_rows.Row]) -> str:
    names = "".join(f'    "{name}",\n' for name, row in rows.items() if "TARGET_OPTIONAL" in row.flags)
    return (f"/* {NOTICE} */\n#include <stddef.h>\n\n/* clang-format off */\n"
            f"static const char *const methods_with_optional_target[] = {{\n{names}    NULL,\n}};\n")


def files(descriptor_set: bytes) -> dict[Path, bytes]:
    names = {method.name for file in FileDescriptorSet.FromString(descriptor_set).file
             for service in file.service for method in service.method}
    rows = dict(sorted(method_rows.read_rows(names).items()))
    return {Path("web/lib/held_methods.js"): held_methods(rows).encode(),
            Path("ctl/admin_events/methods.h"): event_methods(rows).encode()}
