#!/usr/bin/env python3
"""release/portable/make.py VERSION BUILD OUT: makes the contents of the portable archive in the new folder OUT.

BUILD is a finished CMake build, whose programs are only stripped. They get every library that the loader finds for
them here, the loader itself, and what the C library loads later. SOURCE_DATE_EPOCH is the date of the SBOM.
"""

import functools
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROGRAMS = ["raftogram", "raftogramctl"]
NSS_LIBRARY = "libraftogram_nss.so"
# Not lib/ itself: if the archive is unpacked into /usr/local, all of the host's programs would load its C library.
PRIVATE = "lib/raftogram"
LOCALE = Path("/usr/lib/locale/C.utf8")  # raftogramctl needs it for the widths of characters and for names in zips


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def install_build(build: Path, out: Path) -> None:
    """The unit then names /usr/local/bin/raftogram, which `install` makes a link."""
    with tempfile.TemporaryDirectory(dir=out.parent) as stage:
        subprocess.run(["cmake", "--install", build, "--prefix", "/usr/local", "--strip"], check=True,
                       stdout=subprocess.DEVNULL, env={**os.environ, "DESTDIR": stage})
        Path(stage, "usr/local").rename(out)
    (out / PRIVATE).mkdir()
    output("strip", "-o", out / PRIVATE / NSS_LIBRARY, build / NSS_LIBRARY)


def copy_executable(source: Path, target: Path) -> None:
    shutil.copyfile(source, target)
    target.chmod(0o755)


@functools.cache
def debian_files() -> set[str]:
    """The regular files of all packages. Their lists may name a file below /lib or /usr/lib, which are one."""
    lists = Path("/var/lib/dpkg/info").glob("*.md5sums")
    names = (os.fsdecode(line[34:]) for path in lists for line in path.read_bytes().splitlines())
    return {f"/usr/{name.removeprefix('usr/')}" for name in names}


def debian_library(link: Path) -> Path:
    """The file that the SBOM names. ldconfig points the link at the newest version beside it, whatever its origin."""
    for path in [link, *sorted(link.parent.glob(f"{link.name}.*"))]:
        if str(path.resolve()) in debian_files():
            return path
    sys.exit(f"release/portable/make.py: {link} is from no Debian package, so its source and license are unknown")


def bundle_program(name: str, out: Path) -> None:
    """Moves the program to PRIVATE, beside its libraries, and puts a launcher in its place."""
    launcher = out / "bin" / name
    program = launcher.rename(out / PRIVATE / name)
    loaded = output("ldd", program)
    loader = re.search(r"^\s*(/\S+) \(0x", loaded, re.MULTILINE)
    if loader is None or "not found" in loaded:
        sys.exit(f"release/portable/make.py: the loader cannot resolve {name}:\n{loaded}")
    copy_executable(Path(loader[1]), out / "libexec" / name)
    for soname, path in re.findall(r"^\s*(\S+) => (/\S+) \(0x", loaded, re.MULTILINE):
        shutil.copyfile(debian_library(Path(path)), out / PRIVATE / soname)
        if soname.startswith("libc.so"):
            # With GCONV_PATH, the cache is not read. It is the only file here that no package has.
            shutil.copytree(Path(path).resolve().parent / "gconv", out / PRIVATE / "gconv", dirs_exist_ok=True,
                            ignore=shutil.ignore_patterns("*.cache"))
    launcher.write_text((HERE / "launcher").read_text().replace("@PROGRAM@", name))
    launcher.chmod(0o755)


def write_licenses(version: str, build: Path, out: Path) -> None:
    """The SBOM, and the license and the source of each Debian package in it."""
    folder = out / "share/doc/raftogram/licenses"
    shutil.copytree("/usr/share/common-licenses", folder / "common-licenses")
    sbom = output(HERE.parent / "sbom", version, "-", *(build / name for name in PROGRAMS))
    (folder / "raftogram.spdx.json").write_text(sbom)
    rows = [("package", "version", "source package")]
    for package in json.loads(sbom)["packages"]:
        if package.get("supplier") == "Organization: Debian":
            name = package["name"]
            (folder / name).mkdir()
            shutil.copyfile(f"/usr/share/doc/{name}/copyright", folder / name / "copyright")
            rows.append((name, package["versionInfo"], "=".join(package["sourceInfo"].split()[-2:])))
    table = "".join(f"{name:<24} {number:<36} {source}\n" for name, number, source in rows)
    (folder / "README").write_text((HERE / "licenses.txt").read_text() + table)
    (folder / "sources.txt").write_text("".join(sorted({f"{source}\n" for _, _, source in rows[1:]})))


def write_checksums(version: str, out: Path) -> None:
    """VERSION names the installed copy. Its hash tells apart two builds that differ only in their libraries."""
    files = sorted(path for path in out.rglob("*") if path.is_file() and not path.is_symlink())
    sums = "".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.relative_to(out)}\n" for path in files)
    (out / "SHA256SUMS").write_text(sums)
    (out / "VERSION").write_text(f"{version}-{hashlib.sha256(sums.encode()).hexdigest()[:8]}\n")


def main(version: str, build: Path, out: Path) -> None:
    install_build(build, out)
    (out / "libexec").mkdir()
    for name in PROGRAMS:
        bundle_program(name, out)
    shutil.copytree(LOCALE, out / PRIVATE / "locale" / LOCALE.name)
    shutil.copyfile(HERE / "find_cas.sh", out / "libexec/find_cas.sh")
    copy_executable(HERE / "install", out / "install")
    write_licenses(version, build, out)
    write_checksums(version, out)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit("usage: release/portable/make.py VERSION BUILD OUT")
    main(sys.argv[1], Path(sys.argv[2]).resolve(), Path(sys.argv[3]).resolve())
