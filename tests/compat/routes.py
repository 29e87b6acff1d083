"""Reads the routes of --http."""
import re
import urllib.error
import urllib.request

from shapes import Tree

GET = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def get(url: str) -> tuple[int, str, str]:
    """Status, type and text; (0, "", "") where nobody listens."""
    try:
        with GET.open(url, timeout=20) as answer:
            return answer.status, answer.headers.get_content_type(), answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.headers.get_content_type(), error.read().decode()
    except OSError:
        return 0, "", ""


def metrics(text: str) -> dict[str, Tree]:
    result: dict[str, Tree] = {}
    kind: dict[str, str] = dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.MULTILINE))
    for name, labels in re.findall(r"^([a-z_]+)(?:\{(.*)\})? ", text, re.MULTILINE):
        family = name if name in kind else re.sub("_(bucket|sum|count)$", "", name)
        result[name] = {"type": kind[family], "labels": {label: [] for label in re.findall(r'(\w+)="', labels or "")}}
    return result
