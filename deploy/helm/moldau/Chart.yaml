apiVersion: v2
name: moldau
description: Moldau, a Kafka-compatible broker, as one node or a cluster
type: application
version: 0.7.0
appVersion: "0.7.0"
keywords: [kafka, streaming]
