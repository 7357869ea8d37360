"""The pytest fixture `broker` gives each test an empty Moldau. It needs the command `moldau` on the PATH."""

import json
import os
import shutil
import subprocess
import tempfile
import time

import pytest

START_SECONDS = 60
STOP_SECONDS = 10
LOG_LINES = 30

# A broker stops when its input closes. A forked child, as of multiprocessing, must not keep that pipe open.
open_inputs = set()


def close_inputs():
    for pipe in open_inputs:
        pipe.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=close_inputs)


def broker_environment(folder):
    # Variables of the application, such as KAFKA_NUM_PARTITIONS, would configure the broker.
    foreign = ("KAFKA_", "MOLDAU_", "CLUSTER_ID", "NODE_OPTIONS")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(foreign)}
    # The data is in pytest's folder, which pytest deletes later if the broker had to be killed.
    environment.update(TMPDIR=str(folder), TEMP=str(folder))
    environment.setdefault("NODE_COMPILE_CACHE", os.path.join(tempfile.gettempdir(), "node-compile-cache"))
    return environment


class Broker:
    """Runs `moldau dev` with the given arguments for a `with` block. Clients connect to `bootstrap`."""

    def __init__(self, folder, *arguments):
        self.folder = folder
        self.arguments = arguments
        self.log = folder / "moldau.log"

    def __enter__(self):
        program = shutil.which("moldau")
        if program is None:
            raise RuntimeError("the command moldau is not on the PATH; install it, or add node_modules/.bin")
        ready_file = self.folder / "ready.json"
        command = [program, "dev", "--stop-with-stdin", "--port", "0", "--console", "off", "--log-format", "text"]
        # The output goes to a file, because a pipe that is not read would fill up.
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [*command, "--ready-file", ready_file, *self.arguments],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=subprocess.STDOUT,
                env=broker_environment(self.folder),
                # If pytest's whole process group is killed, the broker can still delete its data.
                start_new_session=True,
            )
        open_inputs.add(self.process.stdin)
        try:
            self.ready = self._wait_for(ready_file)
        except BaseException:
            self._stop()
            raise
        self.bootstrap = self.ready["bootstrap"]
        return self

    def __exit__(self, *_):
        if not self._stop():
            raise self._error(f"did not stop within {STOP_SECONDS} seconds, and was killed")

    def log_tail(self):
        return "\n".join(self.log.read_text("utf-8", "replace").splitlines()[-LOG_LINES:])

    def _wait_for(self, ready_file):
        deadline = time.monotonic() + START_SECONDS
        while not ready_file.exists():
            if self.process.poll() is not None:
                raise self._error(f"exited with code {self.process.returncode}")
            if time.monotonic() > deadline:
                raise self._error(f"was not ready within {START_SECONDS} seconds")
            time.sleep(0.02)
        return json.loads(ready_file.read_text("utf-8"))

    def _stop(self):
        """Returns False if the broker had to be killed. Unlike SIGTERM, closing the input also works on Windows."""
        self.process.stdin.close()
        open_inputs.discard(self.process.stdin)
        try:
            self.process.wait(STOP_SECONDS)
            return True
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            return False

    def _error(self, what):
        return RuntimeError(f"moldau {what}. The end of {self.log}:\n{self.log_tail()}")


@pytest.fixture
def broker(request, tmp_path_factory):
    """Each broker has its own port and folder, so pytest-xdist can run tests in parallel."""
    with Broker(tmp_path_factory.mktemp("moldau"), *getattr(request, "param", ())) as started:
        yield started


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    """Adds the end of the broker's log to the report of a failed test."""
    report = yield
    started = getattr(item, "funcargs", {}).get("broker")
    if report.failed and isinstance(started, Broker):
        report.sections.append((f"The end of {started.log}", started.log_tail()))
    return report
