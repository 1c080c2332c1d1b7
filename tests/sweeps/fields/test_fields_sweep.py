"""Every field of every write request is treated as Consul treats it, or the difference is listed."""

import os
import pathlib

import pytest

from support.agent import BINARY
from sweeps.comparison import Sweep
from sweeps.fields.cases import BODY_SCHEMAS, ENTRY_SCHEMAS
from sweeps.fields.observe import observe
from sweeps.fields.writes import NOT_IN_CONSUL_1_14, WRITES

FOLDER = pathlib.Path(__file__).parent


def test_every_request_and_entry_kind_is_swept():
    swept = {write.operation for write in WRITES} | {write.name for write in WRITES}
    assert {*BODY_SCHEMAS, *ENTRY_SCHEMAS} - swept == NOT_IN_CONSUL_1_14


@pytest.mark.long
def test_troupe_matches_the_recording(tmp_path):
    Sweep(FOLDER).check_troupe(observe(BINARY, tmp_path))


@pytest.mark.consul
def test_consul_matches_the_recording(tmp_path):
    Sweep(FOLDER).check_consul(observe(os.environ["CONSUL"], tmp_path))
