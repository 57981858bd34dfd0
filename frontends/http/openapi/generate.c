/* Runs at build time:
 *
 *     generate DESCRIPTORS.bin BASE.json OPENAPI.json READ_ONLY.c
 *
 * Reads the descriptors of proto/, with their comments. Writes the OpenAPI document of the HTTP
 * API, to which BASE.json adds what no descriptor says, and a table of the methods without side
 * effects. */
#include "generate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static Google__Protobuf__FileDescriptorSet *read_set(const char *path)
{
    static uint8_t data[4 << 20];
    FILE *file = fopen(path, "rb");
    size_t size = file != NULL ? fread(data, 1, sizeof(data), file) : 0;
    if (file != NULL) {
        fclose(file);
    }
    return google__protobuf__file_descriptor_set__unpack(NULL, size, data);
}

static int write_read_only(const Google__Protobuf__FileDescriptorSet *set, const char *path)
{
    FILE *out = fopen(path, "w");
    if (out == NULL) {
        return -1;
    }
    fputs("/* Generated: the methods of proto/ without side effects. */\n"
          "#include \"connect/connect.h\"\n\n"
          "const char *const connect_read_only_paths[] = {\n",
          out);
    for (size_t i = 0; i < set->n_file; i++) {
        const Google__Protobuf__FileDescriptorProto *file = set->file[i];
        for (size_t j = 0; j < file->n_service; j++) {
            const Google__Protobuf__ServiceDescriptorProto *service = file->service[j];
            for (size_t k = 0; k < service->n_method; k++) {
                if (is_read_only(service->method[k])) {
                    fprintf(out, "    \"/%s.%s/%s\",\n", file->package, service->name,
                            service->method[k]->name);
                }
            }
        }
    }
    fputs("    NULL,\n};\n", out);
    return fclose(out);
}

static int write_document(const Google__Protobuf__FileDescriptorSet *set, const char *base_path,
                          const char *path)
{
    json_error_t error;
    json_auto_t *base = json_load_file(base_path, 0, &error);
    if (base == NULL) {
        fprintf(stderr, "%s:%d: %s\n", base_path, error.line, error.text);
        return -1;
    }
    json_auto_t *document = make_document(set);
    if (json_object_update_recursive(document, base) != 0) {
        return -1;
    }
    add_early_refusals(document);
    return json_dump_file(document, path, JSON_INDENT(1) | JSON_SORT_KEYS);
}

int main(int argc, char **argv)
{
    Google__Protobuf__FileDescriptorSet *set = argc == 5 ? read_set(argv[1]) : NULL;
    if (set == NULL) {
        fputs("usage: generate DESCRIPTORS.bin BASE.json OPENAPI.json READ_ONLY.c\n", stderr);
        return EXIT_FAILURE;
    }
    int rc = write_document(set, argv[2], argv[3]);
    if (rc == 0) {
        rc = write_read_only(set, argv[4]);
    }
    google__protobuf__file_descriptor_set__free_unpacked(set, NULL);
    return rc == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
