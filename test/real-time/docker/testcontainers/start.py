"""Starts the image, and runs the command in the arguments with the address of the broker."""
import subprocess
import sys

from testcontainers.community.kafka import KafkaContainer

with KafkaContainer("moldau:8.0.0").with_kraft().with_env("KAFKA_LOG_FLUSH_INTERVAL_MS", "1000") as kafka:
    subprocess.run([*sys.argv[1:], kafka.get_bootstrap_server()], check=True)
