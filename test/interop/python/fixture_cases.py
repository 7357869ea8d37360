"""Tests on the fixture of examples/python. Some fail on purpose; parts/pytest-fixture.ts checks their reports."""

import json
import multiprocessing
import os
import signal
import time
from pathlib import Path

import pytest
from confluent_kafka.admin import AdminClient, ConfigResource


def default_partitions(broker):
    admin = AdminClient({"bootstrap.servers": broker.bootstrap})
    resource = ConfigResource("broker", "1")
    return int(admin.describe_configs([resource])[resource].result(60)["num.partitions"].value)


def test_passes_with_defaults(broker):
    assert default_partitions(broker) == 1


@pytest.mark.parametrize("broker", [["--set", "num.partitions=3"]], indirect=True)
def test_passes_with_arguments(broker):
    assert default_partitions(broker) == 3


def test_fails_an_assertion(broker):
    assert broker.bootstrap == ""


@pytest.mark.parametrize("broker", [["--set", "num.partitions=many"]], indirect=True)
def test_fails_to_start(broker):
    assert broker.bootstrap


def test_fails_to_stop(broker):
    Path("stalled.json").write_text(json.dumps(broker.ready))
    os.kill(broker.ready["pid"], signal.SIGSTOP)


def test_waits_to_be_killed(broker):
    child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(300,), daemon=True)
    child.start()
    Path("waiting.tmp").write_text(json.dumps({**broker.ready, "child": child.pid}))
    os.rename("waiting.tmp", "waiting.json")
    child.join()
