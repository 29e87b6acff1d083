"""The check at the end of a term in docs/go.md, on a real PostgreSQL with lib/pq and pgx.

    tests/pytest tests/interop/go_sql.py
"""
import shutil

from interop.controller_manager import BINDING, FLAGS, LIBRARY, PAGE, go
from interop.fencing import Database
from interop.realserver import HERE
from support.manual import blocks_of


class Drivers(Database):
    def test_no_handover_ends_lead(self):
        (block,) = (block.text for block in blocks_of(PAGE.name, PAGE.read_text()) if block.mark == "skip-transaction")
        module = shutil.copytree(HERE / "go-sql", self.folder / "module")
        (module / "main_test.go").write_text((module / "main_test.go.in").read_text() + block)
        go(module, "mod", "edit", f"-replace=leasehold.dev/leasehold={BINDING}")
        go(module, "test", "-c", "-vet=off", *FLAGS, "-ldflags=-s -w -extldflags=-lleasehold", "-o", "tests", ".")

        self.call("psql", "-qc", "CREATE TABLE outbox AS SELECT false AS sent FROM generate_series(1, 500)")
        said = self.call("sh", "-c", '"$0" -test.v 2>&1 || echo FAIL', module / "tests", LD_LIBRARY_PATH=str(LIBRARY))
        self.assertNotIn("FAIL", said)
        self.assertIn("--- PASS: TestHandoverDuringAStatement/pgx", said)
