#!/usr/bin/env python3
"""The benchmarks' judges, each given what it must find; and the proxy that lets a connection go silent. No leasehold, no server."""
import contextlib
import io
import socket
import tempfile
import unittest
import unittest.mock
import xml.etree.ElementTree

import faults
import goals
import pictures
import results
from support.proxy import LOSE_FROM_NEXT_REQUEST, Proxy

HANDOVER = {"handover": {"leasehold": [5.0, 6.0, 90.0], "client-go": [400.0, 900.0, 950.0]}, "put_idle": {"kube-apiserver": [1.0, 1.0, 4.0]}}


def table(*scripts):
    """What goals.py prints for the values of these scripts, by goal."""
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as out:
        for number, values in enumerate(scripts):
            results.write(folder, f"script{number}", values)
        goals.main(folder)
    return {line.split("  ")[0]: line for line in out.getvalue().splitlines()}


class Goals(unittest.TestCase):
    def verdict(self, beginning, *scripts):
        return next(line for goal, line in table(*scripts).items() if goal.startswith(beginning))

    def test_ratio_and_limit(self):
        self.assertRegex(self.verdict("planned handover, p50: 100 times", HANDOVER), r"6\.0 ms +900 ms +0\.00667 +met$")
        self.assertRegex(self.verdict("planned handover, p50: 3 PUTs", HANDOVER), r"6\.0 ms +- +- +met$")

    def test_missed_says_by_how_much(self):
        slow = {**HANDOVER, "handover": {"leasehold": [12.0], "client-go": [900.0]}}
        self.assertRegex(self.verdict("planned handover, p50: 100 times", slow), r"MISSED by 3\.0 ms, 9\.0 ms at most$")
        self.assertRegex(self.verdict("planned handover, p50: 3 PUTs", slow), r"MISSED by 4\.0 ms, 8\.0 ms at most$")

    def test_one_overlap_is_enough(self):
        self.assertRegex(self.verdict("leader frozen", {"freeze": {"leasehold": [0, 0, 0.5], "client-go": [3000.0]}}), r"MISSED by 0\.5 ms, 0\.0 ms at most$")

    def test_objects_are_found_by_their_fields(self):
        asked = {"requests": {kind: [{"replicas": n, "requests_a_minute": n * each} for n in (51, 3)] for kind, each in (("leasehold", 5), ("client-go", 22))}}
        self.assertRegex(self.verdict("three replicas", asked), r"15\.0 +66\.0 +0\.227 +met$")

    def test_what_is_not_there_was_not_measured(self):
        _, measured, rest = table({"start": {"leasehold": [9.0], "client-go": [30.0]}}).values()
        self.assertRegex(measured, r"^start to work, p50: faster .* met$")
        self.assertRegex(rest, rf"^{len(goals.GOALS) - 1} of {len(goals.GOALS)} goals .* not measured$")


class Faults(unittest.TestCase):
    @staticmethod
    def work(first, last):
        return [first + n / 100 for n in range(round((last - first) * 100) + 1)]

    def judge(self, *workers):
        return tuple(round(seconds, 2) for seconds in faults.judge([*workers], 10, 20))

    def test_the_longest_time_without_a_worker(self):
        self.assertEqual(self.judge(self.work(0, 12), self.work(15, 16) + self.work(17, 30)), (3, 0))

    def test_the_first_and_the_last_moment_count(self):
        self.assertEqual(self.judge(self.work(14, 17)), (4, 0))
        self.assertEqual(self.judge(self.work(11, 14)), (6, 0))
        self.assertEqual(self.judge([]), (10, 0))

    def test_two_workers(self):
        self.assertEqual(self.judge(self.work(0, 13), self.work(12, 30)), (0.01, 1))

    def test_a_frozen_worker_does_not_work(self):
        self.assertEqual(self.judge(self.work(0, 11) + self.work(19, 30), self.work(12, 18)), (1, 0))


class Pictures(unittest.TestCase):
    def test_every_value_is_a_dot_inside(self):
        values = [0, 0.02, 3.5, 20000.0]
        drawn = xml.etree.ElementTree.fromstring(pictures.strips("a < b", {"x": values, "y": [7.0]}))
        dots = [float(dot.get("cx")) for dot in drawn.iter("{http://www.w3.org/2000/svg}circle")]
        self.assertEqual(len(dots), 5)
        self.assertTrue(all(pictures.LEFT <= at <= pictures.WIDTH - pictures.RIGHT for at in dots), dots)


class Silence(unittest.TestCase):
    def test_begins_with_the_next_request(self):
        with socket.create_server(("127.0.0.1", 0)) as listener, Proxy(listener.getsockname()[1]) as proxy:
            client = socket.create_connection(("127.0.0.1", proxy.port), timeout=5)
            server, _ = listener.accept()
            with client, server:
                server.settimeout(5)
                client.sendall(b"first")
                self.assertEqual(server.recv(9), b"first")
                proxy.mode = LOSE_FROM_NEXT_REQUEST
                with unittest.mock.patch("support.proxy.PAUSE_S", 60):
                    client.sendall(b"rest")  # of the same exchange
                    self.assertEqual(server.recv(9), b"rest")
                server.sendall(b"answer")
                self.assertEqual(client.recv(9), b"answer")
                self.assertEqual(proxy.passed, 15)
                with unittest.mock.patch("support.proxy.PAUSE_S", 0):
                    client.sendall(b"second")
                    server.settimeout(0.2)
                    self.assertRaises(TimeoutError, server.recv, 9)
                server.sendall(b"late")
                client.settimeout(0.2)
                self.assertRaises(TimeoutError, client.recv, 9)


if __name__ == "__main__":
    unittest.main()
