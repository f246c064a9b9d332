"""Tests the measure of calm time."""

import os
import signal
import sys
from pathlib import Path
from subprocess import PIPE, Popen

from pulse import common_seconds

STOPS_ITSELF = """
import signal, pulse
pulse.INTERVAL = 1e6
calm = []
beating = pulse.Pulse(calm.append)
for stops in False, True, False:
    if stops:
        signal.raise_signal(signal.SIGSTOP)
    beating.beat()
    print(len(calm))
"""


def test_the_shortest_stop_is_not_calm():
    command = [sys.executable, "-c", STOPS_ITSELF]
    with Popen(command, cwd=Path(__file__).parent, stdout=PIPE, text=True) as process:
        os.waitpid(process.pid, os.WUNTRACED)
        process.send_signal(signal.SIGCONT)
        assert process.stdout.read().split() == ["1", "1", "2"]


def test_time_counts_only_while_all_processes_are_calm():
    spans = [[(0, 2), (2, 5), (8, 20)], [(1, 3), (4, 10)]]
    assert common_seconds(spans) == 5
    assert common_seconds([*spans, []]) == 0
