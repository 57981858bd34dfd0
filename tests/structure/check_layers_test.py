#!/usr/bin/env python3
"""check_layers.py notices breaches, in small trees that have them."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True  # the source directory may be read-only

import check_layers  # noqa: E402


class Breaches(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("node/services/hooks/hooks.h", "node/services/hooks/hook_state.h", "node/search/search.h",
                     "node/dispatch/dispatch_internal.h", "node/dispatch/subscriptions/watch.h"):
            self.write(name, "")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def compile(self, name, text):
        self.write(name, text)
        top, module, rest = name.split("/", 2)
        output = self.root / "build" / top / module / "CMakeFiles/library.dir" / f"{rest}.o"
        output.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run([os.environ.get("CC", "cc"), "-c", self.root / name, "-o", output], check=True)

    def breaches(self, name, include):
        self.write(name, f"#include {include}\n")
        return "".join(check_layers.check_file(self.root, pathlib.Path(name)))

    def test_dispatch_includes_no_feature(self):
        self.assertIn("must not include services",
                      self.breaches("node/dispatch/access/a.c", '"services/hooks/hooks.h"'))
        self.assertIn("must not include search", self.breaches("node/dispatch/a.c", '"search/search.h"'))

    def test_a_service_has_one_public_header(self):
        for name in ("node/services/files/a.c", "node/daemon/a.c", "frontends/http/a.c"):
            self.assertEqual("", self.breaches(name, '"services/hooks/hooks.h"'))
            self.assertIn("is internal", self.breaches(name, '"services/hooks/hook_state.h"'))
        self.assertEqual("", self.breaches("node/services/hooks/a.c", '"services/hooks/hook_state.h"'))

    def test_a_service_does_not_see_into_dispatch(self):
        self.assertIn("is internal", self.breaches("node/services/kv/a.c", '"dispatch/dispatch_internal.h"'))
        self.assertIn("is internal", self.breaches("node/services/kv/a.c", '"dispatch/subscriptions/watch.h"'))

    def test_the_spelling_of_an_include_does_not_matter(self):
        for include in ('"../services/hooks/hooks.h"', "<services/hooks/hooks.h>"):
            self.assertIn("must not include services", self.breaches("node/dispatch/a.c", include))
        self.assertIn("is internal", self.breaches("node/services/kv/a.c", '"../hooks/hook_state.h"'))

    def test_dispatch_calls_no_service_that_it_declares_itself(self):
        self.compile("node/services/list.c", "int services = 1; int hook(void) { return 0; }")
        self.compile("node/dispatch/a.c",
                     "extern int services; int hook(void); int f(void) { return services + hook(); }")
        [breach] = check_layers.check_dispatch_symbols(self.root, self.root / "build")
        self.assertIn("needs hook", breach)

    def test_only_the_loaders_decide_by_stated_permissions(self):
        self.write("node/chat/channels/claims.c", "REACH_ACCESS chat_find_private")
        self.write("node/services/push/a.c", "/* REACH_ACCESS */")
        self.assertEqual([], check_layers.check_permissions(self.root))
        for word in ("REACH_ACCESS", "AUTH_PRIVATE_MANAGE", "chat_find_private"):
            self.write("node/services/push/a.c", word)
            [breach] = check_layers.check_permissions(self.root)
            self.assertIn(word, breach)

    def test_dispatch_names_few_methods(self):
        ids = [f"DISPATCH_M{i}" for i in range(check_layers.SINGLE_METHODS_MAX + 1)]
        self.write("node/dispatch/dispatch.h",
                   f"enum dispatch_method_id {{ {', '.join(ids)}, DISPATCH_METHOD_COUNT }};")
        self.write("node/dispatch/access/a.c", " ".join(ids[1:]))
        self.assertFalse(check_layers.check_single_methods(self.root))
        self.write("node/dispatch/b.h", ids[0])
        self.assertTrue(check_layers.check_single_methods(self.root))

    def test_generic_modules_name_no_kind_but_sends(self):
        self.write("node/chat/command.h", "enum command_kind { COMMAND_SEND_MESSAGE = 2, COMMAND_PUSH = 38, };")
        self.write("node/driver/a.c", "COMMAND_SEND_MESSAGE COMMAND_PUSH_TOO_SOON")
        self.write("node/driver/requests/leavers.c", "COMMAND_PUSH")
        self.write("node/services/push/a.c", "COMMAND_PUSH")
        self.assertEqual([], check_layers.check_command_kinds(self.root))
        for name in ("node/driver/space/b.c", "node/dispatch/b.h", "node/daemon/b.c"):
            self.write(name, "\nif (kind == COMMAND_PUSH)")
            self.assertIn(f"{name}:2: names COMMAND_PUSH", "".join(check_layers.check_command_kinds(self.root)))

    def test_generic_modules_build_no_key_of_a_record(self):
        self.write("node/chat/push/push_records.c", "const struct record_type push_record = {0};")
        self.write("node/dispatch/a.c", 'RECORD_DECODE(\n    push_record, value, &out); push_record_count("\\0");')
        self.assertEqual([], check_layers.check_record_types(self.root))
        for text, word in (("RECORD_KEY(push_record, id)", "push_record"), ('{"\\0cp", 3}', '"\\0cp')):
            self.write("node/daemon/restore.c", f"int a;\nint b;\n{text}")
            [breach] = check_layers.check_record_types(self.root)
            self.assertIn(f"node/daemon/restore.c:3: names {word};", breach)

    def test_no_file_of_apply_reads_a_clock(self):
        for name in ("node/chat/apply.c", "node/chat/hooks/apply_hooks.c", "node/chat/kv/kv_commands.c"):
            self.assertIn("in pure code", self.breaches(name, "<time.h>"))
            self.compile(name, "long time(long *); long f(void) { return time(0); }")
            self.assertIn(f"{name}: needs time",
                          "".join(check_layers.check_apply_symbols(self.root, self.root / "build")))


if __name__ == "__main__":
    unittest.main()
