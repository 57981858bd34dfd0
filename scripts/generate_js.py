"""The parts of web/client/methods.js and web/raftogram.d.ts that follow from proto/: which calls may be repeated, and
the types of all calls."""

import re
import textwrap
from collections.abc import Iterable, Iterator

from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    FieldDescriptorProto,
    FileDescriptorSet,
    MethodDescriptorProto,
    MethodOptions,
)

BEGIN = "// Generated from proto/ by ./do generate. DO NOT EDIT.\n"
END = "// End of the generated part.\n"

Field = FieldDescriptorProto
WIDE = {Field.TYPE_INT64, Field.TYPE_UINT64, Field.TYPE_SINT64, Field.TYPE_FIXED64, Field.TYPE_SFIXED64}
SCALARS = {Field.TYPE_BOOL: "boolean", Field.TYPE_STRING: "string", Field.TYPE_BYTES: "string"}
# These have types with comments in raftogram.d.ts. Responses use them.
NAMED = {
    "Channel": "Channel", "ChannelMember": "ChannelMember", "File": "StoredFile", "Hook": "Hook",
    "LoginResponse": "LoginResult", "Retention": "Retention", "SearchHit": "SearchHit",
    "StoredMessage": "StoredMessage", "Token": "Token", "UnreadRow": "UnreadRow", "User": "User",
}
# What the JSON form adds to a request (docs/develop/http-api.md).
ENCODING = ["encoding?: string"]
EXTENSIONS = {
    "ProposeRequest": ["op?: 'SET' | 'DELETE'", "key?: string", "value?: string"],
    "ReadHistoryRequest": ENCODING, "SendMessageRequest": ["text?: string"],
}
# Released types offered these, so programs that pass them must still compile. The server ignores them.
DEPRECATED = {"ReadRelatedRequest": ENCODING, "ReadRepliesRequest": ENCODING, "SearchMessagesRequest": ENCODING}


class Schema:
    def __init__(self, descriptor_set: bytes) -> None:
        files = FileDescriptorSet.FromString(descriptor_set).file
        self.methods = [method for file in files for service in file.service for method in service.method
                        if not method.client_streaming and not method.server_streaming]
        self.messages: dict[str, DescriptorProto] = {}
        self.enums: dict[str, list[str]] = {}
        for file in files:
            self.enums |= {f".{file.package}.{enum.name}": [v.name for v in enum.value] for enum in file.enum_type}
            self._add(f".{file.package}", file.message_type)

    def _add(self, scope: str, messages: Iterable[DescriptorProto]) -> None:
        for message in messages:
            name = f"{scope}.{message.name}"
            self.messages[name] = message
            self.enums |= {f"{name}.{enum.name}": [v.name for v in enum.value] for enum in message.enum_type}
            self._add(name, message.nested_type)

    def message_type(self, name: str, is_request: bool) -> str:
        message = self.messages[name]
        if message.name in NAMED and not is_request:
            return NAMED[message.name]
        members = [f"{field.json_name}{'?' if is_request or field.HasField('oneof_index') else ''}: "
                   f"{self._field_type(field, is_request)}" for field in message.field]
        members += EXTENSIONS.get(message.name, [])
        members += [f"/** @deprecated */ {member}" for member in DEPRECATED.get(message.name, [])]
        return f"{{ {'; '.join(members)} }}" if members else "Empty"

    def _field_type(self, field: FieldDescriptorProto, is_request: bool) -> str:
        if field.type == Field.TYPE_MESSAGE and (entry := self.messages[field.type_name]).options.map_entry:
            return f"Record<string, {self._field_type(entry.field[1], is_request)}>"
        if field.type == Field.TYPE_MESSAGE:
            item = self.message_type(field.type_name, is_request)
        elif field.type == Field.TYPE_ENUM:
            item = " | ".join(f"'{value}'" for value in self.enums[field.type_name])
        elif field.type in WIDE:
            item = "string | number" if is_request else "string"
        else:
            item = SCALARS.get(field.type, "number")
        return f"{'Readonly' * is_request}Array<{item}>" if field.label == Field.LABEL_REPEATED else item


def wrap(text: str, indent: str) -> str:
    """Breaks lines only between members."""
    glued = re.sub(r"(?<![,;]) ", "\0", text)
    lines = textwrap.wrap(glued, 120, initial_indent=indent, subsequent_indent=indent + "  " * (": " in text),
                          break_long_words=False, break_on_hyphens=False)
    return "\n".join(lines).replace("\0", " ") + "\n"


def method_set(name: str, methods: list[MethodDescriptorProto], level: int) -> str:
    names = " ".join(sorted(f"'{method.name}'," for method in methods if method.options.idempotency_level == level))
    return f"// prettier-ignore\nexport const {name} = new Set([\n{wrap(names, '  ')}]);\n"


def script(schema: Schema) -> Iterator[str]:
    yield method_set("READS", schema.methods, MethodOptions.NO_SIDE_EFFECTS)
    yield method_set("IDEMPOTENT", schema.methods, MethodOptions.IDEMPOTENT)


def types(schema: Schema) -> Iterator[str]:
    yield "/** Every method of `call()`, as [params, result]. */\nexport interface Methods {\n"
    for method in schema.methods:
        params, result = schema.message_type(method.input_type, True), schema.message_type(method.output_type, False)
        yield wrap(f"{method.name}: [{params}, {result}];", "  ")
    yield "}\n"


def missing_fields(schema: Schema, declarations: str) -> list[str]:
    """Returns the fields of proto/ that the types in NAMED lack."""
    members = dict(re.findall(r"^export interface (\w+) \{\n(.*?)^\}", declarations, re.MULTILINE | re.DOTALL))
    return [f"{NAMED[message.name]}.{field.json_name}" for message in schema.messages.values() if message.name in NAMED
            for field in message.field if not re.search(rf"\b{field.json_name}\??:", members[NAMED[message.name]])]


def with_part(text: str, part: Iterable[str]) -> bytes:
    return (text[:text.index(BEGIN) + len(BEGIN)] + "".join(part) + text[text.index(END):]).encode()
