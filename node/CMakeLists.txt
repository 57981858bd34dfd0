foreach(module base languages auth tls raft storage json markup blocks net http1 h2 rpc fetch mail s3 provider config store backup chat
               peer driver backups acme manifest presence previews search dispatch services daemon)
  add_subdirectory(${module})
endforeach()
