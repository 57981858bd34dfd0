# bundle(WEB OUT HASH): makes OUT/index.html, OUT/static-VERSION/, OUT/raftogram.js, OUT/embed.js, the
# service worker and the scripts of single sign-on of the modules in WEB, with ESBUILD. VERSION is a digest of
# that folder's files, so they never change under their URLs. Sets HASH to the SHA-256 of the inline
# script of index.html, in hexadecimal. docs/design/web.md has the rules that the sources follow.

# What a script may name. The second group of an asset is its file name.
set(NAMED_ASSET "'[.][.]?/([a-z_]+/)*([a-z_]+[.]json|[a-z_]+_worker[.]js)'")
set(NAMED_SHEET "'[.][.]?/[a-z_/]+[.]css'")
set(NAMED_PART "import[(]'[.][a-z_./]+'")

# The oldest supported browser. scripts/lint/browser_support.mjs checks what esbuild cannot lower.
set(OLDEST_IOS 16.4)

function(esbuild folder)
  execute_process(COMMAND ${ESBUILD} --target=ios${OLDEST_IOS} --charset=utf8 --log-level=warning ${ARGN}
                  WORKING_DIRECTORY ${folder} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

# Appends the paths that the matches of `pattern` quote in a script of `folder`.
function(collect list_name pattern text folder)
  string(REGEX MATCHALL "${pattern}" matches "${text}")
  string(REGEX MATCHALL "'[^']+'" names "${matches}")
  foreach(name IN LISTS names)
    string(REPLACE "'" "" path ${name})
    get_filename_component(path ${folder}/${path} ABSOLUTE)
    list(APPEND ${list_name} ${path})
  endforeach()
  list(REMOVE_DUPLICATES ${list_name})
  set(${list_name} ${${list_name}} PARENT_SCOPE)
endfunction()

# Joins the style sheets that load on demand, with those that others refine first.
function(join_sheets path)
  set(sheets ${stage}/lib/dialogs.css ${stage}/search/search_panel.css ${ARGN})
  list(REMOVE_DUPLICATES sheets)
  foreach(sheet IN LISTS sheets)
    file(READ ${sheet} text)
    file(APPEND ${path} "${text}")
  endforeach()
endfunction()

# Makes the scripts in `stage` name their assets in the flat output folder. Sets `assets` to those
# files, and `parts` to the modules that load on demand. The user's first action loads them all, so
# those that only an action needs become one: a request costs more than most of them.
function(flatten stage)
  set(parts ${stage}/lib/parts.js)
  set(assets ${stage}/lib/parts.css)
  file(GLOB_RECURSE scripts RELATIVE ${stage} ${stage}/*.js)
  list(FILTER scripts EXCLUDE REGEX "^(vendor/|service_worker[.]js)")
  foreach(script IN LISTS scripts)
    get_filename_component(folder ${stage}/${script} DIRECTORY)
    file(READ ${stage}/${script} text)
    string(REGEX REPLACE "onDemand[(]([^;]*isOptional)" "onDemand (\\1" text "${text}") # these stay apart
    set(action "onDemand[(][(][)] => import[(]'[a-z_./]*/([a-z_]+)[.]js'[)]")
    collect(joined "${action}" "${text}" ${folder})
    file(RELATIVE_PATH path ${folder} ${stage}/lib/parts.js)
    string(REGEX REPLACE "${action}" "onDemand(() => import('./${path}').then((all) => all.\\1)" text "${text}")
    string(REGEX REPLACE "/[*][*][^\n]*[*]/|\n *[*] [^\n]*" "" code "${text}") # types are not loaded
    collect(parts "${NAMED_PART}" "${code}" ${folder})
    collect(assets "${NAMED_ASSET}" "${text}" ${folder})
    collect(sheets "${NAMED_SHEET}" "${text}" ${folder})
    string(REGEX REPLACE "${NAMED_ASSET}" "'./\\2'" text "${text}")
    string(REGEX REPLACE "${NAMED_SHEET}" "'./parts.css'" text "${text}")
    string(REPLACE "'../vendor/pdfjs/'" "'./'" text "${text}")
    file(WRITE ${stage}/${script} "${text}")
  endforeach()
  foreach(part IN LISTS joined)
    get_filename_component(name ${part} NAME_WE)
    file(RELATIVE_PATH path ${stage} ${part})
    file(APPEND ${stage}/lib/parts.js "export * as ${name} from '../${path}';\n")
  endforeach()
  join_sheets(${stage}/lib/parts.css ${sheets})
  set(assets ${assets} PARENT_SCOPE)
  set(parts ${parts} PARENT_SCOPE)
endfunction()

# Sets `main` to the name of the one file with all that app.js imports.
function(bundle_scripts stage files)
  # esbuild makes a file for each set of entry points that share code. If every part imports
  # app.js, then all of app.js is shared by the same set.
  foreach(part IN LISTS parts)
    file(READ ${part} text)
    file(WRITE ${part} "import '../app.js';\n${text}")
  endforeach()
  esbuild(${stage} app.js ${parts} --bundle --minify --format=esm --splitting --entry-names=[name]
          --outdir=${files})
  file(READ ${files}/app.js text)
  string(REGEX MATCHALL "chunk-[A-Z0-9]+[.]js" main "${text}")
  list(LENGTH main count)
  if(NOT count EQUAL 1)
    message(FATAL_ERROR "app.js was bundled into ${count} files, not one: name each module that "
                        "loads on demand by a literal path, as in import('./part.js')")
  endif()
  set(main ${main} PARENT_SCOPE)
endfunction()

function(bundle_assets stage files)
  foreach(asset IN LISTS assets)
    get_filename_component(name ${asset} NAME)
    if(EXISTS ${files}/${name})
      message(FATAL_ERROR "two files of web/ are named ${name}: rename one")
    elseif(name MATCHES "[.]css$")
      esbuild(${stage} ${asset} --minify-whitespace --outfile=${files}/${name})
    elseif(name MATCHES "[.]js$")
      esbuild(${stage} ${asset} --bundle --minify --format=esm --outfile=${files}/${name})
    else()
      file(COPY ${asset} DESTINATION ${files})
    endif()
  endforeach()
endfunction()

# Joins the style sheets that `page` links to, in their order.
function(bundle_sheets stage files page)
  string(REGEX MATCHALL "rel=\"stylesheet\" href=\"[^\"]+" links "${page}")
  list(TRANSFORM links REPLACE ".*\"" "")
  foreach(link IN LISTS links)
    file(APPEND ${stage}/app.css "@import './${link}';\n")
  endforeach()
  esbuild(${stage} app.css --bundle --minify-whitespace --outfile=${files}/app.css)
endfunction()

# The scripts of single sign-on import nothing, because during an upgrade the next request may reach
# a node with other modules.
function(bundle_sign_on stage out)
  file(READ ${stage}/accounts/session.js text)
  string(REPLACE "URL('../', import.meta.url)" "URL('./', import.meta.url)" text "${text}")
  file(WRITE ${stage}/accounts/session.js "${text}")
  file(READ ${stage}/languages/translate.js text)
  string(REPLACE "URL(`" "URL(`languages/" text "${text}")
  file(WRITE ${stage}/languages/translate.js "${text}")
  esbuild(${stage} signing_on.js signed_on.js --bundle --minify --format=esm
          --entry-names=[name] --outdir=${out})
endfunction()

# At every start the browser checks the service worker, and each script that it imports.
function(bundle_service_worker stage out)
  file(READ ${stage}/service_worker.js text)
  string(REGEX MATCH "self[.]importScripts[(][^)]+[)]" call "${text}")
  string(REGEX MATCHALL "[.]/[^']+" paths "${call}")
  foreach(path IN LISTS paths)
    file(READ ${stage}/${path} script)
    string(APPEND imported "${script}")
  endforeach()
  string(REPLACE "${call};" "${imported}" text "${text}")
  file(WRITE ${stage}/service_worker.js "${text}")
  esbuild(${stage} service_worker.js --minify --outfile=${out}/service_worker.js)
endfunction()

include(${CMAKE_CURRENT_LIST_DIR}/chat_element.cmake)

function(digest_folder folder digest_name)
  file(GLOB names RELATIVE ${folder} ${folder}/*)
  foreach(name IN LISTS names)
    file(SHA256 ${folder}/${name} digest)
    string(APPEND digests "${name} ${digest}\n")
  endforeach()
  string(SHA256 digest "${digests}")
  string(SUBSTRING ${digest} 0 16 digest)
  set(${digest_name} ${digest} PARENT_SCOPE)
endfunction()

function(bundle web out hash_name)
  set(stage ${out}.sources)
  set(files ${out}/files)
  file(REMOVE_RECURSE ${stage} ${out} ${out}.chat)
  file(COPY ${web}/ DESTINATION ${stage} NO_SOURCE_PERMISSIONS)
  # Otherwise esbuild obeys those of the folders above, wherever the build is.
  file(WRITE ${stage}/package.json "{\"type\": \"module\"}")
  file(WRITE ${stage}/tsconfig.json "{}")
  file(READ ${stage}/index.html page)

  file(COPY ${stage}/ DESTINATION ${out}.chat)
  bundle_chat_element(${out}.chat ${out})
  file(REMOVE_RECURSE ${out}.chat)

  flatten(${stage})
  bundle_scripts(${stage} ${files})
  bundle_sheets(${stage} ${files} "${page}")
  file(GLOB catalogs ${stage}/languages/*.json)
  list(FILTER catalogs EXCLUDE REGEX "/en[.]json$")
  list(APPEND assets ${stage}/favicon.svg ${catalogs})
  bundle_assets(${stage} ${files})
  # These are minified already. As copies, they take no further space in the program.
  file(GLOB pdfjs ${stage}/vendor/pdfjs/*.js)
  file(COPY ${pdfjs} DESTINATION ${files})
  digest_folder(${files} version)
  set(folder static-${version})
  file(RENAME ${files} ${out}/${folder})
  bundle_sign_on(${stage} ${out})
  bundle_service_worker(${stage} ${out})
  # Programs import or copy this one file. It is not minified, so that their stack traces have names.
  esbuild(${stage} raftogram.js --bundle --format=esm --outfile=${out}/raftogram.js)

  file(WRITE ${stage}/inline.js
       "import './theme.js';\nimport './load_guard.js';\nimport './languages/preload.js';\n")
  esbuild(${stage} inline.js --bundle --minify --outfile=inline.min.js)
  file(READ ${stage}/inline.min.js inline)
  string(SHA256 hash "${inline}")
  set(${hash_name} ${hash} PARENT_SCOPE)

  string(REGEX REPLACE " *<link rel=\"(stylesheet|modulepreload)\"[^>]*>\n" "" page "${page}")
  string(REGEX REPLACE "\n+ *" "\n" page "${page}")
  string(REPLACE "\"favicon.svg\"" "\"${folder}/favicon.svg\"" page "${page}")
  string(REPLACE "<script src=\"theme.js\">" "<script>${inline}" page "${page}")
  string(REPLACE "<script type=\"module\" src=\"app.js\">"
         "<link rel=\"stylesheet\" href=\"${folder}/app.css\" data-needed>
  <script type=\"module\" src=\"${folder}/${main}\" data-needed>" page "${page}")
  file(WRITE ${out}/index.html "${page}")
  file(REMOVE_RECURSE ${stage})
endfunction()
