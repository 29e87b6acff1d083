"""examples/camel with the real Camel: a standby finishes a long exchange after TERM, as in a rollout."""
import contextlib
import http.client
import pathlib
import subprocess

from interop import camel_shop
from interop.camel_shop import JAVAC, PATIENCE_S, Shop
from support import LEASEHOLD
from support.candidate import Candidate
from support.server import DevServer

# Camel Main finds it in the package of the example. It takes longer than the default of --stop-timeout.
SLOW = """package example;

public class Slow extends org.apache.camel.builder.RouteBuilder {
    public void configure() {
        from("platform-http:/slow").log("A long exchange begins").process(exchange -> Thread.sleep(10_000)).setBody(constant("finished"));
    }
}
"""


def test_a_standby_finishes_a_long_exchange(tmp_path: pathlib.Path) -> None:
    classes = f"{camel_shop.built()}/shop.jar:{tmp_path}"
    (tmp_path / "Slow.java").write_text(SLOW)
    subprocess.run([*JAVAC, "-cp", classes, "-d", tmp_path, tmp_path / "Slow.java"], check=True)

    with DevServer(LEASEHOLD, kubeconfig=tmp_path / "kubeconfig") as server, contextlib.ExitStack() as ends:
        run = (LEASEHOLD, "run", "shop", "--kubeconfig", server.kubeconfig, "--lease-duration=10m")
        leader = ends.enter_context(contextlib.closing(Candidate("leader", tmp_path, (*run, "--", "sleep", "600"))))
        leader.says("leading;")
        warm = (*run, *camel_shop.shipped_options(), "--")
        standby = ends.enter_context(contextlib.closing(Shop("standby", tmp_path, warm, ["-cp", classes, "example.Shop"])))
        standby.serves()

        client = ends.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", standby.port, timeout=PATIENCE_S)))
        client.request("GET", "/slow")
        standby.says("A long exchange begins", PATIENCE_S)
        standby.terminate()
        assert standby.wait(PATIENCE_S) == 0
        assert "killed the worker" not in standby.text()
        assert client.getresponse().read() == b"finished"
        assert not standby.work()
