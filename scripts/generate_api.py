"""The generated part of docs/reference/api.md: every method and type of proto/, with what the methods' rows add."""

import re
import sys
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator

from generate_js import ENCODING, EXTENSIONS, Field
from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    EnumDescriptorProto,
    FileDescriptorProto,
    FileDescriptorSet,
    MethodDescriptorProto,
    MethodOptions,
    ServiceDescriptorProto,
)
from method_rows import read_rows

BEGIN = "<!-- The rest is generated from proto/ and node/services/ by ./do generate. DO NOT EDIT. -->\n"
FIRST_SERVICES = ["Messenger", "Accounts", "Apps", "Hooks", "Push", "Calls", "Import", "Cluster"]
# The comment of a request's field says so if the field decides whether the call may be repeated.
MAKES_SAFE = "non-empty: a repeat"
MAKES_UNSAFE = "never repeat"
ACRONYMS = {"API", "JSON"}  # also values of enums
# What a comment leaves bare and the manual sets as code: a path, a name with _ or . inside, a constant, a method.
CODE = re.compile(r'`[^`]*`|"[^"]*"|(?<![\w/])/[a-z][\w/]*|\b[a-z][a-z0-9/]+(?:[._][a-z0-9]+)+\b'
                  r"|\b(?:[A-Z][a-z]+\.)?(?:[A-Z][a-z]+){2,}[A-Z]?\b|\b[A-Z]{2,}(?:_[A-Z]+)*\b")


