# Prometheus alert rules for raftogram. They expect all nodes of a cluster under one `job`:
#
#   scrape_configs:
#     - job_name: raftogram
#       static_configs:
#         - targets: [10.0.0.1:8080, 10.0.0.2:8080, 10.0.0.3:8080]
#
# `promtool check rules` checks this file. severity page: a person now; ticket: this week.
groups:
  - name: raftogram
    rules:
      - alert: RaftogramNoLeader
        expr: max by (job) (raftogram_is_leader) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: no node leads, so nothing can be written"
          description: A majority of the voters must run and reach each other. See "Without a quorum" in docs/operate/nodes.md.

      - alert: RaftogramNodeDown
        expr: up{job=~".*raftogram.*"} == 0 unless on (job, instance) last_over_time(raftogram_replica[7d]) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: The cluster goes on with a majority, but the next loss may stop it.

      - alert: RaftogramNotReady
        expr: raftogram_is_ready == 0 unless on (job, instance) raftogram_replica == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not serve"
          description: Ask http://{{ $labels.instance }}/readyz?verbose for the reason.

      # A node that is down has no metrics, so its last one tells whether it is a read replica.
      - alert: RaftogramReplicaDown
        expr: >-
          (up == 0 or on (job, instance) raftogram_is_ready == 0 or on (job, instance) raftogram_log_full == 1
          or on (job, instance) raftogram_store_full == 1)
          and on (job, instance) last_over_time(raftogram_replica[7d]) == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The read replica {{ $labels.instance }} is down, not ready or full"
          description: The quorum does not depend on it, but other nodes carry its clients. Repair it, or remove it.

      - alert: RaftogramDiverged
        expr: raftogram_diverged == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} applied something else than the leader"
          description: >-
            It serves nothing. Where most nodes agree, the odd one starts over from them by itself; bring all nodes
            up. If it stays so, keep a copy of its data_dir for a report, empty it, and start the node again.

      - alert: RaftogramStoreDamaged
        expr: raftogram_store_damaged == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found its store damaged"
          description: It repairs itself from its log or its peers at the next start. Check the disk.

      - alert: RaftogramCertificateExpires
        expr: >-
          (raftogram_certificate_expiry_timestamp_seconds > 0 and
          raftogram_certificate_expiry_timestamp_seconds < time() + 14 * 86400) or
          (raftogram_peer_certificate_expiry_timestamp_seconds > 0 and
          raftogram_peer_certificate_expiry_timestamp_seconds < time() + 14 * 86400)
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within two weeks"
          description: Replace its files; the node takes them without a restart. See "Rotation" in docs/operate/security.md.

      # A renewal begins with a third of the lifetime left, so this fires long before the certificate expires.
      - alert: RaftogramAcmeFailing
        expr: raftogram_acme_failures > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot get its certificate from the ACME CA"
          description: Run `raftogramctl status` for the reason. See "When an order fails" in docs/operate/certificates.md.

      - alert: RaftogramAcmeCertificateExpires
        expr: >-
          raftogram_acme_certificate_expiry_timestamp_seconds > 0 and
          raftogram_acme_certificate_expiry_timestamp_seconds < time() + 86400 and raftogram_acme_failures > 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot renew a certificate that expires within a day"
          description: Run `raftogramctl status` for the reason. See "When an order fails" in docs/operate/certificates.md.

      - alert: RaftogramReloadFailed
        expr: raftogram_file_reload_rejected == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} refused changed files"
          description: Its log says which file or address is invalid. The node keeps running, but may not start again.

      - alert: RaftogramUpgradeUnfinished
        expr: max by (job) (raftogram_upgrade_unfinished) == 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: the upgrade is unfinished"
          description: New features stay off until `raftogramctl upgrade finalize`, which ends the rollback.

      - alert: RaftogramRecovering
        expr: raftogram_recovering == 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has been recovering for half an hour"
          description: A wiped or damaged node does not count for the quorum until it has caught up.

      - alert: RaftogramDiskFull
        expr: (raftogram_log_full == 1 or raftogram_store_full == 1) unless on (job, instance) raftogram_replica == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no room: writes are refused"
          description: Free space on the disk of data_dir, or raise limits.store_size and restart.

      - alert: RaftogramClockOffset
        expr: abs(raftogram_clock_offset_seconds) > 2
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          description: >-
            Check its time synchronization. The cluster tolerates one wrong clock of three; a second one can make
            retention delete messages early. The threshold is the default of raft.max_clock_offset.

      - alert: RaftogramLeaderChanges
        expr: increase(raftogram_leader_changes_total[15m]) > 4
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} changes of the leader in 15 minutes"
          description: The network between the nodes, a slow disk, or too short an election_timeout.

      - alert: RaftogramPeerLag
        expr: raftogram_peer_lag_entries > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanize }} entries behind {{ $labels.instance }}"
          description: A slow disk or network. Beyond raft.trailing_logs it may need a whole snapshot.

      - alert: RaftogramStateDiffers
        expr: raftogram_state_differs == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} and another node hold different contents"
          description: |
            Run `raftogramctl verify`, save a backup from each node, and empty the one that differs from the others.

      - alert: RaftogramSettingsDiffer
        expr: max by (job) (raftogram_config_keys_differing) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "Settings that must be the same differ between the nodes of {{ $labels.job }}"
          description: "`raftogramctl status` names the keys and the nodes."

      - alert: RaftogramJobFailing
        expr: increase(raftogram_job_failures_total[5m]) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the background job {{ $labels.name }} keeps failing"
          description: The log event job_failed has the reason. See "Background jobs" in docs/reference/metrics.md.

      - alert: RaftogramPeerDisconnected
        expr: raftogram_peer_connected == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no connection to {{ $labels.peer }}"
          description: Check raft_addr, and that raft_bind_addr is reachable through every firewall.

      - alert: RaftogramSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(raftogram_log_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: one of 100 log syncs takes over {{ $value | humanizeDuration }}"
          description: Every write waits for it. Let nothing else use the disk of data_dir.

      - alert: RaftogramSlowWrites
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(raftogram_proposal_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: one of 100 writes takes over {{ $value | humanizeDuration }}"
          description: Compare the log sync, the lag of the peers and the CPU.

      - alert: RaftogramFailingCalls
        expr: |
          sum by (job, instance) (rate(raftogram_calls_total{code=~"UNAVAILABLE|RESOURCE_EXHAUSTED|DATA_LOSS|INTERNAL"}[5m]))
            / sum by (job, instance) (rate(raftogram_calls_total[5m])) > 0.01
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its calls"
          description: UNAVAILABLE is a lost quorum, RESOURCE_EXHAUSTED is overload or a full disk, DATA_LOSS is damage.

      - alert: RaftogramSubscriberBehind
        expr: raftogram_subscription_lag_max_messages > 100000
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "a subscription on {{ $labels.instance }} is {{ $value | humanize }} messages behind"
          description: It harms nobody but its own reader.

      - alert: RaftogramFileDescriptors
        expr: process_open_fds{job=~".*raftogram.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: Raise LimitNOFILE in the unit.

      - alert: RaftogramFileQuotaNearlyUsed
        expr: max by (job) (raftogram_files_bytes / (raftogram_files_quota_bytes > 0)) > 0.9
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: files use {{ $value | humanizePercentage }} of their quota"
          description: Uploads fail when it is used up. Raise files.quota on all nodes, or remove messages with files.

      - alert: RaftogramFileStoreFailing
        expr: increase(raftogram_files_s3_failures_total[10m]) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot use S3"
          description: Uploads, downloads or deletions fail. The log event s3_failed has the cause.

      - alert: RaftogramFileDamaged
        expr: increase(raftogram_files_s3_damaged_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has found an object in S3 missing or changed"
          description: No node has a copy. The log event object_damaged names the key to restore.

      - alert: RaftogramFilesMissing
        expr: max by (job) (raftogram_files_s3_missing) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} files are missing from S3"
          description: No node has a copy. raftogramctl file verify lists the objects to restore.

      - alert: RaftogramBucketNotOwned
        expr: max by (job) (raftogram_files_s3_unowned) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} deletes no objects from S3"
          description: It was restored or moved, or another cluster has taken the bucket. Run raftogramctl file own on the cluster to keep.

      - alert: RaftogramBackupFailing
        expr: raftogram_backup_failing > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: backups are failing"
          description: The destination is full, slow or unreachable. raftogramctl status shows the cause.

      - alert: RaftogramBackupTooOld
        expr: >
          abs(time() - raftogram_backup_last_success_timestamp_seconds) > 2 * raftogram_backup_interval_seconds
          unless raftogram_backup_interval_seconds == 0
        for: 30m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the last good backup is older than two intervals, or dated in the future"
          description: Whatever was written since then is in no backup. raftogramctl status shows the cause.

      - alert: RaftogramBackupDamaged
        expr: raftogram_backup_damaged > 0
        for: 15m # backups are also marked while they are repaired
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} of the kept backups cannot be restored in full"
          description: The node has not repaired them. raftogramctl backup list names them. Check the destination's disk or store.

      - alert: RaftogramBackupVanished
        # A node finds this within seconds of its start, before the first scrape.
        expr: >
          increase(raftogram_backup_vanished_total[1d]) > 0
          or (raftogram_backup_vanished_total > 0 and time() - process_start_time_seconds < 86400)
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the last backup has vanished, and earlier ones may have too"
          description: The node takes a new one. Unless you changed the disk, find out what deletes there. See raftogramctl backup list.

      - alert: RaftogramBackupsNotVerified
        # Until the first complete pass, the time counts from the node's start.
        expr: >
          time() - (raftogram_backup_last_verified_timestamp_seconds > 0 or process_start_time_seconds)
          > 2 * (raftogram_backup_verify_interval_seconds > 0)
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the backups have had no complete verification for two intervals"
          description: Damage may go unnoticed. Check raftogramctl status, and raise backups.verify_every if the destination is slow.

      - alert: RaftogramBackupHistoriesDiffer
        expr: max by (job) (raftogram_backup_histories) > 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} and a copy of it have written the same series of backups"
          description: A restore could take the wrong one. Stop the copy, and run raftogramctl backup own on the cluster to keep.

      - alert: RaftogramBackupsNotOwned
        expr: max by (job) (raftogram_backup_unowned) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} prunes no backups"
          description: A node was moved or copied. Run raftogramctl backup own on the cluster to keep.

      - alert: RaftogramSearchBehind
        expr: raftogram_search_lag_messages > 10000 unless deriv(raftogram_search_lag_messages[10m]) < 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the search index is {{ $value | humanize }} messages behind, and not catching up"
          description: Searches on this node miss those messages. Indexing has a low priority, so check the CPU and the disk.

      - alert: RaftogramSearchPaused
        expr: raftogram_search_paused == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has stopped indexing for search"
          description: Its disk is nearly full, or the index has an error. The node's log says which.

      - alert: RaftogramPreviewsFailed
        expr: raftogram_previews_sandbox_failed == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} makes no previews of images"
          description: Its sandbox cannot be set up. The event preview_sandbox_failed in its log says why.

      - alert: RaftogramHooksFailing
        expr: max by (job) (raftogram_hooks_failing) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} outgoing webhooks cannot deliver"
          description: The leader's log names them, and `raftogramctl hook list CHANNEL` shows the error. Messages wait.

      - alert: RaftogramHookBehind
        expr: >-
          max by (job) (raftogram_hook_lag_messages) > 1000
          unless deriv(max by (job) (raftogram_hook_lag_messages)[10m:1m]) < 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: a webhook is {{ $value | humanize }} messages behind, and not catching up"
          description: It is paused, or its receiver is down or too slow. Retention may remove messages before they are sent.

      - alert: RaftogramHookLostMessages
        expr: >-
          sum by (job) (increase(raftogram_hook_skipped_messages_total[1h])
          + increase(raftogram_hook_trimmed_messages_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: an outgoing webhook has skipped messages"
          description: Its receiver rejected them, or retention removed them first. See docs/develop/webhooks.md.
