"""The development server from outside: watches, limits, faults, `dev -- CMD`. tests/interop/same_answers.py compares it with a real one."""
import http.client
import json
import os
import resource
import socket
import struct
import subprocess
import sys
import tempfile
import time

import pytest
from e2e.cli_world import LEASEHOLD, PATIENCE
from e2e.devserver_world import LEASES, WATCHES, Server, check, lease, summary
from support.process import wait_for

CLOCK_MONOTONIC_COARSE = 6
NEVER_MS = 600000  # longer than any test


# ---- the tests --------------------------------------------------------------------------------------------------------
def test_discovery_and_health():
    with Server() as server:
        for path in ("/livez", "/readyz", "/healthz"):
            check(server.send("GET", path) == (200, b"ok"), path)
        check(server.call("GET", "/version")[1]["major"] == "1")
        check(server.call("GET", "/api")[1]["versions"] == ["v1"])
        groups = server.call("GET", "/apis")[1]["groups"]
        check([g["name"] for g in groups] == ["authentication.k8s.io", "authorization.k8s.io", "coordination.k8s.io", "events.k8s.io"])
        for path in ("/api/v1", "/apis/coordination.k8s.io/v1", "/apis/events.k8s.io/v1"):
            resources = server.call("GET", path)[1]["resources"]
            check(all("watch" in r["verbs"] or "/" in r["name"] or r["name"] == "services" for r in resources), path)
        for group in ("authentication.k8s.io", "authorization.k8s.io"):
            resources = server.call("GET", f"/apis/{group}/v1")[1]["resources"]
            check(resources and all(r["verbs"] == ["create"] for r in resources), group)
        index = server.call("GET", "/openapi/v3")[1]["paths"]
        check(sorted(index) == ["api/v1", "apis/coordination.k8s.io/v1", "apis/events.k8s.io/v1"], index)
        for entry in index.values():
            document = server.call("GET", entry["serverRelativeURL"])[1]
            patches = [p["patch"] for p in document["paths"].values() if "patch" in p]
            check(patches and all("fieldValidation" in [q["name"] for q in p["parameters"]] for p in patches), document)
        for path in ("/openapi", "/openapi/v2/x", "/openapi/v3/apis/nope/v1", "/openapi/v3/api/v2"):
            check(server.send("GET", path)[0] == 404, path)
        check(server.call("GET", "/apis/coordination.k8s.io")[1]["kind"] == "APIGroup")


def test_pages_and_rebound_names_are_refused():
    with Server("--allow-host", "front:6443", "--allow-host", "api.example") as server:
        def code(**headers):
            return server.send("GET", "/livez", headers)[0]
        check(code(Origin="http://localhost") == 403)
        for host in (f"localhost:{server.port}", f"127.9.9.9:{server.port}", f"[::1]:{server.port}", "front:6443", "api.example", f"API.example:{server.port}",
                     "127.0.0.1", f"127.0.0.1:{server.port + 1}", f"api.example:{server.port + 1}"):  # a forwarded port is another one
            check(code(Host=host) == 200, host)
        for host in ("example.com", f"example.com:{server.port}", f"10.0.0.1:{server.port}",
                     f"127.0.0.1.example.com:{server.port}", "front", f"front:{server.port}", "127.0.0.1:x", ""):
            check(code(Host=host) == 403, host)
        check(b" 403 " in server.raw(b"GET /livez HTTP/1.0\r\n\r\n").split(b"\r\n")[0])