class Reference:
    def __init__(self, descriptor_set: bytes) -> None:
        self.services: dict[str, ServiceDescriptorProto] = {}
        self.messages: dict[str, DescriptorProto] = {}
        self.enums: dict[str, EnumDescriptorProto] = {}
        self.comments: dict[str, str] = {}  # by full name
        for file in FileDescriptorSet.FromString(descriptor_set).file:
            self._add_file(file)
        self.methods = {method.name: method for service in self.services.values() for method in service.method}
        self.rows = read_rows(set(self.methods))
        self.json_names = {field.name: field.json_name for message in self.messages.values() for field in message.field}
        self.constants = {value.name for enum in self.enums.values() for value in enum.value} - ACRONYMS
        # Such a message has no section of its own.
        self.method_of = {name: method.name for method in reversed(self.methods.values())
                          for name in (method.input_type, method.output_type) if name.endswith(("Request", "Response"))}

    def _add_file(self, file: FileDescriptorProto) -> None:
        comments = {tuple(place.path): place.leading_comments + place.trailing_comments
                    for place in file.source_code_info.location}

        def note(scope: str, names: Iterable[str], *path: int) -> None:
            self.comments |= {f"{scope}.{name}": comments.get((*path, i), "") for i, name in enumerate(names)}

        def add_enums(scope: str, enums: Iterable[EnumDescriptorProto], *path: int) -> None:
            note(scope, (enum.name for enum in enums), *path)
            for i, enum in enumerate(enums):
                self.enums[f"{scope}.{enum.name}"] = enum
                note(f"{scope}.{enum.name}", (value.name for value in enum.value), *path, i, enum.VALUE_FIELD_NUMBER)

        def add_messages(scope: str, messages: Iterable[DescriptorProto], *path: int) -> None:
            note(scope, (message.name for message in messages), *path)
            for i, message in enumerate(messages):
                name = f"{scope}.{message.name}"
                self.messages[name] = message
                note(name, (field.name for field in message.field), *path, i, message.FIELD_FIELD_NUMBER)
                for field in message.field:
                    if field.HasField("oneof_index"):
                        oneof = comments.get((*path, i, message.ONEOF_DECL_FIELD_NUMBER, field.oneof_index), "")
                        self.comments[f"{name}.{field.name}"] = oneof + self.comments[f"{name}.{field.name}"]
                add_enums(name, message.enum_type, *path, i, message.ENUM_TYPE_FIELD_NUMBER)
                add_messages(name, message.nested_type, *path, i, message.NESTED_TYPE_FIELD_NUMBER)

        package = f".{file.package}"
        add_enums(package, file.enum_type, file.ENUM_TYPE_FIELD_NUMBER)
        add_messages(package, file.message_type, file.MESSAGE_TYPE_FIELD_NUMBER)
        note(package, (service.name for service in file.service), file.SERVICE_FIELD_NUMBER)
        for i, service in enumerate(file.service):
            name = f"{package}.{service.name}"
            self.services[name] = service
            note(name, (method.name for method in service.method), file.SERVICE_FIELD_NUMBER, i,
                 service.METHOD_FIELD_NUMBER)

    def _code(self, match: re.Match[str]) -> str:
        word = match[0].strip("`")
        method = word.rpartition(".")[2]
        if method in self.methods:
            return f"[`{method}`](#{method.lower()})"
        # An acronym or a product's name stays text.
        is_known = word in self.constants or any(name.endswith(f".{word}") for name in self.messages)
        if match[0].isalpha() and not is_known:
            return word
        return f"`{self.json_names.get(word, word)}`"

    def markdown(self, comment: str) -> str:
        return CODE.sub(self._code, " ".join(comment.split()))

    def paragraphs(self, name: str) -> Iterator[str]:
        for paragraph in filter(str.strip, self.comments[name].split("\n\n")):
            items = re.split(r"\n(?= (?:-|\d\.) )", paragraph)
            is_item = [re.match(r" (-|\d\.) ", item) is not None for item in items]
            lines = [wrap(self.markdown(item), " " * (len(item.split()[0]) + 1) * flag)
                     for item, flag in zip(items, is_item, strict=True)]
            yield from ["\n".join(lines)] if is_item[0] else filter(None, [lines[0], "\n".join(lines[1:])])

    def cell(self, name: str) -> str:
        return self.markdown(self.comments[name]).replace("|", r"\|")

    def summary(self, name: str) -> str:
        if not self.comments[name]:
            sys.exit(f"generate: describe {name[1:]} in a comment in proto/")
        return re.split(r"(?<=\.) ", self.cell(name))[0]

    def type_of(self, field: Field) -> str:
        if (entry := self.messages.get(field.type_name)) and entry.options.map_entry:
            return f"map of {self.type_of(entry.field[0])} to {self.type_of(entry.field[1])}"
        if field.type_name:
            name = short_name(field.type_name)
            item = f"[{name}](#{anchor(self.method_of.get(field.type_name, name))})"
        else:
            item = Field.Type.Name(field.type).removeprefix("TYPE_").lower()
        if field.label == Field.LABEL_REPEATED:
            return f"list of {item}"
        return f"optional {item}" if field.HasField("oneof_index") else item

    def fields(self, name: str, title: str) -> str:
        return table([title, "type", "meaning"], (
            [f"`{field.json_name}`", self.type_of(field), self.cell(f"{name}.{field.name}")]
            for field in self.messages[name].field))

    def json_extensions(self, method: MethodDescriptorProto) -> Iterator[str]:
        members = [member for member in EXTENSIONS.get(short_name(method.input_type), []) if member not in ENCODING]
        members += ENCODING * ("TEXT_ENCODING" in self.rows[method.name].flags)
        if names := [f"`{member.partition('?')[0]}`" for member in members]:
            yield f"[In JSON](#fields), the request may also have {', '.join(names)}."

    def _marked_fields(self, name: str, mark: str) -> list[str]:
        """Also looks into the requests that it contains."""
        found = []
        for field in self.messages[name].field:
            if mark in self.comments[f"{name}.{field.name}"]:
                found.append(f"`{field.json_name}`")
            elif field.type_name in self.method_of:
                whose = "each" if field.label == Field.LABEL_REPEATED else f"the {field.json_name}'s"
                found += [f"{whose} {inner}" for inner in self._marked_fields(field.type_name, mark)]
        return found

    def retry(self, method: MethodDescriptorProto) -> str:
        is_read = not self.rows[method.name].flags & {"WRITES", "CHANGES_CLUSTER"}
        if method.options.idempotency_level == MethodOptions.NO_SIDE_EFFECTS or is_read:
            return "safe (a read)"
        if method.options.idempotency_level == MethodOptions.IDEMPOTENT:
            unsafe = self._marked_fields(method.input_type, MAKES_UNSAFE)
            return "safe (idempotent)" + "".join(f", unless {field} is set" for field in unsafe)
        safe = self._marked_fields(method.input_type, MAKES_SAFE)
        return f"safe only if {' or '.join(safe)} is set" if safe else "not safe"

    def method(self, service: str, method: MethodDescriptorProto) -> Iterator[str]:
        row = self.rows[method.name]
        may_get = method.options.idempotency_level == MethodOptions.NO_SIDE_EFFECTS
        yield f"### {method.name}"
        yield from self.paragraphs(f"{service}.{method.name}")
        protocols = row.protocols(f"/{service[1:]}/{method.name}", may_get)
        yield table(["permission", "guests", "retry", "served by"],
                    [[row.permission(), row.guests(), self.retry(method), protocols]])
        yield from self.body(method.input_type, "request", method.client_streaming)
        yield from self.json_extensions(method)
        yield from self.body(method.output_type, "response", method.server_streaming)

    def body(self, name: str, title: str, is_stream: bool) -> Iterator[str]:
        if name not in self.method_of:
            yield f"The {title} is a {'stream of ' * is_stream}[{short_name(name)}](#{anchor(short_name(name))})."
        elif self.messages[name].field:
            yield from self.paragraphs(name)
            yield self.fields(name, f"each {title} of the stream" if is_stream else title)
        else:
            yield f"The {title} is empty."

    def service(self, name: str) -> Iterator[str]:
        methods = self.services[name].method
        yield f"## {short_name(name)}"
        yield from self.paragraphs(name)
        yield table(["method", "what it does"], (
            [f"[`{method.name}`](#{anchor(method.name)})", self.summary(f"{name}.{method.name}")]
            for method in methods))
        for method in methods:
            yield from self.method(name, method)

    def types(self) -> Iterator[str]:
        yield "## Types"
        messages = {name for name, message in self.messages.items() if not message.options.map_entry}
        for name in sorted((messages | self.enums.keys()) - self.method_of.keys(), key=short_name):
            yield f"### {short_name(name)}"
            yield from self.paragraphs(name)
            if name in self.messages:
                yield self.fields(name, "field")
            else:
                yield table(["value", "meaning"], (
                    [f"`{value.name}`", self.cell(f"{name}.{value.name}")] for value in self.enums[name].value))


