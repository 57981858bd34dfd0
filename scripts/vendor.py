#!/usr/bin/env python3
"""Regenerates web/vendor/ from the npm packages that web/vendor/packages.json pins. Needs npm and esbuild.

To upgrade one, put its new version there, with the result of `npm view NAME@VERSION dist.integrity`.
"""
import base64
import hashlib
import json
import posixpath
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

Reader = Callable[[str], str]

VENDOR = Path(__file__).resolve().parent.parent / "web/vendor"
# The languages of the web UI, for the dates of /remind.
CHRONO_LANGUAGES = ["ar", "de", "en", "es", "fr", "ja", "pt"]
# Beside the common ones; web/markup/highlight_worker.js imports them.
MORE_LANGUAGES = ["dockerfile", "nginx", "protobuf"]
SHORTCODES = ["iamcal", "github"]  # those of Slack and of GitHub
COMPONENTS = 2  # the group of skin tones and hair styles
EMOJI_STYLE = 1  # drawn as an emoji without a variation selector
# web/markup/ uses only markdown-it's two tokenizers, and turns these rules off or replaces them.
MARKDOWN_UNUSED_RULES = {
    "block": ["table", "code", "fence", "hr", "reference", "html_block", "lheading", "paragraph"],
    "inline": ["text", "linkify", "newline", "escape", "link", "image", "autolink", "html_inline", "entity"],
}
MARKDOWN_UNUSED_FILES = ("helpers/", "renderer.", "rules_core/", "parser_core.", "common/html_",
                         "markdownit.", "index.")
# What replaces its dependencies, which serve only the unused parts.
MARKDOWN_IMPORTS = {
    'import * as mdurl from "mdurl";': "const mdurl = null;",
    'import * as ucmicro from "uc.micro";': "const ucmicro = null;",
    'import { decodeHTMLStrict } from "entities";': "const decodeHTMLStrict = null;",
    'import { LinkifyIt } from "linkify-it";': "",
    'import punycode from "punycode.js";': "",
}
# pdf.js needs these, which iOS 16.4 lacks. The polyfills of its legacy build begin at a later version.
PDFJS_POLYFILLS = """
Promise.withResolvers ??= function () {
  const result = {};
  result.promise = new this((resolve, reject) => Object.assign(result, { resolve, reject }));
  return result;
};
ArrayBuffer.prototype.transferToFixedLength ??= function (size) { return this.slice(0, size); };
"""
PDFJS_LICENSES = {"pdf.js": "LICENSE", "The JBIG2 and CCITT decoder, from PDFium": "wasm/LICENSE_JBIG2",
                  "Its wrapper": "wasm/LICENSE_PDFJS_JBIG2", "OpenJPEG": "wasm/LICENSE_OPENJPEG",
                  "The wrapper of OpenJPEG": "wasm/LICENSE_PDFJS_OPENJPEG"}


def fetch(package: dict[str, str], folder: str) -> Path:
    name = f"{package['name']}@{package['version']}"
    path = Path(folder, subprocess.check_output(["npm", "pack", "--silent", name], cwd=folder, text=True).strip())
    if "sha512-" + base64.b64encode(hashlib.sha512(path.read_bytes()).digest()).decode() != package["integrity"]:
        sys.exit(f"{name} does not have the checksum in web/vendor/packages.json")
    return path


def reader(archive: tarfile.TarFile) -> Reader:
    return lambda name: (archive.extractfile(f"package/{name}") or sys.exit(f"{name} is not a file")).read().decode()


def chrono_files(read: Reader) -> dict[str, str]:
    """The package has hundreds of modules. Those of our languages become one."""
    entry = "".join(f'export {{ casual as {tag} }} from "./locales/{tag}/index.js";\n' for tag in CHRONO_LANGUAGES)
    entry += 'export { GB as enDayFirst } from "./locales/en/index.js";\n'
    with tempfile.TemporaryDirectory() as folder:
        waiting = [("entry.js", entry)]
        while waiting:
            name, text = waiting.pop()
            path = Path(folder, name)
            if not path.exists():
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text, encoding="utf-8")
                for relative in re.findall(r'from "(\.[^"]+)"', text):
                    other = posixpath.normpath(posixpath.join(posixpath.dirname(name), relative))
                    waiting.append((other, read(f"dist/esm/{other}")))
        command = ["esbuild", "entry.js", "--bundle", "--format=esm", "--charset=utf8"]
        text = subprocess.check_output(command, cwd=folder, encoding="utf-8")
    return {"chrono.js": "// @ts-nocheck\n" + text, "LICENSE.txt": read("LICENSE.txt")}


def emoji_row(emoji: dict[str, Any], presets: list[dict[str, Any]], fallback: dict[str, Any]) -> list[Any]:
    """The fields of a row are described in web/markup/emoji.js."""
    hexcode = emoji["hexcode"]
    found = [preset[hexcode] for preset in presets if hexcode in preset] or [fallback[hexcode]]
    codes = dict.fromkeys(code for entry in found for code in ([entry] if isinstance(entry, str) else entry))
    named = re.findall(r"\w+", " ".join([emoji["label"], *codes]).lower().replace("_", " "))
    tags = sorted({tag.lower() for tag in emoji.get("tags", [])} - set(named))
    # Reactions are compared as text, so each emoji has the form that keyboards produce.
    text = emoji["emoji"][0] if emoji["type"] == EMOJI_STYLE and "-" not in hexcode else emoji["emoji"]
    tones = [skin["emoji"] for skin in emoji.get("skins", []) if isinstance(skin["tone"], int)]
    return [text, emoji["label"], " ".join(codes), " ".join(tags), emoji["version"], *([tones] if tones else [])]


