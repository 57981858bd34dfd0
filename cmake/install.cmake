# `cmake --install BUILD [--prefix DIR]`: the programs, their manual, and what an operator starts from.
include(GNUInstallDirs)

install(TARGETS raftogram raftogramctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

# Only the portable archive has this library; release/portable/make.py takes it from the build.
add_library(raftogram_nss MODULE release/portable/nss.c)
target_link_libraries(raftogram_nss PRIVATE raftogram_hardening)

set(DOC_FILES README.md ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md SECURITY.md)
install(FILES ${DOC_FILES} DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY conf/three-hosts conf/local conf/kubernetes conf/proxy
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(FILES conf/config.yaml.dist conf/single.yaml conf/roles.yaml conf/prometheus-alerts.yml
              conf/grafana-dashboard.json
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

# The manual links to the libraries' references, the description of their tests, and the example programs.
foreach(folder clients/js clients/python clients/go tests/clients)
  install(FILES ${folder}/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/${folder})
endforeach()
install(DIRECTORY examples DESTINATION ${CMAKE_INSTALL_DOCDIR}
        REGEX "/(node_modules|__pycache__|notifier/notifier)$" EXCLUDE)

install(DIRECTORY proto/ DESTINATION ${CMAKE_INSTALL_DATADIR}/raftogram/proto
        FILES_MATCHING PATTERN "*.proto")

# The daemon contains libwebsockets, whose license requires its notice in every copy. Debian's slim
# container images drop all documentation except files named "copyright".
if(RAFTOGRAM_FRONTEND_HTTP)
  set(LWS_LICENSE ${LWS_PREFIX}/share/doc/libwebsockets-dev/copyright
      CACHE FILEPATH "the license notice of libwebsockets, which is installed with the daemon")
  if(EXISTS ${LWS_LICENSE})
    file(REAL_PATH ${LWS_LICENSE} license)
    install(FILES ${license} DESTINATION ${CMAKE_INSTALL_DOCDIR}/libwebsockets RENAME copyright)
  else()
    message(WARNING "${LWS_LICENSE} is missing; before you distribute this build, set "
                    "-DLWS_LICENSE to the license file of libwebsockets")
  endif()
  # The same holds for the libraries of the web UI.
  install(FILES web/vendor/chrono/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/chrono-node RENAME copyright)
  install(FILES web/vendor/highlight/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/highlight.js RENAME copyright)
  install(FILES web/vendor/markdown/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/markdown-it RENAME copyright)
  install(FILES web/vendor/pdfjs/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/pdf.js RENAME copyright)
  install(FILES web/vendor/qrcode/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/qrcode-generator RENAME copyright)
  install(FILES web/vendor/signals/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/signals-core RENAME copyright)
  install(FILES web/vendor/turndown/LICENSE.txt
          DESTINATION ${CMAKE_INSTALL_DOCDIR}/turndown RENAME copyright)
endif()
# raftogramctl has the emoji too.
install(FILES web/vendor/emoji/LICENSE.txt
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/emojibase RENAME copyright)

# The manual links to conf/ and proto/ as they lie in the source tree. These symlinks make the same
# links work in the installed copy.
file(RELATIVE_PATH PROTO_FROM_DOCDIR ${CMAKE_INSTALL_FULL_DOCDIR}
     ${CMAKE_INSTALL_FULL_DATADIR}/raftogram/proto)
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/doc_links)
file(CREATE_LINK examples ${CMAKE_BINARY_DIR}/doc_links/conf SYMBOLIC)
file(CREATE_LINK ${PROTO_FROM_DOCDIR} ${CMAKE_BINARY_DIR}/doc_links/proto SYMBOLIC)
install(DIRECTORY ${CMAKE_BINARY_DIR}/doc_links/ DESTINATION ${CMAKE_INSTALL_DOCDIR})

# The page is built into the daemon. These files are for http.web_root, to change it without a build.
install(DIRECTORY web DESTINATION ${CMAKE_INSTALL_DATADIR}/raftogram)

# The unit names the program by its path below the prefix, which --prefix may set at the last moment.
install(CODE "
  file(READ \"${CMAKE_SOURCE_DIR}/conf/raftogram.service\" unit)
  string(REPLACE /usr/local/ \"\${CMAKE_INSTALL_PREFIX}/\" unit \"\${unit}\")
  set(path \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/raftogram.service\")
  message(STATUS \"Installing: \${path}\")
  file(WRITE \"\${path}\" \"\${unit}\")")

install(FILES ${CMAKE_BINARY_DIR}/ctl/raftogramctl.bash
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
        RENAME raftogramctl)
install(FILES ${CMAKE_BINARY_DIR}/ctl/raftogramctl.zsh
        DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions
        RENAME _raftogramctl)
install(FILES ${CMAKE_BINARY_DIR}/ctl/raftogramctl.fish
        DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)

install(FILES ${CMAKE_BINARY_DIR}/man/raftogram.1 ${CMAKE_BINARY_DIR}/man/raftogramctl.1
        DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${CMAKE_BINARY_DIR}/man/raftogram.yaml.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