def short_name(name: str) -> str:
    return re.sub(r"^[a-z0-9.]+", "", name)


def anchor(heading: str) -> str:
    return heading.lower().replace(".", "")


def wrap(text: str, indent: str) -> str:
    return textwrap.fill(text, 120, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def table(titles: list[str], rows: Iterable[list[str]]) -> str:
    lines = [f"| {' | '.join(cells)} |".replace("|  |", "| |") for cells in (titles, *rows)]
    return "\n".join([lines[0], "|---" * len(titles) + "|", *lines[1:]])


def page(text: str, descriptor_set: bytes) -> bytes:
    """Keeps the introduction of `text`. The descriptors must have their comments."""
    reference = Reference(descriptor_set)
    order = [*FIRST_SERVICES, *map(short_name, reference.services)]
    services = sorted(reference.services, key=lambda name: order.index(short_name(name)))
    blocks = [*(block for name in services for block in reference.service(name)), *reference.types()]
    text = text[:text.index(BEGIN) + len(BEGIN)] + "\n" + "\n\n".join(blocks) + "\n"
    anchors = Counter(map(anchor, re.findall(r"^#+ (.*)", text, re.MULTILINE)))
    if shared := [name for name, count in anchors.items() if count > 1]:
        sys.exit(f"generate: two headings of the API reference would have the anchor {', '.join(shared)}")
    return text.encode()