def emoji_files(read: Reader) -> dict[str, str]:
    *presets, fallback = (json.loads(read(f"en/shortcodes/{name}.json")) for name in [*SHORTCODES, "emojibase"])
    emojis = sorted((emoji for emoji in json.loads(read("en/data.json")) if "group" in emoji), key=lambda e: e["order"])
    groups = []
    for group in json.loads(read("en/messages.json"))["groups"]:
        if group["order"] != COMPONENTS:
            rows = (emoji_row(emoji, presets, fallback) for emoji in emojis if emoji["group"] == group["order"])
            lines = ",\n".join(json.dumps(row, ensure_ascii=False, separators=(",", ":")) for row in rows)
            groups.append(f"{json.dumps(group['message'].capitalize())}:[\n{lines}]")
    return {"emoji.json": "{" + ",\n".join(groups) + "}\n"}


def highlight_files(read: Reader) -> dict[str, str]:
    paths = {"highlight": "es/highlight.min.js", **{name: f"es/languages/{name}.min.js" for name in MORE_LANGUAGES}}
    return {f"{name}.js": "// @ts-nocheck\n" + read(path) for name, path in paths.items()}


def markdown_section(text: str) -> str:
    """What is kept of one source file in the package's bundle. The tables of rules still name the unused ones."""
    rule = re.match(r"// src/rules_(block|inline)/(\w+)\.ts", text)
    if rule and rule[2] in MARKDOWN_UNUSED_RULES[rule[1]]:
        return f"const {rule[2]} = null;\n"
    return "" if text.removeprefix("// src/").startswith(MARKDOWN_UNUSED_FILES) else text


def markdown_files(read: Reader) -> dict[str, str]:
    text = read("dist/markdown-it.mjs")
    if set(re.findall(r"^import .*", text, re.MULTILINE)) != MARKDOWN_IMPORTS.keys():
        sys.exit("markdown-it has other dependencies than MARKDOWN_IMPORTS lists")
    text = re.sub(r"^import .*", lambda found: MARKDOWN_IMPORTS[found[0]], text, flags=re.MULTILINE)
    text = "".join(map(markdown_section, re.split(r"^(?=// src/)", text, flags=re.MULTILINE)))
    return {"markdown_it.js": "// @ts-nocheck\n" + text + "export { ParserBlock, ParserInline };\n"}


def mit_license(holder: str) -> str:
    """For a package that names the license, but lacks its text."""
    return holder + "\n" + (VENDOR / "markdown/LICENSE.txt").read_text(encoding="utf-8").partition("\n")[2]


def pdfjs_files(read: Reader) -> dict[str, str]:
    """The library, its worker, and the decoders for scans. The build copies them as they are, which saves its time."""
    sources = {"pdf.js": PDFJS_POLYFILLS + read("legacy/build/pdf.mjs"),
               "pdf_worker.js": PDFJS_POLYFILLS + read("legacy/build/pdf.worker.mjs"),
               **{name: read(f"wasm/{name}") for name in ["jbig2_nowasm_fallback.js", "openjpeg_nowasm_fallback.js"]}}
    command = ["esbuild", "--format=esm", "--minify", "--target=ios16.4", "--legal-comments=inline",
               "--log-level=error"]
    files = {name: "// @ts-nocheck\n" + subprocess.check_output(command, input=text, encoding="utf-8")
             for name, text in sources.items()}
    holder = re.search(r"copyright: '© (.*Pushkarev.*)'", sources["pdf.js"])
    if not holder:
        sys.exit("pdf.js has another notice of core-js than before")
    licenses = {**{title: read(path) for title, path in PDFJS_LICENSES.items()},
                "core-js": mit_license(f"Copyright (c) {holder[1]}")}
    return {**files, "LICENSE.txt": "\n".join(f"==== {title} ====\n\n{text}" for title, text in licenses.items())}


def qrcode_files(read: Reader) -> dict[str, str]:
    text = read("dist/qrcode.mjs")
    holder = re.search(r"Copyright \(c\) .*", text)
    if not holder or "Licensed under the MIT license" not in text:
        sys.exit("qrcode-generator has another license notice than before")
    return {"qrcode.js": "// @ts-nocheck\n" + text, "LICENSE.txt": mit_license(holder[0].strip())}


def signals_files(read: Reader) -> dict[str, str]:
    text = re.sub(r"//# sourceMappingURL=.*", "", read("dist/signals-core.mjs"))
    return {"signals.js": "// @ts-nocheck\n" + text.rstrip() + "\n"}


def turndown_files(read: Reader) -> dict[str, str]:
    return {"turndown.js": "// @ts-nocheck\n" + read("lib/turndown.browser.es.js")}


def main() -> None:
    makers = {"chrono": chrono_files, "emoji": emoji_files, "highlight": highlight_files, "markdown": markdown_files,
              "pdfjs": pdfjs_files, "qrcode": qrcode_files, "signals": signals_files, "turndown": turndown_files}
    for name, package in json.loads((VENDOR / "packages.json").read_text()).items():
        with tempfile.TemporaryDirectory() as folder, tarfile.open(fetch(package, folder)) as archive:
            read = reader(archive)
            files = makers[name](read)
            files["LICENSE.txt"] = files.get("LICENSE.txt") or read("LICENSE")
        shutil.rmtree(VENDOR / name, ignore_errors=True)
        (VENDOR / name).mkdir()
        for file, text in files.items():
            (VENDOR / name / file).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
