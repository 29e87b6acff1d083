"""The fixture `leasehold_cluster`. pytest finds it by itself, since the package names it as a plugin."""
from collections.abc import Iterator

import pytest

lazy from .testing import Cluster  # pytest loads this file in each project


def _cluster() -> Iterator[Cluster]:
    """A Kubernetes cluster in memory, see leasehold.testing."""
    with Cluster() as cluster:
        yield cluster


leasehold_cluster = pytest.fixture(_cluster)
