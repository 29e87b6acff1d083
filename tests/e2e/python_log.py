"""The Python package with a log handler that hangs. It needs the environment of python_package.py."""
import logging
import queue
import threading
import time

import leasehold
import pytest
from e2e.python_package import PATIENCE_S, Package
from support.process import wait_for


class HungHandler(Package):
    """lead() runs in another thread. Each log line waits until `log_flows` is set."""

    def setUp(self):
        super().setUp()
        self.log_flows, self.begun, self.ended = threading.Event(), queue.Queue(), queue.Queue()
        self.log_flows.set()
        handler, log = logging.Handler(), logging.getLogger("leasehold")
        handler.emit = lambda _: self.log_flows.wait()
        log.setLevel(logging.INFO)
        log.addHandler(handler)
        self.addCleanup(log.removeHandler, handler)

    def lead(self, work):
        """Returns the first term."""
        def reported(term):
            self.begun.put(term)
            work(term)
            self.ended.put(term)

        service = leasehold.Service(**self.options())
        self.addCleanup(service.close)
        self.addCleanup(service.stop)
        self.addCleanup(self.log_flows.set)
        threading.Thread(target=service.lead, args=("reports", reported)).start()
        return self.begun.get(timeout=PATIENCE_S)

    def assert_ends(self, term):
        self.assertIs(self.ended.get(timeout=PATIENCE_S), term)

    def test_the_work_stops_after_a_takeover(self):
        term = self.lead(lambda term: term.wait(None))
        self.log_flows.clear()
        self.take_over("reports")
        self.assert_ends(term)
        self.assertTrue(term.stopping.is_set())

    @pytest.mark.timed
    def test_the_work_stops_in_an_outage_before_the_lease_expires(self):
        term = self.lead(lambda term: term.wait(None))
        self.log_flows.clear()
        self.cut_off()
        self.assert_ends(term)
        self.assertLess(time.time() - term.group._renewed_s(), 4)
        self.reconnect()

    def check_later_terms(self, work):
        first = self.lead(work)
        self.log_flows.clear()
        first.group.resign()
        self.assert_ends(first)
        wait_for(lambda: (term := first.group.term()) and term.number > 3, "two later terms to be given up")
        self.assertTrue(self.begun.empty())

        self.log_flows.set()
        later = self.begun.get(timeout=PATIENCE_S)
        self.assertFalse(later.stopping.wait(1), "the old events have stopped the new work")
        self.assertTrue(later.is_valid())
        later.group.resign()
        self.assert_ends(later)

    def test_later_terms_are_given_up_until_the_log_flows(self):
        self.check_later_terms(lambda term: term.wait(None))

    def test_later_terms_are_given_up_if_the_work_has_noticed_the_end_itself(self):
        def work(term):
            while term.wait(0.01):
                pass

        self.check_later_terms(work)

    def test_the_lease_is_held_until_the_work_has_ended(self):
        may_end = threading.Event()
        term = self.lead(lambda _: may_end.wait())
        self.addCleanup(may_end.set)
        self.log_flows.clear()
        term.group.resign(None)
        self.assertTrue(term.stopping.wait(PATIENCE_S))
        time.sleep(1)  # several checks of lead()
        self.assertTrue(self.lease("reports")["spec"].get("holderIdentity"))
        may_end.set()
        wait_for(lambda: not self.lease("reports")["spec"].get("holderIdentity"), "the release")

    def test_stopping_stays_unset_after_an_early_return(self):
        term = self.lead(lambda _: None)
        self.assert_ends(term)
        self.assertFalse(term.stopping.wait(1))

    def test_stopping_stays_unset_after_an_early_return_while_the_log_hangs(self):
        term = self.lead(lambda term: term.number == 1 and self.log_flows.clear())
        self.assert_ends(term)
        self.assertFalse(term.stopping.wait(1))
