# Alerts for the monitoring ports of Moldau; docs/operate/monitoring.md says how to install them.
# The nodes of one cluster share the label job, and in Kubernetes also the label namespace.
groups:
  - name: moldau
    rules:
      - alert: MoldauNodeDown
        expr: |-
          (max by (job, namespace, instance, node_id) (last_over_time(moldau_node_info[1d]))
            and on (job, instance) up == 0)
          or on (job, instance) up{job=~".*moldau.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ with $labels.node_id }}{{ . }} {{ end }}at {{ $labels.instance }} is down."
          description: Prometheus cannot read its metrics. Check the process and its log.

      - alert: MoldauNodeHangs
        expr: |-
          max by (job, namespace, instance, node_id) (last_over_time(moldau_node_info[1d]))
          and on (job, instance) up == 0
          and on (job, instance) scrape_duration_seconds > 0.9
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node_id }} at {{ $labels.instance }} hangs, or its network drops packets."
          description: Scrapes are not refused, but get no answer. Check the machine, its disk and its network.

      - alert: MoldauNodeNotReady
        expr: moldau_node_ready == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The node at {{ $labels.instance }} is not ready."
          description: Its /readyz gives the reason.

      - alert: MoldauBrokerFenced
        expr: max by (job, namespace, broker) (moldau_broker_fenced) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Broker {{ $labels.broker }} is fenced."
          description: The log of the active controller gives the reason. Unregister a broker that is permanently gone.

      - alert: MoldauNoActiveController
        expr: max by (job, namespace) (moldau_node_has_controller) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no active controller."
          description: No leader can be elected. Bring a majority of the controllers back.

      - alert: MoldauSeveralActiveControllers
        expr: sum by (job, namespace) (kafka_controller_kafkacontroller_activecontrollercount) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} controllers are active."
          description: The controllers have formed separate quorums, or one job scrapes several clusters.

      - alert: MoldauNodeCutOff
        expr: |-
          moldau_node_has_controller == 0
          and on (job, namespace) moldau_node_has_controller == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The node at {{ $labels.instance }} does not get the metadata of the active controller."
          description: Other nodes do. Check its network, its certificates and its disk.

      - alert: MoldauVoterDown
        expr: max by (job, namespace, voter) (moldau_quorum_voter_up) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Controller {{ $labels.voter }} does not fetch the metadata log."
          description: Bring it back before another controller fails.

      - alert: MoldauMetadataLag
        expr: max by (job, namespace, replica) (moldau_quorum_replica_lag_records) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.replica }} lacks {{ $value }} metadata records."
          description: Check its disk and its network.

      - alert: MoldauFrequentElections
        expr: max by (job, namespace) (changes(kafka_server_raftmetrics_current_epoch[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: "The controllers have held more than five elections in 15 minutes."
          description: Their logs give the reason for each election.

      - alert: MoldauOfflinePartitions
        expr: max by (job, namespace) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions without a leader: {{ $value }}."
          description: They can be neither read nor written. moldau cluster health names the brokers that they need.

      - alert: MoldauPartitionsWaitForBroker
        expr: max by (job, namespace, broker) (moldau_broker_awaited_partitions) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions without a leader wait for broker {{ $labels.broker }}."
          description: "It may be the only one with all committed records, so start or repair it. If it is permanently gone, and you accept the loss of those records, run: moldau kafka-leader-election --election-type unclean --all-topic-partitions"

      - alert: MoldauControllerCannotAskBroker
        expr: max by (job, namespace, broker) (moldau_controller_cannot_ask_broker) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The controller cannot ask broker {{ $labels.broker }} where its logs end."
          description: That can hold up elections after a crash. moldau cluster health names the cause and the remedy.

      - alert: MoldauUnderMinIsr
        expr: sum by (job, namespace) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions below min.insync.replicas: {{ $value }}."
          description: They refuse records with acks=all. Bring their replicas back.

      - alert: MoldauUnderReplicatedPartitions
        expr: sum by (job, namespace) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Under-replicated partitions: {{ $value }}."
          description: A broker is down, slow or out of space. Restart no other broker meanwhile.

      - alert: MoldauUncleanLeaderElection
        expr: sum by (job, namespace) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "An unclean leader election may have lost records."
          description: The log of the controller names the partitions.

      - alert: MoldauDiskFull
        expr: moldau_directory_full * on (job, instance) group_left (node_id) moldau_node_info == 1
        labels: { severity: critical }
        annotations:
          summary: "The disk of node {{ $labels.node_id }} is full ({{ $labels.path }})."
          description: Free some space, lower the retention or enlarge the volume.

      - alert: MoldauDiskAlmostFull
        expr: moldau_directory_free_bytes / moldau_directory_size_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Less than 15 % of {{ $labels.path }} is free at {{ $labels.instance }}."
          description: Lower the retention or enlarge the volume.

      - alert: MoldauDirectoryOffline
        expr: moldau_directory_offline == 1
        labels: { severity: critical }
        annotations:
          summary: "The directory {{ $labels.path }} at {{ $labels.instance }} has failed."
          description: Repair or replace the disk, and restart the node.

      - alert: MoldauDamageFound
        expr: |-
          increase(moldau_damage_found_total[1h]) > 0
          or (moldau_damage_found_total > 0 and on (job, instance) time() - process_start_time_seconds < 3600)
        labels: { severity: warning }
        annotations:
          summary: "The node at {{ $labels.instance }} has found a damaged file."
          description: Check its disk, even if the damage is repaired. Its log names the file.

      - alert: MoldauRepairStalled
        expr: |-
          sum without (state) (moldau_damaged_replicas{state!="unrepairable"}) > 0
          or moldau_damaged_metadata_log == 1
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: "The node at {{ $labels.instance }} has not finished a repair."
          description: moldau cluster health says what the repair waits for. Keep the other nodes running.

      - alert: MoldauDamageUnrepairable
        expr: sum without (state) (moldau_damaged_replicas{state="unrepairable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The broker at {{ $labels.instance }} has damaged records without another copy."
          description: moldau cluster health names the partitions. Put the files back, or run moldau topic accept-loss.

      - alert: MoldauScrubOverdue
        expr: moldau_scrub_overdue == 1
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: "The node at {{ $labels.instance }} has not completed a scrub for two intervals."
          description: Damaged records may go unnoticed. Run moldau cluster scrub.

      - alert: MoldauCompactionStopped
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The broker at {{ $labels.instance }} has stopped compacting a partition."
          description: The partition keeps growing. moldau cluster health names it.

      - alert: MoldauWorkStalled
        expr: moldau_work_stalled > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The node at {{ $labels.instance }} makes no progress with {{ $labels.work }} ({{ $labels.cause }})."
          description: moldau cluster health names the partitions, the reason and the remedy.

      - alert: MoldauClientsBlocked
        expr: moldau_clients_blocked > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A rule keeps blocking clients at {{ $labels.instance }} ({{ $labels.cause }})."
          description: moldau cluster health names the clients, the rule and the remedy.

      - alert: MoldauDiskFillsUp
        expr: moldau_directory_full_in_seconds < 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The volume of {{ $labels.path }} at {{ $labels.instance }} will be full within a day."
          description: Enlarge the volume, move replicas away or lower the retention.

      - alert: MoldauBucketFailing
        expr: moldau_bucket_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.task }} task of the bucket keeps failing at {{ $labels.instance }}."
          description: The log of the broker gives the cause and a remedy.

      - alert: MoldauUploadStalled
        expr: moldau_tiering_copy_wait_seconds > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A partition of {{ $labels.topic }} at {{ $labels.instance }} has waited five minutes for an upload."
          description: Its segments stay on the disks. Check the bucket, the quota of uploads and open transactions.

      - alert: MoldauUploadFallsBehind
        expr: |-
          min_over_time(kafka_server_brokertopicmetrics_remotecopylagbytes[10m])
            > min_over_time(kafka_server_brokertopicmetrics_remotecopylagbytes[10m] offset 10m)
          and moldau_tiering_copy_wait_seconds > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.topic }} grows faster than {{ $labels.instance }} uploads it."
          description: Check the network to the bucket, and the quota and the number of uploads.

      - alert: MoldauUploadBacklogFillsDisk
        expr: |-
          predict_linear(moldau_directory_free_bytes[10m], 4 * 3600) < 0
          and on (job, namespace) moldau_tiering_copy_wait_seconds > 60
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Uploads are waiting, and {{ $labels.path }} at {{ $labels.instance }} will be full within four hours."
          description: Repair the uploads, enlarge the volume or slow the producers down.

      - alert: MoldauTieredSegmentsUnknown
        expr: moldau_tiering_loading_partitions > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The broker at {{ $labels.instance }} has not loaded its list of tiered segments."
          description: Uploads and tiered reads wait. Check that each partition of __remote_log_metadata has a leader.

      - alert: MoldauTieredRecordsLost
        expr: |-
          sum by (job, namespace, topic) (moldau_tiering_lost_segments) > 0
          unless sum by (job, namespace, topic) (moldau_tiering_lost_segments)
            <= sum by (job, namespace, topic) (moldau_tiering_lost_segments offset 1h)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The bucket has records of {{ $labels.topic }} that its replicas have lost."
          description: Copy them back before retention deletes them. moldau cluster health names their offsets.

      - alert: MoldauRecordsLost
        expr: |-
          (max by (job, namespace) (moldau_backup_loss_points) > 0
            unless max by (job, namespace) (moldau_backup_loss_points)
              <= max by (job, namespace) (moldau_backup_loss_points offset 1h))
          or (sum by (job, namespace) (moldau_backup_refilled_partitions) > 0
            unless sum by (job, namespace) (moldau_backup_refilled_partitions)
              <= sum by (job, namespace) (moldau_backup_refilled_partitions offset 1h))
        labels: { severity: critical }
        annotations:
          summary: "Partitions have lost their disks or committed records."
          description: Records that were not in the bucket are gone. moldau cluster health names the partitions or the last recovery point before the loss.

      - alert: MoldauBucketLostObjects
        expr: max by (job, namespace) (moldau_bucket_loss) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The bucket has lost objects that the brokers cannot upload again."
          description: Stop the rule or program that deletes them. moldau cluster health says how to repair or accept the loss.

      - alert: MoldauBackupDamaged
        expr: max by (job, namespace) (moldau_backup_damaged_objects) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Objects of the backup are missing or damaged."
          description: Some recovery points cannot be restored in full. Run moldau backup verify to list them.

      - alert: MoldauBackupTooOld
        expr: |-
          max by (job, namespace) (moldau_backup_active) == 1
          unless on (job, namespace) moldau_backup_complete_point_age_seconds <= 2 * moldau_backup_interval_seconds
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no recent recovery point that is complete."
          description: A restore would lose more than two intervals of records. The logs of the brokers say why.

      # The range keeps a restart of the only broker from beginning the day again.
      - alert: MoldauCleanupSuspended
        expr: max by (job, namespace) (last_over_time(moldau_cleanup_suspended_topics[15m])) > 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "The cleanup of restored topics has been suspended for a day."
          description: They keep growing. moldau cluster health names them. Check their records, and run moldau topic resume-cleanup.

      - alert: MoldauCertificateExpiresSoon
        expr: min by (job, namespace, subject) (moldau_certificate_expiry_timestamp_seconds) - time() < 21 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.subject }} is valid for less than 21 more days."
          description: Renew it, or remove it from the truststore. The labels of the metric say where it is used.

      - alert: MoldauCertificateExpires
        expr: min by (job, namespace, subject) (moldau_certificate_expiry_timestamp_seconds) - time() < 3 * 86400
        labels: { severity: critical }
        annotations:
          summary: "The certificate {{ $labels.subject }} is valid for less than 3 more days."
          description: Renew it, or remove it from the truststore. The labels of the metric say where it is used.

      - alert: MoldauFailedProduceRequests
        expr: sum by (job, namespace, topic) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Brokers keep refusing records for the topic {{ $labels.topic }}."
          description: kafka_network_requestmetrics_errors_total names the error.

      - alert: MoldauConsumerLag
        expr: sum by (job, namespace, consumergroup, topic) (kafka_consumergroup_lag) > 10000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.consumergroup }} is {{ $value }} offsets behind in {{ $labels.topic }}."
          description: The page of the group in the console says why.

      - alert: MoldauRecordKeepsFailing
        expr: max by (job, namespace, consumergroup) (moldau_consumergroup_failing_age_seconds) > 300
        labels: { severity: critical }
        annotations:
          summary: "The group {{ $labels.consumergroup }} has been failing on a record for {{ $value | humanizeDuration }}."
          description: moldau group failures shows the record, its error and how to get past it.

      # Queued letters count too, because a rerun that no member runs must not end the alert.
      - alert: MoldauDeadLetters
        expr: max by (job, namespace, consumergroup) (sum without (state) (moldau_consumergroup_dead_letters)) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.consumergroup }} has open dead letters: {{ $value }}."
          description: moldau group failures lists them by cause. Fix the cause and use moldau group rerun, or give them up with moldau group discard.

      - alert: MoldauDeadLettersUnknown
        expr: max by (job, namespace, consumergroup) (moldau_consumergroup_dead_letters_unknown) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The dead letters of the group {{ $labels.consumergroup }} cannot be counted."
          description: moldau_consumergroup_dead_letters_unknown names the cause. Until it is fixed, use moldau group failures.

      # This metric is at the console's address. Unlike the increase of a counter, it shows drops before the first scrape.
      - alert: MoldauStreamRecordsDropped
        expr: time() - max by (job, namespace, program) (max_over_time(moldau_stream_program_last_drop_timestamp_seconds[15m]) > 0) < 900
        labels: { severity: warning }
        annotations:
          summary: "The stream program {{ $labels.program }} has dropped late records in the last 15 minutes."
          description: moldau streams describe names the step. Check the delays and clocks of the producers, and the grace period.

      # Each instance of a service with an outbox reports this metric, with or without a relay. Some exporters append the unit.
      - alert: MoldauOutboxStalled
        expr: max by (job, namespace, moldau_outbox_name) ({__name__=~"moldau_outbox_oldest_age(_seconds)?"}) > 60
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "An event has been waiting in the outbox {{ $labels.moldau_outbox_name }} for {{ $value | humanizeDuration }}."
          description: Check that an instance runs the relay. Its log and outbox.status() have the last error and the remedy.

      # An instance reports -1 while its database does not answer.
      - alert: MoldauOutboxUnknown
        expr: |-
          max by (job, namespace, moldau_outbox_name) (last_over_time({__name__=~"moldau_outbox_oldest_age(_seconds)?"}[1d]))
          unless max by (job, namespace, moldau_outbox_name) ({__name__=~"moldau_outbox_oldest_age(_seconds)?"} >= 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The state of the outbox {{ $labels.moldau_outbox_name }} is unknown."
          description: No instance reports it. Check the service and its database. If you have removed the outbox, this alert ends after a day.

      # A standby is healthy too, so it must not hide the active instance.
      - alert: MoldauCaptureStalled
        expr: |-
          group by (job, namespace, moldau_capture_name) (last_over_time(moldau_capture_healthy[1d]))
          unless group by (job, namespace, moldau_capture_name) (moldau_capture_healthy == 1 and moldau_capture_state >= 2)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The capture {{ $labels.moldau_capture_name }} makes no progress."
          description: Its log and status() have the last error and the remedy. If you have removed the capture, this alert ends after a day.

      - alert: MoldauNodeBusy
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The node at {{ $labels.instance }} is busy more than 90 % of the time."
          description: Move partitions to other brokers, or add brokers.

      - alert: MoldauTooManyOpenFiles
        expr: process_open_fds / process_max_fds > 0.9 and on (job, instance) moldau_node_info
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The node at {{ $labels.instance }} uses more than 90 % of its open files."
          description: Raise the limit, or find the client that leaks connections.
