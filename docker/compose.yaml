# Three nodes, each broker and controller, with the variables of Apache Kafka's examples:
#
#   docker compose -f docker/compose.yaml up
#
# Clients on this machine connect to localhost:29092,localhost:39092,localhost:49092, those in other containers to
# kafka-1:19092,kafka-2:19092,kafka-3:19092.
x-node: &node
  image: moldau
  build:
    context: ..
    dockerfile: docker/Dockerfile
  restart: unless-stopped

x-settings: &settings
  CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT

services:
  kafka-1:
    <<: *node
    ports: ["29092:9092"]
    volumes: ["kafka-1:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-1:19092,PLAINTEXT_HOST://localhost:29092

  kafka-2:
    <<: *node
    ports: ["39092:9092"]
    volumes: ["kafka-2:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-2:19092,PLAINTEXT_HOST://localhost:39092

  kafka-3:
    <<: *node
    ports: ["49092:9092"]
    volumes: ["kafka-3:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-3:19092,PLAINTEXT_HOST://localhost:49092

volumes:
  kafka-1:
  kafka-2:
  kafka-3:
