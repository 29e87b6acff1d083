"""What Prometheus says to our metrics, alert rules and dashboard, by its own promtool. The kinds of its operator are tried in manifests.py."""
import functools
import http.client
import json
import re
import subprocess
import tempfile
import unittest

from interop.realserver import HERE, REPOSITORY
from support import LEASEHOLD
from support.process import die_with_parent, wait_for
from support.server import free_ports

PATIENCE_S = 60
METRIC = r"(?:leasehold|leader_election)_\w+"


@functools.cache
def tools():
    return subprocess.run([HERE / "build-prometheus.sh"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def promtool(*arguments, stdin=""):
    return subprocess.run([f"{tools()}/promtool", *arguments], input=stdin, capture_output=True, text=True, timeout=PATIENCE_S)


def questions(title=None):
    """Of the dashboard or of one panel, with Grafana's variables filled in."""
    dashboard = json.loads((REPOSITORY / "deploy" / "grafana-dashboard.json").read_text())
    asked = [target["expr"] for panel in dashboard["panels"] if title in (None, panel["title"]) for target in panel["targets"]]
    return [re.sub(r"\$(namespace|group)", ".*", re.sub(r"\$__\w+", "5m", expression)) for expression in asked]


class Prometheus(unittest.TestCase):
    def good(self, done):
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        return done.stdout

    def test_the_rules_are_rules(self):
        self.assertRegex(self.good(promtool("check", "rules", REPOSITORY / "deploy" / "prometheus-rules.yml")), r"SUCCESS: [1-9]\d* rules found")

    def test_the_dashboard_asks_in_promql(self):
        """Each of its questions as a rule, with Grafana's variables filled in."""
        asked = questions()
        self.assertGreater(len(asked), 10)
        rules = [{"record": f"asked:{i}", "expr": expression} for i, expression in enumerate(asked)]
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump({"groups": [{"name": "dashboard", "rules": rules}]}, file)  # JSON is YAML
            file.flush()
            self.assertIn(f"SUCCESS: {len(rules)} rules found", self.good(promtool("check", "rules", file.name)))

    def test_the_dashboard_shows_each_group_of_ours_alone(self):
        """Groups of one name in two namespaces are two answers, and another elector's group is none."""
        names = set(re.findall(METRIC, " ".join(questions())))
        series = []
        for name in sorted(names):
            more, values = (', le="0.1"', "1+1x60") if name.endswith("_bucket") else ("", "1+1x60") if name.endswith("_total") else ("", "1x60")
            series += [{"series": f'{name}{{namespace="{namespace}", name="g", pod="1"{more}}}', "values": values} for namespace in "ab"]
            if more:
                series += [{"series": f'{name}{{namespace="{namespace}", name="g", pod="1", le="+Inf"}}', "values": values} for namespace in "ab"]
        series += [{"series": f'{name}{{namespace="c", name="operator", pod="1"}}', "values": "1x60"} for name in names if name.startswith("leader_election_")]
        answers = [{"labels": f'{{namespace="{namespace}", name="g"}}', "value": 1} for namespace in "ab"]
        tests = [{"expr": f"count by (namespace, name) ({question})", "eval_time": "10m", "exp_samples": answers} for question in questions()]
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump({"tests": [{"interval": "15s", "input_series": series, "promql_expr_test": tests}]}, file)
            file.flush()
            self.assertIn("SUCCESS", self.good(promtool("test", "rules", file.name)))

    def test_the_alerts_come_when_they_should(self):
        self.assertIn("SUCCESS", self.good(promtool("test", "rules", HERE / "prometheus" / "alerts.yml")))

    def test_the_metrics_are_metrics(self):
        port, = free_ports(1)
        script = '"$0" run g -- true && exec "$0" run g --revision a --outlive 1m --outlive-key-file "$1" --http "$2" -- sleep 1000'  # the first creates the Lease
        with tempfile.NamedTemporaryFile("w") as key:
            key.write("sixteen and more characters")
            key.flush()
            candidate = subprocess.Popen([LEASEHOLD, "dev", "--", "sh", "-c", script, LEASEHOLD, key.name, f"127.0.0.1:{port}"],
                                         stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
            try:
                text = wait_for(lambda: self.scrape(port), "a renewal in the metrics", PATIENCE_S)
            finally:
                candidate.terminate()
                candidate.wait(PATIENCE_S)
        self.assertEqual(self.good(promtool("check", "metrics", stdin=text)), "")
        used = (REPOSITORY / "deploy" / "prometheus-rules.yml").read_text() + " ".join(questions())
        samples = set(re.findall(rf"^{METRIC}(?={{)", text, re.MULTILINE))
        self.assertEqual(set(re.findall(METRIC, used)) - samples, set(), "what the alerts and the dashboard ask for is not there")

    def scrape(self, port):
        """The metrics, once all families have a sample."""
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        try:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
            return text if "\nleasehold_renew_slack_seconds{" in text else None
        except OSError:
            return None
        finally:
            connection.close()
