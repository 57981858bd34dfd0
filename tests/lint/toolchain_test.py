"""Checks what scripts/toolchain downloads, with stand-ins for the machine's tools. Run by ./do test lint."""

import hashlib
import os
import platform
import re
import shutil
import subprocess
import tempfile
import unittest
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WORKS = "#!/bin/sh\necho {}\n"
TOO_OLD = "#!/bin/sh\nexit 1\n"


class Toolchain(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" with a space")))
        self.folder = self.root / "tools"
        shutil.copy(ROOT / "scripts/toolchain", self.root)
        (self.root / "toolchain.txt").touch()
        (self.root / "machine").mkdir()
        self.env = {"PATH": f"{self.root}/machine:{os.defpath}"}
        self.install("cmake", TOO_OLD)

    def install(self, name, script):
        (self.root / "machine" / name).write_text(script)
        (self.root / "machine" / name).chmod(0o755)

    def pin_cmake(self, version, checksum=None):
        wheel = self.root / f"{version}.whl"
        with zipfile.ZipFile(wheel, "w") as archive:
            entry = zipfile.ZipInfo("cmake/data/bin/cmake")
            entry.external_attr = 0o100755 << 16
            archive.writestr(entry, WORKS.format(version))
        checksum = checksum or hashlib.sha256(wheel.read_bytes()).hexdigest()
        (self.root / "toolchain.txt").write_text(f"cmake {platform.machine()} {checksum} {wheel.as_uri()}\n")

    def toolchain(self, *arguments, code=0):
        result = subprocess.run([self.root / "toolchain", *arguments], env=self.env, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout

    def output_of(self, name):
        return subprocess.check_output([self.folder / "bin" / name], env=self.env, text=True)

    def test_a_machine_that_has_the_tools_gets_nothing(self):
        for name in "cc", "cmake":
            self.install(name, WORKS.format("machine"))
        self.assertEqual(self.toolchain(self.folder, "gcc", "cmake"), "")
        self.assertFalse(self.folder.exists())

    def test_the_required_gcc_is_used_even_if_cc_is_older(self):
        self.install("cc", TOO_OLD)
        self.install("gcc-16", WORKS.format("machine"))
        self.toolchain(self.folder, "gcc")
        self.assertEqual(self.output_of("cc"), "machine\n")

    def test_a_tool_is_downloaded_once_for_each_pin(self):
        for version in "first", "second":
            self.pin_cmake(version)
            self.assertEqual(self.toolchain("--missing", self.folder, "cmake"), "cmake\n")
            self.toolchain(self.folder, "cmake")
            self.assertEqual(self.output_of("cmake"), f"{version}\n")
            self.assertEqual(self.toolchain(self.folder, "cmake"), "")

    def test_a_file_with_another_checksum_is_not_installed(self):
        self.pin_cmake("first", checksum="0" * 64)
        self.assertIn("does not have the checksum", self.toolchain(self.folder, "cmake", code=1))
        self.assertEqual(self.toolchain("--missing", self.folder, "cmake"), "cmake\n")

    def test_an_architecture_without_pins_is_told_what_to_install(self):
        self.assertRegex(self.toolchain(self.folder, "cmake", code=1), r"no download of CMake [\d.]+ .* Install it")

    def test_the_build_requires_the_same_versions(self):
        required = dict(re.findall(r"^([A-Z_]+)=([\d.]+)$", (ROOT / "scripts/toolchain").read_text(), re.MULTILINE))
        self.assertEqual((ROOT / ".python-version").read_text().strip(), required["PYTHON"])
        build = (ROOT / "CMakeLists.txt").read_text()
        self.assertIn(f"cmake_minimum_required(VERSION {required['CMAKE_MIN']})", build)
        self.assertEqual(re.findall(r"VERSION_GREATER_EQUAL (\d+)", build),
                         [required["GCC_MIN"], required["CLANG_MIN"]])


if __name__ == "__main__":
    unittest.main()
