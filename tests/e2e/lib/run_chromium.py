#!/usr/bin/python3 -IS
"""Runs $CHROMIUM, and waits for all its processes.

Chromium often does not wait for the parent of its renderers, so tests/run_files.mjs would miss
their CPU time.
"""

import contextlib
import ctypes
import os
import sys

PR_SET_CHILD_SUBREAPER = 36
CHROMIUM = os.environ["CHROMIUM"]

ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
_, status = os.waitpid(os.posix_spawn(CHROMIUM, [CHROMIUM, *sys.argv[1:]], os.environ), 0)
with contextlib.suppress(ChildProcessError):
    while True:
        os.wait()
sys.exit(os.waitstatus_to_exitcode(status))
