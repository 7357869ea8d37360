# For "promtool test rules". Each fault begins at minute 10. Its alert is silent a minute before it is due, and then fires.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'moldau_node_info{job="kafka",instance="one:9404",node_id="1"}'
        values: 1x9 stale
      - series: 'up{job="kafka",instance="one:9404"}'
        values: 1x9 0x60
    alert_rule_test:
      - { alertname: MoldauNodeDown, eval_time: 10m }
      - alertname: MoldauNodeDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404", node_id: "1" }
            exp_annotations:
              summary: "Node 1 at one:9404 is down."
              description: Prometheus cannot read its metrics. Check the process and its log.

  # A node that was never scraped is known only by the name of its job.
  - interval: 1m
    input_series:
      - series: 'up{job="moldau",instance="one:9404"}'
        values: 1x9 0x60
      - series: 'up{job="web"}'
        values: 0x70
    alert_rule_test:
      - { alertname: MoldauNodeDown, eval_time: 10m }
      - alertname: MoldauNodeDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "moldau", instance: "one:9404" }
            exp_annotations:
              summary: "Node at one:9404 is down."
              description: Prometheus cannot read its metrics. Check the process and its log.

  - interval: 1m
    input_series:
      - series: 'moldau_node_info{job="kafka",instance="one:9404",node_id="1"}'
        values: 1x9 stale
      - series: 'up{job="kafka",instance="one:9404"}'
        values: 1x9 0x60
      - series: 'scrape_duration_seconds{job="kafka",instance="one:9404"}'
        values: 2x9 10x60
      - series: 'moldau_node_info{job="kafka",instance="refused:9404",node_id="2"}'
        values: 1x9 stale
      - series: 'up{job="kafka",instance="refused:9404"}'
        values: 1x9 0x60
      - series: 'scrape_duration_seconds{job="kafka",instance="refused:9404"}'
        values: 0.01x70
    alert_rule_test:
      - { alertname: MoldauNodeHangs, eval_time: 10m }
      - alertname: MoldauNodeHangs
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", node_id: "1" }
            exp_annotations:
              summary: "Node 1 at one:9404 hangs, or its network drops packets."
              description: Scrapes are not refused, but get no answer. Check the machine, its disk and its network.

  - interval: 1m
    input_series:
      - series: 'moldau_node_ready{job="kafka",instance="one:9404"}'
        values: 1x9 0x60
    alert_rule_test:
      - { alertname: MoldauNodeNotReady, eval_time: 24m }
      - alertname: MoldauNodeNotReady
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 is not ready."
              description: Its /readyz gives the reason.

  - interval: 1m
    input_series:
      - series: 'moldau_broker_fenced{job="kafka",instance="one:9404",broker="2"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauBrokerFenced, eval_time: 10m }
      - alertname: MoldauBrokerFenced
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", broker: "2" }
            exp_annotations:
              summary: "Broker 2 is fenced."
              description: The log of the active controller gives the reason. Unregister a broker that is permanently gone.

  - interval: 1m
    input_series:
      - series: 'moldau_node_has_controller{job="kafka",instance="one:9404"}'
        values: 1x9 0x60
      - series: 'moldau_node_has_controller{job="kafka",instance="two:9404"}'
        values: 0x70
      - series: 'moldau_node_has_controller{job="other"}'
        values: 1x70
    alert_rule_test:
      - { alertname: MoldauNoActiveController, eval_time: 10m }
      - alertname: MoldauNoActiveController
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "The cluster has no active controller."
              description: No leader can be elected. Bring a majority of the controllers back.

  - interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="one:9404"}'
        values: 0x9 1x60
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="two:9404"}'
        values: 1x70
    alert_rule_test:
      - { alertname: MoldauSeveralActiveControllers, eval_time: 10m }
      - alertname: MoldauSeveralActiveControllers
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "2 controllers are active."
              description: The controllers have formed separate quorums, or one job scrapes several clusters.

  - interval: 1m
    input_series:
      - series: 'moldau_node_has_controller{job="kafka",instance="one:9404"}'
        values: 1x9 0x60
      - series: 'moldau_node_has_controller{job="kafka",instance="two:9404"}'
        values: 1x70
      - series: 'moldau_node_has_controller{job="other"}'
        values: 0x70
    alert_rule_test:
      - { alertname: MoldauNodeCutOff, eval_time: 10m }
      - alertname: MoldauNodeCutOff
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 does not get the metadata of the active controller."
              description: Other nodes do. Check its network, its certificates and its disk.

  - interval: 1m
    input_series:
      - series: 'moldau_quorum_voter_up{job="kafka",instance="one:9404",voter="2"}'
        values: 1x9 0x60
    alert_rule_test:
      - { alertname: MoldauVoterDown, eval_time: 10m }
      - alertname: MoldauVoterDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", voter: "2" }
            exp_annotations:
              summary: "Controller 2 does not fetch the metadata log."
              description: Bring it back before another controller fails.

  - interval: 1m
    input_series:
      - series: 'moldau_quorum_replica_lag_records{job="kafka",instance="one:9404",replica="2"}'
        values: 1000x9 1001x60
    alert_rule_test:
      - { alertname: MoldauMetadataLag, eval_time: 14m }
      - alertname: MoldauMetadataLag
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", replica: "2" }
            exp_annotations:
              summary: "Node 2 lacks 1001 metadata records."
              description: Check its disk and its network.

  - interval: 1m
    input_series:
      - series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="one:9404"}'
        values: 1x4 2+1x60
    alert_rule_test:
      - { alertname: MoldauFrequentElections, eval_time: 9m }
      - alertname: MoldauFrequentElections
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka" }
            exp_annotations:
              summary: "The controllers have held more than five elections in 15 minutes."
              description: Their logs give the reason for each election.

  - interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="one:9404"}'
        values: 0x9 3x60
    alert_rule_test:
      - { alertname: MoldauOfflinePartitions, eval_time: 10m }
      - alertname: MoldauOfflinePartitions
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "Partitions without a leader: 3."
              description: They can be neither read nor written. moldau cluster health names the brokers that they need.

  - interval: 1m
    input_series:
      - series: 'moldau_broker_awaited_partitions{job="kafka",instance="one:9404",broker="3"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauPartitionsWaitForBroker, eval_time: 10m }
      - alertname: MoldauPartitionsWaitForBroker
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", broker: "3" }
            exp_annotations:
              summary: "Partitions without a leader wait for broker 3."
              description: "It may be the only one with all committed records, so start or repair it. If it is permanently gone, and you accept the loss of those records, run: moldau kafka-leader-election --election-type unclean --all-topic-partitions"

  - interval: 1m
    input_series:
      - series: 'moldau_controller_cannot_ask_broker{job="kafka",instance="one:9404",broker="3"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauControllerCannotAskBroker, eval_time: 14m }
      - alertname: MoldauControllerCannotAskBroker
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", broker: "3" }
            exp_annotations:
              summary: "The controller cannot ask broker 3 where its logs end."
              description: That can hold up elections after a crash. moldau cluster health names the cause and the remedy.

  - interval: 1m
    input_series:
      - series: 'kafka_server_replicamanager_underminisrpartitioncount{job="kafka",instance="one:9404"}'
        values: 0x9 3x60
    alert_rule_test:
      - { alertname: MoldauUnderMinIsr, eval_time: 10m }
      - alertname: MoldauUnderMinIsr
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "Partitions below min.insync.replicas: 3."
              description: They refuse records with acks=all. Bring their replicas back.

  - interval: 1m
    input_series:
      - series: 'kafka_server_replicamanager_underreplicatedpartitions{job="kafka",instance="one:9404"}'
        values: 0x9 3x60
    alert_rule_test:
      - { alertname: MoldauUnderReplicatedPartitions, eval_time: 14m }
      - alertname: MoldauUnderReplicatedPartitions
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka" }
            exp_annotations:
              summary: "Under-replicated partitions: 3."
              description: A broker is down, slow or out of space. Restart no other broker meanwhile.

  - interval: 1m
    input_series:
      - series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="kafka",instance="one:9404"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauUncleanLeaderElection, eval_time: 9m }
      - alertname: MoldauUncleanLeaderElection
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "An unclean leader election may have lost records."
              description: The log of the controller names the partitions.

  - interval: 1m
    input_series:
      - series: 'moldau_node_info{job="kafka",instance="one:9404",node_id="1"}'
        values: 1x70
      - series: 'moldau_directory_full{job="kafka",instance="one:9404",path="/data"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauDiskFull, eval_time: 9m }
      - alertname: MoldauDiskFull
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              {
                severity: "critical",
                job: "kafka",
                instance: "one:9404",
                node_id: "1",
                path: "/data",
              }
            exp_annotations:
              summary: "The disk of node 1 is full (/data)."
              description: Free some space, lower the retention or enlarge the volume.

  - interval: 1m
    input_series:
      - series: 'moldau_directory_size_bytes{job="kafka",instance="one:9404",path="/data"}'
        values: 100x70
      - series: 'moldau_directory_free_bytes{job="kafka",instance="one:9404",path="/data"}'
        values: 15x9 14x60
    alert_rule_test:
      - { alertname: MoldauDiskAlmostFull, eval_time: 14m }
      - alertname: MoldauDiskAlmostFull
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", path: "/data" }
            exp_annotations:
              summary: "Less than 15 % of /data is free at one:9404."
              description: Lower the retention or enlarge the volume.

  - interval: 1m
    input_series:
      - series: 'moldau_directory_offline{job="kafka",instance="one:9404",path="/data"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauDirectoryOffline, eval_time: 9m }
      - alertname: MoldauDirectoryOffline
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404", path: "/data" }
            exp_annotations:
              summary: "The directory /data at one:9404 has failed."
              description: Repair or replace the disk, and restart the node.

  - interval: 1m
    input_series:
      - series: 'moldau_certificate_expiry_timestamp_seconds{job="kafka",instance="one:9404",subject="CN=one"}'
        values: 1814970x70
    alert_rule_test:
      - { alertname: MoldauCertificateExpiresSoon, eval_time: 9m }
      - alertname: MoldauCertificateExpiresSoon
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", subject: "CN=one" }
            exp_annotations:
              summary: "The certificate CN=one is valid for less than 21 more days."
              description: Renew it, or remove it from the truststore. The labels of the metric say where it is used.

  - interval: 1m
    input_series:
      - series: 'moldau_certificate_expiry_timestamp_seconds{job="kafka",instance="one:9404",subject="CN=one"}'
        values: 259770x70
    alert_rule_test:
      - { alertname: MoldauCertificateExpires, eval_time: 9m }
      - alertname: MoldauCertificateExpires
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", subject: "CN=one" }
            exp_annotations:
              summary: "The certificate CN=one is valid for less than 3 more days."
              description: Renew it, or remove it from the truststore. The labels of the metric say where it is used.

  - interval: 1m
    input_series:
      - series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{job="kafka",instance="one:9404",topic="orders"}'
        values: 0x9 1+1x60
    alert_rule_test:
      - { alertname: MoldauFailedProduceRequests, eval_time: 19m }
      - alertname: MoldauFailedProduceRequests
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", topic: "orders" }
            exp_annotations:
              summary: "Brokers keep refusing records for the topic orders."
              description: kafka_network_requestmetrics_errors_total names the error.

  - interval: 1m
    input_series:
      - series: 'kafka_consumergroup_lag{job="kafka",instance="one:9404",consumergroup="billing",topic="orders"}'
        values: 10000x9 10001x60
    alert_rule_test:
      - { alertname: MoldauConsumerLag, eval_time: 24m }
      - alertname: MoldauConsumerLag
        eval_time: 25m
        exp_alerts:
          - exp_labels:
              { severity: "warning", job: "kafka", consumergroup: "billing", topic: "orders" }
            exp_annotations:
              summary: "The group billing is 10001 offsets behind in orders."
              description: The page of the group in the console says why.

  - interval: 1m
    input_series:
      - series: 'moldau_consumergroup_failing_age_seconds{job="kafka",instance="one:9404",consumergroup="billing"}'
        values: 0+60x6 0
    alert_rule_test:
      - { alertname: MoldauRecordKeepsFailing, eval_time: 5m }
      - { alertname: MoldauRecordKeepsFailing, eval_time: 7m }
      - alertname: MoldauRecordKeepsFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", consumergroup: "billing" }
            exp_annotations:
              summary: "The group billing has been failing on a record for 6m 0s."
              description: moldau group failures shows the record, its error and how to get past it.

  # The letters are queued after two minutes, and the coordinator moves.
  - interval: 1m
    input_series:
      - series: 'moldau_consumergroup_dead_letters{job="kafka",instance="one:9404",consumergroup="billing",state="dead"}'
        values: 0 3 3 0x4 stale
      - series: 'moldau_consumergroup_dead_letters{job="kafka",instance="one:9404",consumergroup="billing",state="queued"}'
        values: 0 0 0 3x4 stale
      - series: 'moldau_consumergroup_dead_letters{job="kafka",instance="two:9404",consumergroup="billing",state="queued"}'
        values: _x6 3 3 0
    alert_rule_test:
      - { alertname: MoldauDeadLetters, eval_time: 5m }
      - { alertname: MoldauDeadLetters, eval_time: 8m }
      - alertname: MoldauDeadLetters
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", consumergroup: "billing" }
            exp_annotations:
              summary: "The group billing has open dead letters: 3."
              description: moldau group failures lists them by cause. Fix the cause and use moldau group rerun, or give them up with moldau group discard.

  - interval: 1m
    input_series:
      - series: 'moldau_consumergroup_dead_letters_unknown{job="kafka",instance="one:9404",consumergroup="billing",cause="READING"}'
        values: 1x4 stale
      - series: 'moldau_consumergroup_dead_letters_unknown{job="kafka",instance="one:9404",consumergroup="billing",cause="TOO_MANY_LETTERS"}'
        values: _x5 1x20
    alert_rule_test:
      - { alertname: MoldauDeadLettersUnknown, eval_time: 14m }
      - alertname: MoldauDeadLettersUnknown
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", consumergroup: "billing" }
            exp_annotations:
              summary: "The dead letters of the group billing cannot be counted."
              description: moldau_consumergroup_dead_letters_unknown names the cause. Until it is fixed, use moldau group failures.

  - interval: 1m
    input_series:
      - series: 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka",instance="one:9404"}'
        values: 0.1x9 0.05x60
    alert_rule_test:
      - { alertname: MoldauNodeBusy, eval_time: 24m }
      - alertname: MoldauNodeBusy
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 is busy more than 90 % of the time."
              description: Move partitions to other brokers, or add brokers.

  - interval: 1m
    input_series:
      - series: 'moldau_node_info{job="kafka",instance="one:9404",node_id="1"}'
        values: 1x70
      - series: 'process_max_fds{job="kafka",instance="one:9404"}'
        values: 100x70
      - series: 'process_open_fds{job="kafka",instance="one:9404"}'
        values: 90x9 91x60
    alert_rule_test:
      - { alertname: MoldauTooManyOpenFiles, eval_time: 14m }
      - alertname: MoldauTooManyOpenFiles
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 uses more than 90 % of its open files."
              description: Raise the limit, or find the client that leaks connections.

  - interval: 1m
    input_series:
      - series: 'moldau_bucket_failing{job="kafka",instance="one:9404",task="copy"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauBucketFailing, eval_time: 14m }
      - alertname: MoldauBucketFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", task: "copy" }
            exp_annotations:
              summary: "The copy task of the bucket keeps failing at one:9404."
              description: The log of the broker gives the cause and a remedy.

  - interval: 1m
    input_series:
      - series: 'moldau_tiering_copy_wait_seconds{job="kafka",instance="one:9404",topic="orders"}'
        values: 300x9 301x60
    alert_rule_test:
      - { alertname: MoldauUploadStalled, eval_time: 10m }
      - alertname: MoldauUploadStalled
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", topic: "orders" }
            exp_annotations:
              summary: "A partition of orders at one:9404 has waited five minutes for an upload."
              description: Its segments stay on the disks. Check the bucket, the quota of uploads and open transactions.

  # A backlog that shrinks, or that remote.copy.lag.ms asks for, raises no alert.
  - interval: 1m
    input_series:
      - series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="kafka",instance="one:9404",topic="orders"}'
        values: 0x9 100+100x60
      - series: 'moldau_tiering_copy_wait_seconds{job="kafka",instance="one:9404",topic="orders"}'
        values: 0x9 20x60
      - series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="kafka",instance="one:9404",topic="shrinking"}'
        values: 9000-100x70
      - series: 'moldau_tiering_copy_wait_seconds{job="kafka",instance="one:9404",topic="shrinking"}'
        values: 20x70
      - series: 'kafka_server_brokertopicmetrics_remotecopylagbytes{job="kafka",instance="one:9404",topic="delayed"}'
        values: 0+100x70
      - series: 'moldau_tiering_copy_wait_seconds{job="kafka",instance="one:9404",topic="delayed"}'
        values: 0x70
    alert_rule_test:
      - { alertname: MoldauUploadFallsBehind, eval_time: 28m }
      - alertname: MoldauUploadFallsBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", topic: "orders" }
            exp_annotations:
              summary: "orders grows faster than one:9404 uploads it."
              description: Check the network to the bucket, and the quota and the number of uploads.

  # The disk of a follower fills too.
  - interval: 1m
    input_series:
      - series: 'moldau_tiering_copy_wait_seconds{job="kafka",instance="leader:9404",topic="orders"}'
        values: 60x9 61x60
      - series: 'moldau_directory_free_bytes{job="kafka",instance="one:9404",path="/data"}'
        values: 2000-10x70
      - series: 'moldau_directory_free_bytes{job="kafka",instance="one:9404",path="/large"}'
        values: 9000-10x70
    alert_rule_test:
      - { alertname: MoldauUploadBacklogFillsDisk, eval_time: 11m }
      - alertname: MoldauUploadBacklogFillsDisk
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404", path: "/data" }
            exp_annotations:
              summary: "Uploads are waiting, and /data at one:9404 will be full within four hours."
              description: Repair the uploads, enlarge the volume or slow the producers down.

  - interval: 1m
    input_series:
      - series: 'moldau_tiering_loading_partitions{job="kafka",instance="one:9404"}'
        values: 0x9 2x60
    alert_rule_test:
      - { alertname: MoldauTieredSegmentsUnknown, eval_time: 19m }
      - alertname: MoldauTieredSegmentsUnknown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The broker at one:9404 has not loaded its list of tiered segments."
              description: Uploads and tiered reads wait. Check that each partition of __remote_log_metadata has a leader.

  # Lost records may stay in the bucket for ever, so only new ones fire.
  - interval: 1m
    input_series:
      - series: 'moldau_tiering_lost_segments{job="kafka",instance="one:9404",topic="orders"}'
        values: 0x9 2x90
    alert_rule_test:
      - { alertname: MoldauTieredRecordsLost, eval_time: 14m }
      - alertname: MoldauTieredRecordsLost
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", topic: "orders" }
            exp_annotations:
              summary: "The bucket has records of orders that its replicas have lost."
              description: Copy them back before retention deletes them. moldau cluster health names their offsets.
      - { alertname: MoldauTieredRecordsLost, eval_time: 71m }

  # Each sign of a new loss fires for an hour.
  - interval: 1m
    input_series:
      - series: 'moldau_backup_refilled_partitions{job="kafka",instance="one:9404"}'
        values: 0x9 2x150
      - series: 'moldau_backup_loss_points{job="kafka",instance="one:9404"}'
        values: 0x79 1x80
    alert_rule_test:
      - { alertname: MoldauRecordsLost, eval_time: 9m }
      - alertname: MoldauRecordsLost
        eval_time: 10m
        exp_alerts: &recordsLost
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "Partitions have lost their disks or committed records."
              description: Records that were not in the bucket are gone. moldau cluster health names the partitions or the last recovery point before the loss.
      - { alertname: MoldauRecordsLost, eval_time: 71m }
      - { alertname: MoldauRecordsLost, eval_time: 80m, exp_alerts: *recordsLost }
      - { alertname: MoldauRecordsLost, eval_time: 141m }

  # It is enough that one broker of a cluster knows a recent point.
  - interval: 1m
    input_series:
      - series: 'moldau_backup_active{job="kafka",instance="one:9404"}'
        values: 1x70
      - series: 'moldau_backup_interval_seconds{job="kafka",instance="one:9404"}'
        values: 300x70
      - series: 'moldau_backup_complete_point_age_seconds{job="kafka",instance="one:9404"}'
        values: 600x9 601x60
      - series: 'moldau_backup_active{job="other",instance="two:9404"}'
        values: 1x70
      - series: 'moldau_backup_interval_seconds{job="other",instance="three:9404"}'
        values: 300x70
      - series: 'moldau_backup_complete_point_age_seconds{job="other",instance="three:9404"}'
        values: 100x70
    alert_rule_test:
      - { alertname: MoldauBackupTooOld, eval_time: 14m }
      - alertname: MoldauBackupTooOld
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "The cluster has no recent recovery point that is complete."
              description: A restore would lose more than two intervals of records. The logs of the brokers say why.

  - interval: 5m
    input_series:
      - series: 'moldau_cleanup_suspended_topics{job="kafka",instance="one:9404"}'
        values: 0 2x99 stale 1x198 0x5
    alert_rule_test:
      - { alertname: MoldauCleanupSuspended, eval_time: 24h }
      - alertname: MoldauCleanupSuspended
        eval_time: 24h5m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka" }
            exp_annotations:
              summary: "The cleanup of restored topics has been suspended for a day."
              description: They keep growing. moldau cluster health names them. Check their records, and run moldau topic resume-cleanup.
      - { alertname: MoldauCleanupSuspended, eval_time: 25h5m }

  - interval: 1m
    input_series:
      - series: 'moldau_backup_damaged_objects{job="kafka",instance="one:9404"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauBackupDamaged, eval_time: 14m }
      - alertname: MoldauBackupDamaged
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "Objects of the backup are missing or damaged."
              description: Some recovery points cannot be restored in full. Run moldau backup verify to list them.

  - interval: 1m
    input_series:
      - series: 'moldau_bucket_loss{job="kafka",instance="one:9404"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauBucketLostObjects, eval_time: 14m }
      - alertname: MoldauBucketLostObjects
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "The bucket has lost objects that the brokers cannot upload again."
              description: Stop the rule or program that deletes them. moldau cluster health says how to repair or accept the loss.

  # The first point is never made.
  - interval: 1m
    input_series:
      - series: 'moldau_backup_active{job="kafka",instance="one:9404"}'
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: MoldauBackupTooOld, eval_time: 14m }
      - alertname: MoldauBackupTooOld
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka" }
            exp_annotations:
              summary: "The cluster has no recent recovery point that is complete."
              description: A restore would lose more than two intervals of records. The logs of the brokers say why.

  - interval: 1m
    input_series:
      - series: 'moldau_damage_found_total{job="kafka",instance="one:9404"}'
        values: 0x9 1x70
    alert_rule_test:
      - { alertname: MoldauDamageFound, eval_time: 9m }
      - alertname: MoldauDamageFound
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 has found a damaged file."
              description: Check its disk, even if the damage is repaired. Its log names the file.

  - interval: 1m
    input_series:
      - series: 'moldau_damaged_replicas{job="kafka",instance="one:9404",state="waiting"}'
        values: 0x9 1x70
    alert_rule_test:
      - { alertname: MoldauRepairStalled, eval_time: 39m }
      - alertname: MoldauRepairStalled
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 has not finished a repair."
              description: moldau cluster health says what the repair waits for. Keep the other nodes running.

  - interval: 1m
    input_series:
      - series: 'moldau_damaged_replicas{job="kafka",instance="one:9404",state="unrepairable"}'
        values: 0x9 1x70
    alert_rule_test:
      - { alertname: MoldauDamageUnrepairable, eval_time: 10m }
      - alertname: MoldauDamageUnrepairable
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The broker at one:9404 has damaged records without another copy."
              description: moldau cluster health names the partitions. Put the files back, or run moldau topic accept-loss.

  - interval: 1m
    input_series:
      - series: 'moldau_scrub_overdue{job="kafka",instance="one:9404"}'
        values: 0x9 1x70
    alert_rule_test:
      - { alertname: MoldauScrubOverdue, eval_time: 69m }
      - alertname: MoldauScrubOverdue
        eval_time: 70m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 has not completed a scrub for two intervals."
              description: Damaged records may go unnoticed. Run moldau cluster scrub.

  - interval: 1m
    input_series:
      - series: 'kafka_log_logcleanermanager_uncleanable_partitions_count{job="kafka",instance="one:9404"}'
        values: 0x9 1x70
    alert_rule_test:
      - { alertname: MoldauCompactionStopped, eval_time: 24m }
      - alertname: MoldauCompactionStopped
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The broker at one:9404 has stopped compacting a partition."
              description: The partition keeps growing. moldau cluster health names it.

  # The damage is found at the start, before the first scrape.
  - interval: 1m
    input_series:
      - series: 'moldau_damage_found_total{job="kafka",instance="one:9404"}'
        values: _x10 1x70
      - series: 'process_start_time_seconds{job="kafka",instance="one:9404"}'
        values: _x10 590x70
    alert_rule_test:
      - { alertname: MoldauDamageFound, eval_time: 9m }
      - { alertname: MoldauDamageFound, eval_time: 75m }
      - alertname: MoldauDamageFound
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 has found a damaged file."
              description: Check its disk, even if the damage is repaired. Its log names the file.

  - interval: 1m
    input_series:
      - series: 'moldau_damaged_metadata_log{job="kafka",instance="one:9404"}'
        values: 0x9 1x70
    alert_rule_test:
      - { alertname: MoldauRepairStalled, eval_time: 39m }
      - alertname: MoldauRepairStalled
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "kafka", instance: "one:9404" }
            exp_annotations:
              summary: "The node at one:9404 has not finished a repair."
              description: moldau cluster health says what the repair waits for. Keep the other nodes running.

  - interval: 1m
    input_series:
      - series: 'moldau_work_stalled{job="kafka",instance="one:9404",work="compaction",cause="transaction"}'
        values: _x10 2x20 stale
    alert_rule_test:
      - { alertname: MoldauWorkStalled, eval_time: 14m }
      - alertname: MoldauWorkStalled
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              {
                severity: "warning",
                job: "kafka",
                instance: "one:9404",
                work: "compaction",
                cause: "transaction",
              }
            exp_annotations:
              summary: "The node at one:9404 makes no progress with compaction (transaction)."
              description: moldau cluster health names the partitions, the reason and the remedy.
      - { alertname: MoldauWorkStalled, eval_time: 32m }

  - interval: 1m
    input_series:
      - series: 'moldau_clients_blocked{job="kafka",instance="one:9404",cause="size"}'
        values: _x10 1x20 stale
    alert_rule_test:
      - { alertname: MoldauClientsBlocked, eval_time: 14m }
      - alertname: MoldauClientsBlocked
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", cause: "size" }
            exp_annotations:
              summary: "A rule keeps blocking clients at one:9404 (size)."
              description: moldau cluster health names the clients, the rule and the remedy.
      - { alertname: MoldauClientsBlocked, eval_time: 32m }

  - interval: 1m
    input_series:
      - series: 'moldau_directory_full_in_seconds{job="kafka",instance="one:9404",path="/data"}'
        values: 90000x9 80000x20 90000x9
    alert_rule_test:
      - { alertname: MoldauDiskFillsUp, eval_time: 19m }
      - alertname: MoldauDiskFillsUp
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "kafka", instance: "one:9404", path: "/data" }
            exp_annotations:
              summary: "The volume of /data at one:9404 will be full within a day."
              description: Enlarge the volume, move replicas away or lower the retention.
      - { alertname: MoldauDiskFillsUp, eval_time: 32m }

  # The program restarts from minute 12 to minute 20.
  - interval: 1m
    input_series:
      - series: 'moldau_stream_program_last_drop_timestamp_seconds{job="console",program="shop"}'
        values: 0x9 600 600 stale _x7 600x20
    alert_rule_test:
      - { alertname: MoldauStreamRecordsDropped, eval_time: 9m }
      - alertname: MoldauStreamRecordsDropped
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "warning", job: "console", program: "shop" }
            exp_annotations:
              summary: "The stream program shop has dropped late records in the last 15 minutes."
              description: moldau streams describe names the step. Check the delays and clocks of the producers, and the grace period.
      - { alertname: MoldauStreamRecordsDropped, eval_time: 26m }

  # No relay runs until minute 20. Two instances of one outbox give one alert.
  - interval: 1m
    input_series:
      - series: 'moldau_outbox_oldest_age{job="shop",instance="a",moldau_outbox_name="orders"}'
        values: 0x9 60+60x9 0x9
      - series: 'moldau_outbox_oldest_age{job="shop",instance="b",moldau_outbox_name="orders"}'
        values: 0x9 60+60x9 0x9
      - series: 'moldau_outbox_oldest_age_seconds{job="shop",instance="a",moldau_outbox_name="stock"}'
        values: 0x9 60+60x9 0x9
    alert_rule_test:
      - { alertname: MoldauOutboxStalled, eval_time: 12m }
      - alertname: MoldauOutboxStalled
        eval_time: 13m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "shop", moldau_outbox_name: "orders" }
            exp_annotations:
              summary: "An event has been waiting in the outbox orders for 4m 0s."
              description: Check that an instance runs the relay. Its log and outbox.status() have the last error and the remedy.
          - exp_labels: { severity: "critical", job: "shop", moldau_outbox_name: "stock" }
            exp_annotations:
              summary: "An event has been waiting in the outbox stock for 4m 0s."
              description: Check that an instance runs the relay. Its log and outbox.status() have the last error and the remedy.
      - { alertname: MoldauOutboxUnknown, eval_time: 19m }
      - { alertname: MoldauOutboxStalled, eval_time: 20m }

  # Until minute 30, one outbox has no database and one has no instance. A third only replaces an instance and its exporter.
  - interval: 1m
    input_series:
      - series: 'moldau_outbox_oldest_age{job="shop",instance="a",moldau_outbox_name="no-database"}'
        values: 0x9 -1x19 0x9
      - series: 'moldau_outbox_oldest_age_seconds{job="shop",instance="a",moldau_outbox_name="no-instance"}'
        values: 0x9 stale _x19 0x9
      - series: 'moldau_outbox_oldest_age{job="shop",instance="a",moldau_outbox_name="deployed"}'
        values: 0x9 stale
      - series: 'moldau_outbox_oldest_age_seconds{job="shop",instance="a",moldau_outbox_name="deployed"}'
        values: _x12 0x30
      - series: 'moldau_outbox_oldest_age{job="shop",instance="b",moldau_outbox_name="deployed"}'
        values: -1x40
    alert_rule_test:
      - { alertname: MoldauOutboxUnknown, eval_time: 14m }
      - alertname: MoldauOutboxUnknown
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "shop", moldau_outbox_name: "no-database" }
            exp_annotations:
              summary: "The state of the outbox no-database is unknown."
              description: No instance reports it. Check the service and its database. If you have removed the outbox, this alert ends after a day.
          - exp_labels: { severity: "critical", job: "shop", moldau_outbox_name: "no-instance" }
            exp_annotations:
              summary: "The state of the outbox no-instance is unknown."
              description: No instance reports it. Check the service and its database. If you have removed the outbox, this alert ends after a day.
      - { alertname: MoldauOutboxStalled, eval_time: 15m }
      - { alertname: MoldauOutboxUnknown, eval_time: 30m }

  # From minute 10 to 20, the active instance of a capture is stalled beside a healthy standby, which then takes over.
  - interval: 1m
    input_series:
      - series: 'moldau_capture_healthy{job="shop",instance="a",moldau_capture_name="shop"}'
        values: 1x9 0x9 stale
      - series: 'moldau_capture_state{job="shop",instance="a",moldau_capture_name="shop"}'
        values: 3x19 stale
      - series: 'moldau_capture_healthy{job="shop",instance="b",moldau_capture_name="shop"}'
        values: 1x30
      - series: 'moldau_capture_state{job="shop",instance="b",moldau_capture_name="shop"}'
        values: 1x19 3x10
    alert_rule_test:
      - { alertname: MoldauCaptureStalled, eval_time: 14m }
      - alertname: MoldauCaptureStalled
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: "critical", job: "shop", moldau_capture_name: "shop" }
            exp_annotations:
              summary: "The capture shop makes no progress."
              description: Its log and status() have the last error and the remedy. If you have removed the capture, this alert ends after a day.
      - { alertname: MoldauCaptureStalled, eval_time: 20m }

  # A service without an outbox is down.
  - interval: 1m
    input_series:
      - series: 'up{job="shop",instance="a"}'
        values: 1x9 0x30
    alert_rule_test:
      - { alertname: MoldauOutboxStalled, eval_time: 30m }
      - { alertname: MoldauOutboxUnknown, eval_time: 30m }
