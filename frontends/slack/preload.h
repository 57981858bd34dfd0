/* The files of preload/, which point Slack's SDKs at a node. The build embeds them. */
#ifndef RAFTOGRAM_SLACK_PRELOAD_H
#define RAFTOGRAM_SLACK_PRELOAD_H

extern const char slack_preload_cjs[];
extern const char slack_sitecustomize_py[];

#endif
