raftogram_module(frontend_slack DEPS frontend_ws frontend_common blocks http1 json manifest markup proto)

# Each file methods/NAME.c defines the table slack_NAME_methods. This lists the tables.
file(GLOB METHOD_FILES CONFIGURE_DEPENDS methods/*.c)
foreach(file ${METHOD_FILES})
  get_filename_component(name ${file} NAME_WE)
  string(APPEND DECLARATIONS "extern const struct slack_method slack_${name}_methods[];\n")
  string(APPEND TABLES "slack_${name}_methods, ")
endforeach()
file(CONFIGURE OUTPUT tables.c CONTENT "#include \"slack/call.h\"
${DECLARATIONS}const struct slack_method *const slack_method_tables[] = {${TABLES}NULL};\n")
target_sources(raftogram_frontend_slack PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/tables.c)
