"""What tests, benchmarks, the torture and the demo share. It needs only the standard library. Start its users with tests/python or tests/pytest."""
import os
import pathlib

# The build that the end-to-end tests use.
BUILD = pathlib.Path(os.environ.get("TEST_BUILD") or pathlib.Path(__file__).resolve().parents[2] / "build/release").resolve()
LEASEHOLD, STAMPER = BUILD / "leasehold", BUILD / "stamper"
