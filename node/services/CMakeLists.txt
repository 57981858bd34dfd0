raftogram_module(services DEPS backups blocks dispatch fetch mail markup s3 presence search)
target_link_libraries(raftogram_services PUBLIC raftogram_previews)
# Dispatch reads the list of services, and nothing else of this module.
target_link_libraries(raftogram_dispatch INTERFACE raftogram_services)
