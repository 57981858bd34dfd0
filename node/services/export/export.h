/* Export, which records an admin event. raftogramctl writes the export itself, from a backup. */
#ifndef RAFTOGRAM_SERVICES_EXPORT_H
#define RAFTOGRAM_SERVICES_EXPORT_H

extern const struct service export_service;

#endif