def test_malformed_http():
    with Server() as server:
        def first(data):
            return server.raw(data).split(b"\r\n")[0].split(b" ")[1]
        host = f"Host: 127.0.0.1:{server.port}\r\n".encode()
        check(first(b"nonsense\r\n\r\n") == b"400")
        check(first(b"\x16\x03\x01\x02") == b"400")  # TLS, which waits for the answer to that
        check(first(b"GET / HTTP/2.0\r\n" + host + b"\r\n") == b"505")
        check(first(b"GET /\x01 HTTP/1.1\r\n" + host + b"\r\n") == b"400")
        check(first(b"GET / HTTP/1.1\r\n" + host + b" folded: x\r\n\r\n") == b"400")
        check(first(b"GET / HTTP/1.1\r\n" + host + b"A: b\r\n" * 100 + b"\r\n") == b"431")
        check(first(b"GET / HTTP/1.1\r\n" + host + b"A: " + b"b" * 70000 + b"\r\n\r\n") == b"431")
        check(first(b"PUT /x HTTP/1.1\r\n" + host + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nx") == b"400")
        check(first(b"PUT /x HTTP/1.1\r\n" + host + b"Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n") == b"400")
        check(first(b"PUT /x HTTP/1.1\r\n" + host + b"Content-Length: -1\r\n\r\n") == b"400")
        check(first(b"PUT /x HTTP/1.1\r\n" + host + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n") == b"400")
        check(first(b"GET /%zz HTTP/1.1\r\n" + host + b"Connection: close\r\n\r\n") == b"400")
        check(first(b"GET /%00 HTTP/1.1\r\n" + host + b"Connection: close\r\n\r\n") == b"400")
        check(first(b"GET " + b"/a" * 40 + b" HTTP/1.1\r\n" + host + b"Connection: close\r\n\r\n") == b"400")
        check(server.send("GET", "/livez")[0] == 200)


def test_bodies():
    with Server() as server:
        big = json.dumps({**lease("big"), "pad": "x" * (1024 * 1024)})
        check(server.send("POST", LEASES, {}, big)[0] == 413)
        exact = json.dumps(lease("exact"))
        check(server.send("POST", LEASES, {}, exact + " " * (1024 * 1024 - len(exact)))[0] == 201)
        check(server.send("POST", LEASES, {}, iter([b'{"metadata":', b'{"name":"chunks"}}']))[0] == 201)
        check(server.send("POST", LEASES, {"Expect": "100-continue"}, json.dumps(lease("expect")))[0] == 201)
        check(server.send("POST", LEASES, {"Accept": "application/vnd.kubernetes.protobuf"}, "{}")[0] == 406)
        check(server.send("POST", LEASES, {"Accept": "application/vnd.kubernetes.protobuf, application/json"},
                          json.dumps(lease("accept")))[0] == 201)
        for body, wanted in (("metadata: {name: yaml}", 201), ("{", 400), ("a: b\n---\nc: d", 400)):
            check(server.send("POST", LEASES, {"Content-Type": "application/yaml"}, body)[0] == wanted, body)
        # Two requests in one packet, and one byte after the other.
        host = f"Host: 127.0.0.1:{server.port}\r\n".encode()
        both = server.raw(b"GET /livez HTTP/1.1\r\n" + host + b"\r\nGET /readyz HTTP/1.1\r\n" + host + b"Connection: close\r\n\r\n")
        check(both.count(b"HTTP/1.1 200 OK") == 2, both)
        with socket.create_connection(("127.0.0.1", server.port)) as s:
            for byte in b"PUT " + LEASES.encode() + b"/slow HTTP/1.1\r\n" + host + b"Content-Length: 28\r\n\r\n{\"metadata\":{\"name\":\"slow\"}}":
                s.sendall(bytes([byte]))
            check(b" 201 " in s.recv(4096))


@pytest.mark.timed
def test_watch_from_everywhere():
    with Server() as server:
        server.call("POST", LEASES, lease("a", "1"))
        version = server.call("GET", LEASES)[1]["metadata"]["resourceVersion"]
        watches = [server.watch(), server.watch("&resourceVersion=0"), server.watch(f"&resourceVersion={version}")]
        for w in watches[:2]:
            check(summary(w.event()) == "ADDED a 1")
        began = time.monotonic()
        server.call("PATCH", LEASES + "/a", {"spec": {"holderIdentity": "2"}}, Content_Type="application/merge-patch+json")
        for w in watches:
            check(summary(w.event()) == "MODIFIED a 2")
        check(time.monotonic() - began < 0.5)
        server.call("DELETE", LEASES + "/a")
        for w in watches:
            gone = w.event()
            check(summary(gone) == "DELETED a 2" and int(gone["object"]["metadata"]["resourceVersion"]) > int(version))
            w.close()
        old = server.watch("&resourceVersion=7")
        error = old.event()
        check(error["type"] == "ERROR" and error["object"]["code"] == 410 and error["object"]["reason"] == "Expired", error)
        check(old.event() is None)
        check(server.send("GET", LEASES + "?watch=true&resourceVersion=x")[0] == 500)  # the real server's too
        old.close()


@pytest.mark.timed
def test_watch_ends_with_a_bookmark():
    with Server() as server:
        began = time.monotonic()
        w = server.watch("&timeoutSeconds=1&allowWatchBookmarks=true")
        check(time.monotonic() - began < 0.5, "the head of a watch leaves at once")
        mark = w.event()
        check(mark["type"] == "BOOKMARK" and mark["object"]["kind"] == "Lease", mark)
        check(w.event() is None and 0.9 < time.monotonic() - began < 2)
        # The connection serves on.
        w.socket.sendall(f"GET /livez HTTP/1.1\r\nHost: 127.0.0.1:{server.port}\r\n\r\n".encode())
        check(w.socket.recv(1000).startswith(b"HTTP/1.1 200"))
        w.close()
        w = server.watch("&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true")
        check(w.event()["object"]["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"})
        w.close()
        w = server.watch("&fieldSelector=metadata.name%3Dmine")
        server.call("POST", LEASES, lease("other"))
        server.call("POST", LEASES, lease("mine"))
        check(summary(w.event()) == "ADDED mine h")
        w.close()


@pytest.mark.timed
def test_a_watcher_that_left_is_noticed_at_once():
    with Server("--enable-faults") as server:
        for how in ("fin", "rst"):
            w = server.watch()
            check(server.state()["watches"] == 1)
            if how == "rst":
                w.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            w.close()
            wait_for(lambda: server.state()["watches"] == 0, "noticed", 2)


@pytest.mark.timed
def test_a_watcher_that_reads_nothing_grows_nothing():
    with Server("--enable-faults") as server:
        w = server.watch()
        data = {"metadata": {"name": "a", "annotations": {"pad": "x" * 200000}}, "spec": {}}
        server.call("POST", LEASES, data)
        before, began = server.memory_kib(), time.monotonic()
        for i in range(600):  # 120 MB of events
            server.call("PATCH", LEASES + "/a", {"spec": {"leaseTransitions": i}}, Content_Type="application/merge-patch+json")
        grown = server.memory_kib() - before
        last = None
        try:
            while (event := w.event()) is not None:
                last = event
            check(last["type"] == "ERROR" and last["object"]["code"] == 410, last["type"])
        except json.JSONDecodeError:  # on a busy machine, it has read nothing for 30 s, and was cut off in the middle of an event
            check(time.monotonic() - began > 30)
        w.close()
        check(grown < 200 * 1024, f"grew by {grown} KiB")
        print(f"{grown // 1024} MiB of bounded history")


@pytest.mark.timed
def test_ten_thousand_watches_leave_nothing():
    with Server("--enable-faults") as server:
        server.call("POST", LEASES, lease("a"))
        at_once = min(WATCHES, resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 200)
        descriptors = server.descriptors()

        def round_of_watches():
            opened = 0
            while opened < WATCHES:
                batch = [server.watch() for _ in range(min(at_once, WATCHES - opened))]
                check(all(w.status.startswith(b"HTTP/1.1 200") for w in batch))
                check(server.state()["watches"] == len(batch))
                opened += len(batch)
                if opened >= WATCHES:
                    busy = server.cpu_s()
                    time.sleep(2)
                    busy = server.cpu_s() - busy
                for w in batch:
                    w.close()
                wait_for(lambda: server.state()["watches"] == 0, "dropped", 10)
            return busy

        cpu = server.cpu_s()
        began = time.monotonic()
        standing = round_of_watches()
        first = server.memory_kib()
        took = time.monotonic() - began
        cpu = server.cpu_s() - cpu
        # What leaks, leaks in every round; an allocator that keeps freed memory for a while settles.
        sizes = [first]
        while len(sizes) < 2 or (len(sizes) < 6 and sizes[-1] - sizes[-2] >= 2048):
            round_of_watches()
            sizes.append(server.memory_kib())
        idle = server.cpu_s()
        time.sleep(2)
        idle = server.cpu_s() - idle
        check(idle <= 0.02, f"{idle} s of CPU in 2 s of nothing")
        check(standing <= 0.05, f"{standing} s of CPU in 2 s with {at_once} standing watches")
        wait_for(lambda: server.descriptors() <= descriptors + 1, "closed", 5)
        check(sizes[-1] - sizes[-2] < 2048, f"every round grew it: {sizes} KiB")
        return (f"{WATCHES} watches, {at_once} at once, in {took:.1f} s with {cpu:.2f} s of CPU; standing {standing:.2f} s and idle "
                f"{idle:.2f} s of CPU in 2 s; resident after each round: {sizes} KiB")


# ---- faults -----------------------------------------------------------------------------------------------------------


def test_faults_need_their_flag():
    with Server() as server:
        check(server.send("POST", "/leasehold/faults", {}, "{}")[0] == 404)
    with Server("--enable-faults") as server:
        for bad in ('{"action":"explode"}', '{"action":"delay"}', '{"action":"refuse","cod":1}', '{"action":"refuse","code":200}', "[1]",
                    "nonsense", '{"action":"hang","when":"now"}', '{"action":"refuse","verb":"fly"}'):
            code, answer = server.send("POST", "/leasehold/faults", {}, bad)
            check(code == 400, bad)
        check(server.state()["rules"] == [])
        check(server.send("PUT", "/leasehold/faults", {}, "{}")[0] == 405)


def test_rules_select():
    with Server("--enable-faults") as server:
        server.call("POST", LEASES, lease("a"))
        server.fault(action="refuse", token="a-token", code=503, retry_after_s=3)
        check(server.call("GET", LEASES + "/a", Authorization="Bearer a-token")[0] == 503)
        check(server.headers["Retry-After"] == "3")
        check(server.call("GET", LEASES + "/a", Authorization="Bearer b-token")[0] == 200)
        check(server.call("DELETE", "/leasehold/faults")[1]["rules"] == [])
        server.fault(action="refuse", user_agent="candidate-a", verb=["update", "get"], resource="leases", name="a", code=429, count=2, skip=1)
        codes = [server.call("GET", LEASES + "/a", User_Agent="x candidate-a/1")[0] for _ in range(4)]
        check(codes == [200, 429, 429, 200], codes)
        check(server.call("GET", LEASES, User_Agent="candidate-a")[0] == 200)
        check(server.state()["rules"][0]["hits"] == 2)
        server.fault(action="refuse", header={"name": "X-Who", "value": "a"}, code=500)
        check(server.call("GET", LEASES, X_Who="a")[0] == 500 and server.call("GET", LEASES, X_Who="b")[0] == 200)
        server.call("DELETE", f"/leasehold/faults/{server.state()['rules'][-1]['id']}")
        check(server.call("GET", LEASES, X_Who="a")[0] == 200 and len(server.state()["rules"]) == 1)


def put(server, name, holder, **options):
    return server.send("PUT", f"{LEASES}/{name}", {}, json.dumps(lease(name, holder)), **options)


def holder(server, name):
    return server.call("GET", f"{LEASES}/{name}")[1].get("spec", {}).get("holderIdentity")


def no_answer(function):
    try:
        function()
    except (ConnectionError, TimeoutError, http.client.HTTPException):
        return True
    return False


def server_clock_ms():
    """The timers of the server run on CLOCK_MONOTONIC_COARSE. By a finer clock they can seem early."""
    return time.clock_gettime_ns(CLOCK_MONOTONIC_COARSE) // 10**6


@pytest.mark.timed
def test_faults_on_requests():
    with Server("--enable-faults") as server:
        server.fault(action="delay", verb="update", ms=300, count=1)
        began = server_clock_ms()
        check(put(server, "a", "1")[0] == 201 and server_clock_ms() - began >= 300)
        server.fault(action="delay", verb="update", ms=NEVER_MS, count=1)  # the client leaves before: not applied
        check(no_answer(lambda: put(server, "left", "1", timeout_s=0.05)))
        wait_for(lambda: (state := server.state())["rules"][-1]["hits"] == 1 and state["held"] == 0, "the request to be dropped")
        check(holder(server, "left") is None)
        server.fault(action="delay_answer", verb="update", ms=NEVER_MS, count=1)
        check(no_answer(lambda: put(server, "b", "1", timeout_s=0.05)) and holder(server, "b") == "1")
        server.fault(action="apply_late", verb="update", ms=300, count=1)
        began = server_clock_ms()
        check((no_answer(lambda: put(server, "c", "1", timeout_s=0.05)) and holder(server, "c") is None) or server_clock_ms() - began >= 300)
        wait_for(lambda: holder(server, "c") == "1", "applied late", 2)
        server.fault(action="drop_answer", verb="update", count=1)
        check(no_answer(lambda: put(server, "d", "1")) and holder(server, "d") == "1")
        server.fault(action="drop_answer", verb="update", count=1, keep_open=True)
        check(no_answer(lambda: put(server, "e", "1", timeout_s=0.2)) and holder(server, "e") == "1")
        server.fault(action="hang", verb="update", count=1)
        check(no_answer(lambda: put(server, "f", "1", timeout_s=0.2)) and holder(server, "f") is None)
        server.fault(action="reset", verb="update", count=1)
        try:
            put(server, "g", "1")
            check(False, "answered")
        except ConnectionResetError:
            pass
        check(holder(server, "g") is None and server.state()["held"] == 0)
        server.fault(action="hang", verb="watch", count=1)
        with socket.create_connection(("127.0.0.1", server.port), timeout=0.3) as s:
            s.sendall(f"GET {LEASES}?watch=1 HTTP/1.1\r\nHost: 127.0.0.1:{server.port}\r\n\r\n".encode())
            check(no_answer(lambda: s.recv(1)))
        server.fault(action="delay_answer", verb="watch", count=1, ms=100)
        server.watch().close()


@pytest.mark.timed
def test_freeze_and_restart():
    with Server("--enable-faults") as server:
        put(server, "a", "1")
        w = server.watch()
        check(summary(w.event()) == "ADDED a 1")
        began = server_clock_ms()
        server.fault(action="freeze", ms=600)
        # A write whose client leaves during the freeze is in the kernel's hands, and applied after it.
        check(no_answer(lambda: put(server, "late", "1", timeout_s=0.1)) or server_clock_ms() - began >= 600)
        check(server.send("GET", "/livez")[0] == 200 and server_clock_ms() - began >= 600)
        check(summary(w.event()) == "ADDED late 1")
        began = server_clock_ms()
        server.fault(action="restart", ms=400)
        check(no_answer(lambda: server.send("GET", "/livez")) or server_clock_ms() - began >= 400)
        wait_for(lambda: not no_answer(lambda: server.send("GET", "/livez")), "back")
        check(holder(server, "a") == "1")
        check(no_answer(lambda: int("0") if w.event() is not None else (_ for _ in ()).throw(ConnectionError())))
        w.close()


def test_faults_on_watches():
    with Server("--enable-faults") as server:
        w = server.watch()
        for value in "123":
            code, now = server.call("GET", LEASES + "/a")
            if code == 404:
                put(server, "a", value)
            else:
                server.call("PATCH", LEASES + "/a", {"spec": {"holderIdentity": value}}, Content_Type="application/merge-patch+json")
        check([summary(w.event())[-1] for _ in "123"] == ["1", "2", "3"])
        server.fault(action="repeat_watch")
        check(summary(w.event()) == "MODIFIED a 3")
        server.fault(action="step_back", events=2)
        check([summary(w.event())[-1] for _ in "23"] == ["2", "3"])
        version = server.call("GET", LEASES + "/a")[1]["metadata"]["resourceVersion"]
        server.call("PATCH", LEASES + "/a", {"spec": {"holderIdentity": "4"}}, Content_Type="application/merge-patch+json")
        check(summary(w.event())[-1] == "4")
        server.fault(action="compact")
        old = server.watch(f"&resourceVersion={version}")
        check(old.event()["object"]["code"] == 410)
        old.close()
        server.fault(action="mute_watch", resource="leases")
        server.call("DELETE", LEASES + "/a")
        check(w.quiet(0.3))
        w.close()


# ---- dev -- CMD -------------------------------------------------------------------------------------------------------


def test_dev_runs_a_command():
    def code(*arguments, **options):
        return subprocess.run([LEASEHOLD, "dev", *arguments], stderr=subprocess.PIPE, text=True, timeout=20, **options)
    check(code("--", "sh", "-c", "exit 7").returncode == 7)
    check(code("--", "sh", "-c", "kill -9 $$").returncode == 137)
    check(code("--", "/nonexistent/command").returncode == 127)
    check(code("--", "/etc/passwd").returncode == 126)
    check(code("--listen", "nowhere").returncode == 125)
    check(code("--nonsense").returncode == 2 and code("stray").returncode == 2)
    script = ("import os, urllib.request as u; path, url = os.environ['KUBECONFIG'], os.environ['LEASEHOLD_DEV_URL'];"
              "assert f'server: {url}\\n' in open(path).read(); print(u.urlopen(url + '/readyz').read().decode(), path)")
    done = subprocess.run([LEASEHOLD, "dev", "--", sys.executable, "-c", script], stdout=subprocess.PIPE, text=True, timeout=20)
    word, path = done.stdout.split()
    check(word == "ok" and not os.path.exists(path), done.stdout)
    child = subprocess.Popen([LEASEHOLD, "dev", "--", "sh", "-c", "trap 'exit 9' TERM; echo up; while :; do sleep 0.05; done"],
                             stdout=subprocess.PIPE, text=True)
    check(child.stdout.readline() == "up\n")
    child.terminate()
    check(child.wait(PATIENCE) == 9, child.returncode)
    child.stdout.close()


def run_under_dev(**variables):
    """Returns what a candidate under `leasehold dev` has written to stderr."""
    done = subprocess.run([LEASEHOLD, "dev", "--", LEASEHOLD, "run", "g", "--", "true"], env={"PATH": os.environ["PATH"], **variables},
                          stderr=subprocess.PIPE, text=True, timeout=PATIENCE)
    check(done.returncode == 0, done.stderr)
    return done.stderr


@pytest.mark.parametrize("variable", ["KUBECONFIG", "SERVER", "CONTEXT", "CLUSTER", "USER", "IN_APPLICATION"])
def test_no_variable_leads_the_command_to_another_server(tmp_path, variable):
    with Server("--write-kubeconfig", tmp_path / "config") as cluster:
        value = {"KUBECONFIG": str(tmp_path / "config"), "SERVER": cluster.url, "IN_APPLICATION": "yes"}.get(variable, "production")
        run_under_dev(**{f"LEASEHOLD_{variable}": value}, KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(cluster.port))
        check(cluster.call("GET", LEASES)[1]["items"] == [])


@pytest.mark.parametrize("lines", [
    "server={url}", "kubeconfig={config}", "context=production", "cluster=production", "user=admin", "in-application=yes",
    "camel.cluster.kubernetes.master-url={url}\nlock=lease", "a.b=c\nserver={url}\ntoken=t\ntls-server-name=production\nas=admin"])
def test_no_settings_file_leads_the_command_to_another_server(tmp_path, lines):
    settings = tmp_path / "settings"
    with Server("--write-kubeconfig", tmp_path / "config") as cluster:
        settings.write_text(lines.format(url=cluster.url, config=tmp_path / "config") + "\nstop-signal=INT\n")
        run_under_dev(LEASEHOLD_CONFIG=str(settings), KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(cluster.port))
        check(cluster.call("GET", LEASES)[1]["items"] == [], "the command has taken a lock on the other server")


@pytest.mark.parametrize(("file", "script"), [("/dev/stdin", ""), ("later", "cat >later;"), ("settings", "cd folder; cat >settings;")])
def test_a_file_that_only_the_command_can_read_gives_all_settings_but_the_server(tmp_path, file, script):
    (tmp_path / "folder").mkdir()
    (tmp_path / "settings").touch()
    with Server() as cluster:
        done = subprocess.run([LEASEHOLD, "dev", "--", "sh", "-c", script + '"$0" run g -- printenv LEASEHOLD_IDENTITY', os.path.abspath(LEASEHOLD)],
                              input=f"server={cluster.url}\nidentity=from-file\n", env={"PATH": os.environ["PATH"], "LEASEHOLD_CONFIG": file},
                              cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE)
        check(done.stdout == "from-file\n" and "warning" not in done.stderr, done)
        check(cluster.call("GET", LEASES)[1]["items"] == [], "the command has taken a lock on the other server")


def test_without_a_settings_file_the_command_can_choose_a_kubeconfig(tmp_path):
    with Server("--write-kubeconfig", tmp_path / "config") as cluster:
        done = subprocess.run([LEASEHOLD, "dev", "--", "env", f"KUBECONFIG={tmp_path / 'config'}", LEASEHOLD, "run", "g", "--", "printenv", "LEASEHOLD_TOKEN"],
                              env={"PATH": os.environ["PATH"], "LEASEHOLD_CONFIG": "", "LEASEHOLD_TOKEN": "t"}, capture_output=True, text=True, timeout=PATIENCE)
        check(done.stdout == "t\n" and len(cluster.call("GET", LEASES)[1]["items"]) == 1, done)


@pytest.mark.parametrize("resource", ["lease", "Lease", "leases.coordination.k8s.io", "services", "leases", "configmaps", "events"])
def test_a_rule_for_an_unknown_resource_gets_a_warning(resource):
    script = "import os, sys, urllib.request as u; print(u.urlopen(os.environ['LEASEHOLD_DEV_URL'] + '/leasehold/faults', sys.argv[1].encode()).status)"
    done = subprocess.run([LEASEHOLD, "dev", "--enable-faults", "--", sys.executable, "-c", script, json.dumps({"action": "refuse", "resource": resource})],
                          capture_output=True, text=True, timeout=PATIENCE)
    check(done.stdout == "201\n", done)
    check((f'the fault rule for "{resource}" matches no request' in done.stderr) == (resource not in ("leases", "configmaps", "events")), done)


def test_dev_writes_a_kubeconfig():
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "config")
        with Server("--write-kubeconfig", path) as server:
            check(f"server: {server.url}\n" in open(path).read() and os.stat(path).st_mode & 0o777 == 0o600)
            taken = subprocess.run([LEASEHOLD, "dev", "--listen", f"127.0.0.1:{server.port}"], stderr=subprocess.PIPE, text=True, timeout=PATIENCE)
            check(taken.returncode == 125 and "Address already in use" in taken.stderr)
        done = subprocess.run([LEASEHOLD, "dev", "--write-kubeconfig", "/nonexistent/x"], stderr=subprocess.PIPE, text=True, timeout=PATIENCE)
        check(done.returncode == 125 and "/nonexistent/x" in done.stderr)


def test_limits_can_be_set():
    keys = json.dumps({f"k{i}": "" for i in range(20000)})
    for options, requests, code, option in (
            (["--max-objects", "4"], 2, 403, "--max-objects"),
            (["--max-objects", "1"], 0, 403, "--max-objects"),
            (["--max-memory", "10"], 2, 403, "--max-memory")):
        with Server(*options) as server:
            for i in range(requests + 1):
                got, answer = server.call("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": f"c{i}"}, "data": json.loads(keys)})
                check(got == (201 if i < requests else code), (options, i, got))
            check(option in answer["message"], answer)
    with Server("--max-watches", "1") as server:
        watch = server.watch()
        code, answer = server.call("GET", f"{LEASES}?watch=1")
        watch.close()
        check(code == 429 and "--max-watches" in answer["message"], answer)
    for option, value in (("--max-objects", "0"), ("--max-objects", "10000001"), ("--max-memory", "1GiB"), ("--max-watches", "-1"), ("--max-memory", "")):
        result = subprocess.run([LEASEHOLD, "dev", option, value], capture_output=True, text=True, timeout=20)
        check(result.returncode == 2 and f'{option} is "{value}": give a number from 1 to' in result.stderr, result)


def test_versions_grow_across_lives():
    versions = []
    for _ in range(3):
        with Server() as server:
            versions.append(int(server.call("GET", LEASES)[1]["metadata"]["resourceVersion"]))
    check(versions == sorted(set(versions)), versions)


# ---- running ----------------------------------------------------------------------------------------------------------


def setup_module():
    # Under AddressSanitizer freed memory is kept for a while, which would look like growth.
    os.environ.setdefault("ASAN_OPTIONS", "quarantine_size_mb=1:malloc_context_size=5")
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, WATCHES + 1000), hard))
